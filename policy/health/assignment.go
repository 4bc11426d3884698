package health

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// Vantages returns all members but the edges as vantages, sorted by ID.
func Vantages(s *policy.State) []Vantage {
	var list []Vantage
	for id, m := range s.Members.All {
		if m.Edge {
			continue
		}

		a := Vantage{ID: id, Label: m.Node, Region: m.Region, Budget: m.Budget, Absent: m.Absent, Node: !m.Agent}
		if r := s.Region(m.Region); r != nil {
			a.Provider, a.Continent = r.Provider, r.Continent
		}
		list = append(list, a)
	}
	return list
}

// Assign returns, for each check, the indexes of the vantages that probe it. nil means all vantages.
//
// Checks consume probe budgets in order of their IDs. A vantage whose budget is spent is skipped for the next one that
// the monitor's rule allows. So that no check goes unprobed, a rule that matches no vantage assigns all of them, and
// one that matches none with budget left ignores budgets. Signal checks get no vantages. An absent vantage keeps its
// checks for when it returns, and others take them over meanwhile.
func Assign(s *policy.State, checks []policy.Check, vantages []Vantage) [][]int32 {
	type group struct {
		region string
		rule   monitor.VantageRule
	}
	known := map[group][]int32{} // checks of one group share a list
	orders := map[string][]int32{}
	left := newProbeBudgets(vantages)
	of := make([][]int32, len(checks))
	for i := range checks {
		if checks[i].Monitor.Signal != nil {
			of[i] = []int32{}
			continue
		}

		if checks[i].Address.IsValid() {
			of[i] = of[i-1] // those of its endpoint
			continue
		}

		g := group{checks[i].Region, checks[i].Monitor.Vantages}
		if left == nil && g.rule.IsZero() {
			continue
		}
		if _, ok := orders[g.region]; !ok {
			orders[g.region] = byDistance(s, g.region, vantages)
		}
		if left != nil {
			of[i] = left.assign(&checks[i], orders[g.region], vantages)
			continue
		}

		list, ok := known[g]
		if !ok {
			list = selectVantages(orders[g.region], g.region, g.rule, vantages)
			known[g] = list
		}
		of[i] = list
	}

	return of
}

// probeBudgets holds each vantage's remaining budget, in probes per second.
type probeBudgets []float64

// newProbeBudgets returns the vantages' full budgets, or nil if no vantage has a limit.
func newProbeBudgets(vantages []Vantage) probeBudgets {
	var p probeBudgets
	for i, v := range vantages {
		if v.Budget > 0 && p == nil {
			p = make(probeBudgets, len(vantages))
			for j := range p {
				p[j] = math.Inf(1)
			}
		}
		if v.Budget > 0 {
			p[i] = float64(v.Budget)
		}
	}

	return p
}

// assign selects vantages for a check, preferring those with enough budget left, and charges them for it.
func (p probeBudgets) assign(c *policy.Check, order []int32, vantages []Vantage) []int32 {
	cost := probeRate(c)
	var affordable []int32
	for _, i := range order {
		if p[i] >= cost {
			affordable = append(affordable, i)
		}
	}

	list := selectVantages(affordable, c.Region, c.Monitor.Vantages, vantages)
	if len(list) == 0 {
		list = selectVantages(order, c.Region, c.Monitor.Vantages, vantages)
	}

	for _, i := range list {
		p[i] -= cost
	}
	return list
}

// probeRate returns the probes per second that a check costs each of its vantages. An endpoint's check pays for its
// addresses.
func probeRate(c *policy.Check) float64 {
	if c.Address.IsValid() {
		return 0
	}
	return float64(max(1, c.Addresses)) / time.Duration(c.Monitor.Interval).Seconds()
}

// ProbeRates returns the probes per second assigned to each vantage. of is the result of [Assign]. It ignores that
// checks with the same target share their probes.
func ProbeRates(checks []policy.Check, of [][]int32, vantages []Vantage) []float64 {
	rates := make([]float64, len(vantages))
	for i := range checks {
		r := probeRate(&checks[i])
		for j := range vantages {
			if of[i] == nil || slices.Contains(of[i], int32(j)) {
				rates[j] += r
			}
		}
	}
	return rates
}

// selectVantages returns the sorted indexes of the vantages that a rule selects from order, which lists them by
// preference. Absent vantages are included but do not count towards the rule's numbers. The result is nil if only
// absent vantages match.
func selectVantages(order []int32, region string, rule monitor.VantageRule, vantages []Vantage) []int32 {
	var list []int32
	take := func(n int, which func(Vantage) bool) {
		for _, i := range order {
			if n == 0 {
				return
			}
			if which(vantages[i]) {
				list = append(list, i)
				if !vantages[i].Absent {
					n--
				}
			}
		}
	}

	if rule.IsZero() {
		take(len(order), func(Vantage) bool { return true })
	}
	if rule.SameRegion {
		take(len(order), func(a Vantage) bool { return a.Region == region })
	}

	take(rule.Nearest, func(Vantage) bool { return true })
	take(rule.Others, func(a Vantage) bool { return a.Region != region })
	if !slices.ContainsFunc(list, func(i int32) bool { return !vantages[i].Absent }) {
		return nil
	}

	slices.Sort(list)
	return slices.Compact(list)
}

// byDistance returns the indexes of the vantages sorted by distance from a region: first those in it, then by
// kilometres, then those without a place. Ties keep the order of IDs.
func byDistance(s *policy.State, region string, vantages []Vantage) []int32 {
	place := func(name string) (geo.Point, bool) {
		if r := s.Region(name); r != nil {
			if lat, lon, ok := r.Place.Coordinates(); ok {
				return geo.Point{Lat: lat, Lon: lon}, true
			}
		}
		return geo.Point{}, false
	}

	from, ok := place(region)
	distance := make([]float64, len(vantages))
	order := make([]int32, len(vantages))
	for i, v := range vantages {
		order[i], distance[i] = int32(i), 1e9
		to, there := place(v.Region)
		switch {
		case v.Region == region && region != "":
			distance[i] = -1
		case ok && there:
			distance[i] = geo.Distance(from, to)
		}
	}

	slices.SortStableFunc(order, func(a, b int32) int { return cmp.Compare(distance[a], distance[b]) })
	return order
}
