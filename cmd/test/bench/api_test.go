package bench

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// enableHTTPS configures the nodes, before they start, with a self-signed certificate. It returns the certificate's
// file and a client that trusts it.
func enableHTTPS(c *harness.Cluster) (roots string, client *http.Client) {
	c.T.Helper()
	roots, keyFile := c.WriteSelfSignedCert("127.0.0.1")
	for _, p := range c.Nodes {
		text, err := os.ReadFile(p.ConfigFile)
		c.Must(err)
		with := strings.Replace(string(text), fmt.Sprintf("api: {listen: %q}", p.APIAddr), fmt.Sprintf("api: {listen: %q, tls: {cert: %q, key: %q}}", p.APIAddr, roots, keyFile), 1)
		c.Must(os.WriteFile(p.ConfigFile, []byte(with), 0o600))
	}

	cert, err := os.ReadFile(roots)
	c.Must(err)
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(cert)
	return roots, &http.Client{Timeout: time.Minute, Transport: &http.Transport{
		TLSClientConfig: &tls.Config{RootCAs: pool}, ForceAttemptHTTP2: true, MaxIdleConnsPerHost: 64,
	}}
}

// TestBenchAPI measures the API over HTTPS on three nodes: single calls, a document of 100,000 services, and 1,000
// event subscribers. It asserts nothing. `make bench` runs it.
func TestBenchAPI(t *testing.T) {
	tier.Measurement(t, "MERIDIAN_BENCH", "bench")
	c := harness.NewCluster(t)
	roots, client := enableHTTPS(c)
	for i := range c.Nodes {
		c.Start(i)
	}
	send := func(client *http.Client, i int, method, path, body string) (int, []byte, error) {
		req, err := http.NewRequest(method, "https://"+c.Nodes[i].APIAddr+"/api/v1"+path, strings.NewReader(body))
		if err != nil {
			return 0, nil, err
		}

		req.Header.Set("Authorization", "Bearer "+harness.AdminToken)
		req.Header.Set("Content-Type", "application/json")
		if strings.HasPrefix(body, "$") {
			req.Header.Set("Content-Type", "text/dns")
		}

		res, err := client.Do(req)
		if err != nil {
			return 0, nil, err
		}
		defer res.Body.Close()

		b, err := io.ReadAll(res.Body)
		if err == nil && res.StatusCode/100 != 2 {
			err = &harness.HTTPError{Status: res.StatusCode, Body: string(b[:min(len(b), 300)])}
		}
		return res.StatusCode, b, err
	}
	harness.Eventually(t, 60*time.Second, "three members", func() error {
		_, b, err := send(client, 0, http.MethodGet, "/cluster", "")
		if err == nil && bytes.Count(b, []byte(`"voter": true`)) != 3 {
			err = fmt.Errorf("%s", b)
		}
		return err
	})
	_, _, err := send(client, 0, http.MethodPut, "/zones/example.com", string(harness.DemoZone))
	c.Must(err)
	_, _, err = send(client, 0, http.MethodPut, "/zones/m", "$ORIGIN m.\n@ 300 IN SOA ns1 hostmaster 1 3600 900 1209600 60\n@ 300 IN NS ns1\nns1 300 IN A 127.0.0.1\n")
	c.Must(err)
	small := filepath.Join(c.Dir, "small.yaml")
	c.Must(os.WriteFile(small, []byte(c.DefaultConfig(harness.FastMonitor, 5)), 0o600))
	cli := func(args ...string) (text string, took time.Duration, peak int64) {
		file, err := harness.Binary()
		c.Must(err)
		cmd := exec.Command(file, args...)
		cmd.Env = append(os.Environ(), "MERIDIAN_ADDR=https://"+c.Nodes[0].APIAddr, "MERIDIAN_TOKEN="+harness.AdminToken, "MERIDIAN_CA="+roots)
		began := time.Now()

		out, err := cmd.CombinedOutput()
		if err != nil && cmd.ProcessState.ExitCode() != 2 { // 2 means that the plan has changes
			t.Errorf("meridian %v: %v, want exit code 0 or 2: %s", args, err, out[:min(len(out), 1000)])
		}
		return string(out), time.Since(began), cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss << 10
	}
	cli("apply", "-f", small)

	var serial atomic.Int64
	calls := []struct {
		what, method, path string
		body               func(n int64) string
	}{
		{"GET /config", http.MethodGet, "/config", nil},
		{"GET /explain", http.MethodGet, "/explain?name=www.example.com&type=A&client=8.8.8.8", nil},
		{"GET an RRset", http.MethodGet, "/zones/example.com/rrsets/mail.example.com/A", nil},
		{"PUT an RRset", http.MethodPut, "/zones/example.com/rrsets/bench.example.com/A", func(n int64) string {
			return fmt.Sprintf(`{"ttl":60,"records":["10.0.%d.%d"]}`, n/250%250, n%250)
		}},
		{"PUT a pool", http.MethodPut, "/pools/bench", func(n int64) string {
			return fmt.Sprintf(`{"name":"bench","endpoints":[{"name":"a","address":"10.0.%d.%d"}]}`, n/250%250, n%250)
		}},
		{"POST a control", http.MethodPost, "/controls", func(n int64) string {
			return fmt.Sprintf(`{"target":"region/us-east","action":"drain","reason":"bench %d","expiresIn":"30s"}`, n)
		}},
	}
	row := func(format string, args ...any) { t.Logf("| "+format+" |", args...) }
	row("%-16s | clients | calls/s | p50 | p99", "call")
	for _, call := range calls {
		for _, clients := range []int{1, 16} {
			var mu sync.Mutex
			var took []time.Duration
			var all sync.WaitGroup
			began := time.Now()

			end := began.Add(3 * time.Second)
			for range clients {
				all.Go(func() {
					for time.Now().Before(end) {
						body := ""
						if call.body != nil {
							body = call.body(serial.Add(1))
						}

						at := time.Now()
						if _, _, err := send(client, 0, call.method, call.path, body); err != nil {
							t.Errorf("%s: a request under load failed: %v", call.what, err)
							return
						}

						mu.Lock()
						took = append(took, time.Since(at))
						mu.Unlock()
					}
				})
			}

			all.Wait()
			if len(took) == 0 {
				continue
			}

			slices.Sort(took)
			row("%-16s | %d | %.0f | %v | %v", call.what, clients, float64(len(took))/time.Since(began).Seconds(),
				took[len(took)/2].Round(10*time.Microsecond), took[len(took)*99/100].Round(10*time.Microsecond))
		}
	}

	// 1,000 subscribers on one node, each with its own connection.
	const listeners = 1000
	pid := c.Nodes[0].Cmd.Process.Pid
	resident := func() int64 { return procStatusBytes(pid, "VmRSS") }
	before := resident()
	var open, received sync.WaitGroup
	var last atomic.Int64
	h1 := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: client.Transport.(*http.Transport).TLSClientConfig.RootCAs}} // HTTP/1.1, so one connection per request
	listener := &http.Client{Transport: h1}
	var failed atomic.Int64
	var streams []io.Closer
	var mu sync.Mutex
	open.Add(listeners)
	received.Add(listeners)
	gate := make(chan struct{}, 32) // limits concurrent connection attempts
	for range listeners {
		go func() {
			defer received.Done()

			gate <- struct{}{}
			req, _ := http.NewRequest(http.MethodGet, "https://"+c.Nodes[0].APIAddr+"/api/v1/events", nil)
			req.Header.Set("Authorization", "Bearer "+harness.AdminToken)
			res, err := listener.Do(req)
			<-gate
			open.Done()

			if err != nil {
				failed.Add(1)
				return
			}

			mu.Lock()
			streams = append(streams, res.Body)
			mu.Unlock()

			lines := bufio.NewScanner(res.Body)
			lines.Buffer(nil, 1<<20)
			for lines.Scan() {
				if strings.Contains(lines.Text(), "the event of the bench") {
					last.Store(max(last.Load(), time.Now().UnixNano()))
					return
				}
			}
			failed.Add(1)
		}()
	}
	open.Wait()
	per := (resident() - before) / listeners
	began := time.Now()
	_, _, err = send(client, 0, http.MethodPost, "/controls", `{"target":"region/us-east","action":"drain","reason":"the event of the bench","expiresIn":"30s"}`)
	c.Must(err)
	answered := time.Since(began)
	watchdog := time.AfterFunc(time.Minute, func() { // releases subscribers that never get the event
		mu.Lock()
		defer mu.Unlock()
		for _, s := range streams {
			s.Close()
		}
	})
	received.Wait()
	watchdog.Stop()
	row("%d listeners | all have an event %v after its call began (answered after %v) | %d KiB each | %d failed", listeners,
		time.Unix(0, last.Load()).Sub(began).Round(time.Millisecond), answered.Round(time.Millisecond), per>>10, failed.Load())
	for _, s := range streams {
		s.Close()
	}

	for _, n := range []int{10_000, 100_000} {
		big := filepath.Join(c.Dir, fmt.Sprintf("%d.yaml", n))
		var b bytes.Buffer
		b.WriteString("pools: [{name: many, endpoints: [{name: a, address: 192.0.2.1}]}]\nservices:\n")
		for i := range n {
			fmt.Fprintf(&b, "- {name: s%d.m, steer: {pool: many}}\n", i)
		}

		c.Must(os.WriteFile(big, b.Bytes(), 0o600))
		_, planned, planPeak := cli("plan", "-f", big)
		_, applied, applyPeak := cli("apply", "-f", big)
		_, again, _ := cli("plan", "-f", big)
		row("%d services (%.1f MB) | plan %v, CLI %d MiB | apply %v, CLI %d MiB | plan without changes %v | node's peak %d MiB", n, float64(b.Len())/1e6,
			planned.Round(time.Millisecond), planPeak>>20, applied.Round(time.Millisecond), applyPeak>>20, again.Round(time.Millisecond), procStatusBytes(pid, "VmHWM")>>20)
	}
}
