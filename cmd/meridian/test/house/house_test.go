package house

import (
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// root is the repository root, relative to this package.
const root = "../../../.."

const module = "github.com/meridian-gtm/meridian/"

// listedPackage is one package in the output of `go list -json`.
type listedPackage struct {
	ImportPath, Doc, Dir string
	Imports              []string
}

// path returns the import path relative to the module.
func (p listedPackage) path() string { return strings.TrimPrefix(p.ImportPath, module) }

// listPackages returns every package of the module.
func listPackages(t *testing.T) []listedPackage {
	t.Helper()
	cmd := exec.Command("go", "list", "-json=ImportPath,Doc,Dir,Imports", "./...")
	cmd.Dir = root

	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}

	var list []listedPackage
	for d := json.NewDecoder(strings.NewReader(string(out))); ; {
		var p listedPackage
		if err := d.Decode(&p); errors.Is(err, io.EOF) {
			return list
		} else if err != nil {
			t.Fatal(err)
		}
		list = append(list, p)
	}
}

// testTree holds the black-box tests and their harness. Its packages need no row
// in allowedImports and may import anything, but no other package may import them.
const testTree = "cmd/meridian/test/"

// policyLeaves are the packages below policy. A package that may import policy may import them too.
var policyLeaves = []string{
	"policy/acmecert", "policy/apierr", "policy/auditlog", "policy/cowtree", "policy/dnszone", "policy/feature", "policy/feed",
	"policy/location", "policy/monitor", "policy/notification", "policy/querystats", "policy/schedule", "policy/secrets",
	"policy/tail", "policy/textfile", "policy/tsigkey", "policy/units", "policy/zonesign",
}

// policyModel is a regular expression for policy, its leaves and their internal helpers.
var policyModel = "policy|policy/internal/.*|" + strings.Join(policyLeaves, "|")

// component is the prefix of the node's components.
const component = "cmd/meridian/node/internal/"

