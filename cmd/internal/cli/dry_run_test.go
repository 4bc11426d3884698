package cli

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
)

// staleAPI starts a server that lists nothing, like a node that is behind, and counts the requests that are not reads.
func staleAPI(t *testing.T) (addr string, writes *atomic.Int32) {
	writes = new(atomic.Int32)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			writes.Add(1)
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write([]byte("{}"))
	}))
	t.Cleanup(s.Close)
	return s.URL, writes
}

func TestDryRunOfAnUnlistedNameSendsNothing(t *testing.T) {
	addr, writes := staleAPI(t)
	for _, line := range []string{"cluster remove ns9", "token revoke 0a1b2c3d"} {
		if out, code := runLine(t, addr, line+" --dry-run", ""); code != cmdutil.ExitError || !strings.Contains(out, "there is no") || writes.Load() > 0 {
			t.Errorf("%s: exit code %d after %d writes: %s", line, code, writes.Load(), out)
		}
	}
}

func TestDryRunHoldsForACommandThatIgnoresIt(t *testing.T) {
	addr, writes := staleAPI(t)
	root := rootCommand()
	revoke, _, _ := root.Find([]string{"token", "revoke"})
	run := revoke.RunE
	revoke.RunE = func(cmd *cobra.Command, args []string) error {
		_ = cmd.Flags().Set("dry-run", "false")
		return run(cmd, args)
	}
	var out strings.Builder
	code := Run(t.Context(), root, []string{"token", "revoke", "0a1b2c3d", "--dry-run", "--addr", addr, "--token", "t"}, strings.NewReader(""), &out, &out)
	if code != cmdutil.ExitError || !strings.Contains(out.String(), "was not sent") || writes.Load() > 0 {
		t.Errorf("exit code %d after %d writes: %s", code, writes.Load(), &out)
	}
}
