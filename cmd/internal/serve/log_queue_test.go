package serve

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
)

// stuckLog takes nothing until free is closed.
type stuckLog struct {
	free chan struct{}
	text bytes.Buffer
}

func (l *stuckLog) Write(b []byte) (int, error) {
	<-l.free
	return l.text.Write(b)
}

func TestBlockedLogDropsAndCounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		out := &stuckLog{free: make(chan struct{})}
		w := newLogQueue(out)
		fmt.Fprintln(w, "first")
		synctest.Wait()

		const lineSize = 1 << 10
		want := new(strings.Builder)
		for i := range maxLogBytes/lineSize + 7 {
			fmt.Fprintf(w, "%*d\n", lineSize-1, i)
			if i < maxLogBytes/lineSize {
				fmt.Fprintf(want, "%*d\n", lineSize-1, i)
			}
		}
		if got := w.Dropped(); got != 7 {
			t.Errorf("Dropped() = %d, want 7", got)
		}

		close(out.free)
		synctest.Wait()
		w.Close()
		fmt.Fprintln(w, "last")

		rest, inOrder := strings.CutPrefix(out.text.String(), "first\n"+want.String())
		if !inOrder || !strings.HasSuffix(rest, "dropped here\" lines=7\nlast\n") {
			t.Errorf("the log ends with %.200q, want the queued lines, the gap and the last line", rest)
		}
	})
}

func TestCloseGivesUpOnBlockedLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // which fails on a deadlock
		out := &stuckLog{free: make(chan struct{})}
		defer close(out.free)

		w := newLogQueue(out)
		fmt.Fprintln(w, "stopping")
		w.Close()
		fmt.Fprintln(w, "the reason")
	})
}

func TestFailedWriteCountsAsDropped(t *testing.T) {
	collector, pipe := io.Pipe()
	collector.Close()

	w := newLogQueue(pipe)
	fmt.Fprintln(w, "lost")
	w.Close()
	if got := w.Dropped(); got != 1 {
		t.Errorf("Dropped() = %d, want 1", got)
	}
}
