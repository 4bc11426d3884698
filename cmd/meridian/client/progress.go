package client

import (
	"fmt"
	"io"
	"sync/atomic"
	"time"
)

// progressMeter counts the bytes of a long transfer and shows its progress on a terminal.
type progress struct {
	out   io.Writer
	done  atomic.Int64 // bytes transferred
	ended chan struct{}
	quiet chan struct{} // closed once the meter has stopped printing
}

// startProgress starts a progress meter that shows the line returned by text until stop is called. It prints nothing
// unless out is a terminal.
func follow(out io.Writer, text func(octets int64, seconds int) string) (p *progress, stop func()) {
	p = &progress{out: out, ended: make(chan struct{}), quiet: make(chan struct{})}
	if !onTerminal(out) {
		return p, func() {}
	}
	go func() {
		defer close(p.quiet)
		began, tick := time.Now(), time.NewTicker(500*time.Millisecond)
		defer tick.Stop()
		for {
			select {
			case <-p.ended:
				fmt.Fprint(verbatim(out), "\r\x1b[K")
				return
			case <-tick.C:
				fmt.Fprint(verbatim(out), "\r\x1b[K"+text(p.done.Load(), int(time.Since(began).Seconds())))
			}
		}
	}()
	return p, func() { close(p.ended); <-p.quiet }
}

// Write counts the bytes in b and discards them.
func (p *progress) Write(b []byte) (int, error) {
	p.done.Add(int64(len(b)))
	return len(b), nil
}

// formatSize formats a number of bytes, as in "1.5 MiB".
func size(octets int64) string {
	switch {
	case octets >= 10<<20:
		return fmt.Sprintf("%d MiB", octets>>20)
	case octets >= 1<<20:
		return fmt.Sprintf("%.1f MiB", float64(octets)/(1<<20))
	case octets >= 1<<10:
		return fmt.Sprintf("%d KiB", octets>>10)
	}
	return fmt.Sprintf("%d bytes", octets)
}
