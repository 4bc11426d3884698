package change

import (
	"crypto/sha256"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

// Every kind of change is forbidden to callers with scopes, or is tested here with a change inside and one outside them.
func TestEveryKindHasScopeRule(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Latest)
	first := cl.s.Revision
	cl.accept(PutZone{zone(t, "example.org")})
	conf := config("us", "eu", "ap")
	conf.Monitors = append(conf.Monitors, monitor.Monitor{Name: "told", Signal: &monitor.SignalCheck{Name: "us-ok"}, Resume: monitor.ResumeManual}, monitor.Monitor{Name: "told-eu", Signal: &monitor.SignalCheck{Name: "eu-ok"}, Resume: monitor.ResumeManual})
	conf.Pools[0].Monitor, conf.Pools[1].Monitor = "told", "told-eu"
	cl.accept(PutConfig{Config: conf})
	cl.accept(RecordVerdicts{[]policy.VerdictChange{{Check: "us/a@told", Status: policy.Down}, {Check: "eu/a@told-eu", Status: policy.Down}}})
	drained := cl.accept(PutControl{Target: "region/eu", Action: policy.Drain}).Made
	mine := cl.accept(PutControl{Target: "endpoint/us/a", Action: policy.Drain}).Made

	other := config("us", "eu", "ap").Services[0]
	other.Name, other.Names = name("api.example.com"), nil
	cl.accept(PutObject{Config: policy.Config{Services: []policy.Service{other}}})
	us, _ := cl.s.Pools.Get("us")
	us.Spec.MinAvailable.Count = 1
	cl.accept(PutObject{Config: policy.Config{Pools: []policy.Pool{us.Spec}}}) // the scoped caller may roll this back
	scopes := policy.Scopes{"zone/example.com", "service/www.example.com", "region/us", "pool/us"}
	with := func(change func(*policy.Config)) policy.Config {
		c := *cl.s.Config()
		c.Pools = slices.Clone(c.Pools)
		c.Services = slices.Clone(c.Services)
		c.Regions = slices.Clone(c.Regions)
		change(&c)
		return c
	}
	poolAt := func(c *policy.Config, name string) *policy.Pool {
		return &c.Pools[slices.IndexFunc(c.Pools, func(p policy.Pool) bool { return p.Name == name })]
	}
	usPool := with(func(c *policy.Config) { poolAt(c, "us").MinAvailable.Count = 0 })
	cases := map[string]struct{ within, beyond []Body }{
		"zone.put":      {[]Body{PutZone{zone(t, "example.com", "x.example.com A")}}, []Body{PutZone{zone(t, "sub.example.com")}, PutZone{zone(t, "example.org", "x.example.org A")}}},
		"dnssec.sign":   {nil, []Body{signWith("example.org", 1)}},
		"dnssec.roll":   {nil, []Body{RollKeys{Zone: name("example.org")}}},
		"dnssec.unsign": {[]Body{UnsignZone{Zone: name("example.com")}}, []Body{UnsignZone{Zone: name("example.org")}}},
		"zone.delete":   {nil, []Body{DeleteZone{name("example.org")}}},
		"zone.edit": {[]Body{EditZone{Zone: name("example.com"), Updates: []Update{{Add, name("y.example.com"), dnszone.TypeTXT, 60, [][]byte{[]byte("\x01x")}}}}},
			[]Body{EditZone{Zone: name("example.org"), Updates: []Update{{Add, name("y.example.org"), dnszone.TypeTXT, 60, [][]byte{[]byte("\x01x")}}}}}},
		"config.put": {[]Body{PutConfig{Config: usPool},
			PutConfig{Config: with(func(c *policy.Config) {
				c.Services[slices.IndexFunc(c.Services, func(s policy.Service) bool { return s.Name == name("www.example.com") })].TTL = &policy.TTL{Min: 45, Max: 45}
			})},
			PutConfig{Config: policy.Config{Regions: []policy.Region{{Name: "us", Provider: "gcp", AZs: []string{"a"}}}}, Merge: true}},
			[]Body{
				PutConfig{Config: with(func(c *policy.Config) { poolAt(c, "eu").MinAvailable.Count = 1 })},
				PutConfig{Config: with(func(c *policy.Config) { c.Services[1].Names = []dnszone.Name{name("victim.example.com")} })}, // a name outside the scopes
				PutConfig{Config: with(func(c *policy.Config) {
					c.Services = nil
					c.Regions[0].Provider = "gcp"
				})},
				PutConfig{Config: with(func(c *policy.Config) { c.Providers = append(c.Providers, policy.Provider{Name: "aws", DownWhen: 70}) })},
				PutConfig{Config: with(func(c *policy.Config) {
					c.SafetyRules = []policy.SafetyRule{{Name: "x", AtLeast: &policy.AtLeast{Regions: 1}}}
				})},
				PutConfig{Config: with(func(c *policy.Config) {
					c.Notifications = []notification.Receiver{{Name: "mine", Webhook: &notification.WebhookReceiver{URL: "https://hooks.example.com/x"}}}
				})},
			}},
		"object.put":        {[]Body{PutObject{Config: policy.Config{Pools: []policy.Pool{*poolAt(&usPool, "us")}}}}, []Body{PutObject{Config: policy.Config{Regions: []policy.Region{{Name: "new"}}}}}},
		"object.delete":     {nil, []Body{DeleteObject{Object: "service/api.example.com"}}},
		"endpoint.put":      {[]Body{PutEndpoint{Pool: "us", Endpoint: policy.Endpoint{Name: "c", Hostname: name("c.example.net")}}}, []Body{PutEndpoint{Pool: "eu", Endpoint: policy.Endpoint{Name: "c", Hostname: name("c.example.net")}}}},
		"endpoint.delete":   {[]Body{DeleteEndpoint{Pool: "us", Name: "a"}}, []Body{DeleteEndpoint{Pool: "eu", Name: "a"}}},
		"revision.rollback": {[]Body{Rollback{Revision: cl.s.Revision - 1}}, []Body{Rollback{Revision: first}}},
		"control.put":       {[]Body{PutControl{Target: "endpoint/us/b", Action: policy.Drain}, PutControl{Target: "pool/us", Action: policy.Drain}}, []Body{PutControl{Target: "region/eu", Action: policy.Drain}, PutControl{Target: "provider/aws", Action: policy.Drain, StartsIn: 1}, PutControl{Target: "endpoint/eu/a", Action: policy.Drain}}},
		"control.delete":    {[]Body{DeleteControl{ID: mine}}, []Body{DeleteControl{ID: drained}}},
		"verdict.resume":    {[]Body{ResumeEndpoint{"endpoint/us/a"}}, []Body{ResumeEndpoint{"endpoint/eu/a"}}},
		"latency.put":       {[]Body{PutLatency{Measurements: []Measurement{{"192.0.2.0/24", "us", 12, 1}}}}, []Body{PutLatency{Measurements: []Measurement{{"192.0.2.0/24", "us", 12, 1}, {"192.0.2.0/24", "eu", 12, 1}}}, PutLatency{Measurements: []Measurement{{Subject: "192.0.2.0/24"}}}}},
		"load.put":          {[]Body{PutLoad{[]TargetLoad{{"pool/us", new(1.0), 0}, {"endpoint/us/a", new(1.0), 0}, {"region/us", new(1.0), 0}, {"service/www.example.com", new(1.0), 0}}}}, []Body{PutLoad{[]TargetLoad{{"pool/us", new(1.0), 0}, {"pool/eu", new(1.0), 0}}}}},
		"load.retract":      {[]Body{RetractLoad{"pool/us", 1}}, []Body{RetractLoad{"pool/eu", 1}}},
		"source.forget":     {[]Body{ForgetSource{"load/pool/us"}}, []Body{ForgetSource{"load/pool/eu"}}},
		"signal.put":        {[]Body{PutSignal{Name: "us-ok", Status: policy.Up}}, []Body{PutSignal{Name: "eu-ok", Status: policy.Up}, PutSignal{Name: "of-nobody", Status: policy.Up}}},
		"signal.delete":     {[]Body{DeleteSignal{"us-ok"}}, []Body{DeleteSignal{"eu-ok"}}},
		"batch": {[]Body{Batch{[]Part{{Body: PutZone{zone(t, "example.com", "x.example.com A")}}, {Body: PutControl{Target: "pool/us", Action: policy.Drain}}}}},
			[]Body{Batch{[]Part{{Body: PutZone{zone(t, "example.com", "x.example.com A")}}, {Body: PutControl{Target: "pool/eu", Action: policy.Drain}}}}}},
		"secret.put": {nil, []Body{PutSecret{secrets.Secret{Name: "x", Sealed: []byte{1}}}}},
		"token.put":  {nil, []Body{PutToken{ID: "t2", Name: "x", Hash: make([]byte, 32), Role: policy.RoleEditor}}},
	}
	cl.accept(PutLoad{[]TargetLoad{load("pool/us", 1), load("pool/eu", 1)}})
	cl.accept(PutSignal{Name: "us-ok", Status: policy.Up})
	cl.accept(PutSignal{Name: "eu-ok", Status: policy.Up})
	for _, k := range kindsByName {
		c, tested := cases[k.name]
		if !tested && !strings.HasPrefix(k.name, "stage.") { // staging has its own test
			if objects := k.scopes(zeroBody(k), cl.s, cl.s); len(objects) != 1 || objects[0] != k.name {
				t.Errorf("%s has a rule and no test of it", k.name)
			}
		}

		for _, b := range c.within {
			fresh := &testCluster{t: t, s: cl.s, index: cl.index}
			fresh.acceptChange(Change{Actor: "ci", Reason: "because", Scopes: scopes, Body: b})
			fresh = &testCluster{t: t, s: cl.s, index: cl.index}
			fresh.rejectChange(apierr.Forbidden, "ci may change only region/none; ask", Change{Actor: "ci", Reason: "because", Scopes: policy.Scopes{"region/none"}, Body: b})
		}

		for _, b := range c.beyond {
			fresh := &testCluster{t: t, s: cl.s, index: cl.index}
			fresh.rejectChange(apierr.Forbidden, "ci may change only zone/example.com, service/www.example.com", Change{Actor: "ci", Reason: "because", Scopes: scopes, Body: b})
		}
	}
	for name := range cases {
		if kindsByName[name] == nil {
			t.Errorf("there are cases for %q, which is no kind", name)
		}
	}
}

