package dnsserver

import (
	"io"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// emptyView returns a view of an empty state at position p.
func emptyView(p policy.Position) *answer.View {
	return answer.NewView(nil, &snapshot.Snapshot{Position: p, State: policy.NewState()})
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// I-02: a view is replaced only by a later one.
func TestPublishOnlyForward(t *testing.T) {
	var vs viewTracker
	vs.init()
	for _, c := range []struct {
		at policy.Position
		ok bool
	}{
		{policy.Position{Index: 5}, true},
		{policy.Position{Index: 4, Generation: 9}, false},
		{policy.Position{Index: 5}, false},
		{policy.Position{Index: 5, Generation: 1}, true},
		{policy.Position{Index: 5}, false},
		{policy.Position{Index: 6}, true},
		{policy.Position{Epoch: 1, Index: 2}, true},
		{policy.Position{Index: 100}, false},
	} {
		before := vs.current.Load()
		v := emptyView(c.at)
		if _, ok := vs.publish(v); ok != c.ok {
			t.Errorf("publishing %v: %v", c.at, ok)
		}
		if now := vs.current.Load(); (c.ok && now != v) || (!c.ok && now != before) {
			t.Errorf("after %v the view is at %v", c.at, now.Position())
		}
	}
}

func TestPublishWaitsForWorkers(t *testing.T) {
	var vs viewTracker
	vs.init()
	left1, _ := vs.publish(emptyView(policy.Position{Index: 1}))
	if !isClosed(left1) {
		t.Error("nobody used a view, yet somebody is waited for")
	}

	a, b := vs.register(), vs.register()
	vs.enter(a)
	left2, _ := vs.publish(emptyView(policy.Position{Index: 2}))
	vs.enter(b) // enters the second view

	left3, _ := vs.publish(emptyView(policy.Position{Index: 3}))
	if isClosed(left2) || isClosed(left3) {
		t.Fatal("a worker is in the first view, and both publications are reported complete")
	}

	vs.leave(a)
	<-left2
	if isClosed(left3) {
		t.Error("a worker is in the second view, and the third is reported complete")
	}
	if v := vs.enter(a); v.Position().Index != 3 {
		t.Errorf("entered %v", v.Position())
	}

	vs.unregister(b) // unregistering also leaves the view
	<-left3
	vs.leave(a)

	vs.mu.Lock()
	defer vs.mu.Unlock()

	if vs.draining.Load() || len(vs.waiters) > 0 {
		t.Error("workers are still asked to ring")
	}
}

// With workers entering and leaving concurrently, none is in an older view once left is closed.
func TestPublishUnderLoad(t *testing.T) {
	const last = 3000
	var vs viewTracker
	vs.init()
	vs.publish(emptyView(policy.Position{Index: 1}))
	stop := make(chan struct{})
	var users [last + 1]atomic.Int32 // workers in each view, by their own count
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			s := vs.register()
			defer vs.unregister(s)
			for !isClosed(stop) {
				n := &users[vs.enter(s).Position().Index]
				n.Add(1)
				runtime.Gosched()
				n.Add(-1)
				vs.leave(s)
			}
		})
	}

	for i := uint64(2); i <= last; i++ {
		left, ok := vs.publish(emptyView(policy.Position{Index: i}))
		if !ok {
			t.Fatalf("view %d was not taken", i)
		}
		if i%3 == 0 {
			continue // let several publications wait at once
		}

		<-left
		if n := users[i-1].Load() + users[i-2].Load(); n != 0 {
			t.Fatalf("%d workers are in a view before %d, which is reported unused", n, i)
		}
	}

	close(stop)
	wg.Wait()
}

// A response that a TCP client does not read keeps its view in use until the write completes or fails.
func TestPublishWaitsForQueuedTCP(t *testing.T) {
	s := serveExampleZone(t, Config{Listen: []string{"127.0.0.1:0"}, TCP: TCPConfig{WriteTimeout: units.Duration(30 * time.Second)}})
	conn, err := net.Dial("tcp", s.Addrs()[0].String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()

	packet, _ := query("huge.example.test", dns.TypeTXT).Pack()
	message := append([]byte{byte(len(packet) >> 8), byte(len(packet))}, packet...)
	go func() {
		for { // until the server blocks on writing responses
			if _, err := conn.Write(message); err != nil {
				return
			}
		}
	}()

	var busy *tcpConn
	eventually(t, "the server is stuck writing", func() bool {
		s.tcp.each(func(c *tcpConn) { busy = c })
		return busy != nil && isBlockedInView(s, busy)
	})

	left, ok := s.Publish(viewAt(t, exampleZone, 2))
	if !ok || isClosed(left) {
		t.Fatalf("published: %v, and reported unused with answers of the old view queued", ok)
	}

	go io.Copy(io.Discard, conn)
	select {
	case <-left:
	case <-time.After(testTimeout):
		t.Error("the old view was never left")
	}
}

// isBlockedInView reports whether a connection holds a view without making progress.
func isBlockedInView(s *testServer, c *tcpConn) bool {
	before := c.lastActive.Load()
	for range 50 {
		runtime.Gosched()
		if c.slot == nil || c.slot.using.Load() == nil || c.lastActive.Load() != before {
			return false
		}
	}
	return s.now()-before > int64(100*time.Millisecond)
}
