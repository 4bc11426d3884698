package drill

import (
	"regexp"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// plainNotes gives the words in which stored entries of a timeline are shown. The entries of earlier releases have no code,
// so the patterns match the text.
var plainNotes = []struct {
	stored *regexp.Regexp
	shown  string
}{
	{regexp.MustCompile(`^(\S+: )every vantage now treats its probes of (.+) as timed out$`), "${1}the health checks of $2 now count as timed out"},
	{regexp.MustCompile(`^(\S+: )the vantages voted (.+) down after (\S+)$`), "${1}the nodes found $2 down after $3"},
	{regexp.MustCompile(`^(\S+: )(?:simulating an outage of|down, as if measured:) (.+)$`), "${1}down (simulated outage): $2"},
	{regexp.MustCompile(`^(\S+: )(\S+(?:, \S+)*) left the answers$`), "$1$2 left the answers"},
	{regexp.MustCompile(`^(\S+: )(?:old answers have expired for all clients that respect TTLs|no well-behaved client has an older answer any more)$`), "${1}cached answers have expired"},
	{regexp.MustCompile(`^the (?:TTL )?window closes in ([^\s,;]+)(?:, when [^;]+)?(;.*)?$`), "cached answers expire in $1$2"},
	{regexp.MustCompile(`^the TTL window closed$`), "cached answers expired"},

	// A step's name is any word, such as "out", so it is quoted where it would read as part of the sentence.
	{regexp.MustCompile(`^approval waits for `), `waiting for `},
	{regexp.MustCompile(`^(\S+) approved approval (\(\d+ of \d+\))$`), `$1 approved the run $2`},
	{regexp.MustCompile(`^(\S+) (approved|retried) (\S+) (\(\d+ of \d+\)|\(attempt \d+\))$`), `$1 $2 the step "$3" $4`},
	{regexp.MustCompile(`^(\S+) skipped (\S+)$`), `$1 skipped the step "$2"`},
	{regexp.MustCompile(`^(\S+) forced (\S+) to drain at once`), `$1 forced the step "$2" to drain at once`},
	{regexp.MustCompile(`^(waiting for an operator to retry or skip) (\S+), or to abort$`), `$1 the step "$2", or to abort the run`},
	{regexp.MustCompile(`^(\S+) waits for up:(\S+)$`), `$1: waiting for $2 to be up`},
	{regexp.MustCompile(`^(\S+) waits for signal:(\S+)$`), `$1: waiting for the signal $2`},
	{regexp.MustCompile(`(^|for )up:(\S+) (\(\d+ of \d+ servers are up\))`), `${1}$2 to be up $3`},
}

// NoteText returns the text of a timeline's entry as people are shown it. Text that it has returned stays the same.
func NoteText(stored string) string {
	for _, note := range plainNotes {
		if note.stored.MatchString(stored) {
			return serverWords(note.stored.ReplaceAllString(stored, note.shown))
		}
	}
	return stored
}

// PhaseText returns the word for a phase of a run with some steps. A simulated outage is stored in the phase of a drain.
// text is the entry of the timeline that is in the phase, or "" for the phase that the run is in now.
func PhaseText(phase, text string, steps []policy.DrillStepRun) string {
	if phase == policy.DrillWindow {
		return "cache expiry"
	}
	if phase != policy.DrillDraining {
		return phase
	}

	name, _, _ := strings.Cut(text, " ")
	i := slices.IndexFunc(steps, func(st policy.DrillStepRun) bool {
		return st.Name == strings.TrimSuffix(name, ":") || (text == "" && st.State == policy.StepRunning && st.Phase == phase)
	})
	if i >= 0 {
		steps = steps[i : i+1]
	}

	if isSimulated(steps) {
		return "simulated outage"
	}
	return phase
}

// isSimulated reports whether the first of some steps that takes anything out of service only simulates its outage.
func isSimulated(steps []policy.DrillStepRun) bool {
	for i := range steps {
		switch steps[i].Kind {
		case policy.StepDrain:
			return false
		case policy.StepOutage, policy.StepForceDown, policy.StepVantage, policy.StepSilence:
			return true
		}
	}
	return false
}
