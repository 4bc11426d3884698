package notify

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/egress"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/timing"
	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/notification"
)

const (
	retryFor         = 30 * time.Minute // after this a message is dropped; a longer Retry-After still gets one more attempt
	attemptTimeout   = 10 * time.Second // for one request
	mailTimeout      = 45 * time.Second // for an SMTP session; servers delay their replies to deter spam
	maxReplyBytes    = 64 << 10         // read of an HTTP reply's body, and of a whole SMTP session
	maxDeferredMails = 100              // retried at once for some of their recipients
	maxErrorLength   = 500              // characters of an error
)

// An attempt is the result of sending a message once.
type attempt struct {
	connected  bool
	code       int // the HTTP status or SMTP reply code, or 0
	retryAfter time.Duration
	deferred   []string // the recipients for whom a mail server asked to try later
	err        error    // contains neither a URL nor a credential
}

// final reports whether the receiver has accepted the message, or rejected it for good.
func (a attempt) final(r *notification.Receiver) bool {
	switch {
	case a.err == nil:
		return true
	case r.Email != nil:
		return a.code == mailAccepted || a.code >= 500
	}
	return a.code >= 300 && a.code < 500 && a.code != http.StatusTooManyRequests && a.code != http.StatusRequestTimeout
}

// sendWithRetry sends a message until it is accepted, permanently rejected or too old, and reports whether it was
// accepted. It backs off exponentially with jitter, so as not to overload a recovering receiver (I-19).
func (n *Notifier) sendWithRetry(ctx context.Context, r *notification.Receiver, m message) bool {
	d := notification.Delivery{ID: m.id, Receiver: r.Name, Notices: len(m.notices), Text: summary(m.notices)}
	began, longest := time.Now(), initialBackoff
	for {
		a := n.sendOrRelay(ctx, r, m)
		if ctx.Err() != nil {
			return false
		}

		d.At = time.Now()
		d.Code = a.code
		d.Error = ""
		d.Attempts++
		switch {
		case a.err == nil:
			d.Status = notification.Delivered
		case a.final(r), time.Since(began) > retryFor:
			d.Status, d.Error = notification.Failed, a.err.Error()
		default:
			d.Status, d.Error = notification.Retrying, a.err.Error()
		}

		n.recordDelivery(d)
		if a.code == mailAccepted && len(a.deferred) > 0 {
			go func(r notification.Receiver) {
				if err := n.retryDeferred(ctx, r, m, a.deferred); err != nil {
					n.cfg.Log.Warn("gave up delivering an email to some recipients", "receiver", r.Name, "message", m.id, "error", err)
				}
			}(*r)
			return true
		}
		if d.Status != notification.Retrying {
			if d.Status == notification.Failed {
				n.cfg.Log.Warn("gave up delivering a notification", "receiver", r.Name, "message", m.id, "attempts", d.Attempts, "error", d.Error)
			}
			return d.Status == notification.Delivered
		}

		if !timing.Sleep(ctx, max(a.retryAfter, time.Duration(rand.Int64N(int64(longest))))) {
			return false
		}
		longest = min(2*longest, maxBackoff)
	}
}

// retryDeferred sends an email to the recipients that the server deferred while it took others, as with greylisting. It
// runs beside later deliveries, so that one full mailbox does not hold up everybody's alerts.
func (n *Notifier) retryDeferred(ctx context.Context, r notification.Receiver, m message, to []string) error {
	defer n.deferredMails.Add(-1)
	if n.deferredMails.Add(1) > maxDeferredMails {
		return fmt.Errorf("%d emails are already waiting for a retry", maxDeferredMails)
	}

	r.Email = new(*r.Email)
	d := notification.Delivery{ID: m.id + "-deferred", Receiver: r.Name, Notices: len(m.notices), Text: summary(m.notices)}
	for began := time.Now(); timing.Sleep(ctx, maxBackoff); {
		r.Email.To = to
		d.Attempts++
		a := n.send(ctx, &r, m)
		if a.err == nil {
			d.At, d.Status, d.Code = time.Now(), notification.Delivered, a.code
			n.recordDelivery(d)
			return nil
		}

		if a.final(&r) {
			to = a.deferred
		}
		if len(to) == 0 || time.Since(began) > retryFor {
			return a.err
		}
	}
	return ctx.Err()
}

// send makes one attempt.
func (n *Notifier) send(ctx context.Context, r *notification.Receiver, m message) (a attempt) {
	timeout := attemptTimeout
	if r.Email != nil {
		timeout = mailTimeout
	}

	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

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
	if n.cfg.Failed != nil {
		n.cfg.Failed()
	}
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
	d := notification.Delivery{Receiver: name, At: time.Now(), Status: notification.Delivered, Attempts: 1, Notices: 1, Text: v.Text, Test: true, ID: messageID(name, []notification.Notice{v})}
	fail := func(err error) (notification.Delivery, error) {
		d.Status, d.Error = notification.Failed, err.Error()
		n.recordDelivery(d)
		return d, nil
	}

	end := v
	end.Firing, end.Resolves = false, true // resolve the test's incident at once
	for _, one := range []notification.Notice{v, end} {
		if one.Resolves && o.Spec.PagerDuty == nil && o.Spec.Alertmanager == nil {
			break
		}

		messages, err := n.buildMessages(&o.Spec, []notification.Notice{one})
		if err != nil {
			return fail(err)
		}

		for _, m := range messages {
			a := n.send(ctx, &o.Spec, m)
			d.Code = a.code
			if a.err != nil && o.Spec.Email == nil {
				return fail(fmt.Errorf("%w%s", a.err, n.cfg.Proxy.Hint()))
			}
			if a.err != nil {
				return fail(a.err)
			}
		}
	}

	n.recordDelivery(d)
	return d, nil
}
