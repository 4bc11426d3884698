package house

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// shell runs a script in dir and returns its output. It passes on no settings of the caller's make or Git.
func shell(t *testing.T, dir, script string) string {
	t.Helper()
	for _, program := range []string{"make", "git"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip(err)
		}
	}

	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = dir
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "GIT_CONFIG_NOSYSTEM=1", "GO=true"}
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("the script %q failed: %v\n%s", script, err, out)
	}
	return strings.TrimSpace(string(out))
}

func TestMakeHelpListsEveryTarget(t *testing.T) {
	internal := []string{"compile-black-box"}
	makefile := harness.ReadRepoFile(t, "Makefile")
	phony := strings.Fields(strings.Join(regexp.MustCompile(`(?m)^\.PHONY:.*`).FindAllString(makefile, -1), " "))
	help := shell(t, harness.Root, "make help")

	for _, rule := range regexp.MustCompile(`(?m)^([a-z0-9-]+):`).FindAllStringSubmatch(makefile, -1) {
		target := rule[1]
		if !slices.Contains(phony, target) {
			t.Errorf("%s is not in .PHONY", target)
		}
		if !strings.Contains(help, "\n  "+target+" ") && !slices.Contains(internal, target) {
			t.Errorf("make help does not list %s; give it a ## comment", target)
		}
	}

	headings := regexp.MustCompile(`(?m)^\w+$`).FindAllString(help, -1)
	if want := []string{"Build", "Test", "Measure"}; !slices.Equal(headings, want) {
		t.Errorf("make help has the headings %q, want %q", headings, want)
	}

	if plain := shell(t, harness.Root, "make -n"); !strings.Contains(plain, "-o bin/meridian") {
		t.Errorf("make without a target does not build:\n%s", plain)
	}
}
