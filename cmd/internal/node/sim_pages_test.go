package node

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts/paging"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

const (
	simPatience = time.Minute     // how long clients may fail beyond the bounds before somebody must be told
	simCalm     = 4 * time.Minute // how long pages may stay open after their cause has ended
)

// twoPrimaries matches the text of a page that reports competing primaries.
var twoPrimaries = regexp.MustCompile(`claim to be the primary|writes are accepted by`)

// drawPagedConfig draws two sites with clients, an edge in each, and a database without a cluster manager. A third region
// may hold a node, which is usually a witness. Every node probes every server.
func drawPagedConfig(r *rand.Rand) *simConfig {
	c := &simConfig{regions: 2, edgeCount: 2, references: true, grace: simPick(r, 3*time.Second, 10*time.Second), ttl: simHostTTL, byHand: true, paged: true}
	c.nodes = simPick(r, []int{0, 1, 2}, []int{0, 1, 2}, []int{0, 0, 1, 1, 2}, []int{0, 0, 1}, []int{0, 1, 1}, []int{0, 1})
	c.witness = slices.Contains(c.nodes, 2) && r.IntN(4) > 0

	d := simDraw{c, r, map[string][]string{}}
	d.add("monitors", "name: m0, tcp: {port: 80}, %s", d.timing())
	for region := range 2 {
		p := &simPool{name: fmt.Sprint("p", region), monitors: []*simMonitor{{name: "m0"}}}
		d.pools = append(d.pools, p)
		d.add("pools", "name: %s, monitor: m0, endpoints: [%s]", p.name, d.endpoint(p, region, "4"))
	}

	d.service()
	d.databasePool()
	c.managed = false

	c.regions = slices.Max(c.nodes) + 1
	d.drawRegions()
	d.add("notifications", `name: oncall, pagerduty: {routingKey: {secret: pager}, url: "https://127.0.0.1:1/"}`)
	d.writeDocument()
	return c
}

// A simClientKey is the clients of one service that sit beside a nameserver, and ask it first.
type simClientKey struct {
	server  *simVantage
	service int
}

// A simWatch compares the pages with what the clients in the two sites experience.
type simWatch struct {
	*simJudge
	failing map[simClientKey]time.Time // since when
	open    []simPage
}

// pagedTrouble runs and checks a schedule of the faults that leave every node running, and of the loss of each site. The
// pages of each are over before the next begins, so that none can stand for another.
func (j *simJudge) pagedTrouble() {
	w := &simWatch{simJudge: j, failing: map[simClientKey]time.Time{}}
	events := []func(){
		w.cutLink, w.promoteBeside, func() { w.fillDisk(true) }, func() { w.fillDisk(false) }, func() { w.loseSite(0) }, func() { w.loseSite(1) },
	}

	w.run(j.probing + 10*time.Second)
	for _, i := range j.rand.Perm(len(events)) {
		events[i]()
		w.awaitCalm()
	}
}

// bound returns the longest that clients may fail after a fault that Meridian can route around.
func (w *simWatch) bound() time.Duration {
	return w.probing + w.grace + simElection + time.Duration(health.DefaultFreshFor) + 2*simTick
}

// run lets time pass, and checks every tick.
func (w *simWatch) run(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		w.tick()
		for _, v := range w.voters {
			if v.led && v.leaders.LedFor() >= paging.DefaultTiming.Linger {
				w.pager.receive(simPage{Action: "resolve", Key: v.name})
			}
		}

		var fresh []simPage
		fresh, w.open = w.pager.read()
		for _, page := range fresh {
			w.logf("the receiver gets: %s %s %s %s", page.Action, page.Key, page.Payload.Severity, page.Payload.Details.Text)
			w.checkTruth(page.Payload.Details.Text)
		}
		w.checkClients()
	}
}

// outlast runs until clients that have failed from now on must have caused a page.
func (w *simWatch) outlast() { w.run(w.bound() + simPatience + 2*simTick) }

// awaitCalm runs until all pages are resolved.
func (w *simWatch) awaitCalm() {
	w.run(w.bound())
	for end := time.Now().Add(simCalm); len(w.open) > 0 && time.Now().Before(end); {
		w.run(simTick)
	}

	if len(w.open) > 0 {
		w.fault("lasting page", "all is well, but these are still open: %+v", w.open)
	}
}

// checkClients checks that somebody has been told of the clients that keep failing.
func (w *simWatch) checkClients() {
	now := &w.history[len(w.history)-1]
	paged := slices.ContainsFunc(w.open, func(p simPage) bool { return p.Payload.Severity == notification.Critical })

	for _, v := range w.servers {
		for service, svc := range w.services {
			key, asked := simClientKey{v, service}, w.askedBy(now, v)
			if v.region > 1 || now.truth.vanished[v.region] || !w.fails(now, v.region, asked, service) {
				delete(w.failing, key)
				continue
			}
			if w.failing[key].IsZero() {
				w.failing[key] = now.at
			}

			warned := asked >= 0 && w.servers[asked].edge != nil && len(w.open) > 0
			if took := now.at.Sub(w.failing[key]); took > w.bound()+simPatience && !paged && !warned {
				w.fault("silence", "the clients beside %s have failed for %v with %s, and only these are open: %+v", v.name, took, svc.name, w.open)
			}
		}
	}
}

// askedBy returns the position of the nameserver that answers the clients beside v, or -1 if none does.
func (w *simWatch) askedBy(now *simMoment, v *simVantage) int {
	first := slices.Index(w.servers, v)
	for i := range w.servers {
		if at := (first + i) % len(w.servers); now.answers[at] != nil && now.truth.connects(v.region, w.servers[at].region) {
			return at
		}
	}
	return -1
}