// allowedImports lists, for each package, the packages of this module that it may
// import directly; nil allows all of them. Every package needs a row.
var allowedImports = map[string][]string{
	"policy/internal/statehash": {},
	"policy/internal/jsonform":  {},
	"policy/internal/validate":  {"policy/apierr", "policy/units"},
	"policy/apierr":             {},
	"policy/feature":            {},
	"policy/secrets":            {},
	"policy/tail":               {},
	"policy/textfile":           {},
	"policy/cowtree":            {},
	"policy/dnszone":            {"policy/cowtree", "policy/internal/statehash"},
	"policy/units":              {"policy/apierr", "policy/dnszone", "policy/internal/jsonform"},
	"policy/querystats":         {"policy/units"},
	"policy/monitor":            {"policy/apierr", "policy/dnszone", "policy/feature", "policy/secrets", "policy/units", "policy/internal/jsonform", "policy/internal/validate"},
	"policy/acmecert":           {"policy/dnszone"},
	"policy/auditlog":           {"policy/apierr", "policy/cowtree", "policy/internal/statehash"},
	"policy/feed":               {"policy/units", "policy/internal/statehash"},
	"policy/location":           {"policy/apierr"},
	"policy/notification":       {"policy/apierr", "policy/dnszone", "policy/feature", "policy/secrets", "policy/internal/validate"},
	"policy/schedule":           {"policy/apierr", "policy/units", "policy/internal/statehash"},
	"policy/tsigkey":            {"policy/dnszone"},
	"policy/zonesign":           {"policy/apierr", "policy/dnszone", "policy/units", "policy/internal/jsonform"},
	"policy":                    append([]string{"policy/internal/statehash", "policy/internal/jsonform", "policy/internal/validate"}, policyLeaves...),
	"policy/message":            {}, // any package may import it
	"policy/wording":            {"policy"},
	"policy/health":             {"policy", "policy/geo"}, // to find nearby vantages
	"policy/geo":                {"policy", "policy/prefetch"},
	"policy/prefetch":           {},
	"policy/budget":             {},
	"policy/geo/gen":            {"policy/geo"},
	"policy/steer":              {"policy", "policy/geo"},
	"policy/internal/grade":     {"policy", "policy/health", "policy/steer"},
	"policy/internal/whatif":    {"policy", "policy/edition", "policy/health", "policy/steer"},
	"policy/capacity":           {"policy", "policy/edition", "policy/geo", "policy/health", "policy/internal/grade", "policy/internal/whatif", "policy/steer"},
	"policy/safety":             {"policy/capacity", "policy", "policy/health", "policy/internal/whatif", "policy/steer", "policy/wording"},
	"policy/drill":              {"policy/wording", "policy/capacity", "policy", "policy/health", "policy/safety"},
	"policy/rollover":           {"policy", "policy/dnskey"},
	"policy/impact":             {"policy", "policy/zonefile"},
	"policy/zonefile":           {"policy"},
	"policy/edition":            {"policy", "policy/health", "policy/steer", "policy/zonefile"},
	"policy/document":           {"policy", "policy/zonefile"}, // an endpoint's records are text that zonefile reads
	"policy/backup":             {"policy", "policy/dnskey"},
	"policy/dnskey":             {"policy"},
	"policy/keyfile":            {"policy", "policy/dnskey", "policy/zonefile"},
	"policy/change":             {"policy", "policy/wording", "policy/capacity", "policy/impact", "policy/backup", "policy/edition", "policy/safety", "policy/drill", "policy/health", "policy/steer", "policy/document", "policy/zonefile", "policy/rollover", "policy/dnskey"},
	"policy/snapshot":           {"policy/capacity", "policy", "policy/prefetch", "policy/edition", "policy/geo", "policy/steer", "policy/health", "policy/internal/grade", "policy/internal/whatif", "policy/wording", "policy/zonefile"}, // records are text in State and are converted to wire format here
	"policy/internal/auditscan": {"policy/auditlog"},
	"policy/assess":             {"policy", "policy/capacity", "policy/health", "policy/impact", "policy/internal/auditscan", "policy/internal/grade", "policy/internal/whatif", "policy/safety", "policy/snapshot", "policy/steer", "policy/wording"},
	"policy/shed":               {"policy", "policy/change", "policy/snapshot"},
	"dnsserver":                 {"policy", "policy/snapshot", "policy/geo", "dnsserver/answer", "dnsserver/tsig", "dnsserver/wire", "dnsserver/cookie", "dnsserver/limit", "dnsserver/sigcache"},
	"dnsserver/answer":          {"policy", "policy/prefetch", "policy/snapshot", "policy/geo", "dnsserver/wire", "dnsserver/cookie", "dnsserver/limit", "dnsserver/sign", "dnsserver/sigcache"},
	"dnsserver/sigcache":        {"policy", "policy/prefetch", "policy/dnskey", "dnsserver/sign", "dnsserver/wire"},
	"dnsserver/wire":            {"policy"},
	"dnsserver/xfrout":          {"policy", "policy/edition", "dnsserver", "dnsserver/sign", "dnsserver/tsig"},
	"dnsserver/cookie":          {},
	"dnsserver/sign":            {"policy", "policy/dnskey"},
	"dnsserver/limit":           {},
	"dnsserver/tsig":            {"policy"},
	"probes":                    {"policy", "policy/health", "probes/internal/pace", "probes/internal/route", "probes/internal/timeout", "probes/internal/trust"},
	"probes/internal/pace":      {},
	"probes/internal/route":     {},
	"probes/internal/timeout":   {},
	"probes/internal/trust":     {},
	"probes/peertest":           {},
	"raftstore":                 {"policy", "policy/change", "policy/health", "policy/safety", "raftstore/peer"},
	"raftstore/peer":            {"policy"},
	"deploy/release":            {},
	"web/api":                   {},
	"web/api/gen":               {},
	"web/internal/status":       {"policy/health", "policy/assess", "policy/wording", "policy", "policy/safety", "policy/snapshot", "policy/steer", "web/api", "web/internal/async"},
	"web/internal/suggest":      {"policy", "policy/assess", "policy/geo", "policy/snapshot", "web/api"},
	"web/internal/nameservers":  {"policy", "policy/assess", "policy/zonefile", "web/api"},
	"web/internal/async":        {},
	"web/internal/queue":        {},
	"web/routes":                {"web/api"},
	"web":                       {"policy/assess", "policy/wording", "policy/capacity", "policy", "policy/budget", "policy/impact", "policy/backup", "policy/change", "policy/drill", "policy/edition", "policy/safety", "policy/snapshot", "policy/document", "policy/zonefile", "policy/geo", "policy/health", "web/api", "web/internal/async", "web/internal/nameservers", "web/internal/queue", "web/internal/status", "web/internal/suggest", "web/routes", "policy/rollover", "policy/dnskey", "policy/keyfile"},
	"web/webtest":               {"policy/assess", "policy", "policy/change", "policy/drill", "policy/snapshot", "policy/document", "policy/zonefile", "policy/geo", "web", "dnsserver/sign"},
	"cmd/meridian":              {"policy/feature", "cmd/meridian/node", "cmd/meridian/client", "cmd/meridian/internal/manual", "docs", "cmd/meridian/internal/resolver", "cmd/meridian/internal/setup"},
	"cmd/meridian/externaldns":  {"web/api", "policy", "policy/zonefile"},
	"cmd/meridian/client":       {"cmd/meridian/internal/localadmin", "cmd/meridian/internal/dnsaddr", "cmd/meridian/tfconfig", "cmd/meridian/accesslog", "cmd/meridian/internal/typed", "cmd/meridian/internal/shipper", "policy/wording", "policy/capacity", "cmd/meridian/migrate", "cmd/meridian/zonecompare", "cmd/meridian/dnscheck", "cmd/meridian/externaldns", "web/api", "policy", "policy/backup", "policy/health", "policy/document", "policy/drill", "policy/zonefile", "policy/geo", "policy/keyfile", "cmd/meridian/internal/atomicfile", "cmd/meridian/internal/dnsclient"},
	"cmd/meridian/accesslog":    {},
	"cmd/meridian/dnscheck":     {"policy", "policy/dnskey", "policy/zonefile", "cmd/meridian/internal/dnsclient"},
	"cmd/meridian/migrate":      {"policy", "policy/document", "policy/zonefile", "policy/geo"},
	"cmd/meridian/node":         nil, // wires all the other packages together
	"cmd/meridian/node/update":  {"policy", "policy/change", "policy/zonefile", "dnsserver", "dnsserver/tsig", "dnsserver/wire"},
	"cmd/meridian/node/acme":    {"policy", "policy/change", "policy/zonefile", component + "egress", component + "timing"},
	"cmd/meridian/node/notify":  {"policy/assess", "policy", "policy/drill", "policy/snapshot", "policy/safety", "policy/wording", "policy/rollover", component + "egress", component + "paging", component + "timing"},
	"cmd/meridian/node/metrics": {"policy/assess", "policy", "policy/capacity", "policy/snapshot", "policy/steer", "dnsserver"},
	"cmd/meridian/node/dnstap":  {"policy", "policy/snapshot", "dnsserver", "dnsserver/wire"},
	"cmd/meridian/node/journal": {"policy", "policy/change", "cmd/meridian/internal/atomicfile"},
	"cmd/meridian/node/history": {"policy"},
	"cmd/meridian/node/cadence": {},

	"cmd/meridian/node/crashloop": {},
	"cmd/meridian/node/secondary": {"cmd/meridian/node/cadence", "policy", "policy/budget", "policy/change", "policy/zonefile", "dnsserver/tsig"},

	"cmd/terraform-provider-meridian": {"cmd/meridian/tfconfig", "web/api", "policy", "policy/zonefile"},
	"cmd/meridian/tfconfig":           {"web/api", "policy", "policy/document", "policy/zonefile"},

	"cmd/meridian/zonecompare": {"policy", "policy/geo", "policy/zonefile"},

	"cmd/meridian/internal/atomicfile": {},
	"cmd/meridian/internal/dnsaddr":    {"policy"},
	"cmd/meridian/internal/dnsclient":  {},
	"cmd/meridian/internal/typed":      {"policy"},
	"cmd/meridian/internal/resolver":   {},
	"cmd/meridian/internal/localadmin": {},
	"cmd/meridian/internal/setup":      {"cmd/meridian/internal/localadmin", "cmd/meridian/node/acme", "policy", "policy/backup", "web/api", "cmd/meridian/client", "cmd/meridian/node", "cmd/meridian/internal/atomicfile"},
	"cmd/meridian/internal/shipper":    {"policy", "cmd/meridian/accesslog"},

	"docs":                            {},
	"cmd/meridian/internal/manual":    {},
	"cmd/meridian/internal/reference": {"cmd/meridian/node", "policy/assess"},

	component + "agent":      {"policy", "probes", "raftstore/peer", "web", "cmd/meridian/node/crashloop", component + "alarms", component + "datadir", component + "find", component + "hostnames", component + "membership", component + "nodeconfig", component + "restart", component + "rpc", component + "timing", component + "vantage"},
	component + "alarms":     {"policy/assess", "policy", "raftstore/peer", "cmd/meridian/node/crashloop", component + "rpc", component + "timing"},
	component + "alerting":   {component + "incidents", "raftstore/peer", "policy", "policy/assess", "policy/snapshot", "cmd/meridian/node/notify", component + "alarms", component + "datadir", component + "find", component + "membership", component + "publish", component + "rpc", component + "timing", component + "vantage"},
	component + "breakglass": {"policy", "policy/safety", "policy/snapshot", component + "datadir"},
	component + "datadir":    {"cmd/meridian/internal/localadmin", "policy", "policy/backup", "policy/change", "raftstore", "raftstore/peer", "cmd/meridian/internal/atomicfile", "cmd/meridian/node/journal", component + "find", component + "nodeconfig", component + "timing"},
	component + "delegation": {"cmd/meridian/internal/dnsaddr", "policy", "policy/rollover", "probes", component + "dnsquery", component + "find"},
	component + "dnsquery":   {"policy", "policy/zonefile", "probes", "cmd/meridian/internal/dnsclient"},
	component + "dnsreach":   {"policy", "cmd/meridian/internal/dnsaddr", "cmd/meridian/internal/dnsclient", component + "datadir", component + "dnsquery", component + "find", component + "rpc", component + "timing"},
	component + "dnssec":     {"dnsserver/sign", "policy", "policy/change", "policy/rollover", "policy/zonefile", "probes", component + "datadir", component + "dnsquery", component + "find", component + "leader", component + "nodeconfig", component + "rpc", component + "timing"},
	component + "drills":     {"policy/assess", "policy", "policy/capacity", "policy/change", "policy/drill", "policy/edition", "policy/health", "policy/snapshot", component + "leader", component + "timing"},
	component + "egress":     {"policy/apierr", "policy/notification"},
	component + "events":     {"policy", "policy/impact", "policy/rollover", "policy/snapshot", "policy/wording", component + "alarms", component + "find"},
	component + "find":       {"policy"},
	component + "freshness":  {"policy", component + "rpc"},
	component + "hostnames":  {"policy", "policy/change", "policy/health", "cmd/meridian/internal/resolver", component + "find", component + "leader", component + "rpc", component + "timing", component + "vantage"},
	component + "incidents":  {"policy", "policy/assess", "policy/drill", "policy/snapshot", "policy/steer", "policy/wording", "web/api", "cmd/meridian/internal/atomicfile", "cmd/meridian/node/history", component + "find", component + "rpc", component + "timing", component + "window"},
	component + "island":     {"policy", "policy/health", "policy/snapshot", "policy/steer", component + "datadir", component + "find", component + "freshness", component + "rpc", component + "vantage"},
	component + "leader":     {"dnsserver", "policy", "policy/change", "policy/health", "policy/shed", "policy/snapshot", "probes", "cmd/meridian/node/cadence", component + "datadir", component + "timing", component + "vantage"},
	component + "membership": {"policy", "policy/change", "policy/health", "raftstore", "raftstore/peer", "cmd/meridian/internal/atomicfile", "cmd/meridian/node/cadence", "cmd/meridian/node/crashloop", "cmd/meridian/node/journal", component + "datadir", component + "find", component + "nodeconfig", component + "rpc", component + "timing"},
	component + "nodeconfig": {component + "egress", "cmd/meridian/internal/dnsaddr", "dnsserver", "policy", "policy/document", "cmd/meridian/node/acme", "cmd/meridian/node/dnstap", "cmd/meridian/node/metrics"},
	component + "nodetest":   {"policy", "policy/change", "policy/health", "policy/zonefile", "probes/peertest", component + "nodeconfig"},
	component + "paging":     {"policy"},
	component + "publish":    {"dnsserver", "dnsserver/answer", "policy", "policy/change", "policy/geo", "policy/health", "policy/safety", "policy/snapshot", component + "events", component + "find", component + "restart", component + "rpc", component + "timing"},
	component + "reload":     {"policy", "policy/geo", "cmd/meridian/node/acme", component + "datadir", component + "nodeconfig", component + "timing"},
	component + "requests":   {"policy", "policy/assess", "policy/snapshot", component + "find", component + "rpc", component + "timing"},
	component + "restart":    {},
	component + "rpc":        {"policy", "raftstore/peer"},
	component + "timing":     {"cmd/meridian/node/cadence"},
	component + "traffic":    {"policy/assess", "dnsserver", "policy", "policy/capacity", "policy/change", "policy/geo", "policy/snapshot", "raftstore/peer", component + "datadir", component + "find", component + "rpc", component + "timing"},
	component + "transfers":  {"dnsserver", "dnsserver/tsig", "dnsserver/xfrout", "policy", "policy/change", "policy/edition", "policy/snapshot", "probes", "raftstore/peer", "cmd/meridian/node/crashloop", "cmd/meridian/node/secondary", component + "find", component + "leader", component + "publish", component + "rpc", component + "timing"},
	component + "vantage":    {"policy", "policy/health", "policy/snapshot", "probes", "raftstore/peer", "cmd/meridian/node/cadence", "cmd/meridian/node/crashloop", "cmd/meridian/node/history", component + "find", component + "nodeconfig", component + "rpc", component + "timing", "cmd/meridian/internal/resolver"},
	component + "window":     {"cmd/meridian/internal/dnsaddr", "dnsserver", "policy", "policy/change", "policy/edition", "policy/snapshot", "policy/wording", "raftstore", "raftstore/peer", "cmd/meridian/internal/atomicfile", "cmd/meridian/node/metrics", component + "datadir", component + "find", component + "publish", component + "rpc", component + "timing"},
}

