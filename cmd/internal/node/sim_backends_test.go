package node

import (
	"context"
	"fmt"
	"net/netip"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/probes"
)

// simBackend is the condition of a simulated endpoint.
type simBackend uint8

const (
	simWorks simBackend = iota
	simRefuses
	simHangs
)

// simTruth is the state of the world. It is replaced, never changed.
type simTruth struct {
	simAddressTruth

	backends [simMaxEndpoints]simBackend
	vanished [simMaxRegions]bool                // nothing in it works or can be reached
	cut      [simMaxRegions][simMaxRegions]bool // no connection can be opened from the first to the second; clients reach both

	fullDisk  *simVantage // an edge that stores no entries; may be nil
	closedDNS bool        // the nodes cannot query each other

	failing [simMaxEndpoints]float64 // the share of requests that a working backend fails
	lossy   [simMaxRegions]float64   // the share of connections to and from other regions that time out

	primary *simEndpoint
	term    uint64
	deposed [simMaxEndpoints]bool // it still takes writes
}

func (t *simTruth) connects(from, to int) bool {
	return !t.vanished[from] && !t.vanished[to] && !t.cut[from][to]
}

// works reports whether clients can use an endpoint.
func (t *simTruth) works(e *simEndpoint) bool {
	return t.backends[e.index] == simWorks && !t.vanished[e.region]
}

// passes reports whether a probe from a region succeeds, and replies whether anything comes back at all.
func (t *simTruth) passes(from int, e *simEndpoint) bool {
	return t.works(e) && t.connects(from, e.region)
}

func (t *simTruth) replies(from int, e *simEndpoint) bool {
	return t.backends[e.index] != simHangs && t.connects(from, e.region)
}

// isolated reports whether a region has no connection with any of the n regions, in either direction.
func (t *simTruth) isolated(region, n int) bool {
	for other := range n {
		if other != region && (t.connects(region, other) || t.connects(other, region)) {
			return false
		}
	}
	return true
}

// onlyLoss returns the one region that is lost, if all others are connected.
func (t *simTruth) onlyLoss(n int) (region int, ok bool) {
	for region = range n {
		ok = t.vanished[region] || (t.isolated(region, n) && n > 2)
		for from := range n {
			for to := range n {
				ok = ok && (from == region || to == region || t.connects(from, to))
			}
		}
		if ok {
			break
		}
	}

	return region, ok
}

// named reports whether the cluster manager names the primary to a region.
func (j *simJudge) named(t *simTruth, from int) bool {
	return j.managed && t.passes(from, t.primary) && !t.isolated(t.primary.region, j.regions)
}

// withLatency delays each result of a probe by a moment. Otherwise it would coincide with one of the prober's timers, and
// goroutine order would decide which comes first.
func (j *simJudge) withLatency(v *simVantage, probe probes.Kind) probes.Kind {
	return func(ctx context.Context, target probes.Target) policy.Sample {
		defer time.Sleep(1 + simDuration(j.chance.now("latency", v.name, target.Check.ID), time.Millisecond))
		return probe(ctx, target)
	}
}

// probe is the only kind of probe in the simulation.
func (j *simJudge) probe(v *simVantage) probes.Kind {
	from := v.region
	return func(ctx context.Context, target probes.Target) policy.Sample {
		t, e := j.truth.Load(), j.byID[target.Check.Endpoint]
		address := target.Check.Address
		if literal, err := netip.ParseAddr(target.Check.Host); err == nil {
			address = literal
		}

		switch {
		case address.IsValid() && t.dead.has(address):
			return policy.Sample{Cause: monitor.CauseRefused}
		case address.IsValid() && t.hidden.has(address),
			!t.replies(from, e), from != e.region && j.chance.happens(max(t.lossy[from], t.lossy[e.region]), "loss", v.name, target.Check.ID):
			<-ctx.Done()
			return policy.Sample{Cause: monitor.CauseTimeout}
		case !t.works(e):
			return policy.Sample{Cause: monitor.CauseRefused}
		case j.chance.happens(t.failing[e.index], "failure", v.name, target.Check.ID):
			return policy.Sample{Cause: monitor.CauseContent}
		case e.pool != j.database:
			return policy.Sample{OK: true}
		case e == t.primary && j.named(t, from):
			return policy.Sample{OK: true, Standing: policy.ReplicationStatus{Role: monitor.RolePrimary, Decided: true, Term: t.term, Cluster: 1}}
		case e == t.primary || t.deposed[e.index]:
			return policy.Sample{OK: true, Standing: policy.ReplicationStatus{Role: monitor.RolePrimary}}
		}

		return policy.Sample{OK: true, Standing: policy.ReplicationStatus{Role: monitor.RoleReplica}}
	}
}

// alter changes the world.
func (j *simJudge) alter(edit func(*simTruth), format string, args ...any) {
	old := j.truth.Load()
	next := *old
	edit(&next)
	if next == *old {
		return
	}

	j.truth.Store(&next)
	j.changed = time.Now()
	if next.cut != old.cut || next.vanished != old.vanished {
		j.rewired = time.Now()
	}
	j.logf(format, args...)
}

