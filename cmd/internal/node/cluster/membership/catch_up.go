package membership

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
)

// A starting node may be behind the others: by the changes made while it was down, or by everything if it is new. Raft
// delivers those in order, and serving each intermediate state would send clients to addresses that were retired long
// ago. So the node asks the others for their position, and publishes nothing new until it has reached it.
//
// If that takes over a second, it serves the state on its disk. It waits longer while another node is ahead of it, so that
// resolvers ask that node instead. When all nodes restart together, the one that is furthest ahead therefore answers even
// before they have a leader. A starting node also waits for a witness that is ahead: a witness answers no queries, but may
// be the only node left that knows of a drain. Even after that wait, package stranded withholds the answers while a
// nameserver that is up to date can answer instead.
//
// A node that was cut off catches up in the same way once it has a leader again, and keeps serving meanwhile.
const (
	serveStoredAfter = time.Second            // until the stored state is served, unless a peer is ahead
	serveStaleAfter  = 10 * time.Second       // until it is served while a peer is ahead, unless the node advances
	serveAnywayAfter = time.Minute            // until it is served in any case
	peerGoneAfter    = 2 * time.Second        // without a reply, after which a peer that was ahead no longer counts
	maxCaughtUpLag   = time.Second            // a node that lags by no more than this has caught up
	stuckAfter       = 5 * time.Second        // without progress; the peer that was ahead may be gone, so ask again
	CutOffAfter      = 5 * time.Second        // without a leader, after which the node must catch up again; times raftMultiplier
	CutOffPoll       = 100 * time.Millisecond // between checks whether the node was cut off
	peerPoll         = 100 * time.Millisecond // between checks whether a peer is ahead
	progressPoll     = 10 * time.Millisecond
)

// CatchUp brings a node up to date with the others, and decides when it starts serving.
type CatchUp struct {
	HasStoredState bool                                                     // the disk holds the last state that this node served
	PeerAddrs      func() []string                                          // returns the known addresses of the other nodes
	FetchProgress  func(ctx context.Context, addr string) (Progress, error) // returns another node's progress
	Position       func() policy.Position                                   // returns this node's position, published or not
	HasLeader      func() bool                                              // reports whether this node has a leader
	StartServing   func()                                                   // starts serving the state that is visible now
	Finish         func()                                                   // makes all applied changes visible and starts serving
	Finished       func() bool                                              // reports whether catching up is over

	// AwaitStored, if set, replaces the usual limits. It returns true once the stored state may be served, or false when
	// ctx is done.
	AwaitStored func(ctx context.Context) bool
	// NeedsLeader ignores the peers that have no leader, which may be as far behind as this node.
	NeedsLeader bool
}

// Progress is another node's position in the log.
type Progress struct {
	At  policy.Position
	Led bool // it has a leader
}

// catchUpAttempt is the state of one call of CatchUp.Run.
type catchUpAttempt struct {
	peerAhead atomic.Pointer[time.Time] // when a peer was last seen to be ahead of the stored state
	advanced  atomic.Pointer[time.Time] // when the node last moved towards a peer's position
	lastWait  time.Duration             // how long it last took to reach a peer's position while the gap was shrinking
	askAgain  bool                      // the peers must be asked once more before the node may finish
}

// advancing reports whether entries are arriving. There is then a leader, so other nodes can answer for this one.
func (a *catchUpAttempt) advancing() bool {
	at := a.advanced.Load()
	return at != nil && time.Since(*at) < stuckAfter
}

// waitLimit returns how long after its start the node may withhold its stored state, from what it knows now.
func (a *catchUpAttempt) waitLimit() time.Duration {
	switch seen := a.peerAhead.Load(); {
	case a.advancing():
		return serveAnywayAfter
	case seen != nil && time.Since(*seen) < peerGoneAfter:
		return serveStaleAfter
	}
	return serveStoredAfter
}

// Run returns when the node has caught up, or ctx is done.
func (c *CatchUp) Run(ctx context.Context) {
	attempt := catchUpAttempt{lastWait: math.MaxInt64}
	if c.HasStoredState {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		go c.serveStoredLater(ctx, &attempt)
	}

	lastReply := time.Now()
	pause := progressPoll

	// A node without a state asks twice, because the first replies may come from the minority in a partition that has
	// ended since. It does not insist on a majority: serving a recent state is better than serving nothing.
	empty := c.Position().Index == 0
	attempt.askAgain = empty

	for !c.Finished() && ctx.Err() == nil {
		newest, replied := c.furthestPeer(ctx, empty)
		switch {
		case replied:
			lastReply = time.Now()
			if !c.followPeer(ctx, &attempt, newest) {
				continue // ask again without a pause
			}
			c.Finish()
		case c.hearsOnlyLeader(lastReply):
			c.Finish()
		}

		select {
		case <-ctx.Done():
		case <-time.After(pause):
		}
		pause = min(2*pause, serveStoredAfter/2)
	}
}

