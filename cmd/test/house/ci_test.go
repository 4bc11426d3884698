package house

import (
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// bash returns a command that runs one of the repository's scripts.
func bash(t *testing.T, script string, args ...string) *exec.Cmd {
	t.Helper()
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip(err)
	}

	harness.ReadRepoFile(t, script) // so that go test notices when the script changes
	return exec.Command("bash", append([]string{filepath.Join(harness.Root, script)}, args...)...)
}

// firstMatches returns what the first group of pattern matches in each of its matches in text.
func firstMatches(pattern, text string) []string {
	var list []string
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		list = append(list, match[1])
	}
	return list
}

func TestWorkflowsRunEveryGroup(t *testing.T) {
	help, err := bash(t, ".ci/run", "--help").Output()
	if err != nil {
		t.Fatal(err)
	}

	const group = `(?m)^  (\S+)`
	gate, long, _ := strings.Cut(string(help), "\nThe long tier")
	for file, want := range map[string][]string{
		"ci.yml":  firstMatches(group, gate),
		"all.yml": append([]string{"lint"}, firstMatches(group, long)...),
	} {
		lists := firstMatches(`groups: [^\[]*\[([^\]]+)\]`, harness.ReadRepoFile(t, ".github/workflows/"+file))
		if got := firstMatches(`"([a-z0-9-]+)"`, strings.Join(lists, " ")); !slices.Equal(got, want) {
			t.Errorf("%s runs the groups %q, want %q", file, got, want)
		}
	}

	cases := firstMatches(`(?m)^\t([a-z0-9-]+)\) .*steps `, harness.ReadRepoFile(t, ".ci/run"))
	if want := firstMatches(group, string(help)); !slices.Equal(cases, want) {
		t.Errorf(".ci/run has steps for the groups %q, want %q", cases, want)
	}
}

// The Makefile finds the gate's tests by this mark, so one in a helper or a subtest would leave them out of the gate.
func TestGateMarksAreInTestFunctions(t *testing.T) {
	marked := shell(t, harness.Root, "make --no-print-directory gate-tests")
	calls := shell(t, harness.Root, `grep -rhE --include '*.go' --exclude-dir node_modules --exclude-dir bin '^\s*tier\.Gate\(' .`)

	names := strings.Fields(marked)
	if want := strings.Count(calls, "\n") + 1; len(names) != want {
		t.Errorf("the Makefile finds %d of the %d calls of tier.Gate; call it at the top of the test function", len(names), want)
	}
	for _, name := range names {
		if !strings.HasPrefix(name, "Test") {
			t.Errorf("%s calls tier.Gate, but is no test", name)
		}
	}
}

func TestMissingServersFailTheRun(t *testing.T) {
	const (
		debian = "  unbound is not installed; .ci/install names the packages\n"
		conda  = "  tofu is not installed; .ci/install names the packages\n"
		step   = "Skipped: the race detector, because a C compiler is not installed.\n"
		other  = "  long tier: takes minutes\n      probes: TestRedis\n"
	)

	for _, c := range []struct {
		report     string
		micromamba bool
		want       string // the line that is named, or "" if the run passes
	}{
		{other, true, ""},
		{other + debian, false, debian},
		{step, false, step},
		{conda, false, ""},
		{conda, true, conda},
	} {
		cmd := bash(t, ".ci/missing", strconv.FormatBool(c.micromamba))
		cmd.Stdin = strings.NewReader("Skipped:\n" + c.report + "\nFailed: a test that prints that dig is not installed\n")
		out, err := cmd.Output()
		if (err == nil) != (c.want == "") || !strings.Contains(string(out), c.want) {
			t.Errorf("%q with micromamba = %t: %v, want a failure only for %q:\n%s", c.report, c.micromamba, err, c.want, out)
		}
	}
}

