package notify

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts/paging"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

// A worker delivers to one receiver. Only events wait in a queue; pages and alerts are made anew for each attempt.
type worker struct {
	n        *Notifier
	receiver *notification.Receiver
	services map[string]bool // that its route lists
	deliver  func(context.Context, *notification.Receiver, []notification.Notice, time.Time) attempt

	pager    *paging.Pager
	started  bool      // the pager has seen the problems once
	resendAt time.Time // when an Alertmanager needs its alerts again

	seq     int    // of the next notice to read
	index   uint64 // up to which the receiver has all notices, once it has the events
	events  []notification.Notice
	expires map[string]time.Time // when each of those is given up, by ID

	backoff backoff
	refused bool                 // the last failure may have been due to the message
	failed  map[string]time.Time // when each key last failed, since the receiver last accepted anything
	secrets string               // a digest of the receiver's secrets and URL
}

// newWorker returns a worker that continues where the last one stopped. A new receiver gets only later notices.
func (n *Notifier) newWorker(r *notification.Receiver) *worker {
	delays := pageTiming
	if r.PagerDuty != nil {
		delays.Update = 0 // an update there disturbs nobody
	}

	s := n.cfg.State()
	for _, o := range s.Monitors.Refs {
		m := o.Spec.AtLevel(s.Feature)
		delays.Detect = max(delays.Detect, time.Duration(m.DetectionTime(1)))
	}

	records, _ := s.Incidents.Get(r.Name)
	w := &worker{n: n, receiver: r, deliver: n.deliver, services: map[string]bool{}, pager: paging.New(delays, records)}
	if r.Route != nil {
		for _, name := range r.Route.Services {
			w.services[name.String()] = true
		}
	}

	n.mu.Lock()
	defer n.mu.Unlock()

	replicated, _ := s.Notified.Get(r.Name)
	w.index = cmp.Or(max(replicated, n.delivered[r.Name]), s.Index)
	n.delivered[r.Name] = w.index

	w.seq = n.first + len(n.notices)
	if i := slices.IndexFunc(n.notices, func(v notification.Notice) bool { return v.Index > w.index }); i >= 0 {
		w.seq = n.first + i
	}
	return w
}

// run delivers until ctx ends.
func (w *worker) run(ctx context.Context) {
	if w.receiver.Alertmanager != nil {
		w.n.adoptLabels(ctx, w.receiver)
	}

	for timing.Sleep(ctx, batchWindow) {
		if w.n.observed() != 0 { // an open page must not end because nothing is known
			w.step(ctx, time.Now())
		}
	}
}

// step sends what is due.
func (w *worker) step(ctx context.Context, now time.Time) {
	w.noteRepair()

	var list []notification.Notice
	if w.receiver.ReadByPeople() {
		list = w.duePages(w.read(), now)
		w.record(ctx, list)
		if len(list) > 0 {
			defer w.record(ctx, nil)
		}
	} else if len(w.events) == 0 { // a retry must have the same ID
		w.queue(w.read(), now)
	}

	switch {
	case !w.mayTry("", now):
	case w.receiver.Alertmanager == nil:
		list = append(list, w.events...)
	case len(w.events) > 0, !now.Before(w.resendAt) && !now.Before(w.backoff.until):
		list = w.n.currentAlerts(w.receiver, w.events)
		w.resendAt = now.Add(resendEvery)
		if len(list) == 0 { // they no longer concern it
			w.events = nil
		}
	}

	w.send(ctx, list, now)
	if len(w.events) == 0 && ctx.Err() == nil {
		w.n.markDelivered(w.receiver.Name, w.index)
	}
}

// read returns the new notices that the receiver wants.
func (w *worker) read() []notification.Notice {
	// A notice about a member or an alarm has the newest index, and may overtake those of earlier states. Progress
	// must not cover them, or the next leader would skip them.
	list, next, observed := w.n.noticesSince(w.seq)
	for i := range list {
		w.index = max(w.index, min(list[i].Index, observed))
	}

	if dropped := next - w.seq - len(list); dropped > 0 {
		w.n.cfg.Log.Warn("notifications were dropped before they could be delivered", "receiver", w.receiver.Name, "notices", dropped)
	}
	w.seq = next
	return slices.DeleteFunc(list, func(v notification.Notice) bool { return !w.receiver.Wants(&v) })
}

