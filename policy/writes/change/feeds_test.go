package change

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/feed"
)

// steeringCluster returns a cluster that accepts latencies and loads.
func steeringCluster(t testingT) *testCluster { return startCluster(t).withSteeringLevel() }

func latency(m ...Measurement) PutLatency { return PutLatency{Measurements: m} }

func load(target string, value float64) TargetLoad { return TargetLoad{Target: target, Value: &value} }

// checkPointers fails the test unless a rejection's problems have exactly these pointers.
func checkPointers(t *testing.T, o policy.Outcome, want ...string) {
	t.Helper()
	var got []string
	for _, p := range o.Refused.Problems {
		got = append(got, p.Pointer)
	}
	mustList(t, "the pointers", got, want...)
}

func TestPutLatency(t *testing.T) {
	cl := steeringCluster(t)
	revision, config := cl.s.Revision, cl.s.ConfigRevision
	at := func(s int64, b Body) policy.Outcome { return cl.acceptChange(Change{Clock: s * 1e9, Body: b}) }
	at(100, latency(Measurement{"192.0.2.9/24", "us", 12.5, 0}, Measurement{"192.0.2.0/24", "ap", 200, 0}, Measurement{"country/de", "eu", 0.5, 40}))
	at(200, PutLatency{[]Measurement{{"192.0.2.0/24", "us", 13, 3}, {"192.0.2.0/24", "eu", 90, 0}}, units.Duration(time.Hour)})
	l, ok := cl.s.Latencies.Get("192.0.2.0/24")

	want := feed.Latency{Subject: "192.0.2.0/24", Regions: []feed.RTT{
		{Region: "ap", Ms: 200, At: 100e9, Samples: 1},
		{Region: "eu", Ms: 90, At: 200e9, Samples: 1, MaxAge: units.Duration(time.Hour)},
		{Region: "us", Ms: 13, At: 200e9, Samples: 3, MaxAge: units.Duration(time.Hour)},
	}}
	if !ok || fmt.Sprint(l) != fmt.Sprint(want) {
		t.Fatalf("it is %+v, want %+v", l, want)
	}

	mustList(t, "the subjects", keys(cl.s.Latencies), "192.0.2.0/24", "country/DE")
	cl.s = roundTrip(t, cl.s)
	at(300, latency(Measurement{Subject: "192.0.2.0/24"}, Measurement{Subject: "asn/1"}, Measurement{"asn/2", "us", 1, 0}))
	mustList(t, "the subjects after one was taken out", keys(cl.s.Latencies), "asn/2", "country/DE")
	mustEqual(t, "the operators' revision", cl.s.Revision, revision)
	mustEqual(t, "the configuration's revision", cl.s.ConfigRevision, config)
}

// All problems are reported at once, each with its pointer, and the valid items of the change are not applied.
func TestPutLatencyRefused(t *testing.T) {
	cl := steeringCluster(t)
	cl.accept(latency(Measurement{"asn/9", "us", 5, 0}))
	o := cl.reject(apierr.Invalid, `there is no region "mars"; there are ap, eu, us`, PutLatency{[]Measurement{
		{"asn/1", "us", 1, 0},
		{"nowhere", "mars", -1, -1},
		{"asn/1", "mars", 60_001, MaxSamples + 1},
		{"asn/1", "us", 2, 0},
		{"asn/0", "", 0, 0},
		{"asn/1", "", 5, 0},
	}, units.Duration(time.Millisecond)})

	checkPointers(t, o, "/maxAge", "/measurements/1", "/measurements/1/region", "/measurements/1/ms", "/measurements/1/samples",
		"/measurements/2/region", "/measurements/2/ms", "/measurements/2/samples", "/measurements/3", "/measurements/4", "/measurements/5/region")
	mustList(t, "the subjects", keys(cl.s.Latencies), "asn/9")
	cl.reject(apierr.Invalid, "the list is empty", PutLatency{})
	cl.reject(apierr.Invalid, "10001 items; the limit is 10000 per request", PutLatency{Measurements: make([]Measurement, MaxMeasured+1)})
	cl.reject(apierr.Invalid, "a maximum age must be between 1s and 720h0m0s, not 720h0m1s", PutLatency{[]Measurement{{"asn/1", "us", 1, 0}}, feed.MaxLatencyAge + units.Duration(time.Second)})
	cl.accept(PutLatency{[]Measurement{{"asn/1", "us", feed.MaxRTTMillis, MaxSamples}}, feed.MaxLatencyAge})
}

