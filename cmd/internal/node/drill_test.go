package node

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// drillDocument has a first choice, a standby, a pool that no service uses, and one that shares the first one's probe.
const drillDocument = `
regions: [{name: r0, provider: p0}, {name: r1}, {name: r2}]
monitors:
  - {name: m, tcp: {port: 80}, interval: 2s, timeout: 900ms, fall: 3, rise: 5, holdDown: 1m, maxFailureRate: 20%}
  - {name: other, tcp: {port: 81}, interval: 2s, timeout: 900ms}
pools:
  - {name: first, monitor: m, region: r0, endpoints: [{name: a, address: 192.0.2.1}]}
  - {name: standby, monitor: m, capacity: 100, region: r1, endpoints: [{name: a, address: 192.0.2.2}]}
  - {name: staging, monitor: m, region: r2, endpoints: [{name: a, address: 192.0.2.3}]}
  - {name: twin, region: r2, monitor: m, endpoints: [{name: a, address: 192.0.2.4, probe: {address: 192.0.2.1}}]}
services:
  - {name: www.example.com, ttl: 3, steer: {failover: [{pool: first}, {pool: standby}]}}
  - {name: twin.example.com, ttl: 3, steer: {failover: [{pool: twin}, {pool: standby}]}}
drillPlans:
  - {name: test, simulate: {outage: [region/r0]}, hold: 12s, rto: 30s}
`

// The indexes of the endpoints in drillDocument.
const (
	firstEndpoint = iota
	standbyEndpoint
	stagingEndpoint
	twinEndpoint
)

// withDrillCluster runs test on a simulated node in each region, and agents in the given ones. edits holds pairs of
// old and new text for drillDocument.
func withDrillCluster(t *testing.T, agents []int, edits []string, test func(*simJudge)) {
	draw := func(*rand.Rand) *simConfig {
		c := &simConfig{
			document: strings.NewReplacer(edits...).Replace(drillDocument), regions: 3, nodes: []int{0, 1, 2}, agents: agents,
			references: true, grace: 3 * time.Second, services: []*simService{{name: "www.example.com"}, {name: "twin.example.com"}},
		}
		for i, name := range []string{"first", "standby", "staging", "twin"} {
			c.endpoints = append(c.endpoints, &simEndpoint{index: i, region: min(i, 2), name: "a", pool: &simPool{name: name}})
		}
		return c
	}

	synctest.Test(t, func(t *testing.T) {
		withJudge(t, 1, draw, func(j *simJudge) {
			j.ticks(12)
			test(j)
		})
	})
}

func (j *simJudge) ticks(n int) {
	for range n {
		j.tick()
	}
}

// drillUntil starts the plan, and returns the run's ID once it is in a phase or has ended.
func (j *simJudge) drillUntil(phase string) string {
	out, ok := j.operate(change.StartDrill{Plan: "test"})
	for end := time.Now().Add(5 * time.Minute); ok && time.Now().Before(end); {
		j.tick()
		if r := j.state().Drills.Ref(out.Made); r.Phase == phase || r.Ended() {
			return r.ID
		}
	}

	j.t.Fatalf("the drill was refused, or did not reach the phase %s", phase)
	return ""
}

// reportStandbyLoad reports a load that is valid for ten seconds.
func (j *simJudge) reportStandbyLoad(load float64) {
	j.operate(change.PutLoad{Loads: []change.TargetLoad{{Target: "pool/standby", Value: &load, MaxAge: units.Duration(10 * time.Second)}}})
}

// servesEndpoint reports whether a node answers with an endpoint.
func (v *simVantage) servesEndpoint(index int) bool {
	return slices.ContainsFunc(v.withheld, func(bits uint32) bool { return bits&(1<<index) == 0 })
}

