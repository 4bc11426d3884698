package node

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/drains/window"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/publish"
	"github.com/meridian-gtm/meridian/cmd/internal/node/telemetry/events"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/location"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// TestBenchChange measures what changes cost a node with many services, from the log entry to the answers and the TTL
// window. Each service steers to the nearest of three pools of its own, or of 50 shared pools. It asserts nothing.
// `make bench` runs it, and MERIDIAN_BENCH_SERVICES sets the numbers of services ("1000 10000").
func TestBenchChange(t *testing.T) {
	tier.Measurement(t, "MERIDIAN_BENCH", "bench")

	sizes := strings.Fields(os.Getenv("MERIDIAN_BENCH_SERVICES"))
	if len(sizes) == 0 {
		sizes = []string{"1000", "10000", "100000"}
	}

	fmt.Println("| pools | change | services | median, ms | slowest, ms | times the services | times the median |")
	fmt.Println("|---|---|---|---|---|---|---|")
	for _, pools := range []string{"own", "shared"} {
		var runs []*timings
		for _, size := range sizes {
			n, err := strconv.Atoi(size)
			if err != nil {
				t.Fatal(err)
			}
			runs = append(runs, benchChange(t, n, pools == "shared"))
		}
		printGrowth(pools, runs)
	}
}

// timings holds the durations of each kind of change for one number of services.
type timings struct {
	services int
	kinds    []string
	ms       map[string][]float64
	heap     uint64 // live MiB at the end
}

func (m *timings) add(kind string, took time.Duration) {
	if m.ms[kind] == nil {
		m.kinds = append(m.kinds, kind)
	}
	m.ms[kind] = append(m.ms[kind], took.Seconds()*1000)
}

func (m *timings) median(kind string) float64 {
	return slices.Sorted(slices.Values(m.ms[kind]))[len(m.ms[kind])/2]
}

// printGrowth prints each run beside the one before it.
func printGrowth(pools string, runs []*timings) {
	for _, kind := range runs[0].kinds {
		for i, m := range runs {
			growth := "|"
			if i > 0 {
				growth = fmt.Sprintf("%.3g | %.1f", float64(m.services)/float64(runs[i-1].services), m.median(kind)/runs[i-1].median(kind))
			}
			fmt.Printf("| %s | %s | %d | %.2f | %.2f | %s |\n", pools, kind, m.services, m.median(kind), slices.Max(m.ms[kind]), growth)
		}
	}

	for _, m := range runs {
		fmt.Printf("| %s | live heap | %d | %d MiB | | | |\n", pools, m.services, m.heap)
	}
}

// steeredConfig returns a configuration of n services in the zone example.com.
func steeredConfig(n int, shared bool) (c policy.Config) {
	for i, iata := range []string{"IAD", "FRA", "SIN", "SFO", "GRU", "NRT"} {
		c.Regions = append(c.Regions, policy.Region{Name: fmt.Sprintf("r%d", i), Place: &location.Place{IATA: iata}})
	}

	c.Monitors = []monitor.Monitor{{Name: "m", TCP: &monitor.TCPCheck{Port: 1}}}
	a := netip.MustParseAddr("10.0.0.0")
	pool := func(name string, region, endpoints int) policy.Branch {
		p := policy.Pool{Name: name, Region: fmt.Sprintf("r%d", region%6), Monitor: "m"}
		for e := range endpoints {
			a = a.Next()
			p.Endpoints = append(p.Endpoints, policy.Endpoint{Name: fmt.Sprintf("e%d", e), Address: a})
		}
		c.Pools = append(c.Pools, p)
		return policy.Branch{Pool: name}
	}

	var all []policy.Branch
	if shared {
		for i := range 50 {
			all = append(all, pool(fmt.Sprintf("p%d", i), i, 5))
		}
	}

	for i := range n {
		b := slices.Clone(all)
		for k := range 3 {
			if !shared {
				b = append(b, pool(fmt.Sprintf("p%d-%d", i, k), i+k, 1))
			}
		}
		c.Services = append(c.Services, policy.Service{Name: dnszone.MustName(fmt.Sprintf("s%d.example.com", i)), Steer: policy.Steering{Nearest: b}})
	}
	return c
}

// bench is one node's path from the log to the answers.
type bench struct {
	t     *testing.T
	state *policy.State
	p     *publish.Publisher

	validated change.ValidationCache // as the Raft store has
}

