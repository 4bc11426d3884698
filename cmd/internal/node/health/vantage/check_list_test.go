package vantage

import (
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

func TestCheckCacheFollowsServices(t *testing.T) {
	var c CheckCache
	s := nodetest.State(1)
	for _, step := range []struct {
		what, pool string
		ttl        policy.TTL
		kept       bool
	}{
		{"a new service", "web", policy.TTL{Min: 30, Max: 30}, false},
		{"another fixed TTL", "web", policy.TTL{Min: 60, Max: 60}, true},
		{"a range of TTLs", "web", policy.TTL{Min: 5, Max: 60}, false},
		{"another pool", "other", policy.TTL{Min: 5, Max: 60}, false},
	} {
		before := c.Get(s)
		s = s.Clone()
		spec := policy.Service{Name: dnszone.MustName("a.example.com"), TTL: &step.ttl, Steer: policy.Steering{Pool: step.pool}}
		s.Services.Set(spec.ID(), policy.Object[policy.Service]{Spec: spec})
		if kept := c.Get(s) == before; kept != step.kept {
			t.Errorf("%s: the list was kept: %v, want %v", step.what, kept, step.kept)
		}
	}
}

func TestCheckCache(t *testing.T) {
	var c CheckCache
	s := nodetest.State(1)
	first := c.Get(s).Checks
	if len(first) != 3 {
		t.Fatalf("%d checks", len(first))
	}

	next := nodetest.AtIndex(s, 11)
	p, _ := next.Pools.Get("web")
	p.Spec.Endpoints = p.Spec.Endpoints[:1]
	next.Pools.Set("web", p)
	if len(c.Get(next).Checks) != 1 {
		t.Error("the list is of an old configuration")
	}

	back := s.Clone() // a recovered cluster may reach the same revision with other content
	back.Epoch, back.ConfigRevision = 1, next.ConfigRevision
	if len(c.Get(back).Checks) != 3 {
		t.Error("the list is of an old epoch")
	}
}

// An absent agent keeps its checks, so that it has opinions when it returns.
func TestAbsentAgentKeepsItsChecks(t *testing.T) {
	s := nodetest.State(2)
	s.Members.Set("a1", policy.Member{ID: "a1", Node: "a1", Agent: true, Absent: true})
	list := NewCheckList(s)
	if n := len(list.ChecksOf("a1")); n != 3 {
		t.Errorf("%d checks of 3", n)
	}

	opinions := []health.VantageReport{nodetest.Opinions(s, "m1", policy.Up, policy.Up, policy.Up), nodetest.Opinions(s, "m2", policy.Up, policy.Up, policy.Up)}
	if n := health.FailureTolerance(list.Checks, opinions, list.Rule(true)); n != 0 {
		t.Errorf("%d vantages of two may go", n)
	}
}

// No vantage probes a signal, and opinions of the other checks still land in the right positions.
func TestSignalIsNotProbed(t *testing.T) {
	s := nodetest.StateWithSignal(2)
	list := NewCheckList(s)
	mine := list.ChecksOf("m1")
	if len(mine) != 3 || len(list.Checks) != 6 {
		t.Fatalf("%d of %d checks are to be probed", len(mine), len(list.Checks))
	}

	var r policy.Report
	for _, c := range mine {
		if c.Monitor.Signal != nil {
			t.Errorf("%s is to be probed", c.ID)
		}
		r.Opinions = append(r.Opinions, policy.Opinion{Key: c.Key, Status: policy.Down})
	}

	for i, o := range list.align(r.Opinions) {
		if probed := list.Checks[i].Monitor.Signal == nil; probed != (o.Status == policy.Down) {
			t.Errorf("%s has the opinion %+v", list.Checks[i].ID, o)
		}
	}
}

func TestForbiddenProbesAreReportedUntilThereIsAVerdict(t *testing.T) {
	s := nodetest.State(1)
	list := NewCheckList(s)
	check := list.Checks[0]
	for status, warned := range map[policy.Status]bool{policy.Unknown: true, policy.Up: false} {
		s.Verdicts.Set(check.ID, policy.Verdict{Check: check.ID, Status: status})
		var a policy.Alarms
		AddUnprobedWarning(&a, s, list, []policy.Opinion{{Key: check.Key, Cause: monitor.CauseNotSent}})
		if got := len(a.Warnings) > 0; got != warned {
			t.Errorf("verdict %v: warned is %v, want %v", status, got, warned)
		}
	}
}

func TestCheckCacheFollowsTheLevel(t *testing.T) {
	var c CheckCache
	s := nodetest.State(1)
	for _, level := range []int{feature.SafeDefaults - 1, feature.SafeDefaults} {
		s = s.Clone()
		s.Feature = level
		if got, want := c.Get(s).Checks[0].Monitor.Confirm > 0, level == feature.SafeDefaults; got != want {
			t.Errorf("at level %d, failures are confirmed: %v, want %v", level, got, want)
		}
	}
}
