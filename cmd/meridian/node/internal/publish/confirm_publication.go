package publish

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/find"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/rpc"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/apierr"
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

// Settle waits up to two seconds for every reachable node to publish and journal the change at index, and returns each
// node's result.
func (c *Confirmer) Settle(ctx context.Context, index uint64) []policy.Publication {
	local := func(ctx context.Context) (policy.Publication, error) { return c.SettleLocal(ctx, index), nil }
	replies := rpc.Broadcast(ctx, c.Peers, find.Nodes(c.State(), ""), rpc.SettleTimeout, "settle", rpc.SettleRequest{Index: index}, local)
	list := make([]policy.Publication, len(replies))
	for i, r := range replies {
		if list[i] = r.Value; r.Err != nil {
			list[i] = policy.Publication{Error: r.Err.Error()}
		}
		list[i].Node, list[i].ID = r.Node, r.ID
	}
	return list
}

// SettleLocal waits until this node has published and journalled the change at index.
func (c *Confirmer) SettleLocal(ctx context.Context, index uint64) policy.Publication {
	p := policy.Publication{Reachable: true}
	if c.CatchingUp() { // writes do not wait for such a node
		p.Error = "it is behind the others and catching up"
		return p
	}
	var err error
	if p.PublishedAt, err = c.Publisher.Wait(ctx, index); err != nil {
		p.Error = fmt.Sprintf("not published yet: %v", err)
		return p
	}
	if p.JournalledAt, err = c.Journal.Wait(ctx, index); err != nil {
		p.Error = fmt.Sprintf("published, but not on its disk yet: %v", err)
	}
	return p
}

// HandleSettle serves another node's request to confirm a change.
func (c *Confirmer) HandleSettle(ctx context.Context, _ string, body []byte) ([]byte, error) {
	var req rpc.SettleRequest
	if err := json.Unmarshal(body, &req); err != nil {
		return nil, apierr.Errorf(apierr.Invalid, "cannot read the request: %v", err)
	}
	ctx, cancel := context.WithTimeout(ctx, rpc.SettleTimeout-100*time.Millisecond)
	defer cancel()
	return json.Marshal(c.SettleLocal(ctx, req.Index))
}
