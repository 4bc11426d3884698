package e2e

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// A node that missed a drain, and starts with its cluster port closed, neither answers nor is ready while the others
// answer. Once they are gone, it answers from its disk.
func TestE2EStaleStartWithholds(t *testing.T) {
	t.Parallel()
	const stale = 2
	c := harness.NewCluster(t)
	c.StartAndConfigure("interval: 1s, timeout: 1s", 5)
	node, drained := c.Nodes[stale], c.Regions[0]

	node.Kill()
	harness.Eventually(t, time.Minute, "the others take the drain", func() error {
		body := fmt.Appendf(nil, `{"action":"drain","target":"region/%s","reason":"test"}`, drained.Name)
		return c.CallAPI(0, http.MethodPost, "/controls", "application/json", body, nil)
	})

	// Nothing listens at the address that the others call.
	text, err := os.ReadFile(node.ConfigFile)
	c.Must(err)
	closed := fmt.Sprintf("listen: %q, advertise: %q", harness.FreeAddr(t, "127.0.0.1"), node.ClusterAddr)
	harness.WriteFile(t, node.ConfigFile, strings.Replace(string(text), fmt.Sprintf("listen: %q", node.ClusterAddr), closed, 1))
	c.Start(stale)

	wasReady := false
	harness.Eventually(t, time.Minute, "/readyz says that the node withholds its answers", func() error {
		res, err := c.Client.Get("http://" + node.APIAddr + "/readyz")
		if err != nil {
			return err
		}
		defer res.Body.Close()

		wasReady = wasReady || res.StatusCode == http.StatusOK
		if body, _ := io.ReadAll(res.Body); !strings.Contains(string(body), "withholds") {
			return fmt.Errorf("status %d: %s", res.StatusCode, body)
		}
		return nil
	})
	if wasReady {
		t.Error("the node was ready before it withheld its answers")
	}
	if got, err := c.QueryWWW(stale, drained.ClientSubnet); err == nil {
		t.Errorf("the node answers %v, want no response", got)
	}

	c.Nodes[0].Kill()
	c.Nodes[1].Kill()
	harness.Eventually(t, time.Minute, "the last nameserver answers from its disk", func() error {
		if got, err := c.QueryWWW(stale, drained.ClientSubnet); !slices.Contains(got, drained.Host()) {
			return fmt.Errorf("answer %v, error %v", got, err)
		}
		return nil
	})
}
