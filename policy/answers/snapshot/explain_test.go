package snapshot_test

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/model/location"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

// tierState returns a state with one service that fails over from pool p (endpoints a and b, both required) in region
// r0 to pool q (endpoint c) in r1.
func tierState() *policy.State {
	s := policy.NewState()
	s.Index = 1
	s.Zones.Set(apex.Key(), zoneOf(1))
	s.Monitors.Set("m", policy.Object[monitor.Monitor]{Rev: 1, Spec: monitor.Monitor{Name: "m", TCP: &monitor.TCPCheck{Port: 1}}})
	s.Regions.Set("r0", region("r0", "IAD"))
	s.Regions.Set("r1", region("r1", "FRA"))

	next := byte(0)
	for _, p := range []policy.Pool{
		{Name: "p", Region: "r0", Monitor: "m", MinAvailable: units.Amount{Count: 2}, Endpoints: []policy.Endpoint{{Name: "a"}, {Name: "b"}}},
		{Name: "q", Region: "r1", Monitor: "m", Endpoints: []policy.Endpoint{{Name: "c"}}},
	} {
		for i := range p.Endpoints {
			next++
			p.Endpoints[i].Address = netip.AddrFrom4([4]byte{192, 0, 2, next})
			setVerdict(s, policy.CheckID(&p, &p.Endpoints[i], p.Monitor), policy.Up, 100)
		}
		s.Pools.Set(p.Name, policy.Object[policy.Pool]{Rev: 1, Spec: p})
	}

	putService(s, policy.Service{Name: dnszone.MustName("www.example.com"), Steer: policy.Steering{
		Failover: []policy.Branch{{Pool: "p"}, {Pool: "q"}},
	}})
	return s
}

// TestTiers checks that each tier applies when the better ones are empty, and that the explanation names the tier and
// the reason for each endpoint.
func TestTiers(t *testing.T) {
	for name, c := range map[string]struct {
		down, drained string // endpoints, by their letters
		want          string // the endpoints that answer
		tier          steer.Tier
		reasons       []string // substrings expected in the explanation
	}{
		"all well":             {"", "", "ab", steer.Available, []string{"pool q: a higher-priority branch is available", "scope 0"}},
		"the second":           {"ab", "", "c", steer.Available, []string{"a (192.0.2.1): down", "pool p: nothing available for IPv4"}},
		"fewer than needed":    {"b", "", "c", steer.Available, []string{"1 of its servers are available, 2 needed", "below minAvailable"}},
		"and nothing else":     {"bc", "", "a", steer.BelowMin, []string{"b (192.0.2.2): down", "c (192.0.2.3): down"}},
		"drained goes first":   {"", "ab", "c", steer.Available, []string{"a (192.0.2.1): drained by ca"}},
		"down before drained":  {"ab", "c", "ab", steer.LastResort, []string{"c (192.0.2.3): drained by cc"}},
		"all down":             {"abc", "", "ab", steer.LastResort, []string{"pool q: nothing is healthy, and a higher-priority branch comes first"}},
		"all drained":          {"", "abc", "ab", steer.Drained, nil},
		"drained, partly down": {"ab", "abc", "c", steer.Drained, []string{"a (192.0.2.1): down"}},
		"drained and down":     {"abc", "abc", "ab", steer.DrainedDown, nil},
	} {
		t.Run(name, func(t *testing.T) {
			s := tierState()
			pool := func(e rune) string { return map[rune]string{'a': "p", 'b': "p", 'c': "q"}[e] }
			for _, e := range c.down {
				setVerdict(s, fmt.Sprintf("%s/%c@m", pool(e), e), policy.Down, 100)
			}

			for _, e := range c.drained {
				drain(s, "c"+string(e), fmt.Sprintf("endpoint/%s/%c", pool(e), e))
			}

			compiled, err := snapshot.Compile(nil, s, snapshot.Local{})
			if err != nil {
				t.Fatal(err)
			}

			x, err := compiled.Explain(snapshot.ExplainQuery{Name: dnszone.MustName("www.example.com"), Type: dnszone.TypeA, Client: netip.MustParsePrefix("8.8.8.8/32")})
			if err != nil {
				t.Fatal(err)
			}

			var got []string
			for _, d := range x.Distribution {
				got = append(got, d.Endpoint[len(d.Endpoint)-1:])
			}

			slices.Sort(got)
			if strings.Join(got, "") != c.want || x.Tier != c.tier.String() {
				t.Errorf("%v by %q, want %s by %q", got, x.Tier, c.want, c.tier)
			}

			text := x.Text()
			for _, part := range append(c.reasons, "answered from: "+strings.ReplaceAll(x.Tier, "endpoints", "servers"), "TTL") {
				if !strings.Contains(text, part) {
					t.Errorf("%q is not in the explanation:\n%s", part, text)
				}
			}

			for _, e := range x.Endpoints {
				letter := e.Endpoint[len(e.Endpoint)-1:]
				if down := strings.Contains(c.down, letter); (e.Status == policy.Down) != down || (e.Drained != "") != strings.Contains(c.drained, letter) {
					t.Errorf("%s stands as %s, drained by %q", e.Endpoint, e.Status, e.Drained)
				}
			}
		})
	}
}

