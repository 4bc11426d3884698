package leader

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// Three agents among six vantages die. After a minute they are absent and verdicts resume. One that reports again is
// present again.
func TestSilentAgentsBecomeAbsent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := nodetest.State(3)
		s.Feature = feature.Latest
		for _, id := range []string{"a1", "a2", "a3"} {
			s.Members.Set(id, policy.Member{ID: id, Node: id, Cluster: id + ":7300", Feature: feature.Latest, Agent: true})
		}

		l := newTestLeader(t, s)
		began := time.Now()
		defer l.start(t)()

		seq := uint64(0)
		emit := func(upTo time.Duration, says policy.Status, ids ...string) { // reports once a second
			for time.Since(began) < upTo {
				seq++
				for _, id := range ids {
					l.Reports.Add(nodetest.Report(s, id, seq, says, policy.Up, policy.Up))
				}
				time.Sleep(time.Second)
				synctest.Wait()
			}
		}

		absent := func() (ids string) {
			for id, m := range l.Latest().Members.All {
				if m.Absent {
					ids += id
				}
			}
			return ids
		}

		verdict := func() policy.Status {
			v, _ := l.Latest().Verdicts.Get("web/a@tcp")
			return v.Status
		}
		emit(10*time.Second, policy.Up, "m1", "m2", "m3", "a1", "a2", "a3")

		if verdict() != policy.Up {
			t.Fatalf("all hold it to be up: %s", verdict())
		}

		emit(68*time.Second, policy.Down, "m1", "m2", "m3")
		if absent() != "" || verdict() != policy.Up {
			t.Errorf("within a minute %q are absent, and the verdict is %s", absent(), verdict())
		}

		emit(72*time.Second, policy.Down, "m1", "m2", "m3")
		if absent() != "a1a2a3" || verdict() != policy.Down {
			t.Errorf("after a minute %q are absent, and the verdict is %s", absent(), verdict())
		}

		emit(200*time.Second, policy.Down, "m1", "m2") // a node is never absent
		if absent() != "a1a2a3" {
			t.Errorf("a silent node: %q are absent", absent())
		}

		emit(202*time.Second, policy.Down, "m1", "m2", "a2")
		if absent() != "a1a3" {
			t.Errorf("after a2 reported, %q are absent", absent())
		}

		proposed := len(l.Proposals())
		emit(250*time.Second, policy.Down, "m1", "m2", "a2")
		if len(l.Proposals()) != proposed {
			t.Errorf("though nothing happens: %s", l.Summary())
		}
	})
}

// A new leader waits a full minute before it marks agents absent, and marks none until every node supports that.
func TestNewLeaderWaitsBeforeMarkingAbsent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for name, c := range map[string]struct {
			feature int
			after   time.Duration
			absent  bool
		}{
			"just begun":     {feature.Latest, time.Duration(absentAfter) - time.Second, false},
			"a minute later": {feature.Latest, time.Duration(absentAfter) + time.Second, true},
			"a lower level":  {feature.Restore - 1, time.Hour, false},
		} {
			s := nodetest.State(1)
			s.Feature = c.feature
			s.Members.Set("a1", policy.Member{ID: "a1", Node: "a1", Cluster: "a1:7300", Feature: feature.Latest, Agent: true})
			s.Members.Set("a2", policy.Member{ID: "a2", Node: "a2", Cluster: "a2:7300", Feature: feature.Latest, Agent: true, Absent: true})
			l := newTestLeader(t, s)
			l.Reports.Add(nodetest.Report(s, "a1", 1, policy.Up, policy.Up, policy.Up))
			time.Sleep(time.Hour) // the node was a follower then
			l.startTime = time.Now()
			time.Sleep(c.after)
			l.MarkAbsentAgents(t.Context())

			if m, _ := l.Latest().Members.Get("a1"); m.Absent != c.absent {
				t.Errorf("%s: absent is %v", name, m.Absent)
			}
			if m, _ := l.Latest().Members.Get("a2"); !m.Absent {
				t.Errorf("%s: an agent is back without having reported", name)
			}
		}
	})
}
