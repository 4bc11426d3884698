package e2e

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// browserRequest calls node i's API as the web UI does, with cookies instead of a token. It returns the status, body
// and cookies of the response, or status 0 and the error text.
func browserRequest(c *harness.Cluster, i int, method, path, body string, cookies []*http.Cookie) (int, string, []*http.Cookie) {
	req, err := http.NewRequest(method, "http://"+c.Nodes[i].APIAddr+"/api/v1"+path, strings.NewReader(body))
	c.Must(err)
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Sec-Fetch-Site", "same-origin")
	for _, k := range cookies {
		req.AddCookie(k)
	}

	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return 0, err.Error(), nil
	}
	defer res.Body.Close()

	text, _ := io.ReadAll(res.Body)
	return res.StatusCode, string(text), res.Cookies()
}

// runCLIWithInput runs the CLI against node i with input on its standard input, and returns its output.
func runCLIWithInput(c *harness.Cluster, i int, input string, args ...string) (string, error) {
	file, err := harness.Binary()
	if err != nil {
		return "", err
	}
	cmd := exec.Command(file, args...)
	cmd.Env = append(os.Environ(), "MERIDIAN_ADDR=http://"+c.Nodes[i].APIAddr, "MERIDIAN_TOKEN="+harness.AdminToken)
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// TestE2EAccess checks that a session created on one node is valid on all nodes, also after a restart, and on none once
// it has ended. No file or log contains a password, cookie or token (S-19). A local operator can drain a region on a
// node without a leader, and that drain can be lifted later.
func TestE2EAccess(t *testing.T) {
	tier.Gate(t)
	t.Parallel()
	c := harness.NewCluster(t)
	c.StartAndConfigure(harness.FastMonitor, 5)
	const password = "canary horse battery"
	harness.Eventually(t, 30*time.Second, "the feature level is raised", func() error {
		text, err := runCLIWithInput(c, 1, password+"\n", "user", "add", "anna", "--role", "operator", "--scope", "region/us-east")
		if err != nil {
			return fmt.Errorf("%s", text)
		}
		return nil
	})
	status, text, cookies := browserRequest(c, 2, "POST", "/session", `{"user":"anna","password":"`+password+`"}`, nil)
	if status != 201 || len(cookies) != 1 {
		t.Fatalf("POST /session: status %d with %d cookies, want 201 with one: %s", status, len(cookies), text)
	}
	everywhere := func(what string, want int) {
		t.Helper()
		for i := range c.Nodes {
			harness.Eventually(t, 30*time.Second, what, func() error {
				if got, text, _ := browserRequest(c, i, "GET", "/session", "", cookies); got != want {
					return fmt.Errorf("node %d: %d %s", i, got, text)
				}
				return nil
			})
		}
	}
	everywhere("the session is good", 200)
	drain := func(i int, region string) (int, string) {
		status, text, _ := browserRequest(c, i, "POST", "/controls", `{"target":"region/`+region+`","action":"drain","reason":"canary","expiresIn":"1s"}`, cookies)
		return status, text
	}
	if status, text := drain(0, "eu-central"); status != 403 {
		t.Errorf("beyond her scopes: %d %s", status, text)
	}
	if status, text := drain(1, "us-east"); status != 201 || !strings.Contains(text, `"actor": "user/anna"`) {
		t.Errorf("within them: %d %s", status, text)
	}
	c.Nodes[2].Kill()
	c.Start(2)
	everywhere("the session outlives a restart", 200)

	// Search every file that the nodes have written for the secrets.
	breakGlassTokens := map[int]string{}
	for i, p := range c.Nodes {
		b, err := os.ReadFile(filepath.Join(p.DataDir, "breakglass.token"))
		c.Must(err)
		breakGlassTokens[i] = strings.TrimSpace(string(b))
	}
	searched := 0
	c.Must(filepath.WalkDir(c.Dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}

		b, err := os.ReadFile(path)
		if err != nil {
			return nil // the file was renamed during the walk
		}

		searched++
		canaries := []string{password, cookies[0].Value, "$argon2id$"}
		if filepath.Base(path) != "breakglass.token" {
			canaries = append(canaries, breakGlassTokens[0], breakGlassTokens[1], breakGlassTokens[2])
		}

		for _, canary := range canaries {
			if bytes.Contains(b, []byte(canary)) {
				t.Errorf("%s holds %s", path, canary)
			}
		}
		return nil
	}))
	if searched < 15 {
		t.Errorf("only %d files were searched", searched)
	}
	if text, err := c.RunCLI(0, "user", "remove", "anna", "--yes"); err != nil {
		t.Fatalf("meridian user remove anna: %v\n%s", err, text)
	}
	everywhere("the session has ended", 401)

	// Two of three nodes die. The survivor keeps answering, and accepts only break-glass writes.
	breakGlass := func(i int, args ...string) (string, error) {
		file, err := harness.Binary()
		c.Must(err)
		cmd := exec.Command(file, append(args, "--break-glass", "--token-file", filepath.Join(c.Nodes[i].DataDir, "breakglass.token"))...)
		cmd.Env = []string{"MERIDIAN_ADDR=http://" + c.Nodes[i].APIAddr, "HTTP_PROXY=http://192.0.2.1:1"} // no other credentials, and the proxy must be ignored
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	drainHere := []string{"drain", "region/us-east", "--reason", "the canary is cut off", "--for", "1h"}
	if text, err := breakGlass(0, drainHere...); err == nil || !strings.Contains(text, "has a leader") {
		t.Errorf("with a leader: %s %v", text, err)
	}
	spare := "region/" + c.Regions[1].Name
	if text, err := c.RunCLI(0, "drain", spare, "--reason", "patching", "--no-wait"); err != nil {
		t.Fatalf("cannot drain the spare: %s %v", text, err)
	}
	c.Nodes[1].Kill()
	c.Nodes[2].Kill()
	harness.Eventually(t, 60*time.Second, "it drains on its own", func() error {
		text, err := breakGlass(0, drainHere...)
		if err != nil {
			return fmt.Errorf("%s", text)
		}
		if !strings.Contains(text, "on this node only") {
			t.Errorf("the break-glass drain printed %q, want it to say that it holds on this node only", text)
		}
		return nil
	})
	checkDrained := func() error {
		a, err := c.QueryWWW(0, c.Regions[0].ClientSubnet)
		if err == nil && (len(a) != 1 || slices.Contains(a, c.Regions[0].Host())) {
			err = fmt.Errorf("it answers %v", a)
		}
		return err
	}
	c.Must(checkDrained())

	if text, _ := c.RunCLI(0, "status", "-o", "json"); !strings.Contains(text, "undrain "+spare+" --break-glass --token-file") {
		t.Errorf("the status does not say how to suspend the spare's drain: %s", text)
	}
	if text, err := breakGlass(0, "undrain", spare); err != nil || !strings.Contains(text, "Suspended") {
		t.Errorf("cannot suspend the spare's drain: %s %v", text, err)
	}
	if a, err := c.QueryWWW(0, c.Regions[1].ClientSubnet); err != nil || !slices.Contains(a, c.Regions[1].Host()) {
		t.Errorf("with its drain suspended, the spare's clients get %v (%v)", a, err)
	}

	c.Nodes[0].Kill()
	c.Start(0)
	harness.Eventually(t, 60*time.Second, "it does so after a restart, with no peer alive", checkDrained)
	if text, err := c.RunCLI(0, "cluster", "status"); err != nil || !strings.Contains(text, "only this node drains region/us-east") {
		t.Errorf("meridian cluster status = %q, %v; want it to say that only this node drains region/us-east",
			text, err)
	}
	c.Start(1)
	c.Start(2)
	harness.Eventually(t, 60*time.Second, "there is a leader, and an operator lifts it", func() error {
		if text, err := c.RunCLI(0, "undrain", "region/us-east", "--yes"); err != nil {
			return fmt.Errorf("%s", text)
		}
		return nil
	})
	harness.Eventually(t, 60*time.Second, "every region's clients get their region", func() error {
		if a, err := c.QueryWWW(0, c.Regions[0].ClientSubnet); err != nil || len(a) != 1 || a[0] != c.Regions[0].Host() {
			return fmt.Errorf("%v %v", a, err)
		}
		return nil
	})
	var record struct{ Items []struct{ Kind, Text string } }
	c.Must(c.CallAPI(0, "GET", "/audit/node", "", nil, &record))
	if !slices.ContainsFunc(record.Items, func(a struct{ Kind, Text string }) bool {
		return a.Kind == "break-glass" && strings.Contains(a.Text, "the canary is cut off")
	}) {
		t.Errorf("GET /audit/node = %+v, want a break-glass entry with the drain's reason", record)
	}
}
