package snapshot

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/internal/whatif"
	"github.com/meridian-gtm/meridian/policy/monitor"
	"github.com/meridian-gtm/meridian/policy/steer"
)

// unnoticedFailure is the reason of a member that is assumed to be down, and stays available all the same.
const unnoticedFailure = "assumed down, but it has no monitor, so it keeps its clients"

// treeAssuming builds a service's tree as if the assumptions held.
func (s *Snapshot) treeAssuming(svc *Service, list []string) (*steer.Tree, error) {
	assumed, rates, controls, err := s.parseAssumptions(list)
	if err != nil {
		return nil, err
	}

	state := s.State.WithControls(controls)
	unnoticed := whatif.RemoveUnnoticed(state, assumed)
	by := s.poolInputs()
	by.Service, by.Domains = svc.ID, health.DownDomainsAssuming(state, s.local.Down, assumed)
	whatif.AddSuccessors(state, assumed, by.Domains)

	pools := map[string]*steer.Pool{}
	for name := range state.PoolsOf(svc.Spec()) {
		o, ok := state.Pools.Get(name)
		if pools[name] != nil || !ok {
			continue
		}

		p := whatif.Statuses(assumed).Apply(steer.NewPool(state, &o.Spec, s.pool(name).Answers, by))
		for i := range p.Members {
			m := &p.Members[i]
			if _, ok := unnoticed[m.ID]; ok && m.Forced == "" && m.Status != policy.Down {
				m.Remarks = new(*m.Remarks)
				m.Why = unnoticedFailure
			}
			if len(rates) > 0 && m.Forced == "" {
				assumeRate(state, &o.Spec, &o.Spec.Endpoints[i], m, rates)
			}
		}

		p.UpdatePanic()
		pools[name] = p
	}

	return steer.NewTree(state, svc.Spec(), func(name string) *steer.Pool { return pools[name] })
}

// unnoticedFailures returns the sorted endpoints of a tree that are in some answer sets although they are assumed to be
// down, because they have no monitor.
func unnoticedFailures(tree *steer.Tree, sets []AnswerSet) (list []string) {
	served := map[string]bool{}
	for _, set := range sets {
		for _, id := range set.Endpoints {
			served[id] = true
		}
	}

	for _, p := range tree.Pools {
		for i := range p.Members {
			if m := &p.Members[i]; m.Why == unnoticedFailure && served[m.ID] {
				list = append(list, m.ID)
			}
		}
	}

	slices.Sort(list)
	return list
}

// A VacatedRegion is a region that gets none of a service's clients, and would get some if nothing were wrong there.
type VacatedRegion struct {
	Region string `json:"region"`
	State  string `json:"state"` // "down" if its failures alone keep them away, and otherwise "drained"
}

// vacatedRegions returns the vacated regions of one evaluated side of a service, sorted by name.
func (s *Snapshot) vacatedRegions(side *Service) (list []VacatedRegion) {
	side = side.cloneAs(side.ID, side.spec)
	side.inside = nil

	known := side.Regions()
	for _, cause := range []struct {
		state    string
		impaired func(*steer.Pool, *steer.Member) bool
	}{
		{"down", func(_ *steer.Pool, m *steer.Member) bool { return m.Status == policy.Down && m.Drained == "" }},
		{"drained", func(_ *steer.Pool, m *steer.Member) bool { return m.Status == policy.Down || m.Drained != "" }},
	} {
		for _, d := range s.Diversions(side, cause.impaired) {
			if !slices.Contains(known, d.From.Region) {
				known, list = append(known, d.From.Region), append(list, VacatedRegion{d.From.Region, cause.state})
			}
		}
	}

	slices.SortFunc(list, func(a, b VacatedRegion) int { return strings.Compare(a.Region, b.Region) })
	return list
}

// assumeRate gives a member its assumed failure rate. Without one, it is assumed to be reliable unless it is known not
// to be. An endpoint that nothing probes has no rate.
func assumeRate(s *policy.State, pool *policy.Pool, e *policy.Endpoint, m *steer.Member, rates map[string]int) {
	decisive := rateMonitor(s, pool, e)
	rate, ok := rates[m.ID]
	switch {
	case decisive == nil:
	case ok:
		m.AssumeFailures(rate, decisive)
	default:
		m.AssumeReliable()
	}
}

