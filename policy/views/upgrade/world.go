package upgrade

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// A world is one state, compiled.
type world struct {
	now          *snapshot.Snapshot
	deadIPv6     *snapshot.Snapshot // with the IPv6 addresses down that have probes of their own
	uncontrolled *snapshot.Snapshot // without drains and overrides
}

// newWorld compiles a state. prev may be nil.
func newWorld(prev *snapshot.Snapshot, s *policy.State) (*world, error) {
	now, err := prev.Replicated(s)
	if err != nil {
		return nil, err
	}

	w := &world{now, now, now}
	if s.Controls.Len() > 0 {
		lifted := s.Clone()
		for id := range s.Controls.Refs {
			lifted.Controls.Delete(id)
		}
		if w.uncontrolled, err = now.Replicated(lifted); err != nil {
			return nil, err
		}
	}

	failed := s.Clone()
	for _, check := range s.AllChecks() {
		if v, _ := s.Verdicts.Get(check.ID); check.Address.Is6() && v.Status == policy.Up {
			v.Status = policy.Down // the rest records that the address has passed before
			failed.Verdicts.Set(check.ID, v)
		}
	}

	if failed.Verdicts.Sum() != s.Verdicts.Sum() {
		w.deadIPv6, err = now.Replicated(failed)
	}
	return w, err
}

// service returns a service that the state has.
func (w *world) service(id string) *snapshot.Service { return serviceIn(w.now, id) }

func serviceIn(snap *snapshot.Snapshot, id string) *snapshot.Service {
	i, _ := snap.ServiceIndex(id)
	return snap.Services.At(i)
}

// monitorsOf returns the names of the monitors that check member i of a pool.
func (w *world) monitorsOf(p *steer.Pool, i int) []string {
	spec := &w.now.State.Pools.Ref(p.Name).Spec
	names, _ := spec.MonitorsOf(&spec.Endpoints[i]).Names()
	return names
}

// hasChoice reports whether health and drains can alter a service's answers at all: it has several servers, a server with
// several addresses of one family, or a last resort that withholds its only server.
func (w *world) hasChoice(id string) bool {
	var endpoints []policy.Endpoint
	for _, p := range w.service(id).Pools() {
		if endpoints = append(endpoints, w.now.State.Pools.Ref(p.Name).Spec.Endpoints...); len(endpoints) > 1 {
			return true
		}
	}

	for _, e := range endpoints {
		if len(e.AddressSet(policy.IPv4).Data) > 1 || len(e.AddressSet(policy.IPv6).Data) > 1 {
			return true
		}
	}

	answersIf := func(status policy.Status) []string {
		lines, _ := w.answers(id, func(p *steer.Pool, i int) steer.Member {
			m := p.Members[i]
			m.Assume(status)
			m.Drained = ""
			return m
		})
		return lines
	}
	return !slices.Equal(answersIf(policy.Up), answersIf(policy.Down))
}

// ordinaryRecords returns the RRsets that a zone serves at a name besides the steered ones.
func (w *world) ordinaryRecords(zone, name dnszone.Name) []dnszone.RRset {
	if o, _ := w.now.Zone([]byte(zone.Key())).Owners.Get(name.Key()); o != nil {
		return o.RRsets
	}
	return nil
}
