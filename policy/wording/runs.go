package wording

import "regexp"

// runPhrases reword the stored messages of drills and real failovers. A step's name is any word, such as "out", so it is
// quoted where it would read as part of the sentence.
var runPhrases = []struct {
	stored *regexp.Regexp
	shown  string
}{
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

// RunMessage returns a stored message of a drill or a real failover in the words that people are shown.
func RunMessage(text string) string {
	for _, phrase := range runPhrases {
		text = phrase.stored.ReplaceAllString(text, phrase.shown)
	}
	return text
}
