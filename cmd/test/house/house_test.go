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
	"sync"
	"testing"
)

// root is the repository root, relative to this package.
const root = "../../.."

const module = "github.com/meridian-gtm/meridian/"

// listedPackage is one package in the output of `go list -json`.
type listedPackage struct {
	ImportPath, Name, Doc, Dir string
	Imports                    []string
}

// path returns the import path relative to the module.
func (p listedPackage) path() string { return strings.TrimPrefix(p.ImportPath, module) }

var goList = sync.OnceValues(func() ([]byte, error) {
	cmd := exec.Command("go", "list", "-json=ImportPath,Name,Doc,Dir,Imports", "./...")
	cmd.Dir = root
	return cmd.Output()
})

// listPackages returns every package of the module.
func listPackages(t *testing.T) []listedPackage {
	t.Helper()
	out, err := goList()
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

// testTree holds the black-box tests and their harness. Its packages need no import rule
// and may import anything, but no other package may import them.
const testTree = "cmd/test/"

// policyLeaves are the packages below policy. A package that may import policy may import them too, and
// the table of alarms.
var policyLeaves = []string{
	"policy/model/acmecert", "policy/base/apierr", "policy/model/auditlog", "policy/base/cowtree", "policy/base/dnszone", "policy/base/feature", "policy/model/feed",
	"policy/model/location", "policy/model/monitor", "policy/model/notification", "policy/views/querystats", "policy/model/schedule", "policy/model/secrets",
	"policy/model/tail", "policy/base/textfile", "policy/model/tsigkey", "policy/base/units", "policy/model/zonesign",
}

// policyModel is a regular expression for policy, its leaves and their internal helpers.
var policyModel = "policy|policy/internal/.*|" + strings.Join(policyLeaves, "|")

// importRules lists, for each package, the packages of this module that it may import directly; nil allows all of them.
type importRules map[string][]string

// allowedImports returns the rule for a package, and reports whether it has one. Every package needs one.
func allowedImports(path string) ([]string, bool) {
	for _, rules := range []importRules{libraryImports, commandImports, nodeImports} {
		if allowed, ok := rules[path]; ok {
			return allowed, true
		}
	}
	return nil, false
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
	{`^policy/answers/geo$`, `^(os|net)$`, "geo takes bytes and opens no files"},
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
	{"cmd/internal/cli", `^(cmd/internal/node.*|policy/(change|snapshot)|raftstore.*|probes|dnsserver.*|web)$`,
		"commands know the cluster by its API alone, so that whatever they do any program can do"},
}

// clockCall matches calls that read the clock or wait for it.
var clockCall = regexp.MustCompile(`\btime\.(Now|Since|Until|After|Tick|NewTimer|NewTicker|Sleep)\(`)

func TestHouseImports(t *testing.T) {
	for _, p := range listPackages(t) {
		allowed, ok := allowedImports(p.path())
		if !ok && !strings.HasPrefix(p.path(), testTree) {
			t.Errorf("%s has no rule; add one to imports_*_test.go", p.path())
			continue
		}
		if slices.Contains(allowed, "policy") {
			allowed = slices.Concat(allowed, policyLeaves, []string{"policy/views/alarm"})
		}

		for _, i := range p.Imports {
			if own, ok := strings.CutPrefix(i, module); ok && allowed != nil && own != "policy/base/message" && !slices.Contains(allowed, own) {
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
		if strings.HasSuffix(file, "_test.go") {
			continue
		}

		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if match := pattern.Find(text); match != nil {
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
