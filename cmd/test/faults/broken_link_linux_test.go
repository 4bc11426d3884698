package faults

import (
	"fmt"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// breakLink drops all packets from node a to node b, and the other way too if both is set. It mends all other links.
func (o *oceanCluster) breakLink(a, b int, both bool) {
	x, y := o.Nodes[a].Name, o.Nodes[b].Name
	o.wan.SetPaths(func(from, to string) harness.Path {
		path := usualOceans(from, to)
		if (from == x && to == y) || (both && from == y && to == x) {
			path.Loss = 1
		}
		return path
	})
}

// drainEverywhere drains a region through node i, and returns how long it stayed in any node's answers.
func (o *oceanCluster) drainEverywhere(i, region int) time.Duration {
	o.T.Helper()
	began := time.Now()
	done := make(chan time.Duration)
	go func() { done <- o.drain(i, region) }()
	defer func() { <-done }()

	o.awaitServing(region, false, 0, 1, 2)
	return time.Since(began)
}

// A drain reaches the node whose link to the leader is broken.
func TestOceansBrokenLinkShort(t *testing.T) {
	tier.Long(t, "takes 20 s alone; TestOceansShort is in the gate")
	tier.NotQuick(t)
	o := newOceanCluster(t, "", 1, "interval: 1s, timeout: 900ms, confirm: 250ms")
	o.moveLead(0)
	o.breakLink(0, 2, false)
	o.drainEverywhere(1, 1)
}

// TestOceansBrokenLink breaks each link in turn, in each direction and in both, with no pause in between. The leader is
// at one end of the link. 20 s later, a drain through the other end must be in all answers within 5 s.
func TestOceansBrokenLink(t *testing.T) {
	rounds := min(9, 3*oceanRuns(t))
	o := newOceanCluster(t, "", 1, quickMonitor)
	o.moveLead(0)

	leader := 0
	for round := range rounds {
		third := (leader + 1) % 3
		far := (leader + 2) % 3
		before := o.term(third)

		direction := []string{"from the leader", "to the leader", "both ways"}[(round+round/3)%3]
		if direction == "to the leader" {
			o.breakLink(far, leader, false)
		} else {
			o.breakLink(leader, far, direction == "both ways")
		}

		o.keepServing(20*time.Second, third, true, third)
		o.awaitServing(third, true, 0, 1, 2)
		took := o.drainEverywhere(far, third)
		elections := o.term(third) - before

		t.Logf("%s and %s, %s: drained in %v, after %d elections", o.Nodes[leader].Name, o.Nodes[far].Name, direction, took, elections)
		if took > 5*time.Second || elections != 1 {
			t.Error("want at most 5 s, and one election")
		}

		if out, err := o.RunCLI(third, "undrain", fmt.Sprint("region/r", third)); err != nil {
			t.Fatalf("meridian undrain: %v\n%s", err, out)
		}
		leader = third
	}
}

// A link that keeps breaking moves the lead once.
func TestOceansFlappingLink(t *testing.T) {
	rounds := 4 * oceanRuns(t)
	o := newOceanCluster(t, "", 1, quickMonitor)
	o.moveLead(0)
	before := o.term(1)

	for round := range rounds {
		period := time.Duration(2+3*(round%4)) * time.Second
		o.breakLink(0, 2, round%3 == 0)
		o.keepServing(period, 1, true, 1)
		o.wan.SetPaths(usualOceans)
		o.keepServing(period, 1, true, 1)
	}

	if elections := o.term(1) - before; elections != 1 {
		t.Errorf("%d elections, want one", elections)
	}
}
