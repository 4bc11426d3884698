package incidents

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/find"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/assess"
	"github.com/meridian-gtm/meridian/policy/wording"
)

const (
	// The first failed probes of up to maxExact failures of an observation are looked up one by one. Further ones share
	// the time of another in their region and second, and those are limited to maxLookups.
	maxExact   = 16
	maxLookups = 64
)

// A servedKey identifies an endpoint in the answers of some identically steered services.
type servedKey struct {
	endpoint, service string // the first
	count             int
	whole             bool
}

// An onsetFunc returns the first failed probe before a verdict on an endpoint, or 0, and the probes' latest error.
type onsetFunc func(endpoint string, decided int64) (first int64, why string)

// updateFailures opens and closes the periods of failed targets.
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
		if f := t.failures[e.target]; f != nil && o.now-e.Published <= gatherGap { // a pool loses its servers one by one
			e.Whole = e.Whole || f.Whole
			e.State = f.State
		}
	}
	t.endFailures(o, v)
}

// updatePartly notes the servers that have now failed in all their pools.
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

// endFailures closes the periods of the targets that no longer fail as they did.
func (t *tracker) endFailures(o *observation, v *survey) {
	recovered := map[string]int64{}
	for target, e := range t.failures {
		s := v.failed[target]
		e.Replaced = e.server != nil && e.server.Address != o.servers.Of(withoutAddress(target)).Address
		if s != nil && s.Code == e.Code && !e.Replaced {
			continue
		}

		at, known := v.recovered[target]
		if at <= max(e.From, t.before-lateAfter) || at > o.now {
			at = o.now
		}

		e.Recovered = s == nil && !e.Replaced && (known || !isEndpoint(target))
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

// beginFailures opens periods for the failures that have come to matter, and returns those whose verdicts are new.
func (t *tracker) beginFailures(o *observation, v *survey) (fresh []*entry) {
	reasons := map[string]bool{}
	for _, target := range slices.Sorted(maps.Keys(v.failed)) {
		// An endpoint that failed long ago has no clients to lose when its pool comes into use.
		s := v.failed[target]
		isNew := s.Since >= t.before-lateAfter
		if t.failures[target] != nil || !(s.needed || s.removed || (s.absorbed && isNew) || t.interrupted[target]) {
			continue
		}

		delay := lateAfter
		if s.removed {
			delay = maxStep
		}

		e := &entry{facts: t.begin(o, kindFailure, s.Since, delay), target: target}
		e.cause = s.cause
		e.Since = cmp.Or(s.Since, o.now)

		if isEndpoint(target) {
			e.server = o.servers.Of(withoutAddress(target))
			e.name = serverName(o.servers, target)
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

// place returns the pool of a failed endpoint if all of that has failed, and otherwise the target itself.
func (c *cause) place(target string) string {
	if c.Whole {
		return poolOf(target)
	}
	return target
}

// dateFailures adds their first failed probes to new failures, and the errors that only the probes know because the
// cluster has no verdict.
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

// update adds a sighting to the period of a failure.
func (e *entry) update(s *sighting, now int64) {
	e.State = severity[max(gravity(e.State), gravity(s.state))]
	e.Rate = max(e.Rate, s.Rate)
	if now-e.From <= gatherLimit {
		e.Whole = e.Whole || s.Whole
		e.Regional = e.Regional || s.Regional
	}

	// Thousands of endpoints may share long lists, which are therefore told apart by their ends.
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

// addExposure opens the periods in which clients get a failed endpoint: from caches, and in served, from answers.
func (t *tracker) addExposure(o *observation, failure *entry, s *sighting, served map[servedKey]*entry) {
	if !isEndpoint(failure.target) {
		return
	}

	open := func(k kind, from int64, services []string) *entry {
		e := &entry{
			facts:    facts{Kind: k, span: span{from, forever}, Behind: o.behind},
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
		if decided == 0 && s.Onset { // a returning node may learn of the verdict while still in island mode
			decided = failure.Since
		}
		if decided != 0 && decided < t.started-lateAfter && r.LastAnswer.IsZero() { // it only left the state that was on disk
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

// isLate reports whether the node followed a decision at some time only because it was catching up.
func (t *tracker) isLate(o *observation, decided, at int64) bool {
	return decided != 0 && at-decided > lateAfter && (o.behind || decided < t.watches[len(t.watches)-1].From)
}
