package web_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// newStatusRig returns a loaded rig whose endpoints are all up.
func newStatusRig(t *testing.T) *rig {
	r := newRig(t)
	r.call("PUT", "/zones/example.com", webtest.Zone+"@ NS ns3\nns3 A 192.0.2.3\n", "Content-Type", "text/dns").wantStatus(201)
	r.call("PUT", "/config", webtest.Document, "Content-Type", "application/yaml").wantStatus(200)
	r.merge("notifications: [{name: pager, webhook: {url: 'https://pager.example.net/'}}]")
	r.merge("safetyRules: [{name: keep-names, maxRemoved: 20%}]")
	r.merge(strings.Replace(avoidUnreliable, "20%", "off", 1))
	for _, check := range []string{"web-eu/a@web", "web-us-east/a@web", "web-us-east/b@web"} {
		r.node.SetVerdict(check, policy.Up)
	}
	return r
}

// fail marks endpoints as down, with an error in the ballots.
func (r *rig) fail(endpoints ...string) {
	var edges []policy.VerdictChange
	for _, e := range endpoints {
		ballots := []policy.Ballot{{Vantage: "ns1", Status: policy.Down, Error: "connection refused"}}
		edges = append(edges, policy.VerdictChange{Check: e + "@web", Status: policy.Down, Ballots: ballots, Ramp: 100})
	}
	r.node.RecordVerdicts(edges...)
}

// avoidUnreliable is the rig's monitor with maxFailureRate.
const avoidUnreliable = "monitors: [{name: web, http: {port: 8080, path: /healthz}, interval: 1s, timeout: 500ms, maxFailureRate: 20%}]"

// halfBroken is the verdict on the endpoints of a pool that fails half of its probes.
var halfBroken = policy.FailureVerdict{State: policy.StateUnreliable, Pool: true, Rate: 50, Settled: true}

// recordFailures gives an endpoint that is up a new status and failure verdict.
func (r *rig) recordFailures(endpoint string, status policy.Status, f policy.FailureVerdict) {
	r.node.RecordVerdicts(policy.VerdictChange{Was: policy.Up, Check: endpoint + "@web", Status: status, Ramp: 100, Failures: &f})
}

// failPartly marks pool web-us-east as unreliable, and web-eu as reliable.
func (r *rig) failPartly() {
	r.recordFailures("web-us-east/a", policy.Up, halfBroken)
	r.recordFailures("web-us-east/b", policy.Up, halfBroken)
	r.recordFailures("web-eu/a", policy.Up, policy.FailureVerdict{State: policy.StateReliable, Settled: true, Ramp: 100})
}

// merge merges a YAML document into the configuration.
func (r *rig) merge(document string) {
	r.t.Helper()
	r.call("PUT", "/config?merge=true", document, "Content-Type", "application/yaml").wantStatus(200)
}

func (r *rig) status() api.StatusReport {
	r.t.Helper()
	return decode[api.StatusReport](r.call("GET", "/status", "").wantStatus(200))
}

