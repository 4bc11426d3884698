package house

import (
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const (
	internal = "cmd/internal/"
	node     = "cmd/internal/node/"
)

// Sets of groups that several rules allow.
var (
	dataModel = []string{"policy/base", "policy/model", "policy"}
	allPolicy = with(dataModel, "policy/zones", "policy/document", "policy/health", "policy/answers", "policy/writes", "policy/views")
	servers   = with(allPolicy, "dnsserver", "probes", "raftstore", "web/api", internal+"host")

	// The layers of the node, from the bottom.
	nodeBase    = with(servers, node+"base", node+"telemetry", node+"local")
	nodeCluster = with(nodeBase, node+"cluster", node+"health")
	nodeServing = with(nodeCluster, node+"serving")
	nodeReports = with(nodeServing, node+"zones", node+"drains", node+"reports")
)

// groupImports lists what each group of packages may import from this module, beside its own packages. An item is another
// group or a single package. A package belongs to the group with the longest path that contains it.
var groupImports = map[string][]string{
	"policy/base":     {},
	"policy/model":    {"policy/base"},
	"policy":          dataModel,
	"policy/zones":    dataModel,
	"policy/document": with(dataModel, "policy/zones"),
	"policy/health":   with(dataModel, "policy/answers/geo"),
	"policy/answers":  with(dataModel, "policy/zones", "policy/health", "policy/views/wording"),
	"policy/writes":   with(dataModel, "policy/zones", "policy/health", "policy/answers", "policy/views/wording"),
	"policy/views":    with(dataModel, "policy/health", "policy/answers", "policy/writes"),

	"dnsserver":   with(dataModel, "policy/zones", "policy/answers"),
	"probes":      with(dataModel, "policy/health", "policy/views/alarm"),
	"raftstore":   with(dataModel, "policy/writes"),
	"web/api":     {},
	"web":         with(allPolicy, "web/api"),
	"web/webtest": with(allPolicy, "web/api", "web", "dnsserver/sign"),
	"docs":        {},
	"deploy":      {},

	node + "base":          servers,
	node + "base/nodetest": nodeBase,
	node + "telemetry":     with(servers, node+"base"),
	node + "local":         nodeBase,
	node + "cluster":       nodeCluster,
	node + "health":        with(nodeCluster, "web"),
	node + "serving":       nodeCluster,
	node + "zones":         nodeServing,
	node + "drains":        nodeServing,
	node + "reports":       nodeReports,
	node + "alerts":        nodeReports,
	internal + "node":      with(nodeReports, node+"alerts", "web"),

	internal + "host":        dataModel,
	internal + "migrate":     allPolicy,
	internal + "externaldns": with(allPolicy, "web/api"),
	internal + "tfconfig":    with(allPolicy, "web/api"),
	internal + "sidecar":     with(allPolicy, "web/api", internal+"host", internal+"cli/cmdutil"),
	internal + "cli":         with(allPolicy, "web/api", internal+"host", internal+"sidecar", internal+"migrate", internal+"externaldns", internal+"tfconfig"),
	internal + "setup":       with(allPolicy, "web/api", internal+"host", internal+"cli", internal+"node", node+"local"),
	internal + "serve":       with(servers, internal+"cli", internal+"node", internal+"setup", internal+"manual"),
	internal + "demo":        with(allPolicy, internal+"host", internal+"node", internal+"serve", internal+"manual"),

	internal + "manual":           {},
	internal + "manual/reference": with(allPolicy, internal+"node"),

	"cmd/meridian":                    {"docs", internal + "cli", internal + "setup", internal + "serve", internal + "demo", internal + "manual"},
	"cmd/terraform-provider-meridian": with(allPolicy, "web/api", internal+"tfconfig"),
}

func with(list []string, more ...string) []string { return slices.Concat(list, more) }

// groupOf returns the group of a package, or "." if it has none.
func groupOf(pkg string) string {
	for pkg != "." && groupImports[pkg] == nil {
		pkg = path.Dir(pkg)
	}
	return pkg
}

func TestHouseImports(t *testing.T) {
	for _, p := range listPackages(t) {
		if strings.HasPrefix(p.path(), testTree) {
			continue
		}

		group := groupOf(p.path())
		if hasGroups := group == "policy" || group == internal+"node"; group == "." || (hasGroups && group != p.path()) {
			t.Errorf("%s is in no group; move it into one, or add a rule to groupImports", p.path())
			continue
		}

		allowed := with(groupImports[group], group)
		for _, i := range p.Imports {
			if own, ok := strings.CutPrefix(i, module); ok && !slices.Contains(allowed, own) && !slices.Contains(allowed, groupOf(own)) {
				t.Errorf("%s must not import %s: see the rule for %s in groupImports", p.path(), own, group)
			}
		}
	}
}

// A rule for a folder that has been moved would check nothing.
func TestHouseGroupsExist(t *testing.T) {
	for group, allowed := range groupImports {
		for _, dir := range with(allowed, group) {
			if _, err := os.Stat(filepath.Join(root, dir)); err != nil {
				t.Errorf("the rule for %s: %v", group, err)
			}
		}
	}
}

// bannedImports lists further direct imports that packages must not have, with the reasons. All but the reason are
// regular expressions for whole paths.
var bannedImports = []struct {
	packages             []string
	except, imports, why string
}{
	{[]string{`policy.*`}, `.*/gen`, `net/http|os|log/slog|math/rand.*|crypto/rand`, "policy is pure: every node must come to the same result"},
	{[]string{`policy.*`}, `policy/writes/impact`, `net`, "policy opens no sockets; impact only parses hosts and ports"},
	{[]string{`policy.*`}, `policy/zones/zonefile`, `github.com/miekg/dns`, "zonefile is the only package of policy that knows miekg/dns"},
	{[]string{`policy/writes/.*`, `policy/answers/steer`, `policy/answers/edition`, `policy/answers/whatif`}, ``, module + `policy/answers/grade`,
		"nothing that is hashed may depend on a grade"},
	{[]string{internal + `cli/\w+`}, ``, module + internal + `cli/\w+cmd`, "the subjects of the command line share only cmdutil"},
	{[]string{`.*`}, `raftstore`, `github.com/hashicorp/raft.*`, "raftstore is the only package with hashicorp/raft"},
	{[]string{`.*`}, `web|web/.*`, `github.com/gin-gonic/.*`, "web is the only package with gin"},
}

// matches reports whether one of some regular expressions matches the whole of s.
func matches(s string, expressions ...string) bool {
	return regexp.MustCompile(`^(` + strings.Join(expressions, "|") + `)$`).MatchString(s)
}

// A ban that names no package, as after a move, would check nothing.
func TestHouseBansNamePackages(t *testing.T) {
	var patterns []string
	for _, b := range bannedImports {
		patterns = append(patterns, b.packages...)
		if own, ok := strings.CutPrefix(b.imports, module); ok {
			patterns = append(patterns, own)
		}
	}
	for _, b := range bannedDependencies {
		patterns = append(patterns, b.others...)
	}

	packages := listPackages(t)
	for _, pattern := range patterns {
		if !slices.ContainsFunc(packages, func(p listedPackage) bool { return matches(p.path(), pattern) }) {
			t.Errorf("no package matches %s", pattern)
		}
	}
}

func TestHouseBannedImports(t *testing.T) {
	for _, p := range listPackages(t) {
		for _, b := range bannedImports {
			if !matches(p.path(), b.packages...) || matches(p.path(), b.except) {
				continue
			}

			for _, i := range p.Imports {
				if matches(i, b.imports) {
					t.Errorf("%s must not import %s: %s", p.path(), i, b.why)
				}
			}
		}
	}
}

// bannedDependencies lists packages of this module that a package must not depend on, even indirectly, with the reasons.
var bannedDependencies = []struct {
	pkg    string
	others []string // regular expressions
	why    string
}{
	{internal + "cli", []string{internal + `node.*`, `policy/writes/change`, `policy/answers/snapshot`, `raftstore.*`, `probes`, `dnsserver.*`, `web`},
		"commands know the cluster by its API alone, so that whatever they do any program can do"},
	{"policy/writes/change", []string{`policy/base/budget`, `policy/answers/snapshot`, `policy/views/assess`, `policy/views/alarm`},
		"whatever Apply reaches must give the same results in every later release"},
}

func TestHouseDependencies(t *testing.T) {
	for _, b := range bannedDependencies {
		for dep := range strings.FieldsSeq(dependencies(t, "./"+b.pkg)) {
			if own, ok := strings.CutPrefix(dep, module); ok && matches(own, b.others...) {
				t.Errorf("%s must not depend on %s: %s", b.pkg, own, b.why)
			}
		}
	}
}

// The provider shares go.mod with the meridian binary, which must not link any of its libraries.
func TestHouseProviderLibraries(t *testing.T) {
	library := regexp.MustCompile(`(?m)^github.com/(hashicorp/(terraform-|go-plugin|yamux)|vmihailenco/|oklog/run).*`)
	for program, want := range map[string]bool{"./cmd/meridian": false, "./cmd/terraform-provider-meridian": true} {
		if found := library.FindAllString(dependencies(t, program), -1); len(found) > 0 != want {
			t.Errorf("%s links these libraries of the provider: %q", program, found)
		}
	}
}

// dependencies returns the packages that pkg depends on, one to a line.
func dependencies(t *testing.T, pkg string) string {
	t.Helper()
	cmd := exec.Command("go", "list", "-deps", pkg)
	cmd.Dir = root
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	return string(out)
}
