package health

import "github.com/meridian-gtm/meridian/policy"

// Voters counts the Raft voters before and after a loss.
type Voters struct{ All, Left int }

// Count adds a member, if it votes.
func (v *Voters) Count(m *policy.Member, lost bool) {
	if !m.Voter {
		return
	}

	v.All++
	if !lost {
		v.Left++
	}
}

// Leaderless reports whether the loss leaves too few voters to elect a leader.
func (v *Voters) Leaderless() bool { return v.All > 0 && v.Left < Quorum(v.All) }

// missing returns how many voters must be added elsewhere for a leader to remain.
func (v *Voters) missing() int {
	grown := *v
	for grown.Leaderless() {
		grown.All++
		grown.Left++
	}
	return grown.All - v.All
}
