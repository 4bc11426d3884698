package snapshot

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/answers/whatif"
)

// treeAssuming builds a service's tree as if the assumptions held.
func (s *Snapshot) treeAssuming(svc *Service, list []string) (*steer.Tree, error) {
	premises, err := whatif.Parse(s.State, list)
	if err != nil {
		return nil, err
	}

	state := premises.State
	scenario := whatif.NewScenario(state, s.poolInputs(), premises.Statuses)
	pools := map[string]*steer.Pool{}
	for name := range state.PoolsOf(svc.Spec()) {
		if o := state.Pools.Ref(name); o != nil && pools[name] == nil {
			pools[name] = premises.ApplyRates(scenario.Resolve(&o.Spec, s.pool(name).Answers, svc.ID))
		}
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
			if m := &p.Members[i]; m.Unnoticed && served[m.ID] {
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
