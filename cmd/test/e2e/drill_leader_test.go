package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/web/api"
)

// drillCase is a drill plan, and the moment in its run at which the leader is killed.
type drillCase struct {
	name             string
	plan             string                  // JSON without the name; REGION, NODE, HOOK and SIGNAL are placeholders
	targetsLeader    bool                    // NODE is the leader rather than a survivor
	pausesThirdNode  bool                    // the third node is paused until the leader is dead, so that preflight waits
	killWhen         func(d *drillRun) bool  // reports whether to kill the leader now
	assist           func(d *drillRun) error // outside action that the run needs after the kill; retried until it succeeds
	restartEarly     bool                    // the killed node restarts before the run ends
	result           string                  // "" means "done"
	ttlControls      int                     // expected number of controls that only lower TTLs
	removingControls int                     // expected number of controls that remove the region
	simulationNote   string                  // expected timeline note about a simulated fault
	check            func(d *drillRun)       // further assertions right after the kill
}

// inPhase returns a condition that holds while a run is in the given phase.
func inPhase(phase string) func(*drillRun) bool {
	return func(d *drillRun) bool { return string(d.run.Phase) == phase }
}

const evacuationPlan = `"evacuate":["region/REGION"],"hold":"3s"`

var drillCases = []drillCase{
	{name: "waiting-approval", plan: evacuationPlan + `,"approvals":1`, killWhen: inPhase("waiting-approval"), ttlControls: 1, removingControls: 1, assist: func(d *drillRun) error {
		return d.post("approve", d.approverToken)
	}},
	{name: "preflight", plan: evacuationPlan, pausesThirdNode: true, killWhen: func(d *drillRun) bool { return d.isRunning("preflight") }, ttlControls: 1, removingControls: 1},
	{name: "lowering", plan: evacuationPlan, killWhen: inPhase("lowering"), ttlControls: 1, removingControls: 1},
	{name: "draining", killWhen: inPhase("draining"), removingControls: 1, check: (*drillRun).assertRegionOut,
		plan: `"steps":[{"name":"away","parallel":[{"name":"pause","wait":"3s"},{"name":"out","drain":["region/REGION"]}]},{"name":"settled","window":true},{"name":"back","restore":"out"}]`},
	{name: "just drained", plan: evacuationPlan + `,"lowerTTL":false`, removingControls: 1, check: (*drillRun).assertRegionOut, killWhen: func(d *drillRun) bool { return d.hasRemovedRegion() }},
	{name: "window", plan: evacuationPlan + `,"lowerTTL":false`, killWhen: func(d *drillRun) bool { return d.isRunning("window") }, removingControls: 1, check: (*drillRun).assertRegionOut},
	{name: "holding", plan: evacuationPlan, killWhen: inPhase("holding"), ttlControls: 1, removingControls: 1, restartEarly: true, check: (*drillRun).assertRegionOut},
	{name: "running a webhook", removingControls: 1, check: (*drillRun).assertRegionOut,
		killWhen: func(d *drillRun) bool { return d.hook.callCount(d.id+"/call") > 0 && d.hasRemovedRegion() }, // the call can arrive before a follower has the drain
		plan:     `"steps":[{"name":"out","drain":["region/REGION"]},{"name":"call","webhook":{"url":"HOOK"}},{"name":"settled","window":true},{"name":"back","restore":"out"}]`},
	{name: "running a wait-for", removingControls: 1, check: (*drillRun).assertRegionOut, killWhen: func(d *drillRun) bool { return d.isRunning("told") },
		plan: `"steps":[{"name":"out","drain":["region/REGION"]},{"name":"settled","window":true},{"name":"told","waitFor":"signal:SIGNAL"}]`, // the drill's end lifts the drain, as no step does
		assist: func(d *drillRun) error {
			return d.c.CallAPI(d.survivors[0], http.MethodPut, "/signals/"+d.signal, "application/json", []byte(`{"status":"up","maxAge":"1h","reason":"go on"}`), nil)
		}},
	{name: "restoring", killWhen: inPhase("restoring"), removingControls: 1,
		plan: `"steps":[{"name":"out","drain":["region/REGION"]},{"name":"settled","window":true},{"name":"home","parallel":[{"name":"pause","wait":"3s"},{"name":"back","restore":"out"}]},{"name":"calm","window":true}]`},
	{name: "recovering", plan: evacuationPlan, killWhen: inPhase("recovering"), ttlControls: 1, removingControls: 1},
	{name: "aborted meanwhile", plan: evacuationPlan, killWhen: inPhase("holding"), ttlControls: 1, removingControls: 1, result: "aborted", assist: func(d *drillRun) error {
		return d.post("abort", harness.AdminToken)
	}},
	{name: "force-down", plan: `"simulate":{"down":["region/REGION"]},"hold":"3s"`, killWhen: inPhase("holding"), removingControls: 1, check: (*drillRun).assertRegionOut},
	{name: "ignore-vantage", plan: `"simulate":{"vantage":"NODE"},"hold":"4s"`, killWhen: inPhase("holding"), simulationNote: "ignore-vantage: ignoring reports from NODE"},
	{name: "silence-node", plan: `"simulate":{"nameserver":"NODE"},"hold":"6s"`, killWhen: inPhase("holding"), simulationNote: "silence-node: NODE stopped answering queries", check: (*drillRun).assertNodeSilent},
	{name: "silenced leader", plan: `"simulate":{"nameserver":"NODE"},"hold":"15s"`, targetsLeader: true, restartEarly: true, killWhen: inPhase("holding"), simulationNote: "silence-node: NODE stopped answering queries", check: (*drillRun).assertNodeSilent},
}