// apply applies a change as Raft would, and returns the time until it is served.
func (b *bench) apply(body change.Body) time.Duration {
	b.t.Helper()
	start := time.Now()
	next, out, err := b.validated.Apply(b.state, b.state.Index+1, change.Change{Actor: "bench", Reason: "to measure", Clock: b.state.Clock + 1e9, Body: body})
	if err != nil || out.Refused != nil {
		b.t.Fatalf("applying %s: error %v, refusal %v; want neither", change.KindOf(body), err, out.Refused)
	}

	b.state = next
	b.p.SetState(next)
	for b.p.Snapshot() == nil || b.p.Snapshot().Position.Index < next.Index {
		runtime.Gosched() // a sleep would take longer than most changes
	}
	return time.Since(start)
}

// benchChange times each kind of change with n services.
func benchChange(t *testing.T, n int, shared bool) *timings {
	cfg := dnsserver.Config{Listen: []string{"127.0.0.1:0"}}
	sockets, err := dnsserver.Listen(cfg)
	if err != nil {
		t.Fatal(err)
	}

	log := slog.New(slog.DiscardHandler)
	server, err := dnsserver.New(cfg, sockets, log, nil)
	if err != nil {
		t.Fatal(err)
	}

	table, err := geo.Embedded()
	if err != nil {
		t.Fatal(err)
	}

	p := publish.New("ns1", server, events.New("ns1"), log)
	left := window.NewTracker(time.Now)
	p.OnSwap(func(l publish.Swap) { window.GroupByDecision(left.Record(l)) })
	p.SetGeo(table)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 2)
	go func() { done <- server.Run(ctx) }()
	go func() { done <- p.Run(ctx) }()
	defer func() {
		cancel()
		<-done
		<-done
	}()

	b := &bench{t: t, state: nodetest.StateWithZone(t, 1), p: p}
	b.state.Feature = feature.Drill
	z := dnszone.New(dnszone.MustName("example.com"))
	b.state.Zones.Set(z.Name.Key(), z)
	m := &timings{services: n, ms: map[string][]float64{}}
	m.add("first document", b.apply(change.PutConfig{Config: steeredConfig(n, shared)}))

	settled := func() {
		if _, err := p.Wait(ctx, b.state.Index); err != nil {
			t.Fatal(err)
		}
		for !left.AwaitIndex(ctx, b.state.Index) && ctx.Err() == nil { // each call blocks for a while
			continue
		}
	}

	settled()
	poolName := map[bool]string{false: "p1-1", true: "p1"}[shared]
	edge := func(s policy.Status) change.Body {
		v := policy.Verdict{Check: poolName + "/e0@m", Status: s, Ramp: 100}
		return change.RecordVerdicts{Edges: []policy.VerdictChange{{Verdict: v}}}
	}
	b.apply(edge(policy.Up))

	measure := func(kind string, body change.Body) {
		m.add(kind, b.apply(body))
		settled()
	}
	for range benchRounds() {
		start := time.Now()
		measure("drain a region", change.PutControl{Target: "region/r0", Action: policy.Drain})
		m.add("its TTL window known", time.Since(start))
		for id := range b.state.Controls.All {
			b.apply(change.DeleteControl{ID: id})
		}
		settled()
	}

	for i := range benchRounds() {
		svc := b.state.Services.Ref("s1.example.com").Spec
		svc.TTL = &policy.TTL{Min: units.Seconds(30 + i), Max: units.Seconds(30 + i)}
		measure("change a service", change.PutObject{Config: policy.Config{Services: []policy.Service{svc}}})
		svc.Name = dnszone.MustName(fmt.Sprintf("new%d.example.com", i))
		measure("add a service", change.PutObject{Config: policy.Config{Services: []policy.Service{svc}}})
		measure("delete a service", change.DeleteObject{Object: fmt.Sprintf("service/s%d.example.com", 2+i)})
	}

	for i := range benchRounds() {
		measure("verdict", edge([]policy.Status{policy.Down, policy.Up}[i%2]))
	}

	for i := range benchRounds() {
		pool := b.state.Pools.Ref(poolName).Spec
		pool.Endpoints = slices.Clone(pool.Endpoints)
		pool.Endpoints[0].Address = netip.AddrFrom4([4]byte{172, 16, 0, byte(i)})
		measure("change a pool", change.PutObject{Config: policy.Config{Pools: []policy.Pool{pool}}})
		pool.Name = fmt.Sprint("new", i)
		measure("add a pool", change.PutObject{Config: policy.Config{Pools: []policy.Pool{pool}}})
	}

	runtime.GC()
	var mem runtime.MemStats
	runtime.ReadMemStats(&mem)
	m.heap = mem.HeapAlloc >> 20
	runtime.KeepAlive(b)
	return m
}

// benchRounds returns how often each change is made.
func benchRounds() int {
	if n, err := strconv.Atoi(os.Getenv("MERIDIAN_BENCH_ROUNDS")); err == nil {
		return n
	}
	return 30
}
