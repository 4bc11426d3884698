package incidents

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

const (
	// These limit the lookups of first failed probes in one observation, because each asks the vantages. The first
	// maxExact new failures get a lookup each. Further failures share one with those of the same region and second, up
	// to maxLookups in all.
	maxExact   = 16
	maxLookups = 64
)

// A servedKey identifies an entry of kindServed: a failed endpoint in the answers of some identically steered services.
// The first name and the count stand for the list of services, which could not be a key.
type servedKey struct {
	endpoint, service string // service is the first in the list
	count             int    // the length of the list
	whole             bool   // the endpoint's whole pool has failed
}

// An onsetFunc is like Deps.Onset, without the context.
type onsetFunc func(endpoint string, decided int64) (first int64, why string)

// updateFailures opens, updates and closes the entries of kindFailure, kindServed and kindCached, so that they match an
// observation.
func (t *tracker) updateFailures(o *observation, onset onsetFunc) {
	v := t.survey(o)
	t.endFailures(o, v)

	fresh := t.beginFailures(o, v)
	dateFailures(o, fresh, onset)
	t.updatePartly(v)

	served := map[servedKey]*entry{}
	for target, e := range t.failures {
		s := v.failed[target]
		e.update(s, o.now)
		t.addExposure(o, e, s, served)
		if s.recoveredAt != 0 {
			v.recovered[target] = s.recoveredAt
			delete(v.failed, target)
		}
	}

	for key, e := range t.served {
		if served[key] == nil {
			t.end(e, o.now)
		}
	}
	t.served = served

	for _, e := range t.cached {
		// A pool loses its servers one by one, so a recent removal may turn out to be part of the whole pool's failure.
		if f := t.failures[e.target]; f != nil && o.now-e.Published <= gatherGap {
			e.Whole = e.Whole || f.Whole
			e.State = f.State
		}
	}
	t.endFailures(o, v)
}

// updatePartly clears Partly in the entries of servers that have now failed in all their pools.
func (t *tracker) updatePartly(v *survey) {
	works := map[*wording.Server]bool{}
	for _, e := range t.failures {
		if !e.Partly {
			continue
		}

		if _, known := works[e.server]; !known {
			works[e.server] = slices.ContainsFunc(e.server.Endpoints, func(id string) bool {
				return v.failed[id] == nil
			})
		}
		e.Partly = works[e.server]
	}
}

// endFailures closes the entries of the targets that have recovered, have another server, or now fail in another way. A
// recovery also closes the target's entries of kindCached, because cached answers with a working endpoint do no harm.
func (t *tracker) endFailures(o *observation, v *survey) {
	recovered := map[string]int64{}
	for target, e := range t.failures {
		s := v.failed[target]
		e.Replaced = e.server != nil && e.server.Address != o.servers.Of(withoutAddress(target)).Address
		if s != nil && s.Code == e.Code && !e.Replaced {
			continue
		}

		// Use the time of the recovery only if it is plausible, and otherwise the time of the observation.
		at, known := v.recovered[target]
		if at <= max(e.From, t.before-lateAfter) || at > o.now {
			at = o.now
		}

		e.Recovered = s == nil && !e.Replaced && (known || !policy.IsEndpointID(target))
		if e.Recovered {
			recovered[target] = at
		} else if s != nil {
			t.interrupted[target] = true
		}
		t.end(e, at)
		delete(t.failures, target)
	}

	t.cached = slices.DeleteFunc(t.cached, func(e *entry) bool {
		if at, ok := recovered[e.target]; ok {
			t.end(e, min(at, e.Closes))
		}
		return e.To != forever
	})
}

// beginFailures opens entries for the failures that have come to matter: they cause an impact, have changed the
// answers, have just been absorbed by their pools, or had an entry that was interrupted. It returns the entries of the
// new failures, as opposed to old ones that matter only now.
func (t *tracker) beginFailures(o *observation, v *survey) (fresh []*entry) {
	reasons := map[string]bool{}
	for _, target := range slices.Sorted(maps.Keys(v.failed)) {
		// An absorbed failure counts only if it is new. An endpoint that failed long ago has no clients to lose when
		// its pool comes into use.
		s := v.failed[target]
		isNew := s.Since >= t.before-lateAfter
		if t.failures[target] != nil || !(s.needed || s.removed || (s.absorbed && isNew) || t.interrupted[target]) {
			continue
		}

		// A removal proves that the failure is new to this node, so the entry may be backdated further.
		delay := lateAfter
		if s.removed {
			delay = maxStep
		}

		e := &entry{facts: t.begin(o, kindFailure, s.Since, delay), target: target}
		e.cause = s.cause
		e.Since = cmp.Or(s.Since, o.now)

		if policy.IsEndpointID(target) {
			e.server = o.servers.Of(withoutAddress(target))
			e.ref = serverOf(o.servers, target)
			e.Partly = !policy.IsAddressCheck(target)
		}

		if len(reasons) >= maxDetailed && !reasons[e.Why] {
			e.Why = ""
		}
		reasons[e.Why] = true
		t.failures[target] = e

		s.Onset = (s.removed || e.From <= e.Since) && !t.interrupted[target]
		if s.Onset {
			fresh = append(fresh, e)
		}
		if s.Onset && len(fresh) <= maxNamed {
			e.change = o.changeBefore(e.Since, withoutAddress(e.place(target)), union(s.services))
		}
	}

	clear(t.interrupted)
	return fresh
}

