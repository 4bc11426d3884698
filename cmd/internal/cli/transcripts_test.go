package cli

import (
	"bytes"
	"flag"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/webtest"
)

var updateTranscripts = flag.Bool("update-transcripts", false, "write what the commands print into testdata/cli")

// TestTranscripts runs the command lines in testdata/cli and compares their output. Each file is a session with a new
// cluster: "$ meridian ..." runs a command (">file" saves its output, "<file" is its input), and "% ..." is a directive
// that manipulates the cluster. The archive's files are placed in the working directory.
func TestTranscripts(t *testing.T) {
	files, err := filepath.Glob("testdata/cli/*.txtar")
	if err != nil || len(files) == 0 {
		t.Fatal("no transcripts", err)
	}

	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txtar"), func(t *testing.T) {
			path, err := filepath.Abs(file)
			if err != nil {
				t.Fatal(err)
			}

			archive, err := txtar.ParseFile(path)
			if err != nil {
				t.Fatal(err)
			}

			got := newTranscriptSession(t, archive).replay(string(archive.Comment))
			if *updateTranscripts {
				archive.Comment = []byte(got)
				if err := os.WriteFile(path, txtar.Format(archive), 0o644); err != nil {
					t.Fatal(err)
				}
			}

			if want := string(archive.Comment); got != want {
				t.Errorf("%s differs (go test ./cmd/internal/cli -run Transcripts -update-transcripts writes what it is now):\n%s", file, firstDifference(want, got))
			}
		})
	}
}

// transcriptSession is the test node and directories in which one transcript runs.
type transcriptSession struct {
	t     *testing.T
	node  *webtest.Node
	url   string
	cache string
	dir   string
}

func newTranscriptSession(t *testing.T, archive *txtar.Archive) *transcriptSession {
	s := &transcriptSession{t: t, node: webtest.New(), cache: t.TempDir(), dir: t.TempDir()}
	h := web.New(web.Config{Node: s.node, Log: slog.New(slog.DiscardHandler)})
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)

	s.url = server.URL
	t.Chdir(s.dir)
	t.Setenv("XDG_CACHE_HOME", s.cache)
	t.Setenv("MERIDIAN_CONFIG", filepath.Join(s.cache, "config.yaml"))
	t.Setenv("MERIDIAN_ADDR", s.url)
	t.Setenv("MERIDIAN_TOKEN", webtest.Token)

	for name, text := range map[string]string{"example.com.zone": webtest.Zone, "meridian.yaml": webtest.Document} {
		s.writeFile(name, []byte(text))
	}

	for _, f := range archive.Files {
		s.writeFile(f.Name, f.Data)
	}
	return s
}

func (s *transcriptSession) writeFile(name string, text []byte) {
	if err := os.WriteFile(filepath.Join(s.dir, name), text, 0o600); err != nil {
		s.t.Fatal(err)
	}
}

// replay executes a transcript and returns it with the current output.
func (s *transcriptSession) replay(transcript string) string {
	var b strings.Builder
	quiet := true // in a comment block, whose lines are not command output
	for line := range strings.Lines(transcript) {
		line = strings.TrimSuffix(line, "\n")
		switch {
		case strings.HasPrefix(line, "$ meridian "):
			b.WriteString(line + "\n" + s.run(strings.TrimPrefix(line, "$ meridian ")) + "\n")
			quiet = false
		case strings.HasPrefix(line, "% "):
			s.runDirective(strings.Fields(line)[1:])
			b.WriteString(line + "\n")
		case strings.HasPrefix(line, "# "):
			b.WriteString(line + "\n")
			quiet = true
		case quiet && line != "":
			b.WriteString(line + "\n")
		}
	}

	return b.String()
}

// runDirective executes a "% ..." line of a transcript.
func (s *transcriptSession) runDirective(words []string) {
	switch words[0] {
	case "cutoff":
		s.node.SetUnreachable(words[1], true)
	case "feature":
		s.node.SetFeature(feature.Latest - 1)
	case "earlier", "upgraded":
		s.node.SetOlderVersion(words[0] == "earlier", words[1:]...)
	case "outage":
		s.node.FailWrites(apierr.Errorf(apierr.Unavailable, "no leader: a majority of the voters cannot be reached"))
	case "verdict":
		var status policy.Status
		if err := status.UnmarshalText([]byte(words[2])); err != nil {
			s.t.Fatal(err)
		}
		s.node.SetVerdict(words[1], status)
	case "judge":
		state := s.node.State()
		s.node.RecordVerdicts(health.Step(state, state.Checks(), nil, health.Rule{}, state.Clock)...) // evaluates signals only, since there are no reports
	case "hold":
		s.node.HoldVerdict(words[1], words[2], words[3:]...)
	case "setenv":
		s.t.Setenv(words[1], strings.ReplaceAll(strings.Join(words[2:], " "), "$URL", s.url))
	default:
		s.t.Fatalf("the transcript says %q", words)
	}
}

// run executes a command line and returns its output, followed by the exit code unless that is 0.
func (s *transcriptSession) run(line string) string {
	var out, errs bytes.Buffer
	var input []byte
	args, keep := []string{}, ""
	for _, w := range splitDoubleQuoted(strings.ReplaceAll(line, "$URL", s.url)) {
		switch {
		case strings.HasPrefix(w, ">"):
			keep = w[1:]
		case strings.HasPrefix(w, "<"):
			var err error
			if input, err = os.ReadFile(w[1:]); err != nil {
				s.t.Fatal(err)
			}
		default:
			args = append(args, strings.ReplaceAll(w, "$CACHE", s.cache))
		}
	}

	code := execute(s.t.Context(), args, bytes.NewReader(input), &out, &errs)
	if keep != "" {
		s.writeFile(keep, out.Bytes())
		out.Reset()
	}

	text := out.String() + errs.String()
	if code != 0 {
		text += fmt.Sprintf("[exit code %d]\n", code)
	}
	return strings.NewReplacer(s.url, "$URL", s.cache, "$CACHE", s.dir, "$DIR").Replace(text)
}

// splitDoubleQuoted splits a command line at spaces, keeping text in double quotes together.
func splitDoubleQuoted(line string) []string {
	var list []string
	for i, part := range strings.Split(line, `"`) {
		if i%2 == 1 {
			list[len(list)-1] += part
			continue
		}

		fields := strings.Fields(part)
		if i > 0 && len(fields) > 0 && !strings.HasPrefix(part, " ") {
			list[len(list)-1] += fields[0]
			fields = fields[1:]
		}

		list = append(list, fields...)
		if strings.HasSuffix(part, " ") || len(list) == 0 {
			list = append(list, "")
		}
	}

	var full []string
	for _, w := range list {
		if w != "" {
			full = append(full, w)
		}
	}
	return full
}

// firstDifference shows the first line in which two texts differ, with its context.
func firstDifference(want, got string) string {
	a, b := strings.Split(want, "\n"), strings.Split(got, "\n")
	i := 0
	for i < min(len(a), len(b)) && a[i] == b[i] {
		i++
	}
	around := func(l []string) string { return strings.Join(l[max(0, min(i-4, len(l))):min(len(l), i+8)], "\n") }
	return fmt.Sprintf("line %d\n--- is\n%s\n--- was\n%s", i+1, around(b), around(a))
}
