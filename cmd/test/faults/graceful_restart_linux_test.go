package faults

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// startClientLoad sends 200 queries a second for www.example.com to each of the nodes. stop returns the counts by node index.
func (f *faultCluster) startClientLoad(nodes ...int) (stop func() map[int]*harness.QueryLoad) {
	f.T.Helper()
	f.Must(f.CallAPI(0, http.MethodPut, "/zones/example.com/rrsets/www.example.com/A", "application/json", []byte(`{"ttl":60,"records":["192.0.2.80"]}`), nil))
	var clients [3]*harness.Region
	for i, seed := range harness.TestRegions {
		clients[i] = &harness.Region{ClientSubnet: seed.Client}
	}

	ctx, cancel := context.WithCancel(context.Background())
	loads := map[int]*harness.QueryLoad{}
	var running sync.WaitGroup
	for _, i := range nodes {
		conn, err := f.clientHost.Dial("udp", f.Nodes[i].DNSAddr)
		f.Must(err)
		a := harness.NewQueryLoad(f.Nodes[i].Name)
		loads[i] = a
		running.Go(func() { a.Run(ctx, conn, clients) })
	}

	stop = sync.OnceValue(func() map[int]*harness.QueryLoad {
		cancel()
		running.Wait()
		return loads
	})

	f.T.Cleanup(func() { stop() })
	return stop
}

// adoptSuccessor waits until a graceful restart has replaced node i's process, and tracks the new process from then on.
func (f *faultCluster) adoptSuccessor(i int) {
	f.T.Helper()
	p := f.Nodes[i]
	select {
	case <-p.Exited:
	case <-time.After(30 * time.Second):
		f.T.Fatalf("%s has a successor: not within 30s", p.Name)
	}

	out, err := exec.Command("ip", "netns", "pids", p.NS.Name).Output()
	f.Must(err)
	pid, err := strconv.Atoi(strings.TrimSpace(string(out)))
	if err != nil {
		f.T.Fatalf("%s has the processes %q", p.Name, out)
	}

	next, err := os.FindProcess(pid)
	f.Must(err)
	p.Cmd, p.Exited = &exec.Cmd{Process: next}, make(chan struct{})
	go func(done chan struct{}) {
		for next.Signal(syscall.Signal(0)) == nil {
			time.Sleep(10 * time.Millisecond)
		}
		close(done)
	}(p.Exited)
}

// Nodes restart gracefully one after another, and then with an invalid configuration file. No query is lost.
func TestFaultRestarts(t *testing.T) {
	f := newFaultCluster(t, 3)
	stop := f.startClientLoad(0, 1, 2)
	for n := range 3 * len(f.Nodes) {
		i := n % len(f.Nodes)
		p := f.Nodes[i]
		began := time.Now()
		f.Must(p.Cmd.Process.Signal(syscall.SIGUSR2))
		f.adoptSuccessor(i)
		took := time.Since(began)
		harness.Eventually(t, 30*time.Second, "the node that has restarted is ready", func() error { return f.checkReady(i) })
		t.Logf("%s: another process answers after %v", p.Name, took.Round(time.Millisecond))
	}

	p := f.Nodes[1]
	right, err := os.ReadFile(p.ConfigFile)
	f.Must(err)

	for what, wrong := range map[string][]byte{
		"a key that there is not":             append(bytes.Clone(right), "\nnoSuchKey: 1\n"...),
		"an address that the machine has not": bytes.Replace(right, []byte("api: {listen: \""+p.APIAddr), []byte("api: {listen: \"192.0.2.1:8080"), 1),
	} {
		harness.WriteFile(t, p.ConfigFile, string(wrong))
		log := f.logSize(1)
		f.Must(p.Cmd.Process.Signal(syscall.SIGUSR2))

		harness.Eventually(t, 30*time.Second, what+": the log says that the node goes on", func() error {
			text, err := os.ReadFile(p.Log.Name())
			if err == nil && !strings.Contains(string(text[log:]), "level=ERROR") {
				err = errors.New("it does not")
			}
			return err
		})
		harness.Eventually(t, 30*time.Second, what+": the node is whole", func() error { return f.checkReady(1) })
	}

	harness.Eventually(t, 30*time.Second, "all vote", func() error { return f.CheckVoters(3) })
	loads := stop()
	harness.AssertNoFailedQueries(t, loads)
	for _, a := range loads {
		t.Logf("%s: %d of %d queries were lost", a.Node, a.Lost, a.Total)
	}
}

// logSize returns the size of node i's log file.
func (f *faultCluster) logSize(i int) int64 {
	info, err := os.Stat(f.Nodes[i].Log.Name())
	f.Must(err)
	return info.Size()
}
