package health

import "github.com/meridian-gtm/meridian/policy"

// Tally returns the status and database role on which the fresh votes agree under each check's quorum. The status is
// Unknown if they are tied, or so few that they could not have marked the check down. If enough vote down, but from too
// few failure domains, it is that of the verdict in s. The arguments are as for [Step].
func Tally(s *policy.State, checks []policy.Check, reports []VantageReport, rule Rule) []policy.Opinion {
	box := newBallotBox(rule, checks, reports)
	results := make([]policy.Opinion, len(checks))

	for at := range checks {
		rule.reduced = box.electorate(at).reduced
		ballots := box.ballotsFor(at)
		quorum := rule.quorum(checks[at].Monitor.Quorum, ballots)
		result := policy.Opinion{Status: countVotes(ballots, quorum)}

		anywhere := quorum
		anywhere.Regions, anywhere.Providers, anywhere.Continents = 0, 0, 0
		if result.Status == policy.Unknown && countVotes(ballots, anywhere) == policy.Down {
			v, _ := s.Verdicts.Get(checks[at].ID)
			result.Status = v.Status
		}

		if checks[at].Monitor.ObservesRoles() {
			if role := agreedRole(nil, result.Status, ballots); role != nil {
				result.Standing = *role
			}
		}

		for i := range ballots {
			ballots[i].Status = policy.Down
		}
		if countVotes(ballots, quorum) == policy.Down {
			results[at] = result
		}
	}

	return results
}