// bannedImports lists direct imports that packages must not have, with the reasons.
var bannedImports = []struct {
	packages string // regular expression
	imports  string // regular expression
	why      string
}{
	{`^(` + policyModel + `)$`, `^(net|net/http|os|log/slog|math/rand.*|crypto/rand|github.com/miekg/dns|github.com/hashicorp/.*|github.com/gin-gonic/.*)$`, "the data model does no I/O"},
	{`^policy/(health|steer|capacity|safety|drill|edition|backup|change|snapshot|assess)$`, `^(net|net/http|os|log/slog|math/rand.*|crypto/rand)$`, "rules are pure: every node must come to the same result"},
	{`^policy/(health|steer|safety|geo|change|snapshot|document)$`, `^github.com/miekg/dns$`, "zonefile is the only package of policy that knows miekg/dns"},
	{`^policy/geo$`, `^(os|net)$`, "geo takes bytes and opens no files"},
	{`^(policy.*|dnsserver.*|probes|web.*|cmd/.*)$`, `^github.com/hashicorp/raft.*$`, "raftstore is the only package with hashicorp/raft"},
	{`^(policy.*|dnsserver.*|probes|raftstore.*|cmd/.*)$`, `^github.com/gin-gonic/.*$`, "web is the only package with gin"},
}

