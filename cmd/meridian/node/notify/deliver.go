package notify

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/notification"
	"github.com/meridian-gtm/meridian/policy/secrets"
)

// Delivery timings, which tests shorten.
var (
	batchWindow    = time.Second // notices within it share a message
	resendEvery    = time.Minute // how often firing alerts go to Alertmanager again
	initialBackoff = time.Second // the longest wait before the first retry; it doubles
	maxBackoff     = time.Minute
)

const (
	retryFor         = 30 * time.Minute // after this a message is dropped; a longer Retry-After still gets one more attempt
	attemptTimeout   = 10 * time.Second // for one request
	progressInterval = 2 * time.Second
)

const (
	maxReplyBytes  = 64 << 10 // bytes of a reply's headers, and of its body that are read
	maxErrorLength = 500      // characters of an error
)

// RunDelivery delivers notices until ctx ends, with one worker per receiver. Only the leader calls it. changed returns a
// channel that fires at the next state change.
func (n *Notifier) RunDelivery(ctx context.Context, changed func() <-chan struct{}) {
	type running struct {
		of   notification.Receiver
		stop context.CancelFunc
	}
	var all sync.WaitGroup
	defer all.Wait()

	n.forgetDeliveries()
	workers := map[string]running{}
	defer func() {
		for _, w := range workers {
			w.stop()
		}
	}()

	all.Go(func() { n.replicateProgress(ctx) })
	for {
		next := changed()
		s := n.cfg.State()
		for name, w := range workers {
			if o, ok := s.Receivers.Get(name); !ok || !reflect.DeepEqual(o.Spec, w.of) {
				w.stop()
				delete(workers, name)
				n.forgetStatus(name)
			}
		}

		for name, o := range s.Receivers.All {
			if _, ok := workers[name]; ok {
				continue
			}

			n.mu.Lock()
			lastIndex, known := s.Notified.Get(name)
			if local := n.delivered[name]; local > lastIndex {
				lastIndex, known = local, true
			}
			if !known {
				n.delivered[name] = s.Index // a new receiver gets only later notices
				lastIndex = s.Index
			}
			n.mu.Unlock()

			inner, stop := context.WithCancel(ctx)
			workers[name] = running{o.Spec, stop}
			r := o.Spec
			all.Go(func() { n.runReceiver(inner, &r, lastIndex) })
		}

		select {
		case <-ctx.Done():
			return
		case <-next:
		}
	}
}

// replicateProgress periodically replicates the last index delivered to each receiver, until ctx ends.
func (n *Notifier) replicateProgress(ctx context.Context) {
	tick := time.NewTicker(progressInterval)
	defer tick.Stop()

	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}

		s := n.cfg.State()
		progress := map[string]uint64{}

		n.mu.Lock()
		for name, index := range n.delivered {
			if !s.Receivers.Has(name) {
				delete(n.delivered, name)
			} else if was, _ := s.Notified.Get(name); index > was {
				progress[name] = index
			}
		}
		n.mu.Unlock()

		if len(progress) == 0 {
			continue
		}
		if err := n.cfg.Note(ctx, progress); err != nil && ctx.Err() == nil {
			n.cfg.Log.Debug("could not replicate notification progress; retrying", "error", err)
		}
	}
}

// runReceiver delivers the notices after index upto to one receiver, until ctx ends.
func (n *Notifier) runReceiver(ctx context.Context, r *notification.Receiver, lastIndex uint64) {
	seq := n.seqAfterIndex(lastIndex)
	open := incidents{}
	if keys, ok := n.cfg.State().Incidents.Get(r.Name); ok {
		for _, key := range keys {
			open[key] = true
		}
	}

	resend := time.NewTicker(resendEvery)
	defer resend.Stop()

	for {
		_, next, _, more := n.noticesSince(seq)
		again := false
		if next == seq {
			select {
			case <-ctx.Done():
				return
			case <-more:
			case <-resend.C:
				if r.Alertmanager == nil && len(open) == 0 {
					continue
				}
				again = true
			}
		}

		if !sleep(ctx, batchWindow) {
			return
		}

		list, next, forgotten, _ := n.noticesSince(seq)
		var index uint64
		for i := range list {
			index = max(index, list[i].Index)
		}

		list = slices.DeleteFunc(list, func(v notification.Notice) bool { return !r.Wants(&v) })
		if forgotten > 0 {
			n.cfg.Log.Warn("notifications were dropped before they could be delivered", "receiver", r.Name, "notices", forgotten)
		}

		switch {
		case r.Alertmanager != nil:
			list = n.currentAlerts(r, list)
		case again && len(list) == 0:
			list = n.resolveStale(r, open, next)
		}

		if len(list) > 0 && !n.deliver(ctx, r, list, open) {
			return
		}

		seq = next
		if index > 0 {
			n.markDelivered(r.Name, index)
		}
	}
}

