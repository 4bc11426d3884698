package island

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/freshness"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

const grace = 10 * time.Second

// statuses parses one letter for each of the endpoints a, b and c: U for up, D for down, and ? for unknown.
func statuses(letters string) (list []policy.Status) {
	for _, r := range letters[:3] {
		list = append(list, map[rune]policy.Status{'U': policy.Up, 'D': policy.Down}[r])
	}
	return list
}

// stateWith returns a state with three nodes and the given verdicts. edit, which may be nil, changes the monitor.
func stateWith(verdicts string, edit func(*monitor.Monitor)) *policy.State {
	s := nodetest.State(3)
	s.Feature = feature.Latest
	if m, _ := s.Monitors.Get("tcp"); edit != nil {
		edit(&m.Spec)
		s.Monitors.Set("tcp", m)
	}

	v := statuses(verdicts)
	return nodetest.WithVerdicts(s, map[string]policy.Status{"web/a@tcp": v[0], "web/b@tcp": v[1], "web/c@tcp": v[2]})
}

func manual(m *monitor.Monitor)    { m.Resume = monitor.ResumeManual }
func exclusive(m *monitor.Monitor) { m.Exclusive = true }

// testNode is one node's local view, on its own clock.
type testNode struct {
	*Watcher
	t  *testing.T
	in inputs
}

func newTestNode(t *testing.T, id string, s *policy.State) *testNode {
	n := &testNode{t: t, Watcher: NewWatcher(Deps{Grace: grace, Dir: datadir.New(t.TempDir()), Log: nodetest.DiscardLog()})}
	n.in = inputs{state: s, list: vantage.NewCheckList(s), self: id, now: time.Unix(1_700_000_000, 0), clock: s.Clock}
	n.last = &n.in
	return n
}

// run lets seconds pass while the node is behind by lag. votes holds the statuses from m1, m2 and so on, each optionally
// followed by "-old" or "-abstains".
func (n *testNode) run(seconds int, lag time.Duration, votes string) {
	n.in.lag, n.in.reports = freshness.Lag{For: lag}, nil
	for i, text := range strings.Fields(votes) {
		r := nodetest.Opinions(n.in.state, fmt.Sprint("m", i+1), statuses(text)...)
		r.Abstaining = strings.HasSuffix(text, "-abstains")
		if strings.HasSuffix(text, "-old") {
			r.Age = health.DefaultFreshFor + 1
		}
		if r.Vantage == n.in.self {
			n.in.abstaining = r.Abstaining
		}
		n.in.reports = append(n.in.reports, r)
	}

	for range seconds {
		n.step()
	}
}

// step lets a second pass.
func (n *testNode) step() {
	n.in.now = n.in.now.Add(time.Second)
	n.in.clock += int64(time.Second)
	n.view.step(&n.in)
}

// expect checks which endpoints the node serves, such as "ab".
func (n *testNode) expect(when, want string) {
	n.t.Helper()
	snap, err := snapshot.Compile(nil, n.in.state, n.view.local)
	if err != nil {
		n.t.Fatal(err)
	}

	served := map[string]bool{}
	snap.Services.At(0).EachServedEndpoint(func(e string, _ uint32) { served[strings.TrimPrefix(e, "endpoint/web/")] = true })
	if got := strings.Join(slices.Sorted(maps.Keys(served)), ""); got != want {
		n.t.Errorf("%s: %s serves %q, want %q", when, n.in.self, got, want)
	}
}

func (n *testNode) exchange(other *testNode) {
	n.receive(other.in.self, other.Exchange(n.in.self, n.messageFor(other.in.self)))
}

