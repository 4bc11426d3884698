package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/crashloop"
	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// largePools returns a document with pools of 69,632 checks each. No node may probe their addresses.
func largePools(count int) []byte {
	list := func(n int, format string, args ...any) string {
		var items []string
		for i := range n {
			items = append(items, fmt.Sprintf(format, append([]any{i}, args...)...))
		}
		return strings.Join(items, ",")
	}

	endpoints := list(256, `{"name":"e%[1]d","addresses":[`+list(16, `"10.0.%d.%%[1]d"`)+`]}`)
	return fmt.Appendf(nil, `{"monitors":[%s],"pools":[%s]}`, list(16, `{"name":"m%[1]d","tcp":{"port":100%[1]d},"interval":"1h"}`),
		list(count, `{"name":"large-%d","monitors":{"all":[%s]},"endpoints":[%s]}`, list(16, `"m%d"`), endpoints))
}

// Only one node is small, and another leads. A dry run, which compiles its result, must not harm the small node either.
func TestE2EChangeForSmallestNodeIsRefused(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t)
	c.Nodes[2].DataLimit = 640 << 20
	c.StartAndConfigure(harness.FastMonitor, 5)

	for node := range c.Nodes {
		for _, path := range []string{"/config?merge=true", "/config?merge=true&dryRun=true"} {
			for _, pools := range []int{1, 8} { // the larger document is staged
				err := c.CallAPI(node, http.MethodPut, path, "application/json", largePools(pools), nil)
				refusal, ok := errors.AsType[*harness.HTTPError](err)
				if !ok || refusal.Status != http.StatusConflict || !strings.Contains(refusal.Body, "node "+c.Nodes[2].Name+" has room for 384 MiB") {
					t.Errorf("%d pools to %s of node %d: %v, want a refusal", pools, path, node, err)
				}
			}
		}
	}
	c.Must(c.CheckHealthy())
}

// The node's checks alone need more memory than it has after a restart.
func TestE2ECrashLoopOfChecks(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t)
	node := c.Nodes[0]
	node.DataLimit = 4 << 30
	c.Nodes = c.Nodes[:1]
	c.Start(0)
	harness.Eventually(t, time.Minute, "a zone", func() error {
		return c.PutZone(harness.ZoneText{Name: c.Zone, Text: "$ORIGIN example.com.\n@ 60 SOA ns1 h 1 3600 600 86400 60\n@ 60 NS ns1\nns1 60 A 192.0.2.1\n"})
	})
	harness.Eventually(t, time.Minute, "the pools", func() error {
		return c.CallAPI(0, http.MethodPut, "/config?merge=true", "application/json", largePools(3), nil)
	})

	node.Crash()
	node.DataLimit = 384 << 20
	for range 2 {
		c.Start(0)
		select {
		case <-node.Exited:
		case <-time.After(time.Minute):
			t.Fatal("the node has the memory for its checks, so this test needs more of them")
		}
	}

	counter := filepath.Join(node.DataDir, crashloop.File)
	if count, _ := os.ReadFile(counter); string(count) != "3\n" {
		t.Fatalf("the node has counted %q crashes, want 3", count)
	}
	c.Must(os.WriteFile(counter, []byte("9\n"), 0o600)) // for a pause that outlasts the test

	c.Start(0)
	harness.AwaitAddress(t, "the node", node.DNSAddr, "ns1.example.com")
	harness.Eventually(t, time.Minute, "the status names the cause", func() error {
		if out, _ := c.RunCLI(0, "cluster", "check"); !strings.Contains(out, "health checks") {
			return errors.New(out)
		}
		return nil
	})

	for i := range 3 {
		harness.Eventually(t, time.Minute, "the deletion of a pool", func() error {
			return c.CallAPI(0, http.MethodDelete, fmt.Sprintf("/pools/large-%d?force=true", i), "", nil, nil)
		})
	}
	harness.AwaitAddress(t, "the node", node.DNSAddr, "ns1.example.com")
}
