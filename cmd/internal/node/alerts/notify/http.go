package notify

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"regexp"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/egress"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

// post sends a message over HTTP.
func (n *Notifier) post(ctx context.Context, r *notification.Receiver, m message) attempt {
	if r.Webhook != nil && r.Webhook.Secret != nil {
		key, err := n.secret(r.Webhook.Secret)
		if err != nil {
			return attempt{err: err}
		}
		m.header.Set("X-Meridian-Signature", Sign(key, time.Now(), m.body))
	}

	_, a := n.request(ctx, http.MethodPost, m, maxReplyBytes)
	return a
}

// request makes an HTTP request, and returns up to limit bytes of the reply.
func (n *Notifier) request(ctx context.Context, method string, m message, limit int64) ([]byte, attempt) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	var connected, answered atomic.Bool
	timer := time.AfterFunc(attemptTimeout, func() {
		switch {
		case !m.mayTakeLong || answered.Load():
			cancel(context.DeadlineExceeded)
		case !connected.Load():
			cancel(errNoConnection)
		}
	})
	defer timer.Stop()

	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connected.Store(true) }})

	req, err := http.NewRequestWithContext(ctx, method, m.url, bytes.NewReader(m.body))
	if err != nil {
		return nil, attempt{err: errors.New("the receiver's URL is not valid")}
	}
	req.Header = m.header.Clone()

	res, err := n.client().RoundTrip(req)
	if err != nil {
		return nil, attempt{connected: connected.Load(), err: err}
	}
	defer res.Body.Close()

	if m.mayTakeLong && res.StatusCode/100 == 2 {
		return nil, awaitEnd(ctx, res)
	}
	if m.mayTakeLong {
		answered.Store(true)
		timer.Reset(attemptTimeout)
	}

	a := attempt{connected: true, code: res.StatusCode}
	body, _ := io.ReadAll(io.LimitReader(res.Body, limit))
	if a.code/100 != 2 {
		reason := reasonIn(body)
		if m.mayTakeLong {
			reason = excerptOf(body, req.URL)
		}

		a.retryAfter = egress.RetryAfter(res.Header, time.Now(), time.Hour)
		a.err = fmt.Errorf("the receiver returned %d %s%s%s", a.code, http.StatusText(a.code), reason, n.cfg.Proxy.StatusHint(req, a.code))
	}

	a.byProxy = n.cfg.Proxy.MayHaveReplied(req, a.code)
	if a.byProxy && a.code == http.StatusProxyAuthRequired { // no receiver says that
		return nil, attempt{err: a.err}
	}
	return body, a
}

// awaitEnd reads a successful response to its end, because a receiver may send its status first and then report on its work.
// The status stands if the receiver closes the connection carelessly, but not if it has vanished.
func awaitEnd(ctx context.Context, res *http.Response) attempt {
	_, err := io.CopyN(io.Discard, res.Body, maxCallReplyBytes)
	if ctx.Err() != nil || errors.Is(err, syscall.ETIMEDOUT) || errors.Is(err, syscall.EHOSTUNREACH) {
		return attempt{connected: true, err: fmt.Errorf("the receiver's response did not end: %w", cmp.Or(ctx.Err(), err))}
	}
	return attempt{connected: true, code: res.StatusCode}
}

// plainReason matches a short reason in words, such as "channel_not_found". Anything else might quote a credential.
var plainReason = regexp.MustCompile(`^[A-Za-z][a-z]{0,15}([ _][A-Za-z][a-z]{0,15}){1,7}$`)

// reasonIn returns the reason in the body of a receiver's error, after a colon, or "".
func reasonIn(body []byte) string {
	var reply struct{ Message string }
	if json.Unmarshal(body, &reply) != nil {
		reply.Message = string(bytes.TrimSpace(body))
	}

	if !plainReason.MatchString(reply.Message) {
		return ""
	}
	return ": " + reply.Message
}
