package probes

import (
	"net"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// mostExchanges holds the round trips that a probe makes after it has connected, with TLS 1.2, a login and a role.
// Several recipes offer one kind of database in place of another, so those have the count of the longest.
var mostExchanges = map[string]int{
	"http":      3, // two requests, and the second's handshake
	"https":     7,
	"redis":     6,
	"cassandra": 5,
	"postgres":  10,
	"mysql":     10,
}

// Every monitor in the recipes passes from the farthest node, even if its probe loses a packet.
func TestRecipesAllowForDistance(t *testing.T) {
	const (
		retransmission = 3 * farthest // on a new connection (RFC 6298 section 2.2)
		work           = 200 * time.Millisecond
	)
	serve := func(c net.Conn) {
		<-time.After(retransmission + work)
		echo(c)
	}

	for name, m := range recipeMonitors(t) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				exchanges, known := mostExchanges[m.Kind()]
				if !known {
					t.Fatalf("mostExchanges has no count for %s", m.Kind())
				}

				timing := monitor.Monitor{HTTP: &monitor.HTTPCheck{}, Timeout: m.WithDefaults().Timeout} // it needs no secrets
				wantOK(t, link{rtt: farthest, serve: serve, kind: pingPong(exchanges)}.probe(t, timing))

				for _, c := range []*monitor.HTTPCheck{m.HTTP, m.HTTPS} {
					if c != nil && c.MaxLatency > 0 && m.Vantages != (monitor.VantageRule{SameRegion: true}) {
						t.Errorf("maxLatency is measured from the vantages %+v, want sameRegion", m.Vantages)
					}
				}
			})
		})
	}
}

// recipeMonitors returns the monitors of the manual's recipes, by page and name.
func recipeMonitors(t *testing.T) map[string]monitor.Monitor {
	t.Helper()
	monitors := map[string]monitor.Monitor{}

	files, _ := filepath.Glob("../docs/recipes/*.md")
	for _, file := range files {
		page, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}

		for _, block := range regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllSubmatch(page, -1) {
			config, err := document.Decode(block[1], file)
			if err != nil {
				t.Fatal(err)
			}
			for _, m := range config.Monitors {
				monitors[filepath.Base(file)+"/"+m.Name] = m
			}
		}
	}

	if len(monitors) == 0 {
		t.Fatal("the recipes have no monitors")
	}
	return monitors
}
