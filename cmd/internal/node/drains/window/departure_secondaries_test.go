package window

import (
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

// secondariesOfDepartures describes the secondaries' part of each of an endpoint's departures, oldest first.
func (w *trackerFixture) secondariesOfDepartures(endpoint string) (parts []string) {
	var list []policy.Departure
	for e := range w.tracker.newestFirst {
		list = append(list, policy.Departure{Service: e.service, Endpoint: e.endpoint, Index: e.index, PublishedAt: e.leftAt, ClosesAt: e.window.closesAt()})
	}
	w.tracker.addSecondaries(list)

	for _, d := range slices.Backward(list) {
		switch {
		case d.Endpoint != endpoint:
		case len(d.Secondaries.Behind) > 0:
			parts = append(parts, "behind")
		default:
			parts = append(parts, d.ClosesAt.Sub(d.PublishedAt).String())
		}
	}
	return parts
}

func TestEachDepartureHasItsOwnSecondaries(t *testing.T) {
	const (
		apiOnWeb   = "services: [{name: api.example.com, ttl: 5, steer: {pool: web}}]"
		apiOnOther = "services: [{name: api.example.com, ttl: 5, steer: {pool: old}}]"
		elsewhere  = "pools: [{name: old, endpoints: [{name: a, address: 192.0.2.3}]}]"
		readdress  = "pools: [{name: web, endpoints: [{name: a, address: 192.0.2.5}, {name: b, address: 192.0.2.2}]}]"
	)
	leave := []string{"drain endpoint/web/a", "refresh"}
	back := []string{"wait 1h", "undrain endpoint/web/a", "refresh"}

	for name, c := range map[string]struct {
		steps []string
		want  []string
	}{
		"a late transfer, and then a prompt one": {
			slices.Concat(leave, []string{"wait 1m", "transfer"}, back, leave, []string{"transfer"}), []string{"1m6s", "6s"},
		},
		"a prompt transfer, and then none": {slices.Concat(leave, []string{"transfer"}, back, leave), []string{"6s", "behind"}},
		"no transfer at all":               {slices.Concat(leave, back, leave), []string{"behind", "behind"}},
		"a later departure from another service": {
			slices.Concat([]string{apiOnWeb, elsewhere, apiOnOther, "transfer", "wait 1h"}, leave, []string{"wait 1m", "transfer"}), []string{"6s", "1m6s"},
		},
		"a new address after its return": {slices.Concat(leave, []string{"transfer"}, back, []string{readdress, "transfer"}), []string{"6s"}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newZoneFixture(t)
			w.do(webPool, wwwService, secondary, "transfer", "wait 1m")
			w.do(c.steps...)

			if got := w.secondariesOfDepartures(epA); !slices.Equal(got, c.want) {
				t.Errorf("the windows are %q, want %q", got, c.want)
			}
		})
	}
}

func TestOldWithdrawalsDoNotRaiseTheTTL(t *testing.T) {
	w := newZoneFixture(t)
	w.do("zone www 600 A 192.0.2.1", secondary, "transfer", webPool, wwwService, "transfer", "wait 1h")
	w.do("drain endpoint/web/a", "refresh", "transfer")

	if got := w.window(epA).Secondaries.MaxTTL; got != 5 {
		t.Errorf("the window has a TTL of %d, want 5, because the record expired long ago", got)
	}
}
