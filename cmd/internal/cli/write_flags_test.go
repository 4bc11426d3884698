package cli

import (
	"bytes"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// writeCommands lists command lines that change the cluster, with their standard input, in an order in which they
// succeed.
var writeCommands = []struct{ line, input string }{
	{"zone import -", strings.Replace(webtest.Zone, " 1 7200", " 2 7200", 1)},
	{"zone import - --name example.org", strings.ReplaceAll(webtest.Zone, "example.com", "example.org")},
	{"zone delete example.org -y", ""},
	{"zone set example.com new.example.com 300 A 192.0.2.9", ""},
	{"zone set example.com mail.example.com 300 MX 20.mx2.example.net.", ""}, // runLine turns the dot after 20 into a space
	{"zone unset example.com mail.example.com MX", ""},
	{"apply -f -", strings.Replace(webtest.Document, "ttl: 30", "ttl: 20", 1)},
	{"apply --prune -y -f -", strings.Replace(webtest.Document, "ttl: 30", "ttl: 25", 1)},
	{"drain region/us-east --reason rehearsal --no-wait", ""},
	{"undrain region/us-east", ""},
	{"drain pool/web-us-east --in 1h --reason planned", ""},
	{"share region/us-east 20 --reason rehearsal --over 10m", ""},
	{"lift region/us-east", ""},
	{"force up pool/web-eu --reason wrong", ""},
	{"force down service/www.example.com --reason rehearsal", ""},
	{"lift service/www.example.com", ""},
	{"lift pool/web-eu", ""},
	{"lift pool/web-us-east", ""},
	{"latency set 192.0.2.0/24 us-east=12.5", ""},
	{"latency set 192.0.2.0/24 us-east=13 eu-central=80", ""},
	{"latency forget 192.0.2.0/24", ""},
	{"load set pool/web-us-east=850", ""},
	{"load set pool/web-us-east=900", ""},
	{"signal billing-ok up", ""},
	{"signal billing-ok down --reason spent", ""},
	{"signal billing-ok --delete -y", ""},
	{"switch on window --reason rehearsal", ""},
	{"switch off window --reason done", ""},
	{"switch delete window", ""},
	{"secret set db-password", "hunter2"},
	{"secret delete db-password -y", ""},
	{"notify add pagerduty --url https://127.0.0.1:9 --no-test", "hunter2"},
	{"token create ci --role viewer", ""},
	{"token revoke $TOKEN -y", ""},
	{"resume web-us-east/a --reason checked", ""},
	{"user add anna --role viewer", "correct horse battery\n"},
	{"user set anna --role operator", ""},
	{"user set anna --disable", ""},
	{"user set anna --enable --role viewer", ""},
	{"user passwd anna", "another horse battery\n"},
	{"user remove anna -y", ""},
	{"oidc set -f -", oidcDocument},
	{"oidc set -f -", strings.Replace(oidcDocument, "viewer", "editor", 1)},
	{"oidc delete -y", ""},
	{"cluster remove ns2 -y", ""},
}

const oidcDocument = "issuer: https://id.example.com\nclientID: meridian\nredirectURL: https://gtm.example.com/api/v1/auth/oidc/callback\nroles: [{group: dns, role: viewer}]\n"

// TestDryRunSendsNoWrites checks that every command that changes the cluster has --dry-run, and sends no write with it.
func TestDryRunSendsNoWrites(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	node := loadedNode(t)
	api := web.New(web.Config{Node: node, Log: slog.New(slog.DiscardHandler)})
	sent := ""
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		previews := r.URL.Path == "/api/v1/changes/plan" || strings.HasPrefix(r.URL.Path, "/api/v1/suggestions/")
		if r.Method != http.MethodGet && r.URL.Query().Get("dryRun") != "true" && !previews {
			sent += r.Method + " " + r.URL.String() + "\n"
		}
		api.ServeHTTP(w, r)
	}))
	t.Cleanup(s.Close)

	for line, input := range map[string]string{
		"drain region/us-east --reason rehearsal --no-wait": "", "user add anna --role viewer": "correct horse battery\n", "tsig create ipam": "",
		"zone secondary add example.net --primary 192.0.2.1 --timeout 0": "", "zone transfer enable example.net --allow 192.0.2.53": "",
		"secret set bound --use probe": "hunter2", "apply -f -": "drillPlans: [{name: away, steps: [{name: rest, wait: 1s}]}]",
	} {
		if out, code := runLine(t, s.URL, line, input); code != 0 {
			t.Fatalf("%s: exit code %d, want 0: %s", line, code, out)
		}
	}

	for _, line := range []string{"tsig create rolling", "tsig roll rolling"} {
		if out, code := runLine(t, s.URL, line, ""); code != 0 {
			t.Fatalf("%s: exit code %d, want 0: %s", line, code, out)
		}
	}

	sent = ""
	seen := map[string]bool{}
	lines := writeCommands
	for _, line := range []string{ // a dry run does not need the draft to exist
		"draft create --title t --rollback 1", "draft approve d17", "draft reject d17 --comment why", "draft canary d17 --node ns1 --for 1m", "draft publish d17", "draft withdraw d17",
		"zone secondary add example.com --primary 192.0.2.1", "zone secondary refresh example.net", "zone secondary approve example.net", "zone secondary promote example.net", "zone secondary remove example.net",
		"failover start away --reason outage", "failover retry d17", "failover skip d17", "failover abort d17", "failover approve d17",
		"drill start away", "drill abort d17", "drill approve d17", "delete service/www.example.com", "secret bind bound --to 192.0.2.0/24", "secret unbind bound",
	} {
		lines = append(lines[:len(lines):len(lines)], struct{ line, input string }{line, ""})
	}

	for _, line := range []string{
		"zone add example.com @ 60 TXT text", "zone sign example.com", "zone unsign example.com", "zone override-wait example.com",
		"zone key roll example.com", "zone key add-foreign example.com -", "zone key remove-foreign example.com -",
		"zone transfer enable example.net --follow-health", "zone transfer disable example.net",
		"tsig create other", "tsig set ipam --grant acme:example.com", "tsig roll ipam", "tsig retire rolling", "tsig delete ipam",
		"oidc end-access anna@example.com", "user remove anna --revoke-tokens", "user set anna --disable --revoke-tokens",
		"source forget load/region/us-east", "load retract region/us-east --above 5000",
		"zone nameservers example.com --add gtm3=ns3", "cluster confirm-stopped ns3",
		"zone create gtm.example.org", "service create a.example.com --check tcp://:1 --server fra=192.0.2.1",
		"server add us-east=192.0.2.13 --service www.example.com", "server replace 192.0.2.12 192.0.2.13", "server remove 192.0.2.12",
		"drill resume", "cluster change-passphrase", "service dismiss www.example.org", "service update www.example.com --ttl 40", "service delete www.example.com",
	} {
		lines = append(lines, struct{ line, input string }{line, ""})
	}

	lines = append(lines, struct{ line, input string }{"cluster step-down --to ns2", ""})
	lines = append(lines, struct{ line, input string }{"zone key import example.com -", "hunter2"})
	lines = append(lines, struct{ line, input string }{"tsig import other --secret-file -", strings.Repeat("hunter2", 4)})
	for _, c := range lines {
		line := strings.NewReplacer(" -y", "", "example.org -y", "example.com", "$TOKEN", "testtoke", "zone delete example.org", "zone delete example.com",
			"lift service/www.example.com", "lift region/us-east", "lift pool/web-eu", "lift region/us-east", "lift pool/web-us-east", "lift region/us-east").Replace(c.line)
		out, code := runLine(t, s.URL, line+" --dry-run", c.input)
		if code != 0 || !strings.Contains(strings.ToLower(out), "nothing was changed") || strings.Contains(out, "hunter2") || strings.Contains(out, "horse battery") {
			t.Errorf("meridian %s --dry-run: exit code %d: %s", line, code, out)
		}
		words := strings.Fields(line)
		seen[words[0]], seen[words[0]+" "+words[1]] = true, true
		seen[strings.Join(words[:min(3, len(words))], " ")] = true
	}

	if sent != "" {
		t.Errorf("it was sent all the same:\n%s", sent)
	}

	var walk func(*cobra.Command)
	walk = func(c *cobra.Command) {
		for _, sub := range c.Commands() {
			walk(sub)
		}

		path := strings.TrimPrefix(c.CommandPath(), "meridian ")
		if f := c.Flags().Lookup("dry-run"); f != nil && !seen[path] && !slices.Contains([]string{"rollback", "undo", "restore", "cluster upgrade", "cluster rekey", "sidecar setup", "sidecar leave"}, path) { // these have their own tests
			t.Errorf("%s has --dry-run and is not tried here", path)
		}
		if c.HasParent() && !c.HasSubCommands() && seen[path] && c.Flags().Lookup("dry-run") == nil {
			t.Errorf("%s has no --dry-run", path)
		}
		if f := c.Flags().Lookup("yes"); f != nil && f.Shorthand != "y" {
			t.Errorf("%s has --yes without -y", path)
		}
	}
	walk(rootCommand())
}

