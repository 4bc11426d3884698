package traffic

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// testAggregator is an aggregator whose proposals are applied immediately.
type testAggregator struct {
	*nodetest.FakeLog
	BeaconAggregator
	logs bytes.Buffer
}

func newTestAggregator(t *testing.T) *testAggregator {
	t.Helper()
	s := nodetest.State(1)
	s.Cluster.ID = "c"
	s.Feature = feature.Steering
	s.Clock = time.Now().UnixNano()

	for _, r := range []string{"us", "eu"} {
		s.Regions.Set(r, policy.Object[policy.Region]{Rev: 1, Spec: policy.Region{Name: r}})
	}
	g := &testAggregator{FakeLog: nodetest.NewFakeLog(t, s)}
	g.BeaconAggregator = BeaconAggregator{Propose: g.Apply, State: g.Latest, Actor: "node/ns1", Log: slog.New(slog.NewTextHandler(&g.logs, nil))}
	return g
}

// from records samples from a client to a region.
func (g *testAggregator) from(client, region string, samples ...float64) {
	for _, ms := range samples {
		g.BeaconAggregator.Record(netip.MustParseAddr(client), []feed.RTT{{Region: region, Ms: ms}})
	}
}

// rtt returns the stored latency from a network to a region.
func (g *testAggregator) rtt(t *testing.T, subject, region string) feed.RTT {
	t.Helper()
	l, _ := g.Latest().Latencies.Get(subject)
	r, ok := l.Region(region)
	if !ok {
		t.Fatalf("State has no latency of %s and %s", subject, region)
	}
	return r
}

func TestBeaconNetwork(t *testing.T) {
	for client, want := range map[string]string{
		"91.10.3.77": "91.10.3.0/24", "2a02:8100:1:2:3::4": "2a02:8100:1::/48", "::ffff:91.10.3.77": "91.10.3.0/24",
		"64:ff9b::91.10.3.77": "91.10.3.0/24", "2002:5b0a:034d::1": "91.10.3.0/24", "2001:0:4136:e378:8000:63bf:a4f5:fcb2": "91.10.3.0/24", "2a02:8100::1%eth0": "2a02:8100::/48",
	} {
		if got := clientNetwork(netip.MustParseAddr(client)); got.String() != want {
			t.Errorf("%s counts for %s, want %s", client, got, want)
		}
	}
}

func TestBeaconMedian(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		all := rapid.SliceOfN(rapid.Float64Range(0.1, 1000), 1, 3*samplesPerPath).Draw(t, "samples")
		var c pathSamples
		for _, ms := range all {
			c.add(ms)
		}

		latest := all[max(0, len(all)-samplesPerPath):]
		below, above := 0, 0
		for _, ms := range latest {
			if ms < c.median() {
				below++
			}
			if ms > c.median() {
				above++
			}
		}

		if half := len(latest) / 2; below > half || above > half || c.count != len(all) {
			t.Fatalf("%v has %d below and %d above the median of %v", latest, below, above, c.median())
		}
	})
}

// There is one change a minute however many beacons arrive, and none if no latency has changed.
func TestBeaconsOncePerMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newTestAggregator(t)
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- g.BeaconAggregator.Run(ctx) }()
		defer func() {
			cancel()
			<-done
		}()

		minute := func() {
			time.Sleep(flushInterval)
			synctest.Wait()
		}
		minute()

		if len(g.Proposals()) != 0 {
			t.Fatalf("without any input, it proposed %s", g.Summary())
		}

		for range 100 {
			g.from("91.10.3.77", "us", 40, 50, 42)
			g.from("::ffff:91.10.3.1", "us", 41)
		}

		g.from("2a02:8100:1::1", "eu", 7)
		minute()
		if r := g.rtt(t, "91.10.3.0/24", "us"); len(g.Proposals()) != 1 || r.Ms != 41.5 || r.Samples != 400 || r.MaxAge != 0 {
			t.Fatalf("after %s, the RTT is %+v; want one proposal, and 41.5 ms from 400 samples with no maximum age",
				g.Summary(), r)
		}
		if r := g.rtt(t, "2a02:8100:1::/48", "eu"); r.Ms != 7 || r.Samples != 1 {
			t.Errorf("RTT of the IPv6 client = %+v, want 7 ms from one sample", r)
		}

		g.from("91.10.3.77", "us", 45.6) // differs by less than a tenth
		g.from("2a02:8100:1::1", "eu", 9)
		minute()
		minute()
		if len(g.Proposals()) != 1 {
			t.Errorf("nothing has moved, and it proposed %s", g.Summary())
		}

		g.from("91.10.3.77", "us", 45.7)
		g.from("2a02:8100:1::1", "eu", 9.1)
		minute()
		if len(g.Proposals()) != 2 {
			t.Errorf("both have moved, and it proposed %s", g.Summary())
		}
	})
}