// manage does what a database's cluster manager, or its administrator, does about a primary that is out.
func (j *simJudge) manage() {
	t := j.truth.Load()
	out := func(e *simEndpoint) bool { return !t.works(e) || t.isolated(e.region, j.regions) }
	for _, e := range j.database.endpoints {
		if t.deposed[e.index] && !out(e) && time.Since(j.changed) >= 2*time.Second {
			j.alter(func(t *simTruth) { t.deposed[e.index] = false }, "%s becomes a replica", e)
		}
		if out(t.primary) && !out(e) && !t.deposed[e.index] && time.Since(j.changed) >= 3*time.Second {
			j.alter(func(t *simTruth) { t.deposed[t.primary.index], t.primary, t.term = true, e, t.term+1 }, "%s is promoted", e)
		}
	}
}

// simEvents lists what may happen to a region. Repeats make an event more likely.
var simEvents = []func(j *simJudge, region int){
	(*simJudge).vanish, (*simJudge).vanish, (*simJudge).vanish, (*simJudge).isolate, (*simJudge).isolate, (*simJudge).cutOneWay,
	(*simJudge).failRegion, (*simJudge).failRegion, (*simJudge).failOne, (*simJudge).failOne, (*simJudge).flap, (*simJudge).dieIsolated,
	(*simJudge).restore, (*simJudge).restore, (*simJudge).restoreNetwork,
	(*simJudge).drain, (*simJudge).drain, (*simJudge).drill, (*simJudge).switchOver,
}

func (j *simJudge) vanish(region int) {
	j.alter(func(t *simTruth) { t.vanished[region] = true }, "r%d vanishes", region)
}

func (j *simJudge) cutOff(region int, out, in bool) {
	j.alter(func(t *simTruth) {
		for other := range j.regions {
			if other != region {
				t.cut[region][other] = out || t.cut[region][other]
				t.cut[other][region] = in || t.cut[other][region]
			}
		}
	}, "r%d is cut off (outbound: %v, inbound: %v)", region, out, in)
}

func (j *simJudge) isolate(region int) { j.cutOff(region, true, true) }

func (j *simJudge) cutOneWay(region int) {
	out := j.rand.IntN(2) == 0
	j.cutOff(region, out, !out)
}

func (j *simJudge) setBackends(region int, b simBackend) {
	j.alter(func(t *simTruth) {
		for _, e := range j.endpoints {
			if e.region == region {
				t.backends[e.index] = b
			}
		}
	}, "the backends of r%d %s", region, [...]string{"work", "refuse", "hang"}[b])
}

func (j *simJudge) failRegion(region int) {
	j.setBackends(region, simPick(j.rand, simRefuses, simHangs))
}

func (j *simJudge) failOne(int) {
	e, b := simPick(j.rand, j.endpoints...), simPick(j.rand, simRefuses, simHangs)
	j.alter(func(t *simTruth) { t.backends[e.index] = b }, "%s %s", e, [...]string{"works", "refuses", "hangs"}[b])
}

// flap has a region fail each time it has been let back, while the others are down, so that its flap penalty grows.
func (j *simJudge) flap(region int) {
	for other := range j.regions {
		if other != region && j.rand.IntN(4) > 0 {
			j.failRegion(other)
		}
	}

	for _, penalty := range []time.Duration{0, 5, 10, 20} {
		j.setBackends(region, simRefuses)
		j.run(j.probing)
		j.setBackends(region, simWorks)
		j.run(max(j.probing, penalty*time.Second) + simTick)
	}
}

// dieIsolated has a region's backends fail while it is cut off, and then reconnects it.
func (j *simJudge) dieIsolated(region int) {
	j.isolate(region)
	j.run(j.grace + j.probing + 6*time.Second)
	j.failRegion(region)
	j.run(j.probing + simTick)
	j.restoreNetwork(region)
}

func (j *simJudge) restoreNetwork(int) {
	j.alter(func(t *simTruth) { t.cut, t.vanished = simTruth{}.cut, simTruth{}.vanished }, "the network is whole")
}

func (j *simJudge) restore(region int) {
	j.alter(func(t *simTruth) { t.vanished[region] = false }, "r%d is back", region)
	j.setBackends(region, simWorks)
}

// drain drains a region, or lifts its drain.
func (j *simJudge) drain(region int) {
	target := fmt.Sprint("region/r", region)
	for id := range j.drains {
		if c, _ := j.state().Controls.Get(id); c.Target == target {
			j.operate(change.DeleteControl{ID: id})
			return
		}
	}

	if out, ok := j.operate(change.PutControl{Target: target, Action: policy.Drain, GiveWay: j.rand.IntN(4) == 0, Force: true}); ok {
		j.drains[out.Made] = out.Index
	}
}

func (j *simJudge) drill(region int) { j.operate(change.StartDrill{Plan: fmt.Sprint("r", region)}) }

func (j *simJudge) operate(b change.Body) (out policy.Outcome, ok bool) {
	out, err := j.propose(j.leader, change.Change{Actor: "test", Reason: "test", Body: b})
	synctest.Wait()
	j.logf("an operator makes %s %+v: %v", change.KindOf(b), b, err)
	return out, err == nil
}

// switchOver moves the primary as planned, or has a region vanish if there is no database.
func (j *simJudge) switchOver(region int) {
	if j.database == nil {
		j.vanish(region)
		return
	}
	t, to := j.truth.Load(), simPick(j.rand, j.database.endpoints...)
	if to != t.primary && t.works(t.primary) && t.passes(t.primary.region, to) && !t.deposed[to.index] {
		j.alter(func(t *simTruth) { t.primary, t.term = to, t.term+1 }, "a switchover promotes %s", to)
	}
}
