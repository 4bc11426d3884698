package node

import (
	"context"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// simLedger records the answers that clients received, and checks these guarantees:
//   - No node serves an empty state, or one older than its machine has served.
//   - Each log index has only one state.
//   - The state's clock is not ahead.
//   - An acknowledged write follows all writes acknowledged before it began, and is never lost.
type simLedger struct {
	w      *simWorld
	mu     sync.Mutex
	hashes map[uint64]uint64 // of the states that were served, by index
	shown  map[*simMachine]policy.Position
	acked  map[string]policy.Outcome
	newest uint64 // the highest acknowledged index
}

func newSimLedger(w *simWorld) *simLedger {
	return &simLedger{w: w, hashes: map[uint64]uint64{}, shown: map[*simMachine]policy.Position{}, acked: map[string]policy.Outcome{}}
}

// lastAcknowledged returns the highest acknowledged index.
func (l *simLedger) lastAcknowledged() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.newest
}

// checkServed checks a state that a machine starts to serve.
func (l *simLedger) checkServed(m *simMachine, s *policy.State) {
	l.mu.Lock()
	defer l.mu.Unlock()

	at, hash := s.Position(), s.Hash()
	if s.Cluster.ID == "" {
		l.w.violation("%s answers by an empty state, of change %d", m.name, s.Index)
	}
	if before := l.shown[m]; at.Before(before) {
		l.w.violation("%s answers by change %d, and did so by %d before", m.name, at.Index, before.Index)
	}
	if was, ok := l.hashes[s.Index]; ok && was != hash {
		l.w.violation("%s answers by another state of change %d than others", m.name, s.Index)
	}
	if ahead := time.Duration(s.Clock - time.Now().UnixNano()); ahead > time.Second {
		l.w.violation("the state's clock is %v ahead at change %d", ahead, s.Index)
	}
	l.hashes[s.Index], l.shown[m] = hash, at
}

// recordWrite checks and records an acknowledged write. last was the highest acknowledged index when it began, and
// based is the revision it required, if any.
func (l *simLedger) recordWrite(last uint64, based *uint64, o policy.Outcome) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if o.Index <= last {
		l.w.violation("%s was taken as change %d, and %d had been acknowledged when it was begun", o.Request, o.Index, last)
	}
	if based != nil && o.Revision != *based+1 {
		l.w.violation("%s was based on revision %d, and made %d", o.Request, *based, o.Revision)
	}

	l.acked[o.Request] = o
	l.newest = max(l.newest, o.Index)
}

// checkNoneLost checks that a state contains every acknowledged write.
func (l *simLedger) checkNoneLost(s *policy.State) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for request, o := range l.acked {
		if got, ok := s.Requests.Get(request); !ok || got.Index != o.Index || !s.Secrets.Has(request) {
			l.w.violation("%s was acknowledged as change %d, and is lost (%+v)", request, o.Index, got)
		}
	}
}

// write proposes a change at random nodes until one acknowledges it.
func (w *simWorld) write(ctx context.Context, r *rand.Rand, request string) {
	last := w.ledger.lastAcknowledged()
	c := change.Change{Request: request, Actor: "test", Body: change.PutSecret{Secret: secrets.Secret{Name: request, Sealed: make([]byte, 1+r.IntN(500))}}}
	conditional := r.IntN(2) == 0
	for ; ctx.Err() == nil; simSleep(ctx, 50*time.Millisecond) {
		nodes := w.running()
		if len(nodes) == 0 {
			continue
		}

		n := nodes[r.IntN(len(nodes))]
		if n.state().Cluster.ID == "" {
			continue
		}
		if c.IfMatch == nil && conditional {
			revision := n.state().Revision
			c.IfMatch = &revision
		}

		limit, cancel := context.WithCancel(ctx)
		stop := context.AfterFunc(n.port.up, cancel)
		o, err := n.store.Load().Propose(limit, c)
		stop()
		cancel()

		switch {
		case n.port.up.Err() != nil: // a killed node returns no response
		case err == nil:
			w.ledger.recordWrite(last, c.IfMatch, o)
			return
		case apierr.KindOf(err) == apierr.Stale:
			return
		case apierr.KindOf(err) != apierr.Unavailable && !strings.Contains(err.Error(), simRemoved):
			w.violation("%s at %s: %v", request, n.m.name, err)
			return
		}
	}
}