func TestDrillResults(t *testing.T) {
	kill := func(index int) func(*simJudge) {
		return func(j *simJudge) {
			j.alter(func(t *simTruth) { t.backends[index] = simRefuses }, "endpoint %d fails", index)
			j.ticks(9)
		}
	}
	failRequests := func(j *simJudge) {
		const id = "endpoint/standby/a"
		j.leader.drillEnv.Logs = func() assess.Logs {
			return assess.Logs{Failing: []string{id}, Endpoints: map[string]assess.Logged{id: {FailingSince: 1}}}
		}
	}
	overload := func(j *simJudge) { j.reportStandbyLoad(180) }
	unreliable := func(j *simJudge) {
		v, _ := j.state().Verdicts.Get("standby/a@m")
		v.Failures = &policy.FailureVerdict{State: policy.StateUnreliable, Since: time.Now().UnixNano(), Rate: 50, Wait: 1 << 40}
		j.operate(change.RecordVerdicts{Edges: []policy.VerdictChange{{Verdict: v}}})
	}

	steps := func(list string) []string {
		return []string{"simulate: {outage: [region/r0]}, hold: 12s", "steps: [" + list + "]"}
	}
	evacuate := []string{"simulate: {outage: [region/r0]}", "evacuate: [region/r0]"}
	unmonitored := []string{"first, monitor: m", "first"}
	for name, c := range map[string]struct {
		edits             []string
		agents            []int
		before, meanwhile func(*simJudge)
		result, text      string
	}{
		"sound":                        {result: "done met", text: "Not checked | the drill cannot see an overload of pool standby"},
		"a dead pool that nobody uses": {before: kill(stagingEndpoint), result: "done met", text: "after cached answers expired was not measured"},
		"slow detection":               {edits: []string{"fall: 3", "fall: 16"}, result: "done missed", text: "over the target of 30s"},
		"no monitor":                   {edits: unmonitored, result: "failed clients", text: "www.example.com at endpoint/first/a (it has no monitor)"},
		"no clients":                   {edits: []string{"region/r0", "pool/staging"}, result: "failed clients", text: "no clients are sent"},
		"a quorum that needs the region": {
			edits: []string{"rise: 5", "quorum: {regions: 3}"}, result: "failed clients", text: "without the votes of ns1",
		},
		"a quorum that needs the provider": {
			edits: []string{"rise: 5", "quorum: {regions: 3}", "region/r0", "provider/p0"}, result: "failed clients",
		},
		"the same quorum for a pool": {edits: []string{"rise: 5", "quorum: {regions: 3}", "region/r0", "pool/first"}, result: "done met"},
		"nodes stand in":             {edits: []string{"rise: 5", "vantages: sameRegion"}, agents: []int{0}, result: "done met"},
		"agents vote":                {edits: []string{"rise: 5", "quorum: all"}, agents: []int{1, 2}, result: "done met"},
		"a step that times out": {
			edits:  steps("{name: out, outage: [pool/first], timeout: 2s}"),
			result: "failed clients", text: "too few vantages have voted it down",
		},
		"an outage that moves nobody, beside a drain": {
			edits:  steps("{name: a, outage: [pool/staging]}, {name: b, drain: [pool/first]}, {name: c, window: true}"),
			result: "failed clients", text: "moved nobody",
		},
		"a quick drain does not stand for a later outage": {
			edits: append(steps("{name: a, drain: [pool/first]}, {name: b, window: true}, {name: c, restore: a}, {name: d, window: true}, "+
				"{name: e, outage: [pool/first]}, {name: f, window: true}"), "rto: 30s", "rto: 10s"),
			result: "done missed",
		},
		"an exclusive monitor": {
			edits:  []string{"first, monitor: m", "first, monitor: other", "{port: 81}", "{port: 81}, exclusive: true"},
			result: "failed roles", text: `"evacuate"`,
		},
		"downWhen takes the standby": {
			edits:  []string{"provider: p0", "downWhen: {region: 50%}", "100, region: r1", "100, region: r0", "region/r0", "pool/first"},
			result: "failed safety",
		},
		"downWhen moves unmonitored servers": {
			edits:  []string{"provider: p0", "downWhen: {region: 50%}", "twin, region: r2, monitor: m", "twin, region: r0"},
			result: "done met", text: "all of region/r0 counts as down",
		},
		"a dead standby":                 {before: kill(standbyEndpoint), result: "failed real-failure"},
		"an unreliable standby":          {before: unreliable, result: "failed real-failure", text: "pool/standby is unreliable"},
		"the standby becomes unreliable": {meanwhile: unreliable, result: "aborted real-failure"},
		"the standby fails its requests": {meanwhile: failRequests, result: "aborted real-failure", text: "fails most of the requests"},
		"the standby becomes overloaded": {meanwhile: overload, result: "aborted overload"},
		"the standby dies, with a third choice": {
			edits: []string{"{pool: standby}", "{pool: standby}, {pool: staging}"}, meanwhile: kill(standbyEndpoint), result: "aborted real-failure",
		},
		"the target really fails":        {meanwhile: kill(firstEndpoint), result: "aborted real-failure", text: "endpoint/first/a is down"},
		"an unmonitored standby":         {edits: []string{"standby, monitor: m", "standby"}, result: "done met", text: "whether pool standby works"},
		"evacuate without a monitor":     {edits: slices.Concat(evacuate, unmonitored), result: "done met", text: "warn | monitors"},
		"evacuate and switch off":        {edits: evacuate, meanwhile: kill(firstEndpoint), result: "done met"},
		"evacuate, and the standby dies": {edits: evacuate, meanwhile: kill(standbyEndpoint), result: "aborted real-failure"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			withDrillCluster(t, c.agents, c.edits, func(j *simJudge) {
				if c.before != nil {
					c.before(j)
				}
				id := j.drillUntil(policy.DrillHolding)
				if c.meanwhile != nil {
					c.meanwhile(j)
				}

				report := j.awaitReport(id, j.tick)
				got, text := fmt.Sprint(report.Result, " ", cmp.Or(report.Code, drill.TargetResult(&report))), drill.Markdown(&report)
				if got != c.result || !strings.Contains(text, c.text) || strings.Contains(text, "target met") != (got == "done met") {
					j.t.Errorf("the result is %q, want %q with %q:\n%s", got, c.result, c.text, text)
				}
			})
		})
	}
}

