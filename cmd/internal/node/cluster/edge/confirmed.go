package edge

import (
	"context"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
)

// No drain waits for an edge that is confirmed as stopped. One that hears of its confirmation therefore answers nothing
// until it has caught up with the node that told it.

const (
	resumeInterval = 100 * time.Millisecond // between checks whether it has caught up
	edgesAsked     = 5
)

// AskAround checks in with the voters and a few edges, and waits for their replies. An edge calls it before it serves a
// stored state.
func (l *Link) AskAround(ctx context.Context) {
	peers := l.Peers.CallingAll() // without a voter's news, every other edge seems silent
	members := append(l.Voters(), Some(l.State(), l.Peers.Self(), edgesAsked)...)
	for _, r := range rpc.Broadcast(ctx, peers, members, refreshTimeout, Call, CheckIn{}, nil) {
		l.noteConfirmed(r.Value.Confirmed)
	}
}

// noteConfirmed records a value of News.Confirmed, and withholds the answers while they are older than the highest.
func (l *Link) noteConfirmed(index uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.confirmed = max(l.confirmed, index)
	l.Withhold(l.Served() < l.confirmed)
}
