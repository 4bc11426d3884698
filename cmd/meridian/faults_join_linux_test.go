package main

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"
)

const (
	burnt, closed, bank = "192.0.2.1", "192.0.2.2", "192.0.2.3" // successive addresses of bank.example.com
	manyChanges         = 1500
)

// writeHistory changes the address of bank.example.com twice, with many other changes in between.
func (f *faulty) history() {
	f.bank(0, burnt)
	f.writes(manyChanges, 0, 1, 2)
	f.bank(0, closed)
	f.writes(manyChanges, 0, 1, 2)
	f.bank(0, bank)
}

// A joining node replays the whole log without serving any past state. Once ready, it is up to date and accepts writes.
func TestFaultNodeJoins(t *testing.T) {
	f := newFaulty(t, 3)
	f.history()
	i := f.add(fmt.Sprintf("join: [%q]", f.nodes[0].cluster))
	w := f.watch(i)
	f.start(i)
	eventually(t, 60*time.Second, "it is ready", func() error { return f.ready(i) })
	f.must(f.do(i, http.MethodPut, "/zones/example.com/rrsets/new.example.com/A", "application/json", []byte(`{"ttl":60,"records":["192.0.2.9"]}`), nil))
	w.answers(t)
	w.only(t, "the new node", bank)
}

// A node that dies while joining has no state, so it answers nothing if it restarts and cannot reach its peers.
func TestFaultNodeDiesWhileItJoins(t *testing.T) {
	f := newFaulty(t, 3)
	f.history()
	i := f.add(fmt.Sprintf("join: [%q]", f.nodes[0].cluster))
	w := f.watch(i)
	f.start(i)
	eventually(t, 30*time.Second, "it is catching up", func() error {
		if err := f.ready(i); err == nil || !strings.Contains(err.Error(), "catching up") {
			return fmt.Errorf("it says %v", err)
		}
		return nil
	})
	f.nodes[i].kill()
	for _, p := range f.nodes[:3] {
		p.kill()
	}
	f.start(i)
	time.Sleep(12 * time.Second) // longer than a node with a state waits for its peers
	if err := f.ready(i); err == nil || len(w.saw()) > 0 {
		t.Errorf("it is ready (%v) and answers %v", err, w.saw())
	}
	for n := range f.nodes[:3] {
		f.start(n)
	}
	eventually(t, 60*time.Second, "it is ready when the others are back", func() error { return f.ready(i) })
	w.answers(t)
	w.only(t, "the new node", bank)
}

// A restarted node serves no outdated state if it can reach its peers, and serves its own state if it cannot.
func TestFaultNodeComesBack(t *testing.T) {
	f := newFaulty(t, 3)
	f.bank(0, burnt)
	f.nodes[2].kill()
	f.bank(0, closed)
	f.writes(manyChanges, 0, 1)
	f.bank(0, bank)
	time.Sleep(12 * time.Second) // to keep answering without a leader, a node may serve a state that is 10 s old
	w := f.watch(2)
	f.start(2)
	eventually(t, 30*time.Second, "it is ready", func() error { return f.ready(2) })
	w.answers(t)
	w.only(t, "a node that was away", bank)

	for i := range f.nodes {
		f.nodes[i].kill()
	}
	w = f.watch(2)
	f.start(2)
	w.answers(t)
	w.only(t, "a node that is alone", bank)
}

// A partitioned node keeps serving its last state. After the partition it moves to the current state, skipping those in
// between.
func TestFaultNodeIsCutOff(t *testing.T) {
	f := newFaulty(t, 3)
	f.bank(0, burnt)
	w := f.watch(2)
	w.answers(t)
	f.power(2, false)
	f.bank(0, closed)
	f.writes(manyChanges, 0, 1)
	f.bank(0, bank)
	time.Sleep(6 * time.Second) // until it notices that it has no leader
	f.power(2, true)
	eventually(t, 30*time.Second, "it has the news", func() error {
		if _, ok := w.saw()[bank]; !ok {
			return errors.New("not yet")
		}
		return nil
	})
	w.stop()
	if list := w.saw(); len(list) != 2 {
		t.Errorf("it answered %v; that it is at %s was over when it came back", list, closed)
	}
}