// fails reports whether some clients of a service in a region get no server, or one that they cannot use. That includes a
// drained server that the leader gives nobody.
func (w *simWatch) fails(now *simMoment, region, asked, service int) bool {
	if asked < 0 {
		return true
	}

	reply, drained := (*now.answers[asked])[service][region][0], simExpectation{}
	w.noteDrains(&drained, w.state())

	return reply.endpoints == 0 || slices.ContainsFunc(w.endpoints, func(e *simEndpoint) bool {
		readOnly := w.services[service].writers && e != now.truth.primary && !now.truth.deposed[e.index]
		withdrawn := drained.firm[e.index] && now.withheld != nil && now.withheld[service]&(1<<e.index) != 0
		return reply.has(e) && (!now.truth.passes(region, e) || readOnly || withdrawn)
	})
}

// checkTruth checks what the text of a page says about the database's primaries. It may be as old as a probe and a delivery.
func (w *simWatch) checkTruth(text string) {
	since := time.Now().Add(-w.probing - 3*simTick)
	atMostOne := func(t *simTruth) bool {
		writable := func(e *simEndpoint) bool { return t.works(e) && (e == t.primary || t.deposed[e.index]) }
		return len(slices.DeleteFunc(slices.Clone(w.database.endpoints), func(e *simEndpoint) bool { return !writable(e) })) < 2
	}
	if twoPrimaries.MatchString(text) && w.throughout(since, atMostOne) {
		w.fault("two primaries", "at most one server takes writes, but a page says %q", text)
	}

	primary := w.truth.Load().primary
	works := func(t *simTruth) bool { return t.primary == primary && t.works(primary) && t.cut == simTruth{}.cut }
	if strings.Contains(text, "there is no primary") && w.throughout(since.Add(-w.bound()), works) {
		w.fault("no primary", "%s takes writes, but a page says %q", primary, text)
	}
}

// cutLink cuts the link between the sites, and restarts a node meanwhile.
func (w *simWatch) cutLink() {
	w.alter(func(t *simTruth) { t.cut[0][1], t.cut[1][0] = true, true }, "the link is cut")
	w.run(time.Duration(w.rand.IntN(60)) * time.Second)

	v := simPick(w.rand, w.voters...)
	w.stopNode(v)
	w.startNode(v)
	w.outlast()
	w.outlast()
	w.restoreNetwork(0)
}

// promoteBeside makes a replica writable beside the primary, which must be paged as soon as the probes find it.
func (w *simWatch) promoteBeside() {
	rival := w.database.endpoints[1-w.truth.Load().primary.region]
	w.alter(func(t *simTruth) { t.deposed[rival.index] = true }, "%s is promoted beside the primary", rival)
	w.run(w.probing + 3*simTick)

	if !slices.ContainsFunc(w.open, func(p simPage) bool { return twoPrimaries.MatchString(p.Payload.Details.Text) }) {
		w.fault("two primaries unreported", "only these are open: %+v", w.open)
	}
	w.alter(func(t *simTruth) { t.deposed[rival.index] = false }, "%s becomes a replica", rival)
}

// loseSite switches a site off, and promotes a replica if it had the primary. The site returns without the old primary, which
// is later rebuilt as a replica.
func (w *simWatch) loseSite(site int) {
	old, off := w.truth.Load().primary, simPick(w.rand, simRefuses, simHangs)
	w.vanish(site)
	for _, v := range w.servers {
		if v.region == site {
			w.stopNode(v)
		}
	}
	w.outlast()

	if old.region == site {
		next := w.database.endpoints[1-site]
		w.alter(func(t *simTruth) { t.backends[old.index], t.primary = off, next }, "%s is promoted, and %s stays off", next, old)
		w.run(2 * w.bound())
	}

	w.alter(func(t *simTruth) { t.vanished[site] = false }, "r%d is back", site)
	for _, v := range w.servers {
		w.startNode(v)
	}

	w.run(2 * w.bound())
	w.setBackends(site, simWorks)
}

// fillDisk fills the disk of an edge, which then misses a drain. It must withhold its answers if it can be spared, and must go
// on answering if it cannot confirm that.
func (w *simWatch) fillDisk(spared bool) {
	v := simPick(w.rand, w.edges()...)
	w.alter(func(t *simTruth) { t.fullDisk, t.closedDNS = v, !spared }, "the disk of %s is full; it can be spared: %v", v.name, spared)
	v.lagging = true

	w.operate(change.ExpireControls{}) // the entry for which there is no room
	w.run(w.bound())
	if !w.answersQueries(v) {
		w.fault("withheld answers", "%s withholds its answers, but has missed no operator's change", v.name)
	}

	target := w.servedTo(v)
	out, drained := w.operate(change.PutControl{Target: fmt.Sprint("region/r", target), Action: policy.Drain, Force: true})
	w.run(w.bound())
	if drained && w.answersQueries(v) == spared {
		w.fault("withheld answers", "%s has missed a drain; it answers: %v, and can be spared: %v", v.name, !spared, spared)
	}

	w.outlast()
	w.alter(func(t *simTruth) { t.fullDisk, t.closedDNS = nil, false }, "the disk of %s has room", v.name)
	v.lagging = false
	if drained {
		w.operate(change.DeleteControl{ID: out.Made})
	}
}

// servedTo returns a region to which a node sends the clients beside it, for the first service.
func (w *simWatch) servedTo(v *simVantage) int {
	if at := slices.IndexFunc(w.endpoints, (*v.answers)[0][v.region][0].has); at >= 0 {
		return w.endpoints[at].region
	}
	return 0
}