// rateMonitor returns the monitor that an assumed failure rate of an endpoint applies to, or nil if none probes it.
func rateMonitor(s *policy.State, pool *policy.Pool, e *policy.Endpoint) (found *monitor.Monitor) {
	names, _ := pool.MonitorsOf(e).Names()
	for _, name := range names {
		if o := s.Monitors.Ref(name); o != nil && o.Spec.Signal == nil && (found == nil || o.Spec.AvoidsUnreliable()) {
			found = &o.Spec
		}
	}
	return found
}

// loseUnreliable sets the endpoints down that clients would avoid at their assumed failure rates. A forecast must allow
// for all of their clients leaving.
func (s *Snapshot) loseUnreliable(statuses map[string]policy.Status, rates map[string]int) {
	if len(rates) == 0 {
		return
	}

	for _, o := range s.State.Pools.Refs {
		for i := range o.Spec.Endpoints {
			e := &o.Spec.Endpoints[i]
			id := policy.EndpointID(o.Spec.Name, e.Name)
			if m := rateMonitor(s.State, &o.Spec, e); m != nil && m.AvoidsUnreliable() && rates[id] > int(m.FailureLimit()) {
				statuses[id] = policy.Down
			}
		}
	}
}

// assumedID is the ID of assumed controls.
const assumedID = "assumed"

// parseAssumptions converts assumptions to statuses and failure rates, by endpoint ID, and to controls. Later
// assumptions win.
func (s *Snapshot) parseAssumptions(list []string) (status map[string]policy.Status, rates map[string]int, controls []policy.Control, err error) {
	status, rates = map[string]policy.Status{}, map[string]int{}
	for i, a := range list {
		verb, id, _ := strings.Cut(a, ":")
		c := policy.Control{ID: assumedID + strings.Repeat("+", i), Action: policy.Action(verb), CreatedAt: math.MaxInt64 - int64(len(list)-i)}
		if i == 0 {
			c.ID = assumedID
		}

		ok := true
		if c.Action == policy.Share || verb == "failing" {
			at := strings.LastIndexByte(id, '=')
			if ok = at > 0; ok {
				c.Share, err = strconv.Atoi(strings.TrimSuffix(id[at+1:], "%"))
				ok = err == nil && c.Share >= 0 && c.Share <= 100
				id = id[:at]
			}
		}

		id = policy.CanonicalTarget(id)
		t, err := policy.ParseTarget(id)
		c.Target = id
		if !ok || err != nil {
			return nil, nil, nil, apierr.Errorf(apierr.Invalid, "%q is not an assumption (a what-if condition for the explanation); write %s, as in down:region/us-east", a, assumptionSyntax)
		}

		switch c.Action {
		case policy.Drain, policy.ForceUp, policy.ForceDown, policy.Share:
			controls = append(controls, c)
		case "down", "up":
			for pool, e := range s.State.CoveredEndpoints(t) {
				at := policy.EndpointID(pool.Name, e.Name)
				delete(rates, at)
				status[at] = policy.Up
				if verb == "down" {
					status[at] = policy.Down
				}
			}
		case "failing":
			for pool, e := range s.State.CoveredEndpoints(t) {
				at := policy.EndpointID(pool.Name, e.Name)
				delete(status, at)
				rates[at] = c.Share
			}
		default:
			return nil, nil, nil, apierr.Errorf(apierr.Invalid, "%q is not an assumption (a what-if condition for the explanation); write %s, as in down:region/us-east", a, assumptionSyntax)
		}
	}

	return status, rates, controls, nil
}

// assumptionSyntax lists the valid forms for error messages.
const assumptionSyntax = "down:TARGET, up:TARGET, failing:TARGET=PERCENT, drain:TARGET, force-up:TARGET, force-down:TARGET or share:TARGET=PERCENT"
