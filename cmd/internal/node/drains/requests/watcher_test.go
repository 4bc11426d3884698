package requests

import (
	"context"
	"encoding/json"
	"errors"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

const endpoint, address = "endpoint/web/a", "203.0.113.1"

// A cluster has two watchers, and a third node that does not answer. It runs on synctest's clock.
type cluster struct {
	*testing.T
	snap  *snapshot.Snapshot
	nodes [2]*Watcher
}

func newCluster(t *testing.T) *cluster {
	c := &cluster{T: t}
	c.publish(policy.Up, false)
	c.nodes = [2]*Watcher{c.start("m1"), c.start("m2")}
	return c
}

// publish sets the endpoint's verdict, and whether it is drained.
func (c *cluster) publish(status policy.Status, drained bool) {
	s := nodetest.WithVerdicts(nodetest.State(3), map[string]policy.Status{"web/a@tcp": status, "web/b@tcp": policy.Up})
	source := feed.Source{Target: address}
	s.Sources.Set(source.ID(), source)
	if drained {
		s.Controls.Set("c1", policy.Control{ID: "c1", Target: endpoint, Action: policy.Drain})
	}

	var err error
	if c.snap, err = snapshot.Compile(nil, s, snapshot.Local{}); err != nil {
		c.Fatal(err)
	}
}

func (c *cluster) start(id string) *Watcher {
	call := func(_ context.Context, addr, _ string, _, out any) error {
		to := map[string]*Watcher{"192.0.2.1:7300": c.nodes[0], "192.0.2.2:7300": c.nodes[1]}[addr]
		if to == nil {
			return errors.New("unknown call")
		}

		data, _ := json.Marshal(to.Local("", struct{}{}))
		return json.Unmarshal(data, out)
	}

	peers := &rpc.Client{Self: func() string { return id }, Silence: func(string) time.Duration { return 0 }, Exchange: call}
	return New(peers, func() *snapshot.Snapshot { return c.snap }, func(notification.Event) {})
}

// A flow is the traffic of some networks, which is reported every second unless every is set.
type flow struct {
	octet                   byte // the first of their addresses
	networks, count, errors int  // errors is -1 for a log without statuses
	node, every             int
	age                     time.Duration
}

// run reports flows for some seconds, and returns for how many of them the second node found the endpoint failing.
func (c *cluster) run(seconds int, flows ...flow) (failing int) {
	for second := range seconds {
		for _, f := range flows {
			every, at := max(f.every, 1), time.Now().Add(-f.age)
			batch := []policy.Observation{{At: at, Endpoint: address, Heartbeat: time.Duration(every) * time.Second}}
			for i := range f.networks {
				client := netip.PrefixFrom(netip.AddrFrom4([4]byte{f.octet, 0, byte(i)}), 24)
				batch = append(batch, policy.Observation{At: at, Endpoint: address, Client: client, Count: f.count, Errors: f.errors, HasStatus: f.errors >= 0})
			}
			if second%every == 0 {
				c.nodes[f.node].Observe(c.snap.State, batch)
			}
		}

		time.Sleep(Interval)
		c.nodes[0].Poll(c.Context())
		c.nodes[1].Poll(c.Context())
		failing += len(c.nodes[1].Logs().Failing)
	}
	return failing
}

var (
	good   = flow{octet: 91, networks: 10, count: 10}
	broken = flow{octet: 91, networks: 10, count: 10, errors: 10}
)

func TestWhatRaisesTheFinding(t *testing.T) {
	scanner := flow{octet: 45, networks: 2, count: 500, errors: 500}
	proxy := flow{octet: 10, networks: 1, count: 50, errors: 50}
	for name, c := range map[string]struct {
		seconds    int
		flows      []flow
		idle, want bool
	}{
		"all requests fail":          {seconds: 15, flows: []flow{broken}, want: true},
		"60% fail":                   {seconds: 15, flows: []flow{{octet: 91, networks: 10, count: 10, errors: 6}}, want: true},
		"40% fail":                   {seconds: 60, flows: []flow{{octet: 91, networks: 10, count: 10, errors: 4}}},
		"a short burst":              {seconds: 5, flows: []flow{broken}},
		"a few requests":             {seconds: 20, flows: []flow{{octet: 91, networks: 4, count: 1, errors: 1, every: 5}}},
		"a report each minute":       {seconds: 130, flows: []flow{{octet: 91, networks: 9, count: 9, errors: 9, every: 60}}, want: true},
		"a backlog":                  {seconds: 60, flows: []flow{{octet: 91, networks: 9, count: 9, errors: 9, age: time.Minute}}},
		"a scanner":                  {seconds: 60, flows: []flow{scanner}},
		"a scanner among clients":    {seconds: 60, flows: []flow{scanner, good, {octet: 8, networks: 2, count: 1, errors: 1}}},
		"a scanner on a busy server": {seconds: 60, flows: []flow{{octet: 45, networks: 1, count: 5000, errors: 5000}, {octet: 91, networks: 200, count: 10}, {octet: 8, networks: 50, count: 1, errors: 1}}},
		"behind a proxy":             {seconds: 15, flows: []flow{proxy}, want: true},
		"idle behind a proxy":        {seconds: 60, flows: []flow{proxy}, idle: true},
		"a busier log elsewhere":     {seconds: 60, flows: []flow{broken, {octet: 91, networks: 10, count: 30, node: 1}}},
		"a log without statuses":     {seconds: 15, flows: []flow{broken, {octet: 91, networks: 10, count: 30, errors: -1}}, want: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			cl := newCluster(t)
			cl.publish(policy.Up, c.idle)
			if got := cl.run(c.seconds, c.flows...)+cl.run(10) > 0; got != c.want {
				t.Errorf("%s: raised is %v", name, got)
			}
		})
	}
}

