package main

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
)

// startClientLoad sends 200 queries a second for www.example.com to each of the nodes. stop returns the counts by node index.
func (f *faultCluster) startClientLoad(nodes ...int) (stop func() map[int]*queryLoad) {
	f.t.Helper()
	f.must(f.callAPI(0, http.MethodPut, "/zones/example.com/rrsets/www.example.com/A", "application/json", []byte(`{"ttl":60,"records":["192.0.2.80"]}`), nil))
	var clients [3]*region
	for i, seed := range testRegions {
		clients[i] = &region{clientSubnet: seed.client}
	}
	ctx, cancel := context.WithCancel(context.Background())
	loads := map[int]*queryLoad{}
	var running sync.WaitGroup
	for _, i := range nodes {
		conn, err := f.clientHost.dial("udp", f.nodes[i].dnsAddr)
		f.must(err)
		a := newQueryLoad(f.nodes[i].name)
		loads[i] = a
		running.Go(func() { a.run(ctx, conn, clients) })
	}
	stop = sync.OnceValue(func() map[int]*queryLoad { cancel(); running.Wait(); return loads })
	f.t.Cleanup(func() { stop() })
	return stop
}

// adoptSuccessor waits until a graceful restart has replaced node i's process, and tracks the new process from then on.
func (f *faultCluster) adoptSuccessor(i int) {
	f.t.Helper()
	p := f.nodes[i]
	select {
	case <-p.exited:
	case <-time.After(30 * time.Second):
		f.t.Fatalf("%s has no successor", p.name)
	}
	out, err := exec.Command("ip", "netns", "pids", p.ns.name).Output()
	f.must(err)
	pid, err := strconv.Atoi(strings.TrimSpace(string(out)))
	if err != nil {
		f.t.Fatalf("%s has the processes %q", p.name, out)
	}
	next, err := os.FindProcess(pid)
	f.must(err)
	p.cmd, p.exited = &exec.Cmd{Process: next}, make(chan struct{})
	go func(done chan struct{}) {
		for next.Signal(syscall.Signal(0)) == nil {
			time.Sleep(10 * time.Millisecond)
		}
		close(done)
	}(p.exited)
}

// Nodes restart gracefully one after another, and then with an invalid configuration file. No query is lost.
func TestFaultRestarts(t *testing.T) {
	f := newFaultCluster(t, 3)
	stop := f.startClientLoad(0, 1, 2)
	for n := range 3 * len(f.nodes) {
		i := n % len(f.nodes)
		p := f.nodes[i]
		began := time.Now()
		f.must(p.cmd.Process.Signal(syscall.SIGUSR2))
		f.adoptSuccessor(i)
		took := time.Since(began)
		eventually(t, 30*time.Second, "the node that has started anew is ready", func() error { return f.checkReady(i) })
		t.Logf("%s: another process answers after %v", p.name, took.Round(time.Millisecond))
	}
	p := f.nodes[1]
	right, err := os.ReadFile(p.configFile)
	f.must(err)
	for what, wrong := range map[string][]byte{
		"a key that there is not":             append(bytes.Clone(right), "\nnoSuchKey: 1\n"...),
		"an address that the machine has not": bytes.Replace(right, []byte("api: {listen: \""+p.apiAddr), []byte("api: {listen: \"192.0.2.1:8080"), 1),
	} {
		writeFile(t, p.configFile, string(wrong))
		log := f.logSize(1)
		f.must(p.cmd.Process.Signal(syscall.SIGUSR2))
		eventually(t, 30*time.Second, what+": the log says that the node goes on", func() error {
			text, err := os.ReadFile(p.log.Name())
			if err == nil && !strings.Contains(string(text[log:]), "level=ERROR") {
				err = errors.New("it does not")
			}
			return err
		})
		eventually(t, 30*time.Second, what+": the node is whole", func() error { return f.checkReady(1) })
	}
	eventually(t, 30*time.Second, "all vote", func() error { return f.checkVoters(3) })
	loads := stop()
	assertNoFailedQueries(t, loads)
	for _, a := range loads {
		t.Logf("%s: %d of %d queries were lost", a.node, a.lost, a.total)
	}
}

// logSize returns the size of node i's log file.
func (f *faultCluster) logSize(i int) int64 {
	info, err := os.Stat(f.nodes[i].log.Name())
	f.must(err)
	return info.Size()
}