// shortDrillCases names the cases that the gate runs.
var shortDrillCases = []string{"window", "running a webhook", "silence-node"}

// TestE2EDrill kills the leader in each phase of a drill. The next leader continues the drill or reverts it, each step
// happens once, and all nodes, including the killed one, end up with the same single report.
func TestE2EDrill(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t)
	second := startForDrills(c)
	hook := startDrillHook(t)

	cases, times := drillCases, min(harness.E2ERuns(), 10)
	if !tier.IsLong() {
		cases = slices.DeleteFunc(slices.Clone(cases), func(k drillCase) bool { return !slices.Contains(shortDrillCases, k.name) })
	}

	took := map[string][]time.Duration{}
	for n := range times {
		for i := range cases {
			d := &drillRun{c: c, testCase: &cases[i], approverToken: second, hook: hook, region: c.Regions[(n+i)%len(c.Regions)]}
			took[cases[i].name] = append(took[cases[i].name], d.runAndKillLeader(fmt.Sprintf("r%d-%d", n, i)))
			if t.Failed() {
				t.Fatalf("that was of %q, run %d", cases[i].name, n)
			}
		}
	}

	for _, k := range cases {
		harness.LogPercentiles(t, fmt.Sprintf("%-20s leader killed, or the step due if that is later, to the drill going on", k.name), took[k.name])
	}
}

// startForDrills starts the cluster with a service that has a TTL range, and returns the token of a second operator.
func startForDrills(c *harness.Cluster) (second string) {
	c.T.Helper()
	c.StartAndConfigure(harness.FastMonitor, 2)
	doc := strings.Replace(c.DefaultConfig(harness.FastMonitor, 2), "ttl: 2\n", "ttl: {max: 3, min: 1}\n", 1)
	harness.Eventually(c.T, 30*time.Second, "the feature level is raised", func() error {
		return c.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte(doc), nil)
	})
	var made api.TokenMade
	harness.Eventually(c.T, 30*time.Second, "a second operator", func() error {
		text, err := c.RunCLI(0, "token", "create", "second", "--role", "operator", "-o", "json")
		if err != nil || json.Unmarshal([]byte(text), &made) != nil {
			return fmt.Errorf("%s, %w", text, err)
		}
		return nil
	})
	return made.Token
}

