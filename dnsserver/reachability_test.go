package dnsserver

import (
	"net/netip"
	"testing"

	"github.com/miekg/dns"
)

func TestReachabilityChecksAreNotCounted(t *testing.T) {
	const sent = maxOmittedChecks + 5
	for marked, want := range map[bool]uint64{false: sent, true: 5} {
		w, view := newTestWorker(t, RateLimit{}), meteredView(t, 1)
		q := new(dns.Msg).SetQuestion("example.test.", dns.TypeSOA)
		q.RecursionDesired, q.Authoritative = false, marked

		for _, packet := range packQueries(t, sent, func(int) *dns.Msg { return q }) {
			if len(w.respond(view, nil, packet, netip.MustParseAddr("192.0.2.1"))) == 0 {
				t.Fatalf("AA = %v: no response", marked)
			}
		}
		if w.tally.queries != want {
			t.Errorf("AA = %v: %d of %d queries were counted, want %d", marked, w.tally.queries, sent, want)
		}
	}
}
