package bench

import (
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

const (
	brownoutTrials  = 20
	brownoutStagger = 1130 * time.Millisecond // between the trials of a row, so that they meet the probes at any phase
	brownoutWatch   = 100 * time.Second       // how long each trial lasts
)

// A brownoutTrial is a service whose first pool fails a share of its requests, while a standby works. It shares no
// pool, region or address with another.
type brownoutTrial struct {
	name    string
	rate    float64
	failing atomic.Bool
	standby []string

	left    time.Duration // since when no node has returned the first pool
	returns int
}

// TestBenchBrownoutTimes measures how long three nodes take to stop returning a pool that fails a share of its requests.
func TestBenchBrownoutTimes(t *testing.T) {
	tier.Measurement(t, "MERIDIAN_BENCH", "brownouts")

	rows := []struct {
		servers int
		standby int // servers
		rate    float64
		bar     time.Duration
		trials  []*brownoutTrial
	}{
		{servers: 5, standby: 5, rate: 0.5, bar: 15 * time.Second},
		{servers: 5, standby: 1, rate: 0.5, bar: 21 * time.Second},
		{servers: 5, standby: 1, rate: 0.3, bar: 30 * time.Second},
		{servers: 1, standby: 1, rate: 0.5, bar: 35 * time.Second},
		{servers: 1, standby: 1, rate: 0.3, bar: 75 * time.Second},
	}

	c := harness.NewCluster(t)
	for i := range c.Nodes {
		c.Start(i)
	}
	harness.Eventually(t, time.Minute, "three voters", func() error { return c.CheckVoters(3) })
	c.Must(c.CallAPI(0, http.MethodPut, "/zones/"+c.Zone, "text/dns", harness.DemoZone, nil))

	endpoints := 0
	for i := range rows {
		row := &rows[i]
		for n := range brownoutTrials {
			trial := &brownoutTrial{name: fmt.Sprintf("r%d-%d", i, n), rate: row.rate}
			c.Must(c.CallAPI(0, http.MethodPut, "/config?merge=true", "application/yaml", trial.start(t, row.servers, row.standby), nil))
			row.trials = append(row.trials, trial)
			endpoints += row.servers + row.standby
		}
	}
	harness.Eventually(t, time.Minute, "every endpoint is up", func() error { return c.CheckEndpointsUp(endpoints) })
	time.Sleep(time.Minute) // a history of good probes makes a failure slower to find

	// One row at a time fails, or their extra probes would exceed the limit of a node.
	for _, row := range rows {
		var running sync.WaitGroup
		for _, trial := range row.trials {
			running.Go(func() { trial.run(t, c, min(brownoutWatch, 2*row.bar)) })
			time.Sleep(brownoutStagger)
		}
		running.Wait()

		var times []time.Duration
		returns := 0
		for _, trial := range row.trials {
			times = append(times, trial.left.Round(100*time.Millisecond))
			returns += trial.returns
		}

		slices.Sort(times)
		p95 := times[len(times)*95/100-1]
		t.Logf("%d servers fail %v, %d stand by: median %v, p95 %v, %d returns; all: %v", row.servers, row.rate, row.standby, times[len(times)/2], p95, returns, times)
		if p95 > row.bar {
			t.Errorf("the p95 is above %v", row.bar)
		}
	}
}

// start starts the trial's servers, and returns its configuration.
func (b *brownoutTrial) start(t *testing.T, servers, standby int) []byte {
	var first, second []string
	for i := range servers {
		host, port := serveBrownout(t, func() bool { return b.failing.Load() && rand.Float64() < b.rate })
		first = append(first, fmt.Sprintf("{name: s%d, address: %s, probe: {port: %s}}", i, host, port))
	}

	for i := range standby {
		host, port := serveBrownout(t, func() bool { return false })
		second = append(second, fmt.Sprintf("{name: s%d, address: %s, probe: {port: %s}}", i, host, port))
		b.standby = append(b.standby, host)
	}

	return fmt.Appendf(nil, `regions: [{name: %[1]s-a}, {name: %[1]s-b}]
monitors: [{name: web, http: {path: /}, interval: 5s}]
pools:
  - {name: %[1]s-a, region: %[1]s-a, monitor: web, endpoints: [%[2]s]}
  - {name: %[1]s-b, region: %[1]s-b, monitor: web, endpoints: [%[3]s]}
services: [{name: %[1]s.example.com, ttl: 5, steer: {failover: [{pool: %[1]s-a}, {pool: %[1]s-b}]}}]
`, b.name, strings.Join(first, ", "), strings.Join(second, ", "))
}

// brownoutHosts counts the addresses that serveBrownout has used.
var brownoutHosts int

// serveBrownout starts a web server at an address of its own, which answers 503 whenever fails reports true.
func serveBrownout(t *testing.T, fails func() bool) (host, port string) {
	brownoutHosts++
	l, err := net.Listen("tcp", fmt.Sprintf("127.79.%d.%d:0", brownoutHosts/250, 1+brownoutHosts%250))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })

	go http.Serve(l, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if fails() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))

	host, port, _ = net.SplitHostPort(l.Addr().String())
	return host, port
}

// run makes the first pool fail for a time, and asks every node five times a second meanwhile.
func (b *brownoutTrial) run(t *testing.T, c *harness.Cluster, length time.Duration) {
	b.failing.Store(true)
	defer b.failing.Store(false)

	began, gone := time.Now(), false
	b.left = length
	for range time.Tick(200 * time.Millisecond) {
		served := slices.ContainsFunc(c.Nodes, func(p *harness.Process) bool {
			m, err := dns.Exchange(new(dns.Msg).SetQuestion(b.name+".example.com.", dns.TypeA), p.DNSAddr)
			if err != nil {
				t.Error(err)
				return !gone
			}
			addrs := harness.AnswerAddresses(m)
			return len(addrs) == 0 || !slices.Contains(b.standby, addrs[0])
		})

		switch {
		case served && gone:
			b.left = length
			b.returns++
		case !served && !gone:
			b.left = time.Since(began)
		}

		gone = !served
		if time.Since(began) >= length {
			return
		}
	}
}
