package membership

import (
	"context"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
)

// A node whose process or machine was paused still believes its state to be current. So when it wakes, it asks the
// others at once, and answers nothing while one shows it to be behind: resolvers then ask another node.
const (
	minPause    = 5 * time.Second // after a shorter one, the leader's messages are waiting to be read
	maxWithhold = 5 * time.Second // from waking; after that, old answers are better than none
)

// WakeGuard keeps a node that was paused from serving an old state.
type WakeGuard struct {
	PeerAddrs    func() []string                                        // returns the addresses of the other nodes
	FetchApplied func(ctx context.Context, addr string) (uint64, error) // returns the index of another node's state
	Published    func() uint64                                          // returns the index that this node serves
	Withhold     func(bool)                                             // stops or resumes answering
	// AssumeBehind withholds the answers until the first reply too. An edge may have been confirmed as stopped meanwhile.
	AssumeBehind bool
}

// Run watches for pauses until ctx is done.
func (g *WakeGuard) Run(ctx context.Context) error {
	last := time.Now()
	return timing.Every(ctx, CutOffPoll, func() {
		// The monotonic clock stands still while a machine is suspended. A step of the wall clock costs only a question.
		if max(time.Since(last), time.Since(last.Round(0))) >= minPause {
			g.wake(ctx)
		}
		last = time.Now()
	})
}

// wake asks the other nodes for their progress, and withholds answers until this node has reached it.
func (g *WakeGuard) wake(ctx context.Context) {
	var requests sync.WaitGroup
	defer requests.Wait()

	ctx, cancel := context.WithTimeout(ctx, maxWithhold)
	defer cancel()
	defer g.Withhold(false)

	addrs := g.PeerAddrs()
	replies := make(chan uint64, len(addrs))
	for _, addr := range addrs {
		requests.Go(func() { g.ask(ctx, addr, replies) })
	}

	var newest uint64
	for waiting := len(addrs); ctx.Err() == nil; {
		behind := g.Published() < newest || (g.AssumeBehind && newest == 0)
		g.Withhold(behind)
		if !behind && waiting == 0 {
			return
		}

		select {
		case index := <-replies:
			newest = max(newest, index)
			waiting--
		case <-time.After(progressPoll):
		case <-ctx.Done():
		}
	}
}

// ask sends the index of the node at addr to replies. It retries, because the node may have closed its connections
// during the pause.
func (g *WakeGuard) ask(ctx context.Context, addr string, replies chan<- uint64) {
	for pause := progressPoll; ctx.Err() == nil; pause *= 2 {
		if index, err := g.FetchApplied(ctx, addr); err == nil {
			replies <- index
			return
		}
		timing.Sleep(ctx, pause)
	}
}

// NewWakeGuard returns the node's guard. published and withhold are as in [WakeGuard].
func (m *Manager) NewWakeGuard(published func() uint64, withhold func(bool)) *WakeGuard {
	return &WakeGuard{
		PeerAddrs: m.peerAddrs, Published: published, Withhold: withhold, AssumeBehind: m.Config.Edge,
		FetchApplied: func(ctx context.Context, addr string) (uint64, error) {
			reply, err := m.Peers.Ask(ctx, addr, rpc.CallStatus, rpc.StatusRequest{})
			return reply.Applied, err
		},
	}
}
