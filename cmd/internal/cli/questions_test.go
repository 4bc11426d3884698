package cli

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// A question says what a command that asks on a terminal does without one.
type question struct {
	line   string // a command that comes to the question; it must fail without --yes, unless goesOn is set
	says   string // a part of its output
	goesOn string // why a script may go on
	test   string // instead of line, for a command that needs a real node: the test that runs it
}

const (
	readsInput = "it asks for a value and not for consent, and a script gives that on standard input"
	onlyHelps  = "it only serves the functions that ask"
)

// questions lists every function below cmd/internal that asks, or looks whether it can.
var questions = map[string][]question{
	"cli/accesscmd leaverFlags.run": {
		{line: "user remove anna", says: "This is permanent"},
		{line: "user set anna --disable --revoke-tokens", says: "This is permanent"},
		{line: "oidc end-access anna@example.com --revoke-tokens", says: "This is permanent"},
	},
	"cli/accesscmd oidcDeleteCommand":   {{line: "oidc delete", says: "cannot log in again"}},
	"cli/accesscmd secretDeleteCommand": {{line: "secret delete password", says: "deletes secret password"}},
	"cli/accesscmd tokenRevokeCommand":  {{line: "token revoke testtoke", says: "permanent: token testtoke"}},

	"cli applyOptions.applyDocument": {{line: "apply --prune -f $DIR/small.yaml", says: "This deletes"}},
	"cli deleteByName":               {{line: "delete service/www.example.com", says: "This deletes"}},
	"cli revertAction.confirm": {
		{line: "rollback 1", says: "This deletes"},
		{line: "rollback $SPARE", says: "robot"},
		{line: "undo $SPARE", says: "This deletes"},
	},
	"cli serviceEdit.run": {
		{line: "service delete www.example.com", says: "The change"},
		{line: "server remove 192.0.2.12", says: "The change"},
		{line: "server add us-east=192.0.2.13 --service www.example.com --no-probe", says: "through a shared pool"},
		{line: "server replace 198.51.100.1 198.51.100.2 --service www.example.com --no-probe", says: "The change"},
		{line: "service update www.example.com --check tcp://:80 --no-probe", says: "The change"},
	},
	"cli serviceOptions.create": {{
		line:   "service create www.example.info --check tcp://:1 --server us-east=192.0.2.1 --no-probe",
		goesOn: "it only adds a zone, which affects nobody until it is delegated",
	}},
	"cli confirmOutages": {
		{line: "force down region/us-east --reason test", says: "after this force-down"},
		{
			line:   "drain endpoint/web-us-east/b --reason test --no-wait",
			goesOn: "the cluster itself refuses a drain that would move clients to no working server, and --yes does not force it",
		},
	},
	"cli confirmLift": {
		{line: "undrain endpoint/web-us-east/a", says: "somebody else's"},
		{line: "lift endpoint/web-us-east/a", says: "somebody else's"},
		{line: "undrain $DRAIN", goesOn: "with an ID, the script has said which drain it means"},
	},
	"cli confirmLiftEnded": {{line: "undrain endpoint/web-eu/gone", says: "whose machine is gone"}},

	"cli/clustercmd clusterRemoveCommand":         {{line: "cluster remove ns3", says: "leaving 2 voters; changes will need 2 of them up"}},
	"cli/clustercmd clusterConfirmStoppedCommand": {{line: "cluster confirm-stopped ns3", says: "On your word"}},
	"cli/clustercmd clusterPassphraseCommand":     {{line: "cluster change-passphrase", says: "the new passphrase"}},
	"cli/clustercmd clusterUpgradeCommand":        {{line: "cluster upgrade", says: "no longer be downgraded"}},
	"cli/clustercmd rekey.run":                    {{test: "TestScripts"}},
	"cli/clustercmd restoreJob.restore": {
		{line: "restore $DIR/early.backup", says: "This deletes"},
		{line: "restore $DIR/late.backup", says: "robot"},
	},
	"cli/clustercmd restoreJob.plan": {{goesOn: "it asks for the passphrase, without which the cluster decides whether the restore is safe"}},

	"cli/drillcmd failoverStartCommand": {{line: "failover start leave --reason test", says: "This is a real failover"}},
	"cli/feedcmd deleteSignal":          {{line: "signal billing-ok --delete", says: "no monitor uses it"}},

	"cli/zonecmd createZone":              {{line: "zone create sub.example.com", says: "hides names"}},
	"cli/zonecmd deleteZone":              {{line: "zone delete example.org", says: "zone example.org with 6 records"}},
	"cli/zonecmd nameserverJob.apply":     {{line: "zone nameservers example.com --add gtm3=ns3", says: "This changes 1 zone"}},
	"cli/zonecmd transferDisableCommand":  {{line: "zone transfer disable example.org", says: "This stops sending"}},
	"cli/zonecmd zoneUnsignCommand":       {{line: "zone unsign example.com", says: "turns DNSSEC off"}},
	"cli/zonecmd zoneOverrideWaitCommand": {{line: "zone override-wait example.com", says: "will reject"}},
	"cli/zonecmd secondaryWrite.send": {
		{line: "zone secondary add example.org --primary 192.0.2.1", says: "replaces the records"},
		{line: "zone secondary approve example.net --member shop.example.com", says: "This gives the primary"},
		{line: "zone secondary remove example.net", says: "This deletes"},
	},
	"cli/zonecmd tsigRemovalCommand": {
		{line: "tsig delete ipam", says: "stops working"},
		{line: "tsig retire ipam", says: "stops working"},
	},

	"serve RecoverCommand":       {{test: "TestE2EEdges"}},
	"setup initCluster":          {{test: "TestInitAndJoin"}},
	"setup machine.update":       {{test: "TestInitAndJoin"}},
	"setup machine.confirmSmall": {{test: "TestSmallMachineNeedsConsent"}},

	"cli/sidecarcmd setup.confirm":      {{goesOn: "it only reads back the settings of a first setup, which replaces nothing and moves no client"}},
	"cli/sidecarcmd setup.awaitLine":    {{goesOn: "it only pauses for a person to edit a file, and a script is told which line is missing"}},
	"cli/sidecarcmd setup.askAddresses": {{goesOn: "it asks for a value, and a script fails without --addr"}},
	"setup machine.ask":                 {{goesOn: "it asks for a value, and a script fails without --address"}},
	"setup initAgain":                   {{goesOn: "it asks nothing, and only keeps the join token out of logs"}},
	"setup machine.fetchPassphrase":     {{goesOn: "it asks nothing, and only keeps the backup passphrase out of logs"}},

	"cli/accesscmd newSecret.read":      {{goesOn: readsInput}},
	"cli/cmdutil PassphraseSource.Read": {{goesOn: readsInput}},
	"cli/cmdutil ReadPassword":          {{goesOn: readsInput}},
	"cli/cmdutil ReadSecretValue":       {{goesOn: readsInput}},
	"cli/sidecarcmd setup.readToken":    {{goesOn: readsInput}},
	"setup machine.readToken":           {{goesOn: readsInput}},
	"setup machine.askToken":            {{goesOn: readsInput}},

	"cli Confirm":                        {{goesOn: onlyHelps}},
	"cli/cmdutil IsTerminal":             {{goesOn: onlyHelps}},
	"cli/cmdutil Confirm":                {{goesOn: onlyHelps}},
	"cli/sidecarcmd setup.isInteractive": {{goesOn: onlyHelps}},
	"setup machine.terminal":             {{goesOn: onlyHelps}},
}

