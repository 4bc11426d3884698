package sidecar

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/webserver"
	"github.com/meridian-gtm/meridian/policy/model/feed"
)

// A recordedServer notes when it is reloaded, in seconds since its start.
type recordedServer struct {
	start   time.Time
	closing bool
	broken  bool
	repeat  time.Duration
	reloads []string
}

func (s *recordedServer) Prepare() error                  { return nil }
func (s *recordedServer) Inspect(context.Context) error   { return nil }
func (s *recordedServer) MayBeClosing() bool              { return s.closing }
func (s *recordedServer) RepeatEvery() time.Duration      { return s.repeat }
func (s *recordedServer) Advice(context.Context) []string { return nil }

// modeNames has the word by which each mode is recorded.
var modeNames = map[webserver.Mode]string{webserver.KeepAlive: "keep", webserver.Gently: "gently", webserver.AtOnce: "close"}

func (s *recordedServer) Set(_ context.Context, mode webserver.Mode) error {
	s.reloads = append(s.reloads, fmt.Sprintf("%s@%.0f", modeNames[mode], time.Since(s.start).Seconds()))
	if s.broken {
		return errors.New("it is not running")
	}
	return nil
}

// ordersByLetter has the orders of a script: serving, failed, drained, and no answer.
var ordersByLetter = map[rune]order{
	's': {answered: true},
	'f': {answered: true, close: true, failed: true},
	'd': {answered: true, close: true, drained: true},
	'-': {},
}

func TestCloserFollowsOrders(t *testing.T) {
	for _, c := range []struct {
		name   string
		server recordedServer
		script string // an order every ten seconds, and then the sidecar stops
		want   string
	}{
		{"nothing happens", recordedServer{}, "ss-s", ""},
		{"a failure", recordedServer{}, "sffs", "close@10 keep@30"},
		{"no answer", recordedServer{}, "f-f-", "close@0 keep@10 close@20 keep@30"},
		{"the sidecar stops", recordedServer{}, "ff", "close@0 keep@20"},
		{"an earlier one was killed", recordedServer{closing: true}, "ss", "keep@0"},
		{"a server that flaps", recordedServer{}, "fsfsfssss", "close@0 keep@10 gently@20 keep@70"},
		{"no answer after a relapse", recordedServer{}, "fsf-", "close@0 keep@10 gently@20 keep@30"},
		{"a drain is no relapse", recordedServer{}, "dsdss", "gently@0 keep@10 gently@20 keep@30"},
		{"a failed server is drained and recovers", recordedServer{}, "fdfd", "close@0 gently@10 keep@40"},
		{"HAProxy", recordedServer{repeat: 30 * time.Second}, "ffffs", "close@0 close@30 keep@40"},
		{"a dead server", recordedServer{broken: true}, "ff", "close@0 close@1 close@3 close@7 close@15 keep@20"},
	} {
		synctest.Test(t, func(t *testing.T) {
			log := slog.New(slog.DiscardHandler)
			c.server.start = time.Now()
			closer := newCloser(&c.server, log, newProblems(log))

			ctx, stop := context.WithCancel(t.Context())
			go closer.run(ctx)
			for _, letter := range c.script {
				closer.tell(ordersByLetter[letter])
				time.Sleep(10*time.Second + time.Millisecond)
			}

			stop()
			synctest.Wait()
			if got := strings.Join(c.server.reloads, " "); got != c.want {
				t.Errorf("%s: reloads = %q, want %q", c.name, got, c.want)
			}
			if fails := closer.problems.of(feed.JobClose) != ""; fails != c.server.broken {
				t.Errorf("%s: the job fails: %v, want %v", c.name, fails, c.server.broken)
			}
		})
	}
}
