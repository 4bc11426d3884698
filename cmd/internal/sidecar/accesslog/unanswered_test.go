package accesslog

import (
	"encoding/json"
	"errors"
	"os"
	"strings"
	"testing"
	"unicode/utf8"
)

// outcome names the way in which a line counts.
func outcome(line string) string {
	switch r, err := Parse(line); {
	case errors.Is(err, ErrNotRequest):
		return "skipped"
	case err != nil:
		return err.Error()
	case r.Failed() && r.Unanswered:
		return "unanswered"
	case r.Failed():
		return "failed"
	case r.Status != 0:
		return "served"
	}
	return "unmeasured"
}

func TestOutcomesOfRequests(t *testing.T) {
	text, err := os.ReadFile("testdata/outcomes.txt")
	if err != nil {
		t.Fatal(err)
	}

	for row := range strings.SplitSeq(string(text), "\n") {
		if row == "" || strings.HasPrefix(row, "#") {
			continue
		}

		want, line, _ := strings.Cut(row, "\t")
		quoted, _ := json.Marshal(line + "\n")
		for _, wrapped := range []string{
			line,
			"Dec 26 03:04:05 web1 server[7]: " + strings.ReplaceAll(line, "\t", "#011"),
			"2026-12-26T03:04:05.1Z stdout F " + line,
			`{"log":` + string(quoted) + `,"stream":"stdout"}`,
			`{"MESSAGE":` + string(quoted) + `}`,
		} {
			if got := outcome(wrapped); got != want {
				t.Errorf("%s\ngot %s, want %s", wrapped, got, want)
			}
		}
	}
}

// A line's outcome is a possible one, and is the same in a container's log.
func FuzzOutcome(f *testing.F) {
	text, err := os.ReadFile("testdata/outcomes.txt")
	if err != nil {
		f.Fatal(err)
	}

	for row := range strings.SplitSeq(string(text), "\n") {
		if _, line, ok := strings.Cut(row, "\t"); ok {
			f.Add(line)
		}
	}

	f.Fuzz(func(t *testing.T, line string) {
		r, err := Parse(line)
		if err != nil {
			return
		}
		if r.Status != 0 && (r.Status < 100 || r.Status > 999) {
			t.Errorf("%q has the status %d", line, r.Status)
		}

		quoted, _ := json.Marshal(line + "\n")
		if got, want := outcome(`{"log":`+string(quoted)+`}`), outcome(line); got != want && utf8.ValidString(line) {
			t.Errorf("%q counts as %s in a container's log, want %s", line, got, want)
		}
	})
}
