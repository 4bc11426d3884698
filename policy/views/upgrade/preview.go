// Package upgrade tells what a rise of the feature level would do to the answers, and how the leader announces that.
//
// It knows no feature by name: it compiles the state at both levels and compares the results, as they are now and under
// some failures. Start reading at [Preview].
package upgrade

import (
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// A Service is a service whose answers a level would change.
type Service struct {
	ID      string
	Changes []Change // may be shared with other services
}

// A Change is one way in which a service's answers would change. It does not name the service, so that services can be grouped.
type Change struct {
	Text string
	Keep string // the setting that keeps the old behaviour, or "" if there is none
}

// Preview returns the services whose answers would change if a state rose to a level, sorted by ID. served is a recent
// snapshot, which supplies the geolocation data and saves work. It may be nil.
func Preview(served *snapshot.Snapshot, s *policy.State, level int) (list []Service, err error) {
	if level <= s.Feature {
		return nil, nil
	}

	defer func() {
		if cause := recover(); cause != nil { // a state that cannot be evaluated must not stop the leader (I-02)
			list, err = nil, fmt.Errorf("previewing feature level %d: panic: %v", level, cause)
		}
	}()

	c, err := newComparison(served, s, level)
	if err != nil {
		return nil, fmt.Errorf("previewing feature level %d: %w", level, err)
	}

	alike := map[[2]*atomic.Value][]Change{} // identically steered services share their Common
	for id := range s.Services.Refs {
		was, is := c.was.service(id), c.is.service(id)
		key := [2]*atomic.Value{was.Common, is.Common}
		steering, known := alike[key]
		if !known {
			if steering, err = c.steeringChanges(id); err != nil {
				return nil, fmt.Errorf("previewing feature level %d: %w", level, err)
			}
			alike[key] = steering
		}

		if changes := slices.Concat(ttlChanges(was, is), steering, c.nameChanges(was.Spec())); len(changes) > 0 {
			list = append(list, Service{id, changes})
		}
	}
	return list, nil
}

// A comparison holds a state at two levels.
type comparison struct {
	was, is  *world
	pinned   map[string]*world   // is with the old values, by their text; compiled on demand
	monitors map[string][]Change // by name
}

func newComparison(served *snapshot.Snapshot, s *policy.State, level int) (*comparison, error) {
	next, err := raised(s, level)
	if err != nil {
		return nil, err
	}

	c := &comparison{pinned: map[string]*world{}, monitors: monitorChanges(s, level)}
	if c.was, err = newWorld(served, s); err != nil {
		return nil, err
	}

	c.is, err = newWorld(c.was.now, next)
	return c, err
}

// raised returns s after a rise to a level, whether or not its members support that yet.
func raised(s *policy.State, level int) (*policy.State, error) {
	able := s.Clone()
	for id, m := range s.Members.All {
		m.Feature = level
		able.Members.Set(id, m)
	}

	next, out, err := change.Apply(able, s.Index+1, change.Change{Body: change.RaiseFeature{Level: level}})
	if err == nil && out.Refused != nil {
		err = out.Refused
	}
	return next, err
}

// ttlChanges describes the change of a service's TTL, if there is one.
func ttlChanges(was, is *snapshot.Service) []Change {
	if was.TTL == is.TTL {
		return nil
	}
	return []Change{{fmt.Sprintf("the TTL changes from %d s to %d s", was.TTL, is.TTL), fmt.Sprint("ttl: ", was.TTL)}}
}

// nameChanges describes what changes at a service's names apart from the nodes' steered answers: the ordinary records
// there, and what secondaries get.
func (c *comparison) nameChanges(svc *policy.Service) (list []Change) {
	was, is := c.was.now.State, c.is.now.State
	add := func(text string) {
		if !slices.Contains(list, Change{Text: text}) {
			list = append(list, Change{Text: text})
		}
	}

	for _, name := range svc.Owners() {
		z := was.ZoneFor(name)
		if z == nil {
			continue
		}

		kept := dnszone.Owner{RRsets: c.is.ordinaryRecords(z.Name, name)}
		for _, set := range c.was.ordinaryRecords(z.Name, name) {
			switch {
			case kept.Find(set.Type) != nil:
			case set.Type == dnszone.TypeAAAA:
				add("the ordinary AAAA records at its name are hidden")
			default:
				add("some ordinary records at its name are hidden")
			}
		}

		before, _ := was.Flats.Get(name.Key())
		after, _ := is.Flats.Get(name.Key())
		if !slices.EqualFunc(before.Sets, after.Sets, sameRecords) {
			add("secondaries get other records at once")
		}

		oldVersion, _ := was.Editions.Get(z.Name.Key())
		newVersion, _ := is.Editions.Get(z.Name.Key())
		if newVersion.Follows && !oldVersion.Follows && c.was.hasChoice(svc.ID()) {
			add("secondaries begin to follow its failovers and drains")
		}
	}
	return list
}

// sameRecords reports whether two RRsets are equal apart from their TTLs.
func sameRecords(a, b dnszone.RRset) bool {
	return a.Type == b.Type && slices.EqualFunc(a.Data, b.Data, slices.Equal)
}
