package faults

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
)

// skippedCommit is release 0.7.0, which is too old to run beside this version.
const skippedCommit = "f28da286"

// A cluster of a release before the previous one goes on answering while this version refuses to take over a node by a
// reload or a restart, or to join. With all nodes stopped, the upgrade succeeds. A voter that returns on the old version
// is rejected, and keeps nobody from starting. Once that is upgraded too, the level rises.
func TestFaultVersionIsSkipped(t *testing.T) {
	old := releaseBinary(t, skippedCommit)
	current, err := harness.Binary()
	if err != nil {
		t.Fatal(err)
	}

	f := newFaultCluster(t, 3, old)
	f.runFromMachines(old)
	f.setBankAddress(0, "192.0.2.1")

	all := f.startClientLoad(0, 1, 2)
	f.install(1, current)
	from := f.logSize(1)
	f.Must(f.Nodes[1].Cmd.Process.Signal(syscall.SIGUSR2))
	f.awaitRefusal(1, from, "ns1", "ns2", "ns3")

	joiner := f.addMachine(fmt.Sprintf("join: [%q]", f.Nodes[0].ClusterAddr))
	f.Start(joiner)
	f.awaitRefusal(joiner, 0, "ns1", "ns2", "ns3")
	f.stop(joiner)
	f.Nodes = f.Nodes[:joiner]
	if st := f.status(0); len(st.Members) != 3 {
		t.Errorf("after a refused join, the members are %+v", st.Members)
	}
	f.setBankAddress(1, "192.0.2.2")
	harness.AssertNoFailedQueries(t, all())

	rest := f.startClientLoad(0, 2)
	f.stop(1)
	before := f.hashFiles(1)
	f.startRefused(1, "ns1", "ns3")
	if after := f.hashFiles(1); !maps.Equal(after, before) {
		t.Errorf("the refused start changed the data directory from\n%v\nto\n%v", before, after)
	}
	harness.AssertNoFailedQueries(t, rest())

	f.stop(0)
	f.stop(2)
	f.install(0, current)
	for i := range 2 {
		f.Start(i)
	}
	f.awaitBank("192.0.2.2", 0, 1)
	harness.Eventually(t, time.Minute, "the upgraded nodes have a leader", func() error { return f.CheckVoters(3) })

	f.Start(2)
	f.awaitOldVoterAlarm(true)
	f.runDocumented(1, []string{"systemctl restart meridian"})
	harness.Eventually(t, time.Minute, "a node restarts beside the old one", func() error {
		return errors.Join(f.checkReady(1), f.CheckVoters(3))
	})
	f.setBankAddress(0, "192.0.2.3")
	f.awaitBank("192.0.2.3", 0, 1)
	f.awaitBank("192.0.2.2", 2)
	if level := f.status(0).Feature.Level; level >= feature.Previous {
		t.Errorf("the level has risen to %d beside an old voter", level)
	}

	f.install(2, current)
	f.runDocumented(2, []string{"systemctl restart meridian"})
	f.awaitBank("192.0.2.3", 2)
	harness.Eventually(t, time.Minute, "the level rises, and the members record their keys", func() error {
		if level := f.status(0).Feature.Level; level != feature.Previous {
			return fmt.Errorf("the level is %d", level)
		}
		if out, err := f.RunCLI(0, "cluster", "rekey", "--dry-run"); err != nil { // it fails for a member without a key
			return errors.New(out)
		}
		return f.checkSameState(0)
	})
	f.awaitOldVoterAlarm(false)
	f.auditHead(2)
	f.rekeyWithoutLoss()
}

// status returns the cluster's status from node i.
func (f *faultCluster) status(i int) (st policy.ClusterStatus) {
	f.T.Helper()
	f.Must(f.CallAPI(i, http.MethodGet, "/cluster", "", nil, &st))
	return st
}

// startRefused starts node i, which must fail because of the given voters.
func (f *faultCluster) startRefused(i int, voters ...string) {
	f.T.Helper()
	p, from := f.Nodes[i], f.logSize(i)
	f.Start(i)
	f.awaitRefusal(i, from, voters...)
	<-p.Exited
	if code := p.Cmd.ProcessState.ExitCode(); code != 1 {
		f.T.Errorf("%s has exited with the code %d, want 1", p.Name, code)
	}
}

// awaitRefusal waits until node i's log, after the offset from, has a line that names the voters and both ways to upgrade.
func (f *faultCluster) awaitRefusal(i int, from int64, voters ...string) {
	f.T.Helper()
	want := slices.Concat(voters, []string{"release by release", "stop all nodes"})
	harness.Eventually(f.T, time.Minute, "this version refuses to start", func() error {
		text, err := os.ReadFile(f.Nodes[i].Log.Name())
		f.Must(err)

		for line := range strings.Lines(string(text[from:])) {
			if !slices.ContainsFunc(want, func(word string) bool { return !strings.Contains(line, word) }) {
				f.T.Log(line)
				return nil
			}
		}
		return fmt.Errorf("no line has all of %q", want)
	})
}

// hashFiles returns the hash of each regular file in node i's data directory.
func (f *faultCluster) hashFiles(i int) map[string]string {
	f.T.Helper()
	hashes := map[string]string{}
	f.Must(filepath.WalkDir(f.Nodes[i].DataDir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}

		data, err := os.ReadFile(path)
		hashes[path] = fmt.Sprintf("%.8x", sha256.Sum256(data))
		return err
	}))
	return hashes
}

// awaitBank waits until the nodes give an address for bank.example.com.
func (f *faultCluster) awaitBank(address string, nodes ...int) {
	f.T.Helper()
	for _, i := range nodes {
		w := f.watchBank(i)
		harness.Eventually(f.T, time.Minute, f.Nodes[i].Name+" answers "+address, func() error {
			if _, ok := w.answers()[address]; !ok {
				return fmt.Errorf("it has answered %v", w.answers())
			}
			return nil
		})
		w.stop()
	}
}

// awaitOldVoterAlarm waits until the first node raises the alarm about ns3's version, or until it does not.
func (f *faultCluster) awaitOldVoterAlarm(want bool) {
	f.T.Helper()
	harness.Eventually(f.T, time.Minute, "the alarm about the old voter", func() error {
		alarms := f.status(0).Coded
		raised := slices.ContainsFunc(alarms, func(a policy.Alarm) bool {
			return alarm.VersionTooOld.Is(a) && strings.Contains(a.Text, "rejects ns3")
		})
		if raised != want {
			return fmt.Errorf("raised = %t, want %t: %+v", raised, want, alarms)
		}
		return nil
	})
}
