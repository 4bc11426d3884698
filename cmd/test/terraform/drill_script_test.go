package terraform

import (
	"context"
	"net/http"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// A CI job may run the example script for drills with the list of addresses that it gives the provider.
func TestDrillScriptTakesTheProvidersAddresses(t *testing.T) {
	t.Parallel()
	harness.RequireProgram(t, "curl")
	c := startCluster(t, 1, nil)
	call(c, http.MethodPut, "/drill-plans/rest", `{"name":"rest","steps":[{"name":"rest","wait":"1s"}],"rto":"10m"}`)
	script := harness.ReadRepoFile(t, "deploy/examples/drill/drill.sh")
	broken := proxy(t, c.Nodes[0].APIAddr, func(*http.Response) bool { return false })
	for plan, want := range map[string]string{"rest": "Target: not-measured", "nothing": "there is no drill plan"} {
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
		cmd := exec.CommandContext(ctx, "sh", "-c", script, "drill.sh", plan)
		cmd.Dir = t.TempDir()
		cmd.Env = append(os.Environ(), "MERIDIAN_ADDR="+broken+", http://"+c.Nodes[0].APIAddr+"/", "MERIDIAN_TOKEN="+harness.AdminToken)
		out, _ := cmd.CombinedOutput() // neither plan meets a target
		cancel()
		contains(t, string(out), want)
	}
}
