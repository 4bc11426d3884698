package raftstore

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"strings"
	"syscall"
	"testing"
)

func TestStoppingStillLogsFaults(t *testing.T) {
	for _, c := range []struct {
		name, msg        string
		err              error
		stopping, logged bool
	}{
		{"own connection closed", "failed to decode incoming command", net.ErrClosed, true, false},
		{"peer stops too", "failed to heartbeat to", syscall.ECONNREFUSED, true, false},
		{"peer lost while running", "failed to heartbeat to", syscall.ECONNREFUSED, false, true},
		{"garbled command", "failed to decode incoming command", errors.New("unknown rpc type 9"), true, true},
		{"truncated file", "failed to open snapshot", io.ErrUnexpectedEOF, true, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			var out strings.Builder
			log := newRaftLogger(slog.New(slog.NewTextHandler(&out, nil)))
			ctx, stop := context.WithCancel(t.Context())
			defer stop()

			log.stop.run.Store(&ctx)
			if c.stopping {
				stop()
			}

			log.With("peer", "ns2").Error(c.msg, "error", c.err)
			if got := strings.Contains(out.String(), "level=ERROR"); got != c.logged {
				t.Errorf("logged as an error: %v, want %v\n%s", got, c.logged, &out)
			}
		})
	}
}
