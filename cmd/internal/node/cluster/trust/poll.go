package trust

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// CallRoster asks a node for its roster, given the digest of the caller's. [Keeper.HandleRoster] serves it.
var CallRoster = peer.Call[string, *Roster]{Name: "roster", ForAgents: true}

const (
	pollInterval = 2 * time.Second
	lateReplies  = time.Second // how long a poll waits for the other nodes once one has answered
)

// poller holds the results of asking other nodes for their rosters.
type poller struct {
	urgent  atomic.Bool // poll without waiting for pollInterval
	refused atomic.Bool

	last         time.Time
	source       string    // the node that had the newest roster, or ""
	refusedSince time.Time // the first refusal since a node last answered, or zero
}

// reply is one node's response to CallRoster.
type reply struct {
	addr   string
	edge   bool
	roster *Roster
	err    error
}

// HandleRoster serves [CallRoster]. It sends only the version if the caller has the same content.
func (k *Keeper) HandleRoster(_ context.Context, from, digest string) (*Roster, error) {
	if from == k.Port.Identity().NodeID || k.Removed() { // cluster.join may list this node too
		return nil, nil
	}

	r := k.Roster()
	if r != nil && digest == r.digest() {
		r = &Roster{At: r.At}
	}
	return r, nil
}

// IsRefused reports whether for some time the member has reached only nodes with which it cannot authenticate.
func (k *Keeper) IsRefused() bool { return k.polls.refused.Load() }

// findSource returns the address of a node that is as current as the roster, or "". A member that does not follow the log
// first asks the nodes for a newer roster.
func (k *Keeper) findSource(ctx context.Context) string {
	p := &k.polls
	if k.Node != nil && k.Node.UpToDate() {
		k.followState()
		p.noteAccepted()
		return k.Node.Address
	}
	if !p.urgent.Swap(false) && time.Since(p.last) < pollInterval {
		return p.source
	}

	replies := k.askNodes(ctx)
	p.last = time.Now()
	p.source = ""

	var newest Version
	for _, r := range replies {
		if r.err != nil {
			if k.Node != nil {
				k.Node.Failed(r.err, r.addr)
			}
			continue
		}
		if r.roster.Members != nil {
			k.Update(r.roster)
		}
		if newest.before(r.roster.At) {
			newest, p.source = r.roster.At, r.addr
		}
	}

	if p.countRefusals(replies) {
		k.Refused(ctx)
	}
	return p.source
}

// countRefusals updates the result of IsRefused, and returns true once every warnAfter while that holds.
func (p *poller) countRefusals(replies []reply) bool {
	// Edges that are shut out together still accept each other, so they count only if no voter refuses.
	byVoter := slices.ContainsFunc(replies, func(r reply) bool { return !r.edge && peer.IsUntrusted(r.err) })
	answered := slices.ContainsFunc(replies, func(r reply) bool {
		return !errors.As(r.err, new(*peer.CallError)) && !(r.edge && byVoter)
	})
	refused := slices.ContainsFunc(replies, func(r reply) bool { return peer.IsUntrusted(r.err) })

	switch {
	case answered:
		p.noteAccepted()
	case refused && p.refusedSince.IsZero():
		p.refusedSince = time.Now()
	case refused && time.Since(p.refusedSince) > warnAfter:
		p.refusedSince = time.Now()
		p.refused.Store(true)
		return true
	}
	return false
}

func (p *poller) noteAccepted() {
	p.refusedSince = time.Time{}
	p.refused.Store(false)
}

// askNodes makes CallRoster at every known address, and returns the rosters and the errors.
func (k *Keeper) askNodes(ctx context.Context) []reply {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()

	digest := k.Roster().digest()
	addrs := k.NodeAddrs()
	replies := make([]reply, len(addrs))

	var calls sync.WaitGroup
	for i, addr := range addrs {
		calls.Go(func() {
			r := &replies[i]
			r.addr = addr
			r.edge = k.isEdge(addr)
			r.roster, r.err = peer.Ask(ctx, k.Port, addr, CallRoster, digest)
			if r.roster != nil {
				time.AfterFunc(lateReplies, cancel)
			}
		})
	}

	calls.Wait()
	return slices.DeleteFunc(replies, func(r reply) bool { return r.err == nil && r.roster == nil })
}
