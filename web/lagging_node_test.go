package web_test

import (
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// laggingNode commits writes, but stays at an earlier state.
type laggingNode struct {
	*webtest.Node
	state *policy.State
}

func (n laggingNode) State() *policy.State { return n.state }

func TestNodeThatIsBehindTellsTheTruth(t *testing.T) {
	node := webtest.New()
	send := func(h http.Handler, method, path, body string, want int) (reply map[string]any) {
		t.Helper()
		req := httptest.NewRequest(method, "/api/v1"+path, strings.NewReader(body))
		req.Header.Set("Authorization", "Bearer "+webtest.Token)
		req.Header.Set("Content-Type", "application/json")
		res := httptest.NewRecorder()
		h.ServeHTTP(res, req)
		if err := json.Unmarshal(res.Body.Bytes(), &reply); err != nil || res.Code != want {
			t.Fatalf("%s %s: status %d, want %d and JSON: %s", method, path, res.Code, want, res.Body)
		}
		return reply
	}

	current := web.New(web.Config{Node: node, Log: slog.New(slog.DiscardHandler)})
	behind := web.New(web.Config{Node: laggingNode{node, node.State()}, Log: slog.New(slog.DiscardHandler)})
	send(behind, "GET", "/controls/c99", "", http.StatusNotFound)
	send(current, "PUT", "/regions/mars", `{"name":"mars","place":{"iata":"IAD"}}`, http.StatusCreated)
	send(current, "PUT", "/pools/web", `{"name":"web","region":"mars","endpoints":[{"name":"a","address":"192.0.2.1"}]}`, http.StatusCreated)

	drain := send(behind, "POST", "/controls", `{"target":"region/mars","action":"drain","reason":"x","expiresIn":"1h"}`, http.StatusCreated)
	id, _ := drain["id"].(string)
	warnings, _ := json.Marshal(drain["warnings"])
	if !node.State().Controls.Has(id) || drain["expiresAt"] == nil || !strings.Contains(string(warnings), "this node is behind") {
		t.Errorf("the drain: %v", drain)
	}
	if p := send(behind, "GET", "/controls/"+id, "", http.StatusServiceUnavailable); p["code"] != "node-behind" {
		t.Errorf("reading it: %v", p)
	}

	if signal := send(behind, "PUT", "/signals/deploy", `{"status":"up"}`, http.StatusOK); signal["staleAt"] == nil {
		t.Errorf("the signal: %v", signal)
	}
	if token := send(behind, "POST", "/tokens", `{"name":"ci","role":"viewer","expiresIn":"1h"}`, http.StatusCreated); token["expiresAt"] == nil {
		t.Error("the token seems never to expire")
	}
}
