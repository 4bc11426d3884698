package cli

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// rekeyServer serves a node that finishes a rekey at once, and loses the response to the request that started it.
func rekeyServer(t *testing.T) (*webtest.Node, string) {
	node := loadedNode(t)
	for id := range node.State().Members.Refs {
		if _, err := node.Apply(change.Change{Body: change.PutMemberKey{ID: id, Public: []byte(id)}}); err != nil {
			t.Fatal(err)
		}
	}

	s := node.State().Clone()
	token, _ := s.Tokens.Get("testtoke")
	s.Tokens.Delete(token.ID)
	token.ID = hex.EncodeToString(token.Hash[:4]) // as on a real node
	s.Tokens.Set(token.ID, token)
	node.SetState(s)

	api := web.New(web.Config{Node: node, Log: slog.New(slog.DiscardHandler)})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost || !strings.HasSuffix(r.URL.Path, "/rekey") || node.State().Cluster.Rekey != nil {
			api.ServeHTTP(w, r)
			return
		}

		api.ServeHTTP(httptest.NewRecorder(), r)
		s := node.State().Clone()
		s.Cluster.Rekey = &policy.Rekey{Generation: 1, Step: policy.RekeyDone}
		node.SetState(s)
		panic(http.ErrAbortHandler)
	}))
	t.Cleanup(server.Close)
	return node, server.URL
}

func TestRekeySurvivesLostResponse(t *testing.T) {
	_, addr := rekeyServer(t)
	t.Chdir(t.TempDir())
	file := filepath.Join(t.TempDir(), "contexts")
	t.Setenv("MERIDIAN_CONFIG", file)

	saved := cmdutil.Contexts{Contexts: map[string]cmdutil.SavedContext{
		"here":      {Addr: addr, Token: webtest.Token},
		"personal":  {Addr: addr, Token: "another-token"},
		"elsewhere": {Addr: "https://gtm.example.org", Token: webtest.Token},
	}}
	if err := saved.Write(file); err != nil {
		t.Fatal(err)
	}

	out, code := runLine(t, addr, "cluster rekey -y -o json", "")
	var result struct{ Token, Backup string }
	_, object, _ := strings.Cut(out, "{")
	if err := json.NewDecoder(bytes.NewBufferString("{" + object)).Decode(&result); err != nil || code != 0 || strings.Count(out, result.Token) != 1 {
		t.Fatalf("exit code %d, %v; want a result that shows the token once:\n%s", code, err, out)
	}
	if _, err := os.Stat(result.Backup); err != nil {
		t.Errorf("no backup: %v\n%s", err, out)
	}

	saved, _, _ = cmdutil.ReadContexts()
	for name, want := range map[string]string{"here": result.Token, "personal": "another-token", "elsewhere": webtest.Token} {
		if got := saved.Contexts[name].Token; got != want {
			t.Errorf("token of context %s = %q, want %q", name, got, want)
		}
	}
}

func TestRekeyListsWorkingCommands(t *testing.T) {
	node, addr := rekeyServer(t)
	run := func(line string) string {
		t.Helper()
		out, code := runLine(t, addr, line, "correct horse battery\n")
		if code != 0 {
			t.Errorf("%s: exit code %d, want 0:\n%s", line, code, out)
		}
		return out
	}

	for _, line := range []string{
		"token create ci --role editor", "user add anna --role admin", "secret set db", "tsig create ipam", "tsig roll ipam",
		"zone nameservers example.com --add gtm3=ns3 -y",
	} {
		run(line)
	}

	node.SetUnreachable("ns3", true)
	if out, code := runLine(t, addr, "cluster rekey -y", ""); code != 1 || !strings.Contains(out, "cluster remove ns3") || strings.Contains(out, "mer_") {
		t.Errorf("exit code %d, want a refusal because of ns3, and no token:\n%s", code, out)
	}

	run("cluster remove ns3 -y")
	out := run("cluster rekey --dry-run")
	for _, want := range []string{"token revoke", "user passwd anna", "secret set db", "tsig roll ipam", "--remove gtm3"} {
		if !strings.Contains(out, want) {
			t.Errorf("the list lacks %q:\n%s", want, out)
		}
	}

	for _, m := range regexp.MustCompile(`(?m)^ +meridian (.*)`).FindAllStringSubmatch(out, -1) {
		run(m[1] + " -y")
	}
}

func TestRekeyWarnsOfNodesLeftOut(t *testing.T) {
	node, addr := rekeyServer(t)
	s := node.State().Clone()
	s.Cluster.MemberKeys = maps.Clone(s.Cluster.MemberKeys)
	s.Cluster.MemberKeys["rejoined"] = s.Cluster.MemberKeys["id-2"]
	s.Cluster.MemberKeys["absent"] = policy.MemberKey{Public: []byte("absent")}
	node.SetState(s)

	if out, _ := runLine(t, addr, "cluster rekey --dry-run", ""); !strings.Contains(out, "removes 1 node that") {
		t.Errorf("want a warning about one node:\n%s", out)
	}
}

func TestRekeyWarnsOfRemainingAdmins(t *testing.T) {
	_, addr := rekeyServer(t)
	for _, line := range []string{"token create ci --role editor", "token create ops --role admin", "user add anna --role admin", "user add ben --role viewer"} {
		if out, code := runLine(t, addr, line, "correct horse battery\n"); code != 0 {
			t.Fatalf("%s: exit code %d, want 0:\n%s", line, code, out)
		}
	}

	out, _ := runLine(t, addr, "cluster rekey --dry-run", "")
	warning := regexp.MustCompile(`warning: these admins .*`).FindString(out)
	for account, want := range map[string]bool{"token ops": true, "user anna": true, "token ci": false, "user ben": false} {
		if got := strings.Contains(warning, account); got != want {
			t.Errorf("the warning names %s: %t, want %t:\n%s", account, got, want, out)
		}
	}

	out, _ = runLine(t, addr, "cluster rekey --dry-run -o json", "")
	for _, role := range []string{"editor", "viewer"} {
		if !regexp.MustCompile(`"role": ?"` + role + `"`).MatchString(out) {
			t.Errorf("no exposed item has the role %s:\n%s", role, out)
		}
	}
}
