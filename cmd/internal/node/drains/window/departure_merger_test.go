package window

import (
	"slices"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
)

func TestDeparturesOfOneDecisionAreJoined(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	ms := func(n int) *time.Duration {
		d := time.Duration(n) * time.Millisecond
		return &d
	}
	j := newDepartureMerger()
	verdict := departureReply{Service: www, Endpoint: epA, Cause: policy.DepartureVerdict, Decided: 7, Index: 20, TTL: 30, Left: time.Second, ToGo: 30 * time.Second, Applied: ms(1500)}
	j.add("ns1", verdict, now)
	verdict.Index = 21
	verdict.Left = 800 * time.Millisecond
	verdict.ToGo = 31 * time.Second
	verdict.TTL = 31
	verdict.Applied = ms(1400)
	verdict.Last = ms(900)
	j.add("ns2", verdict, now)
	j.add("ns1", departureReply{Service: www, Endpoint: epA, Cause: policy.DepartureIsland, Index: 20, Left: time.Minute}, now)
	j.add("ns2", departureReply{Service: www, Endpoint: epA, Cause: policy.DepartureIsland, Index: 20, Left: time.Minute}, now)

	list := j.list()
	if len(list) != 3 {
		t.Fatalf("%d departures", len(list))
	}

	d := list[0]
	if d.Index != 20 || d.MaxTTL != 31 || !d.CommittedAt.Equal(now.Add(-1500*time.Millisecond)) || !d.PublishedAt.Equal(now.Add(-800*time.Millisecond)) ||
		!d.ClosesAt.Equal(now.Add(31*time.Second)) || !d.LastAnswer.Equal(now.Add(-900*time.Millisecond)) || len(d.Nodes) != 2 || !slices.IsSortedFunc(d.Nodes, func(a, b policy.NodeDeparture) int { return len(a.Node) - len(b.Node) }) {
		t.Errorf("merged departure = %+v, want index 20 and TTL 31, with the times of both nodes combined", d)
	}
}

func TestRestartIsNoTimeOfPublication(t *testing.T) {
	started := time.Unix(1000, 0)
	e := Departure{cause: policy.DepartureVerdict, by: "check/us/a@web", decided: started.Add(-time.Minute).UnixNano(), leftAt: started.Add(time.Second)}
	if !e.predatesProcess(started, 0) {
		t.Error("the restart counts as the node's removal")
	}

	e.lastAnswer = e.leftAt
	if e.predatesProcess(started, 0) {
		t.Error("answers after the restart do not count")
	}
}

func TestLeaderlessPeriods(t *testing.T) {
	at := func(s int64) time.Time { return time.Unix(s, 0) }
	node := func(changes ...int64) rpc.Reply[leaderPeriodsReply] {
		var log leaderLog
		for i, s := range changes {
			log.record(i%2 == 0, at(s))
		}
		return rpc.Reply[leaderPeriodsReply]{Value: log.ages(at(100)), ReceivedAt: at(100)}
	}

	got := leaderlessPeriods([]rpc.Reply[leaderPeriodsReply]{node(1, 10, 30, 50, 71), node(2, 51, 70), node(80)})
	if want := []policy.Period{{To: at(1)}, {From: at(51), To: at(70)}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
