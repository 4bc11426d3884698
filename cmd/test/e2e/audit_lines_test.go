package e2e

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/web/api"
)

// jsonLine is a line of a node's log, or of an audit export.
type jsonLine struct {
	Event, Hash, Prev, Reason, Level, Msg string
	Seq                                   int
}

// readJSONLines returns the complete lines of a file that have an event. Every line must be JSON.
func readJSONLines(c *harness.Cluster, file, event string) (list []jsonLine) {
	text, err := os.ReadFile(file)
	c.Must(err)

	for raw := range bytes.Lines(text[:bytes.LastIndexByte(text, '\n')+1]) {
		var line jsonLine
		if err := json.Unmarshal(raw, &line); err != nil {
			c.T.Fatalf("%s has the line %q: %v", file, raw, err)
		}
		if line.Event == event {
			list = append(list, line)
		}
	}
	return list
}

// addSettings appends to the configuration file of a node.
func addSettings(c *harness.Cluster, i int, settings string) {
	text, err := os.ReadFile(c.Nodes[i].ConfigFile)
	c.Must(err)
	c.Must(os.WriteFile(c.Nodes[i].ConfigFile, append(text, settings...), 0o600))
}

func TestAuditLogFromJSONOutput(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t)
	for i := range c.Nodes {
		addSettings(c, i, "logFormat: json\n")
	}
	c.StartAndConfigure(harness.FastMonitor, 1)

	call := func(i int, method, path, body string, into any) error {
		return whenAvailable(func() error { return c.CallAPI(i, method, path, "application/json", []byte(body), into) })
	}
	await := func(i int, event, reason string) {
		harness.Eventually(t, time.Minute, event+" "+reason, func() error {
			if !slices.ContainsFunc(readJSONLines(c, c.Nodes[i].Log.Name(), event), func(l jsonLine) bool { return l.Reason == reason }) {
				return fmt.Errorf("node %d has not logged it", i)
			}
			return nil
		})
	}
	write := func(i int, name, reason string) {
		harness.Eventually(t, time.Minute, "a write", func() error {
			return call(i, "PUT", "/switches/"+name, fmt.Sprintf(`{"on":true,"reason":%q}`, reason), nil)
		})
	}

	const password, secret = "canary-password", "canary-secret"
	token := mustCreateToken(c, "admin")
	c.Must(call(0, "PUT", "/secrets/db", `{"value":"`+secret+`"}`, nil))
	if err := call(0, "POST", "/users", `{"name":"anna","role":"admin","password":"`+password+`"}`, nil); !hasStatus(err, http.StatusConflict) {
		c.Must(err) // a conflict means that an earlier attempt took effect
	}
	write(0, "careless", token+" "+secret+" "+harness.AdminToken)

	harness.Eventually(t, time.Minute, "node 1 has the user", func() error {
		var users api.UserList
		if err := call(1, "GET", "/users", "", &users); err != nil || len(users.Items) == 0 {
			return fmt.Errorf("no users; error %v", err)
		}
		return nil
	})

	c.Must(call(1, "POST", "/session", `{"user":"anna","password":"`+password+`"}`, nil))
	await(1, "login", "")
	_ = call(1, "POST", "/session", `{"user":"`+password+`","password":"anna"}`, nil)
	await(1, "refusal", "")

	leader := c.Leader()
	c.Regions[2].Fail(t)
	await(leader, "server-left", "")
	c.Nodes[leader].Kill()
	write((leader+1)%3, "elected", "after the election")
	c.Start(leader)
	write(leader, "restarted", "after the restart")

	export := filepath.Join(c.Dir, "audit.jsonl")
	await(0, "audit", "after the restart")
	if out, err := c.RunCLI(0, "audit", "export", export); err != nil {
		t.Fatalf("audit export: %v: %s", err, out)
	}

	want := readJSONLines(c, export, "")
	if len(want) < 8 {
		t.Fatalf("the export has %d entries, want one for each write", len(want))
	}

	for i, node := range c.Nodes {
		var got []jsonLine
		harness.Eventually(t, time.Minute, "every entry", func() error {
			got = readJSONLines(c, node.Log.Name(), "audit")
			if i == leader {
				got = slices.Compact(got) // a kill between a line and its cursor repeats that line
			}

			if len(got) < len(want) {
				return fmt.Errorf("node %d has logged %d of %d", i, len(got), len(want))
			}
			return nil
		})

		for k, line := range got {
			if line.Seq != k+1 || (k < len(want) && (line.Hash != want[k].Hash || line.Prev != want[k].Prev)) {
				t.Fatalf("audit line %d of node %d is %+v, but the export has %+v", k+1, i, line, want)
			}
		}

		await(i, "audit", "after the election")
		text, err := os.ReadFile(node.Log.Name())
		c.Must(err)
		for _, canary := range []string{password, secret, token, harness.AdminToken, "argon2"} {
			if bytes.Contains(text, []byte(canary)) {
				t.Errorf("the log of node %d has %q", i, canary)
			}
		}
	}
}

func TestStartupErrorIsJSON(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t)
	addSettings(c, 0, "logFormat: json\nmistake: true\n")
	c.Start(0)
	<-c.Nodes[0].Exited

	lines := readJSONLines(c, c.Nodes[0].Log.Name(), "")
	if len(lines) != 1 || lines[0].Level != "ERROR" || !strings.Contains(lines[0].Msg, "mistake") {
		t.Errorf("the log is %+v, want one error that names the key", lines)
	}
}