func TestStatusSaysWhatClientsGet(t *testing.T) {
	const usEastFirst = "services: [{name: www.example.com, steer: {failover: [{pool: web-us-east}, {pool: web-eu}]}}]"
	for name, c := range map[string]struct {
		prepare        func(*rig)
		ok             bool
		tone, headline string
		first, command string // of the first problem; first defaults to the headline
		counts         api.StatusServices
	}{
		"all is well": {
			prepare: func(*rig) {}, ok: true, tone: "up", headline: "Your service is up", first: "-", counts: api.StatusServices{Up: 1},
		},
		"a dead region": {
			prepare: func(r *rig) { r.fail("web-us-east/a", "web-us-east/b") },
			tone:    "degraded", headline: "us-east is down; its clients are sent to eu-central",
			command: "meridian get health web-us-east/a", counts: api.StatusServices{OnFallback: 1},
		},
		"a dead region has just been undrained": {
			prepare: func(r *rig) {
				drain := decode[api.Control](r.drain(`{"target":"region/us-east","action":"drain","reason":"r"}`).wantStatus(201))
				r.fail("web-us-east/a", "web-us-east/b")
				r.call("DELETE", "/controls/"+drain.Id, "").wantStatus(200)
			},
			tone: "degraded", headline: "us-east is not up yet; its clients are sent to eu-central", counts: api.StatusServices{OnFallback: 1},
		},
		"one server of two": {
			prepare: func(r *rig) { r.fail("web-us-east/b") },
			ok:      true, tone: "up", headline: "Your service is up", counts: api.StatusServices{Up: 1},
			first: "Server b (192.0.2.12) in us-east is down; clients get other servers",
		},
		"the only pool is below minAvailable": {
			prepare: func(r *rig) {
				r.merge(`
pools: [{name: few, monitor: web, minAvailable: 2, endpoints: [{name: a, address: 192.0.2.21}, {name: b, address: 192.0.2.22}]}]
services: [{name: www.example.com, steer: {pool: few}}]`)
				r.node.SetVerdict("few/a@web", policy.Up)
				r.fail("few/b")
			},
			ok: true, tone: "degraded", headline: "Your service is up, but pool few has lost 1 of its 2 servers",
			first: "Pool few has lost 1 of its 2 servers", counts: api.StatusServices{Up: 1},
		},
		"most servers of a pool are dead": {
			prepare: func(r *rig) {
				r.merge(`
pools: [{name: few, monitor: web, endpoints: [{name: a, address: 192.0.2.21}, {name: b, address: 192.0.2.22}, {name: c, address: 192.0.2.23}]}]
services: [{name: www.example.com, steer: {pool: few}}]`)
				r.node.SetVerdict("few/a@web", policy.Up)
				r.fail("few/b", "few/c")
			},
			ok: true, tone: "degraded", headline: "Your service is up, but pool few has lost 2 of its 3 servers",
			first: "Pool few has lost 2 of its 3 servers", counts: api.StatusServices{Up: 1},
		},
		"a dead standby": {
			prepare: func(r *rig) {
				r.merge(usEastFirst)
				r.fail("web-eu/a")
			},
			ok: true, tone: "up", headline: "Your service is up", counts: api.StatusServices{Up: 1},
			first: "eu-central is down; clients get other servers",
		},
		"an unused pool": {
			prepare: func(r *rig) {
				r.merge("services: [{name: www.example.com, steer: {pool: web-us-east}}]")
				r.fail("web-eu/a")
			},
			ok: true, tone: "up", headline: "Your service is up", counts: api.StatusServices{Up: 1},
			first: "eu-central is down, but not used by any service",
		},
		"everything is dead": {
			prepare: func(r *rig) { r.fail("web-us-east/a", "web-us-east/b", "web-eu/a") },
			tone:    "down", headline: "www.example.com is down", command: "meridian server list --service www.example.com", counts: api.StatusServices{Down: 1},
		},
		"the only working region is drained": {
			prepare: func(r *rig) {
				r.drain(`{"target":"region/eu-central","action":"drain","reason":"r"}`).wantStatus(201)
				r.fail("web-us-east/a", "web-us-east/b")
			},
			tone: "down", headline: "www.example.com is down", command: "meridian undrain region/eu-central", counts: api.StatusServices{Down: 1},
		},
		"a working last resort": {
			prepare: func(r *rig) {
				r.merge("services: [{name: www.example.com, steer: {pool: web-us-east}, lastResort: {pool: web-eu}}]")
				r.fail("web-us-east/a", "web-us-east/b")
			},
			tone: "degraded", headline: "www.example.com is on the last resort", counts: api.StatusServices{OnFallback: 1},
		},
		"a forgotten drain": {
			prepare: func(r *rig) { r.drain(`{"target":"region/us-east","action":"drain","reason":"r"}`).wantStatus(201) },
			tone:    "degraded", headline: "us-east is drained; its clients are sent to eu-central",
			command: "meridian undrain region/us-east", counts: api.StatusServices{OnFallback: 1},
		},
		"a drained server": {
			prepare: func(r *rig) {
				r.drain(`{"target":"endpoint/web-us-east/a","action":"drain","reason":"r"}`).wantStatus(201)
			},
			ok: true, tone: "up", headline: "Your service is up", first: "-", counts: api.StatusServices{Up: 1},
		},
		"a half-broken region keeps its clients": {
			prepare: func(r *rig) { r.failPartly() },
			tone:    "degraded", headline: "us-east is unreliable; clients are still sent there",
			command: "meridian drain region/us-east --reason unreliable", counts: api.StatusServices{Degraded: 1},
		},
		"a half-broken region loses its clients": {
			prepare: func(r *rig) {
				r.merge(avoidUnreliable)
				r.failPartly()
			},
			tone: "degraded", headline: "us-east is unreliable; its clients are sent to eu-central", counts: api.StatusServices{OnFallback: 1},
		},
		"the reliable region is drained": {
			prepare: func(r *rig) {
				r.drain(`{"target":"region/eu-central","action":"drain","reason":"r"}`).wantStatus(201)
				r.failPartly()
			},
			tone: "degraded", headline: "us-east is unreliable; clients are still sent there",
			command: "meridian undrain region/eu-central", counts: api.StatusServices{Degraded: 1},
		},
		"a server of a half-broken region is down by chance": {
			prepare: func(r *rig) {
				r.failPartly()
				r.recordFailures("web-us-east/a", policy.Down, halfBroken)
			},
			tone: "degraded", headline: "us-east is unreliable; clients are still sent there", counts: api.StatusServices{Degraded: 1},
		},
		"a half-broken region dies": {
			prepare: func(r *rig) {
				r.recordFailures("web-us-east/a", policy.Down, halfBroken)
				r.recordFailures("web-us-east/b", policy.Down, halfBroken)
			},
			tone: "degraded", headline: "us-east is down; its clients are sent to eu-central", counts: api.StatusServices{OnFallback: 1},
		},
		"a half-broken region is forced up": {
			prepare: func(r *rig) {
				r.drain(`{"target":"region/us-east","action":"force-up","reason":"r"}`).wantStatus(201)
				r.failPartly()
			},
			tone: "degraded", headline: "us-east is degraded, but forced up; clients are still sent there", counts: api.StatusServices{Degraded: 1},
		},
		"a half-broken region regains its clients": {
			prepare: func(r *rig) {
				r.merge(avoidUnreliable)
				r.failPartly()

				healed := policy.FailureVerdict{State: policy.StateProbation, Pool: true, Rate: 50, Settled: true, Ramp: 40}
				r.recordFailures("web-us-east/a", policy.Up, healed)
				r.recordFailures("web-us-east/b", policy.Up, healed)
			},
			tone: "degraded", headline: "us-east is recovering; some of its clients are sent to eu-central", counts: api.StatusServices{OnFallback: 1},
		},
		"a dead endpoint is forced up": {
			prepare: func(r *rig) {
				r.drain(`{"target":"pool/web-eu","action":"force-up","reason":"r"}`).wantStatus(201)
				r.fail("web-eu/a")
			},
			tone: "degraded", headline: "Pool web-eu is down, but forced up; clients are still sent there", counts: api.StatusServices{Degraded: 1},
		},
		"no verdict yet": {
			prepare: func(r *rig) {
				r.merge("pools: [{name: new, monitor: web, endpoints: [{name: a, address: 192.0.2.99}]}]\nservices: [{name: www.example.com, steer: {pool: new}}]")
			},
			tone: "unknown", headline: "Server a (192.0.2.99) is of unknown health; clients are sent there", counts: api.StatusServices{Unknown: 1},
		},
		"no monitor": {
			prepare: func(r *rig) {
				r.merge("pools: [{name: new, endpoints: [{name: a, address: 192.0.2.99}]}]\nservices: [{name: www.example.com, steer: {pool: new}}]")
			},
			ok: true, tone: "unknown", headline: "No service is known to be down, but 1 service is not monitored",
			first: "www.example.com is not monitored", counts: api.StatusServices{Unmonitored: 1},
		},
		"another node is lost": {
			prepare: func(r *rig) { r.node.SetUnreachable("ns3", true) },
			ok:      true, tone: "degraded", headline: "Your service is up, but node ns3 cannot be reached from ns1",
			first: "Node ns3 cannot be reached from ns1", command: "meridian dig www.example.com", counts: api.StatusServices{Up: 1},
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newStatusRig(t)
			r.status() // what it remembers must not outlive the change
			c.prepare(r)

			got := r.status()
			c.counts.All = 1
			if got.Ok != c.ok || string(got.Tone) != c.tone || got.Headline != c.headline || got.Services != c.counts {
				t.Fatalf("got %+v", got)
			}

			first := api.StatusProblem{Summary: "-"}
			if len(got.Problems) > 0 {
				first = got.Problems[0]
			}
			if c.first == "" {
				c.first = c.headline
			}
			if first.Summary != c.first || (c.command != "" && first.Command != c.command) {
				t.Errorf("the first problem is %+v", first)
			}
		})
	}
}

