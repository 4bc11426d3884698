package notify

import (
	"context"
	"net/http"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/timing"
	"github.com/meridian-gtm/meridian/policy/notification"
)

// callTimeout is how long a drill's webhook call is retried.
const callTimeout = 2 * time.Minute

// Call calls a drill's webhook, and retries until it succeeds, fails permanently or callTimeout passes. It connects and
// signs as for notifications. The call's key is sent as Idempotency-Key, so that the receiver can act only once.
func (n *Notifier) Call(ctx context.Context, call notification.WebhookCall) (code int, err error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()

	r, m := callMessage(call)
	wait := initialBackoff
	for {
		a := n.send(ctx, r, m)
		if a.final(r) || !timing.Sleep(ctx, max(a.retryAfter, wait)) {
			return a.code, a.err
		}
		wait = min(2*wait, maxBackoff)
	}
}

// CallOnce is like Call, but makes a single attempt.
func (n *Notifier) CallOnce(ctx context.Context, call notification.WebhookCall) (code int, err error) {
	r, m := callMessage(call)
	a := n.send(ctx, r, m)
	return a.code, a.err
}

// callMessage converts a webhook call to a receiver and a message for send.
func callMessage(call notification.WebhookCall) (*notification.Receiver, message) {
	return &notification.Receiver{Name: "call " + call.Key, Webhook: &notification.WebhookReceiver{URL: call.URL, Secret: call.Secret}},
		message{id: call.Key, url: call.URL, body: call.Body, header: http.Header{
			"Content-Type": {"application/json"}, "Idempotency-Key": {call.Key}, "User-Agent": {"Meridian"},
		}}
}