// serveStoredLater starts serving the stored state once waiting longer would do more harm, unless ctx is done first.
func (c *CatchUp) serveStoredLater(ctx context.Context, attempt *catchUpAttempt) {
	if c.AwaitStored != nil {
		if c.AwaitStored(ctx) {
			c.StartServing()
		}
		return
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	stored := c.Position()
	for _, addr := range c.PeerAddrs() {
		go c.watchPeer(ctx, attempt, addr, stored)
	}

	began := time.Now()
	for timing.Sleep(ctx, serveStoredAfter) {
		if time.Since(began) >= attempt.waitLimit() {
			c.StartServing()
			return
		}
	}
}

// watchPeer polls the node at addr until ctx is done, and records when it was last ahead of the stored state. One reply is
// not enough, because that node may not be up yet, or may die.
func (c *CatchUp) watchPeer(ctx context.Context, attempt *catchUpAttempt, addr string, stored policy.Position) {
	for ctx.Err() == nil {
		if p, err := c.FetchProgress(ctx, addr); err == nil && stored.Before(p.At) {
			attempt.peerAhead.Store(new(time.Now()))
		}
		timing.Sleep(ctx, peerPoll)
	}
}

// followPeer waits until this node has reached a peer's position, and reports whether it has then caught up. If it has
// not, the peers must be asked again.
func (c *CatchUp) followPeer(ctx context.Context, attempt *catchUpAttempt, newest policy.Position) (caughtUp bool) {
	took, reached := c.waitFor(ctx, attempt, newest)
	if !reached {
		return false
	}

	askAgain := attempt.askAgain
	attempt.askAgain = false
	if took > maxCaughtUpLag && took < attempt.lastWait { // more changes came in meanwhile, but the gap is shrinking
		attempt.lastWait = took
		return false
	}
	return !askAgain
}

// hearsOnlyLeader reports whether the leader reaches this node and it has a state, while its own calls have long failed.
func (c *CatchUp) hearsOnlyLeader(lastReply time.Time) bool {
	return c.HasLeader() && time.Since(lastReply) > serveStaleAfter && c.Position().Index > 0
}

// furthestPeer returns the furthest position among the other nodes, and whether any answered. It waits for a majority,
// counting this node unless it is empty, or for serveStoredAfter.
func (c *CatchUp) furthestPeer(ctx context.Context, empty bool) (newest policy.Position, anyReplied bool) {
	type reply struct {
		Progress
		err error
	}

	addrs := c.PeerAddrs()
	if len(addrs) == 0 {
		return newest, c.HasStoredState // the only node, or a new one that will learn of others
	}

	var requests sync.WaitGroup
	defer requests.Wait()

	ctx, cancel := context.WithTimeout(ctx, serveStoredAfter)
	defer cancel()

	answers := make(chan reply, len(addrs))
	for _, addr := range addrs {
		requests.Go(func() {
			p, err := c.FetchProgress(ctx, addr)
			answers <- reply{p, err}
		})
	}

	needed := (len(addrs) + 1) / 2
	if empty {
		needed = len(addrs)/2 + 1
	}

	for range addrs {
		t := <-answers
		if t.err != nil || (c.NeedsLeader && !t.Led) {
			continue
		}

		anyReplied = true
		if newest.Before(t.At) {
			newest = t.At
		}

		needed--
		if needed == 0 {
			break
		}
	}

	return newest, anyReplied
}

// waitFor waits until this node has reached a position, and returns how long that took. It gives up if the node stops
// advancing.
func (c *CatchUp) waitFor(ctx context.Context, attempt *catchUpAttempt, newest policy.Position) (took time.Duration, reached bool) {
	began := time.Now()
	at, moved := c.Position(), began
	tick := time.NewTicker(progressPoll)
	defer tick.Stop()

	for at.Before(newest) {
		select {
		case <-ctx.Done():
			return 0, false
		case <-tick.C:
		}

		if now := c.Position(); now != at {
			at, moved = now, time.Now()
			attempt.advanced.Store(new(moved))
		} else if c.Finished() || time.Since(moved) > stuckAfter {
			return 0, false
		}
	}

	return time.Since(began), true
}

// logStart logs how far the node has caught up, at growing intervals, until ctx is done.
func (m *Manager) logStart(ctx context.Context, position func() policy.Position) {
	for wait := 2 * time.Second; ; wait = min(2*wait, time.Minute) {
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		}
		m.Log.Info("this node is still catching up with the cluster", "index", position().Index, "after", time.Since(m.Began).Round(time.Second))
	}
}

