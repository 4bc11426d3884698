package notify

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

const fleet = `
regions: [{name: us, provider: cloud, place: {iata: IAD}}, {name: eu, provider: cloud, place: {iata: FRA}}, {name: ap}]
monitors: [{name: m, tcp: {port: 80}}]
pools:
  - {name: us, region: us, monitor: m, endpoints: [{name: a, address: 198.51.100.1}, {name: b, address: 198.51.100.2}]}
  - {name: eu, region: eu, monitor: m, endpoints: [{name: a, address: 198.51.100.3}]}
  - {name: dual, region: ap, monitor: m, endpoints: [{name: a, addresses: [198.51.100.4, "2001:db8::4"]}]}
  - {name: dual-eu, region: eu, monitor: m, endpoints: [{name: a, addresses: [198.51.100.5, "2001:db8::5"], weight: 0}]}
  - {name: cdn, endpoints: [{name: a, hostname: cdn6.example.net}]}
  - {name: sorry, endpoints: [{name: a, hostname: cdn7.example.net}, {name: b, address: 198.51.100.8}]}
  - name: guarded
    region: ap
    monitor: m
    panicThreshold: 50%
    endpoints: [{name: a, address: 198.51.100.11}, {name: b, address: 198.51.100.12}, {name: c, address: 198.51.100.13}, {name: d, address: 198.51.100.14}]
`

// fleetWorld returns the world of the fleet at a feature level, with the keys of www and some more of the document.
func fleetWorld(t *testing.T, level int, service, more string) world {
	node := webtest.New()
	node.SetFeature(level)
	w := world{T: t, state: node.State(), dead: map[int]bool{}, story: []string{service, more}}

	zone, _, err := zonefile.Parse(strings.NewReader(webtest.Zone), dnszone.MustName("example.com"), "zone", zonefile.Limits{})
	if err != nil {
		t.Fatal(err)
	}

	c, err := document.Decode([]byte(fleet+"services: [{name: www.example.com, "+service+"}]\n"+more), "")
	if err != nil {
		t.Fatal(err)
	}
	return w.must(change.PutZone{Zone: zone}).must(change.PutConfig{Config: *c}).settle()
}

func (w world) must(b change.Body) world {
	w.Helper()
	next, err := w.apply(b)
	if err != nil {
		w.Fatal(err)
	}
	return next
}

func drainOf(target string) change.PutControl {
	return change.PutControl{Target: target, Action: policy.Drain}
}

// TestRulesFollowTheLevel checks that a drain gets its released result until the level is raised, because older members
// apply the same log.
func TestRulesFollowTheLevel(t *testing.T) {
	const (
		healthy = "safetyRules: [{name: r, atLeast: {regions: 1, healthy: true}}]"
		fenced  = "steer: {geo: [{match: {cidrs: [10.1.0.0/16]}, failover: [{pool: us}, {pool: eu}]}], default: {pool: dual}, fence: true}"
	)

	for name, c := range map[string]struct {
		service, more string
		stop          []string
		drain         string
		was, is       string // a part of the refusal, or "" if it is accepted
	}{
		"a CDN beside IPv4":  {service: "steer: {weighted: [{pool: us}, {pool: cdn}]}", drain: "pool/cdn", was: "IPv6"},
		"the last IPv6":      {service: "steer: {weighted: [{pool: us}, {pool: dual}]}", drain: "pool/dual", was: "IPv6", is: "IPv6"},
		"IPv6 beside a CDN":  {service: "steer: {weighted: [{pool: us}, {pool: dual}]}, lastResort: {pool: cdn}", drain: "pool/dual"},
		"a fence":            {service: fenced, drain: "provider/cloud", was: "geo[0]", is: "geo[0]"},
		"a fence and resort": {service: fenced + ", lastResort: {pool: sorry}", drain: "provider/cloud", was: "geo[0]"},
		"IPv6 in a fence": {
			service: "steer: {geo: [{match: {cidrs: [10.1.0.0/16]}, weighted: [{pool: us}, {pool: dual}]}], default: {pool: eu}, fence: true}, lastResort: {pool: cdn}",
			drain:   "pool/dual", was: "IPv6", is: "IPv6",
		},
		"a service": {service: "steer: {pool: us}", drain: "service/" + www, was: "add another region", is: "force down service/" + www},

		"dead IPv6": {
			service: "steer: {failover: [{pool: dual}, {pool: us}, {pool: dual-eu}]}", more: healthy,
			stop: []string{"pool/dual-eu"}, drain: "pool/dual", is: "IPv6 clients",
		},
		"a dead fence":  {service: fenced, more: healthy, stop: []string{"pool/eu"}, drain: "pool/us", is: "fenced in geo[0]"},
		"a dead region": {service: fenced, more: healthy, stop: []string{"pool/eu", "pool/us"}, drain: "pool/us"},
		"a branch's last resort": {
			service: "steer: {nearest: [{pool: us, lastResort: {pool: guarded}}, {pool: eu}]}", more: healthy,
			stop: []string{"pool/eu"}, drain: "pool/us", is: "IPv4 clients",
		},
		"a panic": {
			service: "steer: {failover: [{pool: guarded}, {pool: us}]}", more: healthy,
			stop: []string{"endpoint/guarded/a", "endpoint/guarded/b"}, drain: "endpoint/guarded/c", is: "IPv4 clients",
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := fleetWorld(t, feature.SteeredRules-1, c.service, c.more)
			for _, target := range c.stop {
				w = w.stop(target)
			}

			for i, at := range []world{w, w.must(change.RaiseFeature{Level: feature.SteeredRules})} {
				want := []string{c.was, c.is}[i]
				if _, err := at.apply(drainOf(c.drain)); (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
					t.Errorf("at level %d, got %v, want %q", at.state.Feature, err, want)
				}
			}
		})
	}
}

