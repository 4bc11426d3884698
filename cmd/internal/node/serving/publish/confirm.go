package publish

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// Confirmer waits until nodes have published a change and written it to their journals.
type Confirmer struct {
	State     func() *policy.State
	Peers     *rpc.Client
	Publisher *Publisher
	Journal   interface {
		Wait(ctx context.Context, index uint64) (time.Time, error)
	}
	CatchingUp func() bool // reports whether this node is not following the log
}

// Confirm waits up to two seconds for every reachable node to publish and journal the change at index, and returns each
// nameserver's result. It waits for witnesses too, because they serve the API.
func (c *Confirmer) Confirm(ctx context.Context, index uint64) []policy.Publication {
	return c.confirm(ctx, c.Peers, index)
}

// ConfirmWrite is like Confirm, but waits only briefly for edges.
func (c *Confirmer) ConfirmWrite(ctx context.Context, index uint64) []policy.Publication {
	return c.confirm(ctx, c.Peers.WaitingForEdges(rpc.WriteWait), index)
}

func (c *Confirmer) confirm(ctx context.Context, peers *rpc.Client, index uint64) []policy.Publication {
	local := func(ctx context.Context) (policy.Publication, error) { return c.ConfirmLocal(ctx, index), nil }
	replies := rpc.Broadcast(ctx, peers, find.Nodes(c.State(), ""), rpc.ConfirmTimeout, CallConfirm, rpc.ConfirmRequest{Index: index}, local)
	replies = slices.DeleteFunc(replies, func(r rpc.Reply[policy.Publication]) bool { return r.Witness })

	list := make([]policy.Publication, len(replies))
	for i, r := range replies {
		list[i] = r.Value
		if r.Err != nil {
			list[i] = policy.Publication{Reachable: r.Err == rpc.ErrSlow, Error: r.Err.Error()}
		}
		list[i].Node, list[i].ID = r.Node, r.ID
	}
	return list
}

// NodesBehind is like Confirm, but returns the labels of the reachable nodes that have not published the change.
func (c *Confirmer) NodesBehind(ctx context.Context, index uint64) (labels []string) {
	for _, p := range c.Confirm(ctx, index) {
		if p.Reachable && p.PublishedAt.IsZero() {
			labels = append(labels, p.Node)
		}
	}
	return labels
}

// ConfirmLocal waits until this node has published and journalled the change at index.
func (c *Confirmer) ConfirmLocal(ctx context.Context, index uint64) policy.Publication {
	p := policy.Publication{Reachable: true}
	if c.CatchingUp() { // writes do not wait for such a node
		p.Error = "it is behind the others and catching up"
		return p
	}

	var err error
	if p.PublishedAt, err = c.Publisher.Wait(ctx, index); err != nil {
		p.Error = withCause("not published yet", err)
		return p
	}
	if p.JournalledAt, err = c.Journal.Wait(ctx, index); err != nil {
		p.Error = withCause("published, but not on its disk yet", err)
	}
	return p
}

// withCause appends err to text, unless it only says that the wait is over.
func withCause(text string, err error) string {
	if errors.Is(err, context.DeadlineExceeded) {
		return text
	}
	return fmt.Sprintf("%s: %v", text, err)
}

// CallConfirm asks a node to confirm a change.
var CallConfirm = peer.Call[rpc.ConfirmRequest, policy.Publication]{Name: "settle"}

// HandleConfirm serves [CallConfirm].
func (c *Confirmer) HandleConfirm(ctx context.Context, _ string, req rpc.ConfirmRequest) (policy.Publication, error) {
	ctx, cancel := context.WithTimeout(ctx, rpc.ConfirmTimeout-100*time.Millisecond)
	defer cancel()
	return c.ConfirmLocal(ctx, req.Index), nil
}
