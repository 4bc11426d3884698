package leader

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// roleOpinions holds the opinions that the letters in a test's votes stand for.
var roleOpinions = map[rune]policy.Opinion{
	'P': {Status: policy.Up, Standing: policy.ReplicationStatus{Role: monitor.RolePrimary}},
	'R': {Status: policy.Up, Standing: policy.ReplicationStatus{Role: monitor.RoleReplica}},
	'L': {Status: policy.Up, Standing: policy.ReplicationStatus{Role: monitor.RoleReplica, Lagging: true}, Lag: units.Duration(time.Hour)},
	'U': {Status: policy.Up, Standing: policy.ReplicationStatus{Role: monitor.RoleReplica, Lagging: true}, Lag: policy.LagUnknown},
	'D': {Status: policy.Down, Cause: monitor.CauseRefused},
	'?': {},
}

// databaseLeader leads a cluster with a database of two servers, a and b.
type databaseLeader struct {
	*testLeader
	t   *testing.T
	seq uint64
}

func newDatabaseLeader(t *testing.T, members, level int) *databaseLeader {
	s := nodetest.State(members)
	s.Feature = level
	s.Monitors.Set("tcp", policy.Object[monitor.Monitor]{Rev: 1, Spec: monitor.Monitor{Name: "tcp", Redis: &monitor.RedisCheck{Role: monitor.RoleObserve}}})

	o, _ := s.Pools.Get("web")
	o.Spec.Endpoints = o.Spec.Endpoints[:2]
	s.Pools.Set("web", o)
	return &databaseLeader{testLeader: newTestLeader(t, s), t: t}
}

// vote has the leader count each vantage's opinions of a and b, such as "PR PR D?", and returns the primary.
func (l *databaseLeader) vote(votes string) policy.Primary {
	l.seq++
	for i, letters := range strings.Fields(votes) {
		r := policy.Report{Vantage: "m" + string(rune('1'+i)), Boot: 1, Seq: l.seq}
		for at, letter := range letters {
			o := roleOpinions[letter]
			o.Key = l.Latest().Checks()[at].Key
			r.Opinions = append(r.Opinions, o)
		}
		l.Reports.Add(r)
	}

	time.Sleep(VerdictSlot)
	l.DecideVerdicts(l.t.Context())
	primary, _ := l.Latest().Primaries.Get("web")
	return primary
}

// offerPromotion has the nodes follow the promotion of b.
func (l *databaseLeader) offerPromotion() {
	was, _ := l.Latest().Primaries.Get("web")
	l.Promotions = func(s *policy.State) []policy.Promotion {
		if is, _ := s.Primaries.Get("web"); is.Since != was.Since {
			return nil
		}
		return []policy.Promotion{{Pool: "web", Endpoint: "b", Standing: roleOpinions['P'].Standing, Replaces: was.Since}}
	}
}

// The primary has been a. A term begins in which the vantages form their opinions one by one.
func TestRolesFromBeforeAnOutage(t *testing.T) {
	for name, c := range map[string]struct {
		votes         []string // only the last may raise an alarm or lose the primary
		offered       bool
		want          string
		alarmed, lost bool
	}{
		"the old primary is off":        {votes: []string{"?P DP ?P", "DP DP DP"}, want: "b"},
		"the promotion is adopted":      {votes: []string{"?P DP ?P"}, offered: true, want: "b"},
		"one vantage finds it writable": {votes: []string{"?P ?P ?P", "PP ?P ?P"}, want: "a", alarmed: true},
		"it returns after the adoption": {votes: []string{"?P DP ?P", "PP PP ?P"}, offered: true, want: "b", alarmed: true},
		"it returns with the adoption":  {votes: []string{"PP DP ?P"}, offered: true, want: "b", alarmed: true},
		"its failure is known first":    {votes: []string{"D? DP D?", "DP DP D?"}, offered: true, want: "b"},
		"a lone node starts":            {votes: []string{"D?", "DP"}, want: "b"},
		"nothing was promoted":          {votes: []string{"D? D? D?", "DR D? D?"}, want: "a", lost: true},
		"two nodes are tied":            {votes: []string{"RP ?P", "RP DP"}, want: "b"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				members := len(strings.Fields(c.votes[0]))
				l := newDatabaseLeader(t, members, feature.Latest)
				got := l.vote(strings.Repeat("PR ", members))

				l.Begin()
				if c.offered {
					l.offerPromotion()
				}

				for _, votes := range c.votes {
					if len(got.Rivals) > 0 || got.Lost != 0 {
						t.Errorf("before the votes %s: the primary is %+v, want neither a rival nor a loss", votes, got)
					}
					got = l.vote(votes)
				}

				if got.Endpoint != c.want || got.Alarmed != c.alarmed || (got.Lost != 0) != c.lost {
					t.Errorf("the primary is %+v, want %s with an alarm: %v, lost: %v", got, c.want, c.alarmed, c.lost)
				}
			})
		})
	}
}

func TestLossWaitsForASuccessorOnlyEarlyInATerm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newDatabaseLeader(t, 3, feature.Latest)
		l.vote("PR PR PR")
		l.Begin()

		time.Sleep(5 * time.Minute)
		if got := l.vote("DR DP DR"); got.Lost == 0 {
			t.Errorf("the primary is %+v, want it lost", got)
		}
	})
}

func TestVerdictsRecordLag(t *testing.T) {
	for _, c := range []struct {
		replica string // its opinions in turn
		level   int
		since   int // the position of the opinion since which it lags, or -1
	}{
		{"RU", feature.ReplicaLag, 1},
		{"RUDU", feature.ReplicaLag, 1},
		{"RDU", feature.ReplicaLag, 2},
		{"RUR", feature.ReplicaLag, -1},
		{"RUP", feature.ReplicaLag, -1},
		{"LU", feature.ReplicaLag, 0},
		{"UL", feature.ReplicaLag, 1},
		{"UU", feature.ReplicaLag, -1},
		{"RL", feature.ReplicaLag - 1, -1},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := newDatabaseLeader(t, 1, c.level)

			var want int64
			for i, letter := range c.replica {
				l.vote("P" + string(letter))
				if i == c.since {
					want = l.Clock()
				}
			}

			v, _ := l.Latest().Verdicts.Get("web/b@tcp")
			if v.LaggingSince != want || (v.LagKnown && c.level < feature.ReplicaLag) {
				t.Errorf("%s at level %d: LaggingSince = %d, want %d; LagKnown = %v", c.replica, c.level, v.LaggingSince, want, v.LagKnown)
			}
		})
	}
}