func TestBeaconsBlendByAge(t *testing.T) {
	for _, c := range []struct {
		age  time.Duration
		want float64
	}{{0, 100}, {time.Hour, 60}, {2 * time.Hour, 40}, {-time.Hour, 100}, {1000 * time.Hour, 20}} {
		if got := blend(100, c.age, 20); math.Abs(got-c.want) > 1e-9 {
			t.Errorf("after %v it is %v, want %v", c.age, got, c.want)
		}
	}

	synctest.Test(t, func(t *testing.T) {
		g := newTestAggregator(t)
		g.from("91.10.3.77", "us", 100)
		g.flush(t.Context())
		time.Sleep(time.Hour)
		g.from("91.10.3.77", "us", 20, 20)
		g.flush(t.Context())

		if r := g.rtt(t, "91.10.3.0/24", "us"); r.Ms != 60 || r.Samples != 3 || r.At != time.Now().UnixNano() {
			t.Errorf("it is %+v at %d", r, time.Now().UnixNano())
		}

		// An unchanged value is stored again just before it expires, and no earlier.
		time.Sleep(time.Duration(feed.DefaultLatencyAge) - renewBefore - 1)
		g.from("91.10.3.77", "us", 60)
		g.flush(t.Context())
		if len(g.Proposals()) != 2 {
			t.Errorf("it was put again too early: %s", g.Summary())
		}

		time.Sleep(time.Nanosecond)
		g.from("91.10.3.77", "us", 60)
		g.flush(t.Context())
		if r := g.rtt(t, "91.10.3.0/24", "us"); len(g.Proposals()) != 3 || r.Ms != 60 {
			t.Errorf("it was not put again: %s, %+v", g.Summary(), r)
		}
	})
}

// From feature.Beacons, even a single sample is marked as a beacon, and an operator's time is left alone.
func TestBeaconsAreMarked(t *testing.T) {
	g := newTestAggregator(t)
	g.Current.Feature = feature.Beacons
	g.from("91.10.3.77", "eu", 140)
	g.flush(t.Context())
	if r := g.rtt(t, "91.10.3.0/24", "eu"); !r.FromBeacons() {
		t.Errorf("got %+v", r)
	}

	g.Current.Latencies.Set("91.10.4.0/24", feed.Latency{Subject: "91.10.4.0/24", Regions: []feed.RTT{{Region: "eu", Ms: 9, Samples: 1}}})
	g.from("91.10.4.77", "eu", 140)
	g.flush(t.Context())
	if len(g.Proposals()) != 1 {
		t.Errorf("it proposed %s", g.Summary())
	}
}

// Samples that could not be committed wait for the next flush, unless newer ones arrive.
func TestBeaconsWaitForALeader(t *testing.T) {
	g := newTestAggregator(t)
	g.Fail = errors.New("no leader")
	g.from("91.10.3.77", "us", 40)
	g.from("91.10.4.77", "us", 50)
	g.flush(t.Context())

	if !strings.Contains(g.logs.String(), "retrying in a minute") {
		t.Errorf("the log is %q", g.logs.String())
	}

	g.Fail = nil
	g.flush(t.Context())
	if a, b := g.rtt(t, "91.10.3.0/24", "us"), g.rtt(t, "91.10.4.0/24", "us"); a.Ms != 40 || b.Ms != 50 || len(g.Proposals()) != 2 {
		t.Errorf("RTTs = %+v, %+v after %s; want 40 and 50 ms after two proposals", a, b, g.Summary())
	}

	g.from("91.10.5.77", "us", 40)
	old := g.takeAll()
	g.from("91.10.5.77", "us", 99)
	g.requeue(old)
	g.flush(t.Context())

	if r := g.rtt(t, "91.10.5.0/24", "us"); r.Ms != 99 {
		t.Errorf("RTT after requeueing an older beacon = %+v, want the newer 99 ms", r)
	}
}

// Both the node's memory and the state are bounded, and an excess never causes a change to be rejected.
func TestBeaconsAreBounded(t *testing.T) {
	g := newTestAggregator(t)
	client := func(i int) netip.Addr { return netip.AddrFrom4([4]byte{91, byte(i >> 8), byte(i), 1}) }
	for i := range maxPaths + 10 {
		g.BeaconAggregator.Record(client(i), []feed.RTT{{Region: "us", Ms: 5}})
		if i == maxPaths-1 {
			g.BeaconAggregator.Record(client(0), []feed.RTT{{Region: "us", Ms: 5}}) // seen again
		}
	}
	cells := g.takeAll()
	if len(cells) != maxPaths || cells[0].path.network != clientNetwork(client(11)) {
		t.Fatalf("%d places, the oldest %v", len(cells), cells[0].path)
	}
	g.requeue(cells)
	g.flush(t.Context())
	if n := g.Latest().Latencies.Len(); n != change.MaxMeasured {
		t.Fatalf("one change brought %d", n)
	}
	for range 4 {
		g.flush(t.Context())
	}
	if n := g.Latest().Latencies.Len(); n != maxPaths || len(g.takeAll()) != 0 {
		t.Errorf("in the end there are %d of %d", n, maxPaths)
	}

	g = newTestAggregator(t)
	for i := range feed.MaxLatencies - 1 {
		key := fmt.Sprintf("asn/%d", i+1)
		g.Current.Latencies.Set(key, feed.Latency{Subject: key, Regions: []feed.RTT{{Region: "us", Ms: 1, At: time.Now().UnixNano()}}})
	}
	g.from("91.10.3.77", "us", 40)
	g.from("91.10.4.77", "us", 40)
	g.from("91.10.3.77", "eu", 40)
	g.flush(t.Context())
	if n := g.Latest().Latencies.Len(); n != feed.MaxLatencies || g.rtt(t, "91.10.3.0/24", "eu").Ms != 40 || !strings.Contains(g.logs.String(), `"left out"=1`) {
		t.Errorf("%d subjects; the log is %q", n, g.logs.String())
	}

	g = newTestAggregator(t)
	g.from("91.10.3.77", "mars", 40)
	g.flush(t.Context())
	if len(g.Proposals()) != 0 {
		t.Errorf("a region that has gone is proposed: %s", g.Summary())
	}
}