// bannedDependencies lists packages of this module that a package must not depend
// on, even indirectly, with the reasons.
var bannedDependencies = []struct {
	pkg    string
	others string // regular expression
	why    string
}{
	{"cmd/meridian/client", `^(cmd/meridian/node.*|policy/(change|snapshot)|raftstore.*|probes|dnsserver.*|web)$`,
		"commands know the cluster by its API alone, so that whatever they do any program can do"},
}

// clockCall matches calls that read the clock or wait for it.
var clockCall = regexp.MustCompile(`\btime\.(Now|Since|Until|After|Tick|NewTimer|NewTicker|Sleep)\(`)

func TestHouseImports(t *testing.T) {
	for _, p := range listPackages(t) {
		allowed, ok := allowedImports[p.path()]
		if !ok && !strings.HasPrefix(p.path(), testTree) {
			t.Errorf("%s has no row in allowedImports", p.path())
			continue
		}
		if slices.Contains(allowed, "policy") {
			allowed = slices.Concat(allowed, policyLeaves)
		}

		for _, i := range p.Imports {
			if own, ok := strings.CutPrefix(i, module); ok && allowed != nil && own != "policy/message" && !slices.Contains(allowed, own) {
				t.Errorf("%s must not import %s", p.path(), own)
			}
			if strings.HasPrefix(i, module+testTree) && !strings.HasPrefix(p.path(), testTree) {
				t.Errorf("%s must not import the test package %s", p.path(), i)
			}

			for _, b := range bannedImports {
				if regexp.MustCompile(b.packages).MatchString(p.path()) && regexp.MustCompile(b.imports).MatchString(i) {
					t.Errorf("%s must not import %s: %s", p.path(), i, b.why)
				}
			}
		}
	}
}

