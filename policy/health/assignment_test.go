package health

import (
	"slices"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/location"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// A vantage gets no more probes than its budget, and the next one takes the rest. Checks beyond all budgets are still
// probed.
func TestAssignWithinBudgets(t *testing.T) {
	s := policy.NewState()
	for name, iata := range map[string]string{"eu": "FRA", "us": "IAD"} {
		s.Regions.Set(name, policy.Object[policy.Region]{Spec: policy.Region{Name: name, Place: &location.Place{IATA: iata}}})
	}

	for id, m := range map[string]policy.Member{"1": {Region: "eu", Budget: 2}, "2": {Region: "eu", Budget: 3}, "3": {Region: "us"}} {
		m.ID, m.Node = id, "ns"+id
		s.Members.Set(id, m)
	}

	vantages := Vantages(s)
	checksOf := func(n int, rule monitor.VantageRule) (list []policy.Check) {
		for range n {
			list = append(list, policy.Check{Region: "eu", Monitor: monitor.Monitor{Interval: units.Duration(time.Second), Vantages: rule}})
		}
		return list
	}

	for _, c := range []struct {
		n    int
		rule monitor.VantageRule
		want []float64 // probes per second at each vantage
	}{
		{1, monitor.VantageRule{Nearest: 1}, []float64{1, 0, 0}},
		{6, monitor.VantageRule{Nearest: 1}, []float64{2, 3, 1}},
		{4, monitor.VantageRule{}, []float64{2, 3, 4}},
		{6, monitor.VantageRule{SameRegion: true}, []float64{5, 6, 0}}, // the rule wins when it conflicts with the budgets
	} {
		checks := checksOf(c.n, c.rule)
		of := Assign(s, checks, vantages)
		if got := ProbeRates(checks, of, vantages); !slices.Equal(got, c.want) {
			t.Errorf("%d checks by %+v: %v, want %v", c.n, c.rule, got, c.want)
		}
	}

	s.Members.Delete("3")
	vantages = Vantages(s)
	checks := checksOf(4, monitor.VantageRule{Nearest: 1})
	if got := ProbeRates(checks, Assign(s, checks, vantages), vantages); got[0]+got[1] != 4 {
		t.Errorf("within the budgets: %v", got)
	}

	checks = checksOf(7, monitor.VantageRule{Nearest: 1})
	if got := ProbeRates(checks, Assign(s, checks, vantages), vantages); got[0]+got[1] != 7 || got[1] < 3 {
		t.Errorf("beyond the budgets: %v", got)
	}
}

// Other vantages take over the checks of an absent agent, which stays assigned for when it returns.
func TestAssignReplacesAbsentAgents(t *testing.T) {
	s := policy.NewState()
	for id, m := range map[string]policy.Member{"1": {Region: "eu", Agent: true, Absent: true}, "2": {Region: "eu"}, "3": {Region: "us"}, "4": {Region: "ap", Agent: true, Absent: true}} {
		m.ID, m.Node = id, "ns"+id
		s.Members.Set(id, m)
	}

	for _, budget := range []int{0, 100} {
		m, _ := s.Members.Get("3")
		m.Budget = budget
		s.Members.Set("3", m)

		vantages := Vantages(s)
		for _, c := range []struct {
			region string
			rule   monitor.VantageRule
			want   string // vantage IDs; "" for all
		}{
			{"eu", monitor.VantageRule{Nearest: 1}, "12"},
			{"eu", monitor.VantageRule{Nearest: 2}, "123"},
			{"eu", monitor.VantageRule{SameRegion: true}, "12"},
			{"ap", monitor.VantageRule{SameRegion: true}, ""}, // no present vantage matches, so all are assigned
		} {
			got := ""
			for _, i := range Assign(s, []policy.Check{{Region: c.region, Monitor: monitor.Monitor{Interval: units.Duration(time.Second), Vantages: c.rule}}}, vantages)[0] {
				got += vantages[i].ID
			}
			if got != c.want {
				t.Errorf("%+v of %q: %q, want %q", c.rule, c.region, got, c.want)
			}
		}
	}
}

func TestAssign(t *testing.T) {
	s := policy.NewState()
	for name, iata := range map[string]string{"eu": "FRA", "uk": "LHR", "us": "IAD", "ap": "SIN", "nowhere": ""} {
		r := policy.Region{Name: name, Provider: "p-" + name, Continent: "EU"}
		if iata != "" {
			r.Place = &location.Place{IATA: iata}
		}
		s.Regions.Set(name, policy.Object[policy.Region]{Spec: r})
	}

	for id, region := range map[string]string{"1": "eu", "2": "us", "3": "ap", "4": "eu", "5": "uk", "6": ""} {
		s.Members.Set(id, policy.Member{ID: id, Node: "ns" + id, Region: region})
	}

	vantages := Vantages(s)
	if vantages[0].Provider != "p-eu" || vantages[0].Continent != "EU" || vantages[5].Provider != "" {
		t.Fatalf("Vantages() = %+v, want the first at p-eu in EU, and the sixth without a provider", vantages)
	}

	for _, c := range []struct {
		region string
		rule   monitor.VantageRule
		want   string // vantage IDs; "" for all
	}{
		{"eu", monitor.VantageRule{}, ""},
		{"eu", monitor.VantageRule{SameRegion: true}, "14"},
		{"eu", monitor.VantageRule{Nearest: 3}, "145"},
		{"eu", monitor.VantageRule{Others: 2}, "25"},
		{"eu", monitor.VantageRule{SameRegion: true, Others: 1}, "145"},
		{"eu", monitor.VantageRule{Nearest: 1, Others: 1}, "15"},
		{"us", monitor.VantageRule{Nearest: 2}, "25"},
		{"ap", monitor.VantageRule{Nearest: 100}, "123456"},
		{"nowhere", monitor.VantageRule{SameRegion: true}, ""}, // no vantage matches, so all are assigned
		{"nowhere", monitor.VantageRule{Nearest: 2}, "12"},
		{"", monitor.VantageRule{Others: 1}, "1"},
	} {
		checks := []policy.Check{{Region: c.region, Monitor: monitor.Monitor{Vantages: c.rule}}}
		got := ""
		for _, i := range Assign(s, checks, vantages)[0] {
			got += vantages[i].ID
		}
		if got != c.want {
			t.Errorf("%+v of %q: %q, want %q", c.rule, c.region, got, c.want)
		}
	}
}
