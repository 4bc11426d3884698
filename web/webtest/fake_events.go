package webtest

import (
	"context"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/notification"
)

// AddEvent adds an event to the node's event stream.
func (n *Node) AddEvent(ev notification.Event) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.emit(ev)
}

// DropEvents drops the first events from the retained history, as an overflow would.
func (n *Node) DropEvents(events uint64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.dropped = events
}

// LastChange returns the state's clock, and the channel of [Node.Changed].
func (n *Node) LastChange() (time.Time, <-chan struct{}) {
	return time.Unix(0, n.State().Clock), n.Changed()
}

// emit numbers an event, stores it and wakes the streams. The caller must hold n.mu.
func (n *Node) emit(ev notification.Event) {
	ev.Seq, ev.Node = uint64(len(n.events)+1), "ns1"
	ev.At = Start.Add(time.Duration(ev.Seq) * time.Second)
	n.events = append(n.events, ev)
	close(n.newEvent)
	n.newEvent = make(chan struct{})
}

// Events returns a channel of the retained events after a sequence number, followed by new ones.
func (n *Node) Events(ctx context.Context, after uint64) <-chan notification.Event {
	out := make(chan notification.Event)
	go func() {
		defer close(out)

		for {
			n.mu.Lock()
			list, more := n.events[min(max(after, n.dropped), uint64(len(n.events))):], n.newEvent
			n.mu.Unlock()

			for _, ev := range list {
				select {
				case out <- ev:
					after = ev.Seq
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
