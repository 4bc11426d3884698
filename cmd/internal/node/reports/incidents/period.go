package incidents

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/web/api"
)

// A kind says what was true during a period.
type kind string

const (
	kindEffect  kind = "effect"  // failures kept the services in a state other than up
	kindFailure kind = "failure" // the targets had failed, and that mattered to the services
	kindServed  kind = "served"  // the failed targets were still in the services' answers
	kindCached  kind = "cached"  // the failed targets had left the answers, but could still be cached
)

// severity lists the states of an incident, mildest first.
var severity = []assess.State{assess.StateUp, assess.StateFallback, assess.StateDegraded, assess.StateDown}

// gravity returns the position of a state in severity, so that states can be compared. It returns 0 for a state that is
// not listed, such as "unknown".
func gravity(s assess.State) int { return max(0, slices.Index(severity, s)) }

// fails reports whether clients get errors in a state.
func fails(s assess.State) bool { return s == assess.StateDown || s == assess.StateDegraded }

// A period is what one node saw of some services or targets for a time. It is the only thing that is recorded about an
// incident. A target is what failed, such as "endpoint/web/a" or "pool/web". A period's lists are sorted, and never
// modified.
type period struct {
	facts
	Services   []string   `json:"services,omitempty"`
	Targets    []string   `json:"targets,omitempty"`
	LastAnswer int64      `json:"lastAnswer,omitempty"` // when the targets were last answered, for kindCached
	Changes    []revision `json:"changes,omitempty"`    // the revisions that may have caused the trouble

	// Servers holds, by target, the name of the server behind an endpoint or address, for kindFailure. Older releases
	// did not record the names.
	Servers map[string]string `json:"servers,omitempty"`
	// Addresses holds the address or hostname of each of those servers. Releases up to 0.7.0 did not record them.
	Addresses map[string]string `json:"addresses,omitempty"`

	node string // the node that recorded the period, which merge takes from the segment
}

// facts is what the services and targets of a period have in common. It is comparable, so that pack can use it as a
// key.
type facts struct {
	Kind kind `json:"kind"`
	span
	Behind bool `json:"behind,omitempty"` // the node was not up to date
	Cut    bool `json:"cut,omitempty"`    // the record ends at To, but the trouble may have lasted longer

	effect  // for kindEffect
	cause   // for kindFailure, and in part for kindServed and kindCached
	removal // for kindCached

	// These fields are set only in periods that come from release 0.5.0. It recorded whole incidents, and for an effect
	// that came and went, only the total time.
	Incident string `json:"incident,omitempty"` // the ID that 0.5.0 gave the incident
	Lasted   int64  `json:"lasted,omitempty"`   // the effect's total time, without its breaks
	Partial  bool   `json:"partial,omitempty"`  // 0.5.0 did not see the whole incident
}

// An effect says how the clients of a service fared. Periods of other kinds than kindEffect use only State, for the
// worst state that their targets caused.
type effect struct {
	State   assess.State `json:"state,omitempty"`
	Outage  assess.Code  `json:"outage,omitempty"`  // the kind of outage, if there was one
	Clients string       `json:"clients,omitempty"` // which clients had the outage; "" for all
	Held    string       `json:"held,omitempty"`    // a target that worked, but that a control kept out
	Moves   moves        `json:"moves,omitempty"`   // where clients went
}

// A cause says how targets failed.
type cause struct {
	Code     assess.Code `json:"code,omitempty"` // such as assess.Down or assess.Unreliable
	Why      string      `json:"why,omitempty"`  // such as the probes' error
	Rate     int         `json:"rate,omitempty"` // the percentage of failed probes, if unreliable
	Region   string      `json:"region,omitempty"`
	Whole    bool        `json:"whole,omitempty"`    // the rest of the targets' pools had failed too
	Regional bool        `json:"regional,omitempty"` // the targets' whole region had failed
	Partly   bool        `json:"partly,omitempty"`   // the targets' servers still worked in other pools

	First     int64 `json:"first,omitempty"`     // when the first probe failed; 0 if unknown
	Since     int64 `json:"since,omitempty"`     // when the verdict was reached
	Needed    span  `json:"needed,omitzero"`     // when the failure was among the causes of an effect
	Excused   int64 `json:"excused,omitempty"`   // since when the targets have been drained or unused; else 0
	Recovered bool  `json:"recovered,omitempty"` // the period ended because the targets recovered
	Replaced  bool  `json:"replaced,omitempty"`  // it ended because their servers were replaced or removed
	// Onset marks the period of kindServed or kindCached that directly follows the verdict. Clients were already
	// getting the failed targets before such a period, so its cost counts from First.
	Onset bool `json:"onset,omitempty"`
}

// A removal says when one decision took endpoints out of one node's answers, and when the earlier answers expired. It
// is the total of that decision's departures, however many services those concern.
type removal struct {
	Reason    string `json:"reason,omitempty"`    // as in policy.Departure.Cause
	Index     uint64 `json:"index,omitempty"`     // of the decision in the Raft log
	Decided   int64  `json:"decided,omitempty"`   // when the decision was made; 0 if unknown
	Committed int64  `json:"committed,omitempty"` // when the node applied it; 0 if unknown
	Published int64  `json:"published,omitempty"` // when the node began to serve it
	Closes    int64  `json:"closes,omitempty"`    // when the TTL window closes
	TTL       uint32 `json:"ttl,omitempty"`       // the longest TTL of the earlier answers, in seconds
	Late      bool   `json:"late,omitempty"`      // the node followed the decision only when it caught up
}

// isFailover reports whether an endpoint left the answers because of its health, as opposed to a control or an edit.
func isFailover(reason string) bool {
	return reason == policy.DepartureVerdict || reason == policy.DepartureIsland
}

// A revision is a change of the configuration that may have caused trouble. Text is the sentence that says so. Number
// is 0 in records of release 0.5.0.
type revision struct {
	Number uint64 `json:"number,omitempty"`
	Text   string `json:"text"`
	Edit   string `json:"edit,omitempty"` // as in assess.Suspect; releases up to 0.7.0 did not record it
}

// A watch is a time in which a node was recording without a gap, and was either up to date or behind throughout.
type watch struct {
	span
	Behind bool `json:"behind,omitempty"`
}

// moves is a list of moves, encoded as a string so that an effect is comparable. Each move is one line, with the
// origin, the destination and the countries separated by tabs.
type moves string

// maxMoves limits the moves of one effect.
const maxMoves = 32

// encodeMoves returns the first maxMoves moves in sorted order, without repeats, so that equal sets have equal
// encodings.
func encodeMoves(list []api.IncidentMove) moves {
	var lines []string
	for _, m := range list {
		lines = append(lines, strings.Join(append([]string{m.From, m.To}, m.Countries...), "\t"))
	}

	lines = sortedSet(lines)
	return moves(strings.Join(lines[:min(len(lines), maxMoves)], "\n"))
}

// decode returns the moves as a list. It skips malformed lines.
func (m moves) decode() (list []api.IncidentMove) {
	for line := range strings.SplitSeq(string(m), "\n") {
		if fields := strings.Split(line, "\t"); len(fields) >= 2 {
			list = append(list, api.IncidentMove{From: fields[0], To: fields[1], Countries: fields[2:]})
		}
	}
	return list
}

// comparePeriods orders periods by their start, with failures before the effects that begin at the same time. It breaks
// ties by content and not by node, so that the story does not depend on the nodes' names.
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

// union returns the names in any of the lists, sorted. Thousands of entries may share one long list, so it recognizes a
// list by its address and reads it only once.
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