// TestPrintedUndoRestoresState runs each write command and the undo command that it prints, and compares the state
// before and after.
func TestPrintedUndoRestoresState(t *testing.T) {
	tier.Gate(t)

	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	node := loadedNode(t)
	addr := apiServer(t, node).URL
	everything := func() string {
		all := ""
		for _, line := range []string{"get config", "zone list -o yaml", "get controls -o yaml", "get latency -o yaml", "get loads -o yaml", "get signals -o yaml", "switch list -o yaml", "get secrets -o yaml", "token list -o yaml", "user list -o yaml"} {
			out, code := runLine(t, addr, line, "")
			if code != 0 {
				t.Fatalf("%s: exit code %d, want 0: %s", line, code, out)
			}
			all += out
		}

		for _, line := range []string{"zone export example.com", "zone export example.org", "oidc show"} { // these may not exist
			out, _ := runLine(t, addr, line, "")
			all += out
		}

		var stable []string // lines without revisions, times and generated IDs
		for l := range strings.Lines(all) {
			if !strings.Contains(l, "revision") {
				stable = append(stable, volatile.ReplaceAllString(l, "…"))
			}
		}
		return strings.Join(stable, "")
	}

	for _, c := range writeCommands {
		line := c.line
		if strings.Contains(line, "$TOKEN") {
			for _, v := range node.State().Tokens.All {
				if v.Name == "ci" {
					line = strings.Replace(line, "$TOKEN", v.ID, 1)
				}
			}
		}

		before := everything()
		out, code := runLine(t, addr, line, c.input)
		switch {
		case strings.HasPrefix(line, "resume"): // no endpoint is held here; the transcripts cover the output
			continue
		case strings.HasPrefix(line, "cluster remove"):
			if !strings.Contains(out, "ns2 is alive") {
				t.Errorf("meridian %s: %s", line, out)
			}
			continue
		case code != 0:
			t.Fatalf("meridian %s: exit code %d: %s", line, code, out)
		}

		after := everything()
		if after == before && !strings.HasPrefix(line, "user passwd") { // passwords are never shown
			t.Errorf("meridian %s changes nothing that is compared here", line)
		}

		undone := false
		for l := range strings.Lines(out) {
			undoing, ok := strings.CutPrefix(l, "Undo: meridian ")
			if !ok {
				undone = undone || strings.HasPrefix(l, "No undo: ")
				continue
			}

			args := shellWords(undoing)
			var b bytes.Buffer
			if code := execute(t.Context(), append(args, "--yes", "--addr", addr, "--token", webtest.Token), strings.NewReader(""), &b, &b); code != 0 {
				t.Errorf("meridian %s is undone by %s which fails: %s", line, undoing, b.String())
			}
			undone = true
		}

		if !undone {
			t.Errorf("meridian %s says nothing of undoing: %s", line, out)
		}

		if strings.Contains(out, "Undo: ") {
			if got := everything(); got != before {
				t.Errorf("meridian %s is not undone by what it says:\n%s%s", line, out, firstDifference(before, got))
			}
			if out, code := runLine(t, addr, line, c.input); code != 0 && !strings.Contains(line, "$TOKEN") { // redo it, since later commands depend on it
				t.Fatalf("meridian %s, again: %s", line, out)
			}
		}
	}
}

// volatile matches output that may differ after a change and its undo: times and generated IDs.
var volatile = regexp.MustCompile(`"?\d{4}-\d\d-\d\dT[\d:.]+Z"?|\bc\d+\b|(age|startsIn|samples): \S+|\b[0-9a-f]{8}\b`)

// shellWords splits a line from cli.PrintUndo as a shell would.
func shellWords(line string) []string {
	var list []string
	for i, part := range strings.Split(strings.TrimSpace(line), "'") {
		if i%2 == 1 {
			list = append(list, part)
			continue
		}
		list = append(list, strings.Fields(part)...)
	}
	return list
}

func TestEveryCommandAcceptsYes(t *testing.T) {
	eachCommand(rootCommand(), func(c *cobra.Command) {
		if !c.Runnable() {
			return
		}
		if err := c.ParseFlags([]string{"--yes", "-y"}); err != nil {
			t.Errorf("%s --yes -y: %v, want both to be accepted", c.CommandPath(), err)
		} else if c.Flags().Lookup("dry-run") != nil && c.Flags().Lookup("yes").Hidden {
			t.Errorf("%s changes the cluster, but its help leaves out --yes", c.CommandPath())
		}
	})
}
