package peer

import (
	"context"
	"errors"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

var errShutOut = errors.New("shut out")

// screeningPair returns a port n1 that shuts out n2 while out is set, and that port n2.
func screeningPair(t *testing.T, out *atomic.Bool) (n1, n2 *Port) {
	a := must(NewAuthority("c1"))
	n1 = startPort(t, newTestIdentity(t, a, "n1"), func(c *Config) {
		c.Screen = func(_ context.Context, id string) error {
			if id == "n2" && out.Load() {
				return errShutOut
			}
			return nil
		}
	})
	n2 = startPort(t, newTestIdentity(t, a, "n2"))

	for _, p := range []*Port{n1, n2} {
		p.Register(Spec{Name: "echo"}, echo)
		p.Register(Spec{Name: StatusName}, echo)
	}
	return n1, n2
}

func TestScreenStopsCalls(t *testing.T) {
	var out atomic.Bool
	n1, n2 := screeningPair(t, &out)
	ctx, addr1, addr2 := t.Context(), n1.Addr().String(), n2.Addr().String()
	must(n1.Send(ctx, addr2, "echo", nil))
	must(n2.Send(ctx, addr1, "echo", nil))

	out.Store(true)
	n1.Disconnect("n2")

	// An agent would take a conflict for its removal.
	if _, err := n2.Send(ctx, addr1, "echo", nil); apierr.KindOf(err) != apierr.Unavailable || !strings.Contains(err.Error(), "shut out") {
		t.Errorf("an incoming call: %v, want the reason as an error of kind %s", err, apierr.Unavailable)
	}
	if _, err := n2.Send(ctx, addr1, StatusName, nil); err != nil {
		t.Errorf("an incoming call for the status: %v", err)
	}
	if _, err := n1.Send(ctx, addr2, StatusName, nil); !errors.Is(err, errShutOut) || !IsUnsent(err) {
		t.Errorf("an outgoing call: %v, want it unsent", err)
	}
	if _, err := n1.Unscreened("n2").Send(ctx, addr2, StatusName, nil); err != nil {
		t.Errorf("an unscreened call: %v", err)
	}
	if _, err := n1.Unscreened("n3").Send(ctx, addr2, StatusName, nil); err == nil {
		t.Error("n2 answered an unscreened call to n3")
	}
	if reply, err := NewCaller(n1.Identity()).Unscreened("").Send(ctx, addr2, "echo", nil); string(reply) != "n1:" {
		t.Errorf("a call without a listener: %q, %v", reply, err)
	}
}

func TestScreenStopsRaft(t *testing.T) {
	var out atomic.Bool
	n1, n2 := screeningPair(t, &out)
	addr1, addr2 := n1.Addr().String(), n2.Addr().String()

	open := must(n2.Streams().Dial("n1", addr1, time.Minute))
	defer open.Close()
	defer must(n1.Streams().Accept(t.Context())).Close()

	out.Store(true)
	n1.Disconnect("n2")
	if n, _ := io.Copy(io.Discard, open); n > 0 { // returns once the stream is closed
		t.Errorf("read %d bytes from the open stream", n)
	}

	if _, err := n1.Streams().Dial("n2", addr2, time.Minute); !errors.Is(err, errShutOut) {
		t.Errorf("an outgoing stream: %v, want %v", err, errShutOut)
	}

	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		defer cancel()
		if conn, err := n2.Streams().Dial("n1", addr1, time.Minute); err == nil {
			defer conn.Close()
			_, _ = io.Copy(io.Discard, conn)
		}
	}()
	if conn, err := n1.Streams().Accept(ctx); err == nil {
		conn.Close()
		t.Error("an incoming stream was accepted")
	}
}
