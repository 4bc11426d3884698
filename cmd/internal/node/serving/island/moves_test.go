package island

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/freshness"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// roleOpinions has a letter for each opinion of a database server.
var roleOpinions = map[rune]policy.Opinion{
	'P': {Status: policy.Up, Standing: policy.ReplicationStatus{Role: monitor.RolePrimary}},
	'A': {Status: policy.Up, Standing: policy.ReplicationStatus{Role: monitor.RolePrimary, Assumed: true}},
	'G': {Status: policy.Up, Standing: policy.ReplicationStatus{Role: monitor.RolePrimary, MultiPrimary: true, Cluster: 9}},
	'R': {Status: policy.Up, Standing: policy.ReplicationStatus{Role: monitor.RoleReplica}},
	'D': {Status: policy.Down, Cause: monitor.CauseTimeout},
	'f': {Status: policy.Up, Against: 1, Cause: monitor.CauseTimeout}, // one probe has failed
	'?': {},

	// Primaries that report a term: t the first, T the second, and u the third while it still counts as down.
	't': {Status: policy.Up, Standing: policy.ReplicationStatus{Role: monitor.RolePrimary, Term: 1, Cluster: 9}},
	'T': {Status: policy.Up, Standing: policy.ReplicationStatus{Role: monitor.RolePrimary, Term: 2, Cluster: 9}},
	'u': {Status: policy.Down, Standing: policy.ReplicationStatus{Role: monitor.RolePrimary, Term: 3, Cluster: 9}},

	// Primaries that a cluster manager names: M without a term, and a digit with that term.
	'M': {Status: policy.Up, Standing: policy.ReplicationStatus{Role: monitor.RolePrimary, Decided: true}},
	'1': {Status: policy.Up, Standing: policy.ReplicationStatus{Role: monitor.RolePrimary, Decided: true, Term: 1, Cluster: 9}},
	'2': {Status: policy.Up, Standing: policy.ReplicationStatus{Role: monitor.RolePrimary, Decided: true, Term: 2, Cluster: 9}},
	'3': {Status: policy.Up, Standing: policy.ReplicationStatus{Role: monitor.RolePrimary, Decided: true, Term: 3, Cluster: 9}},

	'X': {Status: policy.Up, Standing: policy.ReplicationStatus{Router: true}},
}

// databaseState returns a state with verdicts on the servers a, b and c, of which a is the primary.
func databaseState(verdicts string) *policy.State {
	s := stateWith("UUU", func(m *monitor.Monitor) {
		m.TCP, m.Redis = nil, &monitor.RedisCheck{Role: monitor.RoleObserve}
	})

	for i, letter := range verdicts {
		v, _ := s.Verdicts.Get("web/" + "abc"[i:i+1] + "@tcp")
		v.Status, v.Standing = roleOpinions[letter].Status, new(roleOpinions[letter].Standing)
		s.Verdicts.Set(v.Check, v)
	}

	s.Primaries.Set("web", policy.Primary{Endpoint: "a", Since: 1})
	primary, _ := s.UpdatedPrimary(&s.Pools.Ref("web").Spec, s.Clock)
	s.Primaries.Set("web", primary)
	return s
}

// see lets seconds pass in which the node has had no leader for a time. opinions holds its own letters, followed by "!" if
// it abstains, and then after a slash those of another vantage.
func (n *testNode) see(seconds int, leaderless time.Duration, opinions string) {
	n.in.lag = freshness.Lag{For: leaderless, Leaderless: leaderless}
	n.in.abstaining = strings.Contains(opinions, "!")
	n.in.reports = nil
	for i, letters := range strings.Split(opinions, "/") {
		r := health.VantageReport{Vantage: []string{n.in.self, "m3"}[i]}
		for _, letter := range letters[:3] {
			r.Opinions = append(r.Opinions, roleOpinions[letter])
		}
		n.in.reports = append(n.in.reports, r)
	}

	for range seconds {
		n.pause(time.Second)
		n.view.step(&n.in)
	}
}

// pause lets time pass in which the node does nothing.
func (n *testNode) pause(d time.Duration) {
	n.in.now = n.in.now.Add(d)
	n.in.clock += int64(d)
}

