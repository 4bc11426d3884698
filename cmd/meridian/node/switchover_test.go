package node

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
)

// drainedPrimary returns a state with a pool whose primary a is drained, and whose replica b can take over.
func drainedPrimary() *policy.State {
	s := policy.NewState()
	s.Feature = policy.FeatureRoles
	s.Monitors.Set("db", policy.Object[policy.Monitor]{Spec: policy.Monitor{Name: "db", Postgres: &policy.DatabaseCheck{User: "u", Role: policy.RoleObserve}}})
	s.Pools.Set("db", policy.Object[policy.Pool]{Spec: policy.Pool{
		Name: "db", Monitor: "db", Endpoints: []policy.Endpoint{{Name: "a"}, {Name: "b"}}, OnDrain: policy.DrainSwitchover,
		Switchover: &policy.Switchover{Webhook: &policy.DrillWebhook{URL: "https://ops.example.com/promote"}},
	}})
	for endpoint, role := range map[string]string{"a": policy.RolePrimary, "b": policy.RoleReplica} {
		check := "db/" + endpoint + "@db"
		s.Verdicts.Set(check, policy.Verdict{Check: check, Status: policy.Up, Standing: &policy.Standing{Role: role}})
	}
	s.Primaries.Set("db", policy.Primary{Endpoint: "a"})
	s.Controls.Set("c1", policy.Control{ID: "c1", Target: "endpoint/db/a", Action: policy.Drain, Phase: policy.InForce})
	return s
}

// The proposal that starts a switchover may time out and still commit. The leader then makes the call exactly once, and
// later leaders make none.
func TestSwitchoverIsAskedForOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newFakeLog(t, drainedPrimary())
		term := &leaderTerm{actor: "node/ns1", state: l.latest, clock: l.stateClock, log: discardLog()}
		term.propose = func(ctx context.Context, c change.Change) (policy.Outcome, error) {
			out, err := l.apply(ctx, c)
			if err == nil {
				err = errors.New("outcome unknown")
			}
			return out, err
		}
		var calls []string
		for range 2 { // leaders
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
			runHandovers(ctx, term, func(_ context.Context, _ *policy.State, _ *policy.Pool, h policy.Handover) error {
				calls = append(calls, h.From+" to "+h.To)
				return nil
			})
			cancel()
		}
		if got := strings.Join(calls, ", "); got != "a to b" {
			t.Errorf("switchovers asked for: %q, want one from a to b", got)
		}
	})
}

func TestEventsOfPrimaries(t *testing.T) {
	const (
		stop = "Stop b: DNS cannot fence a server, and clients may still be connected"
		find = "Nothing shows which is right. Find the server with the latest writes and stop the rest: DNS cannot fence them"
		keep = "Keep b running, as no other server takes writes. It gets the writers once the cluster manager names it, or you remove a from the pool"
	)
	both := []string{"a", "b"}
	for want, is := range map[string]policy.Primary{
		"pool db: a and b claim to be the primary; writes go to a. " + stop:           {Endpoint: "a", Settled: policy.ByManager, Rivals: both[1:], Alarmed: true},
		"pool db: a and b claim to be the primary; writes go to one of them. " + find: {Lost: 1, Rivals: both, Alarmed: true},
		"pool db: b claims to be the primary; writes go to a. " + keep:                {Endpoint: "a", Lost: 1, Rivals: both[1:], Alarmed: true},
		"pool db: there is no primary; writes still go to a":                          {Endpoint: "a", Lost: 2},
		"pool db: there is no primary; the last one is no longer in the pool":         {Before: "a", Lost: 2},
	} {
		old, next := policy.NewState(), policy.NewState()
		old.Primaries.Set("db", policy.Primary{Endpoint: is.Endpoint, Lost: is.Lost % 2})
		next.Primaries.Set("db", is)
		e := newEventLog("ns1")
		e.emitPrimaries(old, next)
		if list, _ := e.since(0); len(list) != 1 || list[0].Text != want {
			t.Errorf("told: %+v, want %q", list, want)
		}
	}
}
