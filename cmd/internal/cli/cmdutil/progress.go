package cmdutil

import (
	"fmt"
	"io"
	"sync/atomic"
	"time"
)

// ProgressMeter counts the bytes of a long transfer and shows its progress on a terminal.
type ProgressMeter struct {
	out         io.Writer
	Transferred atomic.Int64 // bytes transferred
	stop        chan struct{}
	stopped     chan struct{} // closed once the meter has stopped printing
}

// StartProgress starts a progress meter that shows the line returned by text until stop is called. It prints nothing
// unless out is a terminal.
func StartProgress(out io.Writer, text func(numBytes int64, seconds int) string) (p *ProgressMeter, stop func()) {
	p = &ProgressMeter{out: out, stop: make(chan struct{}), stopped: make(chan struct{})}
	if !IsTerminal(out) {
		return p, func() {}
	}

	go func() {
		defer close(p.stopped)

		began, tick := time.Now(), time.NewTicker(500*time.Millisecond)
		defer tick.Stop()

		for {
			select {
			case <-p.stop:
				fmt.Fprint(UnescapedWriter(out), "\r\x1b[K")
				return
			case <-tick.C:
				fmt.Fprint(UnescapedWriter(out), "\r\x1b[K"+text(p.Transferred.Load(), int(time.Since(began).Seconds())))
			}
		}
	}()

	return p, func() {
		close(p.stop)
		<-p.stopped
	}
}

// Write counts the bytes in b and discards them.
func (p *ProgressMeter) Write(b []byte) (int, error) {
	p.Transferred.Add(int64(len(b)))
	return len(b), nil
}
