package node

import (
	"slices"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// simNodeEvents lists what may happen to Meridian's own nodes.
var simNodeEvents = []func(*simJudge){(*simJudge).lag, (*simJudge).loseMajority, (*simJudge).loseMajority}

// nodeTrouble runs and checks a schedule in which servers fail while nodes lag, restart, and lose and regain the majority.
func (j *simJudge) nodeTrouble() {
	j.runNodes(j.probing + 3*simTick)
	for range 2 {
		region := j.rand.IntN(j.regions)
		simPick(j.rand, simNodeEvents...)(j)
		j.runNodes(time.Duration(j.rand.IntN(5)) * time.Second)
		j.failRegion(region)
		j.runPastBound()

		if v := simPick(j.rand, j.servers...); j.rand.IntN(2) == 0 {
			j.stopNode(v)
			j.startNode(v)
			j.runNodes(time.Duration(j.rand.IntN(20)) * time.Second)
		}
		if j.rand.IntN(4) == 0 { // the servers return before the nodes
			j.restore(region)
			j.runPastBound()
		}

		for _, v := range j.servers {
			v.lagging, j.rewired = false, time.Now()
			j.startNode(v)
			j.runNodes(time.Duration(j.rand.IntN(3)) * time.Second)
		}
		j.runPastBound()

		j.restore(region)
		j.runNodes(j.probing + 3*simTick)
	}
}

// runPastBound runs until just after the manual's bound for an island.
func (j *simJudge) runPastBound() {
	for !j.stableFor(j.grace + 2*simTick) {
		j.runNodes(simTick)
	}
}

// runNodes is like run, but checks only the nodes' answers.
func (j *simJudge) runNodes(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		j.tick()
		j.checkNodes()
		j.checkReturns()
	}
}

// lag has a node stop getting entries, while heartbeats and reports still reach it.
func (j *simJudge) lag() {
	if v := simPick(j.rand, j.servers...); v != j.leader {
		j.logf("%s lags", v.name)
		v.lagging, j.rewired = true, time.Now()
		j.operate(change.ExpireControls{}) // stands for the entry that takes so long
	}
}

func (j *simJudge) loseMajority() {
	for _, i := range j.rand.Perm(len(j.servers))[:(len(j.servers)+1)/2] {
		j.stopNode(j.servers[i])
	}
}

// stopNode kills a node's process.
func (j *simJudge) stopNode(v *simVantage) {
	j.logf("%s stops", v.name)
	v.stop()
	synctest.Wait()

	v.stopped, j.rewired = true, time.Now()
	j.elect()
}

// startNode starts a stopped node from its disk.
func (j *simJudge) startNode(v *simVantage) {
	if !v.stopped {
		return
	}

	j.logf("%s starts", v.name)
	stored := v.State()
	j.startProcess(v, stored)
	v.stopped, j.rewired = false, time.Now()
	v.applyState(stored)
	v.island.Consult(v.ctx)
	synctest.Wait()

	// Resolvers move between nodes, so it must not undo the failovers of those that have stayed.
	for _, other := range j.servers {
		if !other.stopped && time.Since(other.started) > j.probing {
			v.avoided |= other.avoided
		}
	}
}

// checkReturns checks that no node goes back to a server that it has left, while that server is still dead.
func (j *simJudge) checkReturns() {
	settled := time.Now().Add(-j.probing - 2*simTick)
	for _, v := range j.servers {
		var d simExpectation
		for _, e := range j.endpoints {
			status, _, _ := v.view.Snapshot().Effective(e.pool.name, e.name)
			switch {
			case !j.failedSince(e, settled):
				v.avoided &^= 1 << e.index
			case status == policy.Down && !v.stopped && !j.downWhen[e.region]:
				v.avoided |= 1 << e.index
			}

			d.bad[e.index] = v.avoided&(1<<e.index) != 0 && !e.pool.panics
			d.good[e.index] = status == policy.Up && j.workedSince(e, settled)
		}

		if v.stopped || !slices.Contains(d.bad[:], true) {
			continue
		}

		for s, svc := range j.services {
			for region := range j.regions {
				for family, reply := range (*v.answers)[s][region] {
					reply.empty = false // checkNodes judges that
					j.checkReply("return to a dead server", v.name, &d, svc, region, family, reply)
				}
			}
		}
	}
}
