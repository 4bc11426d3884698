package health

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// A Dissent is a vote against the result of all the votes on a check.
type Dissent struct {
	Check   int    // index into the checks
	Vantage string // its label
	Opinion policy.Opinion
	Spare   bool // as from [HasSpareVote]
}

// Dissents returns the votes that are outvoted, or that contradict the verdict while the votes decide nothing. The arguments
// are as for [Step].
func Dissents(s *policy.State, checks []policy.Check, reports []VantageReport, rule Rule) (list []Dissent) {
	box := newBallotBox(rule, checks, reports)
	for at := range checks {
		if !box.isDivided(at) {
			continue
		}

		rule.reduced = box.electorate(at).reduced
		ballots := box.ballotsFor(at)
		quorum := rule.quorum(checks[at].Monitor.Quorum, ballots)

		result := countVotes(ballots, quorum)
		if result == policy.Unknown {
			v, _ := s.Verdicts.Get(checks[at].ID)
			result = v.Status
		}

		spare := HasSpareVote(ballots, quorum)
		for k, i := range box.voters(at) {
			if b := &ballots[k]; b.Absent == "" && (b.Status == policy.Down) != (result == policy.Down) {
				list = append(list, Dissent{Check: at, Vantage: b.Vantage, Opinion: box.reports[i][at], Spare: spare})
			}
		}
	}
	return list
}

// isDivided reports whether some vantages find a check up, and others down.
func (b *ballotBox) isDivided(check int) bool {
	var up, down bool
	for _, list := range b.reports {
		if check < len(list) {
			up = up || list[check].Status == policy.Up
			down = down || list[check].Status == policy.Down
		}
	}
	return up && down
}

// HasSpareVote reports whether the ballots have a result, and would have the same without any one of their vantages.
func HasSpareVote(ballots []policy.Ballot, quorum monitor.Quorum) bool {
	result := countVotes(ballots, quorum)

	fewer := slices.Clone(ballots)
	for i := range fewer {
		fewer[i].Absent = Silent
		if countVotes(fewer, quorum) != result {
			return false
		}
		fewer[i] = ballots[i]
	}
	return result != policy.Unknown
}
