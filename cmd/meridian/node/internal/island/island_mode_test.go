package island

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/nodetest"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/vantage"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
)

const (
	grace = 10 * time.Second
)

// sortedKeys joins the sorted keys of m with spaces.
func sortedKeys(m map[string]bool) string {
	return strings.Join(slices.Sorted(maps.Keys(m)), " ")
}

func TestIsland(t *testing.T) {
	allUp := map[string]policy.Status{"web/a@tcp": policy.Up, "web/b@tcp": policy.Up, "web/c@tcp": policy.Up}
	stale := func(h health.VantageReport) health.VantageReport {
		h.Age = health.DefaultFreshFor + 1
		return h
	}
	abstains := func(h health.VantageReport) health.VantageReport {
		h.Abstaining = true
		return h
	}
	s := nodetest.WithVerdicts(nodetest.State(3), allUp)
	for name, c := range map[string]struct {
		verdicts   map[string]policy.Status
		voices     []health.VantageReport
		leaderless time.Duration
		blind      bool
		want       string
	}{
		"with a leader nothing":   {allUp, []health.VantageReport{nodetest.Opinions(s, "m1", policy.Down, policy.Up, policy.Up)}, 0, false, ""},
		"within the grace time":   {allUp, []health.VantageReport{nodetest.Opinions(s, "m1", policy.Down, policy.Up, policy.Up)}, grace - 1, false, ""},
		"quite alone":             {allUp, []health.VantageReport{nodetest.Opinions(s, "m1", policy.Down, policy.Up, policy.Up)}, grace, false, "web/a@tcp"},
		"blind":                   {allUp, []health.VantageReport{nodetest.Opinions(s, "m1", policy.Down, policy.Down, policy.Down)}, grace, true, ""},
		"two reports, both agree": {allUp, []health.VantageReport{nodetest.Opinions(s, "m1", policy.Down, policy.Up, policy.Up), nodetest.Opinions(s, "m2", policy.Down, policy.Up, policy.Up)}, grace, false, "web/a@tcp"},
		"two reports, one agrees": {allUp, []health.VantageReport{nodetest.Opinions(s, "m1", policy.Down, policy.Up, policy.Up), nodetest.Opinions(s, "m2", policy.Up, policy.Up, policy.Up)}, grace, false, ""},
		"a stale one does not count against": {allUp,
			[]health.VantageReport{nodetest.Opinions(s, "m1", policy.Down, policy.Up, policy.Up), stale(nodetest.Opinions(s, "m2", policy.Up, policy.Up, policy.Up)), stale(nodetest.Opinions(s, "m3", policy.Up, policy.Up, policy.Up))}, grace, false, "web/a@tcp"},
		"an abstaining one counts as silent": {allUp,
			[]health.VantageReport{nodetest.Opinions(s, "m1", policy.Down, policy.Up, policy.Up), abstains(nodetest.Opinions(s, "m2", policy.Up, policy.Up, policy.Up))}, grace, false, ""},
		"two of three agree": {allUp,
			[]health.VantageReport{nodetest.Opinions(s, "m1", policy.Down, policy.Up, policy.Up), nodetest.Opinions(s, "m2", policy.Down, policy.Up, policy.Up), nodetest.Opinions(s, "m3", policy.Up, policy.Up, policy.Up)}, grace, false, "web/a@tcp"},
		"who is no member has no vote": {allUp,
			[]health.VantageReport{nodetest.Opinions(s, "m1", policy.Up, policy.Up, policy.Up), nodetest.Opinions(s, "x1", policy.Down, policy.Up, policy.Up), nodetest.Opinions(s, "x2", policy.Down, policy.Up, policy.Up)}, grace, false, ""},
		"no reports": {allUp, nil, grace, false, ""},
		"it never brings back": {map[string]policy.Status{"web/a@tcp": policy.Down, "web/b@tcp": policy.Up, "web/c@tcp": policy.Up},
			[]health.VantageReport{nodetest.Opinions(s, "m1", policy.Up, policy.Down, policy.Up)}, time.Hour, false, "web/b@tcp"},
		"what was never judged goes too": {nil, []health.VantageReport{nodetest.Opinions(s, "m1", policy.Down, policy.Up, policy.Unknown)}, grace, false, "web/a@tcp"},
	} {
		t.Run(name, func(t *testing.T) {
			s := nodetest.WithVerdicts(nodetest.State(3), c.verdicts)
			hash := s.Hash()
			i := island{grace: grace}

			down, changed := i.step(s, vantage.NewCheckList(s), c.voices, c.leaderless, c.blind, time.Now())
			if sortedKeys(down) != c.want || changed != (c.want != "") {
				t.Errorf("leaves out %q (changed: %v), want %q", sortedKeys(down), changed, c.want)
			}
			if s.Hash() != hash {
				t.Error("the replicated state has changed")
			}
			if again, changed := i.step(s, vantage.NewCheckList(s), c.voices, c.leaderless, c.blind, time.Now()); changed || sortedKeys(again) != c.want {
				t.Errorf("repeating the evaluation gives %q (changed: %v)", sortedKeys(again), changed)
			}
		})
	}
}

