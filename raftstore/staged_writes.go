package raftstore

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// Large changes are staged in the log in chunks, and then applied by one small entry, so that a verdict never waits
// behind an entry of megabytes.
const (
	stageThreshold   = 256 << 10 // encoded bodies with more bytes are staged
	stageChunkSize   = 128 << 10
	maxStageAttempts = 3
)

// proposeStaged commits a large change in chunks. It runs on the proposing node, so that each chunk can go to whichever
// node is the leader at the time.
func (s *Store) proposeStaged(ctx context.Context, c change.Change, e change.Entry) (policy.Outcome, error) {
	body := e.Bare()
	if len(body) > change.MaxStaged {
		return policy.Outcome{}, apierr.Errorf(apierr.Invalid, "a change of %d bytes is over the limit of %d", len(body), change.MaxStaged)
	}
	if o, ok := s.State().Requests.Get(c.Request); ok && c.Request != "" {
		o.Replayed = true
		return o, nil
	}

	// The leader could judge the change only after all nodes had stored its chunks.
	done, refusal := s.admit(c)
	if refusal != nil {
		return s.refused(e, refusal), nil
	}
	defer done()

	size := len(body)
	if packed, ok := c.Body.(interface{ UncompressedSize() int }); ok {
		size = max(size, packed.UncompressedSize())
	}

	sum := sha256.Sum256(body)
	id := "stage-" + rand.Text()
	chunks := 0
	for try := 1; ; try++ {
		var err error
		if chunks, err = s.stageChunks(ctx, c.Actor, id, body); err == nil {
			break
		}

		// A chunk that arrived twice may have restarted the write, and another leader may do better. Start again from
		// the first chunk.
		retry := apierr.KindOf(err) == apierr.Conflict || apierr.KindOf(err) == apierr.Unavailable
		if !retry || try == maxStageAttempts || ctx.Err() != nil {
			if apierr.KindOf(err) == apierr.Unavailable {
				err = s.stagingError(len(body), chunks)
			}
			return policy.Outcome{}, err
		}
	}

	c.Body = change.CommitStaged{ID: id, SHA256: sum[:], Chunks: chunks}
	e, err := newEntry(c)
	if err != nil {
		return policy.Outcome{}, err
	}
	return s.proposeEntry(ctx, e, size)
}

// stagingError returns the error for a change of size bytes that stalled after some chunks. Those have no effect
// without the final entry.
func (s *Store) stagingError(size, chunks int) error {
	var why string
	switch leader := s.reachableLeader(); leader {
	case "":
		why = s.noLeaderError().Error()
	case s.cfg.ServerID:
		why = "this leader cannot commit; check its links to the other nodes, and their disks"
	default:
		why = fmt.Sprintf("the link to the leader, %s, is too slow, or the leader cannot commit; send the change to that node", s.label(leader))
	}
	return apierr.Errorf(apierr.Unavailable, "nothing was changed: a change of %d bytes stalled after %d of them: %s", size, chunks*stageChunkSize, why)
}

// stageChunks commits body as a sequence of chunks, and returns how many were committed. Each has its own timeout, so a
// write that makes progress never runs out of time.
func (s *Store) stageChunks(ctx context.Context, actor, id string, body []byte) (chunks int, err error) {
	for data := range slices.Chunk(body, stageChunkSize) {
		e, err := newEntry(change.Change{Actor: actor, Body: change.StageChunk{ID: id, Seq: chunks, Data: data}})
		if err != nil {
			return chunks, err
		}

		o, repeated, err := s.replicate(ctx, e, 0, true)
		if err != nil {
			return chunks, err
		}

		// A repeated chunk is out of order if the earlier attempt was committed. The final entry verifies the whole.
		if o.Refused != nil && !(repeated && o.Refused.Kind == apierr.Conflict) {
			return chunks, o.Refused
		}
		chunks++
	}

	return chunks, nil
}
