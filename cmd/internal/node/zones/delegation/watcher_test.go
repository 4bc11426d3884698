package delegation

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// A fakeCluster is a watcher whose nodes find testHost as the test says.
type fakeCluster struct {
	Watcher
	t     *testing.T
	log   *nodetest.FakeLog
	views atomic.Value // a string with a letter for each node: h for here, e for elsewhere, and - for a failed lookup
}

func newFakeCluster(t *testing.T, nodes int) *fakeCluster {
	s := stateWithHost(t, nodes)
	c := &fakeCluster{t: t, log: nodetest.NewFakeLog(t, s)}
	c.Checker, c.Log = &Checker{State: c.log.Latest}, nodetest.DiscardLog()
	c.Commit = func(ctx context.Context, b change.Body) error {
		_, err := c.log.Apply(ctx, change.Change{Actor: "node/ns1", Body: b})
		return err
	}

	found := map[byte]*policy.EntryPoint{'h': judgeHost(s, testHost, resolved(t, alias)), 'e': judgeHost(s, testHost, resolved(t, static))}
	c.Peers = &rpc.Client{
		Self:    func() string { return "" },
		Silence: func(string) time.Duration { return 0 },
		Exchange: func(_ context.Context, addr, _ string, in, out any) error {
			node := addr[len("192.0.2.")] - '1'
			if p := found[c.views.Load().(string)[node]]; p != nil && slices.Contains(in.(lookupRequest).Keys, hostKey) {
				*out.(*results) = results{hostKey: *p}
			}
			return nil
		},
	}
	return c
}

func (c *fakeCluster) edit(do func(*policy.State)) {
	c.log.Mu.Lock()
	defer c.log.Mu.Unlock()

	c.log.Current = c.log.Current.Clone()
	c.log.Current.ConfigRevision++
	do(c.log.Current)
}

// expect checks what is recorded once the nodes have had some views for a while.
func (c *fakeCluster) expect(views string, after time.Duration, want string) {
	c.t.Helper()
	c.views.Store(views)
	time.Sleep(after)

	if got := whereTo(c.log.Latest().EntryPoints.Ref(hostKey)); got != want {
		c.t.Errorf("after %s: got %s, want %s", views, got, want)
	}
}

func TestWatcherNeedsTwoNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const round = lookupInterval + 2*sweepTick

		c := newFakeCluster(t, 3)
		go c.Run(t.Context())
		for _, step := range [][2]string{
			{"eee", "unknown"}, {"hhh", "here"}, {"---", "here"}, {"e--", "here"}, {"ehh", "here"},
			{"hee", "elsewhere"}, {"h--", "elsewhere"}, {"hh-", "here"},
		} {
			c.expect(step[0], round, step[1])
		}
		if n := len(c.log.Proposals()); n != 3 {
			t.Errorf("got %d changes, want one for each of the 3 moves", n)
		}

		synctest.Wait() // a tick that is due now would find the drain with the earlier views
		c.edit(func(s *policy.State) {
			s.Controls.Set("c1", policy.Control{ID: "c1", Target: "pool/web", Action: policy.Drain})
		})
		c.expect("eee", time.Second, "elsewhere")

		c.edit(func(s *policy.State) { s.Services.Delete("www.example.com") })
		c.expect("eee", round, "unknown")
	})
}

func TestRecheckCountsLikeAnyLookup(t *testing.T) {
	c := newFakeCluster(t, 1)
	target, _ := policy.ParseTarget("pool/web")
	for _, step := range [][2]string{{"h", "here"}, {"-", "here"}, {"e", "elsewhere"}} {
		c.views.Store(step[0])
		next, _, undecided := c.Recheck(t.Context(), c.log.Latest(), []policy.Target{target})
		if got := whereTo(next.EntryPoints.Ref(hostKey)); got != step[1] || (undecided > 0) != (step[0] == "-") {
			t.Errorf("after %s: got %s with %d undecided, want %s", step[0], got, undecided, step[1])
		}
		c.expect(step[0], 0, step[1])
	}
}

func TestLookupsAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()

		var w Watcher
		n := 0
		for n < 10_000 && w.awaitTurn(ctx, hostCost) {
			n++
		}
		if n < 600 || n > 800 {
			t.Errorf("got %d lookups in a minute, want 600 and a burst of up to 200", n)
		}
	})
}

func TestLoopbackNodeNeedsItsOwnResolver(t *testing.T) {
	s := stateWithHost(t, 1)
	w := Watcher{Checker: &Checker{State: func() *policy.State { return s }, Listen: []string{"127.0.0.1:53"}}}
	if got := w.lookUp(t.Context(), lookupRequest{}); got != nil { // without keys, so that a failure sends nothing
		t.Errorf("got %v, want the request declined", got)
	}

	w.Checker.Resolvers = []string{"127.0.0.1:" + startParentServer(t, nil, static)}
	if got := w.lookUp(t.Context(), lookupRequest{[]string{hostKey}, checkTimeout}); got[hostKey].Elsewhere == "" {
		t.Errorf("got %v, want the host elsewhere", got)
	}
}