// Nodes restart one after another, without pause, while changes arrive. Clients always find one that answers.
func TestFaultRollingRestart(t *testing.T) {
	f := newFaulty(t, 3)
	f.bank(0, bank)
	var watchers []*watcher
	for i := range f.nodes {
		watchers = append(watchers, f.watch(i))
		watchers[i].answers(t)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		for k := range 300 { // some fail while there is no leader
			_ = f.do(k%3, http.MethodPut, fmt.Sprintf("/zones/example.com/rrsets/w%d.example.com/TXT", k), "application/json", []byte(`{"ttl":60,"records":["\"1\""]}`), nil)
		}
	}()
	for range 2 {
		for i, p := range f.nodes {
			_ = p.cmd.Process.Signal(syscall.SIGTERM)
			<-p.exited
			f.start(i)
			eventually(t, 30*time.Second, "it is ready", func() error { return f.ready(i) })
		}
	}
	<-done
	for i, w := range watchers {
		w.only(t, f.nodes[i].name, bank)
		t.Logf("%s: the longest silence was %v", f.nodes[i].name, w.longest.Round(time.Millisecond))
	}
}

// Every write reports an unreachable node at once, and none waits for it.
func TestFaultMachineIsOff(t *testing.T) {
	f := newFaulty(t, 3)
	f.power(2, false)
	defer f.power(2, true)
	var result struct {
		Nodes []struct{ Node, Error string }
	}
	write := func() string {
		f.must(f.do(0, http.MethodPut, "/zones/example.com/rrsets/x.example.com/TXT", "application/json", fmt.Appendf(nil, `{"ttl":60,"records":["\"%d\""]}`, time.Now().UnixNano()), &result))
		for _, n := range result.Nodes {
			if n.Node == "ns3" {
				return n.Error
			}
		}
		return ""
	}
	eventually(t, 30*time.Second, "a write names it without asking it", func() error {
		if why := write(); !strings.Contains(why, "no contact for") {
			return errors.New(why)
		}
		return nil
	})
	var took []time.Duration
	for range 20 {
		began := time.Now()
		write()
		took = append(took, time.Since(began))
	}
	percentiles(t, "a write while a machine is off", took)
	began := time.Now()
	out, err := f.run(0, "drain", "endpoint/none/a", "--reason", "x")
	t.Logf("a drain that is refused takes %v: %v %s", time.Since(began), err, out)
}

// The first node loses its disk while its configuration still says bootstrap: true. It must not create a second
// cluster.
func TestFaultFirstNodeLosesItsDisk(t *testing.T) {
	f := newFaulty(t, 3)
	f.bank(0, bank)
	f.nodes[0].kill()
	f.lose(0)
	f.start(0)
	<-f.nodes[0].exited
	log, err := os.ReadFile(f.nodes[0].log.Name())
	f.must(err)
	if !strings.Contains(string(log), "ignoring bootstrap: true") || !strings.Contains(string(log), "cluster.join") {
		t.Errorf("it says\n%s", tail(log, 1000))
	}
	f.configure(0, fmt.Sprintf("bootstrap: true, join: [%q, %q]", f.nodes[1].cluster, f.nodes[2].cluster))
	w := f.watch(0)
	f.start(0)
	eventually(t, 60*time.Second, "it is ready", func() error { return f.ready(0) })
	w.answers(t)
	w.only(t, "the node that was replaced", bank)
	eventually(t, 60*time.Second, "it votes again", func() error { return f.voters(3) })
}

// A removed node comes back with its old disk. It learns of its removal, and never answers again.
func TestFaultRemovedNodeComesBack(t *testing.T) {
	f := newFaulty(t, 4)
	f.bank(0, burnt)
	f.nodes[3].kill()
	eventually(t, 30*time.Second, "it can be removed", func() error {
		out, err := f.run(0, "cluster", "remove", "ns4", "--yes")
		if err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
	f.bank(0, bank)
	w := f.watch(3)
	for _, when := range []string{"when it comes back", "after another start, with nobody to tell it"} {
		f.start(3)
		eventually(t, 30*time.Second, when+" it says what it is", func() error {
			if err := f.ready(3); err == nil || !strings.Contains(err.Error(), "was removed from its cluster") {
				return fmt.Errorf("it says %v", err)
			}
			return nil
		})
		f.nodes[3].kill()
		for _, p := range f.nodes[:3] {
			p.kill()
		}
	}
	w.stop()
	if list := w.saw(); len(list) > 0 {
		t.Errorf("it answered %v", list)
	}
	for i := range f.nodes[:3] {
		f.start(i)
	}
	f.lose(3)
	w = f.watch(3)
	f.start(3)
	eventually(t, 60*time.Second, "with an empty disk it joins again", func() error { return f.ready(3) })
	w.answers(t)
	w.only(t, "it", bank)
}
