package drill

import "testing"

func TestNoteTextOfDecisions(t *testing.T) {
	for stored, want := range map[string]string{
		"approval waits for an approval":                            "waiting for an approval",
		"user/second approved approval (1 of 2)":                    "user/second approved the run (1 of 2)",
		"ci approved go (1 of 1)":                                   `ci approved the step "go" (1 of 1)`,
		"ci retried out (attempt 2)":                                `ci retried the step "out" (attempt 2)`,
		"ci skipped out":                                            `ci skipped the step "out"`,
		"waiting for an operator to retry or skip out, or to abort": `waiting for an operator to retry or skip the step "out", or to abort the run`,
		"healthy waits for up:pool/web":                             "healthy: waiting for pool/web to be up",
		"up:pool/web (0 of 2 servers are up)":                       "pool/web to be up (0 of 2 servers are up)",
		"promote failed: the server skipped it":                     "promote failed: the server skipped it",
	} {
		if got := NoteText(stored); got != want || NoteText(got) != want {
			t.Errorf("NoteText(%q) = %q, want %q", stored, got, want)
		}
	}
}
