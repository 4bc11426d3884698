package notify

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/egress"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

const (
	retryFor         = 30 * time.Minute // after this a message is dropped; a longer Retry-After still gets one more attempt
	attemptTimeout   = 10 * time.Second // for one request
	maxReplyBytes    = 64 << 10         // read of an HTTP reply's body
	maxDeferredMails = 100              // retried at once for some of their recipients
	maxErrorLength   = 500              // characters of an error
)

// An attempt is the result of sending a message once.
type attempt struct {
	connected  bool
	byProxy    bool // the reply may be the proxy's own
	refused    bool // the same message would be refused again
	code       int  // the HTTP status or SMTP reply code, or 0
	retryAfter time.Duration
	deferred   []string // the recipients for whom a mail server asked to try later
	err        error    // contains neither a URL nor a credential
}

// accepted reports whether the receiver has the message. One recipient of an email is enough.
func (a attempt) accepted() bool { return a.err == nil || a.code == egress.MailAccepted }

// final reports whether the receiver has accepted or refused the message.
func (a attempt) final() bool { return a.accepted() || a.refused }

// mayHaveArrived is like accepted, but also true if there was no reply, or one that leaves it open.
func (a attempt) mayHaveArrived() bool {
	unclear := []int{0, http.StatusInternalServerError, http.StatusBadGateway, http.StatusGatewayTimeout}
	return a.accepted() || (a.connected && !a.refused && slices.Contains(unclear, a.code))
}

// isRefusal reports whether a receiver's status or reply code says that it will not take a message.
func isRefusal(r *notification.Receiver, code int) bool {
	if r.Email != nil {
		return code >= 500
	}
	return code >= 300 && code < 500 && code != http.StatusTooManyRequests && code != http.StatusRequestTimeout
}

// A backoff spaces attempts exponentially and with jitter, so as not to overload a recovering receiver (I-19).
type backoff struct {
	longest time.Duration
	until   time.Time // no attempt is due before this
}

// fail puts off the attempt after one that failed.
func (b *backoff) fail(a attempt, now time.Time) {
	b.longest = min(max(2*b.longest, initialBackoff), maxBackoff)
	b.until = now.Add(max(a.retryAfter, rand.N(b.longest)))
	if a.refused {
		b.until = now.Add(max(a.retryAfter, maxBackoff))
	}
}

// retry calls try until its result is final, a deadline has passed or ctx ends, and returns the last result.
func retry(ctx context.Context, deadline time.Time, try func() attempt) attempt {
	var b backoff
	for {
		a := try()
		b.fail(a, time.Now())
		if a.final() || time.Now().After(deadline) || !timing.Sleep(ctx, time.Until(b.until)) {
			return a
		}
	}
}

// deliver makes and records one attempt. The caller may try again until a deadline.
func (n *Notifier) deliver(ctx context.Context, r *notification.Receiver, list []notification.Notice, deadline time.Time) attempt {
	a := n.sendAll(ctx, r, list, n.sendOrRelay)
	if ctx.Err() == nil {
		n.recordDelivery(ctx, newDelivery(r, list, a, deadline))
	}
	if a.accepted() && len(a.deferred) > 0 {
		go n.retryDeferred(ctx, *r, list, a.deferred)
	}
	return a
}

// retryDeferred sends an email to the recipients that the server deferred while it took others, as with greylisting. It
// runs beside later deliveries, so that one full mailbox does not hold up everybody's alerts.
func (n *Notifier) retryDeferred(ctx context.Context, r notification.Receiver, list []notification.Notice, to []string) {
	waiting := n.deferredMails.Add(1)
	defer n.deferredMails.Add(-1)

	r.Email = new(*r.Email)
	deadline := time.Now().Add(retryFor)
	for waiting <= maxDeferredMails && len(to) > 0 && time.Now().Before(deadline) && timing.Sleep(ctx, maxBackoff) {
		r.Email.To = to
		switch a := n.sendAll(ctx, &r, list, n.send); {
		case a.err == nil:
			d := newDelivery(&r, list, a, deadline)
			d.ID += "-deferred"
			n.recordDelivery(ctx, d)
			return
		case a.final():
			to = a.deferred
		}
	}
	n.cfg.Log.Warn("gave up delivering an email to some recipients", "receiver", r.Name, "message", messageID(r.Name, list))
}

// sendAll encodes notices, and passes each message to send until one must be retried. It returns the last failure, if any.
func (n *Notifier) sendAll(ctx context.Context, r *notification.Receiver, list []notification.Notice,
	send func(context.Context, *notification.Receiver, message) attempt) (result attempt) {
	messages, err := n.buildMessages(r, list)
	if err != nil {
		n.cfg.Failed()
		return attempt{refused: true, err: err}
	}

	for i := 0; i < len(messages) && result.final(); i++ {
		if a := send(ctx, r, messages[i]); a.err != nil || result.err == nil {
			result = a
		}
	}
	return result
}

// send makes one attempt.
func (n *Notifier) send(ctx context.Context, r *notification.Receiver, m message) (a attempt) {
	if r.Email != nil {
		a = n.sendMail(ctx, r.Email, m.body)
	} else {
		a = n.post(ctx, r, m)
	}
	if a.err == nil {
		return a
	}

	if len(a.err.Error()) > maxErrorLength { // it may quote the reply, and is kept with the delivery
		a.err = fmt.Errorf("%.*v…", maxErrorLength, a.err)
	}
	a.refused = isRefusal(r, a.code)
	n.cfg.Failed()
	return a
}

// client returns the client for connections to receivers.
func (n *Notifier) client() egress.Client {
	return egress.Client{Check: n.cfg.Check, Plain: n.cfg.Allow, Proxy: n.cfg.Proxy}
}

// Test sends a test notification to a receiver, without retries, and returns the result.
func (n *Notifier) Test(ctx context.Context, name string) (notification.Delivery, error) {
	s := n.cfg.State()
	o, ok := s.Receivers.Get(name)
	if !ok {
		return notification.Delivery{}, apierr.Errorf(apierr.NotFound, "there is no notification %q", name)
	}

	v := stampNotice(s, notification.Notice{Event: "config", What: "test", Firing: true, Severity: notification.Info, Key: "test", Text: "this is a test of Meridian's notifications; nothing is wrong"}, time.Now().UnixNano())
	list := []notification.Notice{v}
	a := n.sendAll(ctx, &o.Spec, list, n.send)
	if a.err == nil && (o.Spec.PagerDuty != nil || o.Spec.Alertmanager != nil) { // resolve the test's incident at once
		v.Firing, v.Resolves = false, true
		a = n.sendAll(ctx, &o.Spec, []notification.Notice{v}, n.send)
	}
	if a.err != nil && o.Spec.Email == nil {
		a.err = fmt.Errorf("%w%s", a.err, n.cfg.Proxy.Hint())
	}

	d := newDelivery(&o.Spec, list, a, time.Time{})
	d.Test = true
	n.recordDelivery(ctx, d)
	return d, nil
}
