package faults

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// steerBankTo makes bank.example.com a service with one endpoint at address.
func (f *faultCluster) steerBankTo(address string) {
	f.T.Helper()
	f.Must(f.CallAPI(0, http.MethodPut, "/config", "application/yaml", fmt.Appendf(nil, `
regions: [{name: eu, place: {iata: FRA}}]
pools: [{name: bank, region: eu, endpoints: [{name: a, address: %s}]}]
services: [{name: bank.example.com, ttl: 3600, steer: {pool: bank}}]
`, address), nil))
}

// terminate sends SIGTERM, as a supervisor does, and waits for the node to exit.
func terminate(p *harness.Process) {
	_ = p.Cmd.Process.Signal(syscall.SIGTERM)
	<-p.Exited
}

// docTranscript returns the terminal session in a section of a page, up to the command that starts the node. The test has
// no systemd and is root already, so the command gets its node.yaml instead of sudo.
func docTranscript(t *testing.T, page, section string) string {
	t.Helper()
	_, text, found := strings.Cut(harness.DocFiles(t)[filepath.Join(harness.Root, "docs", page)], "\n"+section+"\n")
	_, text, fenced := strings.Cut(text, "\n```text\n")
	text, _, ended := strings.Cut(text, " sudo systemctl start meridian\n$ ")
	if !found || !fenced || !ended {
		t.Fatalf("%s has no commands below %q that end with starting the node", page, section)
	}
	return strings.Replace(text, "$ sudo meridian recover", "$ meridian recover --config node.yaml", 1)
}

var (
	numberPattern = regexp.MustCompile(`[0-9]+`)
	spacePattern  = regexp.MustCompile(`\s+`)
)

// maskNumbers replaces every number with 0 and every run of white space with one space.
func maskNumbers(text string) string {
	return strings.TrimSpace(spacePattern.ReplaceAllString(numberPattern.ReplaceAllString(text, "0"), " "))
}

// replayTranscript runs a transcript's only command on node i's machine, confirms its prompt, and checks that the
// output matches.
func (f *faultCluster) replayTranscript(i int, transcript string) {
	f.T.Helper()
	command, shown, _ := strings.Cut(strings.TrimPrefix(transcript, "$ "), "\n")
	file, err := harness.Binary()
	f.Must(err)
	dir := f.T.TempDir()
	f.Must(os.Symlink(file, filepath.Join(dir, "meridian")))
	f.Must(os.Symlink(f.Nodes[i].ConfigFile, filepath.Join(dir, "node.yaml")))
	cmd := f.Nodes[i].NS.Command("script", "-qec", "PATH=.:$PATH "+command, "/dev/null") // provides a terminal
	cmd.Dir, cmd.Stdin = dir, strings.NewReader("y\n")

	out, err := cmd.CombinedOutput()
	if err != nil || !strings.Contains(maskNumbers(string(out)), maskNumbers(strings.ReplaceAll(shown, "[y/N] y\n", "[y/N] \n"))) {
		f.T.Fatalf("$ %s\n%s%v; the page shows\n%s", command, out, err, shown)
	}
}