// place returns the pool of a failed endpoint if the whole pool has failed, and otherwise the target itself.
func (c *cause) place(target string) string {
	if c.Whole {
		return poolOf(target)
	}
	return target
}

// dateFailures asks the vantages when the first probe of each new failure failed, and sets First. For an endpoint that
// is down only by this node's own verdict, it also sets Why, because the state has no verdict to take the error from.
func dateFailures(o *observation, fresh []*entry, onset onsetFunc) {
	type key struct {
		region string
		second int64
		exact  int
	}
	groups := map[key][]*entry{}
	for i, e := range fresh {
		k := key{e.Region, e.Since / second, min(i, maxExact)}
		if e.Code == assess.Down && (len(groups) < maxLookups || groups[k] != nil) {
			groups[k] = append(groups[k], e)
		}
	}

	local := map[string]bool{}
	for check := range o.snap.LocallyDown() {
		local[find.EndpointOfCheck(check)] = true
	}

	var lookups sync.WaitGroup
	for _, group := range groups {
		lookups.Go(func() {
			first, why := onset(group[0].target, group[0].Since)
			for _, e := range group {
				e.First = min(first, e.Since)
				if local[withoutAddress(e.target)] {
					e.Why = why
				}
			}
		})
	}
	lookups.Wait()
}

// update adds what a sighting shows to the open entry of a failure. The entry keeps its worst state, and all services
// that it has ever concerned. Whole and Regional are set only within gatherLimit of its start, because a later failure
// of the rest of the pool is a separate event.
func (e *entry) update(s *sighting, now int64) {
	e.State = severity[max(gravity(e.State), gravity(s.state))]
	e.Rate = max(e.Rate, s.Rate)
	if now-e.From <= gatherLimit {
		e.Whole = e.Whole || s.Whole
		e.Regional = e.Regional || s.Regional
	}

	// Drop repeated lists of services. Thousands of endpoints may share long lists, so two lists count as equal if they
	// have the same length, and the same first and last names.
	type ends struct {
		first, last string
		count       int
	}
	known := map[ends]bool{}
	e.services = slices.DeleteFunc(append(e.services, s.services...), func(list []string) bool {
		key := ends{list[0], list[len(list)-1], len(list)}
		repeated := known[key]
		known[key] = true
		return repeated
	})

	if s.needed {
		e.Needed = span{cmp.Or(e.Needed.From, now), forever}
	} else {
		e.Needed.To = min(e.Needed.To, now)
	}

	if s.unplanned {
		e.Excused = 0
	} else {
		e.Excused = cmp.Or(e.Excused, now)
	}
}

// addExposure opens the entries for the times in which clients still get a failed endpoint. For services that still
// answer with the endpoint, it puts a new or continued entry of kindServed into served. For each removal from the
// answers, it adds an entry of kindCached to t.cached.
func (t *tracker) addExposure(o *observation, failure *entry, s *sighting, served map[servedKey]*entry) {
	if !policy.IsEndpointID(failure.target) {
		return
	}

	open := func(k kind, from int64, services []string) *entry {
		e := &entry{
			Kind: k, span: span{from, forever}, Behind: o.behind,
			target:   failure.target,
			services: [][]string{services},
		}
		e.cause = cause{
			First: failure.First,
			Since: failure.Since,
			Whole: s.Whole,
			Onset: s.Onset && !t.isLate(o, failure.Since, from),
		}
		e.State = failure.State
		return e
	}

	for _, services := range s.serving {
		key := servedKey{failure.target, services[0], len(services), s.Whole}
		served[key] = t.served[key]
		if served[key] == nil {
			served[key] = open(kindServed, o.now, services)
		}
	}

	for _, r := range s.removals {
		decided := r.Decided
		// A node that returns may learn of the verdict while still in island mode. Its removal then has no time of
		// decision, so use that of the verdict.
		if decided == 0 && s.Onset {
			decided = failure.Since
		}
		// Skip an old decision that the node applied while starting, if it never answered with the endpoint.
		if decided != 0 && decided < t.started-lateAfter && r.LastAnswer.IsZero() {
			continue
		}

		e := open(kindCached, o.clock(r.Published), o.servicesOf(r))
		e.lastAnswer = o.clock(r.LastAnswer)
		e.removal = removal{
			Reason: r.Cause, Index: r.Index, Decided: r.Decided, Committed: o.clock(r.Applied), Published: e.From,
			Closes: o.clock(r.Expires) + int64(policy.WindowSlack), TTL: r.TTL,
			Late: t.isLate(o, decided, e.From),
		}
		t.cached = append(t.cached, e)
	}
}

// isLate reports whether a node that followed a decision at time at did so only when it caught up. That is so if it
// took longer than lateAfter, and the node is behind or began its current watch after the decision.
func (t *tracker) isLate(o *observation, decided, at int64) bool {
	return decided != 0 && at-decided > lateAfter && (o.behind || decided < t.watches[len(t.watches)-1].From)
}
