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

// A node that starts may be behind the others: by what was changed while it was
// away, or by everything, when it is new. Raft brings it all that in order, and if it
// answered by each state on the way, it would send clients to addresses that were
// given up long ago. So it asks the others how far they are, and shows nothing new
// before it is as far. What it has on its disk it answers by when nobody else is
// there, and also when catching up takes too long: soon if that was true a moment
// ago, so that nodes which are restarted one after the other, and have no leader for
// a while, do not all fall silent. A node that was cut off for a while does the same
// when it hears a leader again, and answers on meanwhile.
const (
	soonAfter  = time.Second      // from the start, a node answers by its disk if nobody says that this is out of date
	lateAfter  = 10 * time.Second // from the start it does so in any case; and for so long what was true then is not out of date
	levelAge   = time.Second      // what a node shows was the newest so long ago at the most, when it counts as level with the others
	stuckAfter = 5 * time.Second  // without progress: whoever was ahead may be gone, so the others are asked again
	cutOff     = 5 * time.Second  // without a leader
	reachEvery = 10 * time.Millisecond
)

// arrival brings a node level with the others.
type arrival struct {
	kept    bool                                                     // the disk has what this node answered by last
	others  func() []string                                          // addresses of the other nodes, as far as they are known
	ask     func(ctx context.Context, addr string) (progress, error) // how far another node is
	reached func() policy.Position                                   // how far this one is, shown or not
	led     func() bool                                              // a leader is heard
	answer  func()                                                   // lets answers begin by what is shown
	level   func()                                                   // shows all, and lets answers begin
	over    func() bool                                              // all is shown
}

// progress is how far another node is.
type progress struct {
	at     policy.Position
	beyond time.Duration // since when it has been further than the node that asks; 0 if it is not
}

// run ends when the node is level with the others.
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
			if took > levelAge && took < last { // much has come meanwhile, but less each time
				last = took
				continue
			}
			a.level()
		case a.led() && time.Since(lastHeard) > lateAfter && a.reached().Index > 0: // others reach this node, and it does not reach them
			a.level()
		}
		select {
		case <-ctx.Done():
		case <-time.After(pause):
		}
		pause = min(2*pause, soonAfter/2)
	}
}

// newest is how far the others are, as soon as most nodes, this one among them, have been heard, or after soonAfter.
func (a *arrival) newest(ctx context.Context) (newest progress, heard bool) {
	type told struct {
		progress
		err error
	}
	addrs := a.others()
	if len(addrs) == 0 {
		return newest, a.kept // the only node there is; or a new one, which will know of others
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

// reach waits until this node is as far as others were, and says how long that took. It gives up when nothing moves.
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

// arrive is the arrival of this node.
func (n *Node) arrive(ctx context.Context) error {
	a := arrival{
		kept: n.kept, others: n.otherPorts, ask: n.askProgress, answer: n.publisher.release,
		led: func() bool { return n.leaderless() == 0 },
		reached: func() policy.Position {
			if store := n.store.Load(); store != nil {
				return n.regained(store.Reached())
			}
			return n.regained(n.State().Position())
		},
		level: func() {
			if store := n.store.Load(); store != nil {
				store.Release() // runStore lets answers begin, by what that shows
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
		case <-time.After(cadence.Next(pulseEvery)):
		}
		store := n.store.Load()
		if store == nil { // it joins again
			continue
		}
		if n.leaderless() >= cutOff {
			store.Hold()
		}
		if store.Held() {
			a.run(ctx)
		}
	}
}

// otherPorts are the cluster ports of the other nodes. One that has no state yet knows those of Raft, and where it joins.
func (n *Node) otherPorts() (list []string) {
	for _, m := range n.others() {
		list = append(list, m.Cluster)
	}
	if n.State().Index > 0 {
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

// askProgress asks another node how far it is. Nodes of earlier versions answer all of it, too.
func (n *Node) askProgress(ctx context.Context, addr string) (p progress, err error) {
	var told toldStatus
	if err := n.call(ctx, addr, "status", struct{}{}, &told); err != nil {
		n.turnedAway(err, addr)
		return p, err
	}
	if told.Applied == 0 {
		return p, errors.New("it has no state yet")
	}
	here := n.State().Position()
	p.at = policy.Position{Epoch: told.Published.Epoch, Index: told.Applied}
	if p.at.Epoch == 0 { // it answers nobody yet, and so does not say
		p.at.Epoch = here.Epoch
	}
	if here.Index > 0 && here.Before(p.at) {
		var next policy.Publication
		if err := n.call(ctx, addr, "settle", settleRequest{here.Index + 1}, &next); err != nil {
			return p, err
		}
		p.beyond = 1
		if !next.PublishedAt.IsZero() { // else it answers nobody yet, and does not know
			p.beyond = max(1, told.At.Sub(next.PublishedAt))
		}
	}
	return p, nil
}
