package faults

import (
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// A cluster of the previous release admits a node of this version, is upgraded node by node, and then admits a node of
// the previous release. Both new nodes get Raft snapshots from the other version. Nodes of this version never serve an
// outdated state.
func TestFaultVersionsAreMixed(t *testing.T) {
	old := previousBinary(t)
	f := newFaultCluster(t, 3, old)
	f.forceLogCompaction()
	f.writeHistory()
	join := fmt.Sprintf("join: [%q]", f.Nodes[0].ClusterAddr)

	i := f.addMachine(join)
	w := f.watchBank(i)
	f.Start(i)
	harness.Eventually(t, 60*time.Second, "a new node of this version is ready", func() error { return f.checkReady(i) })
	w.awaitAnswer(t)
	w.assertOnly(t, "it", currentBankAddress)
	harness.Eventually(t, 30*time.Second, "it votes", func() error { return f.CheckVoters(4) })
	f.assertGotSnapshot(i)

	for n := range f.Nodes[:3] {
		p := f.Nodes[n]
		_ = p.Cmd.Process.Signal(syscall.SIGTERM)
		<-p.Exited

		// Across oceans, the cluster can need several rounds to elect a leader.
		harness.Eventually(t, 60*time.Second, "a change is made while the node is away", func() error {
			return f.CallAPI(i, http.MethodPut, fmt.Sprintf("/zones/example.com/rrsets/u%d.example.com/A", n), "application/json", []byte(`{"ttl":60,"records":["192.0.2.9"]}`), nil)
		})

		w := f.watchBank(n)
		p.Binary = ""
		f.Start(n)
		harness.Eventually(t, 30*time.Second, "an upgraded node is ready", func() error { return f.checkReady(n) })
		w.awaitAnswer(t)
		w.assertOnly(t, p.Name+", upgraded,", currentBankAddress)
	}

	k := f.addMachine(join)
	f.Nodes[k].Binary = old
	f.Start(k)
	const download = 10 * time.Minute // the snapshot may have to cross an ocean that loses packets
	harness.Eventually(t, download, "a node of the earlier version joins, and all have the same state", func() error {
		return errors.Join(f.CheckVoters(5), f.checkSameState(k))
	})
	f.assertGotSnapshot(k)
}

// forceLogCompaction writes until every member has a Raft snapshot and has dropped the first entries of its log.
func (f *faultCluster) forceLogCompaction() {
	f.T.Helper()
	f.writeMany(21_000, 0, 1, 2) // members keep 20,480 entries besides a snapshot
	defer f.shortenDistances()()

	large := strings.Repeat("x IN TXT "+strings.Repeat("y", 200)+"\n", 900)
	for n := range 400 { // 64 MiB of entries trigger a snapshot
		text := fmt.Sprintf("$ORIGIN large.example.\n$TTL 60\n@ IN SOA ns1.example.net. h.example.net. %d 3600 600 86400 60\n@ IN NS ns1.example.net.\n%s", n+1, withUniqueOwners(large))
		f.Must(f.CallAPI(n%3, http.MethodPut, "/zones/large.example", "text/dns", []byte(text), nil))
	}

	harness.Eventually(f.T, 4*time.Minute, "every member has a raft snapshot", func() error {
		for _, p := range f.Nodes {
			if len(raftSnapshots(p)) == 0 {
				return errors.New(p.Name + " has none")
			}
		}
		return nil
	})
}

// withUniqueOwners prefixes each line of a zone file, so that every record has a different owner name.
func withUniqueOwners(lines string) string {
	var b strings.Builder
	for l := range strings.Lines(lines) {
		fmt.Fprintf(&b, "r%d%s", b.Len(), l)
	}
	return b.String()
}

// raftSnapshots returns the paths of the node's Raft snapshots.
func raftSnapshots(p *harness.Process) []string {
	list, _ := filepath.Glob(filepath.Join(p.DataDir, "raft/snapshots/[0-9]*[0-9]"))
	return list
}

// assertGotSnapshot checks that a node that has just joined was sent a Raft snapshot.
func (f *faultCluster) assertGotSnapshot(i int) {
	f.T.Helper()
	if len(raftSnapshots(f.Nodes[i])) == 0 {
		f.T.Errorf("%s has joined without a raft snapshot", f.Nodes[i].Name)
	}
}
