package faults

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

const (
	firstBankAddress, secondBankAddress, currentBankAddress = "192.0.2.1", "192.0.2.2", "192.0.2.3" // successive addresses of bank.example.com
	manyChanges                                             = 1500
)

// writeHistory changes the address of bank.example.com twice, with many other changes in between.
func (f *faultCluster) writeHistory() {
	f.setBankAddress(0, firstBankAddress)
	f.writeMany(manyChanges, 0, 1, 2)
	f.setBankAddress(0, secondBankAddress)
	f.writeMany(manyChanges, 0, 1, 2)
	f.setBankAddress(0, currentBankAddress)
}

// A joining node replays the whole log without serving any past state. Once ready, it is up to date and accepts writes.
func TestFaultNodeJoins(t *testing.T) {
	f := newFaultCluster(t, 3)
	f.writeHistory()
	i := f.addMachine(fmt.Sprintf("join: [%q]", f.Nodes[0].ClusterAddr))
	w := f.watchBank(i)
	f.Start(i)
	harness.Eventually(t, 60*time.Second, "it is ready", func() error { return f.checkReady(i) })
	f.Must(f.CallAPI(i, http.MethodPut, "/zones/example.com/rrsets/new.example.com/A", "application/json", []byte(`{"ttl":60,"records":["192.0.2.9"]}`), nil))
	w.awaitAnswer(t)
	w.assertOnly(t, "the new node", currentBankAddress)
}

// A node that dies while joining has no state, so it answers nothing if it restarts and cannot reach its peers.
func TestFaultNodeDiesWhileItJoins(t *testing.T) {
	f := newFaultCluster(t, 3)
	f.writeHistory()
	i := f.addMachine(fmt.Sprintf("join: [%q]", f.Nodes[0].ClusterAddr))
	w := f.watchBank(i)
	f.Start(i)

	harness.Eventually(t, 30*time.Second, "it is catching up", func() error {
		if err := f.checkReady(i); err == nil || !strings.Contains(err.Error(), "catching up") {
			return fmt.Errorf("it says %v", err)
		}
		return nil
	})

	f.Nodes[i].Kill()
	for _, p := range f.Nodes[:3] {
		p.Kill()
	}

	f.Start(i)
	time.Sleep(12 * time.Second) // longer than a node with a state waits for its peers
	if err := f.checkReady(i); err == nil || len(w.answers()) > 0 {
		t.Errorf("it is ready (%v) and answers %v", err, w.answers())
	}

	for n := range f.Nodes[:3] {
		f.Start(n)
	}

	harness.Eventually(t, 60*time.Second, "it is ready when the others are back", func() error { return f.checkReady(i) })
	w.awaitAnswer(t)
	w.assertOnly(t, "the new node", currentBankAddress)
}

// A restarted node serves no outdated state if it can reach its peers, and serves its own state if it cannot.
func TestFaultNodeComesBack(t *testing.T) {
	f := newFaultCluster(t, 3)
	f.setBankAddress(0, firstBankAddress)
	f.Nodes[2].Kill()
	f.setBankAddress(0, secondBankAddress)
	f.writeMany(manyChanges, 0, 1)
	f.setBankAddress(0, currentBankAddress)
	time.Sleep(12 * time.Second) // to keep answering without a leader, a node may serve a state that is 10 s old
	w := f.watchBank(2)
	f.Start(2)
	harness.Eventually(t, 30*time.Second, "it is ready", func() error { return f.checkReady(2) })
	w.awaitAnswer(t)
	w.assertOnly(t, "a node that was away", currentBankAddress)

	harness.Eventually(t, 30*time.Second, "its journal has what it serves", func() error { return f.checkJournalled(2) })
	for i := range f.Nodes {
		f.Nodes[i].Kill()
	}
	w = f.watchBank(2)
	f.Start(2)
	w.awaitAnswer(t)
	w.assertOnly(t, "a node that is alone", currentBankAddress)
}

// A partitioned node keeps serving its last state. After the partition it moves to the current state, skipping those in
// between.
func TestFaultNodeIsCutOff(t *testing.T) {
	f := newFaultCluster(t, 3)
	f.setBankAddress(0, firstBankAddress)
	w := f.watchBank(2)
	w.awaitAnswer(t)
	f.setLink(2, false)
	f.setBankAddress(0, secondBankAddress)
	f.writeMany(manyChanges, 0, 1)
	f.setBankAddress(0, currentBankAddress)
	time.Sleep(6 * time.Second) // until it notices that it has no leader
	f.setLink(2, true)

	harness.Eventually(t, 30*time.Second, "it has the news", func() error {
		if _, ok := w.answers()[currentBankAddress]; !ok {
			return errors.New("not yet")
		}
		return nil
	})

	w.stop()
	if list := w.answers(); len(list) != 2 {
		t.Errorf("it answered %v; that it is at %s was over when it came back", list, secondBankAddress)
	}
}

