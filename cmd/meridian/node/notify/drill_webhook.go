package notify

import (
	"context"
	"errors"
	"net"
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

	mayHaveActed := false
	a := retry(ctx, time.Now().Add(callTimeout), func() attempt {
		a := n.call(ctx, call)
		mayHaveActed = mayHaveActed || !a.turnedAway()
		return a
	})

	if a.err != nil && !mayHaveActed {
		return a.code, noEffectError{a.err}
	}
	return a.code, a.err
}

// turnedAway reports whether a request found no server, or was rejected as the caller's mistake. A conflict does not
// count, because it can mean that the work is under way.
func (a attempt) turnedAway() bool {
	if op, ok := errors.AsType[*net.OpError](a.err); ok {
		return op.Op == "dial"
	}
	return a.code/100 == 4 && a.code != http.StatusConflict
}

// A noEffectError is the error of a call whose attempts were all turned away.
type noEffectError struct{ error }

func (noEffectError) NoEffect() bool { return true }

func (e noEffectError) Unwrap() error { return e.error }

// CallOnce is like Call, but makes a single attempt.
func (n *Notifier) CallOnce(ctx context.Context, call notification.WebhookCall) (code int, err error) {
	a := n.call(ctx, call)
	return a.code, a.err
}

func (n *Notifier) call(ctx context.Context, call notification.WebhookCall) attempt {
	r := &notification.Receiver{Webhook: &notification.WebhookReceiver{Secret: call.Secret}}
	header := http.Header{"Content-Type": {"application/json"}, "Idempotency-Key": {call.Key}, "User-Agent": {"Meridian"}}
	return n.send(ctx, r, message{url: call.URL, body: call.Body, header: header})
}