func TestOutageStaysApartFromRealHealth(t *testing.T) {
	withDrillCluster(t, nil, nil, func(j *simJudge) {
		verdicts := j.state().Verdicts.Sum()
		id := j.drillUntil(policy.DrillDraining)
		if !j.leader.servesEndpoint(firstEndpoint) {
			j.t.Error("the target left the answers before it was detected")
		}
		if _, ok := j.operate(change.PutControl{Target: "pool/standby", Action: policy.Drain}); ok {
			j.t.Error("the standby could be drained while the outage was being detected")
		}

		j.ticks(9)
		if j.leader.servesEndpoint(firstEndpoint) || !j.leader.servesEndpoint(twinEndpoint) {
			j.t.Error("want the target out of the answers, and the endpoint that shares its probe in them")
		}

		j.operate(change.AbortDrill{ID: id})
		j.tick()
		if !j.leader.servesEndpoint(firstEndpoint) || j.state().Verdicts.Sum() != verdicts {
			j.t.Error("want the target back at once, and no changed verdict")
		}

		j.ticks(20)
		j.checkNothingLeft()
		if n := j.state().Reports.Len(); n != 1 {
			j.t.Errorf("there are %d reports, want only that of the drill", n)
		}
	})
}

func TestOutageEndsOnNodeThatIsCutOff(t *testing.T) {
	withDrillCluster(t, nil, []string{"hold: 12s", "hold: 10m"}, func(j *simJudge) {
		j.drillUntil(policy.DrillHolding)
		j.servers[1].stopped, j.servers[2].stopped = true, true
		j.ticks(15)

		if !j.servers[0].servesEndpoint(firstEndpoint) {
			j.t.Error("the node still simulates the outage")
		}
	})
}

func TestDrillWithoutCapacitiesIsNotWarnedOfThem(t *testing.T) {
	withDrillCluster(t, nil, []string{"capacity: 100, ", ""}, func(j *simJudge) {
		report := j.awaitReport(j.drillUntil(policy.DrillHolding), j.tick)

		var got []string
		for _, c := range report.Checks {
			if c.Name == drill.CheckCapacity || c.Name == drill.CheckUnreported {
				got = append(got, c.Name+" "+c.Result)
			}
		}
		if want := []string{"unreported-load ok"}; !slices.Equal(got, want) {
			j.t.Errorf("the checks of loads are %q, want %q", got, want)
		}

		const row = "Not checked | the drill cannot see an overload, because no capacity is set"
		if text := drill.Markdown(&report); !strings.Contains(text, row) {
			j.t.Errorf("want %q in:\n%s", row, text)
		}
	})
}

func TestDrillFindingSurvivesNewLeader(t *testing.T) {
	withDrillCluster(t, nil, nil, func(j *simJudge) {
		j.reportStandbyLoad(10)
		id := j.drillUntil(policy.DrillRecovering) // the load expires meanwhile

		j.leader.stopped = true
		report := j.awaitReport(id, j.tick)
		if last := report.Checks[len(report.Checks)-1]; last.Name != drill.CheckUnreported {
			j.t.Errorf("the last check is %+v, want the finding that the load was no longer reported", last)
		}
	})
}
