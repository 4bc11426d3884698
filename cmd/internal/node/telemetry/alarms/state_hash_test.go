package alarms

import (
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
)

// The alarm names the diverged nodes, and never those in the majority.
func TestHashMismatchAlarms(t *testing.T) {
	view := func(node, hash string, index uint64) MemberHash {
		return MemberHash{node: node, voter: true, index: index, hash: hash, build: "x"}
	}
	edge := MemberHash{node: "e1", edge: true, index: 42, hash: "b", build: "x"}
	gone := view("ns9", "", 0)
	agent := MemberHash{node: "a1"}
	older := view("ns3", "b", 42)
	older.build = "y"

	for name, c := range map[string]struct {
		all      []MemberHash
		want     string
		critical bool
	}{
		"two against one":      {[]MemberHash{view("ns1", "a", 42), view("ns2", "b", 42), view("ns3", "a", 42), agent, agent, agent}, "ns1, ns3 versus ns2; wrong: ns2.", true},
		"an edge is wrong":     {[]MemberHash{view("ns1", "a", 42), edge}, "wrong: e1.", false},
		"one against one":      {[]MemberHash{view("ns1", "a", 42), view("ns2", "b", 42)}, "no state has a majority", true},
		"one is away":          {[]MemberHash{view("ns1", "a", 42), view("ns2", "b", 42), gone}, "no state has a majority", true},
		"two of five":          {[]MemberHash{view("ns1", "a", 42), view("ns2", "a", 42), view("ns3", "b", 42), gone, gone}, "no state has a majority", true},
		"two builds":           {[]MemberHash{view("ns1", "a", 42), view("ns2", "a", 42), older}, "upgrade all nodes", false},
		"one is behind":        {[]MemberHash{view("ns1", "a", 42), view("ns2", "b", 41)}, "", false},
		"all the same":         {[]MemberHash{view("ns1", "a", 42), view("ns2", "a", 42)}, "", false},
		"nobody says anything": {[]MemberHash{gone, gone, agent}, "", false},
	} {
		var a policy.Alarms
		AddHashMismatches(c.all, &a)
		got := strings.Join(a.Warnings, "\n")
		if !strings.Contains(got, c.want) || (c.want == "") != (got == "") || (len(a.Critical) > 0) != c.critical {
			t.Errorf("%s: alarms = %q, want a warning with %q (none if empty), and critical: %t",
				name, a, c.want, c.critical)
		}

		want := c.critical || slices.Contains(c.all, edge)
		if notifies := slices.ContainsFunc(a.Coded, alarm.Notifies); notifies != want {
			t.Errorf("%s: notifies = %v, want %v", name, notifies, want)
		}
	}
}