// Endpoints that only this node considers down are left out, and the explanation mentions island mode.
func TestIslandIsExplained(t *testing.T) {
	s := tierState()
	compiled, err := snapshot.Compile(nil, s, snapshot.Local{Down: map[string]bool{"p/a@m": true, "p/b@m": true}})
	if err != nil {
		t.Fatal(err)
	}

	x, err := compiled.Explain(snapshot.ExplainQuery{Name: dnszone.MustName("www.example.com"), Type: dnszone.TypeA, Client: netip.MustParsePrefix("8.8.8.8/32")})
	if err != nil {
		t.Fatal(err)
	}
	if len(x.Distribution) != 1 || x.Distribution[0].Endpoint != "endpoint/q/c" || !strings.Contains(x.Text(), "this node is behind or has no leader, and uses the probes of the nodes that it can reach") {
		t.Errorf("want only endpoint/q/c, and a note that the node uses the probes it can reach; got:\n%s", x.Text())
	}
	if a := x.Endpoints[0]; a.Measured != policy.Up || a.Status != policy.Down {
		t.Errorf("measured %s, used as %s", a.Measured, a.Status)
	}
}

func TestSimulatedOutageIsExplained(t *testing.T) {
	for drill, want := range map[string]string{"": "forced down by control c1", "d1": "simulated outage of drill d1"} {
		s := tierState()
		s.Controls.Set("c1", policy.Control{ID: "c1", Target: "endpoint/p/a", Action: policy.ForceDown, Drill: drill})
		compiled, err := snapshot.Compile(nil, s, snapshot.Local{})
		if err != nil {
			t.Fatal(err)
		}

		x, err := compiled.Explain(snapshot.ExplainQuery{Name: dnszone.MustName("www.example.com"), Type: dnszone.TypeA})
		if err != nil {
			t.Fatal(err)
		}
		if got := x.Endpoints[0].Why; !strings.HasPrefix(got, want) {
			t.Errorf("with the drill %q, the reason is %q, want %q", drill, got, want)
		}
	}
}

// TestEffective checks an endpoint's effective status and its reason where the verdict alone does not explain it.
func TestEffective(t *testing.T) {
	s := tierState()
	expect := func(local snapshot.Local, endpoint string, want policy.Status, why string) {
		t.Helper()
		s.Index++
		snap := compile(t, nil, s, local)
		status, got, ok := snap.Effective("p", endpoint)
		if !ok || status != want || !strings.Contains(got, why) || (why == "" && got != "") {
			t.Errorf("%s is %s, %q, %v; want %s, %q", endpoint, status, got, ok, want, why)
		}
	}

	expect(snapshot.Local{}, "a", policy.Up, "")
	expect(snapshot.Local{Down: map[string]bool{"p/a@m": true}}, "a", policy.Down, "no leader")
	o, _ := s.Regions.Get("r0")
	o.Spec.DownWhen = &policy.DownWhen{Region: 50}
	s.Regions.Set("r0", o)
	setVerdict(s, "p/a@m", policy.Down, 100)
	expect(snapshot.Local{}, "b", policy.Down, "region/r0 counts as down: 1 of 2")

	if _, _, ok := compile(t, nil, s, snapshot.Local{}).Effective("p", "nobody"); ok {
		t.Error("an endpoint that is not there")
	}
}

