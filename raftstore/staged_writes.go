package raftstore

import (
	"context"
	"crypto/rand"
	"crypto/sha256"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/change"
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

		// A chunk whose outcome was unknown may have been committed, so that resending it conflicts. Start again from
		// the first chunk.
		retry := apierr.KindOf(err) == apierr.Conflict || apierr.KindOf(err) == apierr.Unavailable
		if !retry || try == maxStageAttempts || ctx.Err() != nil {
			if apierr.KindOf(err) == apierr.Unavailable { // chunks have no effect without the final entry
				err = apierr.Errorf(apierr.Unavailable, "nothing was changed: could not write all parts of a %d-byte change (%v); try again when the cluster has a leader with free disk space", len(body), err)
			}
			return policy.Outcome{}, err
		}
	}

	c.Body = &change.CommitStaged{ID: id, SHA256: sum[:], Chunks: chunks}
	e, err := newEntry(c)
	if err != nil {
		return policy.Outcome{}, err
	}
	return s.proposeEntry(ctx, e, size)
}

// stageChunks commits body as a sequence of chunks, and returns their number.
func (s *Store) stageChunks(ctx context.Context, actor, id string, body []byte) (chunks int, err error) {
	for seq := 0; len(body) > 0; seq++ {
		n := min(stageChunkSize, len(body))
		e, err := newEntry(change.Change{Actor: actor, Body: &change.StageChunk{ID: id, Seq: seq, Data: body[:n]}})
		if err != nil {
			return 0, err
		}

		o, err := s.proposeEntry(ctx, e, 0)
		if err != nil {
			return 0, err
		}
		if o.Refused != nil {
			return 0, o.Refused
		}

		body = body[n:]
		chunks++
	}

	return chunks, nil
}
