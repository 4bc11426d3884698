package change

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// judge returns the change that records the verdicts when one vantage has the same opinion of every check.
func (cl *testCluster) judge(o policy.Opinion, after time.Duration) RecordVerdicts {
	checks, report := cl.s.Checks(), health.VantageReport{Vantage: "m1"}
	for range checks {
		report.Opinions = append(report.Opinions, o)
	}

	rule := health.Rule{Assigned: []health.Vantage{{ID: "m1"}}, Reachable: true}
	return RecordVerdicts{Edges: health.Step(cl.s, checks, []health.VantageReport{report}, rule, cl.s.Clock+int64(after))}
}

func TestNewAddress(t *testing.T) {
	up, down := policy.Opinion{Status: policy.Up}, policy.Opinion{Status: policy.Down}
	var cl *testCluster
	start := func(level int, first policy.Opinion, edit func(*monitor.Monitor)) {
		cl = startCluster(t).withLevel(level)
		c := config("us")
		edit(&c.Monitors[0])
		cl.accept(PutConfig{Config: c})
		cl.accept(cl.judge(first, 0))
	}

	replace := func(endpoint string) {
		e := policy.Endpoint{Name: endpoint, Address: netip.MustParseAddr("192.0.2.99")}
		cl.accept(PutObject{Config: policy.Config{Pools: []policy.Pool{pool("us", "us", e)}}})
	}

	want := func(when, endpoint string, status policy.Status, provisional bool) {
		t.Helper()
		if v, _ := roundTrip(t, cl.s).Verdicts.Get("us/" + endpoint + "@web"); v.Status != status || v.Provisional != provisional {
			t.Errorf("%s: the verdict is %+v", when, v)
		}
	}

	plain := func(*monitor.Monitor) {}
	start(feature.NewAddresses-1, up, plain)
	replace("a")
	want("below the feature level", "a", policy.Up, false)

	for _, endpoint := range []string{"a", "renamed"} {
		start(feature.Latest, down, plain)
		late := cl.judge(up, time.Hour)
		cl.accept(late)
		replace(endpoint)
		want("replaced", endpoint, policy.Unknown, true)
		cl.accept(late)
		want("after a verdict on the old address", endpoint, policy.Unknown, true)
		cl.accept(cl.judge(policy.Opinion{}, time.Second))
		want("before its first probe", endpoint, policy.Unknown, true)
		cl.accept(cl.judge(policy.Opinion{Against: 1}, time.Second))
		want("after a failed probe", endpoint, policy.Unknown, false)
		cl.accept(cl.judge(up, time.Second))
		want("after a good probe", endpoint, policy.Up, false)
	}

	start(feature.Latest, up, plain)
	replace("a")
	cl.accept(cl.judge(policy.Opinion{}, time.Minute))
	want("never probed", "a", policy.Unknown, false)

	start(feature.Latest, up, plain)
	edited := config("us")
	edited.Monitors[0].HTTP.Path = "/other"
	edited.Monitors[0].Target = &monitor.ProbeTarget{Address: netip.MustParseAddr("192.0.2.98")}
	cl.accept(PutConfig{Config: edited})
	want("with an edited monitor", "a", policy.Up, false)

	start(feature.Latest, up, plain)
	cl.s = cl.s.Clone()
	cl.s.Primaries.Set("us", policy.Primary{Endpoint: "a"})
	tx := &txn{State: cl.s.Clone()}
	moved := pool("us", "us", policy.Endpoint{Name: "a", Address: netip.MustParseAddr("192.0.2.99")})
	tx.Pools.Set("us", policy.Object[policy.Pool]{Spec: moved})
	tx.resetNewAddresses(cl.s)
	cl.s = tx.State
	want("a database primary", "a", policy.Up, false)

	start(feature.Latest, down, func(m *monitor.Monitor) { m.HoldDown = units.Duration(time.Hour) })
	replace("a")
	want("replacing a dead address", "a", policy.Down, false)
	cl.accept(cl.judge(up, time.Second))
	want("within the old address's hold-down", "a", policy.Up, false)

	start(feature.Latest, down, func(m *monitor.Monitor) { m.Resume = monitor.ResumeManual })
	replace("a")
	cl.accept(cl.judge(up, time.Second))
	want("held for an operator", "a", policy.Down, false)
}

func TestNewAddressUnderExclusiveMonitor(t *testing.T) {
	c := config("us")
	c.Monitors[0].Exclusive = true
	cl := startCluster(t).withLevel(feature.Latest)
	cl.accept(PutConfig{Config: c})

	judge := func(a, b policy.Status) {
		reports := []health.VantageReport{{Vantage: "m1", Opinions: []policy.Opinion{{Status: a}, {Status: b}}}}
		rule := health.Rule{Assigned: []health.Vantage{{ID: "m1"}}, Reachable: true}
		cl.accept(RecordVerdicts{Edges: health.Step(cl.s, cl.s.Checks(), reports, rule, cl.s.Clock+int64(time.Second))})
	}

	wantServed := func(when, want string) {
		t.Helper()
		var served []string
		for id, v := range cl.s.Verdicts.All {
			if v.Status == policy.Up || v.Provisional {
				served = append(served, id)
			}
		}
		if got := strings.Join(served, " "); got != want {
			t.Errorf("%s: %q is served, want %q", when, got, want)
		}
	}

	judge(policy.Up, policy.Down)
	moved := pool("us", "us")
	moved.Endpoints[0].Address = netip.MustParseAddr("192.0.2.99")
	cl.accept(PutObject{Config: policy.Config{Pools: []policy.Pool{moved}}})
	judge(policy.Unknown, policy.Up)
	wantServed("before the first probe", "us/a@web")
	judge(policy.Up, policy.Up)
	wantServed("after it", "us/a@web")

	renamed := pool("us", "us")
	renamed.Endpoints[0].Name = "c"
	renamed.Endpoints[1].Name = "d"
	cl.accept(PutObject{Config: policy.Config{Pools: []policy.Pool{renamed}}})
	for _, id := range []string{"us/c@web", "us/d@web"} {
		if v, _ := cl.s.Verdicts.Get(id); v.Provisional {
			t.Errorf("%s is served, although it is not known which new endpoint is the active one", id)
		}
	}
}

func TestProbeNameWarning(t *testing.T) {
	for host, want := range map[string]string{"{service}": "pool us will be probed as shop.example.com instead of www.example.com", "www.example.com": ""} {
		cl := startCluster(t).withLevel(feature.Latest)
		c := config("us")
		c.Monitors[0].HTTP.Host = host
		cl.accept(PutConfig{Config: c})
		for service, want := range map[string]string{"shop.example.com": want, "zoo.example.com": ""} {
			o := cl.accept(PutObject{Config: policy.Config{Services: []policy.Service{{Name: name(service), Steer: policy.Steering{Pool: "us"}}}}})
			if got := strings.Join(o.Warnings, "\n"); !strings.HasPrefix(got, want) || (want == "" && got != "") {
				t.Errorf("%s with the host %s: got %q, want %q", service, host, got, want)
			}
		}
	}
}
