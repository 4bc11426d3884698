package terraform

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }

// program is the command under test: tofu, unless `make terraform TF=terraform` asks for the other.
var program = cmp.Or(os.Getenv("MERIDIAN_TF"), "tofu")

// providerMirror returns the directory with the provider, which it builds once. It skips the test without tofu.
func providerMirror(t *testing.T) string {
	t.Helper()
	harness.RequireProgram(t, program)

	dir, err := harness.ProviderMirror()
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// startCluster starts a cluster without any configuration, in ns unless that is nil. It skips the test without tofu.
func startCluster(t *testing.T, nodes int, ns *harness.Namespace) *harness.Cluster {
	t.Helper()
	providerMirror(t) // so that nothing compiles beside the nodes
	c := harness.NewCluster(t)
	c.Nodes = c.Nodes[:nodes]
	if ns != nil {
		c.Client = &http.Client{Transport: &http.Transport{DialContext: ns.DialContext}}
	}

	for i, node := range c.Nodes {
		node.NS = ns
		c.Start(i)
	}

	harness.Eventually(t, 2*time.Minute, "every node votes", func() error { return c.CheckVoters(nodes) })
	harness.Eventually(t, 2*time.Minute, "the cluster accepts owners", func() error {
		return c.CallAPI(0, http.MethodPost, "/changes/plan", "application/json", []byte(`{"changes":[{"putObject":{"region":{"name":"x","owner":"x"}}}]}`), nil)
	})
	return c
}

// call calls the first node's API with a body in JSON, and returns the response.
func call(c *harness.Cluster, method, path, body string) string {
	c.T.Helper()
	var response json.RawMessage
	c.Must(c.CallAPI(0, method, path, "application/json", []byte(body), &response))
	compact, err := json.Marshal(response)
	c.Must(err)
	return string(compact)
}

// stack is a directory in which tofu runs.
type stack struct {
	t   *testing.T
	c   *harness.Cluster // nil if the stack has none
	dir string
	ns  *harness.Namespace
	env []string
}

// newStack returns an initialized stack that manages c, which may be nil.
func newStack(t *testing.T, c *harness.Cluster) *stack {
	t.Helper()
	plugins := providerMirror(t)

	s := &stack{t: t, c: c, dir: t.TempDir()}
	settings := filepath.Join(s.dir, "settings.tfrc")
	harness.WriteFile(t, settings, fmt.Sprintf("provider_installation {\n  filesystem_mirror {\n    path = %q\n  }\n}\n", plugins))
	var addresses []string
	if c != nil {
		for _, node := range c.Nodes {
			addresses, s.ns = append(addresses, node.APIAddr), node.NS
		}
	}

	s.env = append(os.Environ(), "TF_CLI_CONFIG_FILE="+settings, "TF_CLI_ARGS=-no-color", "TF_INPUT=0", "TF_IN_AUTOMATION=1", "CHECKPOINT_DISABLE=1",
		"MERIDIAN_ADDR="+strings.Join(addresses, ","), "MERIDIAN_TOKEN="+harness.AdminToken, "MERIDIAN_CA=")
	s.write("")
	s.must("init")
	return s
}

// write replaces the stack's configuration. It adds the terraform block if that is missing.
func (s *stack) write(hcl string) {
	if !strings.Contains(hcl, "required_providers") {
		hcl = tfconfig.Preamble + hcl
	}
	harness.WriteFile(s.t, filepath.Join(s.dir, "main.tf"), hcl)
}

// edit replaces text in the stack's configuration.
func (s *stack) edit(old, replacement string) {
	s.t.Helper()
	text := s.file("main.tf")
	if !strings.Contains(text, old) {
		s.t.Fatalf("the configuration lacks %q:\n%s", old, text)
	}
	s.write(strings.ReplaceAll(text, old, replacement))
}

func (s *stack) file(name string) string {
	s.t.Helper()
	text, err := os.ReadFile(filepath.Join(s.dir, name))
	if err != nil {
		s.t.Fatal(err)
	}
	return string(text)
}

// command returns the command that runs tofu in the stack.
func (s *stack) command(args ...string) *exec.Cmd {
	cmd := s.ns.Command(append([]string{program}, args...)...)
	cmd.Dir = s.dir
	cmd.Env = slices.Clone(s.env)
	return cmd
}

// watch starts a query loop, and returns a function that ends it and fails the test if a name was out of DNS meanwhile.
func (s *stack) watch() (check func()) {
	stop := watch(s.t, s.c)
	return func() {
		for _, gap := range stop() {
			s.t.Error("during the apply,", gap)
		}
	}
}

// run runs tofu, and returns its output and exit code. It watches the cluster's names during every apply.
func (s *stack) run(args ...string) (string, int) {
	if s.c != nil && (args[0] == "apply" || args[0] == "destroy") {
		defer s.watch()()
	}

	out, err := s.command(args...).CombinedOutput()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return string(out), exit.ExitCode()
	} else if err != nil {
		return err.Error(), -1
	}
	return string(out), 0
}

// exits runs tofu, fails the test unless it exits with the given code, and returns its output.
func (s *stack) exits(want int, args ...string) string {
	s.t.Helper()
	out, code := s.run(args...)
	if code != want {
		s.t.Fatalf("tofu %s exits with %d, want %d:\n%s\nmain.tf:\n%.6000s", args[0], code, want, harness.Tail([]byte(out), 8000), s.file("main.tf"))
	}
	return out
}

func (s *stack) must(args ...string) string {
	s.t.Helper()
	return s.exits(0, args...)
}
func (s *stack) apply() string {
	s.t.Helper()
	return s.must("apply", "-auto-approve")
}
func (s *stack) applyFails() string {
	s.t.Helper()
	return s.exits(1, "apply", "-auto-approve")
}
func (s *stack) destroy() string {
	s.t.Helper()
	return s.must("destroy", "-auto-approve")
}
func (s *stack) planIsEmpty() string {
	s.t.Helper()
	return s.must("plan", "-detailed-exitcode")
}
func (s *stack) planHasChanges() string {
	s.t.Helper()
	return s.exits(2, "plan", "-detailed-exitcode")
}

// contains checks that text has each of wants, however it is wrapped. A want that starts with "!" must be absent.
func contains(t *testing.T, text string, wants ...string) {
	t.Helper()
	flat := strings.Join(strings.Fields(text), " ")
	for _, want := range wants {
		if phrase, absent := strings.CutPrefix(want, "!"); strings.Contains(flat, phrase) == absent {
			t.Errorf("want %q in:\n%s", want, text)
		}
	}
}

// checkEmpty checks that the cluster has no configuration and no zones.
func checkEmpty(t *testing.T, c *harness.Cluster) {
	t.Helper()
	harness.Eventually(t, time.Minute, "everything is destroyed", func() error {
		const builtIn = `"safetyRules":[{"name":"keep-names","maxRemoved":"20%"}]` // it stays unless it was imported
		config := strings.Replace(call(c, http.MethodGet, "/config", ""), builtIn, "", 1)
		if left := config + call(c, http.MethodGet, "/zones", ""); left != `{}{"items":[]}` {
			return fmt.Errorf("left: %.2000s", left)
		}
		return nil
	})
}
