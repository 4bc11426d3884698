package node

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"time"
)

// failoverDocument has a first choice in r0, a standby in r1, and a database with a server in each. Its arguments are the
// monitors of the web pools, the database's settings, and the plan's.
const failoverDocument = `
regions: [{name: r0}, {name: r1}, {name: r2}]
monitors:
  - {name: m, tcp: {port: 80}, interval: 2s, timeout: 900ms, fall: 2, rise: 1}
  - {name: other, tcp: {port: 81}, interval: 2s, timeout: 900ms, fall: 2, rise: 1}
  - {name: db, redis: {role: observe, tls: disable}, interval: 2s, timeout: 900ms, fall: 2, rise: 1}
pools:
  - {name: first, %[1]s, region: r0, endpoints: [{name: a, address: 192.0.2.1}]}
  - {name: standby, %[1]s, region: r1, endpoints: [{name: a, address: 192.0.2.2}]}
  - {name: db, monitor: db, %[2]s, endpoints: [{name: a, region: r0, address: 192.0.2.3}, {name: b, region: r1, address: 192.0.2.4}]}
services:
  - {name: www.example.com, ttl: {max: 6, min: 3}, steer: {failover: [{pool: first}, {pool: standby}]}}
  - {name: rw.example.com, ttl: 3, steer: {pool: db, role: primary}}
drillPlans:
  - {name: test, %[3]s}
`

// A drawnPlan is a plan, and how the systems that it calls behave.
type drawnPlan struct {
	document  string
	simulates bool                     // it has a step that only a drill can take
	takes     map[string]time.Duration // by step, how long its webhook takes
	failures  map[string]int           // and how many of its calls fail
}

// drawPlan draws a plan that leaves r0, from all kinds of step.
func drawPlan(r *rand.Rand) *drawnPlan {
	p := &drawnPlan{takes: map[string]time.Duration{}, failures: map[string]int{}}
	target := simPick(r, "region/r0", "region/r0", "pool/first")
	monitors := simPick(r, "monitor: m", "monitors: {any: [m, other]}", "monitors: {atLeast: 1, of: [m, other]}")
	database := simPick(r, "onDrain: wait", `onDrain: switchover, switchover: {webhook: {url: "https://ops.example.com/switch"}}`)

	plan := fmt.Sprintf("evacuate: [%s], hold: 5s", target)
	if r.IntN(8) > 0 {
		plan = fmt.Sprintf("approvals: %d, steps: [%s]", r.IntN(5)/4, strings.Join(p.drawSteps(r, target), ", "))
	}

	p.document = fmt.Sprintf(failoverDocument, monitors, database, plan)
	return p
}

// drawSteps draws some steps, a drain of the target, further steps and a restore.
func (p *drawnPlan) drawSteps(r *rand.Rand, target string) (steps []string) {
	count := 0
	step := func(name, action string) string {
		count++
		name = fmt.Sprint(name, "-", count)
		if strings.HasPrefix(action, "webhook") {
			p.takes[name] = simPick(r, time.Second, time.Second, 25*time.Second, 190*time.Second)
			p.failures[name] = simPick(r, 0, 0, 2)
		}
		return fmt.Sprintf("{name: %s, %s}", name, action)
	}

	const webhook = `webhook: {url: "https://ops.example.com/step"}, timeout: 10m`
	anyTime := [][2]string{
		{"call", webhook}, {"rest", "wait: 3s"}, {"rest", "wait: 70s"}, {"agreed", "approvals: 1"},
		{"ready", "waitFor: up:pool/standby, timeout: 90s"}, {"ready", "waitFor: up:pool/db, timeout: 90s"},
	}
	before := append([][2]string{{"lower", "lowerTTL: [" + target + "]"}}, anyTime...)
	after := append([][2]string{
		{"quiet", "untilBelow: 1%, timeout: 90s"}, {"quiet", "untilBelow: 1%, floor: 0.5, timeout: 90s"},
		{"settled", "window: true, timeout: 90s"}, {"promote", webhook}, {"promote", webhook},
	}, anyTime...)

	some := func(choices [][2]string, most int) {
		for range r.IntN(most + 1) {
			c := simPick(r, choices...)
			next := step(c[0], c[1])
			if c = simPick(r, anyTime...); r.IntN(5) == 0 {
				next = step("both", "parallel: ["+next+", "+step(c[0], c[1])+"]")
			}
			steps = append(steps, next)
		}
	}

	some(before, 2)
	if p.simulates = r.IntN(10) == 0; p.simulates {
		steps = append(steps, step("pretend", simPick(r, "forceDown: [pool/first]", "outage: [pool/first]", "ignoreVantage: ns3", "silenceNode: ns3")))
	}

	steps = append(steps, step("out", "drain: ["+target+"]"+simPick(r, "", "", ", ramp: {steps: [50, 0], every: 10s}")))
	some(after, 4)
	return append(steps, step("back", "restore: all"))
}

// config returns a cluster for the plan, with a node in each region.
func (p *drawnPlan) config(*rand.Rand) *simConfig {
	c := &simConfig{
		document: p.document, regions: 3, nodes: []int{0, 1, 2}, references: true, grace: 3 * time.Second, byHand: true,
		services: []*simService{{name: "www.example.com"}, {name: "rw.example.com"}}, database: &simPool{name: "db"},
	}

	c.endpoints = []*simEndpoint{
		{index: 0, region: 0, name: "a", pool: &simPool{name: "first"}},
		{index: 1, region: 1, name: "a", pool: &simPool{name: "standby"}},
		{index: 2, region: 0, name: "a", pool: c.database},
		{index: 3, region: 1, name: "b", pool: c.database},
	}
	c.database.endpoints = c.endpoints[2:]
	return c
}