func TestIslandVerdicts(t *testing.T) {
	holdDown := func(m *monitor.Monitor) { m.HoldDown = units.Duration(2 * time.Hour) }
	needsAll := func(m *monitor.Monitor) {
		if err := m.Quorum.UnmarshalJSON([]byte("3")); err != nil {
			t.Fatal(err)
		}
	}

	for name, c := range map[string]struct {
		verdicts, votes, want string
		monitor               func(*monitor.Monitor)
	}{
		"alone":                        {"UUU", "DUU", "bc", nil},
		"no reports":                   {"UUU", "", "abc", nil},
		"abstaining":                   {"UUU", "DDU-abstains", "abc", nil},
		"abstaining, with a quorum":    {"UUU", "???-abstains DUU DUU", "bc", nil},
		"a tie":                        {"UUU", "DUU UDU", "bc", nil},
		"outvoted both ways":           {"UUU", "DUD UDD UDD", "a", nil},
		"old reports do not count":     {"UUU", "DUU UUU-old UUU-old", "bc", nil},
		"strangers do not count":       {"UUU", "UUU ??? ??? DUU DUU", "abc", nil},
		"never judged":                 {"???", "D??", "bc", nil},
		"a quorum brings back":         {"DUU", "DUU UUU UUU", "abc", nil},
		"one node does not":            {"DUU", "UUU", "bc", nil},
		"unless nothing else works":    {"DUU", "UDD", "a", nil},
		"only another reaches one":     {"UUU", "DDD DDU", "c", nil},
		"the monitor's quorum applies": {"UUU", "DUU DUU UUU", "abc", needsAll},
		"too few votes for it":         {"UUU", "DUU DUU", "bc", needsAll},
		"holdDown applies":             {"DUU", "UUU UUU UUU", "bc", holdDown},
		"manual resume applies":        {"DUU", "UUU UUU UUU", "bc", manual},
		"exclusive keeps its holder":   {"UDD", "UUD UUD UUD", "a", exclusive},
		"exclusive fails over":         {"UDD", "DUD DUD DUD", "b", exclusive},
		"exclusive fails over alone":   {"UDD", "DUD", "b", exclusive},
	} {
		s := stateWith(c.verdicts, c.monitor)
		n, hash := newTestNode(t, "m1", s), s.Hash()
		n.run(1, grace-1, c.votes)
		if l := n.view.local; len(l.Down)+len(l.Recovered)+len(l.Passing) > 0 {
			t.Errorf("%s: the node decided within the grace period: %+v", name, l)
		}

		n.run(1, grace, c.votes)
		n.expect(name, c.want)
		if n.view.step(&n.in) {
			t.Errorf("%s: the same inputs changed the view again", name)
		}
		if s.Hash() != hash {
			t.Errorf("%s: the replicated state has changed", name)
		}
	}
}

func TestOneRegionDoesNotDecideForTwo(t *testing.T) {
	s := stateWith("UUU", func(m *monitor.Monitor) { m.Quorum.Regions = 2 })
	for id, region := range map[string]string{"m1": "us", "m2": "us", "m3": "eu"} {
		m, _ := s.Members.Get(id)
		m.Region = region
		s.Members.Set(id, m)
	}

	n := newTestNode(t, "m1", s)
	n.run(1, grace, "DUU DUU UUU")
	n.expect("while the other region votes up", "abc")
	n.run(1, grace, "DUU DUU")
	n.expect("once that region is silent", "bc")
}

func TestFailureLastsUntilContradicted(t *testing.T) {
	for name, votes := range map[string]string{"outvoted": "DUU UUU UUU", "its own probes pass": "UUU"} {
		n := newTestNode(t, "m1", stateWith("UUU", nil))
		n.run(1, grace, "DUU")
		failed := n.in.clock

		n.run(600, 0, "DUU ?UU ?UU")
		n.expect("with a leader but no votes", "bc")
		if v, _ := n.view.local.Apply(n.in.state).Verdicts.Get("web/a@tcp"); v.Since != failed {
			t.Errorf("the failure is dated %d, want %d", v.Since, failed)
		}

		n.run(2, 0, "DUU UUU UUU")
		n.expect("before paused nodes have probed again", "bc")
		n.run(60, 0, votes)
		n.expect(name, "abc")
	}
}