// islandStep is the input and expected result of one island update.
type islandStep struct {
	after      time.Duration // since the previous step
	state      *policy.State
	voices     []health.VantageReport
	leaderless time.Duration
	blind      bool
	want       string
	changed    bool
}

func runIsland(t *testing.T, i *island, count []islandStep) {
	t.Helper()
	now := time.Unix(1_700_000_000, 0)
	for n, l := range count {
		now = now.Add(l.after)
		down, changed := i.step(l.state, vantage.NewCheckList(l.state), l.voices, l.leaderless, l.blind, now)
		if sortedKeys(down) != l.want || changed != l.changed {
			t.Fatalf("step %d leaves out %q (changed: %v), want %q (changed: %v)", n+1, sortedKeys(down), changed, l.want, l.changed)
		}
	}
}

// Island mode follows the reports and freezes while the node abstains. It ends check by check, or altogether once the
// leader has had time to decide.
func TestIslandLife(t *testing.T) {
	s := nodetest.WithVerdicts(nodetest.State(3), map[string]policy.Status{"web/a@tcp": policy.Up, "web/b@tcp": policy.Up, "web/c@tcp": policy.Up})
	both := []health.VantageReport{nodetest.Opinions(s, "m1", policy.Down, policy.Down, policy.Up)}
	well := []health.VantageReport{nodetest.Opinions(s, "m1", policy.Up, policy.Up, policy.Up)}
	agreed := nodetest.WithVerdicts(nodetest.AtIndex(s, 11), map[string]policy.Status{"web/a@tcp": policy.Down})
	const second = time.Second
	t.Run("recovers", func(t *testing.T) {
		runIsland(t, &island{grace: grace}, []islandStep{
			{0, s, both, grace, false, "web/a@tcp web/b@tcp", true},
			{second, s, well, grace + second, true, "web/a@tcp web/b@tcp", false}, // abstaining, so frozen
			{time.Minute, s, well, grace + time.Minute, false, "", true},
			{second, s, well, grace + time.Minute, false, "", false},
		})
	})

	t.Run("leader agrees with one", func(t *testing.T) {
		runIsland(t, &island{grace: grace}, []islandStep{
			{0, s, both, grace, false, "web/a@tcp web/b@tcp", true},
			{second, s, both, 0, false, "web/a@tcp web/b@tcp", false}, // the new leader has not decided yet
			{second, agreed, both, 0, false, "web/b@tcp", true},
			{LeaderReturnGrace - second, agreed, both, 0, false, "web/b@tcp", false},
			{second, agreed, both, 0, false, "", true}, // the leader has had time, and disagrees
			{second, agreed, both, 0, false, "", false},
		})
	})

	t.Run("leader does not stay", func(t *testing.T) {
		runIsland(t, &island{grace: time.Second}, []islandStep{
			{0, s, both, grace, false, "web/a@tcp web/b@tcp", true},
			{second, s, both, 0, false, "web/a@tcp web/b@tcp", false},
			{second, s, both, second, false, "web/a@tcp web/b@tcp", false},            // the leader is lost again
			{LeaderReturnGrace, s, both, second, false, "web/a@tcp web/b@tcp", false}, // so the removals stay
			{second, s, both, 0, false, "web/a@tcp web/b@tcp", false},                 // and the timer restarts with the next leader
			{LeaderReturnGrace, s, both, 0, false, "web/a@tcp web/b@tcp", false},      // until its last moment
			{time.Nanosecond, s, both, 0, false, "", true},
			{second, s, both, 2 * second, false, "web/a@tcp web/b@tcp", true},                        // island mode again
			{second, nodetest.AtIndex(s, 12), both, 3 * second, false, "web/a@tcp web/b@tcp", false}, // with a state that arrived late
		})
	})

	// A late state agrees with both of the island's verdicts, which must be reported as a change to an empty set.
	t.Run("a late state agrees", func(t *testing.T) {
		late := nodetest.WithVerdicts(nodetest.AtIndex(s, 12), map[string]policy.Status{"web/a@tcp": policy.Down, "web/b@tcp": policy.Down})
		runIsland(t, &island{grace: time.Second}, []islandStep{
			{0, s, both, grace, false, "web/a@tcp web/b@tcp", true},
			{second, late, both, grace + second, false, "", true},
		})
	})
}

// Island mode ignores signals, which cannot be refreshed without a leader.
func TestIslandSignals(t *testing.T) {
	s := nodetest.WithVerdicts(nodetest.StateWithSignal(3), map[string]policy.Status{"web/a@billing": policy.Up, "web/a@tcp": policy.Up})
	i := island{grace: grace}
	if down, changed := i.step(s, vantage.NewCheckList(s), []health.VantageReport{}, time.Hour, false, time.Now()); changed || len(down) > 0 {
		t.Errorf("it takes out %v", down)
	}
}