// The majority is lost for good, and one survivor is recovered as docs/operate/emergencies.md describes. Another survivor is
// partitioned, rejoins by itself later, and loses no query. No node ever denies a steered name.
func TestFaultMajorityIsLost(t *testing.T) {
	f := newFaultCluster(t, 3)
	f.steerBankTo(currentBankAddress)
	secret := "/zones/example.com/rrsets/kept.example.com/TXT"
	f.Must(f.CallAPI(0, http.MethodPut, secret, "application/json", []byte(`{"ttl":60,"records":["\"1\""]}`), nil))
	stop := f.startClientLoad(0, 1)
	var watchers []*bankWatcher
	for i := range 2 {
		watchers = append(watchers, f.watchBank(i))
		watchers[i].awaitAnswer(t)
	}
	f.Nodes[2].Kill()
	f.wipeDisk(2)
	f.Nodes[1].NS.MustRun("nft", "add table inet cut; add chain inet cut in { type filter hook input priority 0; }; add rule inet cut in tcp dport 7300 drop; add rule inet cut in tcp sport 7300 drop")
	terminate(f.Nodes[0])
	f.replayTranscript(0, docTranscript(t, "operate/emergencies.md", "## When the majority is lost"))
	began := time.Now()
	f.Start(0)
	harness.Eventually(t, 30*time.Second, "it is ready", func() error { return f.checkReady(0) })
	t.Logf("ready %v after it was started", time.Since(began).Round(time.Millisecond))
	harness.Eventually(t, 30*time.Second, "it takes writes", func() error {
		return f.CallAPI(0, http.MethodPut, secret, "application/json", []byte(`{"ttl":60,"records":["\"2\""]}`), nil)
	})
	t.Logf("writes after %v", time.Since(began).Round(time.Millisecond))

	f.Nodes[1].NS.MustRun("nft", "delete table inet cut")
	harness.Eventually(t, 60*time.Second, "the other joins by itself", func() error { return f.CheckVoters(2) })
	f.Start(2)
	harness.Eventually(t, 60*time.Second, "a new one takes the place of the one that is lost", func() error { return f.CheckVoters(3) })
	for i := range f.Nodes {
		harness.Eventually(t, 30*time.Second, "all are ready", func() error { return f.checkReady(i) })
	}
	for i, w := range watchers {
		w.assertOnly(t, f.Nodes[i].Name, currentBankAddress)
	}
	loads := stop()
	if a := loads[0]; a.Failed+a.Empty > 0 {
		t.Errorf("the recovered node denied %d queries and answered %d with nothing", a.Failed, a.Empty)
	}
	t.Logf("the recovered node lost %d of %d queries, from its stop to its start", loads[0].Lost, loads[0].Total)
	delete(loads, 0)
	harness.AssertNoFailedQueries(t, loads)
}

// All machines get new addresses at once. With the full list in each configuration file, the nodes find each other and
// lose nothing.
func TestFaultAllMachinesMove(t *testing.T) {
	f := newFaultCluster(t, 3)
	f.steerBankTo(currentBankAddress)
	f.writeMany(100, 0, 1, 2)

	was := f.Nodes
	for _, p := range was {
		terminate(p)
	}

	var ports []string
	for range was {
		ports = append(ports, f.Nodes[f.addMachine("")].ClusterAddr)
	}

	f.Nodes = f.Nodes[len(was):]
	var watchers []*bankWatcher
	for i, p := range f.Nodes {
		p.Name, p.DataDir = was[i].Name, was[i].DataDir
		f.writeConfig(i, fmt.Sprintf("join: [%s]", strings.Join(ports, ", ")))
		watchers = append(watchers, f.watchBank(i))
	}

	began := time.Now()
	for i := range f.Nodes {
		f.Start(i)
	}

	harness.Eventually(t, 60*time.Second, "all vote", func() error { return f.CheckVoters(len(was)) })
	harness.Eventually(t, 60*time.Second, "it takes writes", func() error {
		return f.CallAPI(0, http.MethodPut, "/zones/example.com/rrsets/kept.example.com/TXT", "application/json", []byte(`{"ttl":60,"records":["\"2\""]}`), nil)
	})
	t.Logf("writes after %v", time.Since(began).Round(time.Millisecond))

	for i := range f.Nodes {
		harness.Eventually(t, 60*time.Second, "all are ready", func() error { return f.checkReady(i) })
	}

	t.Logf("all are ready after %v", time.Since(began).Round(time.Millisecond))
	f.writeMany(100, 0, 1, 2)
	for i, w := range watchers {
		w.awaitAnswer(t)
		w.assertOnly(t, f.Nodes[i].Name, currentBankAddress)
	}
}