func TestFindingLastsAsLongAsItsEvidence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.run(15, broken)
		partly := flow{octet: 91, networks: 10, count: 10, errors: 4}
		c.run(30, partly)
		c.nodes[1] = c.start("m2")
		if c.run(30, partly) != 30 {
			t.Error("a rate of 40% and a restart ended the finding")
		}

		c.run(35)
		logs := c.nodes[1].Logs()
		if logs.Failing != nil || assess.WithLogs(c.snap, 0, logs).Unobserved([]string{endpoint}) == nil {
			t.Errorf("want a silent log to be not measured, got %+v", logs)
		}

		c.run(15, broken)
		c.run(35, flow{})
		if c.run(30, good) > 0 {
			t.Error("old errors were held against the endpoint when its clients returned")
		}

		c.publish(policy.Down, false)
		c.run(30, broken)
		c.publish(policy.Up, false)
		if c.run(60, flow{}) > 0 {
			t.Error("the errors of an outage were held against the endpoint after its recovery")
		}
	})
}

func TestDrainHeedsErrorsBeforeTheyAreAFinding(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, proxy := newCluster(t), flow{octet: 10, networks: 1, count: 50, errors: 50}
		c.publish(policy.Up, true)
		c.run(20, proxy)

		c.publish(policy.Up, false)
		if c.run(3, proxy) > 0 {
			t.Error("the errors of an idle server raised the finding")
		}

		got := assess.WithLogs(c.snap, 0, c.nodes[1].Logs()).Destinations([]string{"endpoint/web/b"}, assess.FailingRequests)
		if len(got) != 1 || !got[0].Needs {
			t.Errorf("want an obstacle to draining the other server, got %+v", got)
		}
	})
}

func TestTrafficIsCurrent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.run(15, flow{octet: 192, networks: 3, count: 10, errors: -1}) // the third network is that of the nodes
		if got := c.nodes[1].Logs().Traffic; len(got) != 1 || got[0].Rate != 20 {
			t.Errorf("want 20 requests a second, got %+v", got)
		}

		c.run(20, flow{})
		if got := c.nodes[1].Logs().Traffic; got != nil {
			t.Errorf("after the clients have left, got %+v", got)
		}

		c.run(40, flow{octet: 91, networks: 1, count: 100, every: 10}, flow{octet: 91, networks: 1, count: 100, every: 10, age: periodLength})
		if got := c.nodes[1].Logs().Traffic; len(got) != 1 || got[0].Rate != 20 {
			t.Errorf("with a report every 10 s, want 20 requests a second, got %+v", got)
		}
	})
}
