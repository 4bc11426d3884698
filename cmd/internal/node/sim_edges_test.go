package node

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/drains/window"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/probes"
)

// TestSimulationOfEdges is TestSimulationOfClients for five voters and their edges, of which a tenth are dead, slow or cut
// off at any time. It runs a tenth of MERIDIAN_SIM seeds. MERIDIAN_SIM_EDGES sets the number of edges, which is 100 in
// make sim-edges.
func TestSimulationOfEdges(t *testing.T) {
	tier.LongWithRace(t, "a simulation, which mostly computes; make test runs it without the detector")
	draw := func(r *rand.Rand) *simConfig {
		c := drawSimConfig(r)
		c.nodes, c.edgeCount = nil, simSetting("MERIDIAN_SIM_EDGES", 10)
		for i := range 5 {
			c.nodes = append(c.nodes, i%c.regions)
		}
		return c
	}

	first := simSetting("MERIDIAN_SIM_SEED", 1)
	for seed := first; seed < first+max(1, simSetting("MERIDIAN_SIM", 1)/10); seed++ {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { withJudge(t, uint64(seed), draw, (*simJudge).edgeTrouble) })
		})
	}
}

// simEdge is the condition of an edge, beyond that of any node.
type simEdge struct {
	cut      bool
	reaches  *simVantage // the only member that it reaches while it is cut; may be nil
	since    time.Time   // when its condition last changed
	until    time.Time   // when its trouble ends; zero if it has none
	recorder *window.Recorder

	blocked atomic.Uint32 // a bit for each endpoint that its probes do not reach
	probes  [simMaxEndpoints]atomic.Int64
}

// isCutFrom reports whether an edge, which may be nil, has lost its link to a member.
func (e *simEdge) isCutFrom(other *simVantage) bool { return e != nil && e.cut && e.reaches != other }

// addEdge starts an edge.
func (j *simJudge) addEdge(name string, region int) {
	e := &simEdge{since: time.Now(), recorder: &window.Recorder{Tracker: window.NewTracker(time.Now)}}
	j.addMember(&simVantage{name: name, region: region, edge: e})
}

func (j *simJudge) edges() []*simVantage { return j.servers[len(j.voters):] }

// connectEdges gives a node the components for edges and stops. The simulation has no DNS addresses to query.
func (j *simJudge) connectEdges(v *simVantage) {
	v.connectStops()
	v.peers.Leader = nil // handleCall does not forward
	v.stops.CheckStopped = func(context.Context, policy.Member, ...policy.Member) error { return nil }
	v.Node.connectEdges()
}

// edgeProbe returns an edge's probe, which it counts, and which a firewall may block.
func (j *simJudge) edgeProbe(v *simVantage) probes.Kind {
	probe := j.probe(v)
	return func(ctx context.Context, target probes.Target) policy.Sample {
		e := j.byID[target.Check.Endpoint]
		v.edge.probes[e.index].Add(1)
		if v.edge.blocked.Load()&(1<<e.index) != 0 {
			<-ctx.Done()
			return policy.Sample{Cause: monitor.CauseTimeout}
		}
		return probe(ctx, target)
	}
}

// edgeTrouble runs the ordinary schedule while edges fail in turn, and then what concerns only edges.
func (j *simJudge) edgeTrouble() {
	j.run(simTick) // every edge gets a state

	j.eachTick = j.rotateEdges
	j.outages()
	j.eachTick = nil

	j.drainPastDeadEdges()
	j.cutAllEdges()
}

// rotateEdges ends the troubles that are over, and starts others until a tenth of the edges have one.
func (j *simJudge) rotateEdges() {
	troubled := 0
	for _, v := range j.edges() {
		if !v.edge.until.IsZero() && time.Now().After(v.edge.until) {
			j.mendEdge(v)
		}
		if !v.edge.until.IsZero() {
			troubled++
		}

		if v.lagging && v.applied == len(j.states) && j.leader != nil {
			v.edge.since = time.Now()
			j.operate(change.ExpireControls{}) // stands for the entry that takes so long
		}
	}

	for troubled < (j.edgeCount+9)/10 {
		if v := simPick(j.rand, j.edges()...); v.edge.until.IsZero() {
			j.troubleEdge(v)
			troubled++
		}
	}
	j.checkEdgesIdle()
}

