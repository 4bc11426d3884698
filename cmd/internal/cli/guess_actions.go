package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
)

// An action is a wish that the common verbs do not cover. It has either read or advice.
type action struct {
	names    string // separated by commas; each has one or two words
	read     string // a command that changes nothing, and is run with the rest of the line
	advice   string // command lines, as in a subject
	onTarget bool   // the kind of a target may stand before or after it, as in region drain us-east
}

const runPlan = "drill start {PLAN}  # rehearse it\nfailover start {PLAN} --reason TEXT  # run it for real"

// actions lists what users try beside the common verbs.
var actions = []action{
	{names: "drain,disable,cordon,evacuate,maintenance", advice: "drain {TARGET} --reason TEXT", onTarget: true},
	{names: "undrain,enable,uncordon,failback", advice: "undrain {TARGET}", onTarget: true},
	{names: "share,weight", advice: "share {TARGET} PERCENT --reason TEXT", onTarget: true},
	{names: "force", advice: "force up {TARGET} --reason TEXT\nforce down {TARGET} --reason TEXT", onTarget: true},
	{names: "lift", advice: "lift {TARGET}", onTarget: true},
	{names: "simulate,simulate outage,drill outage,break", advice: "drill start --outage {TARGET}", onTarget: true},
	{names: "test", advice: "probe {SERVER}  # check a server now\ndrill start --outage {TARGET}  # rehearse its outage", onTarget: true},
	{names: "probe,ping,check", read: "probe", onTarget: true},
	{names: "explain", read: "explain", onTarget: true},
	{names: "why", advice: "describe {TARGET}  # why it is in its state\nexplain {NAME}  # why a client gets its answer", onTarget: true},
	{names: "dig,lookup,resolve,query", read: "dig", onTarget: true},

	{names: "run,start,rehearse,plan run,plan start,run plan,start plan", advice: runPlan},
	{names: "failover preflight,failover preview", advice: "failover start {PLAN} --reason TEXT --dry-run"},
	{names: "failover resume,failover continue", advice: "failover retry {ID}  # the step at which it is paused\nfailover skip --help"},
	{
		names:  "failover undo,failover back,failover revert,failover rollback",
		advice: "undrain TARGET  # once it is repaired\nfailover abort ID  # a real failover that is running",
	},
	{names: "approve", advice: "draft approve {ID}\ndrill approve {ID}\nfailover approve {ID}"},

	{names: "validate,lint", read: "check"},
	{names: "preview", read: "plan"},
	{names: "watch,top", read: "status --watch"},
	{names: "revert", advice: "undo {REVISION}  # only that one\nrollback {REVISION}  # everything after it"},
	{names: "export", advice: "get config\nzone export {ZONE}"},
	{names: "log,logs,events", advice: "incidents  # what failed\naudit  # who changed what"},
}

// targetNouns holds the words for what an action can apply to, with the prefix that turns a name into such a target.
var targetNouns = map[string]string{
	"server": "", "backend": "", "endpoint": "", "region": "region/", "provider": "provider/", "pool": "pool/", "service": "service/",
}

// strayNames has the advice for a name after a command that takes none. After other groups, a name is one to show.
var strayNames = map[string]string{
	"status": "describe {NAME}", // not run, because it succeeds for what is down, and a script would take that for health
	"drill":  "drill start {PLAN}  # rehearse a plan\ndrill start --outage {TARGET}\ndrill show {ID}",
	"failover": "failover start {PLAN} --reason TEXT  # run a plan for real\n" +
		"drain {TARGET} --reason TEXT  # move clients without a plan\nfailover show {ID}",
	"check":   "check -f {FILE}  # a document\ndescribe {NAME}  # the health of anything else",
	"apply":   "apply -f {FILE}",
	"plan":    "plan -f {FILE}  # preview a document\nget drill-plans {PLAN}",
	"audit":   "audit --object {OBJECT}\naudit --help",
	"history": "diff {REVISION}\naudit --object {OBJECT}",
	"context": "context use {NAME}\ncontext show {NAME}",
}

// findAction returns the action that the first one or two words name, and their number, which is 0 if there is none.
func findAction(words []string) (a action, used int) {
	for n := min(2, len(words)); n > 0; n-- {
		for _, a := range actions {
			if slices.Contains(strings.Split(a.names, ","), strings.Join(words[:n], " ")) {
				return a, n
			}
		}
	}
	return action{}, 0
}

// parseAction finds an action at the start of some words, with any noun before or after it. It returns the prefix for
// that noun, and how many words they are.
func parseAction(words []string) (a action, prefix string, used int) {
	if prefix, ok := targetNouns[words[0]]; ok {
		if a, n := findAction(words[1:]); a.onTarget {
			return a, prefix, 1 + n
		}
	}

	a, used = findAction(words)
	if used == 0 || used == len(words) {
		return a, "", used
	}

	if prefix, ok := targetNouns[words[used]]; ok && a.onTarget {
		return a, prefix, used + 1
	}
	if _, n := findSubject(words[1:]); n > 0 && used == 1 && verbs[words[0]] != 0 { // as in start drill
		return action{}, "", 0
	}
	return a, "", used
}

// guess returns the guess for an action that is the first used of some words. rest holds the flags.
func (a action) guess(words []string, used int, prefix string, rest []string) *guess {
	if a.read != "" {
		return &guess{args: slices.Concat(strings.Fields(a.read), words[used:], rest)}
	}

	name := ""
	if used == len(words)-1 { // of several words, the first may be a keyword, as in approve drill d17
		name = prefix + strings.TrimPrefix(words[used], prefix)
	}
	return &guess{advice: adviceFor(words[:used], a.advice, name)}
}

// guessAtName returns the guess for a command whose words are followed by one name, or nil. s is the command's subject.
func guessAtName(cmd *cobra.Command, s subject, words, rest []string) *guess {
	path, name := words[:len(words)-1], words[len(words)-1]

	cmd.SuggestionsMinimumDistance = 2 // which cobra sets only for its own suggestions
	mistyped := len(cmd.SuggestionsFor(name)) > 0
	if mistyped || !cmd.Runnable() {
		return nil
	}

	if advice, ok := strayNames[strings.Join(path, " ")]; ok {
		return &guess{advice: adviceFor(words, advice, name)}
	}

	switch {
	case !cmd.HasSubCommands() || !placeholder.MatchString(s.show):
		return nil
	case cmdutil.LooksLikeHost(name): // it cannot be meant as a subcommand
		return &guess{args: append(withName(s.show, name), rest...)}
	}
	return &guess{advice: adviceFor(words, s.show+"\n"+strings.Join(path, " ")+" --help", name)}
}