// sleep waits for d, and returns false if ctx ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-t.C:
		return true
	}
}

// deliver sends notices to a receiver, with retries, and updates its open incidents. It returns false if ctx ended
// first.
func (n *Notifier) deliver(ctx context.Context, r *notification.Receiver, list []notification.Notice, open incidents) bool {
	before := maps.Clone(open)
	messages, err := n.buildMessages(r, list, open)
	if err != nil {
		n.recordDelivery(notification.Delivery{ID: messageID(r.Name, list), Receiver: r.Name, At: time.Now(), Status: notification.Failed, Notices: len(list), Text: summary(list), Error: err.Error()})
		if n.cfg.Failed != nil {
			n.cfg.Failed()
		}
		return true
	}

	union := maps.Clone(before) // the union, until it is known which messages arrived
	maps.Copy(union, open)
	if !maps.Equal(union, before) {
		n.replicateIncidents(ctx, r, union)
	}

	for _, m := range messages {
		if !n.sendWithRetry(ctx, r, m) {
			return false
		}
	}

	if !maps.Equal(open, union) {
		n.replicateIncidents(ctx, r, open)
	}
	return true
}

// buildMessages encodes notices in a receiver's format. For PagerDuty it also updates open.
func (n *Notifier) buildMessages(r *notification.Receiver, list []notification.Notice, open incidents) ([]message, error) {
	cluster := n.cfg.State().Cluster.ID
	secret := func(ref *secrets.Ref) (string, error) {
		v, err := n.cfg.Secret(ref.Secret)
		if err != nil {
			return "", fmt.Errorf("the secret %q cannot be read: %w", ref.Secret, err)
		}
		return v, nil
	}

	switch {
	case r.Webhook != nil:
		return n.webhookMessages(r, list, cluster)
	case r.Slack != nil:
		to, err := secret(&r.Slack.URL)
		if err != nil {
			return nil, err
		}
		if err := notification.CheckReceiverURL(to); err != nil {
			return nil, fmt.Errorf("the secret %q is not a URL: %w", r.Slack.URL.Secret, err)
		}
		return slackMessages(r, to, list)
	case r.PagerDuty != nil:
		key, err := secret(&r.PagerDuty.RoutingKey)
		if err != nil {
			return nil, err
		}
		return n.pagerDutyMessages(r, key, list, cluster, open)
	}

	messages, err := alertmanagerMessages(r, list, cluster, time.Now())
	if ref := r.Alertmanager.Authorization; ref != nil && err == nil {
		value, err := secret(ref)
		if err != nil {
			return nil, err
		}
		for i := range messages {
			messages[i].header.Set("Authorization", value)
		}
	}

	return messages, err
}

// sendWithRetry sends a message until it is accepted, permanently rejected or too old, and returns false if ctx ended
// first. It backs off exponentially with jitter, so as not to overload a recovering receiver (I-19).
func (n *Notifier) sendWithRetry(ctx context.Context, r *notification.Receiver, m message) bool {
	d := notification.Delivery{ID: m.id, Receiver: r.Name, Notices: len(m.notices), Text: summary(m.notices)}
	began, longest := time.Now(), initialBackoff
	for {
		code, after, err := n.send(ctx, r, m)
		if ctx.Err() != nil {
			return false
		}

		d.At = time.Now()
		d.Code = code
		d.Error = ""
		d.Attempts++
		switch {
		case err == nil:
			d.Status = notification.Delivered
		case code >= 300 && code < 500 && code != http.StatusTooManyRequests && code != http.StatusRequestTimeout, time.Since(began) > retryFor:
			d.Status, d.Error = notification.Failed, err.Error()
		default:
			d.Status, d.Error = notification.Retrying, err.Error()
		}

		n.recordDelivery(d)
		if d.Status != notification.Retrying {
			if d.Status == notification.Failed {
				n.cfg.Log.Warn("gave up delivering a notification", "receiver", r.Name, "message", m.id, "attempts", d.Attempts, "error", d.Error)
			}
			return true
		}

		if !sleep(ctx, max(after, time.Duration(rand.Int64N(int64(longest))))) {
			return false
		}
		longest = min(2*longest, maxBackoff)
	}
}

