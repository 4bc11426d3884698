package incidents

import (
	"cmp"
	"slices"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/drains/window"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

// A sighting is what one observation shows of a failed target.
type sighting struct {
	cause
	state    assess.State      // the worst state of a service that the failure has a part in
	services [][]string        // lists of the services that the failure concerns
	serving  [][]string        // lists of the services that still answer with the target
	removals []*window.Removal // the target's removals since the last observation

	unplanned   bool  // a service uses the target, and no control keeps it out
	needed      bool  // the failure is a cause of an impact; see isCause
	absorbed    bool  // the rest of the target's pool has taken its clients
	removed     bool  // the target has just left some answers because of its health
	recoveredAt int64 // set if the target both failed and recovered since the last observation
}

// A survey holds the failed targets in one observation, whether or not they matter to clients.
type survey struct {
	failed    map[string]*sighting // by target
	inPool    map[string][]string  // the failed endpoints of each pool
	recovered map[string]int64     // when each target with an open entry recovered; 0 if the time is unknown
}

// survey finds the failures in an observation, and updates t.booting. It also removes from o.impacts the impacts whose
// only causes are booting endpoints, so that adding a server is no incident.
func (t *tracker) survey(o *observation) *survey {
	v := &survey{failed: map[string]*sighting{}, inPool: map[string][]string{}, recovered: map[string]int64{}}
	removals := map[string][]*window.Removal{}
	for i := range o.removals {
		removals[o.removals[i].Endpoint] = append(removals[o.removals[i].Endpoint], &o.removals[i])
	}

	booting := map[string]bool{}
	for _, p := range o.snap.Pools() {
		working := false
		for i := range p.Members {
			m := &p.Members[i]
			if removals[m.ID] == nil && t.isBooting(o, p, m) {
				booting[m.ID] = true
			}

			f, failed := o.assessment.FailureOf(p, i)
			if failed {
				v.addEndpoint(o, p, i, f, removals[m.ID])
			} else if t.failures[m.ID] != nil {
				v.recovered[m.ID] = max(m.Since, m.Failures.Since)
			} else {
				v.addMissed(o, p, i, removals[m.ID])
			}
			t.surveyAddresses(v, o, p, i, removals)
			working = working || (v.failed[m.ID] == nil && m.Drained == "" && !m.Pending)
		}

		for _, id := range v.inPool["pool/"+p.Name] {
			v.failed[id].Whole = !working
		}
	}

	t.booting = booting
	o.impacts = slices.DeleteFunc(slices.Clone(o.impacts), func(x *assess.Impact) bool {
		return !v.addImpact(x, booting)
	})
	return v
}

// isBooting reports whether an endpoint has not been up since it was added. An endpoint begins to count as booting if
// it is pending or down, and the previous snapshot did not have it. Without a previous snapshot, it must be pending.
func (t *tracker) isBooting(o *observation, p *steer.Pool, m *steer.Member) bool {
	switch {
	case !m.Pending && m.Measured != policy.Down:
		return false
	case t.booting[m.ID]:
		return true
	case o.previous == nil:
		return m.Pending
	}

	if old := o.previous.State.Pools.Ref(p.Name); old != nil && old.Rev == o.snap.State.Pools.Ref(p.Name).Rev {
		return false
	}
	_, _, err := find.Endpoint(o.previous.State, m.ID)
	return err != nil
}

// addEndpoint adds a sighting for member i of a pool, which has failed.
func (v *survey) addEndpoint(o *observation, p *steer.Pool, i int, f assess.Failure, removals []*window.Removal) {
	m := &p.Members[i]
	s := &sighting{Code: f.Code, Why: f.Why, Region: m.Region, Since: f.Since}
	if f.Code == assess.Unreliable {
		pool := &o.snap.State.Pools.Ref(p.Name).Spec
		if rate := o.snap.State.IncidentOf(pool, &pool.Endpoints[i]); rate.FailureVerdict != nil {
			s.Since = rate.Since
			s.Rate = rate.Rate
		}
	}

	s.addRemovals(o, removals)
	v.failed[m.ID] = s
	v.inPool["pool/"+p.Name] = append(v.inPool["pool/"+p.Name], m.ID)
}

// addRemovals notes the target's removals from the answers. The first removal for health also dates a failure that has
// no time of a verdict, as in island mode.
func (s *sighting) addRemovals(o *observation, removals []*window.Removal) {
	s.removals = removals
	for _, r := range removals {
		if isFailover(r.Cause) {
			s.removed = true
			s.Since = cmp.Or(s.Since, o.clock(r.Published))
			s.services = append(s.services, o.servicesOf(r))
		}
	}
}

// addMissed adds a sighting for member i of a pool if it went down and came up again between two observations. Only its
// removal from the answers reveals such a failure.
func (v *survey) addMissed(o *observation, p *steer.Pool, i int, removals []*window.Removal) {
	m := &p.Members[i]
	at := slices.IndexFunc(removals, func(r *window.Removal) bool {
		return r.Cause == policy.DepartureVerdict && r.Decided < m.Since
	})
	if at >= 0 && m.Measured == policy.Up && !m.Failures.Impaired {
		v.addEndpoint(o, p, i, assess.Failure{Code: assess.Down, Since: removals[at].Decided}, removals)
		v.failed[m.ID].recoveredAt = m.Since
	}
}

// addImpact notes in the sightings what part their failures have in an impact. It reports whether the impact should be
// recorded, which is so unless booting endpoints are its only causes.
//
// If clients are being sent to a booting endpoint, they get real errors. addImpact then deletes that endpoint from the
// booting set, so that its failure counts.
func (v *survey) addImpact(x *assess.Impact, booting map[string]bool) bool {
	excused := false
	caused := x.Outage != nil
	for _, f := range x.Failures {
		targets := []string{f.Target}
		// A failure that probes did not find, such as an overload, has no sighting yet.
		if f.Site.Pool == "" || f.Code == assess.Overloaded {
			v.failed[f.Target] = cmp.Or(v.failed[f.Target], &sighting{
				Code: f.Code, Why: f.Why, Region: f.Site.Region, Since: f.Since,
			})
		} else if !policy.IsEndpointID(f.Target) {
			targets = v.inPool[f.Target]
		}

		for _, target := range targets {
			if f.Effect == assess.ServesErrors {
				delete(booting, target)
			}

			if booting[target] && x.Outage == nil {
				excused = excused || isCause(x, f)
			} else if s := v.failed[target]; s != nil {
				caused = caused || isCause(x, f)
				s.add(x, f)
			}
		}
	}
	return caused || !excused
}

// add notes the part that the target's failure f has in impact x.
func (s *sighting) add(x *assess.Impact, f assess.Failure) {
	s.unplanned = true
	s.absorbed = s.absorbed || f.Absorbed
	s.Regional = s.Regional || (f.Regional && s.Region != "")
	if isCause(x, f) {
		s.needed = true
		s.state = severity[max(gravity(s.state), gravity(x.State))]
	}
	if isCause(x, f) || f.Absorbed {
		s.services = append(s.services, x.Services)
	}
	if f.Effect == assess.ServesErrors {
		s.serving = append(s.serving, x.Services)
	}
}
