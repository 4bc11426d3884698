package faults

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// farEdge is the index of the edge in TestOceansEdge.
const farEdge = 3

// TestOceansEdge joins an edge that is 280 ms from every voter, with 1% loss, and measures how much later than they it
// follows drains and failovers. It must cause no election and no alarm, and send no probes, for a minute at rest for each
// run.
func TestOceansEdge(t *testing.T) {
	runs := oceanRuns(t)
	o := newOceanCluster(t, "", 1, quickMonitor)
	term, known := o.term(0), o.warnings(0)

	o.joinFarEdge()
	harness.Eventually(t, time.Minute, "the edge brings no alarm", func() error {
		for i, p := range o.Nodes {
			for _, text := range o.warnings(i) {
				if !slices.Contains(known, text) {
					return fmt.Errorf("%s warns: %s", p.Name, text)
				}
			}
		}
		return nil
	})

	o.stayQuiet(time.Duration(runs) * time.Minute)
	o.timeEdgeDrains(3 * runs)

	if elections := o.term(0) - term; elections != 0 {
		t.Errorf("%d elections since the edge joined, want none", elections)
	}
	if voter, edge := o.probesFrom(0), o.probesFrom(farEdge); voter == 0 || edge != 0 {
		t.Errorf("the servers got %d probes from a voter and %d from the edge, want some and none", voter, edge)
	}

	o.timeEdgeFailovers(runs, 0)
	o.timeEdgeFailovers(runs, 1)
	t.Logf("during the failovers, the edge sent %d probes", o.probesFrom(farEdge))
}

// joinFarEdge adds the edge, and waits until it serves every region.
func (o *oceanCluster) joinFarEdge() {
	p := o.Nodes[o.addMachine(fmt.Sprintf("join: [%q]", o.Nodes[0].ClusterAddr))]
	text, err := os.ReadFile(p.ConfigFile)
	o.Must(err)
	harness.WriteFile(o.T, p.ConfigFile, string(text)+"edge: true\n")

	o.wan.SetPaths(func(from, to string) harness.Path {
		if (from == p.Name || to == p.Name) && from != "clients" && to != "clients" {
			return harness.OceanPath(0, 2, 0.01)
		}
		return usualOceans(from, to)
	})

	began := time.Now()
	o.Start(farEdge)
	for r := range 3 {
		o.awaitServing(r, true, farEdge)
	}
	o.T.Logf("the edge served %v after its first start", time.Since(began).Round(100*time.Millisecond))

	o.Must(o.CheckVoters(3))
}

// timeEdgeDrains drains a region through the leader several times, and logs how long that takes.
func (o *oceanCluster) timeEdgeDrains(runs int) {
	var voters, edge, write []time.Duration
	for range runs {
		o.keepServing(2*time.Second, 1, true, 0, 1, 2, farEdge)

		var control struct{ ID string }
		done := make(chan error, 1)
		began := time.Now()
		go func() {
			err := o.CallAPI(0, http.MethodPost, "/controls", "application/json", []byte(`{"target": "region/r1", "action": "drain", "reason": "test"}`), &control)
			write = append(write, time.Since(began))
			done <- err
		}()

		left := o.timesToLeave(began, 1, farEdge, 0, 1, 2)
		edge = append(edge, left[0])
		voters = append(voters, slices.Max(left[1:]))

		o.Must(<-done)
		o.Must(o.CallAPI(0, http.MethodDelete, "/controls/"+control.ID, "", nil, nil))
		o.awaitServing(1, true, 0, 1, 2, farEdge)
	}

	harness.LogPercentiles(o.T, "a drain, at all voters", voters)
	harness.LogPercentiles(o.T, "a drain, at the edge", edge)
	harness.LogPercentiles(o.T, "a drain's write", write)
}

// timeEdgeFailovers has the middle region vanish several times while a given node leads, and logs how long it stays in the
// answers.
func (o *oceanCluster) timeEdgeFailovers(runs, leader int) {
	const region = 1

	var voters, edge []time.Duration
	for run := range runs {
		o.moveLead(leader)
		o.keepServing(5*time.Second+rand.N(5*time.Second), region, true, 0, 1, 2, farEdge) // until any moment in the probes' cycle
		before := o.term(0)

		o.wan.SetCable(o.Nodes[region].Name, false)
		left := o.timesToLeave(time.Now(), region, farEdge, 0, 2)
		edge = append(edge, left[0])
		voters = append(voters, slices.Max(left[1:]))

		if elections := o.term(0) - before; elections != 0 && (leader != region || elections > 1) {
			o.T.Errorf("%d elections while %s led", elections, o.Nodes[leader].Name)
		}

		o.wan.SetCable(o.Nodes[region].Name, true)
		o.configure(oceanConfig(1, fmt.Sprintf("web%d-%d", leader, run), quickMonitor)) // a new monitor has no flap penalties
		o.awaitServing(region, true, farEdge)
	}

	what := fmt.Sprintf("the loss of %s while %s leads", o.Nodes[region].Name, o.Nodes[leader].Name)
	o.T.Logf("%s: %v at the voters, %v at the edge", what, voters, edge)
	harness.LogPercentiles(o.T, what+", at all voters", voters)
	harness.LogPercentiles(o.T, what+", at the edge", edge)
}

// timesToLeave waits until the given nodes have stopped serving a region, and returns how long after began each did.
func (o *oceanCluster) timesToLeave(began time.Time, region int, nodes ...int) []time.Duration {
	o.T.Helper()
	took := make([]time.Duration, len(nodes))
	harness.Eventually(o.T, 2*time.Minute, fmt.Sprintf("r%d leaves the answers", region), func() (pending error) {
		for k, i := range nodes {
			if took[k] != 0 {
				continue
			}

			if served, err := o.serves(i, region); served || err != nil {
				pending = fmt.Errorf("%s: %v, %v", o.Nodes[i].Name, served, err)
			} else {
				took[k] = time.Since(began).Truncate(time.Millisecond) + time.Millisecond
			}
		}
		return pending
	})
	return took
}
