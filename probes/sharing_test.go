package probes

import (
	"fmt"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// tenantChecks returns the checks of n services that each have a pool in one region, spread over some addresses.
func tenantChecks(n, addresses int, m monitor.Monitor) []policy.Check {
	s := policy.NewState()
	m.Name = "m"
	s.Monitors.Set(m.Name, policy.Object[monitor.Monitor]{Spec: m})
	for i := range n {
		name, host := fmt.Sprintf("p%05d", i), i%addresses
		lb := policy.Endpoint{Name: "lb", Address: netip.AddrFrom4([4]byte{127, 1, byte(host >> 8), byte(host)})}
		s.Pools.Set(name, policy.Object[policy.Pool]{Spec: policy.Pool{Name: name, Region: "us", Monitor: "m", Endpoints: []policy.Endpoint{lb}}})

		svc := policy.Service{Name: dnszone.MustName(name + ".example.com"), Steer: policy.Steering{Pool: name}}
		s.Services.Set(svc.ID(), policy.Object[policy.Service]{Spec: svc})
	}
	return s.Checks()
}

func TestServicesShareProbes(t *testing.T) {
	for name, c := range map[string]struct {
		monitor monitor.Monitor
		targets int
	}{
		"tcp":                 {monitor.Monitor{TCP: &monitor.TCPCheck{Port: 1}}, 2},
		"a literal host":      {monitor.Monitor{HTTPS: &monitor.HTTPCheck{Host: "example.com"}}, 2},
		"the service as host": {monitor.Monitor{HTTP: &monitor.HTTPCheck{Host: "{service}"}}, 40},
		"the service as SNI":  {monitor.Monitor{TLS: &monitor.TLSCheck{Port: 1, SNI: "health.{service}"}}, 40},
		"the service as name": {monitor.Monitor{DNS: &monitor.DNSCheck{Name: "{service}"}}, 40},
		"redirects":           {monitor.Monitor{HTTP: &monitor.HTTPCheck{FollowRedirects: 1}}, 40},
		"a program":           {monitor.Monitor{Exec: &monitor.ExecCheck{Command: []string{"check"}}}, 40},
	} {
		w, checks := newTestProber(t, Config{}), tenantChecks(40, 2, c.monitor)
		w.SetChecks(checks)
		if len(w.jobs) != c.targets {
			t.Errorf("%s: %d targets, want %d", name, len(w.jobs), c.targets)
		}
		if checks[0].Revision == checks[2].Revision {
			t.Errorf("%s: the revision no longer covers the service, so stored verdicts would be lost", name)
		}
	}
}

func TestNewChecksDoNotPutOffASharedProbe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestProber(t, Config{Rand: fixedRand(0.5)})
		checks := tenantChecks(30, 1, monitor.Monitor{TCP: &monitor.TCPCheck{Port: 1}})
		stop := w.start()
		for n := range checks {
			w.SetChecks(checks[:n+1])
			time.Sleep(time.Second)
		}
		stop()

		if got := w.starts[checks[0].ID]; len(got) != 3 {
			t.Errorf("probes at %v, want one every 10 s", got)
		}
	})
}

// The loss of a region costs a fixed number of steps for each check, however the checks share their probes.
func TestConfirmWorkGrowsWithTheChecks(t *testing.T) {
	m := monitor.Monitor{TCP: &monitor.TCPCheck{Port: 1}, Interval: units.Duration(5 * time.Second), Confirm: units.Duration(time.Second)}
	for _, c := range []struct {
		checks, addresses, stepsPerCheck int
		within                           time.Duration
	}{
		{3000, 1, 5, 7100 * time.Millisecond},
		{3000, 10, 5, 2600 * time.Millisecond},
		{150, 150, 5 + health.MaxExtraRate, 3 * time.Second},
		{3000, 3000, 5 + health.MaxExtraRate, 15100 * time.Millisecond}, // no slower than without confirm
	} {
		synctest.Test(t, func(t *testing.T) {
			checks := tenantChecks(c.checks, c.addresses, m)
			rule := health.Rule{Assigned: []health.Vantage{{ID: "v1"}}, Of: make([][]int32, len(checks))}
			w := newTestProber(t, Config{})
			w.cfg.OnSample = nil
			w.SetChecks(health.Workload(checks, rule, "v1", nil))
			w.run(6 * time.Second)

			var keys []uint64
			for _, check := range checks {
				w.set(w.down, true, check.ID)
				keys = append(keys, check.Key)
			}

			w.confirms.steps = 0
			stop := w.start()
			time.Sleep(time.Millisecond)
			w.Suspect(keys)
			time.Sleep(c.within)
			stop()

			for i, o := range w.Report().Opinions {
				if o.Status != policy.Down {
					t.Fatalf("%+v: %s is %v", c, checks[i].ID, o.Status)
				}
			}
			if steps := w.confirms.steps; steps > c.stepsPerCheck*c.checks {
				t.Errorf("%+v: %d steps", c, steps)
			}
		})
	}
}
