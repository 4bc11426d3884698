package window

import (
	"fmt"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

func TestObservationsAreBoundedAndForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var o observationStore
		began := time.Now()
		seen := func(client string, at time.Time) policy.Observation {
			return policy.Observation{At: at, Client: netip.MustParsePrefix(client), Endpoint: "192.0.2.10", Count: 2, Source: "lb"}
		}
		q := policy.ResidualQuery{Since: began, Names: []string{"192.0.2.10"}}
		o.add([]policy.Observation{seen("198.51.100.7/32", began.Add(-time.Minute)), seen("198.51.100.8/32", began.Add(11*time.Second)), seen("198.51.100.9/32", began.Add(12*time.Second))}, began)

		got := o.find(q)
		if len(got) != 1 || got[0].Client.String() != "198.51.100.0/24" || got[0].Count != 4 || !got[0].First.Equal(began.Add(11*time.Second)) || !got[0].Last.Equal(began.Add(12*time.Second)) {
			t.Fatalf("find() = %+v, want 198.51.100.0/24 seen 4 times, from second 11 to second 12", got)
		}

		q.Until = began.Add(12 * time.Second) // the second observation is at Until, so it is excluded
		if got := o.find(q); len(got) != 1 || got[0].Count != 2 || !got[0].Last.Equal(began.Add(11*time.Second)) {
			t.Errorf("until then there is %+v", got)
		}

		q.Until = time.Time{}
		var many []policy.Observation
		for i := range policy.MaxObservations + 10 {
			many = append(many, policy.Observation{At: began.Add(time.Second), Client: netip.PrefixFrom(netip.AddrFrom4([4]byte{10, byte(i >> 16), byte(i >> 8), byte(i)}), 24), Endpoint: fmt.Sprint(i), Count: 1})
		}

		o.add(many, began)
		if len(o.cells) != policy.MaxObservations || o.order.Len() != policy.MaxObservations {
			t.Errorf("%d cells are kept", len(o.cells))
		}
		if got := o.find(q); len(got) != 0 {
			t.Errorf("the oldest observation is still there: %+v", got)
		}

		time.Sleep(time.Duration(policy.ObservationRetention) + time.Second)
		o.find(q)
		if len(o.cells) != 0 {
			t.Errorf("%d cells are kept after a day", len(o.cells))
		}
	})
}

// A short drill's window closes, and its targets return, in the middle of slots, or even of the same one.
func TestObservationsAreCountedWithinASlot(t *testing.T) {
	var o observationStore
	slot := time.Now().Truncate(timeSlot)
	at := func(ms int) time.Time { return slot.Add(time.Duration(ms) * time.Millisecond) }

	seen := func(ms, count int) {
		o.add([]policy.Observation{{At: at(ms), Client: netip.MustParsePrefix("198.51.100.0/24"), Endpoint: "192.0.2.10", Count: count, Source: "nginx"}}, time.Now())
	}
	for second := range 20 { // as meridian observe sends them
		seen(1000*second+999, 3)
	}

	seen(25_800, 5)
	seen(25_200, 5)
	for _, c := range []struct{ since, until, want int }{
		{2500, 10_500, 24}, {2500, 7500, 15}, {8500, 12_500, 12}, {0, 30_000, 70},
		{25_500, 30_000, 1}, {20_000, 25_500, 1}, // only one observation of that second is known to be in the period
	} {
		got := o.find(policy.ResidualQuery{Since: at(c.since), Until: at(c.until), Names: []string{"192.0.2.10"}})
		if len(got) != 1 || got[0].Count != c.want {
			t.Errorf("from %d to %d ms: got %+v, want a count of %d", c.since, c.until, got, c.want)
		}
	}
}
