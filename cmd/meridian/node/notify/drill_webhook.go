package notify

import (
	"context"
	"net/http"
	"time"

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
		var after time.Duration
		code, after, err = n.send(ctx, r, m)
		if err == nil || (code >= 300 && code < 500 && code != http.StatusTooManyRequests && code != http.StatusRequestTimeout) {
			return code, err
		}
		if !sleep(ctx, max(after, wait)) {
			return code, err
		}
		wait = min(2*wait, maxBackoff)
	}
}

// CallOnce is like Call, but makes a single attempt.
func (n *Notifier) CallOnce(ctx context.Context, call notification.WebhookCall) (code int, err error) {
	r, m := callMessage(call)
	code, _, err = n.send(ctx, r, m)
	return code, err
}

// callMessage converts a webhook call to a receiver and a message for send.
func callMessage(call notification.WebhookCall) (*notification.Receiver, message) {
	return &notification.Receiver{Name: "call " + call.Key, Webhook: &notification.WebhookReceiver{URL: call.URL, Secret: call.Secret}},
		message{id: call.Key, url: call.URL, body: call.Body, header: http.Header{
			"Content-Type": {"application/json"}, "Idempotency-Key": {call.Key}, "User-Agent": {"Meridian"},
		}}
}