// asksOrLooks matches the calls that ask for consent, or look whether standard input is a terminal.
var asksOrLooks = regexp.MustCompile(`^((cli|cmdutil)\.)?Confirm\(|IsTerminal\((.*(InOrStdin|Stdin)|(int\()?(f|in)\b)|\.(terminal|isInteractive)\(\)$`)

// eachFunction calls visit for the functions in the Go files below root, with the folder of each.
func eachFunction(t *testing.T, root string, tests bool, visit func(dir string, fn *ast.FuncDecl)) {
	err := filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") != tests {
			return err
		}

		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}

		dir, err := filepath.Rel(root, filepath.Dir(path))
		for _, decl := range file.Decls {
			if fn, ok := decl.(*ast.FuncDecl); ok {
				visit(filepath.ToSlash(dir), fn)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestEveryQuestionIsListed(t *testing.T) {
	found := map[string]bool{}
	eachFunction(t, "..", false, func(dir string, fn *ast.FuncDecl) {
		name := fn.Name.Name
		if fn.Recv != nil {
			name = strings.TrimPrefix(types.ExprString(fn.Recv.List[0].Type), "*") + "." + name
		}

		for n := range ast.Preorder(fn) {
			if call, ok := n.(*ast.CallExpr); ok && asksOrLooks.MatchString(types.ExprString(call)) {
				found[dir+" "+name] = true
			}
		}
	})

	for name := range found {
		if len(questions[name]) == 0 {
			t.Errorf("%q asks on a terminal; add it to questions, with a command that then fails in a script, or the reason why it may go on", name)
		}
	}

	tests := map[string]bool{}
	eachFunction(t, "../..", true, func(_ string, fn *ast.FuncDecl) { tests[fn.Name.Name] = true })
	for name, list := range questions {
		if !found[name] {
			t.Errorf("%q is listed in questions, but does not ask", name)
		}
		for _, q := range list {
			if q.line == "" && q.goesOn == "" && !tests[q.test] {
				t.Errorf("%q has no command and no reason, and there is no test %q", name, q.test)
			}
		}
	}
}

// questionsNode returns a node that has something for each of the questions, and what fills in their command lines.
func questionsNode(t *testing.T) (*webtest.Node, *strings.Replacer) {
	node, dir := loadedNode(t), t.TempDir()
	addr := apiServer(t, node).URL
	run := func(line, input string) {
		t.Helper()
		if out, code := runLine(t, addr, line, input); code != 0 {
			t.Fatalf("meridian %s: exit code %d, want 0: %s", line, code, out)
		}
	}

	const owned = "pools: [{name: owned, endpoints: [{name: a, address: 192.0.2.21, owner: robot}]}]"
	run("backup "+dir+"/early.backup", "")
	run("zone import -", strings.ReplaceAll(webtest.Zone, "example.com", "example.org"))
	run("zone transfer enable example.org --allow 192.0.2.53", "")
	run("zone secondary add example.net --primary 192.0.2.1 --timeout 0", "")
	run("zone set example.com a.sub.example.com 300 A 192.0.2.9", "")
	run("tsig create ipam", "")
	run("tsig roll ipam", "")
	run("secret set password", "hunter2")
	run("signal billing-ok up", "")
	run("user add anna --role viewer", "correct horse battery\n")
	run("oidc set -f -", oidcDocument)
	run("apply -f -", "drillPlans: [{name: leave, evacuate: [region/us-east]}]\n"+
		"services: [{name: api.example.com, steer: {failover: [{pool: web-us-east}, {pool: web-eu}]}}]\n"+owned)
	run("apply -f -", "regions: [{name: spare}]")
	spare := strconv.FormatUint(node.State().Revision, 10)
	run("backup "+dir+"/late.backup", "")
	run("apply -f -", strings.Replace(owned, ".21", ".22", 1))

	node.SetVerdict("web-eu/a@web", policy.Down)
	node.SetVerdict("web-us-east/a@web", policy.Up)
	node.SetVerdict("web-us-east/b@web", policy.Up)
	drain, err := node.Apply(change.Change{Actor: "user/anna", Reason: "test", Body: change.PutControl{Target: "endpoint/web-us-east/a", Action: policy.Drain}})
	if err != nil {
		t.Fatal(err)
	}

	if err := os.WriteFile(filepath.Join(dir, "small.yaml"), []byte("regions: [{name: us-east}]\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return node, strings.NewReplacer("$DIR", dir, "$SPARE", spare, "$DRAIN", drain.Made)
}

func TestScriptsAnswerEveryQuestion(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	node, names := questionsNode(t)

	// The server refuses every write, so that all commands find the same cluster.
	var wrote atomic.Bool
	handler := web.New(web.Config{Node: node, Log: slog.New(slog.DiscardHandler)})
	changesNothing := regexp.MustCompile(`^/api/v1/(changes/(plan|probe)|suggestions/.*|backups?)$`)
	addr := serveFunc(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/api/v1/ended-drains":
			w.Header().Set("Content-Type", "application/json")
			_, _ = io.WriteString(w, `{"items": [{"id": "c1", "target": "endpoint/web-eu/gone", "own": false, "awaitsMachine": true}]}`)
		case r.Method == http.MethodGet, r.URL.Query().Get("dryRun") == "true", changesNothing.MatchString(r.URL.Path):
			handler.ServeHTTP(w, r)
		default:
			wrote.Store(true)
			http.Error(w, "refused by the test", http.StatusForbidden)
		}
	})

	for _, name := range slices.Sorted(maps.Keys(questions)) {
		for _, q := range questions[name] {
			if q.line == "" {
				continue
			}

			node.SetFeature(feature.Latest)
			if q.line == "cluster upgrade" {
				node.SetFeature(feature.Previous)
			}

			line := names.Replace(q.line)
			if q.goesOn == "" {
				out, code := runLine(t, addr, line, "")
				if wrote.Swap(false) || code != 1 || !strings.Contains(out, q.says) || !strings.Contains(out, "pass --yes") {
					t.Errorf("meridian %s: exit code %d, want 1 before any write, with %q and the advice to pass --yes:\n%s", q.line, code, q.says, out)
				}
				line += " --yes"
			}

			if out, _ := runLine(t, addr, line, ""); !wrote.Swap(false) {
				t.Errorf("meridian %s does not go on:\n%s", line, out)
			}
		}
	}
}
