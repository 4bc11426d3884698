package shed_test

import (
	"math/rand/v2"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/shed"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

const ttl = 60 // seconds, the default

// baseConfig has one pool in each of three regions. Tests merge their own objects into it.
const baseConfig = `
regions: [{name: us, place: {iata: IAD}}, {name: eu, place: {iata: FRA}}, {name: ap, place: {iata: SIN}}]
pools:
  - {name: us, region: us, capacity: 1000, endpoints: [{name: a, address: 192.0.2.1}]}
  - {name: eu, region: eu, capacity: 3000, endpoints: [{name: a, address: 198.51.100.1}]}
  - {name: ap, region: ap, endpoints: [{name: a, address: 203.0.113.1}]}
services:
  - {name: www.example.com, ttl: 60, steer: {failover: [{pool: us}, {pool: eu}]}}
`

// A world is a cluster reduced to its state, its snapshot and the leader's shedding.
type world struct {
	*testing.T
	state *policy.State
	snap  *snapshot.Snapshot
	geo   *geo.Table
	now   int64
	rand  *rand.Rand
}

func newWorld(t *testing.T, level int, config string) *world {
	t.Helper()
	w := &world{T: t, state: policy.NewState(), now: 1_800_000_000e9, rand: rand.New(rand.NewPCG(1, 1))}
	zone, _, err := zonefile.Parse(strings.NewReader("$TTL 300\n@ SOA ns1 hostmaster 1 1h 15m 2w 1m\n@ NS ns1\nns1 A 192.0.2.53\n"), dnszone.MustName("example.com"), "zone", zonefile.Limits{})
	if err != nil {
		t.Fatal(err)
	}

	if strings.Contains(config, "nearest") {
		if w.geo, err = geo.Embedded(); err != nil {
			t.Fatal(err)
		}
	}

	w.apply(change.RaiseFeature{Level: level})
	w.apply(change.PutZone{Zone: zone})
	w.configure(baseConfig)
	if config != "" {
		w.configure(config)
	}
	return w
}

// apply commits a change and publishes the result.
func (w *world) apply(b change.Body) {
	w.Helper()
	next, out, err := change.Apply(w.state, w.state.Index+1, change.Change{Actor: "test", Reason: "test", Clock: w.now, Body: b})
	if err != nil || out.Refused != nil {
		w.Fatalf("applying %T: error %v, refusal %v; want neither", b, err, out.Refused)
	}
	w.state = next
	if w.snap, err = snapshot.Compile(w.snap, next, snapshot.Local{Geo: w.geo}); err != nil {
		w.Fatal(err)
	}
}

func (w *world) configure(text string) {
	w.Helper()
	c, err := document.Decode([]byte(text), "config.yaml")
	if err != nil {
		w.Fatal(err)
	}
	w.apply(change.PutConfig{Config: *c, Merge: true})
}

// report reports loads by target. They expire after two TTLs.
func (w *world) report(loads map[string]float64) {
	var b change.PutLoad
	for target, v := range loads {
		b.Loads = append(b.Loads, change.TargetLoad{Target: target, Value: &v, MaxAge: units.Duration(2 * ttl * time.Second)})
	}
	w.apply(b)
}

// tick advances the clock, and then does what the leader does.
func (w *world) tick(seconds int) {
	w.now += int64(seconds) * 1e9
	if change.MeasurementsExpired(w.state, w.now) {
		w.apply(change.ExpireMeasured{})
	}
	if b, ok := shed.Step(w.state, w.snap, w.now); ok {
		w.apply(b)
	}
}

// network returns the i-th of many networks in the United States.
func network(i int) netip.Addr { return netip.AddrFrom4([4]byte{73, byte(i >> 8), byte(i), 0}) }

// decide answers one query from a network.
func (w *world) decide(client netip.Addr) (snapshot.AnswerSet, snapshot.Decision) {
	d := w.snap.Decide(snapshot.Query{Kind: policy.IPv4, Client: client, Bits: 24, Told: true, Rand: w.rand.Uint64()})
	return w.snap.Services.At(0).Sets[d.Set], d
}

// pool returns the pool that a network is answered with.
func (w *world) pool(client netip.Addr) string {
	set, _ := w.decide(client)
	return strings.Split(set.Endpoints[0], "/")[1]
}

// spread returns how the current answers divide a demand among the pools.
func (w *world) spread(demand float64) map[string]float64 {
	const networks = 500
	loads := map[string]float64{}
	for i := range networks {
		loads[w.pool(network(i))] += demand / networks
	}
	return loads
}

// explain returns the explanation for a network.
func (w *world) explain(client netip.Addr) *snapshot.Explanation {
	x, err := w.snap.Explain(snapshot.ExplainQuery{Name: dnszone.MustName("www.example.com"), Type: dnszone.TypeA, Client: netip.PrefixFrom(client, 24)})
	if err != nil {
		w.Fatal(err)
	}
	return x
}
