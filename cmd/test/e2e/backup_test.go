package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// backupPage is the page in docs/ whose commands TestE2EBackup runs.
const backupPage = "operate/backup.md"

// docSection returns the commands under a heading of a page. It fails the test if there are none.
func docSection(c *harness.Cluster, page, heading string) []harness.DocCommand {
	c.T.Helper()
	text := harness.DocFiles(c.T)[filepath.Join(harness.Root, "docs", page)]
	_, text, _ = strings.Cut(text, "\n## "+heading+"\n")
	text, _, _ = strings.Cut(text, "\n## ")

	commands := harness.DocCommands(page, text)
	if len(commands) == 0 {
		c.T.Fatalf("%s has no commands under %q", page, heading)
	}
	return commands
}

// runDocSection runs the commands under a heading of a page.
func runDocSection(c *harness.Cluster, page, heading, dir string) {
	c.T.Helper()
	for _, d := range docSection(c, page, heading) {
		if err := d.Run(c, dir); err != nil {
			c.T.Errorf("%s, %s: the documented command failed:\n$ %s\n%v", page, heading, d.Command, err)
		}
	}
}

// TestE2EBackup runs the commands of docs/operate/backup.md while each node gets 200 queries a second, none of which may fail.
// Then two of three nodes die, and the survivor's backup is restored into a new cluster.
func TestE2EBackup(t *testing.T) {
	tier.Gate(t)
	t.Parallel()
	c, dir := harness.NewCluster(t), t.TempDir()
	c.StartAndConfigure(harness.FastMonitor, 5)
	stop := c.StartLoad(0, 1, 2)
	runDocSection(c, backupPage, "Take one", dir)
	was := dumpZone(c, 0)
	c.Must(c.CallAPI(1, http.MethodPut, "/zones/"+c.Zone+"/rrsets/wrong.example.com/A", "application/json", []byte(`{"ttl":5,"records":["192.0.2.99"]}`), nil))
	c.Must(c.CallAPI(1, http.MethodPut, "/config?merge=true", "application/yaml", []byte(c.DefaultConfig(harness.FastMonitor, 77)), nil))
	c.Must(c.CallAPI(2, http.MethodPost, "/controls", "application/json", []byte(`{"target":"region/us-east","action":"drain","reason":"a cooling unit"}`), nil))
	runDocSection(c, backupPage, "Go back at 3 a.m.", dir)
	for i := range c.Nodes {
		harness.Eventually(t, 10*time.Second, "every node has what was", func() error {
			var s struct{ TTL any }
			if err := c.CallAPI(i, http.MethodGet, "/services/www.example.com", "", nil, &s); err != nil {
				return err
			}
			if now := dumpZone(c, i); now != was || fmt.Sprint(s.TTL) != "5" {
				return fmt.Errorf("node %d has a TTL of %v, and the zone\n%s", i, s.TTL, now)
			}
			return nil
		})
	}
	if got, err := c.QueryWWW(0, c.Regions[0].ClientSubnet); err != nil || len(got) != 1 || got[0] == c.Regions[0].Host() {
		t.Errorf("the restore has lifted a drain: %v, %v", got, err)
	}
	harness.AssertNoFailedQueries(t, stop())

	if out, err := c.RunCLI(0, "undrain", "region/us-east"); err != nil {
		t.Fatalf("meridian undrain after the restore: %v\n%s", err, out)
	}
	stop = c.StartLoad(0)
	c.Nodes[1].Kill()
	c.Nodes[2].Kill()
	harness.Eventually(t, 30*time.Second, "no leader", func() error {
		if st, err := c.Status(0); err != nil || st.Leader != "" {
			return fmt.Errorf("%q leads, %v", st.Leader, err)
		}
		return nil
	})
	runDocSection(c, backupPage, "Keep the passphrase", dir)
	runDocSection(c, backupPage, "Take one", dir)
	harness.AssertNoFailedQueries(t, stop())
	c.KillAll()

	n := harness.NewCluster(t)
	enableScheduledBackups(n, 0, dir)
	n.Start(0)
	harness.Eventually(t, 30*time.Second, "a new cluster", func() error { return n.CheckVoters(1) })
	runDocSection(n, backupPage, "When every node is lost", dir)
	checkPassphraseIsKept(n, dir)
	n.Start(1)
	n.Start(2)
	harness.Eventually(t, 60*time.Second, "every node of the new cluster answers", func() error {
		for i := range n.Nodes {
			got, err := n.QueryWWW(i, c.Regions[1].ClientSubnet)
			if err == nil && (len(got) != 1 || got[0] != c.Regions[1].Host()) {
				err = errors.New(strings.Join(got, " "))
			}
			if err != nil {
				return fmt.Errorf("node %d: %w", i, err)
			}
		}
		return nil
	})
	harness.Eventually(t, 30*time.Second, "a backup by schedule", func() error {
		files, err := filepath.Glob(filepath.Join(dir, "nightly", n.Nodes[0].Name+"-*.backup"))
		if err != nil || len(files) == 0 {
			return fmt.Errorf("there are %v, %w", files, err)
		}

		// One from before the restore is empty, and would be refused as a mass deletion.
		out, err := n.RunCLI(0, "restore", files[len(files)-1], "--dry-run")
		if err != nil || strings.Contains(out, "- service/") {
			return fmt.Errorf("meridian restore --dry-run of the newest: %v\n%s", err, out)
		}
		return nil
	})
}

// checkPassphraseIsKept checks that the page's command for saving a passphrase spares the one that is already in dir.
func checkPassphraseIsKept(c *harness.Cluster, dir string) {
	c.T.Helper()
	file := filepath.Join(dir, "passphrase")
	before, err := os.ReadFile(file)
	c.Must(err)

	_ = docSection(c, backupPage, "Keep the passphrase")[0].Run(c, dir) // it may fail, or choose another name
	if after, err := os.ReadFile(file); err != nil || string(after) != string(before) {
		c.T.Errorf("the documented command has replaced the lost cluster's passphrase (%v)", err)
	}
}

// enableScheduledBackups adds the page's backup setting to node i's configuration, with its directory moved into dir.
func enableScheduledBackups(c *harness.Cluster, i int, dir string) {
	c.T.Helper()
	var line string
	for l := range strings.Lines(harness.DocFiles(c.T)[filepath.Join(harness.Root, "docs", backupPage)]) {
		if strings.HasPrefix(l, "backup: ") {
			line = strings.Replace(l, "/var/lib/meridian/backups", filepath.Join(dir, "nightly"), 1)
		}
	}

	f, err := os.OpenFile(c.Nodes[i].ConfigFile, os.O_APPEND|os.O_WRONLY, 0)
	c.Must(err)
	_, err = f.WriteString(line)
	c.Must(errors.Join(err, f.Close()))
	if !strings.Contains(line, dir) {
		c.T.Fatalf("%s shows no backups by schedule", backupPage)
	}
}

// dumpZone returns node i's RRsets of the test zone as text.
func dumpZone(c *harness.Cluster, i int) string {
	c.T.Helper()
	var z struct{ Rrsets []any }
	c.Must(c.CallAPI(i, http.MethodGet, "/zones/"+c.Zone, "", nil, &z))
	return strings.ReplaceAll(fmt.Sprint(z.Rrsets), "] ", "]\n")
}
