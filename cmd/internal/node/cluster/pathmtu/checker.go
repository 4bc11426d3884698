// Package pathmtu finds the links between nodes that drop large packets. Heartbeats and votes cross such a link, so
// nothing else shows it until a larger change fails. Start with [Checker].
package pathmtu

import (
	"context"
	"crypto/rand"
	"errors"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// Call carries padding, which [Handle] discards. A node that is starting refuses it, which proves just as much.
var Call = peer.Call[peer.Raw, peer.None]{Name: "padding"}

const (
	usualSize  = 2 << 10 // fills an Ethernet frame
	jumboSize  = 9 << 10 // fills a jumbo frame
	jumboEvery = 8       // calls, because traffic between regions costs money

	interval  = 15 * time.Second // between calls, unless the last one stalled
	timeout   = 4 * time.Second  // longer than a dial may take, so that a host that is down shows as such
	failAfter = 2                // stalled calls; the second has a new connection, so small packets do arrive
)

// Checker sends the other nodes a large message now and then. Each tests its own direction.
type Checker struct {
	Others func() []policy.Member // returns the other nodes
	Sender peer.Sender            // has connections that no other calls need

	mu    sync.Mutex
	paths map[string]path // by member ID
}

// A path holds the results of the calls to one node.
type path struct {
	ended  int // calls that did not stall, so that one that does is repeated at its size
	stalls int // in a row
	next   time.Time
}

// Handle serves [Call].
func Handle(context.Context, string, peer.Raw) (peer.None, error) { return peer.None{}, nil }

// Run checks the links until ctx is done.
func (c *Checker) Run(ctx context.Context) error {
	var poller rpc.Poller
	return timing.Every(ctx, time.Second, func() { poller.Poll(ctx, c.due(), timeout, c.check) })
}

// due returns the nodes that are due for a call, and forgets those that have left.
func (c *Checker) due() (list []policy.Member) {
	c.mu.Lock()
	defer c.mu.Unlock()

	paths := map[string]path{}
	for _, m := range c.Others() {
		paths[m.ID] = c.paths[m.ID]
		if time.Now().After(paths[m.ID].next) {
			list = append(list, m)
		}
	}

	c.paths = paths
	return list
}

// check makes one call, and records the result.
func (c *Checker) check(ctx context.Context, m policy.Member) {
	c.mu.Lock()
	p := c.paths[m.ID]
	c.mu.Unlock()

	size := usualSize
	if p.ended%jumboEvery == 0 {
		size = jumboSize
	}

	padding := make([]byte, size)
	rand.Read(padding) // connections are compressed
	if _, err := peer.Ask(ctx, c.Sender, m.Cluster, Call, padding); isStall(err) {
		p.stalls++
	} else {
		p = path{ended: p.ended + 1, next: time.Now().Add(interval)}
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.paths[m.ID] = p
}

// isStall reports whether a call timed out on an open connection. That includes the TLS handshake, which is large too.
func isStall(err error) bool {
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "dial" {
		return false
	}
	return errors.Is(err, context.DeadlineExceeded)
}

// Stalled returns the IDs of the nodes that accept connections, but do not answer large messages.
func (c *Checker) Stalled() (ids []string) {
	c.mu.Lock()
	defer c.mu.Unlock()

	for id, p := range c.paths {
		if p.stalls >= failAfter {
			ids = append(ids, id)
		}
	}
	return ids
}

// AddAlarm warns of the links that drop large packets, given every member's status. It leaves out the nodes that neither
// replied nor send reports, because a frozen process accepts connections too. silence is as in [rpc.Client].
func AddAlarm(replies []rpc.Reply[rpc.StatusReply], silence func(id string) time.Duration, a *policy.Alarms) {
	var links []string
	for _, from := range replies {
		for _, to := range replies {
			if slices.Contains(from.Value.Stalled, to.ID) && (to.Value.Reachable || silence(to.ID) == 0) {
				links = append(links, "between "+min(from.Node, to.Node)+" and "+max(from.Node, to.Node))
			}
		}
	}
	if len(links) == 0 {
		return
	}

	slices.Sort(links)
	alarm.LargePacketsLost.Raise(a, "large packets are lost %s, although small ones arrive, so changes and automatic failovers may stall; "+
		"check the MTU of the path, and that firewalls let ICMP through", strings.Join(slices.Compact(links), ", "))
}