func TestHouseDependencies(t *testing.T) {
	for _, a := range bannedDependencies {
		cmd := exec.Command("go", "list", "-deps", "./"+a.pkg)
		cmd.Dir = root
		out, err := cmd.Output()
		if err != nil {
			t.Fatal(err)
		}

		for dep := range strings.FieldsSeq(string(out)) {
			if own, ok := strings.CutPrefix(dep, module); ok && regexp.MustCompile(a.others).MatchString(own) {
				t.Errorf("%s must not depend on %s: %s", a.pkg, own, a.why)
			}
		}
	}
}

// The provider shares go.mod with the meridian binary, which must not link any of its libraries.
func TestHouseProviderLibraries(t *testing.T) {
	library := regexp.MustCompile(`(?m)^github.com/(hashicorp/(terraform-|go-plugin|yamux)|vmihailenco/|oklog/run).*`)
	for program, want := range map[string]bool{"./cmd/meridian": false, "./cmd/terraform-provider-meridian": true} {
		cmd := exec.Command("go", "list", "-deps", program)
		cmd.Dir = root
		out, err := cmd.Output()
		if err != nil {
			t.Fatal(err)
		}
		if found := library.FindAllString(string(out), -1); len(found) > 0 != want {
			t.Errorf("%s links these libraries of the provider: %q", program, found)
		}
	}
}