func (n *testNode) expectWriters(when, want string) {
	n.t.Helper()
	if got := cmp.Or(n.view.local.Writers["web"].Primary, "a"); got != want {
		n.t.Errorf("%s: %s sends writers to %s, want %s", when, n.in.self, got, want)
	}
}

func TestWritersFollowPromotion(t *testing.T) {
	for name, c := range map[string]struct{ verdicts, seen, want string }{
		"a replica is promoted":            {"PRR", "DRR DPR", "b"},
		"nobody promotes one":              {"PRR", "DRR", "a"},
		"it restarts to be promoted":       {"PDR", "DRR DDR DPR", "b"},
		"a switchover":                     {"PRR", "RPR", "b"},
		"one probe of the primary fails":   {"PRR", "fPR", "a"},
		"the primary works":                {"PRR", "PPR", "a"},
		"another vantage reaches it":       {"PRR", "DPR/PPR", "a"},
		"two are promoted":                 {"PRR", "DPP", "a"},
		"one of the two is stopped":        {"PRR", "DPP DDP", "c"},
		"a server has not been probed":     {"PRR", "DP?", "a"},
		"the role is assumed":              {"PRR", "DAR", "a"},
		"the node abstains":                {"PRR", "DPR!/DPR", "a"},
		"the other was a rival all along":  {"PPR", "DPR", "a"},
		"the other never was a replica":    {"PDR", "DPR", "a"},
		"it abstains afterwards":           {"PRR", "DPR ???!", "b"},
		"the old primary returns":          {"PRR", "DPR PPR", "b"},
		"it returns, and the new one dies": {"PRR", "DPR PDR", "b"},
		"the promotion is undone":          {"PRR", "DPR PRR", "a"},
		"a second promotion":               {"PRR", "DPR DDR DDP DDP DPD", "c"},
		"another member of Galera":         {"GGG", "DGG GGG", "b"},
	} {
		n := newTestNode(t, "m1", databaseState(c.verdicts))
		n.see(1, 0, c.verdicts)
		for opinions := range strings.FieldsSeq(c.seen) {
			n.see(2, grace, opinions)
		}

		n.expectWriters(name, c.want)
		if probed := !strings.HasSuffix(c.seen, "?"); probed && !n.view.local.Writers["web"].Unconfirmed {
			t.Errorf("%s: the primary counts as confirmed, so unconfirmed: refuse would not apply", name)
		}
	}
}

func TestPromotionIsLeftToTheLeader(t *testing.T) {
	for _, leaderless := range []time.Duration{0, grace - 1} {
		n := newTestNode(t, "m1", databaseState("PRR"))
		n.see(30, leaderless, "DPR")
		n.expectWriters("without a leader for "+leaderless.String(), "a")
	}
}

func TestMoveSurvivesRestart(t *testing.T) {
	s := databaseState("PRR")
	n := newTestNode(t, "m1", s)
	restart := func() {
		dir := n.Dir
		n.Save(t.Context())

		n = newTestNode(t, "m1", s)
		n.Dir = dir
		n.Load(s)
		n.see(1, 1, "???")
	}

	n.see(1, grace, "DPR")
	n.expectWriters("before the move is on disk", "a")

	restart()
	n.expectWriters("before the first probe", "b")

	n.see(1, grace, "PRR")
	restart()
	n.expectWriters("after the promotion was undone", "a")

	if err := n.Dir.Write(datadir.PromotionsFile, []byte(`{"moves":{"web":{"endpoint":"b","since":"x"}}}`)); err != nil {
		t.Fatal(err)
	}
	restart()
	n.expectWriters("with a damaged file", "a")
}

