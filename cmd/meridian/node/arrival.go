package node

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/cadence"
	"github.com/meridian-gtm/meridian/policy"
)

// A starting node may be behind the others: by the changes made while it was down, or by everything if it is new. Raft
// delivers those in order, and serving each intermediate state would send clients to addresses that were retired long
// ago. So the node asks the others for their position, and publishes nothing new until it has reached it.
//
// It serves the state on its disk if no other node responds, and also if catching up takes too long. If that state was
// current a moment ago it does so early, so that a rolling restart with a leaderless gap does not silence every node. A
// node that was cut off catches up in the same way once it has a leader again, and keeps serving meanwhile.
const (
	soonAfter  = time.Second            // until the stored state is served, unless a peer shows it to be stale
	lateAfter  = 10 * time.Second       // until it is served in any case; also how long a state must lag to be stale
	levelAge   = time.Second            // a node that lags by no more than this has caught up
	stuckAfter = 5 * time.Second        // without progress; the peer that was ahead may be gone, so ask again
	cutOff     = 5 * time.Second        // without a leader, after which the node must catch up again
	holdPoll   = 100 * time.Millisecond // between checks whether the node was cut off
	reachEvery = 10 * time.Millisecond
)

// arrival brings a node up to date with the others, and decides when it starts serving.
type arrival struct {
	kept    bool                                                     // the disk holds the last state that this node served
	others  func() []string                                          // returns the known addresses of the other nodes
	ask     func(ctx context.Context, addr string) (progress, error) // returns another node's progress
	reached func() policy.Position                                   // returns this node's position, published or not
	led     func() bool                                              // reports whether this node has a leader
	answer  func()                                                   // starts serving the state that is visible now
	level   func()                                                   // makes all applied changes visible and starts serving
	over    func() bool                                              // reports whether catching up is over
}

// progress is another node's position in the log.
type progress struct {
	at     policy.Position
	beyond time.Duration // how long it has been ahead of the asking node; 0 if it is not
}

// run returns when the node has caught up, or ctx is done.
func (a *arrival) run(ctx context.Context) {
	var outdated atomic.Bool
	if a.kept {
		soon := time.AfterFunc(soonAfter, func() {
			if !outdated.Load() {
				a.answer()
			}
		})
		late := time.AfterFunc(lateAfter, a.answer)
		defer soon.Stop()
		defer late.Stop()
	}
	last, lastHeard, pause := time.Duration(math.MaxInt64), time.Now(), reachEvery
	for !a.over() && ctx.Err() == nil {
		newest, ok := a.newest(ctx)
		switch {
		case ok:
			if newest.beyond >= lateAfter {
				outdated.Store(true)
			}
			lastHeard = time.Now()
			took, there := a.reach(ctx, newest.at)
			if !there {
				continue
			}
			if took > levelAge && took < last { // more changes came in meanwhile, but the gap is shrinking
				last = took
				continue
			}
			a.level()
		case a.led() && time.Since(lastHeard) > lateAfter && a.reached().Index > 0: // the leader reaches this node, but its own calls fail
			a.level()
		}
		select {
		case <-ctx.Done():
		case <-time.After(pause):
		}
		pause = min(2*pause, soonAfter/2)
	}
}

// newest returns the furthest progress among the other nodes, and whether any answered. It waits for a majority,
// counting this node, or for soonAfter.
func (a *arrival) newest(ctx context.Context) (newest progress, heard bool) {
	type told struct {
		progress
		err error
	}
	addrs := a.others()
	if len(addrs) == 0 {
		return newest, a.kept // the only node, or a new one that will learn of others
	}
	var asking sync.WaitGroup
	defer asking.Wait()
	ctx, cancel := context.WithTimeout(ctx, soonAfter)
	defer cancel()
	answers := make(chan told, len(addrs))
	for _, addr := range addrs {
		asking.Go(func() {
			p, err := a.ask(ctx, addr)
			answers <- told{p, err}
		})
	}
	enough := (len(addrs) + 1) / 2
	for range addrs {
		t := <-answers
		if t.err != nil {
			continue
		}
		heard = true
		newest.beyond = max(newest.beyond, t.beyond)
		if newest.at.Before(t.at) {
			newest.at = t.at
		}
		if enough--; enough == 0 {
			break
		}
	}
	return newest, heard
}