// The pure packages take the time as an argument, so that all nodes compute the same result.
func TestHouseClocks(t *testing.T) {
	for _, p := range listPackages(t) {
		if !regexp.MustCompile(`^(` + policyModel + `|policy/(health|steer|safety|geo|backup|change|snapshot|assess|document|zonefile))$`).MatchString(p.path()) {
			continue
		}

		for file, match := range grepSource(t, p.Dir, clockCall) {
			t.Errorf("%s reads a clock (%s): time comes in as a value", file, match)
		}
	}
}

// grepSource returns the first match of a pattern in each Go file of a directory, other than tests.
func grepSource(t *testing.T, dir string, pattern *regexp.Regexp) map[string][]byte {
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		t.Fatal(err)
	}

	matches := map[string][]byte{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if match := pattern.Find(text); match != nil && !strings.HasSuffix(file, "_test.go") {
			matches[file] = match
		}
	}
	return matches
}

func TestHousePackageComments(t *testing.T) {
	for _, p := range listPackages(t) {
		if p.Doc == "" {
			t.Errorf("package %s has no doc comment", p.path())
		}
	}
}

// The repository has a fixed set of top-level entries, and no file over 10 MiB.
func TestHouseTopLevel(t *testing.T) {
	allowed := []string{"cmd", "dnsserver", "probes", "policy", "raftstore", "web", "deploy", "docs", "go.mod", "go.sum", "Makefile", "LICENSE",
		"NOTICE", "README.md", "CHANGELOG.md", "SECURITY.md", ".ci", ".github", ".gitignore"}
	out, err := exec.Command("git", "-C", root, "ls-files").Output()
	if err != nil {
		t.Skip("not a git checkout")
	}

	for _, f := range strings.Fields(string(out)) {
		top, _, _ := strings.Cut(f, "/")
		if !slices.Contains(allowed, top) {
			t.Errorf("%s: %s is not part of the fixed top level", f, top)
		}
		if st, err := os.Stat(filepath.Join(root, f)); err == nil && st.Size() > 10<<20 {
			t.Errorf("%s has %d bytes; the limit is 10 MiB", f, st.Size())
		}
	}
}

// The Raft state machine must stay small: it only decodes, applies and swaps.
func TestHouseThinFSM(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(root, "raftstore/fsm.go"))
	if err != nil {
		t.Fatal(err)
	}
	if n := strings.Count(string(text), "\n"); n >= 100 {
		t.Errorf("raftstore/fsm.go has %d lines; under 100 is the plan", n)
	}
}
