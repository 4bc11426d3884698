package harness

import (
	"strings"
	"testing"
)

func TestDocsSampleDrift(t *testing.T) {
	for _, c := range []struct {
		sample, printed string
		drifts          bool
	}{
		{"until 2026-01-02 03:04:05Z (c7)", "until 2031-11-30 23:59:00Z (c1234)", false},
		{"since Jan 2 03:04Z", "since Nov 30 23:59Z", false},
		{"ns1  us-east  leader  0s ago", "ns2 eu-central voter 1m2.5s ago", false},
		{"took 12ms", "took 870µs", false},
		{"by 0a1b2c3d", "by 12345678", false},
		{"a\nb\n...", "b\nextra\na", false},
		{"since 2026-01-02 03:04:05Z", "since Jan 2 03:04:05Z", true},
		{"since 2026-01-02 03:04:05Z", "since 2026-01-02 03:04:05.678Z", true},
		{"Made zone a.", "Created zone a.", true},
		{"NAME  TTL", "NAME  TTL  TYPE", true},
	} {
		if err := sampleDrift(strings.Split(c.sample, "\n"), strings.Split(c.printed, "\n")); (err != nil) != c.drifts {
			t.Errorf("%q against %q: got %v, want drift = %v", c.sample, c.printed, err, c.drifts)
		}
	}
}

func TestDocsSampleUpdate(t *testing.T) {
	const page = "```console\n$ whole \\\n  --flag\nold\n$ quiet\n$ excerpt\nold\n...\n```\n"
	const want = "```console\n$ whole \\\n  --flag\na\nb\n$ quiet\n$ excerpt\na\n...\n```\n"
	out := []string{"a", "b"}
	if got := withSamples(page, DocCommands("page", page), [][]string{out, out, out}); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
