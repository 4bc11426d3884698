package drill

import (
	"cmp"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// FailureNotes holds observations that the leader makes during a failure and that cannot be reconstructed afterwards.
type FailureNotes struct {
	First map[int64]int64 // time of the first failed probe, keyed by the time of the verdict

	// Local is like First for removals in island mode, by LocalKey.
	//
	// Deprecated: Set [Failover.First].
	Local map[string]int64
	// Rules describes the interventions of safety rules for automation.
	//
	// Deprecated: A [Failover] has no such checks.
	Rules []string

	// Only the methods in deprecated_notes.go fill these.
	unreliable map[string]unreliableEndpoint // by ID
	onsets     map[onsetKey]int64
}

// An unreliableEndpoint is what the leader saw of an endpoint while it was unreliable.
type unreliableEndpoint struct {
	rate int   // the highest, in percent; 0 if it only flapped
	back int64 // when it stopped being unreliable
}

// An onsetKey identifies the failure of an endpoint. The time of the decision is not enough, because a new leader
// decides about unrelated failures in one change.
type onsetKey struct {
	endpoint string
	decided  int64
}

// AddFirstFailure adds the first failed probe of the old primary to the report of a promotion. A report with a problem
// is truncated, and its total must remain a lower bound.
func (n *FailureNotes) AddFirstFailure(v *policy.EvacuationReport) {
	var primary string
	if len(v.Targets) > 0 {
		primary = v.Targets[0]
	}

	if first := n.onset(primary, v.At.Decided); first != 0 && first <= v.At.Decided && v.Problem == "" {
		v.At.First = first
		v.Timeline = slices.Insert(v.Timeline, 0, policy.DrillNote{At: first, Phase: "failing", Text: "the first probe failed"})
	}
}

// onset returns the time of the first failed probe that led to a decision about an endpoint, or 0 if it is unknown.
func (n *FailureNotes) onset(endpoint string, decided int64) int64 {
	return cmp.Or(n.onsets[onsetKey{endpoint, decided}], n.First[decided])
}
