package message

import (
	"regexp"
	"slices"
	"strings"
)

// This is the only file that reads a message's words. It is for text that has no code, because it was stored below
// feature level 12 or comes from a node that is too old. Those words no longer change, and nothing needs to be added here.

// LegacyCode returns the code of a message that was stored without one, or "".
func LegacyCode(text string) string {
	for _, m := range legacyCodes {
		if m.words.MatchString(text) {
			return m.code
		}
	}
	return ""
}

// legacyCodes holds the patterns by which [LegacyCode] recognizes messages.
var legacyCodes = []struct {
	code  string
	words *regexp.Regexp
}{
	{NeedsForce, regexp.MustCompile(`^it is refused as it is: |force \(--force, or \?force=true\)$`)},
	{NeedsReview, regexp.MustCompile(`(make a draft of it|create a draft) \(meridian draft create\)$`)},
	{NoRollback, regexp.MustCompile(`: no rollback reaches beyond revision \d+$`)},
	{ControlBack, regexp.MustCompile(` comes back, as control/\S+: lift it if it is over$`)},
	{SignedImport, regexp.MustCompile(` is signed \(DNSSEC\), (and its signatures are not served|but Meridian does not serve imported signatures)`)},
}

// legacyBatch matches the prefix that feature levels below 12 store before the cause of a rejected batch.
var legacyBatch = regexp.MustCompile(`^change \d+ of \d+ \(\S+\) is refused, so none is made: `)

// LegacyCause returns the refusal of a batch without the number of the change.
func LegacyCause(text string) string { return legacyBatch.ReplaceAllString(text, "") }

// LegacyRcode returns the index of the name that starts the refusal of a dynamic update, or -1.
func LegacyRcode(text string, names []string) int {
	name, _, _ := strings.Cut(text, ": ")
	return slices.Index(names, name)
}

// LegacySameCondition reports whether two reasons for pausing a ramp name the same condition.
func LegacySameCondition(a, b string) bool {
	return a[strings.LastIndexByte(a, '(')+1:] == b[strings.LastIndexByte(b, '(')+1:]
}

// LegacySame reports whether a stored text is the legacy wording of t.
func LegacySame(stored string, t Text) bool { return stored == t.Legacy() }

// LegacyUnknownInput reports whether a message of a node that is too old refuses a key or a parameter as unknown.
func LegacyUnknownInput(text string) bool {
	return strings.HasPrefix(text, "unknown key ") || strings.HasPrefix(text, "unknown parameter ")
}