func TestDrainWarnsOfUnreliableDestination(t *testing.T) {
	const warning = "clients may move to pool web-us-east, which is unreliable: 50% of its probes fail"
	for _, c := range []struct {
		target, document string
		warns            bool
	}{
		{"region/eu-central", "", true},
		{"region/eu-central", avoidUnreliable, true},
		{"region/us-east", "", false},
		{"endpoint/web-us-east/a", "", true},
		{"endpoint/web-us-east/a", avoidUnreliable, false},
	} {
		r := newStatusRig(t)
		if c.document != "" {
			r.merge(c.document)
		}
		r.failPartly()

		got := r.drain(fmt.Sprintf(`{"target":%q,"action":"drain","reason":"r"}`, c.target)).wantStatus(201)
		if strings.Contains(string(got.body), warning) != c.warns {
			t.Errorf("drain %+v: want warns=%v for %q, got %s", c, c.warns, warning, got.body)
		}
	}
}

// Outside clients cannot go to an inside pool, however good it is.
func TestDrainWarningIgnoresTheOtherSide(t *testing.T) {
	r := newStatusRig(t)
	r.merge(avoidUnreliable + `
pools: [{name: private, monitor: web, endpoints: [{name: a, address: 198.51.100.9}]}]
services:
  - name: www.example.com
    steer: {failover: [{pool: web-eu}, {pool: web-us-east}]}
    inside: {sources: [10.0.0.0/8], steer: {pool: private}}
`)
	r.node.SetVerdict("private/a@web", policy.Up)
	r.failPartly()

	got := r.drain(`{"target":"region/eu-central","action":"drain","reason":"r"}`).wantStatus(201)
	if !strings.Contains(string(got.body), "clients may move to pool web-us-east, which is unreliable") {
		t.Errorf("no warning in %s", got.body)
	}
}

