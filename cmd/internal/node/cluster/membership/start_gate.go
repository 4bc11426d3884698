package membership

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
)

// consultTimeout is how long a starting node waits for nodes that do not reply. It allows for a handshake and a call
// between continents.
const consultTimeout = 1500 * time.Millisecond

// StartGate is a Publisher whose Release takes effect only once the gate is open. [Manager.OpenGate] opens it.
type StartGate struct {
	Publisher
	opened, released atomic.Bool
}

// Release lets serving start, now or when the gate opens.
func (g *StartGate) Release() {
	g.released.Store(true)
	if g.opened.Load() {
		g.Publisher.Release()
	}
}

func (g *StartGate) open() {
	g.opened.Store(true)
	if g.released.Load() {
		g.Publisher.Release()
	}
}

// OpenGate calls consult to learn which endpoints failed while this node was away, and then lets the node answer.
// Catching up with Raft is not enough, because nothing was committed if the majority was away too.
func (m *Manager) OpenGate(ctx context.Context, gate *StartGate, consult func(context.Context)) {
	defer gate.open()
	defer time.AfterFunc(2*consultTimeout, gate.open).Stop() // a stuck prober must not keep DNS from starting

	ctx, cancel := context.WithTimeout(ctx, consultTimeout)
	defer cancel()

	m.awaitIdentity(ctx, consultTimeout)
	consult(ctx)
}

// awaitIdentity waits until a node that knows of others has loaded its identity, for at most limit. Until then its calls
// fail, and it counts itself among the others.
func (m *Manager) awaitIdentity(ctx context.Context, limit time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	for len(m.OtherVoters()) > 0 && m.Port.Identity() == nil && ctx.Err() == nil {
		timing.Sleep(ctx, time.Millisecond)
	}
}
