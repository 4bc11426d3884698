package restart

import (
	"context"
	"io"
	"log/slog"
	"net"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

// process is the connection to a new process that records when it is killed.
type process struct {
	net.Conn
	killed chan time.Time
}

func (p process) Kill() { p.killed <- time.Now() }

func TestSlowProcessIsKilled(t *testing.T) {
	for steps := range successorSteps + 1 { // that the new process takes before it hangs
		synctest.Test(t, func(t *testing.T) {
			ours, theirs := net.Pipe()
			go func() {
				for range steps {
					<-time.After(timeLimit / 3)
					_ = signalStep(theirs)
					_ = AwaitStep(theirs)
				}
			}()

			p := process{ours, make(chan time.Time, 1)}
			wanted := make(chan os.Signal, 1)
			wanted <- os.Interrupt
			config := Config{Wanted: wanted, Start: func([]*os.File) (io.ReadWriteCloser, error) { return p, nil }}
			before := NewOldProcess(nil, func() {})
			before.Dismiss()

			ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
			defer cancel()

			began := time.Now()
			conn := AwaitNewProcess(ctx, config, before, func() ([]*os.File, error) { return nil, nil }, slog.New(slog.DiscardHandler))
			completed := conn != nil && HandOver(ctx, conn, func() { <-time.After(timeLimit) })

			if completed != (steps == successorSteps) || completed != (len(p.killed) == 0) {
				t.Fatalf("%d steps: completed is %v, with %d kills", steps, completed, len(p.killed))
			}
			if !completed && (<-p.killed).Sub(began) != timeLimit {
				t.Errorf("%d steps: it was not killed at the limit", steps)
			}
		})
	}
}
