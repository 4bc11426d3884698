package main

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// backupPage is the page in docs/ whose commands TestE2EBackup runs.
const backupPage = "backup.md"

// runDocSection runs the commands under a heading of a page. It fails the test if there are none.
func (c *cluster) runDocSection(page, heading, dir string) {
	c.t.Helper()
	text := docFiles(c.t)[filepath.Join(root, "docs", page)]
	_, text, _ = strings.Cut(text, "\n## "+heading+"\n")
	text, _, _ = strings.Cut(text, "\n## ")
	commands := docCommands(page, text)
	if len(commands) == 0 {
		c.t.Fatalf("%s has no commands under %q", page, heading)
	}
	for _, d := range commands {
		if err := d.run(c, dir); err != nil {
			c.t.Errorf("%s, %s: $ %s\n%v", page, heading, d.command, err)
		}
	}
}

// TestE2EBackup runs the commands of docs/backup.md while each node gets 200 queries a second, none of which may fail.
// Then two of three nodes die, and the survivor's backup is restored into a new cluster.
func TestE2EBackup(t *testing.T) {
	t.Parallel()
	c, dir := newCluster(t), t.TempDir()
	c.startAndConfigure(fastMonitor, 5)
	stop := c.startLoad(0, 1, 2)
	c.runDocSection(backupPage, "Take one", dir)
	was := c.dumpZone(0)
	c.must(c.callAPI(1, http.MethodPut, "/zones/"+c.zone+"/rrsets/wrong.example.com/A", "application/json", []byte(`{"ttl":5,"records":["192.0.2.99"]}`), nil))
	c.must(c.callAPI(1, http.MethodPut, "/config?merge=true", "application/yaml", []byte(c.defaultConfig(fastMonitor, 77)), nil))
	c.must(c.callAPI(2, http.MethodPost, "/controls", "application/json", []byte(`{"target":"region/us-east","action":"drain","reason":"a cooling unit"}`), nil))
	c.runDocSection(backupPage, "Go back at 3 a.m.", dir)
	for i := range c.nodes {
		eventually(t, 10*time.Second, "every node has what was", func() error {
			var s struct{ TTL any }
			if err := c.callAPI(i, http.MethodGet, "/services/www.example.com", "", nil, &s); err != nil {
				return err
			}
			if now := c.dumpZone(i); now != was || fmt.Sprint(s.TTL) != "5" {
				return fmt.Errorf("node %d has a TTL of %v, and the zone\n%s", i, s.TTL, now)
			}
			return nil
		})
	}
	if got, err := c.queryWWW(0, c.regions[0].clientSubnet); err != nil || len(got) != 1 || got[0] == c.regions[0].host() {
		t.Errorf("the restore has lifted a drain: %v, %v", got, err)
	}
	assertNoFailedQueries(t, stop())

	if out, err := c.runCLI(0, "undrain", "region/us-east"); err != nil {
		t.Fatal(out)
	}
	stop = c.startLoad(0)
	c.nodes[1].kill()
	c.nodes[2].kill()
	eventually(t, 30*time.Second, "no leader", func() error {
		if st, err := c.status(0); err != nil || st.Leader != "" {
			return fmt.Errorf("%q leads, %v", st.Leader, err)
		}
		return nil
	})
	c.runDocSection(backupPage, "Take one", dir)
	assertNoFailedQueries(t, stop())
	c.killAll()

	n := newCluster(t)
	n.enableScheduledBackups(0, dir)
	n.start(0)
	eventually(t, 30*time.Second, "a new cluster", func() error { return n.checkVoters(1) })
	n.runDocSection(backupPage, "When every node is lost", dir)
	n.start(1)
	n.start(2)
	eventually(t, 60*time.Second, "every node of the new cluster answers", func() error {
		for i := range n.nodes {
			got, err := n.queryWWW(i, c.regions[1].clientSubnet)
			if err == nil && (len(got) != 1 || got[0] != c.regions[1].host()) {
				err = errors.New(strings.Join(got, " "))
			}
			if err != nil {
				return fmt.Errorf("node %d: %w", i, err)
			}
		}
		return nil
	})
	eventually(t, 30*time.Second, "a backup by schedule", func() error {
		files, err := filepath.Glob(filepath.Join(dir, "nightly", n.nodes[0].name+"-*.backup"))
		if err != nil || len(files) != 1 {
			return fmt.Errorf("there are %v, %w", files, err)
		}
		out, err := n.runCLI(0, "restore", files[0], "--passphrase-file", filepath.Join(dir, "passphrase"), "--dry-run")
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return nil
	})
}

// enableScheduledBackups adds the page's backup setting to node i's configuration, with its paths moved into dir.
func (c *cluster) enableScheduledBackups(i int, dir string) {
	c.t.Helper()
	var line string
	for l := range strings.Lines(docFiles(c.t)[filepath.Join(root, "docs", backupPage)]) {
		if strings.HasPrefix(l, "backup: ") {
			line = strings.NewReplacer("/var/backups/meridian", filepath.Join(dir, "nightly"), "/etc/meridian/passphrase", filepath.Join(dir, "passphrase")).Replace(l)
		}
	}
	f, err := os.OpenFile(c.nodes[i].configFile, os.O_APPEND|os.O_WRONLY, 0)
	c.must(err)
	_, err = f.WriteString(line)
	c.must(errors.Join(err, f.Close()))
	if !strings.Contains(line, dir) {
		c.t.Fatalf("%s shows no backups by schedule", backupPage)
	}
}

// dumpZone returns node i's RRsets of the test zone as text.
func (c *cluster) dumpZone(i int) string {
	c.t.Helper()
	var z struct{ Rrsets []any }
	c.must(c.callAPI(i, http.MethodGet, "/zones/"+c.zone, "", nil, &z))
	return strings.ReplaceAll(fmt.Sprint(z.Rrsets), "] ", "]\n")
}
