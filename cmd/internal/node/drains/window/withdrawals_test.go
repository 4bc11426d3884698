package window

import (
	"fmt"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// secondariesLeft describes the secondaries' part of an endpoint's window: "behind", "closed", or the time left without
// the slack.
func (w *trackerFixture) secondariesLeft(endpoint string) string {
	return w.describe(w.window(endpoint).Secondaries)
}

func (w *trackerFixture) describe(part policy.SecondaryWindow) string {
	switch {
	case len(part.Behind) > 0:
		return "behind"
	case !part.ClosesAt.After(w.now):
		return "closed"
	}
	return (part.ClosesAt.Sub(w.now) - time.Duration(policy.WindowSlack)).String()
}

func TestPendingWithdrawalKeepsTheLaterSerial(t *testing.T) {
	l, o := newHostLog(), origin{host: "192.0.2.1", secondary: true}
	l.await(exampleZone, o, withdrawal{serial: 9, ttl: 5})
	l.await(exampleZone, o, withdrawal{serial: 7, ttl: 60})

	if got := l.waiting[exampleZone][o]; got.serial != 9 || got.ttl != 60 {
		t.Errorf("it waits for %+v, want serial 9 and a TTL of 60", got)
	}
}

func TestDeadSecondaryHoldsNoOtherWindows(t *testing.T) {
	w := newZoneFixture(t)
	w.do(webPool, wwwService, secondary, "drain endpoint/web/a", "refresh", "transfer", "wait 1m")

	for i := range 3 {
		w.do(fmt.Sprintf("zone $GENERATE 1-%d h%d-$ 60 A 192.0.2.3", maxRecords, i), "wait 2m", "zone", "wait 2m", "zone")
	}
	if n := w.tracker.hosts.waits; n > maxRecords+1 {
		t.Errorf("%d withdrawals wait, want at most %d", n, maxRecords+1)
	}
	if got := w.secondariesLeft(epA); got != "closed" {
		t.Errorf("the window of another address is %s, want closed", got)
	}

	w.do("pools: [{name: new, endpoints: [{name: a, address: 192.0.2.3}, {name: b, address: 192.0.2.4}]}]")
	w.do("services: [{name: h2-7.example.com, ttl: 5, steer: {pool: new}}]", "drain endpoint/new/a", "refresh", "transfer")
	if got := w.secondariesLeft("endpoint/new/a"); got != "1m0s" {
		t.Errorf("the window of a record that did not fit is %s, want its TTL", got)
	}
}
