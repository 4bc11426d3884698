package events

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

// maxEvents is how many events a node keeps for subscribers that reconnect.
const maxEvents = 1024

// Log holds a node's recent events and wakes their subscribers.
type Log struct {
	node string

	mu             sync.Mutex
	seq            uint64
	ring           []notification.Event             // oldest first; Since returns only the last maxEvents of these
	added          chan struct{}                    // closed when an event is added
	verdictChanges map[string][]policy.VerdictEvent // recent verdict changes by check, newest first
	changedAt      time.Time                        // see LastChange
	changed        chan struct{}                    // closed at the next change

	SaveVerdictChange func(policy.VerdictEvent) // saves a verdict change without blocking; may be nil
}

// maxChangesPerCheck is how many verdict changes a node remembers for each check.
const maxChangesPerCheck = 8

// New returns an empty log for the node with the given label.
func New(node string) *Log {
	// Sequence numbers keep growing across restarts, so a subscriber that reconnects misses no new event.
	return &Log{
		node:           node,
		seq:            uint64(time.Now().UnixMilli()) << 10,
		added:          make(chan struct{}),
		verdictChanges: map[string][]policy.VerdictEvent{},
		changedAt:      time.Now(),
		changed:        make(chan struct{}),
	}
}

// Emit adds an event, setting its sequence number, time and node.
func (log *Log) Emit(ev notification.Event) {
	log.mu.Lock()
	defer log.mu.Unlock()

	log.seq++
	ev.Seq = log.seq
	ev.At = time.Now()
	ev.Node = log.node

	log.ring = append(log.ring, ev)
	if len(log.ring) >= 2*maxEvents { // trim rarely, so that a storm of verdicts does not copy it each time
		log.ring = append(log.ring[:0:0], log.ring[len(log.ring)-maxEvents:]...)
	}

	close(log.added)
	log.added = make(chan struct{})
	if ev.Type != "window" { // cached answers expire with time alone
		log.noteChangeLocked()
	}
}

// Since returns the events after seq, and a channel that is closed when there are more.
func (log *Log) Since(seq uint64) ([]notification.Event, <-chan struct{}) {
	log.mu.Lock()
	defer log.mu.Unlock()

	i := len(log.ring)
	first := max(0, len(log.ring)-maxEvents)
	for i > first && log.ring[i-1].Seq > seq {
		i--
	}
	return slices.Clip(log.ring[i:]), log.added // not a copy, because thousands of streams may start at once
}

// Subscribe returns a channel of the events after seq, followed by new ones, until ctx is done.
func (log *Log) Subscribe(ctx context.Context, seq uint64) <-chan notification.Event {
	out := make(chan notification.Event)
	go func() {
		defer close(out)

		for {
			list, more := log.Since(seq)
			for _, ev := range list {
				select {
				case out <- ev:
					seq = ev.Seq
				case <-ctx.Done():
					return
				}
			}

			select {
			case <-more:
			case <-ctx.Done():
				return
			}
		}
	}()
	return out
}
