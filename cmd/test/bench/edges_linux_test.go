package bench

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// TestBenchEdges measures three voters without edges, and then with each number of them in MERIDIAN_BENCH_EDGES. The last
// cluster also loses a third of its edges, and later its voters. With MERIDIAN_BENCH_RUNS=0, all are only measured at rest.
func TestBenchEdges(t *testing.T) {
	tier.Measurement(t, "MERIDIAN_BENCH", "bench-edges")

	sizes := edgeCounts(t)
	runs := min(benchSetting(t, "RUNS", labServers-1), labServers-1)

	var base restCost
	var baseTimes changeTimes
	costs := "| Edges | Traffic, KB/s | For each edge | Leader's CPU, % | For each edge | A follower's | An edge's | An edge's memory, MiB | Probes a second |"
	times := "| Edges, median (slowest) in ms | Failover | Ratio | Drain | Ratio | The drain's write | Ratio |"

	for i, edges := range sizes {
		t.Run(fmt.Sprint(edges), func(t *testing.T) {
			l := startEdgeLab(t, edges)
			cost := l.measureRest()
			if i == 0 {
				base = cost
			}
			costs += cost.row(edges, base)
			if runs == 0 {
				return
			}

			took := l.measureChanges(runs, l.Nodes)
			if i == 0 {
				baseTimes = took
				times += took.row("0", took)
				return
			}

			times += took.row(fmt.Sprint(edges), baseTimes)
			if i < len(sizes)-1 {
				return
			}

			lost := (edges + 2) / 3
			times += l.measureWithLost(runs, lost).row(fmt.Sprintf("%d, of which %d killed and 1 paused", edges, lost-1), baseTimes)
			times += l.measureOneEdge(runs).row(fmt.Sprintf("%d, timed at the voters and one edge", edges), baseTimes)
			l.measureCutOff()
		})
	}

	t.Logf("\n%s\n\n%s", costs, times)
}

// edgeCounts returns the numbers of edges to measure, beginning with 0. All connections to a node of an edgeLab come from
// one address, and some 60 edges reach the cluster port's limit for that.
func edgeCounts(t *testing.T) []int {
	counts := []int{0}
	for text := range strings.SplitSeq(cmp.Or(os.Getenv("MERIDIAN_BENCH_EDGES"), "4,12"), ",") {
		n, err := strconv.Atoi(text)
		if err != nil || n < 1 || n > 50 {
			t.Fatalf("MERIDIAN_BENCH_EDGES has %q, want numbers from 1 to 50", text)
		}
		counts = append(counts, n)
	}
	return counts
}

// restCost is what a cluster uses while nothing happens.
type restCost struct {
	traffic                float64 // KB/s between all nodes
	leader, follower, edge float64 // percent of a core; the last two are means
	edgeMemory             int64   // mean, in bytes
	probes                 float64 // that a server receives in a second
}

// row returns a table's row, with what each edge adds to base.
func (c restCost) row(edges int, base restCost) string {
	n := float64(max(1, edges))
	return fmt.Sprintf("\n| %d | %.1f | %.2f | %.1f | %.2f | %.1f | %.1f | %d | %.2f |", edges,
		c.traffic, (c.traffic-base.traffic)/n, c.leader, (c.leader-base.leader)/n, c.follower, c.edge, c.edgeMemory>>20, c.probes)
}

// measureRest watches the idle cluster. It fails the test if there is an election, or if edges add probes.
func (l *edgeLab) measureRest() (c restCost) {
	time.Sleep(10 * time.Second) // for the connections and the TTL windows of the start

	leader, term := l.Leader(), l.term()
	cpu, sent := l.cpuTimes(), l.bytesBetweenNodes()
	began := time.Now()
	c.probes, _ = l.probeRate(30 * time.Second)
	seconds := time.Since(began).Seconds()
	c.traffic = float64(l.bytesBetweenNodes()-sent) / seconds / 1e3

	edges := len(l.Nodes) - labVoters
	for i, used := range l.cpuTimes() {
		percent := 100 * (used - cpu[i]).Seconds() / seconds
		switch {
		case i == leader:
			c.leader = percent
		case i < labVoters:
			c.follower += percent / (labVoters - 1)
		default:
			c.edge += percent / float64(edges)
			c.edgeMemory += procStatusBytes(l.Nodes[i].Cmd.Process.Pid, "VmRSS") / int64(edges)
		}
	}

	if elections := l.term() - term; elections != 0 {
		l.T.Errorf("%d elections at rest, want none", elections)
	}
	l.checkProbeRate(c.probes)
	return c
}

