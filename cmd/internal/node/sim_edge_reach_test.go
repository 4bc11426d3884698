package node

import (
	"math"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/island"
	"github.com/meridian-gtm/meridian/policy"
)

// simBehindAfter is how long a node can be behind without knowing it.
const simBehindAfter = 4 * time.Second

// votesBound is how long after its trouble began an edge follows the votes that it gets.
func (j *simJudge) votesBound() time.Duration { return max(j.grace, simBehindAfter) + 3*simTick }

// aloneBound is the same for an edge that probes, with intervals of up to 3 s.
func (j *simJudge) aloneBound() time.Duration {
	stretch := (j.edgeCount + len(j.voters) - 1) / len(j.voters)
	return j.votesBound() + time.Duration(2*stretch)*3*time.Second + j.probing
}

// followsLeader reports whether a node has a leader. An edge must reach it too, and be over its last trouble. After a
// change of the network, it needs a tick to find the voters, and one to fetch their votes.
func (j *simJudge) followsLeader(v *simVantage) bool {
	if v.edge == nil || !v.led {
		return v.led
	}
	return j.connected(v, j.leader) && time.Since(v.edge.since) > island.LeaderReturnGrace && time.Since(j.rewired) > 2*simTick
}

// edgeIsSettled reports whether an edge has had the time to notice its condition, and a move that the voters made alone.
func (j *simJudge) edgeIsSettled(v *simVantage) bool {
	bound := j.aloneBound()
	if j.followsLeader(v) {
		bound = island.LeaderReturnGrace + j.votesBound()
	}
	return time.Since(v.edge.since) > j.votesBound() && j.stableFor(bound)
}

// edgeExpectation returns the expectation for an edge that does not follow the leader.
func (j *simJudge) edgeExpectation(v *simVantage) (d simExpectation) {
	j.noteDrains(&d, v.State())
	reached := slices.DeleteFunc(slices.Clone(j.voters), func(w *simVantage) bool { return !j.connected(v, w) })

	bound, sees := j.votesBound(), j.seenByVoters
	if len(reached) == 0 {
		bound, sees = j.aloneBound(), j.seenAlone
	}
	if !j.stableFor(bound) || time.Since(v.edge.since) < bound+j.probing {
		return d
	}

	for _, e := range j.endpoints {
		if passes, known := sees(v, e, reached); known {
			d.good[e.index] = passes && j.usable(v.State(), e, false)
			d.bad[e.index] = !passes && !e.pool.panics
		}
	}
	return d
}

// seenByVoters reports whether an endpoint passes the probes that an edge hears of. It is known if one of the reached
// voters probes it, and no vantage that they hear disagrees.
func (j *simJudge) seenByVoters(v *simVantage, e *simEndpoint, reached []*simVantage) (passes, known bool) {
	t, list := j.truth.Load(), v.vantage.Checks(v.State())
	passes = t.passes(reached[0].region, e)

	for _, w := range reached {
		known = known || (j.probes(w, e, list) && !w.vantage.References.Abstaining())
		if slices.ContainsFunc(j.vantages, func(o *simVantage) bool { return j.connected(o, w) && t.passes(o.region, e) != passes }) {
			return false, false
		}
	}
	return passes, known
}

// seenAlone reports whether an endpoint passes an edge's own probes. It is known if any endpoint does.
func (j *simJudge) seenAlone(v *simVantage, e *simEndpoint, _ []*simVantage) (passes, known bool) {
	passing := func(e *simEndpoint) bool {
		return len(e.pool.monitors) > 0 && j.truth.Load().passes(v.region, e) && v.edge.blocked.Load()&(1<<e.index) == 0
	}
	return passing(e), len(e.pool.monitors) > 0 && slices.ContainsFunc(j.endpoints, passing)
}

// checkEdgesIdle checks that no edge has probed in the last tick while it followed the leader.
func (j *simJudge) checkEdgesIdle() {
	for _, v := range j.edges() {
		for _, e := range j.endpoints {
			if v.edge.probes[e.index].Swap(0) > 0 && j.followsLeader(v) && j.stableFor(0) {
				j.fault("probes of an edge", "%s probes %s, although it is up to date", v.name, e)
			}
		}
	}
}

// cutAllEdges cuts every edge off. The first reaches no server, and a firewall hides a working one from all. A server
// then fails, which the edges must notice without overloading the others, and without teaching the leader anything false.
func (j *simJudge) cutAllEdges() {
	j.mendEdges()

	hidden, blind := j.endpoints[0], j.edges()[0]
	for _, v := range j.edges() {
		v.edge.cut, v.edge.reaches, v.edge.since = true, nil, time.Now()
		v.edge.blocked.Store(1 << hidden.index)
		for i := range v.edge.probes {
			v.edge.probes[i].Store(0)
		}
	}
	blind.edge.blocked.Store(math.MaxUint32)
	j.logf("all edges are cut off, and do not reach %s", hidden)

	began, before := time.Now(), j.state()
	j.run(j.aloneBound())
	j.checkProbeRate(time.Since(began))

	j.failRegion(1)
	for !j.stableFor(j.aloneBound() + 3*simTick) {
		j.run(simTick)
	}
	if down := blind.publisher.LocalInputs().Down; len(down) > 0 {
		j.fault("blind edge", "all probes of %s fail, and it takes %v to be down", blind.name, down)
	}

	j.mendEdges()
	for _, at := range j.leader.vantage.Checks(before).ByEndpoint[hidden.String()] {
		id := j.leader.vantage.Checks(before).Checks[at].ID
		was, _ := before.Verdicts.Get(id)
		if now, _ := j.state().Verdicts.Get(id); was.Status == policy.Up && (now.Status != policy.Up || now.Since != was.Since) {
			j.fault("adopted from an edge", "only the edges found %s down, and its verdict is now %+v", hidden, now)
		}
	}
}

// checkProbeRate checks that the edges together have probed no server more often than the voters would in that time. Each
// edge may send two more probes: one at once, and one whose random phase falls into the last part of an interval.
func (j *simJudge) checkProbeRate(d time.Duration) {
	list := j.leader.vantage.Checks(j.state())
	for _, e := range j.endpoints[1:] { // the first one fails, which each edge confirms
		var got, most int64
		for _, v := range j.edges()[1:] {
			got += v.edge.probes[e.index].Load()
		}
		for _, c := range list.Checks {
			if c.Endpoint == e.String() {
				most += 2*int64(j.edgeCount) + int64(len(j.voters))*int64(d/time.Duration(c.Monitor.Interval))
			}
		}

		if got > most {
			j.fault("probes of all edges", "the edges probed %s %d times in %v, want at most %d", e, got, d, most)
		}
	}
}
