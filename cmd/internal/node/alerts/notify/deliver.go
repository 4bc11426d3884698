package notify

import (
	"context"
	"reflect"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy/model/notification"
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
	all.Go(func() { n.replicateProgress(ctx) })
	s := n.cfg.State()
	for {
		next, old := changed(), s
		s = n.cfg.State()
		for name, w := range workers {
			if o, ok := s.Receivers.Get(name); !ok || !reflect.DeepEqual(o.Spec, w.of) {
				w.stop()
				delete(workers, name)
				n.forgetStatus(ctx, name)
			}
			if current := s; !current.Receivers.Has(name) {
				all.Go(func() { n.tellRemoved(ctx, &w.of, old, current) })
			}
		}

		for name, o := range s.Receivers.All {
			if _, ok := workers[name]; ok {
				continue
			}

			inner, stop := context.WithCancel(ctx)
			workers[name] = running{o.Spec, stop}
			w := n.newWorker(&o.Spec)
			all.Go(func() { w.run(inner) })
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

		if len(progress) > 0 || due {
			_ = n.cfg.Note(ctx, progress) // the next round tries again
		}
	}
}
