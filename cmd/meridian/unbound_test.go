package main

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
)

// requireProgram returns the path of a program, or skips the test if it is not installed.
func requireProgram(t *testing.T, name string) string {
	t.Helper()
	file, ok := findProgram(name)
	if !ok {
		t.Skipf("%s is not installed (Debian: apt-get install %s)", name, strings.TrimSuffix(name, "d"))
	}
	return file
}

// findProgram looks for a program in PATH and in the sbin directories.
func findProgram(name string) (file string, ok bool) {
	for _, dir := range append(filepath.SplitList(os.Getenv("PATH")), "/usr/sbin", "/usr/local/sbin") {
		file := filepath.Join(dir, name)
		if st, err := os.Stat(file); err == nil && st.Mode()&0o111 != 0 && !st.IsDir() {
			return file, true
		}
	}
	return "", false
}

// startUnbound starts an unbound that queries the cluster's nodes for example.com, and returns its address.
func (c *cluster) startUnbound() string {
	c.t.Helper()
	program := requireProgram(c.t, "unbound")
	addr := freeAddr(c.t, "127.0.0.1")
	host, port, _ := net.SplitHostPort(addr)
	var servers []string
	for _, p := range c.nodes {
		servers = append(servers, p.dnsAddr)
	}
	file := filepath.Join(c.dir, "unbound.conf")
	c.must(os.WriteFile(file, []byte(unboundConfig(c.dir, host, port, servers)), 0o644))
	cmd := exec.Command(program, "-d", "-c", file)
	var log strings.Builder
	cmd.Stderr = &log
	c.must(cmd.Start())
	c.t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		if c.t.Failed() {
			c.t.Logf("log of unbound:\n%s", log.String())
		}
	})
	eventually(c.t, 30*time.Second, "unbound answers", func() error {
		_, err := resolveWWW(addr)
		return err
	})
	return addr
}

// unboundConfig returns the configuration of a caching unbound that queries servers for example.com.
func unboundConfig(dir, host, port string, servers []string) string {
	var stubs strings.Builder
	for _, s := range servers {
		h, n, _ := net.SplitHostPort(s)
		fmt.Fprintf(&stubs, "  stub-addr: %s@%s\n", h, n)
	}
	return fmt.Sprintf(`server:
  interface: %s
  port: %s
  username: ""
  chroot: ""
  directory: %q
  pidfile: %q
  use-syslog: no
  do-daemonize: no
  do-not-query-localhost: no
  module-config: "iterator"
  access-control: %s/8 allow
  domain-insecure: "example.com"
remote-control:
  control-enable: no
stub-zone:
  name: "example.com"
%s`, host, port, dir, filepath.Join(dir, "unbound.pid"), host, stubs.String())
}

// resolveWWW returns the addresses of www.example.com from a resolver.
func resolveWWW(addr string) ([]string, error) {
	q := new(dns.Msg).SetQuestion("www.example.com.", dns.TypeA)
	a, _, err := (&dns.Client{Timeout: 5 * time.Second}).Exchange(q, addr)
	if err != nil {
		return nil, err
	}
	if a.Rcode != dns.RcodeSuccess || len(answerAddresses(a)) == 0 {
		return nil, fmt.Errorf("rcode %s, answers %v", dns.RcodeToString[a.Rcode], answerAddresses(a))
	}
	return answerAddresses(a), nil
}

// Behind a real caching resolver, the region's own log shows no client later than the TTL plus two seconds after the
// drain command returns. Undraining brings the clients back.
func TestE2EDrainBehindUnbound(t *testing.T) {
	t.Parallel()
	requireProgram(t, "unbound")
	const ttl = 5 * time.Second
	c := newCluster(t)
	c.startAndConfigure(fastMonitor, int(ttl.Seconds()))
	addr := c.startUnbound()
	var late []time.Duration
	for range e2eRuns() {
		// Loopback clients have no location, so they get the configuration's first region.
		r := c.regions[0]
		ctx, cancel := context.WithCancel(context.Background())
		done := make(chan struct{})
		go func() { defer close(done); runClients(ctx, t, addr, r.addr) }()
		eventually(t, 30*time.Second, "clients come to the region", func() error { return checkVisited(r, time.Now().Add(-time.Second)) })
		if out, err := c.runCLI(1, "drain", "region/"+r.name, "--reason", "test with unbound"); err != nil {
			t.Fatalf("drain: %v\n%s", err, out)
		}
		returned := time.Now()
		<-time.After(ttl + 4*time.Second)
		last := r.lastHit()
		if after := last.Sub(returned); after > ttl+2*time.Second {
			t.Errorf("a client came to the region %v after the drain had returned", after)
		} else {
			late = append(late, after)
		}
		if out, err := c.runCLI(2, "undrain", "region/"+r.name); err != nil {
			t.Fatalf("undrain: %v\n%s", err, out)
		}
		back := time.Now()
		eventually(t, 30*time.Second, "clients come back to the region", func() error { return checkVisited(r, back) })
		cancel()
		<-done
	}
	logPercentiles(t, "drain returned to the last client of unbound at the region (TTL 5s)", late)
}

// checkVisited returns nil if a client has reached the region after the given time.
func checkVisited(r *region, after time.Time) error {
	if !r.lastHit().After(after) {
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
			t.Errorf("a client of unbound got no answer: %v", err)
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
