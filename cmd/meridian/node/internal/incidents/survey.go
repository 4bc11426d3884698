package incidents

import (
	"cmp"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/find"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/window"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/assess"
	"github.com/meridian-gtm/meridian/policy/steer"
)

// A sighting is what one observation shows of a failed target.
type sighting struct {
	cause
	state    assess.State // the worst that it has a part in
	services [][]string   // that it concerns
	serving  [][]string   // that answer with it
	removals []*window.Removal

	unplanned   bool  // a service uses it, and no control keeps it out
	needed      bool  // it is a cause of an impact
	absorbed    bool  // the rest of its pool has its clients
	removed     bool  // it has just left some answers because of its health
	recoveredAt int64 // when it recovered, if it did before it was observed
}

// A survey holds the failures in an observation.
type survey struct {
	failed    map[string]*sighting // by target
	inPool    map[string][]string  // the failed endpoints of each pool
	recovered map[string]int64     // when the endpoints of open periods did, or 0 if that is not known
}

// survey finds the failures in an observation. It drops the impacts that stem only from servers that have yet to boot.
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

// isBooting reports whether an endpoint has not been up since it was added.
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

// addEndpoint adds member i of a pool, which has failed.
func (v *survey) addEndpoint(o *observation, p *steer.Pool, i int, f assess.Failure, removals []*window.Removal) {
	m := &p.Members[i]
	s := &sighting{cause: cause{Code: f.Code, Why: f.Why, Region: m.Region, Since: f.Since}}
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

// addRemovals adds the answers that the target has just left.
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

// addMissed adds member i of a pool if it went down and came up again between two observations.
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

// addImpact adds what an impact says of its failures, and reports whether it has a cause other than booting endpoints.
// It deletes those that clients get from booting.
func (v *survey) addImpact(x *assess.Impact, booting map[string]bool) bool {
	excused := false
	caused := x.Outage != nil
	for _, f := range x.Failures {
		targets := []string{f.Target}
		if f.Site.Pool == "" || f.Code == assess.Overloaded { // probes did not find it
			v.failed[f.Target] = cmp.Or(v.failed[f.Target], &sighting{
				cause: cause{Code: f.Code, Why: f.Why, Region: f.Site.Region, Since: f.Since},
			})
		} else if !isEndpoint(f.Target) {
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

// add adds the target's part in an impact.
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

func isEndpoint(target string) bool { return strings.HasPrefix(target, "endpoint/") }
