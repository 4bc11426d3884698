package raftstore

import (
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// pipeline wraps a raft.AppendPipeline, and closes it after the first unsuccessful response. Raft reads no responses
// after that, but may send another request before it notices, and block forever. The follower would then get heartbeats
// but no entries, and Raft could not be shut down (hashicorp/raft#612).
type pipeline struct {
	raft.AppendPipeline
	responses chan raft.AppendFuture
	closed    chan struct{}
	once      sync.Once

	idlePause time.Duration // between requests without news
	sentAt    time.Time
	sentIndex uint64 // the commit index in the last request
}

// AppendEntriesPipeline opens a pipeline, which sends a follower entries without waiting for earlier responses.
func (t *transport) AppendEntriesPipeline(id raft.ServerID, addr raft.ServerAddress) (raft.AppendPipeline, error) {
	inner, err := t.NetworkTransport.AppendEntriesPipeline(id, t.dialAddress(id, addr))
	if err != nil {
		return nil, err
	}
	p := &pipeline{AppendPipeline: inner, responses: make(chan raft.AppendFuture), closed: make(chan struct{})}
	p.idlePause = t.idlePause(id)
	go p.forwardResponses()
	return p, nil
}

// forwardResponses passes responses on to Raft, and closes the pipeline after an unsuccessful one.
func (p *pipeline) forwardResponses() {
	for {
		select {
		case f := <-p.AppendPipeline.Consumer():
			select {
			case p.responses <- f:
			case <-p.closed:
				return
			}
			if !f.Response().Success {
				_ = p.Close()
				return
			}
		case <-p.closed:
			return
		}
	}
}

// AppendEntries sends a request without waiting for its response. It refuses one that must be split, which Raft then
// sends outside the pipeline. It drops one without news during the idle pause. Raft does not use the future that it
// returns, and reads only those from Consumer.
func (p *pipeline) AppendEntries(req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	if fittingEntries(req.Entries) < len(req.Entries) {
		return nil, errors.New("the follower is too far behind for a pipeline")
	}

	if len(req.Entries) == 0 && req.LeaderCommitIndex == p.sentIndex && time.Since(p.sentAt) < p.idlePause {
		return nil, nil
	}

	p.sentAt, p.sentIndex = time.Now(), req.LeaderCommitIndex
	return p.AppendPipeline.AppendEntries(req, resp)
}

// Consumer returns the channel of responses.
func (p *pipeline) Consumer() <-chan raft.AppendFuture { return p.responses }

// Close closes the pipeline, and unblocks any pending calls.
func (p *pipeline) Close() error {
	p.once.Do(func() { close(p.closed) })
	return p.AppendPipeline.Close()
}
