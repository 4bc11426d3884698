package health

import (
	"net/netip"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

func TestUnroutedAddress(t *testing.T) {
	address := netip.MustParseAddr("2001:db8::1")
	check := policy.Check{ID: policy.AddressCheckID("p/a@m", address), Host: address.String(), Address: address}
	opinions := map[rune]policy.Opinion{
		'r': {Cause: monitor.CauseNotSent, Detail: NotSentNoRoute},
		'f': {Cause: monitor.CauseNotSent}, // forbidden
		'u': {Status: policy.Up},
		'd': {Status: policy.Down},
	}

	for _, c := range []struct {
		votes     string
		was, want bool
	}{
		{"rrr", false, true}, {"rru", false, true}, {"rr?", false, false}, {"rrd", true, false},
		{"fff", true, false}, {"???", true, true}, {"ruu", true, false}, {"r??", false, false},
	} {
		s := policy.NewState()
		s.Feature = feature.ProvenAddresses
		v := policy.Verdict{Check: check.ID, Ramp: 100, Unrouted: c.was}
		s.Verdicts.Set(check.ID, v)

		rule := Rule{Reachable: true}
		var reports []VantageReport
		for i, vote := range c.votes {
			id := string(rune('a' + i))
			rule.Assigned = append(rule.Assigned, Vantage{ID: id})
			reports = append(reports, VantageReport{Vantage: id, Opinions: []policy.Opinion{opinions[vote]}})
		}

		for _, edge := range Step(s, []policy.Check{check}, reports, rule, 1) {
			v = edge.Verdict
		}
		if v.Unrouted != c.want {
			t.Errorf("%s: Unrouted goes from %v to %v, want %v", c.votes, c.was, v.Unrouted, c.want)
		}
	}
}
