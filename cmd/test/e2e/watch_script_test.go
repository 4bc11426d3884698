package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// watchReplies runs watch.sh on a simulated clock, with one line of standard input as each second's reply.
const watchReplies = `
second=0
read -r next
curl() { echo "$next"; [ "$next" != error ]; }
date() { echo $((1000000 + second)); }
sleep() { second=$((second + 1)); read -r next || exit 0; }
reload() { echo "$second:$(cat flag)" >>reloads; $RELOADS; }
set -- endpoint/web/a flag close reload
. "$SCRIPT"`

func TestWatchScriptReloads(t *testing.T) {
	const (
		draining = `{"close":false,"drained":true,"state":"draining"}`
		drained  = `{"close": true, "drained": true, "state": "drained"}`
		failed   = `{"close":true,"drained":false,"state":"serving"}`
		serving  = `{"close":false,"drained":false,"state":"serving"}`
	)

	for name, c := range map[string]struct {
		replies       []string
		reloads, want string
	}{
		"a failure":     {[]string{serving, failed, failed, serving}, "true", "1:close 3:"},
		"a lost node":   {[]string{draining, drained, "error"}, "true", "1:close 2:"},
		"nowhere to go": {[]string{`{"close": false, "drained": true, "state": "drained"}`}, "true", ""},
		"a dead server": {slices.Repeat([]string{failed}, 20), "false", "0:close 1:close 4:close 11:close"},
		"two drains":    {slices.Repeat([]string{draining, drained, serving}, 2), "true", "1:close 2: 4:close 5:"},
		"a flapping server": {
			slices.Concat(slices.Repeat([]string{failed, serving}, 10), slices.Repeat([]string{serving}, 30)), "true", "0:close 1: 2:close 48:",
		},
	} {
		cmd := exec.CommandContext(t.Context(), "sh", "-c", watchReplies)
		cmd.Dir = t.TempDir()
		cmd.Stdin = strings.NewReader(strings.Join(c.replies, "\n") + "\n")
		cmd.Env = append(os.Environ(), "MERIDIAN_ADDR=http://127.0.0.1", "MERIDIAN_TOKEN=t", "RELOADS="+c.reloads,
			"SCRIPT="+filepath.Join(harness.Root, "deploy/examples/drained/watch.sh"))
		out, err := cmd.CombinedOutput()

		reloads, _ := os.ReadFile(filepath.Join(cmd.Dir, "reloads")) // absent if there were none
		if got := strings.Join(strings.Fields(string(reloads)), " "); err != nil || got != c.want {
			t.Errorf("%s: reloaded at %q (%v), want %q\n%s", name, got, err, c.want, out)
		}
	}
}
