package client

import (
	"fmt"
	"io"
	"sync/atomic"
	"time"
)

// progress says on a terminal how far something long is. Elsewhere it says nothing.
type progress struct {
	out   io.Writer
	done  atomic.Int64 // octets
	ended chan struct{}
	quiet chan struct{} // closed when nothing is printed any more
}

// follow begins to say what is done: text makes a line of the octets and the seconds so far. stop ends that.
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

// Write counts what goes by.
func (p *progress) Write(b []byte) (int, error) {
	p.done.Add(int64(len(b)))
	return len(b), nil
}

// size is a number of octets for reading.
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
