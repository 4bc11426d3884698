package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestClusterCheck(t *testing.T) {
	for name, c := range map[string]struct {
		status string // extra fields of the status response
		code   int
		want   string
	}{
		"well":      {`"leader": "ns1", "spare": {"voters": 1, "vantages": 2}`, 0, "No problems found in 0 members (reported by ns1).\ncan lose 1 more voter (beyond that, changes are blocked)\ncan lose 2 more probing nodes (beyond that, the cluster cannot vote on health)\n"},
		"a warning": {`"leader": "ns1", "warnings": ["a clock"], "spare": {"voters": 0, "vantages": 0}`, 1, "warning: a clock\nif one more voter is lost, changes are blocked\n"},
		"said once": {`"leader": "ns1", "warnings": ["if one more voter is lost, changes are blocked"], "spare": {"voters": 0, "vantages": 0}`, 1, "warning: if one more voter is lost, changes are blocked\n"},
		"critical":  {`"warnings": ["no votes", "a clock"], "critical": ["no votes"], "spare": {"voters": -1, "vantages": -2}`, 2, "critical: no votes\nwarning: a clock\nchanges are blocked until 1 more voter can be reached\nthe cluster cannot vote on health until 2 more probing nodes can be reached\n"},
	} {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprintf(w, `{"node": "ns1", "id": "1", "role": "follower", "term": 2, "commit": 1, "applied": 1, "stateAge": "0s", "members": [], %s}`, c.status)
		}))

		out, code := runArgs(t, s.URL, "cluster", "check")
		if code != c.code || out != c.want {
			t.Errorf("%s: exit code %d\n%s", name, code, out)
		}
		if out, code := runArgs(t, s.URL, "cluster", "check", "-o", "json"); code != c.code || !strings.Contains(out, fmt.Sprintf(`"ok": %v`, code == 0)) {
			t.Errorf("%s: exit code %d of\n%s", name, code, out)
		}
		s.Close()
	}

	for _, args := range [][]string{{"cluster", "check"}, {"cluster", "check", "--no-such-flag"}, {"cluster", "check", "ns1"}, {"cluster", "check", "-o", "xml"}} {
		if out, code := runArgs(t, "http://127.0.0.1:1", args...); code != 3 || !strings.HasPrefix(out, "Error: ") {
			t.Errorf("%v: exit code %d: %s", args, code, out)
		}
	}
}