// RunCatchUp brings the node up to date at startup, and again whenever it has been cut off or has rejoined, until ctx
// is done. If the node cannot catch up at startup, RunCatchUp calls beforeStored, and then publishes the stored state.
func (m *Manager) RunCatchUp(ctx context.Context, beforeStored func()) error {
	a := CatchUp{
		HasStoredState: m.Journal.Complete, PeerAddrs: m.peerAddrs, FetchProgress: m.fetchProgress, StartServing: m.Publisher.Release,
		HasLeader: func() bool { return m.Leaders.Leaderless() == 0 },
		Position: func() policy.Position {
			if store := m.store.Load(); store != nil {
				return m.Journal.RecoveredPosition(store.ReplicatedPosition())
			}
			return m.Journal.RecoveredPosition(m.State().Position())
		},
		Finish: func() {
			if store := m.store.Load(); store != nil {
				store.Release() // runStore then starts serving the released state
			} else {
				m.Publisher.Release()
			}
		},
		Finished: func() bool {
			store := m.store.Load()
			return m.IsRemoved() || (store != nil && !store.Held())
		},
	}

	first := a
	first.StartServing = func() {
		beforeStored()
		a.StartServing()
	}
	if m.Config.Edge && !m.Reloaded {
		first.AwaitStored = edgeStart{voters: m.OtherVoters, look: m.lookAt, askAround: m.AskAround}.await
		first.NeedsLeader = true
	}

	m.awaitIdentity(ctx, serveStoredAfter)

	starting, started := context.WithCancel(ctx)
	go m.logStart(starting, a.Position)
	first.Run(ctx)
	started()

	if ctx.Err() == nil && !m.IsRemoved() {
		m.Log.Info("this node has finished starting", "index", a.Position().Index, "after", time.Since(m.Began).Round(time.Millisecond))
		if err := m.announce(ctx); err != nil {
			m.Log.Debug("could not send this node's details to the cluster; retrying", "error", err)
		}
	}

	for {
		select {
		case <-ctx.Done():
			return nil
		case <-m.removed:
			return nil
		case <-time.After(timing.NextTick(CutOffPoll)):
		}

		store := m.store.Load()
		if store == nil { // the node is rejoining
			continue
		}
		if m.Leaders.Leaderless().Seconds() >= CutOffAfter.Seconds()*max(1, m.Config.Cluster.RaftMultiplier) {
			store.Hold()
		}
		if store.Held() {
			a.Run(ctx)
		}
	}
}

// peerAddrs returns the cluster addresses of the other voters. A node that has a state leaves out cluster.join, because
// it would wait for the nodes there that are long gone.
func (m *Manager) peerAddrs() []string {
	list := slices.Concat(m.VoterAddrs(), m.Trust.RosterAddrs())
	if m.State().Index == 0 {
		list = append(list, m.Config.Cluster.Join...)
		list = slices.DeleteFunc(list, func(addr string) bool { return addr == m.Config.Cluster.Advertise })
	}

	slices.Sort(list)
	return slices.Compact(list)
}

// fetchProgress asks the node at addr for its progress.
func (m *Manager) fetchProgress(ctx context.Context, addr string) (p Progress, err error) {
	reply, err := m.Peers.Ask(ctx, addr, rpc.CallStatus, rpc.StatusRequest{})
	if err != nil {
		m.CheckRemoved(err, addr)
		return p, err
	}

	// A node calls itself if it has moved to another's address, or has rejoined and still has its old record. In the
	// second case the reply has no ID.
	if reply.ID == m.ID.Get() || reply.ID == "" {
		return p, fmt.Errorf("the node at %s is this node itself, or has not finished joining", addr)
	}
	if reply.Applied == 0 {
		return p, errors.New("cannot tell whether this node is up to date by comparing it with another node, because that node has no cluster data yet")
	}

	p.At = policy.Position{Epoch: reply.Published.Epoch, Index: reply.Applied}
	p.Led = reply.Leader != ""
	if p.At.Epoch == 0 { // it has not published yet, so it reports no epoch
		p.At.Epoch = m.State().Epoch
	}

	return p, nil
}