func TestDrainWarningCountsFurtherPools(t *testing.T) {
	const n = 7
	var pools, choices string
	for i := range n {
		pools += fmt.Sprintf("{name: p%d, monitor: web, endpoints: [{name: a, address: 192.0.2.%d}]},", i, 100+i)
		choices += fmt.Sprintf("{pool: p%d},", i)
	}

	r := newStatusRig(t)
	r.merge(fmt.Sprintf("pools: [%s]\nservices: [{name: www.example.com, steer: {failover: [{pool: web-eu}, {weighted: [%s]}]}}]", pools, choices))
	for i := range n {
		r.node.SetVerdict(fmt.Sprintf("p%d/a@web", i), policy.Up)
		r.recordFailures(fmt.Sprintf("p%d/a", i), policy.Up, halfBroken)
	}

	got := string(r.drain(`{"target":"pool/web-eu","action":"drain","reason":"r"}`).wantStatus(201).body)
	if strings.Count(got, "which is unreliable") != 5 || !strings.Contains(got, "may also move to 2 more unreliable pools") {
		t.Errorf("want five pools named and two counted in %s", got)
	}
}

// alteredNode is a fake node whose cluster status, snapshot, probes and deliveries a test can change.
type alteredNode struct {
	*webtest.Node
	cluster func(*policy.ClusterStatus)
	empty   bool
	sample  *policy.SampleView

	notifications func() (notification.Notifications, error)
}

func (n alteredNode) Notifications(ctx context.Context) (notification.Notifications, error) {
	if n.notifications != nil {
		return n.notifications()
	}
	return n.Node.Notifications(ctx)
}

func (n alteredNode) Cluster(ctx context.Context) policy.ClusterStatus {
	c := n.Node.Cluster(ctx)
	if n.cluster != nil {
		n.cluster(&c)
	}
	return c
}

func (n alteredNode) Snapshot() (*snapshot.Snapshot, error) {
	if n.empty {
		return nil, errors.New("no state")
	}
	return n.Node.Snapshot()
}

func (n alteredNode) Evidence(ctx context.Context, id string) (policy.EndpointHealth, error) {
	h, err := n.Node.Evidence(ctx, id)
	if err == nil && n.sample != nil {
		h.Checks[0].Samples = []policy.VantageSamples{{Vantage: "ns1", Samples: []policy.SampleView{*n.sample}}}
	}
	return h, err
}

// serveAltered points the rig at a new server for n, which wraps the rig's node.
func (r *rig) serveAltered(n alteredNode) {
	n.Node = r.node
	r.serveNode(n)
}

// serveNode makes the rig call a server for n.
func (r *rig) serveNode(n web.Node) {
	s := httptest.NewServer(web.New(web.Config{Node: n, Log: slog.New(slog.DiscardHandler), Now: func() time.Time { return webtest.Start }}))
	r.t.Cleanup(s.Close)
	r.url = s.URL
}

func TestStatusIsNeverFineWithoutKnowing(t *testing.T) {
	for want, n := range map[string]alteredNode{
		"ns1 is cut off from the cluster": {cluster: func(c *policy.ClusterStatus) {
			c.Leader = ""
			for i := range c.Members {
				c.Members[i].Reachable = c.Members[i].Node == "ns1"
			}
		}},
		"ns1 has no leader, although other nodes follow ns2": {cluster: func(c *policy.ClusterStatus) {
			c.Leader, c.OthersLeader = "", "ns2"
		}},
		"ns1 has not caught up":    {cluster: func(c *policy.ClusterStatus) { c.Withholding = true }},
		"ns1 receives no changes":  {cluster: func(c *policy.ClusterStatus) { c.Leader, c.Withholding = "", true }},
		"ns1 has no leader":        {cluster: func(c *policy.ClusterStatus) { c.Leader = "" }},
		"Too few nodes and agents": {cluster: func(c *policy.ClusterStatus) { c.Spare = &policy.FailureTolerance{Vantages: -1} }},
		"ns1 does not answer DNS":  {empty: true},
	} {
		r := newStatusRig(t)
		r.serveAltered(n)
		if got := r.status(); got.Ok || got.Current || got.Tone != "unknown" || got.Services.Up != 0 || !strings.HasPrefix(got.Headline, want) {
			t.Errorf("want %q, got %+v", want, got)
		}
	}
}

func TestStatusWithoutLeaderNamesBreakGlass(t *testing.T) {
	for _, cutOff := range []bool{false, true} {
		r := newStatusRig(t)
		r.serveAltered(alteredNode{cluster: func(c *policy.ClusterStatus) {
			c.Leader = ""
			for i := range c.Members {
				c.Members[i].Reachable = !cutOff || c.Members[i].Node == "ns1"
			}
		}})

		if cause := r.status().Problems[0].Cause; !strings.Contains(cause, "--break-glass") {
			t.Errorf("cut off = %v: the cause is %q, want one with --break-glass", cutOff, cause)
		}
	}
}

func TestStatusOrderAndCause(t *testing.T) {
	const expired = "certificate expired on 2026-01-01; renew it at the server"
	r := newStatusRig(t)
	r.node.SetUnreachable("ns3", true)
	r.fail("web-us-east/a", "web-us-east/b")
	r.serveAltered(alteredNode{
		sample: &policy.SampleView{Cause: monitor.CauseCertificate, Error: expired},
		cluster: func(c *policy.ClusterStatus) {
			c.Raise(policy.Alarm{Code: "references-missing", Severity: policy.SeverityWarning, Members: []string{"ns1", "ns2"}})
			c.RaiseWarning("other", "ns2: the disk is nearly full")
		},
	})

	got := r.status()
	var kinds []string
	for _, p := range got.Problems {
		kinds = append(kinds, p.Kind)
	}
	if !slices.Equal(kinds, []string{"down", "cluster", "cluster", "set-up"}) || !got.Problems[3].Advice || got.Cluster.Tone != "degraded" {
		t.Fatalf("got %+v", got)
	}
	if p := got.Problems[0]; p.Cause != expired || !strings.Contains(p.Manual, "certificate") || !slices.Equal(p.Services, []string{"www.example.com"}) {
		t.Errorf("the first problem is %+v", p)
	}
}

