package docs

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/web/api"
)

// TestDocsDNSSEC runs the commands of docs/zones/dnssec.md, with a parent zone in the same cluster.
func TestDocsDNSSEC(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t)
	c.StartAndConfigure(harness.SteadyMonitor, 1)
	for _, zone := range []string{"org", "example.org"} {
		text := "$TTL 1\n@ SOA ns.example.com. admin 1 60 60 60 1\n@ NS ns.example.com.\nexample NS ns.example.com.\n"
		c.Must(c.CallAPI(0, http.MethodPut, "/zones/"+zone, "text/dns", []byte(text), nil))
	}
	c.Must(c.CallAPI(0, http.MethodPut, "/config?merge=true", "application/yaml", []byte("signingPolicies: [{name: org, parent: {none: true}}]"), nil))
	dir := t.TempDir()
	c.Must(os.WriteFile(filepath.Join(dir, "passphrase"), []byte("correct horse battery"), 0o600))

	var registrar sync.WaitGroup
	t.Cleanup(registrar.Wait)
	for _, d := range harness.DocCommands("dnssec.md", harness.ReadRepoFile(t, "docs/zones/dnssec.md")) {
		if strings.HasPrefix(d.Command, "meridian zone sign") {
			d.Command += " --margin 100ms"
		}
		if err := d.Run(c, dir); err != nil {
			t.Fatalf("%s: the documented command failed:\n$ %s\n%v", d.Position, d.Command, err)
		}
		if strings.HasPrefix(d.Command, "meridian zone ds") {
			awaitMetric(c, `meridian_dnssec_key_without_ds{zone="example.org"} 1`)
			registrar.Go(func() { playRegistrar(t.Context(), c) })
		}
	}
	awaitMetric(c, `meridian_dnssec_zone_state{state="waiting-for-ds",zone="org"} 1`) // by its policy alone
	awaitMetric(c, `meridian_metrics_omitted{kind="zone"} 0`)
}

// awaitMetric waits until the first node's metrics contain line.
func awaitMetric(c *harness.Cluster, line string) {
	harness.Eventually(c.T, time.Minute, "a metric is shown", func() error {
		if !strings.Contains(harness.HTTPGet(c.T, "http://"+c.Nodes[0].APIAddr+"/metrics"), line) {
			return fmt.Errorf("there is no %s", line)
		}
		return nil
	})
}

// playRegistrar keeps the DS records in the parent zone as the status of example.org requests, until ctx is done. It
// retries failed writes.
func playRegistrar(ctx context.Context, c *harness.Cluster) {
	const path = "/zones/org/rrsets/example.org/DS"
	for tick := time.Tick(200 * time.Millisecond); ctx.Err() == nil; <-tick {
		var status api.Dnssec
		switch err := c.CallAPI(0, http.MethodGet, "/zones/example.org/dnssec", "", nil, &status); {
		case err != nil || status.Action == "":
		case len(status.Ds) == 0:
			_ = c.CallAPI(0, http.MethodDelete, path, "", nil, nil)
		default:
			_, data, _ := strings.Cut(status.Ds[0], " DS ")
			_ = c.CallAPI(0, http.MethodPut, path, "application/json", fmt.Appendf(nil, `{"ttl":1,"records":[%q]}`, data), nil)
		}
	}
}
