package raftstore

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestCandidateVotesAfterLateHeartbeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stores, stop := newMemoryCluster(t, func(cfg *Config) {
			kept := memoryDisk{raft.NewInmemStore()}
			cfg.hooks.disk = func(d disk) disk {
				_ = d.Close()
				return kept
			}
		})
		defer stop()

		for _, s := range stores[1:] {
			eventually(t, "a new voter", func() bool { return stores[0].AddVoter(t.Context(), s.cfg.ServerID, s.cfg.LocalAddr) == nil })
		}

		voter := stores[1]
		eventually(t, "the configuration", func() bool { return len(voter.Status().Servers) == 3 })

		// From here on, the test sends the messages of both other nodes.
		for _, s := range stores {
			s.cfg.hooks.transport().(*raft.InmemTransport).DisconnectAll()
		}
		_, others := raft.NewInmemTransport("others")
		others.Connect("node1", voter.cfg.hooks.transport())
		from := func(s *Store) raft.RPCHeader {
			return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(s.cfg.ServerID), Addr: []byte(s.cfg.LocalAddr)}
		}

		// A heartbeat during a handover has the same result as one that races with the timeout.
		handover := &raft.TimeoutNowRequest{RPCHeader: from(stores[0])}
		if err := others.TimeoutNow("n1", "node1", handover, new(raft.TimeoutNowResponse)); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()

		term := voter.Status().Term
		heartbeat := &raft.AppendEntriesRequest{RPCHeader: from(stores[0]), Term: term}
		if err := others.AppendEntries("n1", "node1", heartbeat, new(raft.AppendEntriesResponse)); err != nil {
			t.Fatal(err)
		}
		if st := voter.Status(); st.Role != "candidate" || st.Leader == "" {
			t.Fatalf("the node is a %v, want a candidate that names a leader", st)
		}

		time.Sleep(3 * voter.cfg.HeartbeatTimeout) // in virtual time

		var vote raft.RequestPreVoteResponse
		request := &raft.RequestPreVoteRequest{RPCHeader: from(stores[2]), Term: term + 1, LastLogTerm: term}
		if err := others.RequestPreVote("n1", "node1", request, &vote); err != nil || !vote.Granted {
			t.Errorf("the pre-vote was not granted (error %v); the node is a %v", err, voter.Status())
		}
	})
}