// reach waits until this node has reached a position, and returns how long that took. It gives up if the node stops
// advancing.
func (a *arrival) reach(ctx context.Context, newest policy.Position) (took time.Duration, there bool) {
	began := time.Now()
	at, moved := a.reached(), began
	tick := time.NewTicker(reachEvery)
	defer tick.Stop()
	for at.Before(newest) {
		select {
		case <-ctx.Done():
			return 0, false
		case <-tick.C:
		}
		if now := a.reached(); now != at {
			at, moved = now, time.Now()
		} else if a.over() || time.Since(moved) > stuckAfter {
			return 0, false
		}
	}
	return time.Since(began), true
}

// arrive brings the node up to date at startup, and again whenever it has been cut off or has rejoined, until ctx is
// done.
func (n *manager) arrive(ctx context.Context) error {
	a := arrival{
		kept: n.journal.kept, others: n.otherPorts, ask: n.askProgress, answer: n.publisher.release,
		led: func() bool { return n.leaders.leaderless() == 0 },
		reached: func() policy.Position {
			if store := n.store.Load(); store != nil {
				return n.journal.regained(store.Reached())
			}
			return n.journal.regained(n.state().Position())
		},
		level: func() {
			if store := n.store.Load(); store != nil {
				store.Release() // runStore then starts serving the released state
			} else {
				n.publisher.release()
			}
		},
		over: func() bool {
			store := n.store.Load()
			return n.expelled() || store != nil && !store.Held()
		},
	}
	began := time.Now()
	a.run(ctx)
	if ctx.Err() == nil && !n.expelled() {
		n.log.Info("this node has caught up", "index", a.reached().Index, "after", time.Since(began).Round(time.Millisecond))
		if err := n.announce(ctx); err != nil {
			n.log.Debug("could not send this node's details to the cluster; retrying", "error", err)
		}
	}
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-n.out:
			return nil
		case <-time.After(cadence.Next(holdPoll)):
		}
		store := n.store.Load()
		if store == nil { // the node is rejoining
			continue
		}
		if n.leaders.leaderless() >= cutOff {
			store.Hold()
		}
		if store.Held() {
			a.run(ctx)
		}
	}
}

// otherPorts returns the cluster addresses of the other nodes. A node without a state uses Raft's configuration and
// cluster.join.
func (n *manager) otherPorts() (list []string) {
	for _, m := range n.others() {
		list = append(list, m.Cluster)
	}
	if n.state().Index > 0 {
		return list
	}
	list = append(list, n.cfg.Cluster.Join...)
	if store := n.store.Load(); store != nil {
		for _, server := range store.Status().Servers {
			list = append(list, server.Addr)
		}
	}
	slices.Sort(list)
	return slices.DeleteFunc(slices.Compact(list), func(addr string) bool { return addr == n.cfg.Cluster.Advertise })
}

// askProgress asks the node at addr for its progress, using only calls that earlier releases also answer.
func (n *manager) askProgress(ctx context.Context, addr string) (p progress, err error) {
	var told toldStatus
	if err := n.peers.call(ctx, addr, "status", struct{}{}, &told); err != nil {
		n.turnedAway(err, addr)
		return p, err
	}
	if told.Applied == 0 {
		return p, errors.New("it has no state yet")
	}
	here := n.state().Position()
	p.at = policy.Position{Epoch: told.Published.Epoch, Index: told.Applied}
	if p.at.Epoch == 0 { // it has not published yet, so it reports no epoch
		p.at.Epoch = here.Epoch
	}
	if here.Index > 0 && here.Before(p.at) {
		var next policy.Publication
		if err := n.peers.call(ctx, addr, "settle", settleRequest{here.Index + 1}, &next); err != nil {
			return p, err
		}
		p.beyond = 1
		if !next.PublishedAt.IsZero() { // zero if it has not published yet
			p.beyond = max(1, told.At.Sub(next.PublishedAt))
		}
	}
	return p, nil
}
