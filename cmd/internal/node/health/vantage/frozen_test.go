package vantage

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

func TestFrozenVerdictIsCritical(t *testing.T) {
	s := policy.NewState()
	s.Verdicts.Set("web/a@m", policy.Verdict{Status: policy.Up})
	opinions := map[rune]policy.Opinion{'U': {Status: policy.Up}, 'X': {Cause: monitor.CauseNotSent}}

	for votes, want := range map[string]int{"UUU": 0, "UUX": 0, "---": 0, "UXX": 1, "XXX": 1} {
		var reports []health.VantageReport
		for _, vote := range votes {
			reports = append(reports, health.VantageReport{Opinions: []policy.Opinion{opinions[vote]}})
		}

		var v Vantage
		v.frozen.update(s, &CheckList{Checks: []policy.Check{{ID: "web/a@m"}}}, reports, true, time.Now())

		var a policy.Alarms
		v.AddFrozenAlarm(&a)
		if len(a.Critical) != want {
			t.Errorf("%s: got the alarms %q, want %d", votes, a.Critical, want)
		}
	}
}

func TestUnprobedAddressIsFrozenWithoutAnAlarm(t *testing.T) {
	const id = "web/a@m#2001:db8::1"
	list := &CheckList{Checks: []policy.Check{{ID: id, Revision: 1}}}
	reports := []health.VantageReport{{Opinions: []policy.Opinion{{Cause: monitor.CauseNotSent}}}}

	for _, passed := range []bool{false, true} {
		s := policy.NewState()
		s.Verdicts.Set("web/a@m", policy.Verdict{Status: policy.Up, PassedIPv6: passed})

		var v Vantage
		frozen := v.frozen.update(s, list, reports, true, time.Now())

		var a policy.Alarms
		v.AddFrozenAlarm(&a)
		if frozen[id] != passed || len(a.Critical) > 0 {
			t.Errorf("passed before: %v; got %v and the alarms %q", passed, frozen, a.Critical)
		}
	}
}

func TestOnlyALastingStallFreezesVerdicts(t *testing.T) {
	s := policy.NewState()
	list := &CheckList{
		Checks: []policy.Check{
			{ID: "web/a@strict", Endpoint: "a", Monitor: monitor.Monitor{Quorum: monitor.Quorum{Regions: 3}}},
			{ID: "web/b@m", Endpoint: "b"},
		},
	}
	for _, check := range list.Checks {
		s.Verdicts.Set(check.ID, policy.Verdict{Status: policy.Up})
	}

	var reports []health.VantageReport
	for _, id := range []string{"1", "2", "3"} {
		list.Vantages = append(list.Vantages, health.Vantage{ID: id, Region: id, Node: true})
		reports = append(reports, health.VantageReport{Vantage: id})
	}

	var v Vantage
	now := time.Now()
	for _, step := range []struct {
		name              string
		seconds, nodes    int
		hasLeader, frozen bool
	}{
		{"a node restarts", 20, 2, true, false},
		{"it is back", 1, 3, true, false},
		{"this node is cut off", 60, 1, false, false},
		{"a node is lost", 30, 2, true, false},
		{"it stays away", 5, 2, true, true},
		{"an election", 5, 2, false, true},
		{"a new leader", 5, 2, true, true},
		{"the node returns", 1, 3, true, false},
	} {
		for range step.seconds {
			now = now.Add(time.Second)
			if got := v.frozen.update(s, list, reports[:step.nodes], step.hasLeader, now); got["a"] != step.frozen || got["b"] {
				t.Fatalf("%s: frozen are %v, want a: %v, and never b", step.name, got, step.frozen)
			}
		}

		var a policy.Alarms
		v.AddFrozenAlarm(&a)
		if len(a.Critical) > 0 {
			t.Errorf("%s: a stall has its own alarm, but also raises %q", step.name, a.Critical)
		}
	}
}
