package health

import (
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// Reasons why a vantage's ballot does not count (policy.Ballot.Absent).
const (
	Silent   = "silent"   // no report within Rule.FreshFor
	Abstains = "abstains" // its reference targets do not answer, so it may be cut off
	Pending  = "pending"  // it reports, but has no opinion on the check's current revision
)

// The flap penalty (I-10).
const (
	firstPenalty    = units.Duration(5 * time.Second)
	maxPenalty      = units.Duration(5 * time.Minute)
	penaltyHalfLife = units.Duration(60 * time.Second) // being up for this long halves the penalty
)

// Rule holds the parameters for turning opinions into verdicts.
type Rule struct {
	// Assigned lists the vantages that should vote. A quorum is counted against all of them, whether or not they
	// report, so one vantage never decides for three.
	Assigned []Vantage
	// Of holds, for each check in order, the indexes into Assigned of its voters. A nil entry, or a nil Of, means all
	// vantages.
	Of [][]int32
	// Only marks the vantages in Assigned that count in island mode. If it is nil, all that are not absent count.
	Only []bool
	// FreshFor is the maximum age of a report. Zero means DefaultFreshFor.
	FreshFor units.Duration
	// Reachable is true if some reference target of the judging node answers. Otherwise the node may be cut off, and
	// its verdicts are frozen.
	Reachable bool
	// OnlyRemove allows only changes to down (island mode).
	OnlyRemove bool
	// Began is the state clock at which the judging node became leader. Signals set before then get a grace period
	// before they count as stale, because they could not be renewed without a leader.
	Began int64

	// RecoveredUnderLoad holds the IDs of the recovering checks whose endpoints have all their clients.
	RecoveredUnderLoad map[string]bool

	// Chases lists the groups of endpoints whose clients may have to be spread. While it is nil, because they are not
	// known yet, no spread starts or ends.
	Chases *[]Chase

	// MaxEdges, if positive, is the most edges that the caller commits at once, failures first. [Step] may leave out
	// those that would not fit.
	MaxEdges int

	// Roles enables verdicts on the roles of database servers. It requires feature.Roles.
	Roles bool

	legacyRates     bool // the cluster is below feature.ServerRates
	legacyRoles     bool // the cluster is below feature.Failover
	legacyPrimaries bool // the cluster is below feature.MultiPrimary
	legacyDonors    bool // the cluster is below feature.Donors
	reduced         bool // some agents are left out of the count; set by ballotBox
}

// DefaultFreshFor is how long a report counts by default: five reporting periods of one second.
const DefaultFreshFor = units.Duration(5 * time.Second)

// Vantage describes a vantage that should vote.
type Vantage struct {
	ID    string // member ID, as in policy.Report.Vantage
	Label string // node name, as shown in ballots
	// The vantage's location, for quorums by failure domain. Unknown parts are "".
	Region, Provider, Continent string
	Budget                      int  // maximum probes per second; 0 for no limit
	Absent                      bool // silent for so long that no quorum counts it
	Node                        bool // a node, not an agent: it always counts, and stands in for missing vantages
}

// Quorum returns how many of n assigned vantages must vote: more than half.
func Quorum(n int) int { return n/2 + 1 }

// Judge returns the verdict on a check, given one ballot for each assigned vantage. differs reports whether the verdict
// needs a replicated entry: its status, revision, ramp, rivals, role or wait reason differs from prev. Otherwise Judge
// returns prev unchanged. Different ballots alone never change a verdict, which keeps noise out of the log. The ballots
// are copied. now is the state clock in nanoseconds.
//
// Without a quorum on the check's current revision, or on a tie, the verdict stays. A new endpoint is therefore unknown
// until its first quorum, and an edited monitor keeps the last verdict until the new revision has one.
func Judge(prev policy.Verdict, check policy.Check, ballots []policy.Ballot, rule Rule, now int64) (v policy.Verdict, differs bool) {
	if !rule.Reachable {
		return prev, false
	}

	majority := countVotes(ballots, rule.quorum(check.Monitor.Quorum, ballots))
	if majority == policy.Unknown {
		return prev, false
	}

	if prev.NewHost != "" {
		check.Monitor.HoldDown = 0 // it was the old host that failed
	}

	v = advanceVerdict(withoutHistory(prev), check.Monitor, majority, now)
	v.Check, v.Revision = check.ID, check.Revision
	if !check.Monitor.Exclusive { // it may have been exclusive before
		v.Rivals = nil
		if v.Waits == policy.WaitsForRival {
			v.Waits = ""
		}
	}

	v.Standing = nil
	if rule.Roles && check.Monitor.ObservesRoles() {
		v.Standing = agreedRole(prev.Standing, v.Status, ballots)
		if rule.legacyDonors {
			v.Standing = legacyDonor(v.Standing)
		}
		if rule.legacyPrimaries {
			v.Standing = legacyPrimary(v.Standing)
		}
		if rule.legacyRoles {
			v.Standing = legacyRole(v.Standing)
		}
	}

	if rule.OnlyRemove && (v.Status != policy.Down || prev.Status == policy.Down) {
		return prev, false
	}
	if !verdictChanged(prev, v) {
		return prev, false
	}

	v.Ballots = storedBallots(ballots)
	return v, true
}

// verdictChanged reports whether two verdicts differ enough to need a replicated entry.
func verdictChanged(a, b policy.Verdict) bool {
	return a.Status != b.Status || a.Revision != b.Revision || a.Ramp != b.Ramp || a.Waits != b.Waits || !slices.Equal(a.Rivals, b.Rivals) ||
		!sameRole(a.Standing, b.Standing) || a.Failures != b.Failures || a.NewHost != b.NewHost || a.Provisional != b.Provisional
}

// storedBallots returns a copy of ballots without the fields that verdicts do not store.
func storedBallots(ballots []policy.Ballot) []policy.Ballot {
	list := slices.Clone(ballots)
	for i := range list {
		list[i].Region = ""
		list[i].Provider = ""
		list[i].Continent = ""
		list[i].Standing = policy.ReplicationStatus{}
	}
	return list
}

// countVotes returns the status that the vantages agree on. It returns Unknown if too few vote, if they are tied, or if
// the votes for down come from fewer failure domains than the quorum requires.
func countVotes(ballots []policy.Ballot, quorum monitor.Quorum) policy.Status {
	up, down := 0, 0
	for i := range ballots {
		switch {
		case ballots[i].Absent != "":
		case ballots[i].Status == policy.Up:
			up++
		case ballots[i].Status == policy.Down:
			down++
		}
	}

	voted := up + down

	// Cap the requirement at the number of vantages, or it could never be met and nothing would fail over.
	switch need := min(quorum.Need(voted), len(ballots)); {
	case len(ballots) == 0 || voted < Quorum(len(ballots)):
		return policy.Unknown
	case down >= need:
		if !spansDomains(ballots, quorum) {
			return policy.Unknown
		}
		return policy.Down
	case quorum.Majority() && 2*up <= voted:
		return policy.Unknown // tied
	case up == 0:
		return policy.Unknown // too few for down, as when a vantage restarts, but nobody has seen it work
	}

	return policy.Up
}

// quorum returns the quorum needed to mark a check down. While agents are left out, a majority is smaller and could
// come from a single location, so it must span two regions if the voters do.
func (r *Rule) quorum(q monitor.Quorum, ballots []policy.Ballot) monitor.Quorum {
	if !r.reduced || !q.Majority() {
		return q
	}

	region := ""
	for i := range ballots {
		b := &ballots[i]
		if b.Absent != "" || b.Region == "" {
			continue
		}
		if region != "" && b.Region != region {
			q.Regions = max(q.Regions, 2)
			return q
		}
		region = b.Region
	}

	return q
}

// spansDomains reports whether the votes for down come from as many regions, providers and continents as q requires.
func spansDomains(ballots []policy.Ballot, q monitor.Quorum) bool {
	if q.Regions+q.Providers+q.Continents == 0 {
		return true
	}

	different := func(of func(*policy.Ballot) string) int {
		seen := map[string]bool{}
		for i := range ballots {
			if b := &ballots[i]; b.Absent == "" && b.Status == policy.Down && of(b) != "" {
				seen[of(b)] = true
			}
		}
		return len(seen)
	}

	return different(func(b *policy.Ballot) string { return b.Region }) >= q.Regions &&
		different(func(b *policy.Ballot) string { return b.Provider }) >= q.Providers &&
		different(func(b *policy.Ballot) string { return b.Continent }) >= q.Continents
}
