package leader

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// drainedPrimary returns a state with a pool whose primary a is drained, and whose replica b can take over.
func drainedPrimary() *policy.State {
	s := policy.NewState()
	s.Feature = feature.Roles
	s.Monitors.Set("db", policy.Object[monitor.Monitor]{Spec: monitor.Monitor{Name: "db", Postgres: &monitor.DatabaseCheck{User: "u", Role: monitor.RoleObserve}}})
	s.Pools.Set("db", policy.Object[policy.Pool]{Spec: policy.Pool{
		Name: "db", Monitor: "db", Endpoints: []policy.Endpoint{{Name: "a"}, {Name: "b"}}, OnDrain: policy.DrainSwitchover,
		Switchover: &policy.Switchover{Webhook: &policy.DrillWebhook{URL: "https://ops.example.com/promote"}},
	}})

	for endpoint, role := range map[string]string{"a": monitor.RolePrimary, "b": monitor.RoleReplica} {
		check := "db/" + endpoint + "@db"
		s.Verdicts.Set(check, policy.Verdict{Check: check, Status: policy.Up, Standing: &policy.ReplicationStatus{Role: role}})
	}

	s.Primaries.Set("db", policy.Primary{Endpoint: "a"})
	s.Controls.Set("c1", policy.Control{ID: "c1", Target: "endpoint/db/a", Action: policy.Drain, Phase: policy.InForce})
	return s
}

// The proposal that starts a switchover may time out and still commit. The leader then makes the call exactly once, and
// later leaders make none.
func TestSwitchoverIsAskedForOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := nodetest.NewFakeLog(t, drainedPrimary())
		term := &Term{Actor: "node/ns1", State: l.Latest, Clock: l.StateClock, Log: nodetest.DiscardLog()}
		term.Propose = func(ctx context.Context, c change.Change) (policy.Outcome, error) {
			out, err := l.Apply(ctx, c)
			if err == nil {
				err = errors.New("outcome unknown")
			}
			return out, err
		}

		var calls []string
		for range 2 { // leaders
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
			RunHandovers(ctx, term, func(_ context.Context, _ *policy.State, _ *policy.Pool, h policy.Handover) error {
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

// The reasons against ineligible endpoints do not mention the eligible ones.
func TestSuccessors(t *testing.T) {
	s := policy.NewState()
	s.Monitors.Set("db", policy.Object[monitor.Monitor]{Rev: 1, Spec: monitor.Monitor{Name: "db", HTTP: &monitor.HTTPCheck{Roles: &monitor.HTTPRoles{Primary: "/primary", Replica: "/replica"}}}})
	pool := policy.Pool{Name: "db", Monitor: "db", Endpoints: []policy.Endpoint{{Name: "a"}, {Name: "b"}, {Name: "c"}, {Name: "d"}}}
	s.Pools.Set("db", policy.Object[policy.Pool]{Rev: 1, Spec: pool})
	s.Primaries.Set("db", policy.Primary{Endpoint: "a"})

	for i := range pool.Endpoints {
		e := &pool.Endpoints[i]
		s.Verdicts.Set(policy.CheckID(&pool, e, "db"), policy.Verdict{Status: policy.Up, Standing: &policy.ReplicationStatus{Role: monitor.RoleReplica, Lagging: e.Name == "d"}})
	}

	names, why := successors(s, &pool, nil)
	if got := strings.Join(names, ",") + ": " + strings.Join(why, ","); got != "b,c: d lags behind" {
		t.Errorf("successors() = %q, want b and c, and that d lags behind", got)
	}
}
