package node

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
)

const (
	up, down, unknown = policy.Up, policy.Down, policy.Unknown
	grace             = 10 * time.Second
)

// sortedKeys joins the sorted keys of m with spaces.
func sortedKeys(m map[string]bool) string {
	return strings.Join(slices.Sorted(maps.Keys(m)), " ")
}

func TestIsland(t *testing.T) {
	allUp := map[string]policy.Status{"web/a@tcp": up, "web/b@tcp": up, "web/c@tcp": up}
	stale := func(h health.Heard) health.Heard { h.Age = health.DefaultFreshFor + 1; return h }
	abstains := func(h health.Heard) health.Heard { h.Abstaining = true; return h }
	s := withVerdicts(newTestState(3), allUp)
	for name, c := range map[string]struct {
		verdicts   map[string]policy.Status
		voices     []health.Heard
		leaderless time.Duration
		blind      bool
		want       string
	}{
		"with a leader nothing": {allUp, []health.Heard{opinionsOf(s, "m1", down, up, up)}, 0, false, ""},
		"within the grace time": {allUp, []health.Heard{opinionsOf(s, "m1", down, up, up)}, grace - 1, false, ""},
		"quite alone":           {allUp, []health.Heard{opinionsOf(s, "m1", down, up, up)}, grace, false, "web/a@tcp"},
		"blind":                 {allUp, []health.Heard{opinionsOf(s, "m1", down, down, down)}, grace, true, ""},
		"two heard, both agree": {allUp, []health.Heard{opinionsOf(s, "m1", down, up, up), opinionsOf(s, "m2", down, up, up)}, grace, false, "web/a@tcp"},
		"two heard, one agrees": {allUp, []health.Heard{opinionsOf(s, "m1", down, up, up), opinionsOf(s, "m2", up, up, up)}, grace, false, ""},
		"a stale one does not count against": {allUp,
			[]health.Heard{opinionsOf(s, "m1", down, up, up), stale(opinionsOf(s, "m2", up, up, up)), stale(opinionsOf(s, "m3", up, up, up))}, grace, false, "web/a@tcp"},
		"an abstaining one counts as silent": {allUp,
			[]health.Heard{opinionsOf(s, "m1", down, up, up), abstains(opinionsOf(s, "m2", up, up, up))}, grace, false, ""},
		"two of three agree": {allUp,
			[]health.Heard{opinionsOf(s, "m1", down, up, up), opinionsOf(s, "m2", down, up, up), opinionsOf(s, "m3", up, up, up)}, grace, false, "web/a@tcp"},
		"who is no member has no vote": {allUp,
			[]health.Heard{opinionsOf(s, "m1", up, up, up), opinionsOf(s, "x1", down, up, up), opinionsOf(s, "x2", down, up, up)}, grace, false, ""},
		"nobody heard": {allUp, nil, grace, false, ""},
		"it never brings back": {map[string]policy.Status{"web/a@tcp": down, "web/b@tcp": up, "web/c@tcp": up},
			[]health.Heard{opinionsOf(s, "m1", up, down, up)}, time.Hour, false, "web/b@tcp"},
		"what was never judged goes too": {nil, []health.Heard{opinionsOf(s, "m1", down, up, unknown)}, grace, false, "web/a@tcp"},
	} {
		t.Run(name, func(t *testing.T) {
			s := withVerdicts(newTestState(3), c.verdicts)
			hash := s.Hash()
			i := island{grace: grace}
			down, changed := i.step(s, newCheckList(s), c.voices, c.leaderless, c.blind, time.Now())
			if sortedKeys(down) != c.want || changed != (c.want != "") {
				t.Errorf("leaves out %q (changed: %v), want %q", sortedKeys(down), changed, c.want)
			}
			if s.Hash() != hash {
				t.Error("the replicated state has changed")
			}
			if again, changed := i.step(s, newCheckList(s), c.voices, c.leaderless, c.blind, time.Now()); changed || sortedKeys(again) != c.want {
				t.Errorf("the same look again gives %q (changed: %v)", sortedKeys(again), changed)
			}
		})
	}
}

// islandStep is the input and expected result of one island update.
type islandStep struct {
	after      time.Duration // since the previous step
	state      *policy.State
	voices     []health.Heard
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
		down, changed := i.step(l.state, newCheckList(l.state), l.voices, l.leaderless, l.blind, now)
		if sortedKeys(down) != l.want || changed != l.changed {
			t.Fatalf("look %d leaves out %q (changed: %v), want %q (changed: %v)", n+1, sortedKeys(down), changed, l.want, l.changed)
		}
	}
}

// Island mode follows the reports and freezes while the node abstains. It ends check by check, or altogether once the
// leader has had time to decide.
func TestIslandLife(t *testing.T) {
	s := withVerdicts(newTestState(3), map[string]policy.Status{"web/a@tcp": up, "web/b@tcp": up, "web/c@tcp": up})
	both := []health.Heard{opinionsOf(s, "m1", down, down, up)}
	well := []health.Heard{opinionsOf(s, "m1", up, up, up)}
	agreed := withVerdicts(atIndex(s, 11), map[string]policy.Status{"web/a@tcp": down})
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
			{leaderReturnGrace - second, agreed, both, 0, false, "web/b@tcp", false},
			{second, agreed, both, 0, false, "", true}, // the leader has had time, and disagrees
			{second, agreed, both, 0, false, "", false},
		})
	})
	t.Run("leader does not stay", func(t *testing.T) {
		runIsland(t, &island{grace: time.Second}, []islandStep{
			{0, s, both, grace, false, "web/a@tcp web/b@tcp", true},
			{second, s, both, 0, false, "web/a@tcp web/b@tcp", false},
			{second, s, both, second, false, "web/a@tcp web/b@tcp", false},            // the leader is lost again
			{leaderReturnGrace, s, both, second, false, "web/a@tcp web/b@tcp", false}, // so the removals stay
			{second, s, both, 0, false, "web/a@tcp web/b@tcp", false},                 // and the timer restarts with the next leader
			{leaderReturnGrace, s, both, 0, false, "web/a@tcp web/b@tcp", false},      // until its last moment
			{time.Nanosecond, s, both, 0, false, "", true},
			{second, s, both, 2 * second, false, "web/a@tcp web/b@tcp", true},               // island mode again
			{second, atIndex(s, 12), both, 3 * second, false, "web/a@tcp web/b@tcp", false}, // with a state that arrived late
		})
	})
	// A late state agrees with both of the island's verdicts, which must be reported as a change to an empty set.
	t.Run("a late state agrees", func(t *testing.T) {
		late := withVerdicts(atIndex(s, 12), map[string]policy.Status{"web/a@tcp": down, "web/b@tcp": down})
		runIsland(t, &island{grace: time.Second}, []islandStep{
			{0, s, both, grace, false, "web/a@tcp web/b@tcp", true},
			{second, late, both, grace + second, false, "", true},
		})
	})
}
