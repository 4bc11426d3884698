package dnsserver

import (
	"math"
	"testing"

	"github.com/miekg/dns"
)

func TestCensusEstimatesQueriesWithoutAllocating(t *testing.T) {
	w := newTestWorker(t, RateLimit{})
	census := w.server.StartCensus()
	ask := queryFunc(t, w, meteredView(t, 1), meteredService, dns.TypeA)
	const queries = 4 * censusSlots
	for round, want := range []int{censusSlots, censusBatch} { // it overflows, and then samples fewer
		if n := testing.AllocsPerRun(queries-1, func() { ask() }); n != 0 {
			t.Errorf("%v allocations a query", n)
		}

		samples, total := 0, 0.0
		census.Drain(func(s CensusSample) {
			samples++
			total += float64(s.Count)
			if s.Service == "" || !s.Client.IsValid() {
				t.Fatalf("sampled %+v", s)
			}
		})

		if samples > 2*want || math.Abs(total/queries-1) > 0.5 { // eight standard deviations
			t.Errorf("round %d: %d samples stand for %v of %d queries", round, samples, total, queries)
		}
	}
}

// BenchmarkCensus measures a query with and without the census, at a million queries a second.
func BenchmarkCensus(b *testing.B) {
	w, view := newTestWorker(b, RateLimit{}), meteredView(b, 1)
	for _, name := range []string{"off", "on"} {
		census := new(CensusSampler)
		if name == "on" {
			census = w.server.StartCensus()
		}

		b.Run(name, func(b *testing.B) {
			ask := queryFunc(b, w, view, meteredService, dns.TypeA)
			for i := 1; b.Loop(); i++ {
				ask()
				if i%200_000 == 0 {
					census.Drain(func(CensusSample) {})
				}
			}
		})
	}
}