// problemsOfKind returns the problems of one kind as "summary (cause)".
func problemsOfKind(report api.StatusReport, kind string) (list []string) {
	for _, p := range report.Problems {
		if p.Kind == kind {
			list = append(list, p.Summary+" ("+p.Cause+")")
		}
	}
	return list
}

// databaseWriters makes web-us-east a database, and www.example.com the service for its writers.
const databaseWriters = `
monitors: [{name: db, redis: {port: 6379, role: observe}, confirm: off}]
pools:
  - {name: web-us-east, region: us-east, monitor: db, endpoints: [{name: a, address: 192.0.2.11}, {name: b, address: 192.0.2.12}]}
services: [{name: www.example.com, steer: {pool: web-us-east, role: primary}}]
`

// newDatabaseRig returns a rig that serves a database with the given primary and handover. Its endpoints are up, unless
// they are listed as down.
func newDatabaseRig(t *testing.T, primary policy.Primary, handover policy.Handover, down ...string) *rig {
	r := newStatusRig(t)
	r.merge(databaseWriters)
	for _, name := range []string{"a", "b"} {
		status := policy.Up
		if slices.Contains(down, name) {
			status = policy.Down
		}
		r.node.SetVerdict("web-us-east/"+name+"@db", status)
	}

	s := r.node.State().Clone()
	s.Primaries.Set("web-us-east", primary)
	if handover.Phase != "" {
		s.Handovers.Set("web-us-east", handover)
	}

	r.node.Canary = s
	return r
}

func TestStatusListsFaultsOfPrimaries(t *testing.T) {
	const (
		allUp        = "Your service is up"
		twoPrimaries = "Pool web-us-east has 2 primaries (a (192.0.2.11) and b (192.0.2.12) claim to be the primary; writers are sent to a)"
		drained      = "Writes to pool web-us-east still go to its drained primary a (192.0.2.11)"
	)
	now := time.Now().Add(time.Hour).UnixNano() // within the grace period by any clock
	waiting := policy.Handover{From: "a", Phase: policy.HandoverWaiting}

	for name, c := range map[string]struct {
		primary              policy.Primary
		handover             policy.Handover
		down                 []string
		line, tone, headline string
	}{
		"one primary": {primary: policy.Primary{Endpoint: "a"}, tone: "up", headline: allUp},
		"a promotion": {
			primary: policy.Primary{Endpoint: "a", Rivals: []string{"b"}, Contested: now},
			line:    twoPrimaries, tone: "up", headline: allUp,
		},
		"a split brain": {
			primary: policy.Primary{Endpoint: "a", Rivals: []string{"b"}, Contested: now, Alarmed: true},
			line:    twoPrimaries, tone: "down", headline: "Pool web-us-east has 2 primaries",
		},
		"only a replaced primary is left": {
			primary: policy.Primary{Endpoint: "a", Lost: now, Rivals: []string{"b"}, Contested: now, Alarmed: true}, down: []string{"a"},
			line: "Pool web-us-east has a disputed primary (b (192.0.2.12) claims to be the primary; writers are sent to a)",
			tone: "down", headline: "Pool web-us-east has a disputed primary",
		},
		"a rival is not believed yet": {
			primary: policy.Primary{Endpoint: "a", Lost: now, Rivals: []string{"b"}, Contested: now}, down: []string{"a"},
			line: "Pool web-us-east has a disputed primary (b (192.0.2.12) claims to be the primary; writers are sent to a)",
			tone: "degraded", headline: "Pool web-us-east has a disputed primary",
		},
		"a drained primary was stopped": {
			primary: policy.Primary{Endpoint: "a", Lost: now}, handover: waiting, down: []string{"a"},
			line: "Pool web-us-east has no primary (writers are still sent to a (192.0.2.11))",
			tone: "degraded", headline: "Pool web-us-east has no primary",
		},
		"no primary for long": {
			primary: policy.Primary{Endpoint: "a", Lost: 1}, down: []string{"a"},
			tone: "down", headline: "www.example.com is down for writers",
		},
		"a switchover": {
			primary: policy.Primary{Endpoint: "a", Lost: now}, handover: policy.Handover{From: "a", Phase: policy.HandoverSwitching},
			tone: "up", headline: allUp,
		},
		"a drained primary": {
			primary: policy.Primary{Endpoint: "a"}, handover: waiting,
			line: drained + " (no other server has been promoted)", tone: "up", headline: allUp,
		},
		"a failed switchover": {
			primary: policy.Primary{Endpoint: "a"}, handover: policy.Handover{From: "a", Phase: policy.HandoverWaiting, Problem: "Patroni refused"},
			line: drained + " (Patroni refused)", tone: "up", headline: allUp,
		},
	} {
		t.Run(name, func(t *testing.T) {
			got := newDatabaseRig(t, c.primary, c.handover, c.down...).status()
			line := strings.Join(problemsOfKind(got, "primary"), "; ")
			if line != c.line || string(got.Tone) != c.tone || got.Headline != c.headline {
				t.Fatalf("got %+v", got)
			}

			affected := !got.Ok && got.Services.Up == 0 && slices.Equal(got.Problems[0].Services, []string{"www.example.com"})
			if affected != (c.headline != allUp) {
				t.Errorf("the service is counted wrongly in %+v", got)
			}
		})
	}
}

