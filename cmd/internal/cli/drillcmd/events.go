package drillcmd

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
	"github.com/meridian-gtm/meridian/web/api"
)

// heldUpAfter is how long a TTL window must wait for a node or a secondary before that is an event.
const heldUpAfter = 3 * time.Second

// An eventPrinter prints one line for each event of a run that is being followed.
type eventPrinter struct {
	out, progress io.Writer
	printed       map[string]bool      // a long timeline loses entries in the middle, so positions cannot be used
	waitingSince  map[string]time.Time // by step and what it waits for
}

func newEventPrinter(out, progress io.Writer) *eventPrinter {
	return &eventPrinter{out: out, progress: progress, printed: map[string]bool{}, waitingSince: map[string]time.Time{}}
}

// print prints the events of a run that are new.
func (p *eventPrinter) print(r api.Drill, now time.Time) {
	for _, n := range r.Timeline {
		if text := eventText(r, n); text != "" && p.isNew(fmt.Sprint(n.At.UnixNano(), text)) {
			printTimelineEntry(p.out, n.At, phaseWidth(r), phaseText(r, n.Phase, n.Text), text)
		}
	}

	for _, st := range r.Steps {
		if !isHeldUp(st) {
			continue
		}

		key := st.Name + " " + st.WaitingFor
		if since, ok := p.waitingSince[key]; !ok {
			p.waitingSince[key] = now
		} else if now.Sub(since) >= heldUpAfter && p.isNew(key) {
			fmt.Fprintln(p.progress, stepWait(r, st))
		}
	}
}

// isNew reports whether this is the first call with a key.
func (p *eventPrinter) isNew(key string) bool {
	seen := p.printed[key]
	p.printed[key] = true
	return !seen
}

// eventText returns the line for an entry of a run's timeline, or "" if the next entry or the result says the same.
func eventText(r api.Drill, n api.DrillNote) string {
	switch n.Code {
	case "ended":
		return ""
	case "step-started":
		if slices.ContainsFunc(r.Steps, func(st api.DrillStepRun) bool { return st.Name == n.Text && st.Kind == policy.StepWebhook }) {
			return n.Text + ": calling the webhook"
		}
		return ""
	case "awaiting-approval":
		return n.Text + ": meridian drill approve " + r.Id
	}
	return noteText(n)
}

// noteText returns the text of an entry of a timeline, without the name of its step if the phase says as much.
func noteText(n api.DrillNote) string {
	name, rest, ok := strings.Cut(n.Text, ": ")
	if ok && (name == n.Phase || slices.Contains(builtInSteps[n.Phase], name)) {
		return rest
	}
	return n.Text
}

// builtInSteps has, by phase, the names that Meridian gives to the steps of a plan that has none of its own.
var builtInSteps = map[string][]string{
	policy.DrillDraining:   {"outage", "force-down", "ignore-vantage", "silence-node"},
	policy.DrillRestoring:  {"restore", "restore-all"},
	policy.DrillRecovering: {"recover"},
}

// phaseText returns the word for a phase of a run. text is as for drill.PhaseText.
func phaseText(r api.Drill, phase, text string) string {
	return drill.PhaseText(phase, text, storedSteps(r.Steps))
}

// phaseWidth returns the width of the column of phases while a run is followed.
func phaseWidth(r api.Drill) int {
	width := 0
	for _, st := range r.Steps {
		width = max(width, len(phaseText(r, st.Phase, st.Name)))
	}
	return width
}

// isHeldUp reports whether a step waits for something that the timeline does not name.
func isHeldUp(st api.DrillStepRun) bool {
	awaitsWindow := st.Kind == policy.StepWindow || st.Kind == policy.StepUntilBelow
	return (awaitsWindow || st.Stalled) && st.WaitingFor != "" && !strings.HasPrefix(st.WaitingFor, drill.AwaitedCaches)
}

// printBypasses warns of the hosts, zones and records whose clients a run cannot move.
func printBypasses(out io.Writer, r api.Drill) {
	for _, c := range r.Checks {
		if drill.IsBypass(c.Name) && c.Result != policy.CheckOK {
			fmt.Fprintln(out, "warning:", c.Text)
		}
	}
}