// queue adds to the events that wait for delivery.
func (w *worker) queue(events []notification.Notice, now time.Time) {
	if len(w.events) == 0 {
		w.expires = map[string]time.Time{}
	}
	if len(w.events) >= maxNotices {
		return
	}

	w.events = append(w.events, events...)
	for _, v := range events {
		w.expires[v.ID] = now.Add(retryFor)
	}
}

// deadline returns when the last of the events among some notices is given up. Pages have no such time.
func (w *worker) deadline(list []notification.Notice, now time.Time) (last time.Time) {
	for _, v := range list {
		last = timing.Later(last, w.expires[v.ID])
	}
	return cmp.Or(last, now.Add(retryFor))
}

// dequeue removes the events that need no further attempt after one for some notices.
func (w *worker) dequeue(tried []notification.Notice, a attempt, now time.Time) {
	before := len(w.events)
	w.events = slices.DeleteFunc(w.events, func(v notification.Notice) bool {
		included := w.receiver.PagerDuty == nil || v.ID == tried[0].ID
		return included && (a.final() || now.After(w.expires[v.ID]))
	})
	if len(w.events) == before {
		return
	}

	expires := make(map[string]time.Time, len(w.events))
	for _, v := range w.events {
		expires[v.ID] = w.expires[v.ID]
	}

	if !a.final() && !now.After(w.deadline(tried, now)) { // otherwise the whole message is recorded as failed
		w.n.cfg.Log.Warn("gave up delivering the oldest notifications", "receiver", w.receiver.Name, "notices", before-len(w.events))
	}
	w.expires = expires
}

// mayTry reports whether a page, or with "" the events, may be sent now. A refusal delays only what was refused.
func (w *worker) mayTry(key string, now time.Time) bool {
	return !now.Before(w.backoff.until) || (w.refused && w.failed[key].IsZero())
}

// noteRepair ends the wait for a retry if the receiver's secrets have changed, or it has accepted something else.
func (w *worker) noteRepair() {
	_, text := w.receiver.URL()
	for _, ref := range w.receiver.Secrets() {
		value, _ := w.n.secret(ref) // the attempt reports the error
		text += "\n" + value
	}

	digest := fmt.Sprintf("%.6x", sha256.Sum256([]byte(text)))
	if digest != w.secrets || w.n.statusOf(w.receiver.Name).Failing == "" {
		w.backoff = backoff{}
		w.failed = map[string]time.Time{}
	}

	w.secrets = digest
	w.pager.Destination = w.receiver.Kind()
	if w.receiver.PagerDuty != nil { // its incidents belong to a routing key
		w.pager.Destination = digest
	}
}

// send tries some notices once, and stops at the first failure.
func (w *worker) send(ctx context.Context, list []notification.Notice, now time.Time) {
	size := max(1, len(list))
	if w.receiver.PagerDuty != nil { // it takes one at a time, and one that it cannot take must not hold up the others
		size = 1
		list = sortedByUrgency(list)
		slices.SortStableFunc(list, func(a, b notification.Notice) int { return w.failed[a.Key].Compare(w.failed[b.Key]) })
	}

	for part := range slices.Chunk(list, size) {
		a := w.deliver(ctx, w.receiver, part, w.deadline(part, now))
		for _, v := range part {
			if a.mayHaveArrived() {
				w.pager.Sent(v, a.accepted())
			}
			if w.receiver.PagerDuty != nil && v.Resolves && a.final() {
				w.resolveFormer(ctx, v.Key)
			}
			if !a.accepted() && (v.Firing || v.Resolves) {
				w.failed[v.Key] = now
			}
		}

		w.dequeue(part, a, now)
		if !a.accepted() {
			w.backoff.fail(a, timing.Later(now, time.Now()))
			w.refused = a.refused
			w.resendAt = now
			return
		}
	}
}
