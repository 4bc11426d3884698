package traffic

import (
	"math"
	"net/netip"
	"runtime"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/feed"
)

var start = time.Date(2026, 1, 5, 0, 30, 0, 0, time.UTC)

func count(c *census, at time.Time, client string, n float64) {
	defer c.at(at).mu.Unlock()
	c.queries.add("service/www", netip.MustParsePrefix(client), n)
}

func countsOf(r *censusRecord) map[string]float64 {
	m := map[string]float64{}
	for _, row := range r.Queries[0].rows() {
		m[row.network.prefix().String()] += row.count
	}
	return m
}

func TestCensusSurvivesARestartForAWeek(t *testing.T) {
	c := new(census)
	count(c, start, "192.0.2.77/32", 3000)
	count(c, start.Add(5*time.Hour), "2001:db8:1:2ff::1/128", 2000)
	for i, load := range []float64{5, 9, 7} {
		c.peaks.record(capacity.Peak{At: start.Add(time.Duration(i) * time.Minute), Loads: capacity.Loads{"region/us": load}})
	}

	now := start.Add(5 * time.Hour)
	data, err := c.all(now).encode()
	if err != nil {
		t.Fatal(err)
	}

	saved, err := decodeCensus(data)
	if err != nil {
		t.Fatal(err)
	}

	c = new(census)
	c.restore(now, saved)
	week := c.summary(now, true)
	if got := countsOf(week); got["192.0.2.0/24"] != 3000 || got["2001:db8:1:200::/56"] != 2000 || len(week.Peaks) != 1 || week.Peaks[0].Loads["region/us"] != 9 {
		t.Errorf("the week has %v and %v", got, week.Peaks)
	}
	if got := countsOf(c.summary(now, false)); len(got) != 1 || got["2001:db8:1:200::/56"] != 2000 {
		t.Errorf("the present has %v", got)
	}
	if later := c.summary(start.Add(keptHours*time.Hour), true); len(countsOf(later)) != 1 || len(later.Peaks) != 0 {
		t.Errorf("after a week there are %v and %v", countsOf(later), later.Peaks)
	}

	data[len(data)/2] ^= 1
	if _, err := decodeCensus(data); err == nil {
		t.Error("a damaged file was accepted")
	}
}

// flood counts n different networks once each, starting with the one numbered from.
func flood(c *hourlyCounter, from, n int) {
	for i := from; i < from+n; i++ {
		c.add("service/www", netip.PrefixFrom(netip.AddrFrom16([16]byte{0x20, 1, 0, byte(i >> 24), byte(i >> 16), byte(i >> 8), byte(i)}), 56), 1)
	}
}

func TestFloodKeepsLargeNetworksAndTheTotal(t *testing.T) {
	c := new(census)
	count(c, start, "192.0.2.0/24", 5000)
	flood(&c.queries, 0, maxOpenRows+1000)

	got, total := countsOf(c.summary(start, false)), 0.0
	for _, n := range got {
		total += n
	}

	if len(c.queries.open) > maxOpenRows || got["192.0.2.0/24"] != 5000 || math.Abs(total/(maxOpenRows+6000)-1) > 0.05 { // over 20 standard deviations
		t.Errorf("%d rows hold %v in all, and %v for the large network", len(c.queries.open), total, got["192.0.2.0/24"])
	}
}

// BenchmarkFloodedWeek fills every hour of both counters with different networks, and reports the memory that they hold.
func BenchmarkFloodedWeek(b *testing.B) {
	for b.Loop() {
		var before, after runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&before)

		c, now := new(census), start
		for hour := range keptHours + 1 {
			n := 2 * maxHourRows
			now = now.Add(time.Hour)
			if hour >= keptHours-1 {
				n = 3 * maxOpenRows
			}
			c.at(now).mu.Unlock()
			flood(&c.queries, hour<<20, n)
			flood(&c.requests, hour<<20, n)
		}

		c.summary(now, true)
		runtime.GC()
		runtime.ReadMemStats(&after)
		b.ReportMetric((float64(after.HeapAlloc)-float64(before.HeapAlloc))/(1<<20), "MiB")
		runtime.KeepAlive(c)
	}
}

func TestOnlyLoadsReportedDuringADrillAreObserved(t *testing.T) {
	s, svc := policy.NewState(), new(Demand)
	checks := []policy.DrillCheck{{Forecast: &policy.LoadForecast{Loads: []policy.PredictedLoad{{Target: "region/eu"}}}}}
	s.Drills.Set("d1", policy.Drill{ID: "d1", Checks: checks, Steps: []policy.DrillStepRun{{Kind: policy.StepDrain, StartedAt: 10, Controls: []string{"c1"}}}})

	for i, want := range []float64{-1, 900, 900} {
		s.Loads.Set("region/eu", feed.Load{Value: []float64{1000, 900, 800}[i], At: int64(10 + i), MaxAge: units.Duration(time.Hour)})
		svc.drills.record(s, int64(time.Second))
		if got := svc.WithObserved("d1", checks)[0].Forecast.Loads[0].Observed; (got == nil) != (want < 0) || (got != nil && *got != want) {
			t.Errorf("report %d: observed %v, want %v", i, got, want)
		}
	}
}

func TestWeightsAreCommittedOnlyWhenTheyDiffer(t *testing.T) {
	weights := func(share float64) []policy.ClientWeights {
		return []policy.ClientWeights{{Key: "layout/a", Volume: 1, Classes: []policy.ClassWeight{{Orders: [][]uint8{{0, 1}}, Share: share}, {Orders: [][]uint8{{1, 0}}, Share: 1 - share}}}}
	}
	s := policy.NewState()
	s.Weights.Set("layout/a", weights(0.5)[0])

	for _, c := range []struct {
		wanted       []policy.ClientWeights
		put, deleted int
	}{{weights(0.505), 0, 0}, {weights(0.6), 1, 0}, {nil, 0, 1}} {
		if b, _ := weightsChange(s, c.wanted); len(b.Put) != c.put || len(b.Delete) != c.deleted {
			t.Errorf("%v gives %+v", c.wanted, b)
		}
	}
}