// checkProbeRate fails the test unless a server gets about as many probes a second as the voters alone would send. The
// margin is less than one more prober.
func (l *edgeLab) checkProbeRate(rate float64) {
	if want := labVoters / labInterval.Seconds(); rate < 0.5*want || rate > 1.25*want {
		l.T.Errorf("a server gets %.2f probes a second, want about %.2f", rate, want)
	}
}

// changeTimes holds the times of several runs.
type changeTimes struct {
	failover []time.Duration // from the first failed probe until no node answers with the server
	drain    []time.Duration // from the request until no node answers with the server
	write    []time.Duration // from the drain's request until its response
}

// row returns a table's row, with the ratios of the medians to those of base.
func (c changeTimes) row(name string, base changeTimes) string {
	cells := func(list, base []time.Duration) string {
		if len(base) == 0 { // -run has left it out
			base = list
		}

		mid := median(list).Seconds()
		return fmt.Sprintf(" %.0f (%.0f) | %.2f |", mid*1e3, slices.Max(list).Seconds()*1e3, mid/median(base).Seconds())
	}
	return "\n| " + name + " |" + cells(c.failover, base.failover) + cells(c.drain, base.drain) + cells(c.write, base.write)
}

// measureChanges times drains and failovers at the given nodes. Each run has a server of its own, which has not flapped.
func (l *edgeLab) measureChanges(runs int, nodes []*harness.Process) (c changeTimes) {
	for server := 1; server <= runs; server++ {
		left, written := l.timeDrain(server, nodes)
		c.drain = append(c.drain, left)
		c.write = append(c.write, written)
	}

	for server := 1; server <= runs; server++ {
		c.failover = append(c.failover, l.timeFailover(server, nodes))
	}
	return c
}

// measureWithLost times changes at the live nodes, after pausing one edge and killing others. It brings them back.
func (l *edgeLab) measureWithLost(runs, lost int) changeTimes {
	l.resetHealth()

	live := len(l.Nodes) - lost
	paused := l.Nodes[live].Cmd.Process
	l.Must(paused.Signal(syscall.SIGSTOP))
	for _, p := range l.Nodes[live+1:] {
		p.Kill()
	}

	took := l.measureChanges(runs, l.Nodes[:live])

	l.Must(paused.Signal(syscall.SIGCONT))
	for i := live + 1; i < len(l.Nodes); i++ {
		l.Start(i)
	}
	return took
}

// measureOneEdge times changes at the voters and the first edge, which get the CPU before the other edges. That is closer
// to nodes on separate machines. The write still waits for all edges.
func (l *edgeLab) measureOneEdge(runs int) changeTimes {
	l.resetHealth()
	l.lowerPriority(l.Nodes[labVoters+1:])
	return l.measureChanges(runs, l.Nodes[:labVoters+1])
}

// measureCutOff kills the voters, and logs the probes that the edges then send, and the time of a failover.
func (l *edgeLab) measureCutOff() {
	l.resetHealth()
	for _, p := range l.Nodes[:labVoters] {
		p.Kill()
	}

	edges := l.Nodes[labVoters:]
	round := labInterval * time.Duration((len(edges)+labVoters-1)/labVoters) // in which each edge probes each server

	_, peak := l.probeRate(15*time.Second + round) // beyond cluster.grace, and the first probes
	rate, _ := l.probeRate(2 * round)
	l.T.Logf("without voters, %d edges send a server %.2f probes a second, and at most %d in a second as they start", len(edges), rate, peak)
	l.checkProbeRate(rate)

	l.T.Logf("the last of them fails over %.1f s after the first failed probe", l.timeFailover(1, edges).Seconds())
}
