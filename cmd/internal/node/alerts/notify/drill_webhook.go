package notify

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

// repeatCallsFor is how long after its first attempt a drill's webhook may be called again.
const repeatCallsFor = 2 * time.Minute

// maxCallReplyBytes is how much of the response to a call is read before the call counts as finished.
const maxCallReplyBytes = 32 << 20

// errNoConnection ends a call that has not connected in time.
var errNoConnection = fmt.Errorf("could not connect within %v", attemptTimeout)

// CallUntilDone calls a drill's webhook, and waits for the response until ctx ends. It repeats a call that has failed,
// unless it was refused or repeatCallsFor has passed, and first passes the error to failed. It connects and signs as
// for notifications. The call's key is sent as Idempotency-Key, so that the receiver can act only once.
//
// An error has a method NoEffect if no attempt so far can have acted.
func (n *Notifier) CallUntilDone(ctx context.Context, call notification.WebhookCall, failed func(code int, err error)) (code int, err error) {
	patience, cancel := context.WithTimeout(ctx, repeatCallsFor)
	defer cancel()

	var b backoff
	mayHaveActed := false
	for {
		a := n.call(ctx, call)
		mayHaveActed = mayHaveActed || !a.turnedAway()
		if a.err != nil && !mayHaveActed {
			a.err = noEffectError{a.err}
		}
		if a.final() || patience.Err() != nil {
			return a.code, a.err
		}

		b.fail(a, time.Now())
		failed(a.code, a.err)
		if !timing.Sleep(patience, time.Until(b.until)) {
			return a.code, a.err
		}
	}
}

// turnedAway reports whether a request found no server, or was rejected as the caller's mistake. A conflict does not
// count, because it can mean that the work is under way.
func (a attempt) turnedAway() bool {
	if errors.Is(a.err, errNoConnection) {
		return true
	}
	if op, ok := errors.AsType[*net.OpError](a.err); ok {
		return op.Op == "dial"
	}
	return a.code/100 == 4 && a.code != http.StatusConflict
}

// A noEffectError is the error of a call whose attempts were all turned away.
type noEffectError struct{ error }

func (noEffectError) NoEffect() bool { return true }

func (e noEffectError) Unwrap() error { return e.error }

// CallOnce is like CallUntilDone, but makes a single attempt.
func (n *Notifier) CallOnce(ctx context.Context, call notification.WebhookCall) (code int, err error) {
	a := n.call(ctx, call)
	return a.code, a.err
}

func (n *Notifier) call(ctx context.Context, call notification.WebhookCall) attempt {
	r := &notification.Receiver{Webhook: &notification.WebhookReceiver{Secret: call.Secret}}
	header := http.Header{"Content-Type": {"application/json"}, "Idempotency-Key": {call.Key}, "User-Agent": {"Meridian"}}
	return n.send(ctx, r, message{url: call.URL, body: call.Body, header: header, mayTakeLong: true})
}