func TestPutLoad(t *testing.T) {
	cl := steeringCluster(t)
	revision, config := cl.s.Revision, cl.s.ConfigRevision
	cl.acceptChange(Change{Clock: 5e9, Body: PutLoad{[]TargetLoad{load("pool/us", 850), load("endpoint/us/a", 0), load("region/eu", 1e15), {"service/WWW.example.com.", new(0.1), feed.MaxLoadAge}}}})
	mustList(t, "the targets", keys(cl.s.Loads), "endpoint/us/a", "pool/us", "region/eu", "service/www.example.com")
	l, _ := cl.s.Loads.Get("pool/us")
	mustEqual(t, "the load", l, feed.Load{Target: "pool/us", Value: 850, At: 5e9, MaxAge: feed.DefaultLoadAge})
	mustEqual(t, "the operators' revision", cl.s.Revision, revision)
	mustEqual(t, "the configuration's revision", cl.s.ConfigRevision, config)
	cl.s = roundTrip(t, cl.s)

	// A rejection keeps the old values, also of the valid targets.
	o := cl.reject(apierr.Invalid, "a load must be between 0 and 1e+15, not 2e+15", PutLoad{[]TargetLoad{
		load("pool/us", 900), load("pool/mars", -1), load("endpoint/us/z", 1), load("provider/aws", 1), load("service/static.example.com", 1),
		{"pool/eu", nil, 1}, {"pool/eu", new(2e15), feed.MaxLoadAge + 1}, load("pool/us", 1), load("monitor/web", 1), load("zone/example.com", 1),
	}})
	checkPointers(t, o, "/loads/1/target", "/loads/1/value", "/loads/2/target", "/loads/3/target", "/loads/4/target",
		"/loads/5/value", "/loads/5/maxAge", "/loads/6/value", "/loads/6/maxAge", "/loads/7/target", "/loads/8/target", "/loads/9/target")
	if l, _ := cl.s.Loads.Get("pool/us"); l.Value != 850 {
		t.Errorf("the load of pool/us is %v after a refusal", l.Value)
	}
	for _, v := range []float64{math.NaN(), math.Inf(1)} {
		if _, err := Encode(Change{Body: PutLoad{[]TargetLoad{load("pool/us", v)}}}); err == nil {
			t.Errorf("a load of %v goes into the log", v)
		}
	}
	cl.reject(apierr.Invalid, "the list is empty", PutLoad{})
	cl.reject(apierr.Invalid, "there is no pool/mars; list them with meridian get pools", PutLoad{[]TargetLoad{load("pool/mars", 1)}})
}

// The tables are bounded, and new entries beyond the limit do not evict existing ones.
func TestMeasuredBounds(t *testing.T) {
	cl := steeringCluster(t)
	s := cl.s.Clone()
	for i := range feed.MaxLatencies {
		key := fmt.Sprintf("asn/%d", i+1)
		s.Latencies.Set(key, feed.Latency{Subject: key, Regions: []feed.RTT{{Region: "us", Ms: 1}}})
	}
	for i := range feed.MaxLoads {
		key := fmt.Sprintf("pool/p%d", i)
		s.Loads.Set(key, feed.Load{Target: key})
	}
	cl.s = s
	cl.reject(apierr.Invalid, "latencies for 100001 client groups, but the limit is 100000", latency(Measurement{"country/DE", "us", 1, 0}))
	cl.reject(apierr.Invalid, "loads of 10001 targets; the limit is 10000", PutLoad{[]TargetLoad{load("pool/us", 1)}})
	cl.accept(latency(Measurement{"asn/1", "eu", 1, 0}))
	cl.accept(latency(Measurement{Subject: "asn/1"}, Measurement{"country/DE", "us", 1, 0}))

	cl = steeringCluster(t)
	c := config("us")
	for i := range feed.MaxLatencyRegions {
		c.Regions = append(c.Regions, policy.Region{Name: fmt.Sprintf("r%d", i)})
	}
	cl.accept(PutConfig{Config: c})
	many := latency()
	for _, r := range c.Regions {
		many.Measurements = append(many.Measurements, Measurement{"asn/1", r.Name, 1, 0})
	}
	checkPointers(t, cl.reject(apierr.Invalid, "asn/1 would have 65 regions; the limit is 64", many), "/measurements/64")
	cl.accept(latency(many.Measurements[:64]...))
}

