package e2e

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// startUnbound starts an unbound that queries the cluster's nodes for example.com, and returns its address.
func startUnbound(c *harness.Cluster) string {
	c.T.Helper()
	program := harness.RequireProgram(c.T, "unbound")
	addr := harness.FreeAddr(c.T, "127.0.0.1")
	host, port, _ := net.SplitHostPort(addr)
	var servers []string
	for _, p := range c.Nodes {
		servers = append(servers, p.DNSAddr)
	}

	file := filepath.Join(c.Dir, "unbound.conf")
	c.Must(os.WriteFile(file, []byte(harness.UnboundConfig(c.Dir, host, port, servers)), 0o644))
	cmd := exec.Command(program, "-d", "-c", file)
	var log strings.Builder
	cmd.Stderr = &log
	c.Must(cmd.Start())

	c.T.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		if c.T.Failed() {
			c.T.Logf("log of unbound:\n%s", log.String())
		}
	})

	harness.Eventually(c.T, 30*time.Second, "unbound answers", func() error {
		_, err := resolveWWW(addr)
		return err
	})
	return addr
}

// resolveWWW returns the addresses of www.example.com from a resolver.
func resolveWWW(addr string) ([]string, error) {
	q := new(dns.Msg).SetQuestion("www.example.com.", dns.TypeA)
	a, _, err := (&dns.Client{Timeout: 5 * time.Second}).Exchange(q, addr)
	if err != nil {
		return nil, err
	}
	if a.Rcode != dns.RcodeSuccess || len(harness.AnswerAddresses(a)) == 0 {
		return nil, fmt.Errorf("rcode %s, answers %v", dns.RcodeToString[a.Rcode], harness.AnswerAddresses(a))
	}
	return harness.AnswerAddresses(a), nil
}

// Behind a real caching resolver, the region's own log shows no client later than the TTL plus two seconds after the
// drain command returns. Undraining brings the clients back.
func TestE2EDrainBehindUnbound(t *testing.T) {
	tier.Gate(t)
	t.Parallel()
	harness.RequireProgram(t, "unbound")
	const ttl = 5 * time.Second
	c := harness.NewCluster(t)
	c.StartAndConfigure(harness.FastMonitor, int(ttl.Seconds()))
	addr := startUnbound(c)
	var late []time.Duration
	for range harness.E2ERuns() {
		// Loopback clients have no location, so they get the configuration's first region.
		r := c.Regions[0]
		ctx, cancel := context.WithCancel(context.Background())
		done := make(chan struct{})
		go func() {
			defer close(done)
			runClients(ctx, t, addr, r.Addr)
		}()
		harness.Eventually(t, 30*time.Second, "clients come to the region", func() error { return checkVisited(r, time.Now().Add(-time.Second)) })

		if out, err := c.RunCLI(1, "drain", "region/"+r.Name, "--reason", "test with unbound", "--no-wait"); err != nil {
			t.Fatalf("drain: %v\n%s", err, out)
		}

		returned := time.Now()
		<-time.After(ttl + 4*time.Second)
		last := r.LastHit()
		if after := last.Sub(returned); after > ttl+2*time.Second {
			t.Errorf("a client came to the region %v after the drain had returned", after)
		} else {
			late = append(late, after)
		}

		if out, err := c.RunCLI(2, "undrain", "region/"+r.Name); err != nil {
			t.Fatalf("undrain: %v\n%s", err, out)
		}

		back := time.Now()
		harness.Eventually(t, 30*time.Second, "clients come back to the region", func() error { return checkVisited(r, back) })
		cancel()
		<-done
	}
	harness.LogPercentiles(t, "drain returned to the last client of unbound at the region (TTL 5s)", late)
}

// checkVisited returns nil if a client has reached the region after the given time.
func checkVisited(r *harness.Region, after time.Time) error {
	if !r.LastHit().After(after) {
		return errors.New("no client yet")
	}
	return nil
}

// runClients simulates 20 clients a second until ctx is done. Each resolves the name and sends a request to the answer,
// at the port of backendAddr.
func runClients(ctx context.Context, t *testing.T, resolver, backendAddr string) {
	_, port, _ := net.SplitHostPort(backendAddr)
	client := &http.Client{Timeout: 2 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()

	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}

		list, err := resolveWWW(resolver)
		if err != nil {
			t.Errorf("a client of unbound got %v, want an answer", err)
			continue
		}

		res, err := client.Get("http://" + net.JoinHostPort(list[0], port) + "/")
		if err != nil {
			t.Errorf("a client was sent to %s, which does not answer: %v", list[0], err)
			continue
		}

		_, _ = io.Copy(io.Discard, res.Body)
		res.Body.Close()
	}
}
