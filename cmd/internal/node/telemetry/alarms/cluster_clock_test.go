package alarms

import (
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

func TestClusterClockNote(t *testing.T) {
	const h = time.Hour
	node := func(ahead time.Duration) policy.MemberStatus {
		return policy.MemberStatus{Clock: &policy.ClockDifference{Difference: units.Duration(ahead)}}
	}
	agent, silent := node(5*h), policy.MemberStatus{}
	agent.Agent = true

	for name, c := range map[string]struct {
		own    time.Duration
		others []policy.MemberStatus
		want   string
	}{
		"right":                  {time.Second, []policy.MemberStatus{node(0), node(0)}, ""},
		"slow":                   {2 * h, []policy.MemberStatus{node(0), silent}, "is 2h0m0s behind"},
		"fast and alone":         {-2 * h, nil, "is 2h0m0s ahead of"},
		"as slow as this node":   {time.Second, []policy.MemberStatus{node(2 * h), node(3 * h)}, "is 2h0m0s behind"},
		"this node is wrong":     {2 * h, []policy.MemberStatus{node(-2 * h), node(-2 * h)}, ""},
		"one of two is wrong":    {-2 * h, []policy.MemberStatus{node(2 * h)}, ""},
		"most cannot be asked":   {2 * h, []policy.MemberStatus{silent, silent}, ""},
		"the clock is not known": {0, []policy.MemberStatus{node(2 * h), node(2 * h)}, ""},
		"agents are wrong":       {time.Second, []policy.MemberStatus{agent, agent}, ""},
	} {
		var a policy.Alarms
		AddClusterClock(append(c.others, policy.MemberStatus{Reachable: true}), c.own, &a)

		got := ""
		for _, alarm := range a.Coded {
			got += alarm.Text
		}
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") || len(a.Warnings) > 0 {
			t.Errorf("%s: got %q and the warnings %q, want only a note with %q", name, got, a.Warnings, c.want)
		}
	}
}