func TestExpireMeasured(t *testing.T) {
	cl := steeringCluster(t)
	at := func(s int64, b Body) policy.Outcome { return cl.acceptChange(Change{Clock: s * 1e9, Body: b}) }
	day := int64(24 * 3600)
	at(100, latency(Measurement{"asn/1", "us", 1, 0}, Measurement{"asn/2", "us", 1, 0}))
	at(100, PutLatency{[]Measurement{{"asn/1", "eu", 1, 0}}, units.Duration(time.Second)})
	at(100, PutLoad{[]TargetLoad{load("pool/us", 1), {"pool/eu", new(1.0), units.Duration(2 * time.Second)}}})
	mustEqual(t, "what is outdated at once", MeasurementsExpired(cl.s, 100e9), false)
	at(100, ExpireMeasured{})
	mustEqual(t, "the loads", cl.s.Loads.Len(), 2)
	mustEqual(t, "what is outdated a moment before its time", MeasurementsExpired(cl.s, 101e9-1), false)
	mustEqual(t, "what is outdated on time", MeasurementsExpired(cl.s, 101e9), true)
	at(101, ExpireMeasured{})

	l, _ := cl.s.Latencies.Get("asn/1")
	if len(l.Regions) != 1 || l.Regions[0].Region != "us" {
		t.Fatalf("latency of asn/1 after the expiry = %+v, want only region us", l)
	}

	mustEqual(t, "what is outdated then", MeasurementsExpired(cl.s, 102e9-1), false)
	mustEqual(t, "a load on time", MeasurementsExpired(cl.s, 102e9), true)
	at(102, ExpireMeasured{})
	mustList(t, "the loads", keys(cl.s.Loads), "pool/us")
	at(159, ExpireMeasured{})
	mustEqual(t, "the loads", cl.s.Loads.Len(), 1)
	at(160, ExpireMeasured{})
	mustEqual(t, "the loads after a minute", cl.s.Loads.Len(), 0)
	at(99+day, ExpireMeasured{})
	mustEqual(t, "the subjects", cl.s.Latencies.Len(), 2)
	at(100+day, ExpireMeasured{})
	mustEqual(t, "the subjects after a day", cl.s.Latencies.Len(), 0)
	mustEqual(t, "what is outdated in the end", MeasurementsExpired(cl.s, math.MaxInt64), false)
}

// One change deletes a bounded number of subjects, and the next continues.
func TestExpireMeasuredInParts(t *testing.T) {
	cl := steeringCluster(t)
	s := cl.s.Clone()
	for i := range maxExpired + 5 {
		key := fmt.Sprintf("asn/%d", i+1)
		s.Latencies.Set(key, feed.Latency{Subject: key, Regions: []feed.RTT{{Region: "us", Ms: 1}}})
	}

	cl.s = s
	now := int64(feed.DefaultLatencyAge)
	cl.acceptChange(Change{Clock: now, Body: ExpireMeasured{}})
	mustEqual(t, "what is left for the next", cl.s.Latencies.Len(), 5)
	cl.acceptChange(Change{Clock: now, Body: ExpireMeasured{}})
	mustEqual(t, "what is left", cl.s.Latencies.Len(), 0)
}