func TestPowerOffTripsNoDomain(t *testing.T) {
	const service, provider = "steer: {failover: [{pool: us}, {pool: eu}, {pool: sorry}]}", "providers: [{name: cloud, downWhen: 60%}]"
	inEU := func(w world) bool { return w.got.has(among(w.covered("pool/eu"))) }

	if w := fleetWorld(t, feature.IdleFailures-1, service, provider).must(drainOf("region/us")).stop("region/us"); inEU(w) {
		t.Error("the released result has changed below its level")
	}

	w := fleetWorld(t, feature.IdleFailures, service, provider).must(drainOf("region/us")).stop("region/us")
	w.require(inEU(w) && w.pages() == nil, "switching off a drained region keeps the others")

	w = w.must(change.DeleteControl{ID: controlsOf(w.state)[0].ID}).settle()
	w.require(inEU(w), "the servers do not count until they have been up")

	w.dead = map[int]bool{}
	w = w.settle().settle().stop("region/us")
	w.require(!inEU(w) && slices.Contains(w.pages(), "pool/eu"), "a later failure counts, and the pool that it takes out pages")

	var report api.StatusReport
	w.call("GET", "/status", nil, &report)
	w.require(strings.Contains(jsonOf(report), "Repair the failed ones of provider/cloud"), "the status points to the failed servers")
}

func TestPanicNamesOnlyTheDrainsThatCauseIt(t *testing.T) {
	w := fleetWorld(t, feature.Latest, "steer: {failover: [{pool: guarded}, {pool: us}, {pool: eu}]}", "")
	w = w.stop("endpoint/guarded/a").stop("endpoint/guarded/b")
	w.require(w.pages() == nil, "half of a pool is no panic")

	w = w.must(drainOf("pool/eu")).must(change.PutControl{Target: "endpoint/guarded/c", Action: policy.Drain, Force: true})
	var controls api.ControlList
	w.call("GET", "/controls", nil, &controls)
	for _, c := range controls.Items {
		w.require((len(c.Outages) > 0) == (c.Target == "endpoint/guarded/c"), "only the drain that causes a panic fails its --wait: "+c.Target)
	}

	w.require(slices.Contains(w.pages(), "service/"+www) && w.failsCheck(), "a panic pages")
	w.require(len(w.dryRun(policy.Control{Target: "endpoint/guarded/a", Action: policy.Drain}).Outages) == 0, "a dead server can be drained")
}

func TestDrainOntoAMixedLastResortPagesNobody(t *testing.T) {
	w := fleetWorld(t, feature.Latest, "steer: {pool: us}, lastResort: {pool: sorry}", "").stop("pool/eu")
	w.require(len(w.dryRun(policy.Control{Target: "pool/us", Action: policy.Drain}).Outages) == 0, "the drain does not warn")

	w = w.must(drainOf("pool/us"))
	w.require(w.pages() == nil && !w.failsCheck(), "the drain pages nobody")
}

// The clients that match no branch have only the last resort, and its only IPv6 address is drained.
func TestDrainInALastResortWarnsAndPagesNobody(t *testing.T) {
	const service = "steer: {geo: [{match: {cidrs: [10.1.0.0/16]}, pool: dual}], fence: true}, families: independent, " +
		"lastResort: {failover: [{pool: us}, {pool: dual-eu}]}"
	w := fleetWorld(t, feature.Latest, service, "")
	warnings := w.dryRun(policy.Control{Target: "pool/dual-eu", Action: policy.Drain}).Warnings
	w.require(strings.Contains(jsonOf(warnings), "still answers with a ("), "the drain warns")

	w = w.must(drainOf("pool/dual-eu"))
	w.require(w.pages() == nil && !w.failsCheck(), "the drain pages nobody")
}