// start creates the case's plan and starts a run of it through a follower. When start returns, the run exists but may
// not have begun.
func (d *drillRun) start(plan string) {
	c := d.c
	c.T.Helper()
	d.dead = c.Leader()
	d.survivors = slices.DeleteFunc([]int{0, 1, 2}, func(i int) bool { return i == d.dead })
	d.node = d.survivors[1]
	if d.testCase.targetsLeader {
		d.node = d.dead
	}

	d.signal = "go-" + plan
	d.fill = strings.NewReplacer("REGION", d.region.Name, "NODE", c.Nodes[d.node].Name, "HOOK", d.hook.url, "SIGNAL", d.signal)
	c.Must(c.CallAPI(d.survivors[0], http.MethodPut, "/drill-plans/"+plan, "application/json", fmt.Appendf(nil, `{"name":%q,%s}`, plan, d.fill.Replace(d.testCase.plan)), nil))
	if d.testCase.pausesThirdNode {
		c.Must(c.Nodes[d.survivors[1]].Cmd.Process.Signal(syscall.SIGSTOP))
	}

	failed := make(chan error, 1)
	go func() { // the call returns when all nodes have published the run, or after two seconds
		failed <- c.CallAPI(d.survivors[0], http.MethodPost, "/drills", "application/json", fmt.Appendf(nil, `{"plan":%q}`, plan), nil)
	}()

	harness.Eventually(c.T, 30*time.Second, "the run", func() error {
		select {
		case err := <-failed:
			if err != nil {
				c.T.Fatal(err)
			}
		default:
		}

		var list api.DrillList
		if err := c.CallAPI(d.survivors[0], http.MethodGet, "/drills", "", nil, &list); err != nil {
			return err
		}

		for _, r := range list.Items {
			if r.Plan.Name == plan {
				d.id = r.Id
				return nil
			}
		}
		return errors.New("it is not in the list")
	})
}

// awaitMoment waits until the condition holds, and fails the test if the run ends first.
func (d *drillRun) awaitMoment(moment func(*drillRun) bool) {
	c := d.c
	c.T.Helper()
	harness.Eventually(c.T, 60*time.Second, "the moment to kill in", func() error {
		d.refresh(d.survivors[0])
		if d.run.Over {
			c.T.Fatalf("%s: the run was %s before (%s %s): %+v", d.testCase.name, d.run.Phase, d.run.Code, d.run.Problem, d.run.Timeline)
		}
		if !moment(d) {
			return fmt.Errorf("it is %s", d.run.Phase)
		}
		return nil
	})
}

// runAndKillLeader runs the case, kills the leader at its moment, and checks the outcome. It returns how long the drill
// stalled.
func (d *drillRun) runAndKillLeader(plan string) time.Duration {
	c := d.c
	c.T.Helper()
	d.start(plan)
	d.awaitMoment(d.testCase.killWhen)
	c.Nodes[d.dead].Kill()
	died := time.Now()

	if d.testCase.pausesThirdNode {
		c.Must(c.Nodes[d.survivors[1]].Cmd.Process.Signal(syscall.SIGCONT))
	}

	d.refresh(d.survivors[0])
	if due := d.stepsEnd(); due.After(died) {
		died = due
	}

	before := d.etag
	if d.testCase.check != nil {
		d.testCase.check(d)
	}
	if d.testCase.assist != nil {
		harness.Eventually(c.T, 60*time.Second, "what the run needs from outside", func() error { return d.testCase.assist(d) })
	}

	if d.testCase.restartEarly {
		c.Start(d.dead)
		if d.testCase.targetsLeader {
			d.assertSilentAfterRestart()
		}
	}

	harness.Eventually(c.T, 60*time.Second, "the drill goes on", func() error {
		d.refresh(d.survivors[0])
		if d.etag == before {
			return fmt.Errorf("it is %s, as it was when the leader died", d.run.Phase)
		}
		return nil
	})

	took := time.Since(died)
	d.awaitEnd()
	if !d.testCase.restartEarly {
		c.Start(d.dead)
	}

	d.assertOutcome()
	return took
}
