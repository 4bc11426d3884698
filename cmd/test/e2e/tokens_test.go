package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/web/api"
)

// A token created on one node is valid on all nodes at once, within its role. It is invalid on all of them when the
// revoke command returns.
func TestE2ETokens(t *testing.T) {
	tier.Gate(t)
	t.Parallel()
	c := harness.NewCluster(t)
	c.StartAndConfigure(harness.FastMonitor, 5)
	harness.Eventually(t, 30*time.Second, "the feature level is raised", func() error {
		_, err := c.RunCLI(1, "token", "create", "first", "--role", "viewer")
		return err
	})
	text, err := c.RunCLI(1, "token", "create", "ci", "--role", "operator", "--expires-in", "1h", "-o", "json")
	var made api.TokenMade
	if err != nil || json.Unmarshal([]byte(text), &made) != nil {
		t.Fatalf("meridian token create -o json = %q, %v; want the token as JSON", text, err)
	}

	status := func(i int, method, path string) int {
		req, err := http.NewRequest(method, "http://"+c.Nodes[i].APIAddr+"/api/v1"+path, strings.NewReader("{}"))
		c.Must(err)
		req.Header.Set("Authorization", "Bearer "+made.Token)
		req.Header.Set("Content-Type", "application/json")

		res, err := http.DefaultClient.Do(req)
		if err != nil {
			return 0
		}

		res.Body.Close()
		return res.StatusCode
	}

	for i := range c.Nodes {
		for call, want := range map[string]int{"GET /regions": 200, "PUT /config": 403, "GET /tokens": 403, "POST /controls": 422} {
			method, path, _ := strings.Cut(call, " ")
			if got := status(i, method, path); got != want {
				t.Errorf("node %d: %s as an operator: %d, want %d", i, call, got, want)
			}
		}
	}

	if text, err := c.RunCLI(2, "token", "list"); err != nil || !strings.Contains(text, made.Id) || strings.Contains(text, made.Token) {
		t.Errorf("meridian token list = %q, %v; want the ID %s, and not the token itself", text, err, made.Id)
	}
	if text, err := c.RunCLI(0, "token", "revoke", made.Id, "--yes"); err != nil {
		t.Fatalf("meridian token revoke: %v\n%s", err, text)
	}

	for i := range c.Nodes {
		if got := status(i, "GET", "/regions"); got != http.StatusUnauthorized {
			t.Errorf("node %d: %d by a token that is revoked", i, got)
		}
	}

	for i := range c.Nodes {
		c.Nodes[i].Kill()
		c.Start(i)
		harness.Eventually(t, 60*time.Second, "the node is back", func() error {
			if got := status(i, "GET", "/regions"); got != http.StatusUnauthorized {
				return fmt.Errorf("status %d", got)
			}
			return nil
		})
	}
}