// A drill's preflight refuses what leaves clients stranded, and a simulation pages nobody.
func TestSimulatedOutageOntoDeadIPv6(t *testing.T) {
	w, _ := fleetWorld(t, feature.Latest, "steer: {failover: [{pool: dual}, {pool: dual-eu}]}", "").stopIPv6("dual-eu")
	outage := &policy.SimulatedOutage{Detected: []string{"endpoint/dual/a"}}
	w = w.with(w.state.WithControls([]policy.Control{{ID: "d", Target: "pool/dual", Action: policy.ForceDown, Outage: outage}}))

	w.require(slices.Contains(assess.Of(w.snap, 0).Evacuation(outage.Detected, false).Stranded, www), "the IPv6 clients are stranded")
	w.require(w.pages() == nil, "the simulation pages nobody")
}

// A server that replaces a drained one is given time to start.
func TestBootingServerDesertsNoPool(t *testing.T) {
	w := fleetWorld(t, feature.Latest, "steer: {failover: [{pool: eu}, {pool: us}]}", "").must(drainOf("endpoint/eu/a"))
	before := evaluate(w.snap, nil).conds

	s := w.state.Clone()
	pool, _ := s.Pools.Get("eu")
	pool.Spec.Endpoints = append(slices.Clip(pool.Spec.Endpoints), policy.Endpoint{Name: "new", Hostname: dnszone.MustName("new20.example.net")})
	s.Pools.Set("eu", pool)

	w = w.with(s).stop("endpoint/eu/new")
	booting := evaluate(w.snap, before).conds
	w.require(!booting["pool/eu"].down, "the pool waits for its new server")

	for range bootGrace / time.Minute {
		w = w.settle()
	}
	w.require(evaluate(w.snap, booting).conds["pool/eu"].down, "the pool is down once that is overdue")
}

func TestHealthyRuleSeesDeadAddressesAndLifts(t *testing.T) {
	const service = "steer: {failover: [{pool: dual}, {pool: dual-eu}]}"
	w := fleetWorld(t, feature.Latest, service, "safetyRules: [{name: r, atLeast: {regions: 1, healthy: true}}]")

	// The force-up of an operator overrides the drain of a drill.
	forced := w.must(change.PutControl{Target: "pool/dual", Action: policy.ForceUp})
	forced = forced.with(forced.state.WithControls([]policy.Control{{ID: "d", Target: "pool/dual", Action: policy.Drain, Source: policy.ByDrill}}))

	ipv6Is := func(status policy.Status) change.RecordVerdicts {
		return change.RecordVerdicts{Edges: []policy.VerdictChange{{Check: "dual-eu/a@m#2001:db8::5", Status: status, Ramp: 100}}}
	}

	for _, c := range []struct {
		world world
		body  change.Body
	}{{w, drainOf("pool/dual")}, {forced, change.DeleteControl{ID: controlsOf(forced.state)[0].ID}}} {
		c.world.must(c.body)
		if _, err := c.world.must(ipv6Is(policy.Up)).must(ipv6Is(policy.Down)).apply(c.body); err == nil || !strings.Contains(err.Error(), "IPv6 clients") {
			t.Errorf("%T: got %v, want a refusal for the IPv6 clients", c.body, err)
		}
	}
}

func TestSimulatedOutageDesertsNoPool(t *testing.T) {
	w := fleetWorld(t, feature.Latest, "steer: {failover: [{pool: us}, {pool: eu}]}", "").stop("endpoint/us/b")
	outage := &policy.SimulatedOutage{Detected: []string{"endpoint/us/a"}}
	w = w.with(w.state.WithControls([]policy.Control{{ID: "d", Target: "endpoint/us/a", Action: policy.ForceDown, Outage: outage}}))
	w.require(!w.got.has(among(w.covered("pool/us"))) && w.pages() == nil, "a simulated outage moves the clients, and pages nobody")
}

func TestDrainReplacesARefusedOne(t *testing.T) {
	for level, want := range map[int]int{feature.RefusedControls - 1: 2, feature.RefusedControls: 1} {
		w := fleetWorld(t, level, "steer: {failover: [{pool: us}, {pool: eu}]}", "")
		w = w.with(w.state.WithControls([]policy.Control{{ID: "c1", Target: "pool/us", Action: policy.Drain, Phase: policy.Refused}}))
		if got := w.must(drainOf("pool/us")).state.Controls.Len(); got != want {
			t.Errorf("at level %d, %d controls are left, want %d", level, got, want)
		}
	}
}
