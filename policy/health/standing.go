package health

import "github.com/meridian-gtm/meridian/policy"

// stand is what a majority of those who vote holds of a server's role.
//
// A primary that the majority does not see any more is none at once: writers stay with it all the same, until another one
// is promoted, and then it must not stand against that one. A replica stays one until it is down, so that one lost probe
// does not cost it its readers.
func stand(prev *policy.Standing, status policy.Status, ballots []policy.Ballot) *policy.Standing {
	voted, routers, roles := 0, 0, map[string]int{}
	for i := range ballots {
		if b := &ballots[i]; b.Absent == "" {
			voted++
			roles[b.Standing.Role]++
			if b.Standing.Router {
				routers++
			}
		}
	}
	if voted < Quorum(len(ballots)) {
		return prev
	}
	var is policy.Standing
	switch {
	case 2*roles[policy.RolePrimary] > voted:
		is = of(policy.RolePrimary, ballots)
	case 2*roles[policy.RoleReplica] > voted:
		is = of(policy.RoleReplica, ballots)
	case 2*routers > voted:
		is.Router = true
	case prev != nil && (prev.Router || prev.Role == policy.RoleReplica && status != policy.Down):
		return prev
	}
	if prev != nil && *prev == is {
		return prev
	}
	return &is
}

// of is what those say together who see a server in a role.
func of(role string, ballots []policy.Ballot) policy.Standing {
	is := policy.Standing{Role: role}
	all, decided, lagging, hidden := 0, 0, 0, 0
	for i := range ballots {
		b := &ballots[i]
		if b.Absent != "" || b.Standing.Role != role {
			continue
		}
		all++
		if b.Standing.Decided {
			decided++
		}
		if b.Standing.Lagging {
			lagging++
		}
		if b.Standing.Hidden {
			hidden++
		}
		if b.Standing.Term > is.Term || is.Cluster == 0 {
			is.Term, is.Cluster = max(is.Term, b.Standing.Term), b.Standing.Cluster
		}
	}
	is.Decided, is.Lagging, is.Hidden = 2*decided > all, 2*lagging > all, 2*hidden > all
	return is
}

// legacyStanding returns s as it is stored below policy.FeatureFailover, where a router counts as a primary.
func legacyStanding(s *policy.Standing) *policy.Standing {
	if s == nil || !s.Hidden && !s.Router {
		return s
	}
	old := *s
	if old.Router {
		old.Role = policy.RolePrimary
	}
	old.Hidden, old.Router = false, false
	return &old
}

func sameStanding(a, b *policy.Standing) bool {
	return a == b || a != nil && b != nil && *a == *b
}