func TestStatusNeverAdvisesAThirdPrimary(t *testing.T) {
	undecided := policy.Primary{Lost: 1, Rivals: []string{"a", "b"}, Contested: 1, Alarmed: true}
	got := newDatabaseRig(t, undecided, policy.Handover{}).status()
	promotes := func(p api.StatusProblem) bool { return strings.Contains(p.Next, "promote a replica") }
	if got.Headline != "Pool web-us-east has 2 primaries" || slices.ContainsFunc(got.Problems, promotes) {
		t.Errorf("got %+v", got)
	}
}

// One line covers the writers of all pools without a primary. Here, the pool of its first service is not the disputed one.
func TestStatusNamesTheDisputedPool(t *testing.T) {
	r := newStatusRig(t)
	r.merge(databaseWriters)
	r.merge(`
pools: [{name: vacant, monitor: db, endpoints: [{name: a, address: 192.0.2.31}]}]
services: [{name: db.example.com, steer: {pool: vacant, role: primary}}]`)

	s := r.node.State().Clone()
	s.Primaries.Set("vacant", policy.Primary{Endpoint: "a", Lost: 1})
	s.Primaries.Set("web-us-east", policy.Primary{Lost: 1, Rivals: []string{"a", "b"}, Contested: 1, Alarmed: true})
	r.node.Canary = s

	problems := r.status().Problems
	at := slices.IndexFunc(problems, func(p api.StatusProblem) bool { return p.Kind == "outage" })
	if at < 0 || problems[at].ServiceCount != 2 || !strings.HasPrefix(problems[at].Next, "Promote nothing in pool web-us-east:") {
		t.Errorf("got %+v", problems)
	}
}

// A cluster manager may be promoting a replica already.
func TestStatusWaitsBeforeAdvisingAPromotion(t *testing.T) {
	now := webtest.Start.Add(time.Hour) // ahead of the server's clock, so that the state's decides
	for age, want := range map[time.Duration]string{10 * time.Second: "A promotion may be under way", 40 * time.Second: "Bring the primary back"} {
		r := newDatabaseRig(t, policy.Primary{Endpoint: "a", Decided: true, Lost: now.Add(-age).UnixNano()}, policy.Handover{}, "a")
		r.node.Canary.Clock = now.UnixNano()
		if got := r.status().Problems; !strings.HasPrefix(got[0].Next, want) {
			t.Errorf("after %v: %+v", age, got)
		}
	}
}

func TestStatusPromisesNoPromotionWithoutAManager(t *testing.T) {
	now := webtest.Start.Add(time.Hour)
	r := newDatabaseRig(t, policy.Primary{Endpoint: "a", Lost: now.Add(-10 * time.Second).UnixNano()}, policy.Handover{}, "a")
	r.node.Canary.Clock = now.UnixNano()
	r.node.Canary.Verdicts.Set("web-us-east/b@db", policy.Verdict{
		Check: "web-us-east/b@db", Status: policy.Up, Ramp: 100, LagKnown: true, LaggingSince: now.Add(-time.Hour).UnixNano(),
		Standing: &policy.ReplicationStatus{Role: monitor.RoleReplica, Lagging: true},
	})

	problems := r.status().Problems
	if p := problems[0]; !strings.Contains(p.Next, "promote a replica") || !strings.Contains(p.Cause, "web-us-east/b lagged before the primary failed") {
		t.Errorf("got %+v, want the advice to promote, with the replica's lag", p)
	}

	for _, p := range problems {
		if strings.Contains(p.Next, "under way") || strings.Contains(p.Next, "by themselves") {
			t.Errorf("%s: the advice is %q, but writers need a person", p.Summary, p.Next)
		}
	}
}

// A drained replica can relieve an unreliable replica, but not an unreliable primary.
func TestStatusOffersADrainedReplicaOnlyToReaders(t *testing.T) {
	for role, offered := range map[string]bool{monitor.RoleReplica: true, monitor.RolePrimary: false} {
		r := newStatusRig(t)
		r.merge(strings.Replace(databaseWriters, "role: primary", "role: "+role, 1))
		r.drain(`{"target":"endpoint/web-us-east/b","action":"drain","reason":"r"}`).wantStatus(201)

		failures := halfBroken
		failures.Pool = false
		a := policy.Verdict{Check: "web-us-east/a@db", Status: policy.Up, Ramp: 100, Failures: &failures}
		b := policy.Verdict{Check: "web-us-east/b@db", Status: policy.Up, Ramp: 100}
		a.Standing = &policy.ReplicationStatus{Role: role}
		b.Standing = &policy.ReplicationStatus{Role: monitor.RoleReplica}
		r.node.RecordVerdicts(policy.VerdictChange{Verdict: a}, policy.VerdictChange{Verdict: b})

		problems := r.status().Problems
		at := slices.IndexFunc(problems, func(p api.StatusProblem) bool { return p.Kind == "unreliable" })
		if at < 0 || strings.HasPrefix(problems[at].Command, "meridian undrain") != offered {
			t.Errorf("role %s: %+v", role, problems)
		}
	}
}