// The go command succeeds if -run matches nothing, so a renamed test would silently leave its target.
func TestMakefileNamesExistingTests(t *testing.T) {
	tests := shell(t, harness.Root, `find cmd dnsserver policy probes raftstore web -name node_modules -prune -o \
		-name '*_test.go' -exec grep -h '^func Test' {} +`)
	tests = regexp.MustCompile(`(?m)^func |\(.*`).ReplaceAllString(tests, "")

	makefile := strings.ReplaceAll(harness.ReadRepoFile(t, "Makefile"), "$$", "$")
	var patterns []string
	for _, flag := range regexp.MustCompile(`-run '?([^'"\s$][^'"\s]*)`).FindAllStringSubmatch(makefile, -1) {
		patterns = append(patterns, strings.Split(flag[1], "|")...)
	}
	for _, list := range firstMatches(`(?m)^UPGRADES = '(.*)'`, makefile) {
		patterns = append(patterns, strings.Split(list, "|")...)
	}

	for _, pattern := range patterns {
		pattern, _, _ = strings.Cut(pattern, "/")
		if pattern != "^$" && !regexp.MustCompile("(?m)"+pattern).MatchString(tests) {
			t.Errorf("the Makefile names %s, but no test matches it", pattern)
		}
	}
}

// describeFiles returns the mode and the content or link target of each file in dir.
func describeFiles(t *testing.T, dir string) map[string]string {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}

	files := map[string]string{}
	for _, entry := range entries {
		path := filepath.Join(dir, entry.Name())
		info, err := entry.Info()
		if err != nil {
			t.Fatal(err)
		}

		// Each of these fails for some kinds of file.
		content, _ := os.ReadFile(path)
		target, _ := os.Readlink(path)
		files[entry.Name()] = info.Mode().String() + " " + target + string(content)
	}
	return files
}

// installWith runs .ci/apt-install with policy-rc.d in dir. Its apt-get runs script, provided that services are refused.
func installWith(t *testing.T, dir, script string) error {
	t.Helper()
	programs := t.TempDir()
	apt := "#!/bin/sh\n\"$POLICY_RC_D\"\n[ $? = 101 ] || exit 3\n" + script + "\n"
	if err := os.WriteFile(filepath.Join(programs, "apt-get"), []byte(apt), 0o755); err != nil {
		t.Fatal(err)
	}

	cmd := bash(t, ".ci/apt-install", "no-such-package")
	cmd.Env = []string{"PATH=" + programs + ":" + os.Getenv("PATH"), "POLICY_RC_D=" + filepath.Join(dir, "policy-rc.d")}
	return cmd.Run()
}

func TestAptInstallRestoresPolicy(t *testing.T) {
	const killed = -1

	machines := map[string]string{
		"no policy":   "",
		"file":        "echo 'exit 0' >policy-rc.d; chmod 750 policy-rc.d",
		"link":        "echo 'exit 0' >other; ln -s other policy-rc.d",
		"broken link": "ln -s missing policy-rc.d",
	}
	outcomes := []struct {
		name   string
		apt    string
		status int
	}{
		{"apt succeeds", "", 0},
		{"apt fails", "exit 100", 100},
		{"SIGTERM", "kill $PPID", killed},
		{"SIGKILL", "kill -9 $PPID", killed},
	}

	for machine, setup := range machines {
		for _, c := range outcomes {
			t.Run(machine+", "+c.name, func(t *testing.T) {
				dir := t.TempDir()
				shell(t, dir, setup)
				before := describeFiles(t, dir)

				err := installWith(t, dir, c.apt)
				status := 0
				if exit, ok := errors.AsType[*exec.ExitError](err); ok {
					status = exit.ExitCode()
				}
				if status != c.status {
					t.Fatalf("the script ended with status %d (%v), want %d", status, err, c.status)
				}

				// Only the next run can clean up after SIGKILL.
				if c.name == "SIGKILL" {
					if err := installWith(t, dir, ""); err != nil {
						t.Fatal(err)
					}
				}

				if after := describeFiles(t, dir); !maps.Equal(after, before) {
					t.Errorf("the script left the files %q, want %q", after, before)
				}
			})
		}
	}
}

func TestReleaseReplaysLogsWithPinnedGo(t *testing.T) {
	if version := harness.ReadRepoFile(t, "deploy/go-version"); !regexp.MustCompile(`^1\.\d+\.\d+\n$`).MatchString(version) {
		t.Errorf("deploy/go-version has %q, want one exact version", version)
	}

	want := []string{"go-version-file: deploy/go-version", "make test-replay", "gh release create"}
	steps := regexp.MustCompile(strings.Join(want, "|"))
	if got := steps.FindAllString(harness.ReadRepoFile(t, ".github/workflows/release.yml"), -1); !slices.Equal(got, want) {
		t.Errorf("release.yml has the steps %q, want %q", got, want)
	}
}
