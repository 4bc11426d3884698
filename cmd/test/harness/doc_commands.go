package harness

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

var updateSamples = flag.Bool("update", false, "write real output into the console blocks of the documentation")

// DocCommand is a "$ " line in a console block. A trailing comment such as "# exit code 2" sets the expected exit code.
type DocCommand struct {
	Position string // file:line
	Command  string
	exit     int
	end      int      // the command's last line in the page, counted from 1
	output   []string // the sample below it; without one, only the exit code is checked
}

// elision ends a sample that shows only the first lines of the output.
const elision = "..."

var (
	consoleFence = regexp.MustCompile("(?ms)^```console\n(.*?)^```")
	exitComment  = regexp.MustCompile(`# exit code (\d+)$`)
	// readOnlyCommand matches the commands that are safe to repeat.
	readOnlyCommand = regexp.MustCompile(`^meridian (status|capacity|get|describe|explain|dig|probe|plan|cluster status|drill (report|preflight))\b`)
)

// DocCommands returns the commands of a page, in order.
func DocCommands(file, text string) []DocCommand {
	var list []DocCommand
	for _, m := range consoleFence.FindAllStringSubmatchIndex(text, -1) {
		line := strings.Count(text[:m[2]], "\n")
		continued := false
		for l := range strings.Lines(text[m[2]:m[3]]) {
			line++
			l = strings.TrimSuffix(l, "\n")
			command, isCommand := strings.CutPrefix(l, "$ ")
			switch {
			case continued:
				list[len(list)-1].Command += "\n" + l
				list[len(list)-1].end = line
			case isCommand:
				c := DocCommand{Position: fmt.Sprintf("%s:%d", filepath.Base(file), line), Command: command, end: line}
				if e := exitComment.FindStringSubmatch(command); e != nil {
					c.exit, _ = strconv.Atoi(e[1])
				}
				list = append(list, c)
			case len(list) > 0:
				list[len(list)-1].output = append(list[len(list)-1].output, l)
			}
			continued = (isCommand || continued) && strings.HasSuffix(l, `\`)
		}
	}

	return list
}

// DocShell prepares a script as a reader would run it: in dir, with the binary under test on the path.
func DocShell(ctx context.Context, dir, script string, env ...string) (*exec.Cmd, error) {
	file, err := Binary()
	if err != nil {
		return nil, err
	}

	cmd := exec.CommandContext(ctx, "sh", "-c", script)
	cmd.Dir = dir
	cmd.Env = slices.Concat(os.Environ(), env, []string{
		"PATH=" + filepath.Dir(file) + ":" + os.Getenv("PATH"),
		"XDG_CACHE_HOME=" + filepath.Join(dir, ".cache"),
		"MERIDIAN_CONFIG=" + filepath.Join(dir, "contexts.yaml"),
	})
	return cmd, nil
}

// DocSession holds one environment per node that commands may use. The first is the default.
type DocSession [][]string

// DocSession returns the environments with which commands reach each node.
func (c *Cluster) DocSession() (s DocSession) {
	for _, p := range c.Nodes {
		s = append(s, []string{"MERIDIAN_ADDR=http://" + p.APIAddr, "MERIDIAN_TOKEN=" + AdminToken})
	}
	return s
}

// Run runs the command against the first node, and returns an error if the result differs from the page.
func (d DocCommand) Run(c *Cluster, dir string) error {
	_, err := d.Check(c.T, c.DocSession()[:1], dir)
	return err
}

// Check runs the command and returns its output. A read-only command is repeated, on each node in turn, until it
// matches: neither a slow node nor a new leader can fail it. A write runs once, so its sample must stop before any
// line that depends on timing, such as the table of nodes.
func (d DocCommand) Check(t *testing.T, s DocSession, dir string) (printed []string, err error) {
	tries := 0
	try := func() (err error) {
		printed, err = d.RunOnce(t, s[tries%len(s)], dir)
		tries++
		if err != nil || *updateSamples {
			return err
		}
		return sampleDrift(d.output, printed)
	}

	if readOnlyCommand.MatchString(d.Command) {
		err = Poll(time.Minute, try)
	} else {
		err = try()
	}
	return printed, err
}

// RunOnce runs the command, checks the exit code, and returns the output without warnings, which depend on the machine.
func (d DocCommand) RunOnce(t *testing.T, env []string, dir string) ([]string, error) {
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()

	cmd, err := DocShell(ctx, dir, d.Command, env...)
	if err != nil {
		return nil, err
	}

	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		return nil, err
	}
	if got := cmd.ProcessState.ExitCode(); got != d.exit {
		return nil, fmt.Errorf("exit code %d, want %d\n%s", got, d.exit, out)
	}

	lines := strings.Split(strings.TrimRight(strings.ReplaceAll(string(out), dir, "~"), "\n"), "\n")
	return slices.DeleteFunc(lines, func(l string) bool { return strings.HasPrefix(l, "warning: ") }), nil
}

// sampleMasks hide the values that change between runs. Words and the punctuation of dates remain.
var sampleMasks = []Replacement{
	{regexp.MustCompile(`\s+`), " "},
	{regexp.MustCompile(`\b(\d+(\.\d+)?(ns|µs|ms|s|m|h))+\b`), "DURATION"},
	{regexp.MustCompile(`\b(Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)\b`), "MONTH"},
	{regexp.MustCompile(`\b[0-9a-f]{8,}\b|\d+`), "0"},
	{regexp.MustCompile(`\b(us-east|eu-central|ap-southeast)\b`), "REGION"},
	{regexp.MustCompile(`\b(leader|follower|voter)\b`), "ROLE"},
	{regexp.MustCompile(`\b(draining|drained)\b`), "DRAIN"}, // a TTL window may close before the next command
}

// maskSample replaces the parts of an output line that vary between runs, so that lines can be compared.
func maskSample(line string) string {
	for _, m := range sampleMasks {
		line = m.Pattern.ReplaceAllString(line, m.With)
	}
	return strings.TrimSpace(line)
}

// sampleDrift returns an error for the first line of a sample that the program did not print. Order and extra lines are
// ignored.
func sampleDrift(sample, printed []string) error {
	found := map[string]bool{elision: true}
	for _, l := range printed {
		found[maskSample(l)] = true
	}

	for _, l := range sample {
		if !found[maskSample(l)] {
			return fmt.Errorf("the sample shows %q; rerun with -update if this output is right:\n%s", l, strings.Join(printed, "\n"))
		}
	}
	return nil
}

// withSamples returns the page with each command's sample replaced by its output.
func withSamples(text string, commands []DocCommand, printed [][]string) string {
	lines := strings.Split(text, "\n")
	for i, d := range slices.Backward(commands) {
		n, sample := len(d.output), printed[i]
		if n == 0 || sample == nil {
			continue
		}
		if d.output[n-1] == elision && len(sample) >= n {
			sample = append(slices.Clone(sample[:n-1]), elision)
		}
		lines = slices.Replace(lines, d.end, d.end+n, sample...)
	}

	return strings.Join(lines, "\n")
}

// RunCommands runs the commands of a page in dir and returns how many ran. With -update, it rewrites the page's
// samples.
func (s DocSession) RunCommands(t *testing.T, dir, file, text string) (ran int) {
	t.Helper()
	_, noCurl := exec.LookPath("curl")
	commands := DocCommands(file, text)
	printed := make([][]string, len(commands))
	for i, d := range commands {
		if strings.HasPrefix(d.Command, "curl ") && noCurl != nil {
			t.Logf("%s: skipped, curl is not installed", d.Position)
			continue
		}
		ran++
		var err error
		if printed[i], err = d.Check(t, s, dir); err != nil {
			t.Errorf("%s: the command does not do as documented: %v\n$ %s", d.Position, err, d.Command)
		}
	}

	if updated := withSamples(text, commands, printed); *updateSamples && updated != text {
		if err := os.WriteFile(file, []byte(updated), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return ran
}

// Replacement replaces the matches of a regular expression.
type Replacement struct {
	Pattern *regexp.Regexp
	With    string
}
