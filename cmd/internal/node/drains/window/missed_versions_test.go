package window

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/host/atomicfile"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
)

// failoverService answers with the pool web only while the pool first is out.
const failoverService = "services: [{name: www.example.com, ttl: 5, steer: {failover: [{pool: first}, {pool: web}]}}]"

// The node publishes neither the version with the address nor the one that withdraws it, and the secondary stays at the
// former.
func TestSkippedVersionsHoldTheWindow(t *testing.T) {
	for _, how := range []string{"in one publication", "in a raft snapshot", "in a long catch-up"} {
		t.Run(how, func(t *testing.T) {
			w := newZoneFixture(t)
			w.do("pools: [{name: first, endpoints: [{name: a, address: 192.0.2.9}]}]")
			w.do(webPool, failoverService, secondary, "transfer", "wait 1m")

			w.batch(how == "in a raft snapshot", func() {
				for range map[bool]int{true: maxSkipped, false: 1}[how == "in a long catch-up"] {
					w.do("drain pool/first", "refresh", "transfer", "undrain pool/first", "refresh")
				}
				w.do("drain endpoint/web/a")
			})
			if got := w.secondariesLeft(epA); got != "behind" {
				t.Errorf("before the transfer, the window is %s, want behind", got)
			}

			w.do("transfer")
			if got := w.secondariesLeft(epA); got != "5s" {
				t.Errorf("after the transfer, the window is %s, want 5s", got)
			}
		})
	}
}

func TestSkippedRecordHoldsTheWindow(t *testing.T) {
	for _, restored := range []bool{false, true} {
		w := newZoneFixture(t)
		w.do(secondary, "transfer", "wait 1m")
		w.batch(restored, func() { w.do("zone www 600 A 192.0.2.1", "transfer", "zone", webPool, wwwService) })

		w.do("wait 1h", "drain endpoint/web/a", "refresh", "transfer")
		if got := w.secondariesLeft(epA); got != "10m0s" {
			t.Errorf("restored: %v: the window is %s, want the TTL of the record", restored, got)
		}
	}
}

// Serials also skip in a busy zone, and when a zone file sets its own.
func TestOtherSkippedVersionsOpenNoWindow(t *testing.T) {
	w := newZoneFixture(t)
	w.do(webPool, wwwService, secondary, "drain endpoint/web/a", "refresh", "transfer", "wait 1m")

	w.batch(false, func() {
		for i := range 2 * maxSkipped {
			w.do(fmt.Sprint("zone ftp 60 A 192.0.2.", i+1))
		}
		w.do(strings.ReplaceAll(otherPool, "192.0.2.1", "192.0.2.4"), apiService, "drain endpoint/old/a", "refresh")
	})
	if got := w.secondariesLeft(epA); got != "closed" {
		t.Errorf("the window is %s, want it to stay closed", got)
	}
}

// The secondary has lagged for longer than any TTL when the node loses what it knew.
func TestLostFileShortensNoWindowOfSecondaries(t *testing.T) {
	losses := map[string]func(w *trackerFixture, dir string){
		"a lost file": func(*trackerFixture, string) {},
		"an upgrade": func(w *trackerFixture, dir string) {
			store := w.newStore(dir, "boot")
			contents, _ := store.contents()
			contents.Hosts = nil
			if _, err := writeFile(filepath.Join(dir, datadir.WindowFile), atomicfile.Options{}, contents); err != nil {
				t.Fatal(err)
			}
		},
	}

	for loss, prepare := range losses {
		for _, name := range []string{"nothing", "a record", "a record with another address", "a deleted wildcard", "a former name", "another endpoint's former address"} {
			t.Run(loss+" after "+name, func(t *testing.T) {
				w, dir, way := newZoneFixture(t), t.TempDir(), waysOfServing[name]
				w.do(secondary)
				w.do(way.before...)
				w.do(webPool, wwwService, "wait 1h", "drain endpoint/web/a", "refresh")
				prepare(w, dir)

				w = w.afterRestart(dir, "boot", 0, w.state)
				w.do("wait 1h", "transfer")
				if got, want := w.secondariesLeft(epA), map[bool]string{true: "10m0s", false: "5s"}[way.want > 5]; got != want {
					t.Errorf("the window is %s, want %s", got, want)
				}
			})
		}
	}
}
