package probes

import (
	"bytes"
	"context"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// farthest is the round-trip time between America and Southeast Asia.
const farthest = 280 * time.Millisecond

// A link is a simulated network between a prober and its servers, for use in a synctest bubble.
type link struct {
	rtt     time.Duration
	nearby  int           // a port that is only a millisecond away
	lostSYN time.Duration // added to the handshake
	serve   func(net.Conn)
	kind    Kind // replaces the monitor's probe
	standIn bool
}

// probe has a Prober probe the link's server once.
func (l link) probe(t *testing.T, m monitor.Monitor) policy.Sample {
	t.Helper()
	var running sync.WaitGroup
	defer running.Wait()

	if l.kind == nil {
		l.kind = Kinds()[m.Kind()]
	}
	overLink := func(ctx context.Context, to Target) policy.Sample {
		to.connect = func(port int) net.Conn { return l.connect(port, &running) }
		return l.kind(ctx, to)
	}

	p, err := New(Config{Kinds: map[string]Kind{m.Kind(): overLink}})
	if err != nil {
		t.Fatal(err)
	}

	s := p.sample(t.Context(), policy.Check{Host: "192.0.2.1", Monitor: m.WithDefaults(), StandIn: l.standIn}, nil)
	<-time.After(l.rtt + l.lostSYN) // for a second attempt to connect
	return s
}

// connect returns a connection to a new server after a handshake's time.
func (l link) connect(port int, running *sync.WaitGroup) net.Conn {
	if port == l.nearby {
		l.rtt = time.Millisecond
	}
	<-time.After(l.rtt + l.lostSYN)

	client, near := net.Pipe()
	far, server := net.Pipe()
	running.Go(func() { copyDelayed(far, near, l.rtt/2) })
	running.Go(func() { copyDelayed(near, far, l.rtt/2) })
	running.Go(func() {
		defer server.Close()
		<-time.After(l.rtt / 2) // for the handshake's last packet
		l.serve(server)
	})
	return client
}

// copyDelayed passes what it reads from src to dst after a delay, and closes dst when src ends.
func copyDelayed(dst, src net.Conn, delay time.Duration) {
	type packet struct {
		due  time.Time
		data []byte
	}

	queue := make(chan packet, 1000)
	go func() {
		defer close(queue)
		buf := make([]byte, 64<<10)
		for {
			n, err := src.Read(buf)
			if err != nil {
				return
			}
			if n > 0 {
				queue <- packet{time.Now().Add(delay), bytes.Clone(buf[:n])}
			}
		}
	}()

	for p := range queue {
		<-time.After(time.Until(p.due))
		_, _ = dst.Write(p.data)
	}
	dst.Close()
}

// pingPong returns a probe that sends a byte and reads one, n times.
func pingPong(n int) Kind {
	return newKind(func(ctx context.Context, t *Target) error {
		conn, err := t.dial(ctx, 7)
		if err != nil {
			return err
		}
		defer conn.Close()

		b := []byte{0}
		for range n {
			if _, err := conn.Write(b); err != nil {
				return err
			}
			if _, err := conn.Read(b); err != nil {
				return err
			}
		}
		return nil
	})
}