// TestUnmatchablePrefixWarnings checks the warning for prefixes that no client can match.
func TestUnmatchablePrefixWarnings(t *testing.T) {
	s := tierState()
	for _, cidr := range []string{"2001:0:102::/48", "2002:c000:201:7::/64", "2002:c000:200::/40", "2001::/32", "2001:db8::/64"} {
		p := netip.MustParsePrefix(cidr)
		s.Places.Set(cidr, policy.Object[location.Override]{Spec: location.Override{CIDR: p, Country: "DE"}})
	}

	w := strings.Join(compile(t, nil, s, snapshot.Local{}).Warnings(), "\n")
	for cidr, deserted := range map[string]bool{
		"2001:0:102::/48": true, "2002:c000:201:7::/64": true, "2002:c000:200::/40": false, "2001::/32": true, "2001:db8::/64": false,
	} {
		if strings.Contains(w, "place "+cidr+" matches no client") != deserted {
			t.Errorf("%s: want %v in %s", cidr, deserted, w)
		}
	}
}

// TestQuorumWarnings checks the warning for a quorum that the nodes cannot reach.
func TestQuorumWarnings(t *testing.T) {
	s := tierState()
	o, _ := s.Monitors.Get("m")
	o.Spec.Quorum = monitor.Quorum{Regions: 2, Continents: 1}
	s.Monitors.Set("m", o)
	warned := func() string { return strings.Join(compile(t, nil, s, snapshot.Local{}).Warnings(), "; ") }
	s.Members.Set("1", policy.Member{ID: "1", Node: "ns1", Region: "r0"})

	if w := warned(); !strings.Contains(w, "needs 2 regions, but the nodes are in 1") || !strings.Contains(w, "needs 1 continents, but the nodes are in 0") {
		t.Errorf("warnings with one node = %q, want too few regions and too few continents", w)
	}

	s.Members.Set("2", policy.Member{ID: "2", Node: "ns2", Region: "r1"})
	if w := warned(); strings.Contains(w, "2 regions") {
		t.Errorf("warnings with nodes in two regions = %q, want none about 2 regions", w)
	}
}

// TestSignalWarnings checks that a missing or stale signal causes a warning, and a fresh one does not.
func TestSignalWarnings(t *testing.T) {
	s := tierState()
	s.Monitors.Set("m", policy.Object[monitor.Monitor]{Rev: 9, Spec: monitor.Monitor{Name: "m", Signal: &monitor.SignalCheck{Name: "ok"}}})
	warned := func() string { return strings.Join(compile(t, nil, s, snapshot.Local{}).Warnings(), "; ") }
	if w := warned(); !strings.Contains(w, "monitor m: signal ok has never been set, so its servers follow whenStale: keep") {
		t.Errorf("warnings = %q, want one that signal ok has never been set", w)
	}

	v := policy.Signal{Name: "ok", Status: policy.Up, MaxAge: policy.DefaultSignalAge}
	s.Signals.Set("ok", v)
	if w := warned(); strings.Contains(w, "signal") {
		t.Errorf("warnings with a fresh signal = %q, want none about it", w)
	}

	v.Stale = true
	s.Signals.Set("ok", v)
	if w := warned(); !strings.Contains(w, "monitor m: signal ok is stale (last set at 1970-01-01T00:00:00Z, valid for 1m0s), so its servers follow whenStale: keep") {
		t.Errorf("warnings = %q, want one that signal ok is stale, with its time and validity", w)
	}
}

