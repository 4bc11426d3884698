package cli

import (
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// TestEveryDurationFlagExplainsBareNumbers finds the duration flags by their help, so that it notices new ones.
func TestEveryDurationFlagExplainsBareNumbers(t *testing.T) {
	flagLine := regexp.MustCompile(`(?m)^ +(?:-\w, )?--([a-z-]+) (?:string|duration)(.*)$`)
	duration := regexp.MustCompile(`\b\d+[smhd]\b|how long|how often|longer than`)
	found := 0
	root := rootCommand()
	eachCommand(root, func(c *cobra.Command) {
		for _, m := range flagLine.FindAllStringSubmatch(c.LocalFlags().FlagUsages(), -1) {
			name := m[1]
			if !duration.MatchString(m[2]) || ((name == "since" || name == "until") && c.Name() != "residual") { // these refuse a number
				continue
			}

			found++
			var errs strings.Builder
			c.SetErr(&errs)
			if err := c.Flags().Set(name, "90"); err != nil {
				t.Errorf("%s --%s 90: %v, want a number without a unit to be accepted", c.CommandPath(), name, err)
			}

			root.PersistentPreRun(c, nil)
			if !strings.Contains(errs.String(), "--"+name+" 90 has no unit, so it was read as 90 seconds (1m30s)") {
				t.Errorf("%s --%s 90 does not say how it was read; add it to durationFlagNames", c.CommandPath(), name)
			}
		}
	})

	if found < 30 {
		t.Errorf("only %d duration flags were found", found)
	}
}

func TestBareDurationMeansSeconds(t *testing.T) {
	t.Parallel()
	addr := apiServer(t, loadedNode(t)).URL
	for duration, noted := range map[string]bool{"90": true, "90s": false} {
		out, code := runLine(t, addr, "drain region/us-east --reason x --dry-run --for "+duration, "")
		if code != 0 || !strings.Contains(out, `"expiresIn": "1m30s"`) || strings.Contains(out, "has no unit") != noted {
			t.Errorf("--for %s: exit code %d: %s", duration, code, out)
		}
	}
}
