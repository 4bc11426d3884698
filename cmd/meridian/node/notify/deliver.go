package notify

import (
	"context"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/timing"
	"github.com/meridian-gtm/meridian/policy/notification"
)

// Delivery timings, which tests shorten.
var (
	batchWindow    = time.Second // notices within it share a message
	resendEvery    = time.Minute // how often firing alerts go to Alertmanager again
	initialBackoff = time.Second // the longest wait before the first retry; it doubles
	maxBackoff     = time.Minute
)

// progressInterval is how often the progress of deliveries is replicated.
const progressInterval = 2 * time.Second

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
	s := n.cfg.State()
	for {
		next, old := changed(), s
		s = n.cfg.State()
		for name, w := range workers {
			if o, ok := s.Receivers.Get(name); !ok || !reflect.DeepEqual(o.Spec, w.of) {
				w.stop()
				delete(workers, name)
				n.forgetStatus(name)
			}
			if current := s; !current.Receivers.Has(name) {
				all.Go(func() { n.tellRemoved(ctx, &w.of, old, current) })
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

// replicateProgress periodically replicates the last index delivered to each receiver, until ctx ends. It also does
// so when a condition is due to change, because only a write advances the clock of an idle state.
func (n *Notifier) replicateProgress(ctx context.Context) {
	for timing.Sleep(ctx, progressInterval) {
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
		due := n.condsState != nil && n.condsState.Clock+int64(time.Since(n.observedAt)) >= n.due
		n.mu.Unlock()

		if len(progress) == 0 && !due {
			continue
		}
		if err := n.cfg.Note(ctx, progress); err != nil && ctx.Err() == nil {
			n.cfg.Log.Debug("could not replicate notification progress; retrying", "error", err)
		}
	}
}

// runReceiver delivers the notices after an index to one receiver, until ctx ends.
func (n *Notifier) runReceiver(ctx context.Context, r *notification.Receiver, lastIndex uint64) {
	if readByPeople(r) {
		n.newPageSender(r).run(ctx, lastIndex)
		return
	}

	seq := n.seqAfterIndex(lastIndex)
	var resend <-chan time.Time
	if r.Alertmanager != nil {
		resend = time.Tick(resendEvery)
		n.adoptCauses(ctx, r)
	}

	for {
		if _, next, _, more := n.noticesSince(seq); next == seq {
			select {
			case <-ctx.Done():
				return
			case <-more:
			case <-resend:
			}
		}

		if !timing.Sleep(ctx, batchWindow) {
			return
		}

		list, next, index := n.nextBatch(r, seq)
		if r.Alertmanager != nil {
			list = n.currentAlerts(r, list)
		}
		if len(list) > 0 && !n.deliver(ctx, r, list) && ctx.Err() != nil {
			return
		}

		seq = next
		n.markDelivered(r.Name, index)
	}
}

// nextBatch returns the notices that a receiver wants from sequence number seq on, the next sequence number, and the
// index up to which it has all notices once it has those.
func (n *Notifier) nextBatch(r *notification.Receiver, seq int) (list []notification.Notice, next int, index uint64) {
	// A notice about a member or an alarm has the newest index, and may overtake those of earlier states. Progress
	// must not cover them, or the next leader would skip them.
	observed := n.observed()
	list, next, forgotten, _ := n.noticesSince(seq)
	for i := range list {
		index = max(index, min(list[i].Index, observed))
	}

	if forgotten > 0 {
		n.cfg.Log.Warn("notifications were dropped before they could be delivered", "receiver", r.Name, "notices", forgotten)
	}
	return slices.DeleteFunc(list, func(v notification.Notice) bool { return !r.Wants(&v) }), next, index
}

// deliver sends notices to a receiver, with retries, and reports whether it accepted them all.
func (n *Notifier) deliver(ctx context.Context, r *notification.Receiver, list []notification.Notice) bool {
	messages, err := n.buildMessages(r, list)
	if err != nil {
		n.recordDelivery(notification.Delivery{ID: messageID(r.Name, list), Receiver: r.Name, At: time.Now(), Status: notification.Failed, Notices: len(list), Text: summary(list), Error: err.Error()})
		if n.cfg.Failed != nil {
			n.cfg.Failed()
		}
		return false
	}

	accepted := true
	for _, m := range messages {
		accepted = ctx.Err() == nil && n.sendWithRetry(ctx, r, m) && accepted
	}
	return accepted
}