// Scopes apply to the body of a staged write.
func TestScopesHoldForStagedChanges(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Latest)
	for _, c := range []struct {
		zone string
		want bool
	}{{"example.com", true}, {"example.org", false}} {
		body, err := EncodeBody(PutZone{zone(t, c.zone, "x."+c.zone+" A")})
		if err != nil {
			t.Fatal(err)
		}

		sum := sha256.Sum256(body)
		cl.accept(StageChunk{ID: "s", Data: body})
		commit := Change{Actor: "ci", Scopes: policy.Scopes{"zone/example.com"}, Body: CommitStaged{"s", sum[:], 1}}
		if c.want {
			cl.acceptChange(commit)
		} else {
			cl.rejectChange(apierr.Forbidden, "this would change zone/example.org", commit)
		}
	}
}

// Scopes are checked against the state that the change is applied to, not the one that the caller saw.
func TestScopesAreCheckedOnApply(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Latest)
	drain := Change{Actor: "ci", Reason: "because", Scopes: policy.Scopes{"region/us"}, Body: PutControl{Target: "endpoint/us/a", Action: policy.Drain}}
	(&testCluster{t: t, s: cl.s, index: cl.index}).acceptChange(drain)
	moved := *cl.s.Config()
	moved.Pools = slices.Clone(moved.Pools)
	for i := range moved.Pools {
		if moved.Pools[i].Name == "us" {
			moved.Pools[i].Region = "eu"
		}
	}

	cl.accept(PutConfig{Config: moved})
	cl.rejectChange(apierr.Forbidden, "this would change endpoint/us/a", drain)
	cl.rejectChange(apierr.Forbidden, "this would change endpoint/us/a", Change{Actor: "ci", Reason: "because", Scopes: drain.Scopes, Body: Batch{[]Part{{Body: drain.Body}}}})
}

func TestScopesOfTokens(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Review - 1)
	tok := policy.Token{ID: "a1", Name: "ci", Role: policy.RoleEditor, Hash: make([]byte, 32), Scopes: policy.Scopes{"zone/example.com"}}
	cl.reject(apierr.Conflict, "token.put needs feature level 6", PutToken{Token: tok})
	cl.withLevel(feature.Review).accept(PutToken{Token: tok})
	tok.ID = "b1"
	tok.Name = "other"
	tok.Scopes = policy.Scopes{"monitor/x"}
	cl.reject(apierr.Invalid, "not a valid scope; use zone/NAME", PutToken{Token: tok})
	roundTrip(t, cl.s)
}
