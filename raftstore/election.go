package raftstore

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// Left to itself, the library notices a dead leader after one to three heartbeat timeouts, and relies on that spread
// to keep candidates apart. Across an ocean the spread is no longer than a vote takes, so elections are slow and still
// collide. Here a follower gives up after exactly one timeout, and rivals settle in the pre-vote who goes first. A
// pre-vote is only advice, so none of this affects Raft's safety.

var errStaleLeader = errors.New("a late heartbeat from the last leader keeps this node from voting")

// watchLeaderSilence makes Raft check for a dead leader as soon as the heartbeat timeout has passed, until ctx is done.
// A node that has just started has no leader to wait for, and checks after half that time. If Raft cannot forget
// the leader, it reports that on reopen.
func (s *Store) watchLeaderSilence(ctx context.Context, inst *instance, reopen chan<- error) {
	timeout := s.cfg.HeartbeatTimeout
	timer := time.NewTimer(timeout / 2)
	defer timer.Stop()

	for {
		select {
		case <-timer.C:
		case <-ctx.Done():
			return
		}

		left := timeout - time.Since(inst.raft.LastContact())
		if left > 0 {
			timer.Reset(left)
			continue
		}

		if inst.hasStaleLeader() {
			reopen <- errStaleLeader
			return
		}

		if inst.raft.State() == raft.Follower {
			inst.checkHeartbeat()
		}
		timer.Reset(timeout)
	}
}

// hasStaleLeader reports whether this node is a candidate that still names a leader. The library handles heartbeats
// outside its main loop, so one can set the leader just as the node becomes a candidate. Only followers forget a silent
// leader, so the node would refuse all other candidates for as long as that leader is gone.
func (i *instance) hasStaleLeader() bool {
	before := i.raft.State()
	leader, _ := i.raft.LeaderWithID()
	return leader != "" && before == raft.Candidate && i.raft.State() == raft.Candidate
}

// checkHeartbeat makes a follower check its last contact now. The library does so whenever the timeout is lowered.
func (i *instance) checkHeartbeat() {
	i.reloading.Lock()
	defer i.reloading.Unlock()

	usual := i.raft.ReloadableConfig()
	longer := usual
	longer.HeartbeatTimeout++
	longer.ElectionTimeout++

	// Both are as valid as the configuration that Raft started with.
	_ = i.raft.ReloadConfig(longer)
	_ = i.raft.ReloadConfig(usual)
}

// campaign decides when a candidate repeats a pre-vote, and when it lets a rival go first.
type campaign struct {
	timeout   time.Duration // the election timeout
	candidate func() bool   // reports whether this node is a candidate

	round atomic.Pointer[raft.RequestPreVoteRequest] // the request that this node's current round sends to every voter

	mu      sync.Mutex
	rival   raft.RequestPreVoteRequest // the strongest recent request of another candidate
	rivalAt time.Time
	yielded time.Time // when this node last began to yield
}

// yieldPause is the number of election timeouts after which a node may yield again. A rival that can send but not
// receive would otherwise keep everybody from winning.
const yieldPause = 10

// noteRival records the pre-vote request of another candidate.
func (c *campaign) noteRival(req raft.RequestPreVoteRequest) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if time.Since(c.rivalAt) > c.timeout || !outranks(&c.rival, &req) {
		c.rival = req
		c.rivalAt = time.Now()
	}
}

// yields reports whether the candidate that sent own should leave the election to a rival.
func (c *campaign) yields(own *raft.RequestPreVoteRequest) bool {
	c.mu.Lock()
	defer c.mu.Unlock()

	if time.Since(c.rivalAt) > c.timeout || c.rival.Term != own.Term || !outranks(&c.rival, own) {
		return false
	}
	if time.Since(c.yielded) > yieldPause*c.timeout {
		c.yielded = time.Now()
	}
	return time.Since(c.yielded) < c.timeout
}

// outranks reports whether candidate a goes before b: it has the later term, the longer log, or else the lower ID.
func outranks(a, b *raft.RequestPreVoteRequest) bool {
	switch {
	case a.Term != b.Term:
		return a.Term > b.Term
	case a.LastLogTerm != b.LastLogTerm:
		return a.LastLogTerm > b.LastLogTerm
	case a.LastLogIndex != b.LastLogIndex:
		return a.LastLogIndex > b.LastLogIndex
	}
	return string(a.ID) < string(b.ID)
}

// preVote calls ask, which fills in resp, until the pre-vote is granted or this round of the election is over. A voter
// refuses for as long as it still counts on the old leader, which is often only a moment longer than this node did.
func (c *campaign) preVote(req *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse, ask func() error) error {
	c.round.Store(req)
	for pause := c.timeout / 64; ; pause = min(2*pause, c.timeout/8) {
		if err := ask(); err != nil || resp.Term > req.Term {
			return err
		}
		if resp.Granted {
			resp.Granted = !c.yields(req)
			return nil
		}

		time.Sleep(pause)
		if !c.candidate() || c.round.Load() != req {
			return nil
		}
	}
}

// watchRivals tells the instance's campaign of the pre-vote requests that arrive while this node has no leader, until
// ctx is done.
func (i *instance) watchRivals(ctx context.Context) {
	observer := raft.NewObserver(nil, false, func(o *raft.Observation) bool { // runs before the request is answered
		req, ok := o.Data.(raft.RequestPreVoteRequest)
		if leader, _ := i.raft.LeaderWithID(); ok && leader == "" {
			i.campaign.noteRival(req)
		}
		return false
	})

	i.raft.RegisterObserver(observer)
	defer i.raft.DeregisterObserver(observer)
	<-ctx.Done()
}
