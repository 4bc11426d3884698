package node

import (
	"math/rand/v2"
	"slices"
	"time"
)

// drawSitesConfig draws two data centres with a database that has no cluster manager. A third region may hold a node, but
// no servers.
func drawSitesConfig(r *rand.Rand) *simConfig {
	c := &simConfig{regions: 2, references: r.IntN(2) == 0, grace: simPick(r, 3*time.Second, 10*time.Second), ttl: simHostTTL, byHand: true}
	c.nodes = simPick(r, []int{0, 1}, []int{0, 0, 1}, []int{0, 1, 1}, []int{0, 0, 1, 1}, []int{0, 0, 0, 1, 1}, []int{0, 1, 2})

	d := simDraw{c, r, map[string][]string{}}
	d.monitor()
	d.pool(0, []string{"4"})
	d.pool(1, []string{"4"})
	d.databasePool()
	c.managed = false

	c.regions = slices.Max(c.nodes) + 1
	d.drawRegions()

	databases := d.services
	d.services = nil
	d.service()
	d.services = append(d.services, databases...)

	d.writeDocument()
	return c
}

// siteTrouble runs and checks a schedule in which the link between two sites is cut, and each site is lost.
func (j *simJudge) siteTrouble() {
	j.runNodes(j.probing + 3*simTick)
	for _, event := range j.rand.Perm(3) {
		if event < 2 {
			j.loseSite(event)
			continue
		}

		j.alter(func(t *simTruth) { t.cut[0][1], t.cut[1][0] = true, true }, "the link is cut")
		j.holdWriters()
		j.restoreNetwork(0)
		j.holdWriters()
	}

	if j.regions == 2 {
		j.splitBrain()
	}
}

// splitBrain promotes a replica while the link is cut and the primary works. Once the link is back, nothing shows which is
// right, so the cluster's primary must keep the writers, with an alarm.
func (j *simJudge) splitBrain() {
	j.isolate(0)
	j.holdWriters()

	old := j.truth.Load().primary
	rival := j.database.endpoints[1-old.region]
	j.alter(func(t *simTruth) { t.deposed[rival.index] = true }, "%s is promoted beside %s", rival, old)
	for !j.stableFor(j.grace) {
		j.tick()
	}

	decided, _ := j.state().Primaries.Get("db") // the rival, if its site has the majority
	j.restoreNetwork(0)
	for !j.stableFor(j.grace) {
		j.tick()
	}

	if got, _ := j.state().Primaries.Get("db"); got.Endpoint != decided.Endpoint || !got.Alarmed {
		j.fault("split brain", "the primary is %+v, want %s with an alarm", got, decided.Endpoint)
	}
	for _, v := range j.servers {
		if w := v.publisher.LocalInputs().Writers["db"]; w.Primary != "" {
			j.fault("split brain", "%s goes on sending writers to %s by itself", v.name, w.Primary)
		}
	}
}

// loseSite switches a site off, promotes a replica if the site had the primary, and switches it on again. The old primary
// comes back writable.
func (j *simJudge) loseSite(site int) {
	j.vanish(site)
	for _, v := range j.servers {
		if v.region == site {
			j.stopNode(v)
		}
	}
	j.holdWriters()

	if old := j.truth.Load().primary; old.region == site {
		next := j.database.endpoints[1-site]
		j.alter(func(t *simTruth) { t.deposed[old.index], t.primary = true, next }, "%s is promoted", next)
		for !j.stableFor(0) {
			j.runNodes(simTick)
		}
	}

	if v := simPick(j.rand, j.servers...); !v.stopped {
		j.stopNode(v)
		j.startNode(v)
	}
	j.holdWriters()

	j.restore(site)
	for _, v := range j.servers {
		j.startNode(v)
	}
	j.holdWriters()

	want := j.truth.Load().primary
	if got, _ := j.state().Primaries.Get("db"); got.Endpoint != want.name {
		j.fault("adoption", "the cluster's primary is %s, want %s", got.Endpoint, want.name)
	}

	j.alter(func(t *simTruth) { t.deposed = simTruth{}.deposed }, "the old primary becomes a replica")
	j.holdWriters()
}

// holdWriters runs past the bound for an island, and checks at every tick that no node sends writers to another server
// than the one that was promoted last.
func (j *simJudge) holdWriters() {
	service := slices.IndexFunc(j.services, func(s *simService) bool { return s.writers })
	for !j.stableFor(j.grace + 2*simTick) {
		j.tick()
		j.checkNodes()

		now := j.history[len(j.history)-1]
		for i, answers := range now.answers {
			if answers == nil {
				continue
			}
			if reply := (*answers)[service][0][0]; !reply.failed && reply.endpoints != 1<<now.truth.primary.index {
				j.fault("writers in two sites", "%s sends writers to another server than %s", j.servers[i].name, now.truth.primary)
			}
		}
	}
}
