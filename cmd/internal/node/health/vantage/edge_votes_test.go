package vantage

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/policy"
)

func TestEdgeFetchesVotes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := nodetest.State(1)
		voter, edge := &VoteServer{Reports: NewReportTable()}, NewReportTable()
		fetch := func() VotesReply {
			reply := voter.Serve("edge", edge.RequestVotes([]string{"m1", "unknown"}))
			edge.AddVotes(reply)
			return reply
		}

		for seq, status := range []policy.Status{policy.Up, policy.Down, policy.Up} {
			voter.Reports.Add(nodetest.Report(s, "m1", uint64(seq+1), policy.Up, status, policy.Up))
			fetch()
			if r, ok := edge.latest("m1"); !ok || r.Opinions[1].Status != status {
				t.Fatalf("after report %d, the edge has %+v, want b %v", seq+1, r, status)
			}
		}

		if reply := fetch(); len(reply) > 0 {
			t.Errorf("the edge got a report again, and would take it as fresh: %v", reply)
		}

		edge = NewReportTable()
		time.Sleep(time.Minute) // in virtual time
		if reply := fetch(); len(reply) > 0 {
			t.Errorf("the edge got the report of a silent vantage: %v", reply)
		}
	})
}
