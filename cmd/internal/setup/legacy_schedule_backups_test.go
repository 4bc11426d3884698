package setup

import (
	"os"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/cli"
)

const plainConfig = "node: ns1\ndataDir: data\ncluster:\n  listen: 127.0.0.1:3\n"

// runWithConfig runs a command in a new directory with a node.yaml, and checks its exit code and output.
func runWithConfig(t *testing.T, config, line string, wantCode int, want string) {
	t.Helper()
	t.Chdir(t.TempDir())
	if err := os.WriteFile("node.yaml", []byte(config), 0o640); err != nil {
		t.Fatal(err)
	}

	var out strings.Builder
	root := cli.Command("", "", InitCommand(), ScheduleBackupsCommand())
	code := cli.Run(t.Context(), root, strings.Fields(line+" -c node.yaml"), strings.NewReader(""), &out, &out)
	if code != wantCode || !strings.Contains(out.String(), want) {
		t.Errorf("%s: got %d and %q, want %d and %q", line, code, &out, wantCode, want)
	}
}

func TestScheduleBackupsOnlyChecks(t *testing.T) {
	runWithConfig(t, plainConfig, "schedule-backups", 0, "ns1 writes backups to data/backups")
	runWithConfig(t, plainConfig+"backup: {disabled: true}\n", "schedule-backups --dry-run", 1, "takes no backups")
}

func TestDryRunHidesTheProxyPassword(t *testing.T) {
	config := plainConfig + "proxy:\n  url: http://u:hunter2@proxy.example.com:3128\n"
	runWithConfig(t, config, "init --dry-run", 0, "url: http://u:xxxxx@proxy.example.com:3128")
}
