package window

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

// manyRecords returns more records than the log keeps, with names that sort both before and after www.
func manyRecords() string {
	return fmt.Sprintf("$GENERATE 1-%[1]d h$ 600 A 192.0.2.3\n$GENERATE 1-%[1]d x$ 600 A 192.0.2.3\n", maxRecords)
}

func TestOverflowShortensNoWindow(t *testing.T) {
	const wildcardService = `services: [{name: "*.example.com", ttl: 5, steer: {pool: web}}]`
	deletion := []string{"zone " + manyRecords() + "www 600 A 192.0.2.1", "zone"}

	for name, c := range map[string]struct {
		before, after []string // the deletion
		lostFile      bool
	}{
		"a wildcard service takes over":              {before: []string{webPool, wildcardService}},
		"a wildcard service takes over, a lost file": {before: []string{webPool, wildcardService, "wait 200h"}, lostFile: true},
		"a lost file, and then a service":            {after: []string{webPool, wwwService}, lostFile: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newZoneFixture(t)
			w.do(c.before...)
			w.do(deletion...)
			if c.lostFile {
				w = w.afterRestart(t.TempDir(), "boot", 0, w.state)
			}

			w.do(c.after...)
			w.do("drain endpoint/web/a")
			if got := w.timeLeft(epA); got != 600*time.Second {
				t.Errorf("the window is open for %v, want the TTL of the record", got)
			}
		})
	}
}

func TestOmittedEditsMayHaveReplacedRecords(t *testing.T) {
	w := newZoneFixture(t)
	w.do("zone ftp 600 A 192.0.2.3", webPool, wwwService)

	s := w.state.Clone()
	s.AppendAudit(auditlog.Entry{Index: s.Index, Clock: s.Clock, Omitted: 500_000})
	w.publish(s)
	w.do("wait 100s", "drain endpoint/web/a")

	if got := w.afterRestart(t.TempDir(), "boot", 0, w.state).timeLeft(epA); got != 600*time.Second {
		t.Errorf("the window is open for %v, want the longest TTL in the zone", got)
	}
}

func TestLostFileCoversFormerAddressesOfHostnames(t *testing.T) {
	const flattened = "pools: [{name: old, endpoints: [{name: a, hostname: %s, resolve: flatten}]}]"
	resolve := func(w *trackerFixture, address string) {
		s, name := w.state.Clone(), dnszone.MustName("cdn.example.net")
		s.Resolutions.Set(name.Key(), policy.Resolution{Name: name, Addresses: []netip.Addr{netip.MustParseAddr(address)}, TTL: 600, At: w.now.UnixNano()})
		w.publish(s)
	}

	external := func(wait string) func(*trackerFixture) {
		return func(w *trackerFixture) {
			w.do(fmt.Sprintf(flattened, "cdn.example.net"))
			resolve(w, "192.0.2.1")
			w.do(apiService)
			resolve(w, "192.0.2.4")
			w.do(wait)
		}
	}

	for name, c := range map[string]struct {
		change func(*trackerFixture)
		want   time.Duration
	}{
		"behind a CNAME": {func(w *trackerFixture) {
			w.do("zone alias 600 CNAME host\nhost 600 A 192.0.2.1", fmt.Sprintf(flattened, "alias.example.com"), apiService)
			w.do("zone alias 600 CNAME host\nhost 600 A 192.0.2.4")
		}, 600 * time.Second},
		"of a former endpoint": {func(w *trackerFixture) {
			w.do("zone host 600 A 192.0.2.1", fmt.Sprintf(flattened, "host.example.com"), apiService)
			w.do("pools: [{name: old, endpoints: [{name: a, address: 192.0.2.4}]}]")
		}, 600 * time.Second},
		"external":           {external("wait 1m"), 600 * time.Second},
		"external, long ago": {external("wait 1h"), 5 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			w := newZoneFixture(t)
			c.change(w)
			w.do(webPool, wwwService, "drain endpoint/web/a")

			if got := w.afterRestart(t.TempDir(), "boot", 0, w.state).timeLeft(epA); got != c.want {
				t.Errorf("the window is open for %v, want %v", got, c.want)
			}
		})
	}
}
