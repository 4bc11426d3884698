package incidents

import (
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// simulateAddresses is like simulate, but the endpoint a/x and the standby b/x have further addresses.
func simulateAddresses(t *testing.T, test func(*world)) {
	more := strings.NewReplacer(
		"address: 192.0.2.11", `addresses: [192.0.2.11, 192.0.2.13, "2001:db8::1"]`,
		"address: 192.0.2.21", "addresses: [192.0.2.21, 192.0.2.22]")

	simulate(t, stateOf(t, more.Replace(document)), func(w *world) {
		for _, c := range w.snap.State.AllChecks() {
			w.judge(policy.Up, c.ID)
		}
		w.pass(100)
		test(w)
	})
}

// judge gives one check a verdict, and marks it as having passed before over IPv4 and IPv6.
func (w *world) judge(status policy.Status, check string) {
	w.edit(func(s *policy.State) {
		s.Verdicts.Set(check, policy.Verdict{
			Check: check, Status: status, Since: s.Clock, Ramp: 100, PassedIPv4: true, PassedIPv6: true,
		})
	})
}

func TestDeadAddressIsAFailedServer(t *testing.T) {
	for _, c := range []struct {
		endpoint, address  string
		incidents, reports int
		cost               float64
	}{
		{"a/x", "192.0.2.13", 1, 1, detection + 11},
		{"a/x", "2001:db8::1", 1, 0, detection + 45}, // the only IPv6 address stays in the answers
		{"b/x", "192.0.2.22", 0, 0, 0},
	} {
		simulateAddresses(t, func(w *world) {
			w.judge(policy.Down, c.endpoint+"@m#"+c.address)
			w.pass(45)
			w.judge(policy.Up, c.endpoint+"@m#"+c.address)
			w.pass(20)

			w.wantIncidents(unfiltered, c.incidents, "Server x ("+c.address+") went down", "lasted 45s")
			w.wantCost(0, c.cost)
			w.wantReports(c.reports)
			w.wantReports(0)
		})
	}
}

func TestDeadAddressOnAnIsland(t *testing.T) {
	simulateAddresses(t, func(w *world) {
		w.cutOff["ns1"] = true
		w.pass(20)
		w.island = map[string]bool{"a/x@m#192.0.2.13": true}
		w.publish(w.snap.State)
		w.pass(30)

		w.wantIncidents(unfiltered, 1)
		w.wantCost(0, detection+11)

		got := w.newest().Servers
		if len(got) != 1 || got[0].Endpoint != "endpoint/a/x" || got[0].Address != "192.0.2.13" {
			w.Errorf("got the servers %+v, want 192.0.2.13 of endpoint/a/x", got)
		}
	})
}

func TestReportOfFlappingAddressWaits(t *testing.T) {
	const check = "a/x@m#192.0.2.13"

	simulateAddresses(t, func(w *world) {
		w.judge(policy.Down, check)
		w.pass(45)
		w.judge(policy.Up, check)
		w.edit(func(s *policy.State) {
			text := strings.Replace(document, "{port: 80}", "{port: 80}, maxFailureRate: 20%", 1)
			m, _ := stateOf(t, text).Monitors.Get("m")
			s.Monitors.Set("m", m)

			v, _ := s.Verdicts.Get(check)
			v.Penalty = units.Duration(time.Minute)
			s.Verdicts.Set(check, v)
		})

		w.pass(20)
		w.wantReports(0)
		w.pass(1800)
		w.wantReports(1)
	})
}

// failInTurn lets each check fail and recover. Each failure begins within relapseWindow of the previous recovery.
func (w *world) failInTurn(checks ...string) {
	for _, check := range checks {
		w.judge(policy.Down, check)
		w.pass(45)
		w.judge(policy.Up, check)
		w.pass(20)
	}
}

func TestAddressRelapsesAfterItsEndpoint(t *testing.T) {
	simulateAddresses(t, func(w *world) {
		w.failInTurn("a/x@m", "a/x@m#192.0.2.13")
		w.wantIncidents(unfiltered, 1)
	})
}

func TestAddressRelapsesAfterItsService(t *testing.T) {
	simulateAddresses(t, func(w *world) {
		w.edit(func(s *policy.State) {
			pool, _ := s.Pools.Get("a")
			text := strings.Replace(document, "name: a,", "name: a, minAvailable: 2,", 1)
			strict, _ := stateOf(t, text).Pools.Get("a")
			pool.Spec.MinAvailable = strict.Spec.MinAvailable
			pool.Rev++
			s.Pools.Set("a", pool)
		})

		w.failInTurn("a/z@m", "a/x@m#192.0.2.13")
		w.wantIncidents(unfiltered, 1)
	})
}
