package notify

import (
	"context"
	"errors"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

// A RelayRequest asks another node to send a message. That node takes the URL, the headers and PagerDuty's routing key
// from its own state, and applies its own address restrictions.
type RelayRequest struct {
	Receiver string `json:"receiver"`
	ID       string `json:"id"`
	Body     []byte `json:"body"`
}

// A RelayReply is a receiver's response to a relayed message.
type RelayReply struct {
	Code       int           `json:"code"`
	RetryAfter time.Duration `json:"retryAfter,omitempty"`
	Error      string        `json:"error,omitempty"`
	ByProxy    bool          `json:"byProxy,omitempty"` // it may come from the node's proxy, so a further node should try
}

// sendOrRelay is like send, but has another node try if this one cannot connect, or may have reached only its proxy. A
// receiver that is only slow would get a copy from each.
func (n *Notifier) sendOrRelay(ctx context.Context, r *notification.Receiver, m message) attempt {
	a := n.send(ctx, r, m)
	if (a.connected && !a.byProxy) || n.cfg.Relay == nil {
		return a
	}

	req, err := relayRequest(r, m)
	if err != nil {
		return a
	}

	reply, err := n.cfg.Relay(ctx, req)
	if err != nil || (reply.ByProxy && a.connected && !a.refused) { // another proxy's refusal must not end the retries
		return a
	}

	a = attempt{connected: true, refused: isRefusal(r, reply.Code), code: reply.Code, retryAfter: reply.RetryAfter}
	if reply.Error != "" {
		a.err = errors.New(reply.Error)
	}
	return a
}

// relayRequest returns the request that relays a message. It has no routing key: calls are compressed, so their size would
// reveal how much of the key the users' text repeats.
func relayRequest(r *notification.Receiver, m message) (req RelayRequest, err error) {
	req = RelayRequest{Receiver: r.Name, ID: m.header.Get("X-Meridian-Id"), Body: m.body}
	if r.PagerDuty != nil {
		req.Body, err = withRoutingKey(m.body, "")
	}
	return req, err
}

// Relay makes one attempt for the leader. It returns an error if this node cannot connect either.
func (n *Notifier) Relay(ctx context.Context, req RelayRequest) (reply RelayReply, err error) {
	o := n.cfg.State().Receivers.Ref(req.Receiver)
	if o == nil {
		return reply, apierr.Errorf(apierr.NotFound, "there is no notification %q", req.Receiver)
	}

	// Every message to a receiver has the same URL and credentials.
	messages, err := n.buildMessages(&o.Spec, []notification.Notice{{Event: "config", Firing: true}})
	if err != nil {
		return reply, err
	}

	m := messages[0]
	m.body = req.Body
	if o.Spec.Webhook != nil {
		m.header.Set("X-Meridian-Id", req.ID)
	}

	if pd := o.Spec.PagerDuty; pd != nil {
		key, err := n.secret(&pd.RoutingKey)
		if err != nil {
			return reply, err
		}
		if m.body, err = withRoutingKey(req.Body, key); err != nil {
			return reply, err
		}
	}

	a := n.send(ctx, &o.Spec, m)
	if !a.connected {
		return reply, a.err
	}

	reply = RelayReply{Code: a.code, RetryAfter: a.retryAfter, ByProxy: a.byProxy}
	if a.err != nil {
		reply.Error = a.err.Error()
	}
	return reply, nil
}
