package faults

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// upgradeCommands returns the upgrade commands in docs/operate/upgrade.md: for a node that can reload, for one that must
// restart, and for the cluster at the end.
func upgradeCommands(t *testing.T) (reload, restart, finish []string) {
	t.Helper()
	page := harness.ReadRepoFile(t, "docs/operate/upgrade.md")
	_, section, _ := strings.Cut(page, "\n## Upgrade each node\n")
	var fences [][]string
	for _, m := range regexp.MustCompile("(?ms)^```\n(.*?)^```").FindAllStringSubmatch(section, -1) {
		fences = append(fences, strings.Split(strings.TrimSpace(m[1]), "\n"))
	}

	if len(fences) != 3 {
		t.Fatalf("the page has %d fences for an upgrade", len(fences))
	}
	return fences[0], fences[1], fences[2]
}

// prepareMachine gives node i its own /usr/local/bin with program in it, its own /etc, and a checkout with the binary
// under test.
func (f *faultCluster) prepareMachine(i int, program string) {
	f.T.Helper()
	p := f.Nodes[i]
	p.WorkDir = filepath.Join(f.Dir, p.Name+".machine")
	for _, dir := range []string{"usr/local/bin", "etc/systemd/system", "bin", "deploy/systemd"} {
		f.Must(os.MkdirAll(filepath.Join(p.WorkDir, dir), 0o755))
	}

	built, err := harness.Binary()
	f.Must(err)
	unit, err := filepath.Abs(filepath.Join(harness.Root, "deploy/systemd/meridian.service"))
	f.Must(err)
	f.Must(os.Symlink(built, filepath.Join(p.WorkDir, "bin/meridian")))
	f.Must(os.Symlink(unit, filepath.Join(p.WorkDir, "deploy/systemd/meridian.service")))
	f.install(i, program)
}

// runFromMachines prepares the machines of the running nodes, and restarts each from its own copy of program. A reload
// starts whatever is installed there.
func (f *faultCluster) runFromMachines(program string) {
	f.T.Helper()
	for i := range f.Nodes {
		f.prepareMachine(i, program)
		f.runDocumented(i, []string{"systemctl restart meridian"})
		harness.Eventually(f.T, 60*time.Second, "the node is ready, and has a leader", func() error {
			return errors.Join(f.checkReady(i), f.CheckVoters(len(f.Nodes)))
		})
	}
}

// install copies program to the path that node i starts from.
func (f *faultCluster) install(i int, program string) {
	f.T.Helper()
	p := f.Nodes[i]
	p.Binary = filepath.Join(p.WorkDir, "usr/local/bin/meridian")
	in, err := os.Open(program)
	f.Must(err)
	defer in.Close()

	f.Must(errors.Join(os.RemoveAll(p.Binary)))
	out, err := os.OpenFile(p.Binary, os.O_CREATE|os.O_WRONLY, 0o755)
	f.Must(err)
	_, err = io.Copy(out, in)
	f.Must(errors.Join(err, out.Close()))
}

// stop shuts node i down, and waits until it has exited.
func (f *faultCluster) stop(i int) {
	f.T.Helper()
	f.Must(f.Nodes[i].Cmd.Process.Signal(syscall.SIGTERM))
	<-f.Nodes[i].Exited
}

// runDocumented runs commands from the documentation on node i's machine. It changes only the paths and the API
// address, and emulates systemctl.
func (f *faultCluster) runDocumented(i int, commands []string) {
	f.T.Helper()
	p := f.Nodes[i]
	for _, line := range commands {
		switch line {
		case "systemctl daemon-reload":
		case "systemctl restart meridian":
			f.stop(i)
			f.Start(i)
		case "systemctl reload meridian":
			f.Must(p.Cmd.Process.Signal(syscall.SIGUSR2))
			f.adoptSuccessor(i)
		default:
			cmd := p.NS.Command("sh", "-c", strings.NewReplacer(" /usr/", " usr/", " /etc/", " etc/", "http://127.0.0.1:8080", "http://"+p.APIAddr).Replace(line))
			cmd.Dir = p.WorkDir
			cmd.Env = append(os.Environ(), "PATH="+filepath.Join(p.WorkDir, "usr/local/bin")+":"+os.Getenv("PATH"), "MERIDIAN_ADDR=http://"+p.APIAddr, "MERIDIAN_TOKEN="+harness.AdminToken)
			out, err := cmd.CombinedOutput()
			if err != nil {
				f.T.Fatalf("%s: running %s: %v\n%s", p.Name, line, err, out)
			}
			f.T.Logf("%s: %s\n%s", p.Name, line, out)
		}
	}
}