// troubleEdge makes an edge dead, slow, cut off, or able to reach only one voter, for a random time.
func (j *simJudge) troubleEdge(v *simVantage) {
	v.edge.since = time.Now()
	v.edge.until = time.Now().Add(simPick(j.rand, 3*time.Second, 20*time.Second, time.Minute, 2*j.aloneBound()))

	switch j.rand.IntN(4) {
	case 0:
		j.killEdge(v)
	case 1:
		j.logf("%s lags", v.name)
		v.lagging = true
	case 2:
		j.logf("%s is cut off", v.name)
		v.edge.cut, v.edge.reaches = true, nil
	default:
		v.edge.cut, v.edge.reaches = true, simPick(j.rand, j.voters...)
		j.logf("%s reaches only %s", v.name, v.edge.reaches.name)
	}
}

func (j *simJudge) killEdge(v *simVantage) {
	j.logf("%s stops", v.name)
	v.stop()
	synctest.Wait()
	v.stopped = true
}

// mendEdge ends an edge's trouble. A dead one waits until it can catch up, as its start does in the product.
func (j *simJudge) mendEdge(v *simVantage) {
	if v.stopped && (j.leader == nil || !j.truth.Load().connects(j.leader.region, v.region)) {
		return
	}

	if v.stopped || v.lagging || v.edge.cut {
		j.logf("%s is well", v.name)
	}

	v.edge.cut, v.lagging = false, false
	v.edge.since, v.edge.until = time.Now(), time.Time{}
	if !v.stopped {
		return
	}

	stored := v.State()
	j.startProcess(v, stored)
	v.applyState(stored)
	synctest.Wait()

	v.stopped = false
	j.elect()
	synctest.Wait()
	if stop := j.state().Stops.Ref(v.name); stop != nil {
		j.operate(change.EndStop{ID: v.name, Index: stop.Index})
	}
}

// mendEdges ends the troubles of all edges, and lifts all drains.
func (j *simJudge) mendEdges() {
	for id := range j.drains {
		j.operate(change.DeleteControl{ID: id})
	}
	for _, v := range j.edges() {
		j.mendEdge(v)
	}
	for !j.stableFor(j.ttl) || slices.ContainsFunc(j.edges(), func(v *simVantage) bool { return !j.followsLeader(v) }) {
		j.run(simTick)
	}
}

// drainPastDeadEdges checks that dead edges hold a drain's window open until they are confirmed as stopped, and no longer.
func (j *simJudge) drainPastDeadEdges() {
	j.mendEdges()

	var dead []string
	for _, v := range j.edges()[:(j.edgeCount+9)/10] {
		j.killEdge(v)
		dead = append(dead, v.name)
	}
	j.run(5 * simTick)

	out, ok := j.operate(change.PutControl{Target: "region/r0", Action: policy.Drain, Force: true})
	if !ok {
		return
	}
	j.drains[out.Made] = out.Index

	state := func() policy.Window {
		s := j.state()
		q := s.WindowOf(*s.Controls.Ref(out.Made), out.Index)
		return j.leader.windows.Windows(j.ctx, []policy.WindowQuery{q}, false)[0]
	}

	j.run(j.ttl + 5*simTick)
	if w := state(); w.State != policy.WindowIncomplete {
		j.fault("window without dead edges", "the window is %s, although nobody has confirmed %v", w.State, dead)
	}

	confirmation, err := j.leader.stops.Confirmation(j.ctx, dead)
	if err != nil {
		j.t.Fatal(err)
	}

	j.operate(confirmation)
	j.run(j.ttl + 5*simTick)
	if w := state(); w.State != policy.WindowDrained && len(w.StillServed) == 0 {
		j.fault("open window", "the window is %s, although %v are confirmed as stopped", w.State, dead)
	}
}