// Deleting a region, pool or endpoint also deletes its measurements.
func TestMeasurementsAreDeletedWithTarget(t *testing.T) {
	cl := steeringCluster(t)
	cl.accept(latency(Measurement{"asn/1", "us", 1, 0}, Measurement{"asn/1", "ap", 1, 0}, Measurement{"asn/2", "ap", 1, 0}))
	cl.accept(PutLoad{[]TargetLoad{load("region/ap", 1), load("pool/ap", 1), load("endpoint/ap/a", 1), load("endpoint/us/b", 1), load("pool/us", 1), load("service/www.example.com", 1)}})
	c := config("us", "eu")
	c.Pools[0].Endpoints = c.Pools[0].Endpoints[:1]
	c.Services[0].Name = name("app.example.com")
	cl.accept(PutConfig{Config: c})
	mustList(t, "the targets", keys(cl.s.Loads), "pool/us")
	mustList(t, "the subjects", keys(cl.s.Latencies), "asn/1")

	l, _ := cl.s.Latencies.Get("asn/1")
	if len(l.Regions) != 1 || l.Regions[0].Region != "us" {
		t.Errorf("latency of asn/1 after deleting region ap = %+v, want only region us", l)
	}
}

// Measurements are rejected until every node supports them.
func TestMeasuredNeedsItsFeatureLevel(t *testing.T) {
	for _, b := range []Body{latency(Measurement{"asn/1", "us", 1, 0}), PutLoad{[]TargetLoad{load("pool/us", 1)}}, ExpireMeasured{}} {
		cl := startCluster(t)
		cl.reject(apierr.Conflict, KindOf(b)+" needs feature level 3 on every node, and node ns1 is at 1: upgrade it", b)
		v, _ := cl.s.Members.Get("m1")
		v.Feature = feature.Steering
		cl.accept(PutMember{Member: v})
		cl.reject(apierr.Conflict, "or wait for the automatic switch after cluster.upgradeAfter", b)
		cl.accept(RaiseFeature{feature.Steering})
		cl.accept(b)
	}

	if err := CheckFeatureLevel(policy.NewState(), PutSecret{}); err != nil {
		t.Errorf("what needs no level is refused: %v", err)
	}
}

// Measurements for different keys give the same state in any order and in any number of changes.
func TestMeasuredOrder(t *testing.T) {
	start := steeringCluster(t)
	rapid.Check(t, func(t *rapid.T) {
		var all []Measurement
		var loads []TargetLoad
		for i, subject := range []string{"192.0.2.0/24", "2001:db8::/48", "country/DE", "asn/1"} {
			for j, r := range []string{"us", "eu", "ap"} {
				all = append(all, Measurement{subject, r, float64(1 + i*3 + j), 1 + j})
			}
		}

		for i, target := range strings.Fields("pool/us pool/eu region/ap endpoint/us/a service/www.example.com") {
			loads = append(loads, load(target, float64(i)))
		}

		hash := func(perm []Measurement, loads []TargetLoad, cut int) uint64 {
			cl := &testCluster{t: t, s: start.s, index: start.index}
			for _, b := range []Body{latency(perm[:cut]...), PutLoad{loads}, latency(perm[cut:]...), ExpireMeasured{}} {
				cl.accept(b)
			}
			return cl.s.Hash()
		}

		other := rapid.Permutation(all).Draw(t, "order")
		others := rapid.Permutation(loads).Draw(t, "order of loads")
		cut := rapid.IntRange(1, len(all)-1).Draw(t, "cut")
		if a, b := hash(all, loads, 6), hash(other, others, cut); a != b {
			t.Fatalf("the hashes are %x and %x", a, b)
		}

		// A different value still gives a different hash.
		again := slices.Clone(other)
		again[0].Ms++
		if hash(other, others, cut) == hash(again, others, cut) {
			t.Fatal("another round trip has the same hash")
		}
	})
}