// A cluster of the previous release is upgraded as documented, while every node gets 200 queries a second. The reloads
// lose no query, a restart loses none at the other nodes, and a node can be downgraded until the last step. Each step
// is followed by accepted and rejected writes, which must leave equal state hashes and an audit log that verifies.
func TestFaultRollingUpgrade(t *testing.T) {
	old := previousBinary(t)
	reload, restart, finish := upgradeCommands(t)
	f := newFaultCluster(t, 3, old)
	f.runFromMachines(old)
	others := func(i int) []int { return []int{(i + 1) % 3, (i + 2) % 3} }
	awaitConverged := func(i int) {
		t.Helper()
		harness.Eventually(t, 60*time.Second, "all vote, and have the same state", func() error {
			if err := errors.Join(f.checkReady(i), f.CheckVoters(3)); err != nil {
				return err
			}
			return f.checkSameState(i)
		})
	}
	var heads []string
	traffic := func() {
		t.Helper()
		f.writeMany(48, 0, 1, 2)
		f.sendInvalidChanges()
		heads = append(heads, f.auditHead(0))
	}
	traffic()
	step := func(what string, i int, do func()) {
		t.Helper()
		its, rest := f.startClientLoad(i), f.startClientLoad(others(i)...)
		do()
		awaitConverged(i)
		traffic()
		awaitConverged(i)
		harness.AssertNoFailedQueries(t, rest())

		if a := its()[i]; a.Empty+a.Failed > 0 || a.Total == a.Lost {
			t.Errorf("%s, %s: of %d questions %d were answered empty, and %d with an error", a.Node, what, a.Total, a.Empty, a.Failed)
		} else {
			t.Logf("%s, %s: %d of %d queries were lost there", a.Node, what, a.Lost, a.Total)
		}
	}

	all := f.startClientLoad(0, 1, 2)
	for i := range f.Nodes {
		f.runDocumented(i, reload)
		awaitConverged(i)
		traffic()
		awaitConverged(i)
	}
	harness.AssertNoFailedQueries(t, all())

	step("gone back", 1, func() {
		f.install(1, old)
		f.runDocumented(1, []string{"systemctl restart meridian"})
	})
	if feature.Previous < feature.Latest {
		if out, err := f.RunCLI(0, "cluster", "upgrade", "--yes"); err == nil || !strings.Contains(out, f.Nodes[1].Name) {
			t.Errorf("an upgrade with an earlier version in the cluster: %v\n%s", err, out)
		}
	}
	step("upgraded again", 1, func() { f.runDocumented(1, restart) })

	all = f.startClientLoad(0, 1, 2)
	harness.Eventually(t, 60*time.Second, "every node has recorded its version", func() error { return f.checkRecordedLevels(0) })
	f.runDocumented(0, []string{finish[0] + " --yes"})
	awaitConverged(0)
	traffic()
	awaitConverged(0)
	f.runDocumented(2, []string{"systemctl reload meridian"}) // replays both levels
	awaitConverged(2)
	harness.AssertNoFailedQueries(t, all())
	for i := range f.Nodes {
		for _, head := range heads {
			f.auditHead(i, "--head", head)
		}
	}
	if out, err := f.RunCLI(2, "cluster", "status"); err != nil || strings.Contains(out, "meridian cluster upgrade") {
		t.Errorf("after the upgrade: %v\n%s", err, out)
	}

	f.rekeyWithoutLoss()
}

// rekeyWithoutLoss replaces the keys of an upgraded cluster of three nodes, which must lose no query.
func (f *faultCluster) rekeyWithoutLoss() {
	t := f.T
	t.Chdir(f.Dir) // for the backup
	all := f.startClientLoad(0, 1, 2)
	notBegun := regexp.MustCompile("has no leader|voter is silent|Nothing was changed")
	harness.Eventually(t, time.Minute, "a rekey begins", func() error {
		out, err := f.RunCLI(0, "cluster", "rekey", "--yes")
		if err != nil && notBegun.MatchString(out) {
			return errors.New(out)
		}

		if err != nil || strings.Contains(out, "missed the rekey") {
			t.Errorf("a rekey after the upgrade: %v\n%s", err, out)
		}
		return nil
	})
	harness.AssertNoFailedQueries(t, all())
}

// checkRecordedLevels returns nil if node i knows that every member supports this version's feature level.
func (f *faultCluster) checkRecordedLevels(i int) error {
	var st policy.ClusterStatus
	if err := f.CallAPI(i, http.MethodGet, "/cluster", "", nil, &st); err != nil {
		return err
	}

	for _, m := range st.Members {
		if m.Feature != feature.Latest {
			return fmt.Errorf("%s has the level %d", m.Node, m.Feature)
		}
	}
	return nil
}

// sendInvalidChanges sends every node changes that regexp, cron and Meridian itself reject when the log is applied.
func (f *faultCluster) sendInvalidChanges() {
	f.T.Helper()
	for i := range f.Nodes {
		for path, body := range map[string]string{
			"/monitors/bad":    `{"name":"bad","http":{"body":{"matches":"("}}}`,
			"/drill-plans/bad": `{"name":"bad","evacuate":["region/eu"],"schedule":{"cron":"0 25 * * 2"}}`,
			"/monitors/port":   `{"name":"port","tcp":{"port":70000}}`,
		} {
			err := f.CallAPI(i, http.MethodPut, path, "application/json", []byte(body), nil)
			if refusal, ok := errors.AsType[*harness.HTTPError](err); !ok || refusal.Status != http.StatusUnprocessableEntity {
				f.T.Fatalf("%s: PUT %s: %v", f.Nodes[i].Name, path, err)
			}
		}
	}
}

// auditHead verifies a node's audit log and returns its head.
func (f *faultCluster) auditHead(i int, flags ...string) string {
	f.T.Helper()
	out, err := f.RunCLI(i, append([]string{"audit", "verify"}, flags...)...)
	head := regexp.MustCompile(`\d+:[0-9a-f]{64}`).FindString(out)
	if err != nil || head == "" {
		f.T.Fatalf("%s: audit verify %q: %v\n%s", f.Nodes[i].Name, flags, err, out)
	}
	return head
}

// checkSameState returns nil if node i sees the same state hash on all members.
func (f *faultCluster) checkSameState(i int) error {
	st, err := f.Status(i)
	if err != nil {
		return err
	}

	for _, m := range st.Members {
		if m.Hash == "" || m.Hash != st.Members[0].Hash {
			return fmt.Errorf("states differ: %+v", st.Members)
		}
	}
	return nil
}
