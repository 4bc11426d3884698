package raftstore

import (
	"errors"
	"testing"

	"github.com/hashicorp/raft"
)

// A second handover to a stalled voter blocks inside Raft. If the lead is lost meanwhile, that handover never ends, and
// the instance refuses every change when it leads again. Only reopening it helps.
func TestLeaderRecoversFromEndlessHandover(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	old := c.leader()
	inst := old.store.running.Load()
	rest := c.followers()
	stalled := rest[0]
	other := rest[1]

	// After a restart the voter has no pipeline, so the leader waits for each of its responses.
	stalled.stop()
	old.write("missed")
	fault, entered, release := hangOp("StoreLogs")
	defer release()
	stalled.faults.set(fault)
	stalled.start()
	<-entered

	for range 2 {
		eventually(t, "a handover that fails by itself", func() bool {
			err := old.store.handOver(t.Context(), inst, Server{ID: stalled.cfg.ServerID, Addr: stalled.cfg.LocalAddr})
			return !errors.Is(err, raft.ErrLeadershipTransferInProgress)
		})
	}

	// elect makes a node campaign at once, which the stuck leader cannot prevent.
	elect := func(nd, by *testNode) {
		t.Helper()
		term := nd.store.Status().Term
		eventually(t, "a new term", func() bool {
			if from := by.store.running.Load(); from != nil {
				request := raft.TimeoutNowRequest{ProtocolVersion: raft.ProtocolVersionMax}
				_ = from.trans.TimeoutNow(raft.ServerID(nd.cfg.ServerID), raft.ServerAddress(nd.cfg.LocalAddr), &request, new(raft.TimeoutNowResponse))
			}
			return nd.store.Status().Term > term
		})
	}

	elect(other, old)
	other.write("elsewhere")
	stalled.faults.set(nil)
	release()
	c.awaitConvergence()

	elect(old, other)
	old.write("again")
	c.awaitConvergence()
}
