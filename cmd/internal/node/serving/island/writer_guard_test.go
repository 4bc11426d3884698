package island

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/freshness"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

func TestWriterGuard(t *testing.T) {
	s := nodetest.State(3)
	s.Monitors.Set("tcp", policy.Object[monitor.Monitor]{Rev: 1, Spec: monitor.Monitor{Name: "tcp", Redis: &monitor.RedisCheck{Role: monitor.RoleObserve}}})
	s.Primaries.Set("web", policy.Primary{Endpoint: "a", Decided: true, Term: 1, Cluster: 9})
	named := func(term uint64) policy.Opinion {
		return policy.Opinion{Status: policy.Up, Standing: policy.ReplicationStatus{Role: monitor.RolePrimary, Decided: true, Term: term, Cluster: 9}}
	}

	var (
		claims  = policy.Opinion{Status: policy.Up, Standing: policy.ReplicationStatus{Role: monitor.RolePrimary}}
		replica = policy.Opinion{Status: policy.Up, Standing: policy.ReplicationStatus{Role: monitor.RoleReplica}}
		lost    = policy.Opinion{Cause: monitor.CauseTimeout}
		none    policy.Opinion
	)

	type moment struct {
		after, leaderless time.Duration
		a, b              policy.Opinion
		want              steer.Writers
	}

	follows, unconfirmed := steer.Writers{Primary: "b"}, steer.Writers{Unconfirmed: true}
	for name, moments := range map[string][]moment{
		"the manager confirms":  {{0, grace, named(1), replica, steer.Writers{}}},
		"it names another":      {{0, time.Second, claims, named(2), follows}},
		"it is silent":          {{0, grace - 1, claims, lost, steer.Writers{}}, {0, grace, claims, lost, unconfirmed}},
		"not probed yet":        {{0, grace, none, replica, steer.Writers{}}},
		"the new one is kept":   {{0, grace, claims, named(2), follows}, {0, grace, named(1), lost, steer.Writers{Primary: "b", Unconfirmed: true}}},
		"a promotion fails":     {{0, grace, claims, named(2), follows}, {0, grace, named(1), replica, steer.Writers{}}},
		"back, but behind":      {{0, grace, claims, named(2), follows}, {time.Minute, 0, claims, lost, follows}},
		"back, with two claims": {{0, grace, claims, lost, unconfirmed}, {time.Second, 0, claims, claims, unconfirmed}, {0, 0, claims, replica, steer.Writers{}}},
		"the leader misses it":  {{0, 0, claims, named(2), steer.Writers{}}, {LeaderReturnGrace, 0, claims, named(2), follows}},
	} {
		g := &newLocalView(grace).writers
		list := vantage.NewCheckList(s)
		now := time.Now()

		for i, m := range moments {
			now = now.Add(m.after)
			reports := []health.VantageReport{{Vantage: "m1", Opinions: []policy.Opinion{m.a, m.b, lost}}}
			lag := freshness.Lag{For: m.leaderless, Leaderless: m.leaderless}
			g.step(&inputs{state: s, list: list, reports: reports, self: "m1", lag: lag, now: now, clock: 1})

			var alarms policy.Alarms
			AddWriterAlarms(&alarms, s, g.byPool)
			got := g.byPool["web"]
			if got.Primary != m.want.Primary || got.Unconfirmed != m.want.Unconfirmed || (len(alarms.Critical) > 0) != m.want.Unconfirmed {
				t.Errorf("%s, step %d: %+v with alarms %q, want %+v", name, i+1, got, alarms.Critical, m.want)
			}
		}
	}
}

func TestWritersOnLaggingNode(t *testing.T) {
	s := nodetest.State(3)
	s.Monitors.Set("tcp", policy.Object[monitor.Monitor]{Rev: 1, Spec: monitor.Monitor{Name: "tcp", Redis: &monitor.RedisCheck{Role: monitor.RoleObserve}}})
	s.Primaries.Set("web", policy.Primary{Endpoint: "a"})
	primary := policy.Opinion{Status: policy.Up, Standing: policy.ReplicationStatus{Role: monitor.RolePrimary}}
	replica := policy.Opinion{Status: policy.Up, Standing: policy.ReplicationStatus{Role: monitor.RoleReplica}}

	for name, c := range map[string]struct {
		a, b        policy.Opinion
		unconfirmed bool
	}{
		"its primary is the only one": {primary, replica, false},
		"there are two":               {primary, primary, true},
		"there is another":            {replica, primary, true},
	} {
		g := &newLocalView(grace).writers
		reports := []health.VantageReport{{Vantage: "m1", Opinions: []policy.Opinion{c.a, c.b, replica}}}
		g.step(&inputs{state: s, list: vantage.NewCheckList(s), reports: reports, self: "m1", lag: freshness.Lag{For: grace}, now: time.Now(), clock: 1})
		if got := g.byPool["web"].Unconfirmed; got != c.unconfirmed {
			t.Errorf("%s: unconfirmed is %v, want %v", name, got, c.unconfirmed)
		}
	}
}
