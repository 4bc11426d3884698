package raftstore

import (
	"context"

	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// LeaderContactTimeout is how long a node counts as having a leader after its last contact with one.
const LeaderContactTimeout = maxPromotionSilence

// Standing is another node's Raft status: whether it has a leader, and how long its log is.
type Standing struct {
	Led  bool   // it is the leader, or had contact with one within [LeaderContactTimeout]
	Last uint64 // index of the last entry in its log

	Stopped bool // it has stopped at an entry that it cannot apply
}

// QueryStatus requests the Raft status of the node at addr.
func QueryStatus(ctx context.Context, c Calls, addr string) (Standing, error) {
	p, err := peer.Ask(ctx, c, addr, callStatus, peer.None{})
	if err != nil {
		return Standing{}, err
	}
	return Standing{Led: p.Leader != "" && p.Contact < LeaderContactTimeout, Last: p.Last, Stopped: p.Stopped}, nil
}
