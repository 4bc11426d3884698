package incidents

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/assess"
	"github.com/meridian-gtm/meridian/web/api"
)

// A kind says what was so during a period.
type kind string

const (
	kindEffect  kind = "effect"  // failures kept the services in a state other than up
	kindFailure kind = "failure" // the targets had failed, which concerned the services
	kindServed  kind = "served"  // the failed targets were in the services' answers
	kindCached  kind = "cached"  // they had left those, but the TTL window was open
)

// severity lists the states of an incident, mildest first.
var severity = []assess.State{assess.StateUp, assess.StateFallback, assess.StateDegraded, assess.StateDown}

// gravity returns the position of a state in severity, or 0.
func gravity(s assess.State) int { return max(0, slices.Index(severity, s)) }

// fails reports whether clients get errors in a state.
func fails(s assess.State) bool { return s == assess.StateDown || s == assess.StateDegraded }

// A period is what one node saw of some services or targets for a time. Its lists are sorted, and never modified.
type period struct {
	facts
	Services   []string   `json:"services,omitempty"`
	Targets    []string   `json:"targets,omitempty"`
	LastAnswer int64      `json:"lastAnswer,omitempty"` // with the targets, for kindCached
	Changes    []revision `json:"changes,omitempty"`    // that came just before

	// Servers holds the names of the targets that are servers, for kindFailure. Older releases did not record them.
	Servers map[string]string `json:"servers,omitempty"`

	node string
}

// facts is what the services and targets of a period have in common.
type facts struct {
	Kind kind `json:"kind"`
	span
	Behind bool `json:"behind,omitempty"` // the node was not up to date
	Cut    bool `json:"cut,omitempty"`    // the record ends here, but the trouble may have lasted

	effect
	cause
	removal

	// Release 0.5.0 recorded whole incidents, and only the sum of an effect's periods.
	Incident string `json:"incident,omitempty"`
	Lasted   int64  `json:"lasted,omitempty"`
	Partial  bool   `json:"partial,omitempty"`
}

// An effect says how clients fared. The other kinds of period have only the worst State that their targets caused.
type effect struct {
	State   assess.State `json:"state,omitempty"`
	Outage  assess.Code  `json:"outage,omitempty"`
	Clients string       `json:"clients,omitempty"` // who had the outage, if not everybody
	Held    string       `json:"held,omitempty"`    // a target that worked, but that a control kept out
	Moves   moves        `json:"moves,omitempty"`
}

// A cause says how targets failed.
type cause struct {
	Code     assess.Code `json:"code,omitempty"`
	Why      string      `json:"why,omitempty"`
	Rate     int         `json:"rate,omitempty"` // of failed probes, in percent, if they were unreliable
	Region   string      `json:"region,omitempty"`
	Whole    bool        `json:"whole,omitempty"`    // the rest of their pools had failed too
	Regional bool        `json:"regional,omitempty"` // and so had their region
	Partly   bool        `json:"partly,omitempty"`   // their servers worked in other pools

	First     int64 `json:"first,omitempty"`     // the first failed probe; 0 if unknown
	Since     int64 `json:"since,omitempty"`     // the verdict
	Needed    span  `json:"needed,omitzero"`     // when it was among the causes of an effect
	Excused   int64 `json:"excused,omitempty"`   // since when they have been drained or unused
	Recovered bool  `json:"recovered,omitempty"` // at the end of the period
	Replaced  bool  `json:"replaced,omitempty"`  // or removed, likewise
	// Onset marks the period in the answers or caches that followed the verdict. Clients got the targets before it too.
	Onset bool `json:"onset,omitempty"`
}

// A removal is the total of one decision's departures on one node.
type removal struct {
	Reason    string `json:"reason,omitempty"` // as in policy.Departure.Cause
	Index     uint64 `json:"index,omitempty"`
	Decided   int64  `json:"decided,omitempty"`
	Committed int64  `json:"committed,omitempty"`
	Published int64  `json:"published,omitempty"`
	Closes    int64  `json:"closes,omitempty"`
	TTL       uint32 `json:"ttl,omitempty"`
	Late      bool   `json:"late,omitempty"` // the node was catching up
}

// isFailover reports whether the reason of a departure is the endpoint's health.
func isFailover(reason string) bool {
	return reason == policy.DepartureVerdict || reason == policy.DepartureIsland
}

// A revision is a change that may have caused trouble.
type revision struct {
	Number uint64 `json:"number,omitempty"`
	Text   string `json:"text"`
}

// A watch is a time in which a node was recording.
type watch struct {
	span
	Behind bool `json:"behind,omitempty"`
}

// moves is a comparable list of moves. Each is a line with the places and countries between tabs.
type moves string

// maxMoves limits the moves of one effect.
const maxMoves = 32

func encodeMoves(list []api.IncidentMove) moves {
	var lines []string
	for _, m := range list {
		lines = append(lines, strings.Join(append([]string{m.From, m.To}, m.Countries...), "\t"))
	}

	lines = sortedSet(lines)
	return moves(strings.Join(lines[:min(len(lines), maxMoves)], "\n"))
}

func (m moves) decode() (list []api.IncidentMove) {
	for line := range strings.SplitSeq(string(m), "\n") {
		if fields := strings.Split(line, "\t"); len(fields) >= 2 {
			list = append(list, api.IncidentMove{From: fields[0], To: fields[1], Countries: fields[2:]})
		}
	}
	return list
}

// comparePeriods orders periods by time, with causes before their effects. It ignores who recorded them.
func comparePeriods(a, b *period) int {
	order := cmp.Or(
		cmp.Compare(a.From, b.From),
		cmp.Compare(b.Kind, a.Kind),
		cmp.Compare(a.Since, b.Since),
		cmp.Compare(a.To, b.To),
	)
	if order != 0 {
		return order
	}

	order = cmp.Or(slices.Compare(a.Targets, b.Targets), slices.Compare(a.Services, b.Services))
	if order != 0 || a.facts == b.facts {
		return order
	}
	return cmp.Compare(fmt.Sprint(a.facts), fmt.Sprint(b.facts))
}

// sortedSet sorts a list in place, and returns it without repeats.
func sortedSet(list []string) []string {
	slices.Sort(list)
	return slices.Compact(list)
}

// union returns the names in any of the lists, sorted. It reads a list that is given many times only once.
func union(lists [][]string) []string {
	read := map[*string]int{}
	names := map[string]bool{}
	for _, list := range lists {
		if len(list) > 0 && read[&list[0]] < len(list) {
			read[&list[0]] = len(list)
			for _, name := range list {
				names[name] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// has reports whether a sorted list contains a name.
func has(sorted []string, name string) bool {
	_, found := slices.BinarySearch(sorted, name)
	return found
}

// overlap reports whether two sorted lists have a name in common.
func overlap(a, b []string) bool {
	if len(a) > len(b) {
		a, b = b, a
	}
	return slices.ContainsFunc(a, func(name string) bool { return has(b, name) })
}
