package node

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// A lone node abstains if all its probes time out, unless it has reference targets. A drill must not promise more.
func TestOutageDrillOnLoneNode(t *testing.T) {
	document := fmt.Sprintf(`
regions: [{name: r0, place: {iata: IAD}}, {name: r1, place: {iata: FRA}}, {name: r2, place: {iata: SIN}}]
monitors: [{name: m, tcp: {port: 80}, interval: 2s, timeout: 900ms, vantages: {others: 2}}]
pools:
  - {name: p0, monitor: m, region: r0, endpoints: [{name: a, addresses: [192.0.2.1, %q]}]}
  - {name: p1, monitor: m, region: r1, endpoints: [{name: a, addresses: [192.0.2.2, %q]}]}
services: [{name: www.example.com, ttl: 3, steer: {failover: [{pool: p1}, {pool: p0}]}}]
`, simAddress(0, 1), simAddress(1, 1))

	for _, references := range []bool{true, false} {
		draw := func(*rand.Rand) *simConfig {
			return &simConfig{
				document: document, regions: 3, nodes: []int{0}, agents: []int{2, 2}, references: references, grace: 3 * time.Second,
				services:  []*simService{{name: "www.example.com"}},
				endpoints: []*simEndpoint{{name: "a", pool: &simPool{name: "p0"}}, {index: 1, region: 1, name: "a", pool: &simPool{name: "p1"}}},
			}
		}

		synctest.Test(t, func(t *testing.T) {
			withJudge(t, 1, draw, func(j *simJudge) {
				j.ticks(12)
				out, ok := j.operate(change.StartOutage{Targets: []string{"pool/p1"}, RTO: units.Duration(time.Hour), Hold: units.Duration(simTick)})
				if !ok {
					t.Fatal("the drill was refused")
				}

				report := j.awaitReport(out.Made, j.tick)
				if met := drill.TargetResult(&report) == drill.TargetMet; met != references {
					t.Errorf("with references: %v, the drill has met its target: %v (%s)", references, met, report.Problem)
				}
				if !references && (report.At.Decided != 0 || !strings.Contains(report.Problem, "probing.reference")) {
					t.Errorf("the report has the problem %q, want preflight to advise probing.reference", report.Problem)
				}
			})
		})
	}
}

// outageDrills rehearses the outage of regions and pools, before and during other faults. If an undisturbed drill meets
// its target, the outage then really happens.
func (j *simJudge) outageDrills() {
	fault := func() { simPick(j.rand, simEvents...)(j, j.rand.IntN(j.regions)) }

	j.run(j.probing + 3*simTick)
	if j.rand.IntN(4) == 0 {
		fault()
		j.run(j.probing + j.grace + 10*simTick)
	}

	for _, i := range j.rand.Perm(len(j.pools)) {
		p := j.pools[i]
		target := simPick(j.rand, "pool/"+p.name, fmt.Sprint("region/r", p.endpoints[0].region))
		truth, before := j.truth.Load(), j.state()
		out, ok := j.operate(change.StartOutage{Targets: []string{target}, RTO: units.Duration(time.Hour), Hold: units.Duration(simTick)})
		if !ok {
			continue
		}

		j.run(time.Duration(2+j.rand.IntN(6)) * simTick)
		if !j.state().Drills.Ref(out.Made).Ended() && j.rand.IntN(3) == 0 {
			fault()
			j.run(j.grace + j.probing)
			j.restoreNetwork(0)
		}

		report := j.awaitReport(out.Made, func() { j.run(simTick) })
		j.t.Logf("the outage of %s: %s %s %s", target, drill.TargetResult(&report), report.Code, report.Problem)
		j.checkNothingLeft()
		if j.truth.Load() != truth || j.state().Controls.Sum() != before.Controls.Sum() {
			break
		}

		if drill.TargetResult(&report) == drill.TargetNotMeasured && len(report.Missing) == 0 {
			j.fault("drill not measured", "the outage of %s has no recovery time, although all nodes reported", target)
		}
		if drill.TargetResult(&report) == drill.TargetMet {
			j.checkRealOutage(target, p, time.Duration(report.Reached))
			break
		}
	}

	j.checkReports()
}

// awaitReport calls tick until a drill has its report.
func (j *simJudge) awaitReport(id string, tick func()) policy.EvacuationReport {
	for end := time.Now().Add(5 * time.Minute); !j.state().Reports.Has(id); tick() {
		if time.Now().After(end) {
			j.t.Fatalf("drill %s has no report: %+v", id, j.state().Drills.Ref(id).Timeline)
		}
	}
	return *j.state().Reports.Ref(id)
}

// checkNothingLeft checks that no control or probe of a simulated outage remains, and that it has given no verdict to an
// endpoint that always worked.
func (j *simJudge) checkNothingLeft() {
	j.tick()
	s := j.state()
	for id, c := range s.Controls.All {
		if c.Drill != "" && s.Drills.Ref(c.Drill).Ended() {
			j.fault("left by a drill", "the control %s on %s", id, c.Target)
		}
	}

	list := j.leader.vantage.Checks(s)
	for _, v := range j.vantages {
		for _, o := range v.vantage.Prober.Report().Opinions {
			if _, real := list.PositionOfKey(o.Key); !real && j.connected(j.leader, v) && j.connected(v, j.leader) {
				j.fault("left by a drill", "%s still simulates probes", v.name)
			}
		}
	}

	for _, c := range list.Checks {
		e := j.byID[c.Endpoint]
		sound := j.throughout(time.Time{}, func(t *simTruth) bool { return t.works(e) && t.cut == simTruth{}.cut && t.failing[e.index] == 0 })
		if v, _ := s.Verdicts.Get(c.ID); sound && (v.PenaltyAt != 0 || v.Failures.Impaired()) {
			j.fault("left by a drill", "%s never failed, but has the verdict %+v", e, v)
		}
	}
}

// checkRealOutage lets a pool hang or its region vanish, and checks that it had clients and loses all of them in about
// the time that its drill took.
func (j *simJudge) checkRealOutage(target string, p *simPool, took time.Duration) {
	region, whole := p.endpoints[0].region, target != "pool/"+p.name
	served := func() (list []*simEndpoint) {
		for _, e := range j.endpoints {
			inUse := slices.ContainsFunc(j.leader.withheld, func(bits uint32) bool { return bits&(1<<e.index) == 0 })
			if inUse && (e.pool == p || (whole && e.region == region)) {
				list = append(list, e)
			}
		}
		return list
	}

	if served() == nil {
		j.fault("drill without clients", "the outage of %s met its target, but nobody goes there", target)
	}

	j.alter(func(t *simTruth) {
		t.vanished[region] = whole
		for _, e := range p.endpoints {
			t.backends[e.index] = simHangs
		}
	}, "%s really fails", target)
	j.run(took + j.probing + simElection)

	if j.leader == nil {
		j.fault("drill unlike the outage", "the outage of %s met its target, but the real one leaves no leader", target)
	} else if list := served(); list != nil {
		j.fault("drill unlike the outage", "the outage of %s met its target in %v, but the real one leaves clients at %v", target, took, list)
	}
}
