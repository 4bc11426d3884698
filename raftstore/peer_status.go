package raftstore

import (
	"context"
	"encoding/json"
	"fmt"
)

// LedFor is how long a node counts as having a leader after its last contact with one.
const LedFor = maxPromotionSilence

// Standing is another node's Raft status: whether it has a leader, and how long its log is.
type Standing struct {
	Led  bool   // it is the leader, or had contact with one within [LedFor]
	Last uint64 // index of the last entry in its log
}

// Ask requests the Raft status of the node at addr.
func Ask(ctx context.Context, c Calls, addr string) (Standing, error) {
	answer, err := c.Call(ctx, addr, callStatus, nil)
	if err != nil {
		return Standing{}, err
	}
	var p progress
	if err := json.Unmarshal(answer, &p); err != nil {
		return Standing{}, fmt.Errorf("the node at %s gives an answer that cannot be read: %w", addr, err)
	}
	return Standing{Led: p.Leader != "" && p.Contact < LedFor, Last: p.Last}, nil
}