// A node was cut off with a, which then died. The leader knows, and the node's removals of b and c must not leave only a.
func TestReturningNodeAvoidsItsDeadRegion(t *testing.T) {
	n := newTestNode(t, "m1", stateWith("UUU", nil))
	n.run(1, grace, "UDD")
	n.in.state = stateWith("DUU", nil)
	n.run(1, 0, "DDD DUU")
	n.expect("before its own probes pass", "bc")
}

func TestFailureSurvivesRestart(t *testing.T) {
	old := newTestNode(t, "m1", stateWith("UUU", nil))
	old.run(1, grace, "DUU")
	old.Save(t.Context())

	restart := func(edit func(*monitor.Monitor)) *testNode {
		n := newTestNode(t, "m1", stateWith("UUU", edit))
		n.Dir = old.Dir
		n.Load(n.in.state)
		n.run(1, time.Second, "???")
		return n
	}
	restart(nil).expect("after a restart", "bc")
	restart(func(m *monitor.Monitor) { m.TCP.Port++ }).expect("with another monitor", "abc")

	for _, damaged := range []string{"", "[{", "[null]", `[{"check": "web/a@tcp", "status": "down"}]`} {
		if err := old.Dir.Write(datadir.IslandFile, []byte(damaged)); err != nil {
			t.Fatal(err)
		}
		restart(nil).expect("with the file "+damaged, "abc")
	}
}

func TestLeaderAdoptsFailure(t *testing.T) {
	for name, c := range map[string]struct {
		meanwhile, afterwards string // the votes that the leader has
		level                 int
		adopted               bool
		want                  string
	}{
		"still dead":              {afterwards: "DUU ?UU ?UU", level: feature.Islands, adopted: true, want: "bc"},
		"back before the nodes":   {afterwards: "UUU UUU UUU", level: feature.Islands, adopted: true, want: "bc"},
		"only out of reach":       {meanwhile: "??? UUU UUU", afterwards: "UUU UUU UUU", level: feature.Islands, want: "abc"},
		"before the first probes": {afterwards: "DUU", level: feature.Islands, want: "bc"},
		"below the feature level": {afterwards: "UUU UUU UUU", level: feature.Islands - 1, want: "abc"},
	} {
		s := stateWith("UUU", manual)
		s.Feature = c.level
		survivor, leader := newTestNode(t, "m1", s), newTestNode(t, "m2", s)
		survivor.run(60, grace, "DUU")
		leader.run(60, 0, c.meanwhile)

		adopted := false
		for range 12 {
			survivor.run(1, 0, c.afterwards)
			leader.run(1, 0, c.afterwards)
			survivor.exchange(leader)
			adopted = adopted || leader.view.island.adoptable(&leader.in)["web/a@tcp"].Status == policy.Down
		}

		if adopted != c.adopted {
			t.Errorf("%s: adopted is %v, want %v", name, adopted, c.adopted)
		}
		survivor.expect(name, c.want)
		leader.expect(name, c.want)
	}
}

// Stand-ins stop as soon as a check's own vantage is back, which may be long before its probes have passed often enough.
func TestStandInsStillDisputeFailure(t *testing.T) {
	for name, c := range map[string]struct {
		standIns   string // their votes once m1 is back
		restarted  bool   // they have no opinion only because their first probes fail
		recovering bool   // the latest probe of m1 has passed
		seconds    int
		want       string
	}{
		"before it has probed again": {standIns: "?UU ?UU", seconds: 2, want: "abc"},
		"while it recovers":          {standIns: "?UU ?UU", seconds: 120, recovering: true, want: "abc"},
		"its probes go on failing":   {standIns: "?UU ?UU", seconds: 120, want: "bc"},
		"their first probes fail":    {standIns: "?UU ?UU", seconds: 2, restarted: true, want: "bc"},
		"they find it down too":      {standIns: "DUU DUU", seconds: 2, want: "bc"},
	} {
		s := stateWith("UUU", nil)
		returned, other := newTestNode(t, "m1", s), newTestNode(t, "m2", s)
		returned.run(60, grace, "DUU")
		other.run(60, 0, "???-old UUU UUU")

		for _, n := range []*testNode{returned, other} {
			n.run(0, 0, "DUU "+c.standIns)
			if c.recovering {
				n.in.reports[0].Opinions[0].Against = 1
			}
			for _, r := range n.in.reports {
				if r.Opinions[0].Status == policy.Unknown && !c.restarted {
					r.Opinions[0] = policy.Opinion{}
				}
			}
		}

		for range c.seconds {
			returned.exchange(other)
			returned.step()
			other.step()
		}

		other.expect(name, c.want)
		if adopted := other.view.island.adoptable(&other.in); c.want == "abc" && len(adopted) > 0 {
			t.Errorf("%s: a leader would adopt %v", name, adopted)
		}
	}
}