func TestUnreliablePoolIsDatedFromItsIncident(t *testing.T) {
	began := time.Now().Add(time.Hour)
	failures := halfBroken
	failures.Began = began.UnixNano()
	failures.Since = began.Add(time.Minute).UnixNano() // a relapse

	r := newStatusRig(t)
	r.recordFailures("web-eu/a", policy.Up, failures)
	verdict, _ := r.node.State().Verdicts.Get("web-eu/a@web")

	pool := decode[api.PoolHealthList](r.call("GET", "/pool-health", "").wantStatus(200)).Items[0]
	if want := time.Unix(0, verdict.Failures.Began); !pool.Since.Equal(want) || verdict.Since == verdict.Failures.Began {
		t.Errorf("pool %s last changed at %v, want %v", pool.Pool, pool.Since, want)
	}
}

// Restarting a former primary as it is would make two.
func TestStatusAdvisesToRebuildAFormerPrimary(t *testing.T) {
	got := newDatabaseRig(t, policy.Primary{Endpoint: "b", Before: "a"}, policy.Handover{}, "a").status()
	if len(got.Problems) != 1 || !strings.HasPrefix(got.Problems[0].Next, "Bring it back as a replica of b") {
		t.Errorf("got %+v", got.Problems)
	}
}

func TestStatusAdvisesToRebuildTheDatabasesOfARegion(t *testing.T) {
	r := newStatusRig(t)
	r.merge(databaseWriters)
	r.merge(`
pools:
  - name: web-us-east
    monitor: db
    endpoints:
      - {name: a, address: 192.0.2.11, region: us-east}
      - {name: b, address: 192.0.2.12, region: us-east}
      - {name: c, address: 192.0.2.13, region: eu-central}`)
	for name, status := range map[string]policy.Status{"a": policy.Down, "b": policy.Down, "c": policy.Up} {
		r.node.SetVerdict("web-us-east/"+name+"@db", status)
	}

	s := r.node.State().Clone()
	s.Primaries.Set("web-us-east", policy.Primary{Endpoint: "c", Before: "a"})
	r.node.Canary = s

	got := r.status().Problems
	if len(got) != 1 || got[0].Target != "region/us-east" || !strings.Contains(got[0].Next, "back as replicas") {
		t.Errorf("got %+v", got)
	}
}

func TestStatusListsUnmetSafetyRules(t *testing.T) {
	r := newStatusRig(t)
	r.merge("safetyRules: [{name: keep-two, atLeast: {regions: 2}}]")
	if got := problemsOfKind(r.status(), "rule"); len(got) != 0 {
		t.Errorf("a rule that is only at its limit is listed: %q", got)
	}

	r.fail("web-eu/a")
	got := problemsOfKind(r.status(), "rule")
	if len(got) != 1 || !strings.HasPrefix(got[0], "Safety rule keep-two is not met, because servers are down (with servers that are down") {
		t.Errorf("got %q", got)
	}
}

func TestStatusNotesAMissingReceiver(t *testing.T) {
	r := newStatusRig(t)
	r.call("DELETE", "/notifications/pager", "").wantStatus(200)
	if got := r.status(); !got.Ok || len(got.Problems) != 1 || got.Problems[0].Summary != "Nobody is told of a failure" {
		t.Errorf("want only a note, got %+v", got)
	}
}

func TestStatusListsFailingReceivers(t *testing.T) {
	receivers := notification.Notifications{Receivers: []notification.ReceiverStatus{{Name: "chat"}, {Name: "pager", Failing: "HTTP 403"}}}

	for want, err := range map[string]error{
		"Notifications to pager are failing (HTTP 403)":                                   nil,
		"It is not known whether notifications are delivered (the leader did not answer)": errors.New("timeout"),
	} {
		r := newStatusRig(t)
		r.merge("notifications: [{name: pager, webhook: {url: 'https://pager.example.net/'}}]")
		r.serveAltered(alteredNode{notifications: func() (notification.Notifications, error) { return receivers, err }})

		got := r.status()
		if lines := problemsOfKind(got, "notification"); !slices.Equal(lines, []string{want}) || !got.Ok {
			t.Errorf("want %q, got %q and ok=%v", want, lines, got.Ok)
		}
	}
}

