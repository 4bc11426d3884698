package notify

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

// halfBreak makes some pools up, and unreliable.
func (s *shift) halfBreak(pools ...string) {
	s.change(func(state *policy.State) {
		for _, pool := range pools {
			f := &policy.FailureVerdict{State: policy.StateUnreliable, Pool: true, Settled: true, Rate: 48, Began: state.Clock}
			state.Verdicts.Set(pool+"/a@m", policy.Verdict{Check: pool + "/a@m", Status: policy.Up, Since: state.Clock, Ramp: 100, Failures: f})
		}
	})
}

func TestPageIsUpdatedWhenClientsReturnToABrokenRegion(t *testing.T) {
	for _, election := range []bool{false, true} {
		s := newShift(t, 2, onlyCritical)
		s.set(policy.Down, "us", 0, 2)
		s.wait(20, "+region/us")
		s.says("region/us", "Clients went to eu")

		s.halfBreak("us0", "us1")
		if election {
			s.elect(s.sender.pager.Records(nil))
		}
		s.wait(9, "~region/us")
		s.says("region/us", "is unreliable", "Some clients of app0.example.com, app1.example.com get failing servers")
		if text := s.open["region/us"]; strings.Contains(text, "went to") {
			t.Errorf("got the page %q, want no word of a failover", text)
		}

		s.elect(s.sender.pager.Records(nil))
		s.wait(100)
	}
}

func TestPageIsNotUpdatedWhileClientsStayAway(t *testing.T) {
	s := newShift(t, 1, onlyCritical)
	s.change(func(state *policy.State) {
		o, _ := state.Monitors.Get("m")
		o.Spec.MaxFailureRate = new(units.Percent(20))
		state.Monitors.Set("m", o)

		reliable := &policy.FailureVerdict{State: policy.StateReliable, Settled: true, Ramp: 100}
		state.Verdicts.Set("eu0/a@m", policy.Verdict{Check: "eu0/a@m", Status: policy.Up, Ramp: 100, Failures: reliable})
	})

	s.set(policy.Down, "us", 0, 1)
	s.wait(20, "+region/us")
	s.halfBreak("us0")
	s.wait(100)
}

func TestPageFollowsItsClients(t *testing.T) {
	s := newShift(t, 2, onlyCritical)
	s.set(policy.Down, "us", 0, 1)
	s.wait(100, "+pool/us0")

	s.halfBreak("ap0") // which has none of them
	s.wait(100, "+pool/ap0")
	s.halfBreak("eu0")
	s.wait(9, "+pool/eu0", "~pool/us0")
	s.says("pool/us0", "Clients went to eu", "Some clients of app0.example.com get failing servers")
}

func TestPageOfARegionLearnsOfAnOutage(t *testing.T) {
	s := newShift(t, 2, notification.Route{Events: []string{"region"}})
	s.set(policy.Down, "us", 0, 2)
	s.wait(20, "+region/us")

	s.set(policy.Down, "eu ap", 1, 2)
	s.wait(100, "~region/us")
	s.says("region/us", "Some clients of app1.example.com get failing servers")
}

func TestTeamHearsOnlyOfItsOwnHarm(t *testing.T) {
	s := newShift(t, 2, notification.Route{Services: []dnszone.Name{dnszone.MustName(app(0))}})
	s.set(policy.Down, "us", 0, 2)
	s.wait(20, "+region/us")

	s.set(policy.Down, "eu ap", 1, 2)
	s.wait(100)
}

func TestPagesTellOfASpread(t *testing.T) {
	s := newShift(t, 1, onlyCritical)
	s.change(func(state *policy.State) {
		o, _ := state.Services.Get(app(0))
		o.Spec.Steer = policy.Steering{Weighted: o.Spec.Steer.Failover}
		state.Services.Set(app(0), o)
	})
	s.set(policy.Down, "us", 0, 1)
	s.wait(20, "+region/us")

	spread := func(others policy.Status) {
		s.change(func(state *policy.State) {
			for check, status := range map[string]policy.Status{"us0/a@m": policy.Down, "eu0/a@m": others, "ap0/a@m": others} {
				state.Verdicts.Set(check, policy.Verdict{Check: check, Status: status, Ramp: 100, PenaltyAt: 1, Relapse: &policy.Relapse{Spread: 1}})
			}
		})
	}

	spread(policy.Up)
	s.wait(9, "~region/us")
	s.says("region/us", "Some clients of app0.example.com get failing servers")

	for range 2 {
		s.n.ObserveProblems(Problems{Findings: s.n.evaluated.assessment.Detected()}, s.now())
		s.pass(5)
	}
	s.says("cascade/service/app0.example.com", "service app0.example.com looks overloaded")

	spread(policy.Down)
	s.wait(1, "+service/app0.example.com")
}
