package raftstore

import (
	"bytes"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// If a response is lost with its leader, the next leader answers the retry without applying it again.
func TestRetryAtTheNextLeader(t *testing.T) {
	c := newCluster(t, 3)
	old := c.leader()
	first, err := old.store.Propose(t.Context(), putMember("once", "once"))
	if err != nil || first.Replayed {
		t.Fatalf("first Propose() = %+v, %v; want it applied, not replayed", first, err)
	}

	c.awaitConvergence()
	rest := c.followers()
	old.port.Streams().Cut()
	defer old.port.Streams().Mend()

	next := c.leader(rest...)
	for _, nd := range rest { // one is the leader, and the other forwards
		again, err := nd.store.Propose(t.Context(), putMember("once", "once"))
		if err != nil || !again.Replayed || again.Index != first.Index || again.Revision != first.Revision {
			t.Errorf("%s answers the retry with %+v, %v; want that of %+v", nd.cfg.ServerID, again, err, first)
		}
	}

	if n := next.store.State().Members.Len(); n != 2 { // the first node, and the one added here
		t.Errorf("%d members", n)
	}
}

// The leader appends a forwarded change byte for byte, except for the clock.
func TestForwardedBodyIsNotEncodedAgain(t *testing.T) {
	var mu sync.Mutex
	logged := map[int][]byte{}
	odd := []byte(`"cluster":   `) // Encode writes no spaces
	c := newCluster(t, 2, func(i int, cfg *Config) {
		cfg.OnCommit = func(x Commit) {
			if bytes.Contains(x.Data, odd) {
				mu.Lock()
				defer mu.Unlock()
				logged[i] = x.Data
			}
		}
	})

	data := bytes.Replace(must(change.Encode(putMember("odd", "odd"))), []byte(`"cluster":`), odd, 1)
	from := c.followers()[0]
	if _, err := from.port.Send(t.Context(), c.leader().cfg.LocalAddr, callPropose.Name, data); err != nil {
		t.Fatal(err)
	}

	c.awaitConvergence()

	mu.Lock()
	defer mu.Unlock()

	for i := range c.nodes {
		if got, err := change.Decode(logged[i]); err != nil || got.Request != "odd" || got.Clock == 0 {
			t.Errorf("node %d has %q in its log (%v)", i, logged[i], err)
		}
	}
}

// The State clock continues by monotonic time, even if it is far ahead of the machine's wall clock.
func TestClockIsAheadOfTheMachine(t *testing.T) {
	future := time.Date(2200, 1, 1, 0, 0, 0, 0, time.UTC).UnixNano()
	a := must(peer.NewAuthority("c1"))
	nd := newNode(t, a, 0)
	nd.cfg.Bootstrap = initChange(nd.cfg.ServerID, nd.cfg.LocalAddr)
	nd.start()
	nd.write("before")

	// Simulate a leader whose wall clock is wrong.
	r := *nd.store.leaderTerm.Load()
	r.baseClock, r.readyAt = future, time.Now()
	nd.store.leaderTerm.Store(&r)
	nd.write("wrong")
	nd.stop()
	nd.start()

	last := future
	for _, id := range []string{"a", "b", "c"} {
		o := nd.write(id)
		eventually(t, "the write to be applied", func() bool { return nd.store.State().Index >= o.Index })
		clock := nd.store.State().Clock
		if clock < last || clock > future+int64(time.Hour) {
			t.Errorf("after %s the clock is at %v, was %v", id, time.Unix(0, clock).UTC(), time.Unix(0, last).UTC())
		}
		if now := nd.store.Clock(); now < clock {
			t.Errorf("the leader stamps %d, before what it has stamped already, %d", now, clock)
		}
		last = clock
	}

	if s := nd.store.State(); s.Clock == future {
		t.Error("the clock stands still")
	}
}

// with many writers retrying across leader changes, each request takes effect exactly once, identically on every
// node.
func TestEveryRequestTakesEffectOnce(t *testing.T) {
	tier.NotQuick(t)

	// Each election needs new TLS connections, which are slow under the race detector.
	c := newCluster(t, 3, func(_ int, cfg *Config) {
		cfg.HeartbeatTimeout = time.Second
		cfg.ElectionTimeout = time.Second
		cfg.LeaseTimeout = time.Second
		cfg.WatchInterval = 2 * time.Second
	})

	const writers, each = 6, 15
	var group sync.WaitGroup
	for w := range writers {
		group.Go(func() {
			for i := range each {
				c.nodes[w%3].write(fmt.Sprintf("w%d-%d", w, i))
			}
		})
	}

	stop := make(chan struct{})
	var flipper sync.WaitGroup
	changed := make([]<-chan struct{}, len(c.nodes))
	for i, nd := range c.nodes {
		changed[i] = nd.store.Watch(t.Context())
	}

	flipper.Go(func() {
		for {
			select {
			case <-stop:
				return
			default:
			}

			leader := c.leader()

			// Let the leader commit some entries, so that there is something to interrupt.
			for at := leader.store.State().Index; leader.store.State().Index < at+5 && leader.store.Status().Role == "leader"; {
				select {
				case <-stop:
					return
				case <-changed[slices.Index(c.nodes, leader)]:
				case <-time.After(time.Second):
				}
			}

			leader.port.Streams().Cut()
			var rest []*testNode
			for _, nd := range c.nodes {
				if nd != leader {
					rest = append(rest, nd)
				}
			}

			c.leader(rest...)
			leader.port.Streams().Mend()
		}
	})

	group.Wait()
	close(stop)
	flipper.Wait()
	c.awaitConvergence()

	s := c.nodes[0].store.State()
	if n := s.Members.Len(); n != 1+writers*each {
		t.Errorf("%d members, want %d", n, 1+writers*each)
	}

	seen := map[uint64]string{}
	for id, o := range s.Requests.All {
		if other, twice := seen[o.Index]; twice {
			t.Errorf("%s and %s claim entry %d", id, other, o.Index)
		}
		seen[o.Index] = id
	}
}

func TestRepeatedRegistrationSkipsTheLog(t *testing.T) {
	c := newCluster(t, 2)
	leader, follower := c.leader().store, c.followers()[0].store
	write := func(request string, b change.Body) {
		must(follower.Propose(t.Context(), change.Change{Request: request, Body: b}))
	}

	for _, m := range leader.State().Members.All {
		m.Feature = feature.Latest
		write("upgrade-"+m.ID, change.PutMember{Member: m})
	}
	write("raise", change.RaiseFeature{Level: feature.Latest})

	e := policy.Endpoint{Name: "a", Address: netip.MustParseAddr("192.0.2.1")}
	write("pool", change.PutObject{Config: policy.Config{Pools: []policy.Pool{{Name: "web", Endpoints: []policy.Endpoint{e}}}}})

	for range maxInFlight + 1 { // each must free its slot
		write("repeat", change.PutEndpoint{Pool: "web", Endpoint: e})
	}
	if s := c.leader().store.State(); s.Requests.Has("repeat") || !s.Requests.Has("pool") {
		t.Error("want only the write that changed the pool to be stored")
	}
}
