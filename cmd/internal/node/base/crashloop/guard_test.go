package crashloop

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

// A processRun describes one run of a process: how long it lasts, how it ends, and how long its work should wait.
type processRun struct {
	lasts, wait time.Duration
	clean       bool
	fails       bool // it exits with an error
}

const never = -1

// simulate plays the run in dir and returns how long the work waited.
func (r processRun) simulate(t *testing.T, dir string) time.Duration {
	ctx, stop := context.WithTimeout(t.Context(), r.lasts+time.Second)
	defer stop()

	g := New(dir, slog.New(slog.DiscardHandler))
	start := time.Now()
	waited := make(chan time.Duration, 1)

	if paused := r.wait != 0; g.Paused() != paused || (g.Err() != nil) != paused {
		t.Errorf("at the start, Paused = %v and Err = %v", g.Paused(), g.Err())
	}

	go g.Run(ctx, func() bool { return !r.fails })
	go g.Do(ctx, func(context.Context) error {
		waited <- time.Since(start)
		return g.Err()
	})
	<-time.After(r.lasts)
	synctest.Wait()

	if g.Paused() != (r.wait == never) {
		t.Errorf("at the end, Paused = %v", g.Paused())
	}

	onDisk, err := os.ReadFile(g.path)
	stop()
	synctest.Wait()

	if !r.clean && !r.fails && err == nil { // a crash leaves the directory as it was
		if err := os.WriteFile(g.path, onDisk, 0o600); err != nil {
			t.Fatal(err)
		}
	}

	if len(waited) == 0 {
		return never
	}
	return <-waited
}

func TestGuard(t *testing.T) {
	const s, m = time.Second, time.Minute
	crash, failure := processRun{lasts: 10 * s}, processRun{lasts: 10 * s, fails: true}
	for name, c := range map[string]struct {
		counter string
		lives   []processRun
	}{
		"two crashes are no loop": {lives: []processRun{crash, crash, crash}},
		"the pause doubles":       {lives: []processRun{crash, crash, crash, {lasts: m, wait: 30 * s}, {lasts: 2 * m, wait: m}, {lasts: m, wait: never}}},
		"late crashes do not count": {
			lives: []processRun{crash, crash, {lasts: 6 * m}, crash, crash, crash},
		},
		"a pause does not count as stable": {counter: "7\n", lives: []processRun{{lasts: 9 * m, wait: 8 * m}, {lasts: 16 * m, wait: 15 * m}}},
		"stable work ends the loop":        {counter: "3\n", lives: []processRun{{lasts: 6 * m, wait: 30 * s}, crash}},
		"a clean stop ends the loop":       {counter: "3\n", lives: []processRun{{lasts: s, wait: never, clean: true}, crash}},
		"an error does not hide a loop":    {lives: []processRun{crash, crash, failure, crash, {lasts: m, wait: 30 * s}}},
		"errors are no loop":               {lives: []processRun{failure, failure, failure, failure}},
		"the pause has a limit":            {counter: "1000000\n", lives: []processRun{{lasts: 16 * m, wait: 15 * m}}},
		"a damaged counter is zero":        {counter: "\x00\x00", lives: []processRun{crash}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir := t.TempDir()
				if err := os.WriteFile(filepath.Join(dir, File), []byte(c.counter), 0o600); err != nil {
					t.Fatal(err)
				}
				for i, l := range c.lives {
					if got := l.simulate(t, dir); got != l.wait {
						t.Errorf("start %d: the work waited %v, want %v", i+1, got, l.wait)
					}
				}
			})
		})
	}
}
