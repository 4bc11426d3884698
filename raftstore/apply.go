package raftstore

import (
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
)

// applyEntry decodes a log entry and applies it to s. It returns a panic as an error, which stops the state machine as
// an unknown change does.
func applyEntry(validated *change.ValidationCache, s *policy.State, l *raft.Log) (next *policy.State, o policy.Outcome, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("applying the Raft log entry panicked, which is a bug: %v", r)
		}
	}()

	c, err := change.Decode(l.Data)
	if err != nil {
		return nil, o, err
	}
	return validated.Apply(s, l.Index, c)
}
