package cli

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/web/api"
)

const tooOld = "ns1 runs v0.8.0: the node is too old for this program"

// nodeAtLevel returns the address of a node whose member record has a feature level, and that refuses unknown
// parameters for the paths with a prefix. behind lists the members that support less than the node's program.
func nodeAtLevel(t *testing.T, level int, refused string, behind ...string) string {
	node := apiServer(t, loadedNode(t)).Config.Handler
	return serveFunc(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/api/v1/cluster" {
			json.NewEncoder(w).Encode(api.ClusterStatus{
				Node: "ns1", Leader: "ns1", StateAge: "0s", Feature: &api.FeatureStatus{Level: level, Able: level, Behind: behind},
				Members: []api.MemberStatus{{Node: "ns1", Feature: level, Version: "v0.8.0"}},
			})
			return
		}

		if strings.HasPrefix(r.URL.Path, "/api/v1"+refused) {
			r.URL.RawQuery = "later=true"
		}
		node.ServeHTTP(w, r)
	})
}

func TestErrorNamesOldNode(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		level  int
		behind []string
		named  bool
	}{
		"too old":              {feature.Previous - 1, nil, true},
		"the previous release": {feature.Previous, nil, false},
		"just upgraded":        {feature.Previous - 1, []string{"ns1"}, false},
	} {
		out, code := runLine(t, nodeAtLevel(t, c.level, "/servers", c.behind...), "server list", "")
		if code != 1 || !strings.Contains(out, "unknown parameter") || strings.Contains(out, tooOld) != c.named {
			t.Errorf("%s: exit code %d, want 1 and the refusal, with the version: %t\n%s", name, code, c.named, out)
		}
	}
}

func TestOldNodeGetsRequests(t *testing.T) {
	t.Parallel()
	addr := nodeAtLevel(t, feature.Previous-1, "/drafts")
	wantOutput(t, addr, "cluster status", 0, "ns1")
	wantOutput(t, addr, "drain us-east --reason r --no-wait", 0, "Drained region/us-east")
}

func TestOldNodeGivesNoMisleadingResult(t *testing.T) {
	t.Parallel()
	addr := nodeAtLevel(t, feature.Previous-1, "/drafts")
	wantOutput(t, addr, "cluster rekey --dry-run", 1, tooOld)
	wantOutput(t, addr, "cluster remove ns1 --evict --dry-run", 1, tooOld)

	leaderless := serveFunc(t, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"node": "ns1"}`) })
	wantOutput(t, leaderless, "cluster check", 3, "too old")
}

func TestObserveNamesOldNode(t *testing.T) {
	t.Parallel()
	node := apiServer(t, loadedNode(t)).Config.Handler
	addr := serveFunc(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPut {
			node.ServeHTTP(w, r)
			return
		}

		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusUnprocessableEntity)
		fmt.Fprint(w, `{"kind": "invalid", "status": 422, "detail": "the document cannot be read", "problems": [{"message": "unknown key \"errors\""}]}`)
	})

	out, code := runLine(t, addr, "observe - --endpoint 192.0.2.11", `{"remote_addr":"91.10.3.77","uri":"/a","status":500}`+"\n")
	if code != 1 || !strings.Contains(out, "too old") {
		t.Errorf("exit code %d, want 1 and the cause:\n%s", code, out)
	}
}