func TestSitesMeetAgain(t *testing.T) {
	for name, c := range map[string]struct {
		level     int
		meanwhile func(east *testNode) // for 100 s after the promotion
		want      string
	}{
		"east was off":            {feature.Promotions, func(n *testNode) { n.pause(100 * time.Second) }, "b"},
		"the primary was stopped": {feature.Promotions, func(n *testNode) { n.see(100, 0, "DDD") }, "b"},
		"the link was cut":        {feature.Promotions, func(n *testNode) { n.see(100, 0, "PDD") }, "a"},
		"an earlier level":        {feature.Promotions - 1, func(n *testNode) { n.pause(100 * time.Second) }, "a"},
		"east was back long before the link": {feature.Promotions, func(n *testNode) {
			n.pause(50 * time.Second)
			n.see(50, 0, "PDD")
		}, "a"},
		"east restarts without a leader": {feature.Promotions, func(n *testNode) {
			n.see(100, grace, "PDD")
			n.Save(t.Context())
			n.Load(n.in.state)
		}, "a"},
		"east restarts after committing": {feature.Promotions, func(n *testNode) {
			n.pause(100 * time.Second)
			stored := *n.in.state
			stored.Clock = n.in.clock
			n.Load(&stored)
		}, "a"},
	} {
		s := databaseState("PRR")
		s.Feature = c.level
		east, west := newTestNode(t, "m1", s), newTestNode(t, "m2", s)

		east.see(60, 0, "PRR")
		c.meanwhile(east)
		west.see(100, grace, "DPR")

		east.see(3, time.Second, "PDD")
		for range 20 {
			west.exchange(east)
			east.see(1, 0, "PPR")
			west.see(1, 0, "PPR")
			east.expectWriters(name, c.want)
		}

		west.expectWriters(name, c.want)
		for _, n := range []*testNode{east, west} {
			if got := n.Promotions(s); (len(got) == 1) != (c.want == "b") {
				t.Errorf("%s: as the leader, %s would adopt %+v, but writers belong at %s", name, n.in.self, got, c.want)
			}
		}
	}
}

func TestEdgeKeepsMoveUntilVotersContradictIt(t *testing.T) {
	for name, c := range map[string]struct{ votes, want string }{
		"they cannot probe yet":      {"???", "b"},
		"the leader has not decided": {"DPR", "b"},
		"both are down":              {"DDR", "b"},
		"the old primary works":      {"PPR", "a"},
		"the new one replicates":     {"DRR", "a"},
	} {
		n := newTestNode(t, "edge", databaseState("PRR"))
		n.in.edge = true
		n.see(30, grace, "DPR")
		n.expectWriters("without the voters", "b")

		n.see(60, 0, "???/"+c.votes)
		n.expectWriters(name, c.want)
	}
}

func TestEdgeFollowsMoveThatAwaitsAdoption(t *testing.T) {
	s := databaseState("PRR")
	voter := newTestNode(t, "m1", s)
	voter.see(30, grace, "DPR")

	n := newTestNode(t, "edge", s)
	n.in.edge = true
	n.see(1, 0, "???")

	for range 30 {
		n.receive("m1", voter.messageFor("edge"))
		voter.see(1, 0, "PPR")
		n.see(1, 0, "???/PPR")
	}

	voter.expectWriters("before the adoption", "b")
	n.expectWriters("before the adoption", "b")
}

func TestVoterLacksLeader(t *testing.T) {
	s := databaseState("PRR")
	s.Members.Set("m2", policy.Member{ID: "m2", Voter: true})
	n, other := newTestNode(t, "m1", s), newTestNode(t, "m2", s)

	for _, leaderless := range []time.Duration{0, grace} {
		n.see(1, 0, "PRR")
		other.see(1, leaderless, "PRR")
		other.exchange(n)
		if got := n.VoterLacksLeader(); got != (leaderless > 0) {
			t.Errorf("the other has had no leader for %v, and VoterLacksLeader = %v", leaderless, got)
		}
	}

	n.see(10, 0, "PRR")
	if n.VoterLacksLeader() {
		t.Error("a voter that has gone silent still counts")
	}
}

func TestLostAndCompetingPrimariesAreObserved(t *testing.T) {
	for seen, want := range map[string]struct {
		lost   bool
		rivals string
	}{
		"PRR": {}, "fPR": {}, "DPR": {}, "DRR PRR": {},
		"DRR": {true, ""}, "RRR": {true, ""}, "DPP": {true, "b c"}, "DPR PPR": {false, "a"},
	} {
		n := newTestNode(t, "m1", databaseState("PRR"))
		for opinions := range strings.FieldsSeq(seen) {
			n.see(2, grace, opinions)
		}

		if got := n.view.local.Writers["web"]; !got.Observed || (got.Lost != 0) != want.lost || got.Rivals != want.rivals {
			t.Errorf("after %s: got %+v, want %+v", seen, got, want)
		}
	}
}
