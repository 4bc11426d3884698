package cli

import (
	"strings"
	"testing"
)

func TestObserveWarnsOfALogWithoutClients(t *testing.T) {
	t.Parallel()
	const without, with = `{"ip":"91.10.3.77","uri":"/a","status":200}` + "\n", `{"remote_addr":"91.10.3.77","uri":"/a"}` + "\n"
	url := apiServer(t, loadedNode(t)).URL
	for log, want := range map[string]int{without + without: 1, with + without: 0} {
		out, code := runLine(t, url, "observe - --endpoint 192.0.2.11", log)
		if got := strings.Count(out, "warning: standard input: no request so far shows its client"); code != 0 || got != want {
			t.Errorf("got exit code %d and %d warnings, want 0 and %d, for:\n%s%s", code, got, want, log, out)
		}
	}
}
