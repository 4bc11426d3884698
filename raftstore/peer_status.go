package raftstore

import (
	"context"
	"encoding/json"
	"fmt"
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
	answer, err := c.Call(ctx, addr, callStatus, nil)
	if err != nil {
		return Standing{}, err
	}
	var p progress
	if err := json.Unmarshal(answer, &p); err != nil {
		return Standing{}, fmt.Errorf("the node at %s gives an answer that cannot be read: %w", addr, err)
	}
	return Standing{Led: p.Leader != "" && p.Contact < LeaderContactTimeout, Last: p.Last, Stopped: p.Stopped}, nil
}
