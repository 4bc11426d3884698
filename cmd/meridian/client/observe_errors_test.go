package client

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

func TestObserveLeavesErrorsOutForAnOlderNode(t *testing.T) {
	t.Parallel()
	node := loadedNode(t)
	current := apiServer(t, node).Config.Handler
	older := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		body, _ := io.ReadAll(req.Body)
		refused := bytes.ReplaceAll(body, []byte(`"errors":1`), []byte(`"errors":9`))
		req.Body = io.NopCloser(bytes.NewReader(refused))
		current.ServeHTTP(w, req)
	}))
	defer older.Close()

	out, code := runLine(t, older.URL, "observe - --endpoint 192.0.2.11", `{"remote_addr":"91.10.3.77","uri":"/a","status":500}`+"\n")
	seen := node.Residual(t.Context(), policy.ResidualQuery{Names: []string{"192.0.2.11"}}).Items
	if code != 0 || !strings.Contains(out, "not measured") || len(seen) != 1 || seen[0].Count != 1 {
		t.Errorf("exit code %d, and the node has %+v:\n%s", code, seen, out)
	}
}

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
