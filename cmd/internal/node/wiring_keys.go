package node

import (
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/edge"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/rekey"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/trust"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// connectKeys connects the components that keep the node's keys, and registers their handlers. It needs the journal, the
// cluster port and the membership manager.
func (n *Node) connectKeys() {
	n.keyring = &rekey.Keyring{
		Dir: n.dir, Port: n.port, Trust: n.trust, Log: n.log, State: n.appliedState,
		Settled: func() uint64 {
			saved, _, _ := n.journal.Durable()
			return min(saved.Index, n.publisher.ServedIndex())
		},
	}
	n.members.Usable = n.keyring.Usable

	n.trust.Port = n.port
	n.trust.Removed = n.members.IsRemoved
	n.trust.Refused = n.members.HandleRefusal
	n.trust.Node = &trust.Node{
		Address: n.port.Addr().String(), State: n.appliedState, Progress: n.keyring.Progress, Failed: n.members.CheckRemoved,
		UpToDate: func() bool {
			return !n.members.CatchingUp() && n.leaders.Leaderless() == 0 && n.freshness.Lag().For == 0
		},
	}
	n.trust.Join = n.cfg.Cluster.Join
	n.trust.Known = func() []string {
		addrs := n.members.VoterAddrs()
		for _, m := range edge.Some(n.State(), n.id.Get(), 1) { // it may have stayed where it was when all voters moved
			addrs = append(addrs, m.Cluster)
		}
		return addrs
	}

	n.dir.BorrowOldKey(n.journal.Initial)
	n.trust.Load(n.journal.Initial)

	peer.Handle(n.port, rekey.CallKey, n.keyring.HandleKey)
	peer.Handle(n.port, trust.CallRoster, n.trust.HandleRoster)
	peer.Handle(n.port, trust.CallCertify, n.members.Certify)
	peer.Handle(n.port, trust.CallRecord, rekey.Registrar{State: n.appliedState, Commit: n.commit}.HandleRecord)
}
