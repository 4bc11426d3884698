package node

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/membership"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/timing"
)

// consultTimeout is how long a starting node waits for nodes that do not reply. It allows for a handshake and a call
// between continents.
const consultTimeout = 1500 * time.Millisecond

// startGate is a publisher whose Release takes effect only once the gate is open.
type startGate struct {
	membership.Publisher
	opened, released atomic.Bool
}

// Release lets serving start, now or when the gate opens.
func (g *startGate) Release() {
	g.released.Store(true)
	if g.opened.Load() {
		g.Publisher.Release()
	}
}

func (g *startGate) open() {
	g.opened.Store(true)
	if g.released.Load() {
		g.Publisher.Release()
	}
}

// consultPeers learns which endpoints failed while this node was away, and then lets it answer. Catching up with Raft
// is not enough, because nothing was committed if the majority was away too.
func (n *Node) consultPeers(ctx context.Context) {
	defer n.gate.open()
	defer time.AfterFunc(2*consultTimeout, n.gate.open).Stop() // a stuck prober must not keep DNS from starting

	ctx, cancel := context.WithTimeout(ctx, consultTimeout)
	defer cancel()

	for len(n.members.OtherNodes()) > 0 && n.port.Identity() == nil && ctx.Err() == nil {
		timing.Sleep(ctx, time.Millisecond)
	}
	n.island.Consult(ctx)
}
