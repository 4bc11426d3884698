package web

import (
	"context"
	"fmt"
	"time"
)

// noticeDelay is how long a notice waits for the rest of a change. A node notes one change several times, once for each
// of its events, and a page reads everything again for each notice.
const noticeDelay = 100 * time.Millisecond

// changeTracker is implemented by a [Node] that knows when its state or answers change.
type changeTracker interface {
	// LastChange returns the time of the last change, and a channel that is closed at the next.
	LastChange() (time.Time, <-chan struct{})
}

// changeNotices returns a channel of encoded "changed" messages, until ctx is done. The first comes at once, so that a
// client can tell whether what it read before it connected is current. Every later change is followed by one.
func changeNotices(ctx context.Context, node changeTracker) <-chan string {
	notices := make(chan string)
	go func() {
		for {
			at, changed := node.LastChange()
			select {
			case notices <- fmt.Sprintf("event: changed\ndata: {\"ageMs\":%d}\n\n", time.Since(at).Milliseconds()):
			case <-ctx.Done():
				return
			}

			select {
			case <-changed:
				time.Sleep(noticeDelay)
			case <-ctx.Done():
				return
			}
		}
	}()
	return notices
}
