package bench

import (
	"context"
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
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/cli"
	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

const (
	idleSidecars   = 1000
	serversPerPool = 250
	sidecarSample  = 30 * time.Second
)

// loggingNginx takes a directory and an address.
const loggingNginx = `daemon off; pid %[1]s/pid; error_log stderr;
events {}
http {
  access_log %[1]s/access.log; keepalive_requests 1000000;
  server { listen %[2]s; include %[1]s/nginx*.conf; location / { return 200 "ok"; } }
}
`

// A sidecarTarget is one node that serves HTTPS, and has idleSidecars servers without a monitor.
type sidecarTarget struct {
	*harness.Cluster
	flags []string // with which a sidecar reaches it
}

func startSidecarTarget(t *testing.T) *sidecarTarget {
	tier.Measurement(t, "MERIDIAN_BENCH", "bench")

	c := harness.NewCluster(t)
	node, https := c.Nodes[0], harness.FreeAddr(t, "127.0.0.1")
	cert, key := c.WriteSelfSignedCert("127.0.0.1")

	config, err := os.ReadFile(node.ConfigFile)
	c.Must(err)
	api := fmt.Sprintf("api: {listen: %q, tls: {cert: %q, key: %q}, loopback:", https, cert, key)
	harness.WriteFile(t, node.ConfigFile, strings.Replace(string(config), "api: {listen:", api, 1))

	c.Start(0)
	harness.Eventually(t, time.Minute, "the node takes a zone", func() error {
		return c.CallAPI(0, http.MethodPut, "/zones/example.com", "text/dns", harness.DemoZone, nil)
	})
	c.Must(c.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte(sidecarConfig()), nil))

	var made struct{ Token string }
	harness.Eventually(t, time.Minute, "the node knows the role", func() error {
		return c.CallAPI(0, http.MethodPost, "/tokens", "application/json", []byte(`{"name":"web","role":"sidecar","scopes":["region/*"]}`), &made)
	})
	return &sidecarTarget{c, []string{"sidecar", "--addr", "https://" + https, "--ca", cert, "--token", made.Token}}
}

// serverAddress returns the address of server i.
func serverAddress(i int) string {
	return fmt.Sprintf("10.0.%d.%d", i/serversPerPool, i%serversPerPool+1)
}

// sidecarConfig returns a service for each pool of servers.
func sidecarConfig() string {
	var pools, services strings.Builder
	for first := 0; first < idleSidecars; first += serversPerPool {
		fmt.Fprintf(&services, "  - {name: s%d.example.com, steer: {pool: p%[1]d}}\n", first)
		fmt.Fprintf(&pools, "  - name: p%d\n    region: us\n    endpoints:\n", first)
		for i := first; i < first+serversPerPool; i++ {
			fmt.Fprintf(&pools, "      - {name: e%d, address: %s}\n", i, serverAddress(i))
		}
	}
	return fmt.Sprintf("regions: [{name: us}]\npools:\n%sservices:\n%s", &pools, &services)
}

// awaitJobs waits until the jobs of some servers work.
func (s *sidecarTarget) awaitJobs(want int) {
	harness.Eventually(s.T, 3*time.Minute, "the sidecars work", func() error {
		var sources struct{ Items []struct{ Silent bool } }
		err := s.CallAPI(0, http.MethodGet, "/sources", "", nil, &sources)
		if n := len(sources.Items); n < 2*want { // a sidecar and its log
			time.Sleep(time.Second)
			return fmt.Errorf("%d sources, %v", n, err)
		}
		return nil
	})
}

// index returns the index of the last entry in the node's log.
func (s *sidecarTarget) index() uint64 {
	var status struct{ Index uint64 }
	s.Must(s.CallAPI(0, http.MethodGet, "/status", "", nil, &status))
	return status.Index
}

// coresOf returns the share of a core that each process uses during sidecarSample.
func coresOf(t *testing.T, pids ...int) (cores []float64) {
	var before []time.Duration
	for _, pid := range pids {
		before = append(before, cpuTime(t, pid))
	}

	time.Sleep(sidecarSample)
	for i, pid := range pids {
		cores = append(cores, (cpuTime(t, pid)-before[i]).Seconds()/sidecarSample.Seconds())
	}
	return cores
}

// TestBenchIdleSidecars measures what sidecars with the jobs logs and close cost one node. They run in this process.
func TestBenchIdleSidecars(t *testing.T) {
	s := startSidecarTarget(t)
	node := s.Nodes[0].Cmd.Process.Pid
	alone, memory := coresOf(t, node)[0], residentBytes(node)

	dir := t.TempDir()
	log := filepath.Join(dir, "access.log")
	harness.WriteFile(t, log, "")

	var sidecars sync.WaitGroup
	defer sidecars.Wait()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()

	pace := time.Tick(10 * time.Second / idleSidecars)
	for i := range idleSidecars {
		root := cli.Command("", "")
		args := slices.Concat(s.flags, []string{"--server", serverAddress(i), "--log", log, "--close-command", "true", "--dir", dir})
		sidecars.Go(func() { cli.Run(ctx, root, args, nil, io.Discard, io.Discard) })
		<-pace
	}

	s.awaitJobs(idleSidecars)
	time.Sleep(10 * time.Second) // for the last names to be committed

	index := s.index()
	cores := coresOf(t, node)[0]
	t.Logf("%d idle sidecars: the node uses %.1f%% of a core and %d MiB, and without them %.1f%% and %d MiB",
		idleSidecars, 100*cores, residentBytes(node)>>20, 100*alone, memory>>20)
	if n := s.index() - index; n != 0 {
		t.Errorf("the log has grown by %d entries, want none", n)
	}
}

// TestBenchBusySidecar measures a sidecar beside an nginx that logs 1,000 requests a second.
func TestBenchBusySidecar(t *testing.T) {
	s := startSidecarTarget(t)
	meridian, err := harness.Binary()
	s.Must(err)

	start := func(args ...string) int {
		cmd := exec.Command(args[0], args[1:]...)
		s.Must(cmd.Start())
		t.Cleanup(func() { harness.StopProcess(cmd) })
		return cmd.Process.Pid
	}

	dir, addr := t.TempDir(), harness.FreeAddr(t, "127.0.0.1")
	config := filepath.Join(dir, "web.conf")
	harness.WriteFile(t, config, fmt.Sprintf(loggingNginx, dir, addr))
	nginx := start(harness.RequireProgram(t, "nginx"), "-c", config)

	own := []string{"--server", serverAddress(0), "--log", filepath.Join(dir, "access.log"), "--load", "--web-server", "nginx", "--web-server-config", config, "--dir", dir}
	sidecar := start(slices.Concat([]string{meridian}, s.flags, own)...)
	s.awaitJobs(1)

	var requests atomic.Int64
	for range 10 {
		go func() {
			web := &http.Client{Transport: &http.Transport{}}
			for tick := time.Tick(10 * time.Millisecond); t.Context().Err() == nil; <-tick {
				if res, err := web.Get("http://" + addr + "/products/1234?page=2"); err == nil {
					_, _ = io.Copy(io.Discard, res.Body)
					res.Body.Close()
					requests.Add(1)
				}
			}
		}()
	}

	cores := coresOf(t, sidecar, nginx)
	t.Logf("at %.0f requests/s: the sidecar uses %.1f%% of a core and %d MiB, of which %d are its own, and nginx %.1f%% and %d MiB",
		float64(requests.Load())/sidecarSample.Seconds(), 100*cores[0], residentBytes(sidecar)>>20, procStatusBytes(sidecar, "RssAnon")>>20,
		100*cores[1], residentBytes(nginx)>>20)
}
