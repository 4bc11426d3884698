package node

import (
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/policy/steer"
)

// servedBy returns the endpoints of the pool web that a node with the view v serves, such as "ab".
func servedBy(t *testing.T, s *policy.State, v *localView) string {
	t.Helper()
	snap, err := snapshot.Compile(nil, s, v.local)
	if err != nil {
		t.Fatal(err)
	}
	served := map[string]bool{}
	snap.Services.At(0).Handed(func(e string, _ uint32) { served[strings.TrimPrefix(e, "endpoint/web/")] = true })
	return strings.ReplaceAll(sortedKeys(served), " ", "")
}

func TestLeaderlessNodePrefersItsOwnProbes(t *testing.T) {
	state := func(a, b, c policy.Status) *policy.State {
		return withVerdicts(newTestState(3), map[string]policy.Status{"web/a@tcp": a, "web/b@tcp": b, "web/c@tcp": c})
	}
	s := state(up, up, up)
	for name, c := range map[string]struct {
		state  *policy.State
		voices []health.Heard
		want   string
	}{
		"what was down passes":   {state(up, down, up), []health.Heard{opinionsOf(s, "m1", down, up, down)}, "b"},
		"but is only a fallback": {state(up, down, up), []health.Heard{opinionsOf(s, "m1", up, up, down)}, "a"},
		"a tie":                  {s, []health.Heard{opinionsOf(s, "m1", down, up, down), opinionsOf(s, "m2", up, up, up)}, "b"},
		"outvoted":               {s, []health.Heard{opinionsOf(s, "m1", down, up, down), opinionsOf(s, "m2", up, down, down), opinionsOf(s, "m3", up, down, down)}, "b"},
		"only others reach one":  {s, []health.Heard{opinionsOf(s, "m1", down, down, down), opinionsOf(s, "m2", down, down, up)}, "c"},
	} {
		v := newLocalView(grace)
		v.step(c.state, newCheckList(c.state), "m1", c.voices, grace, false, time.Now())
		if got := servedBy(t, c.state, v); got != c.want {
			t.Errorf("%s: it serves %q, want %q", name, got, c.want)
		}
	}
}

// A node was cut off with a, which then died. The leader knows, and the node's removals of b and c must not leave only a.
func TestReturningNodeAvoidsItsDeadRegion(t *testing.T) {
	s := withVerdicts(newTestState(3), map[string]policy.Status{"web/a@tcp": up, "web/b@tcp": up, "web/c@tcp": up})
	v, now := newLocalView(grace), time.Now()
	v.step(s, newCheckList(s), "m1", []health.Heard{opinionsOf(s, "m1", up, down, down)}, grace, false, now)
	s = withVerdicts(atIndex(s, 11), map[string]policy.Status{"web/a@tcp": down})
	other := opinionsOf(s, "m2", down, up, up)
	v.step(s, newCheckList(s), "m1", []health.Heard{opinionsOf(s, "m1", down, down, down), other}, 0, false, now)
	if got := servedBy(t, s, v); got != "bc" {
		t.Errorf("before its own probes pass, it serves %q", got)
	}
	v.step(s, newCheckList(s), "m1", []health.Heard{opinionsOf(s, "m1", down, up, down), other}, 0, false, now)
	if got := sortedKeys(v.local.Down); got != "web/c@tcp" {
		t.Errorf("after b has passed, it removes %q", got)
	}
}

func TestWriterGuard(t *testing.T) {
	s := newTestState(3)
	s.Monitors.Set("tcp", policy.Object[policy.Monitor]{Rev: 1, Spec: policy.Monitor{Name: "tcp", Redis: &policy.RedisCheck{Role: policy.RoleObserve}}})
	s.Primaries.Set("web", policy.Primary{Endpoint: "a", Decided: true, Term: 1, Cluster: 9})
	named := func(term uint64) policy.Opinion {
		return policy.Opinion{Status: up, Standing: policy.Standing{Role: policy.RolePrimary, Decided: true, Term: term, Cluster: 9}}
	}
	var (
		claims  = policy.Opinion{Status: up, Standing: policy.Standing{Role: policy.RolePrimary}}
		replica = policy.Opinion{Status: up, Standing: policy.Standing{Role: policy.RoleReplica}}
		lost    = policy.Opinion{Cause: policy.CauseTimeout}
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
		"the leader misses it":  {{0, 0, claims, named(2), steer.Writers{}}, {leaderReturnGrace, 0, claims, named(2), follows}},
	} {
		g, list, now := writerGuard{grace: grace, self: "m1"}, newCheckList(s), time.Now()
		for i, m := range moments {
			now = now.Add(m.after)
			g.step(s, list, []health.Heard{{Vantage: "m1", Opinions: []policy.Opinion{m.a, m.b, lost}}}, m.leaderless, now)
			var amiss policy.Amiss
			addWriterAlarms(&amiss, s, g.byPool)
			if g.byPool["web"] != m.want || (len(amiss.Critical) > 0) != m.want.Unconfirmed {
				t.Errorf("%s, step %d: %+v with alarms %q, want %+v", name, i+1, g.byPool["web"], amiss.Critical, m.want)
			}
		}
	}
}