// send makes one attempt, and returns the status code and any Retry-After delay. Its error contains neither the URL nor
// a credential.
func (n *Notifier) send(ctx context.Context, r *notification.Receiver, m message) (code int, after time.Duration, err error) {
	defer func() {
		if err != nil && n.cfg.Failed != nil {
			n.cfg.Failed()
		}
	}()

	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()

	req, err := http.NewRequestWithContext(ctx, http.MethodPost, m.url, bytes.NewReader(m.body))
	if err != nil {
		return 0, 0, errors.New("the receiver's URL is not valid")
	}

	req.Header = m.header.Clone()
	if r.Webhook != nil && r.Webhook.Secret != nil {
		key, err := n.cfg.Secret(r.Webhook.Secret.Secret)
		if err != nil {
			return 0, 0, fmt.Errorf("the secret %q cannot be read: %w", r.Webhook.Secret.Secret, err)
		}
		req.Header.Set("X-Meridian-Signature", Sign(key, time.Now(), m.body))
	}

	client := n.newHTTPClient(req.URL.Scheme == "http")
	defer client.CloseIdleConnections()

	res, err := client.Do(req)
	if err != nil {
		var u *url.Error
		if errors.As(err, &u) { // which contains the URL
			err = u.Err
		}
		if len(err.Error()) > maxErrorLength { // it may quote the reply, and is kept with the delivery
			err = fmt.Errorf("%.*v…", maxErrorLength, err)
		}
		return 0, 0, err
	}
	defer res.Body.Close()

	_, _ = io.Copy(io.Discard, io.LimitReader(res.Body, maxReplyBytes))
	after = retryAfter(res.Header.Get("Retry-After"), time.Now())
	if res.StatusCode/100 != 2 {
		return res.StatusCode, after, fmt.Errorf("the receiver returned %d %s", res.StatusCode, http.StatusText(res.StatusCode))
	}
	return res.StatusCode, 0, nil
}

// retryAfter parses a Retry-After header, in seconds or as a date (RFC 9110 section 10.2.3). It returns at most an
// hour.
func retryAfter(text string, now time.Time) time.Duration {
	if s, err := strconv.ParseUint(text, 10, 32); err == nil {
		return min(time.Duration(s)*time.Second, time.Hour)
	}
	if at, err := http.ParseTime(text); err == nil {
		return min(max(0, at.Sub(now)), time.Hour)
	}
	return 0
}

// newHTTPClient returns a client that connects only to addresses that probes may reach (S-16), and uses no redirects or
// proxy. If plain is set, it connects only to hosts that the node's configuration allows for plain HTTP.
func (n *Notifier) newHTTPClient(plain bool) *http.Client {
	d := net.Dialer{ControlContext: func(_ context.Context, _, address string, _ syscall.RawConn) error {
		to, err := netip.ParseAddrPort(address)
		if err != nil {
			return errors.New("refused: the destination is not an IP address")
		}
		if plain && !slices.ContainsFunc(n.cfg.Allow, func(p netip.Prefix) bool { return p.Contains(to.Addr().Unmap()) }) {
			return fmt.Errorf("refused: plain HTTP to %s; use https, or add it to notifications.allow in the node's configuration", to.Addr())
		}
		return n.cfg.Check(to)
	}}

	return &http.Client{
		Transport:     &http.Transport{DialContext: d.DialContext, TLSHandshakeTimeout: attemptTimeout, MaxResponseHeaderBytes: maxReplyBytes, ForceAttemptHTTP2: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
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

		messages, err := n.buildMessages(&o.Spec, []notification.Notice{one}, incidents{})
		if err != nil {
			return fail(err)
		}

		for _, m := range messages {
			code, _, err := n.send(ctx, &o.Spec, m)
			d.Code = code
			if err != nil {
				return fail(err)
			}
		}
	}

	n.recordDelivery(d)
	return d, nil
}
