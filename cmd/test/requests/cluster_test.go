package requests

import (
	"context"
	"hash/fnv"
	"math/rand/v2"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/shed"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/probes"
)

// A cluster is three probers and what the leader does with their reports.
type cluster struct {
	*testing.T
	seed    uint64
	state   *policy.State
	snap    *snapshot.Snapshot
	checks  []policy.Check
	rule    health.Rule
	probers []*probes.Prober
	reports []policy.Report

	mu    sync.Mutex
	rates map[string]float64       // the share of requests that each server fails, by endpoint ID or address
	fixed map[string]policy.Sample // the result of every probe, by endpoint ID, ADDRESS or ADDRESS@MONITOR
}

// startCluster starts a cluster that runs until the test ends. It must be called in a synctest bubble.
func startCluster(t *testing.T, seed uint64, config string) *cluster {
	return startClusterAt(t, feature.Latest, seed, config)
}

// startClusterAt is like startCluster, at a feature level.
func startClusterAt(t *testing.T, level int, seed uint64, config string) *cluster {
	const records = "$TTL 300\n@ SOA ns1 hostmaster 1 1h 15m 2w 1m\n@ NS ns1\nns1 A 192.0.2.53\n"
	zone, _, err := zonefile.Parse(strings.NewReader(records), dnszone.MustName("example.com"), "zone", zonefile.Limits{})
	if err != nil {
		t.Fatal(err)
	}

	c := &cluster{T: t, seed: seed, state: policy.NewState(), rule: health.Rule{Reachable: true}}
	c.apply(change.RaiseFeature{Level: level})
	c.apply(change.PutZone{Zone: zone})

	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	for i, id := range []string{"ns1", "ns2", "ns3"} {
		probe := func(_ context.Context, to probes.Target) policy.Sample { return c.probe(id, &to.Check) }
		phases := rand.New(rand.NewPCG(seed, uint64(i)))
		p, err := probes.New(probes.Config{Vantage: id, Boot: uint64(i + 1), Kinds: map[string]probes.Kind{"tcp": probe}, Rand: phases.Float64})
		if err != nil {
			t.Fatal(err)
		}

		c.rule.Assigned = append(c.rule.Assigned, health.Vantage{ID: id, Label: id, Node: true})
		c.probers = append(c.probers, p)
		c.reports = append(c.reports, p.Report())
		running.Go(func() { _ = p.Run(t.Context()) })
	}

	c.configure(config)
	return c
}

// probe draws the result of a probe from its time, so that two runs of a world have the same luck.
func (c *cluster) probe(vantage string, check *policy.Check) policy.Sample {
	h := fnv.New64a()
	h.Write([]byte(vantage + check.ID))
	luck := rand.New(rand.NewPCG(h.Sum64()+c.seed, uint64(time.Now().UnixNano()))).Float64()

	c.mu.Lock()
	defer c.mu.Unlock()

	address := check.Host
	if check.Address.IsValid() {
		address = check.Address.String()
	}
	for _, key := range []string{check.Endpoint, address, address + "@" + check.Monitor.Name} {
		if s, ok := c.fixed[key]; ok {
			return s
		}
	}
	return policy.Sample{OK: luck >= max(c.rates[check.Endpoint], c.rates[address]), Cause: monitor.CauseContent}
}

func (c *cluster) setServers(rates map[string]float64, fixed map[string]policy.Sample) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.rates, c.fixed = rates, fixed
}

// configure merges a document into the configuration.
func (c *cluster) configure(text string) {
	config, err := document.Decode([]byte(text), "config.yaml")
	if err != nil {
		c.Fatalf("decoding the configuration: %v\n%s", err, text)
	}
	c.apply(change.PutConfig{Config: *config, Merge: true})
	c.assignChecks()
}

// assignChecks gives the probers the checks of the state.
func (c *cluster) assignChecks() {
	c.checks = c.state.AllChecks()
	c.rule.Of = make([][]int32, len(c.checks))
	for i, p := range c.probers {
		p.SetChecks(health.Workload(c.checks, c.rule, c.rule.Assigned[i].ID, nil))
	}
}

// apply commits a change and publishes the result.
func (c *cluster) apply(b change.Body) {
	entry := change.Change{Actor: "test", Reason: "test", Clock: time.Now().UnixNano(), Body: b}
	next, outcome, err := change.Apply(c.state, c.state.Index+1, entry)
	if err != nil || outcome.Refused != nil {
		c.Fatalf("applying %T: error %v, refusal %v; want neither", b, err, outcome.Refused)
	}

	sameChecks := next.Feature == c.state.Feature && next.SameAddressChecks(c.state)
	c.state = next
	if !sameChecks {
		c.assignChecks()
	}

	c.snap, err = snapshot.Compile(c.snap, next, snapshot.Local{})
	if err != nil {
		c.Fatal(err)
	}
	c.rule.Chases = new(c.snap.Chases())
	c.rule.RecoveredUnderLoad = c.snap.RecoveredUnderLoad()
}

// tick lets a second pass, and then exchanges the reports and does the leader's duties.
func (c *cluster) tick() {
	time.Sleep(time.Second)
	synctest.Wait()

	var reports []health.VantageReport
	suspects := map[uint64]bool{}
	suspected := make([][]uint64, len(c.probers))
	for i, p := range c.probers {
		r := p.Report()
		suspected[i] = health.Suspicions(&c.reports[i], &r)
		for _, key := range suspected[i] {
			suspects[key] = true
		}
		c.reports[i] = r
		reports = append(reports, health.VantageReport{Vantage: r.Vantage, Opinions: r.Opinions})
	}

	needed := health.FindTrouble(c.state, c.checks, reports).NeededWithout(suspects)
	for i, p := range c.probers {
		p.Suspect(append(suspected[(i+1)%3], suspected[(i+2)%3]...))
		p.Recheck(needed)
	}
	synctest.Wait()

	now := time.Now().UnixNano()
	if edges := health.Step(c.state, c.checks, reports, c.rule, now); len(edges) > 0 {
		c.apply(change.RecordVerdicts{Edges: edges})
	}
	if b, ok := shed.Step(c.state, c.snap, now); ok {
		c.apply(b)
	}
}

// resolve returns the endpoints in the answer to one of the networks near a region.
func (c *cluster) resolve(region, network int, draw uint64) []string {
	client := netip.AddrFrom4([4]byte{73, byte(region), byte(network), 0})
	d := c.snap.Decide(snapshot.Query{Kind: policy.IPv4, Client: client, Bits: 24, Told: true, Rand: draw})
	if d.Set < 0 {
		c.Fatalf("%v got an empty answer", client)
	}
	return c.snap.Services.At(0).Sets[d.Set].Endpoints
}