func TestCredentialWarnings(t *testing.T) {
	secret := &secrets.Ref{Secret: "s"}
	for want, m := range map[string]monitor.Monitor{
		"would expose its authorization": {HTTPS: &monitor.HTTPCheck{Insecure: true, Authorization: secret}},
		"would expose its password":      {Redis: &monitor.RedisCheck{TLS: monitor.TLSRequire, Password: secret}},
		"":                               {HTTPS: &monitor.HTTPCheck{Authorization: secret}},
	} {
		s := tierState()
		m.Name = "m"
		s.Monitors.Set("m", policy.Object[monitor.Monitor]{Rev: 9, Spec: m})
		if w := strings.Join(compile(t, nil, s, snapshot.Local{}).Warnings(), "; "); !strings.Contains(w, want) || (want == "" && strings.Contains(w, "would expose")) {
			t.Errorf("%q, want %q", w, want)
		}
	}
}

// TestSignalsCompileNothing checks that setting a signal recompiles no service, since only verdicts change answers.
func TestSignalsCompileNothing(t *testing.T) {
	prev := compile(t, nil, tierState(), snapshot.Local{})
	s := prev.State.Clone()
	s.Index++
	s.Signals.Set("ok", policy.Signal{Name: "ok", Status: policy.Down, MaxAge: policy.DefaultSignalAge})
	next := compile(t, prev, s, snapshot.Local{})
	if n := next.Reused(prev); n == 0 || n != next.Services.Len() || !next.Updated() {
		t.Errorf("%d of %d services were taken over, and only pools updated: %v", n, next.Services.Len(), next.Updated())
	}
}

// An explanation names the primary, and the reason that writers stay with a drained one.
func TestWritersAreExplained(t *testing.T) {
	s := tierState()
	for check, role := range map[string]string{"p/a@m": monitor.RolePrimary, "p/b@m": monitor.RoleReplica} {
		v, _ := s.Verdicts.Get(check)
		v.Standing = &policy.ReplicationStatus{Role: role}
		s.Verdicts.Set(check, v)
	}

	s.Primaries.Set("p", policy.Primary{Endpoint: "a"})
	putService(s, policy.Service{Name: dnszone.MustName("db.example.com"), TTL: &policy.TTL{Max: 30, Min: 5}, Steer: policy.Steering{Pool: "p", Role: monitor.RolePrimary}})
	drain(s, "c1", "region/r0")

	compiled, err := snapshot.Compile(nil, s, snapshot.Local{})
	if err != nil {
		t.Fatal(err)
	}

	x, err := compiled.Explain(snapshot.ExplainQuery{Name: dnszone.MustName("db.example.com"), Type: dnszone.TypeA, Client: netip.MustParsePrefix("198.51.100.7/32")})
	if err != nil {
		t.Fatal(err)
	}

	for _, want := range []string{
		"100.0 %  192.0.2.1 ", "a (192.0.2.1) is drained by control c1, but receives writes until another server is promoted", "b (192.0.2.2): is not the primary",
		"TTL 5 s is the minimum of the service's range (5 to 30 s): a change is coming",
	} {
		if !strings.Contains(x.Text(), want) {
			t.Errorf("it does not say %q:\n%s", want, x.Text())
		}
	}

	if len(x.Endpoints) == 0 || x.Endpoints[0].Role != monitor.RolePrimary {
		t.Errorf("the roles are missing: %+v", x.Endpoints)
	}
}

func TestScopeIsExplainedOnlyForAddresses(t *testing.T) {
	compiled := compile(t, nil, tierState(), snapshot.Local{})
	for _, q := range []snapshot.ExplainQuery{
		{Client: netip.MustParsePrefix("192.0.2.7/32")}, {Somebody: feed.LatencySubject{Country: "DE"}}, {Somebody: feed.LatencySubject{ASN: 64500}},
	} {
		q.Name, q.Type = dnszone.MustName("www.example.com"), dnszone.TypeA
		x, err := compiled.Explain(q)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(x.Text(), "- scope") != q.Client.IsValid() {
			t.Errorf("client %v: want the scope explained only for an address; got:\n%s", q.Client, x.Text())
		}
	}
}