func TestStatusStaysShortWithManyServices(t *testing.T) {
	const n = 200
	var pools, services strings.Builder
	var dead []string
	for i := range n {
		fmt.Fprintf(&pools, "  - {name: p%d, region: us-east, monitor: web, endpoints: [{name: a, address: 192.0.2.1}]}\n", i)
		fmt.Fprintf(&services, "  - {name: s%d.example.com, steer: {failover: [{pool: p%d}, {pool: web-eu}]}}\n", i, i)
		dead = append(dead, fmt.Sprintf("p%d/a", i))
	}

	r := newStatusRig(t)
	r.merge("pools:\n" + pools.String() + "services:\n" + services.String())
	r.fail(dead...)

	got := r.status()
	want := "Server a (192.0.2.1) in us-east is down; its clients are sent to eu-central"
	if len(got.Problems) != 1 || got.Headline != want || got.Problems[0].ServiceCount != n || len(got.Problems[0].Services) != 5 {
		t.Errorf("got %+v", got)
	}
}

func TestStatusFollowsRolesAndScopes(t *testing.T) {
	r := newStatusRig(t)
	for body, want := range map[string]int{
		`{"name":"viewer","role":"viewer"}`:                             200,
		`{"name":"team","role":"operator","scopes":["pool/web-eu"]}`:    200, // scopes limit only changes
		`{"name":"shipper","role":"observer","scopes":["pool/web-eu"]}`: 403,
	} {
		token := decode[struct{ Token string }](r.call("POST", "/tokens", body, "Content-Type", "application/json").wantStatus(201)).Token
		r.callRaw("GET", "/api/v1/status", "", "Authorization", "Bearer "+token).wantStatus(want)
	}
}

func TestHealthHasAddressesCausesAndDrains(t *testing.T) {
	r := newStatusRig(t)
	r.fail("web-us-east/a")
	r.drain(`{"target":"endpoint/web-us-east/b","action":"drain","reason":"new disk"}`).wantStatus(201)

	for query, want := range map[string]string{"192.0.2.11": "web-us-east/a", "192.0.2.1": "", "192.0.2.": "web-us-east/a web-us-east/b", "refused": "web-us-east/a"} {
		if got, _ := listHealth(r, "?q="+query); got != want {
			t.Errorf("%s: %q, want %q", query, got, want)
		}
	}

	_, list := listHealth(r, "?pool=web-us-east")
	if a := list.Items[0]; a.Cause != "connection refused" || !slices.Equal(a.Addresses, []string{"192.0.2.11"}) {
		t.Errorf("got %+v", a)
	}
	if b := list.Items[1]; b.DrainReason != "new disk" || b.DrainedSince.IsZero() || b.Cause != "" {
		t.Errorf("got %+v", b)
	}

	pools := decode[api.PoolHealthList](r.call("GET", "/pool-health", "").wantStatus(200)).Items
	if got, want := pools[1].Since, list.Items[1].DrainedSince; !got.Equal(want) {
		t.Errorf("pool %s last changed at %v, want the drain's %v", pools[1].Pool, got, want)
	}

	text := r.call("GET", "/explain?name=www.example.com&client=192.0.2.200", "", "Accept", "text/plain").wantStatus(200).body
	if !strings.Contains(string(text), "a (192.0.2.11)         web-us-east          down     from 1/1 locations: connection refused") {
		t.Errorf("explain lacks the address and cause:\n%s", text)
	}
}

func TestRevisionsSayWhatChanged(t *testing.T) {
	r := newLoadedRig(t)
	r.merge("services: [{name: www.example.com, ttl: 60, steer: {nearest: [{pool: web-us-east}, {pool: web-eu}]}}]")
	r.send("PUT", "/zones/example.com/rrsets/example.com/NS", `{"ttl":300,"records":["ns9.example.net."]}`)
	r.drain(`{"target":"region/us-east","action":"drain","reason":"r"}`).wantStatus(201)

	var got []string
	for _, v := range decode[api.RevisionPage](r.call("GET", "/revisions", "").wantStatus(200)).Items {
		got = append(got, v.Summary)
	}

	want := []string{"", "changed the NS records of example.com", "changed service www.example.com: ttl from 30 to 60"}
	if len(got) < 5 || !slices.Equal(got[:3], want) || !strings.HasSuffix(got[3], "; and 4 more") || got[4] != "added zone example.com" {
		t.Errorf("got %q", got)
	}
}

func TestListsHaveSerialsAndOwners(t *testing.T) {
	r := newLoadedRig(t)
	r.merge("notifications: [{name: oncall, owner: terraform, webhook: {url: 'https://hooks.example.com/x'}}]")
	if list := decode[api.ReceiverStatusList](r.call("GET", "/notifications", "").wantStatus(200)); list.Items[0].Owner != "terraform" {
		t.Errorf("got %+v", list)
	}

	r.merge("zoneTransfers: [{name: out, zones: [example.com], secondaries: [192.0.2.53]}]") // Meridian now manages the serial
	soa := decode[api.Explanation](r.call("GET", "/explain?name=example.com&type=SOA", "").wantStatus(200)).Distribution[0].Answers[0]
	zone := decode[api.ZoneList](r.call("GET", "/zones", "").wantStatus(200)).Items[0]
	if fmt.Sprint(*zone.Serial) != strings.Fields(soa)[2] {
		t.Errorf("the serial is %d, but queries get %s", *zone.Serial, soa)
	}
}
