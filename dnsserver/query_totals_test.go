package dnsserver

import "testing"

// TestTotals checks the sums against the metrics' counters, which have their own test.
func TestTotals(t *testing.T) {
	s := serveExampleZone(t, Config{Listen: []string{"127.0.0.1:0"}})
	c := &s.metrics.streams[tcp]
	c.drain(&tally{queries: 7, unanswerable: 1, panics: 2, responses: [numRcodes]uint64{0: 1, 2: 1, 3: 2}})
	s.metrics.newUDPCounters().drain(&tally{queries: 3, limited: 1, unsent: 1, responses: [numRcodes]uint64{5: 1, 4: 1}})
	if got, want := s.Totals(), (Totals{UDP: 3, TCP: 7, NoError: 1, NXDomain: 2, ServFail: 1, Refused: 1, Other: 1, Dropped: 5}); got != want || got.Queries() != 10 {
		t.Errorf("%+v, want %+v", got, want)
	}
}