// Nodes restart one after another, without pause, while changes arrive. Clients always find one that answers.
func TestFaultRollingRestart(t *testing.T) {
	f := newFaultCluster(t, 3)
	f.setBankAddress(0, currentBankAddress)
	var watchers []*bankWatcher
	for i := range f.Nodes {
		watchers = append(watchers, f.watchBank(i))
		watchers[i].awaitAnswer(t)
	}

	done := make(chan struct{})
	go func() {
		defer close(done)
		for k := range 300 { // some fail while there is no leader
			_ = f.CallAPI(k%3, http.MethodPut, fmt.Sprintf("/zones/example.com/rrsets/w%d.example.com/TXT", k), "application/json", []byte(`{"ttl":60,"records":["\"1\""]}`), nil)
		}
	}()

	for range 2 {
		for i, p := range f.Nodes {
			_ = p.Cmd.Process.Signal(syscall.SIGTERM)
			<-p.Exited
			f.Start(i)
			harness.Eventually(t, 30*time.Second, "it is ready", func() error { return f.checkReady(i) })
		}
	}

	<-done
	for i, w := range watchers {
		w.assertOnly(t, f.Nodes[i].Name, currentBankAddress)
		t.Logf("%s: the longest silence was %v", f.Nodes[i].Name, w.longestGap.Round(time.Millisecond))
	}
}

// Every write reports an unreachable node at once, and none waits for it.
func TestFaultMachineIsOff(t *testing.T) {
	f := newFaultCluster(t, 3)
	f.setLink(2, false)
	defer f.setLink(2, true)

	var result struct {
		Nodes []struct{ Node, Error string }
	}
	write := func() string {
		f.Must(f.CallAPI(0, http.MethodPut, "/zones/example.com/rrsets/x.example.com/TXT", "application/json", fmt.Appendf(nil, `{"ttl":60,"records":["\"%d\""]}`, time.Now().UnixNano()), &result))
		for _, n := range result.Nodes {
			if n.Node == "ns3" {
				return n.Error
			}
		}
		return ""
	}

	harness.Eventually(t, 30*time.Second, "a write names it without asking it", func() error {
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

	harness.LogPercentiles(t, "a write while a machine is off", took)
	began := time.Now()
	out, err := f.RunCLI(0, "drain", "endpoint/none/a", "--reason", "x", "--no-wait")
	t.Logf("a drain that is refused takes %v: %v %s", time.Since(began), err, out)
}

// The first node loses its disk while its configuration still says bootstrap: true. It must not create a second
// cluster.
func TestFaultFirstNodeLosesItsDisk(t *testing.T) {
	f := newFaultCluster(t, 3)
	f.setBankAddress(0, currentBankAddress)
	f.Nodes[0].Kill()
	f.wipeDisk(0)
	f.Start(0)
	<-f.Nodes[0].Exited
	log, err := os.ReadFile(f.Nodes[0].Log.Name())
	f.Must(err)

	if !strings.Contains(string(log), "ignoring bootstrap: true") || !strings.Contains(string(log), "cluster.join") {
		t.Errorf("it says\n%s", harness.Tail(log, 1000))
	}

	f.writeConfig(0, fmt.Sprintf("bootstrap: true, join: [%q, %q]", f.Nodes[1].ClusterAddr, f.Nodes[2].ClusterAddr))
	w := f.watchBank(0)
	f.Start(0)
	harness.Eventually(t, 60*time.Second, "it is ready", func() error { return f.checkReady(0) })
	w.awaitAnswer(t)
	w.assertOnly(t, "the node that was replaced", currentBankAddress)
	harness.Eventually(t, 60*time.Second, "it votes again", func() error { return f.CheckVoters(3) })
}

// A removed node comes back with its old disk. It learns of its removal, and never answers again.
func TestFaultRemovedNodeComesBack(t *testing.T) {
	f := newFaultCluster(t, 4)
	f.setBankAddress(0, firstBankAddress)
	f.Nodes[3].Kill()

	harness.Eventually(t, 30*time.Second, "it can be removed", func() error {
		out, err := f.RunCLI(0, "cluster", "remove", "ns4", "--yes")
		if err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})

	f.setBankAddress(0, currentBankAddress)
	w := f.watchBank(3)
	for _, when := range []string{"when it comes back", "after another start, with nobody to tell it"} {
		f.Start(3)
		harness.Eventually(t, 30*time.Second, when+" it says what it is", func() error {
			if err := f.checkReady(3); err == nil || !strings.Contains(err.Error(), "was removed from its cluster") {
				return fmt.Errorf("it says %v", err)
			}
			return nil
		})

		f.Nodes[3].Kill()
		for _, p := range f.Nodes[:3] {
			p.Kill()
		}
	}

	w.stop()
	if list := w.answers(); len(list) > 0 {
		t.Errorf("it answered %v", list)
	}

	for i := range f.Nodes[:3] {
		f.Start(i)
	}

	f.wipeDisk(3)
	w = f.watchBank(3)
	f.Start(3)
	harness.Eventually(t, 60*time.Second, "with an empty disk it joins again", func() error { return f.checkReady(3) })
	w.awaitAnswer(t)
	w.assertOnly(t, "it", currentBankAddress)
}