func TestOldEvidenceDisputesNoLaterFailure(t *testing.T) {
	const second = int64(time.Second)
	u := uptimes{list: vantage.NewCheckList(stateWith("UUU", nil)), checks: []uptime{{since: second, last: 60 * second}}}

	if !u.sawUp(0, 30*second, 90*second) {
		t.Error("a failure that began while the check was up is not disputed")
	}
	if u.sawUp(0, 70*second, 90*second) {
		t.Error("a failure that began after the check was last up is disputed")
	}
}

func TestOverdueDrainGivesWay(t *testing.T) {
	s := stateWith("UUU", nil)
	s.Controls.Set("c1", policy.Control{ID: "c1", Action: policy.Drain, Target: "endpoint/web/c", ExpiresAt: s.Clock + int64(time.Minute)})
	n := newTestNode(t, "m1", s)

	n.run(1, grace, "DDU")
	n.expect("before its end", "ab")
	n.run(60, grace, "DDU")
	n.expect("after its end", "c")
	n.run(1, grace, "UDU")
	n.expect("while something else works", "a")
	n.run(1, grace, "DDD")
	n.expect("while its endpoint fails too", "ab")
}

func TestSuspendedDrainMovesNoWriters(t *testing.T) {
	database := func(m *monitor.Monitor) { m.TCP, m.Redis = nil, &monitor.RedisCheck{Role: monitor.RolePrimary} }
	for want, edit := range map[string]func(*monitor.Monitor){"ac": nil, "a": database} {
		s := stateWith("UDU", edit)
		s.Controls.Set("c1", policy.Control{ID: "c1", Action: policy.Drain, Target: "endpoint/web/c"})
		n := newTestNode(t, "m1", s)
		n.view.local.Suspended = []string{"c1"}
		n.expect("with the drain suspended", want)
	}
}

// Island mode ignores signals, which cannot be refreshed on a node that is behind.
func TestIslandSignals(t *testing.T) {
	s := nodetest.WithVerdicts(nodetest.StateWithSignal(3), map[string]policy.Status{"web/a@billing": policy.Up, "web/a@tcp": policy.Up})
	n := newTestNode(t, "m1", s)
	n.run(1, time.Hour, "")
	if down := n.view.local.Down; len(down) > 0 {
		t.Errorf("it takes out %v", down)
	}
}

func TestSilenceEndsOnNodeThatIsCutOff(t *testing.T) {
	for silent, want := range map[string]bool{"ns1": true, "ns2": false} {
		s := stateWith("UUU", nil)
		s.Drills.Set("d1", policy.Drill{ID: "d1", Silent: []string{silent}, ExpiresAt: s.Clock + int64(time.Hour)})
		n := newTestNode(t, "m1", s)

		n.run(1, 2*grace, "UUU")
		if got := n.view.local.Unsilenced; got != want {
			t.Errorf("with %s silenced: Unsilenced is %v, want %v", silent, got, want)
		}

		n.run(1, 0, "UUU")
		if n.view.local.Unsilenced {
			t.Errorf("with %s silenced: the node ignores the drill although it is up to date", silent)
		}
	}
}
