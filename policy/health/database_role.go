package health

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// agreedRole returns a database server's replication status according to a majority of the voters.
//
// A primary loses its role as soon as the majority stops seeing it. Writers stay with it until another server is
// promoted, and it must not compete with that one. A replica keeps its role until it is down, so that one lost probe
// does not cost it its readers.
func agreedRole(prev *policy.ReplicationStatus, status policy.Status, ballots []policy.Ballot) *policy.ReplicationStatus {
	var voted, routers int
	roles := map[string]int{}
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

	var agreed policy.ReplicationStatus
	switch {
	case 2*roles[monitor.RolePrimary] > voted:
		agreed = mergeRoleBallots(monitor.RolePrimary, ballots)
	case 2*roles[monitor.RoleReplica] > voted:
		agreed = mergeRoleBallots(monitor.RoleReplica, ballots)
	case 2*routers > voted:
		agreed.Router = true
	case prev != nil && (prev.Router || (prev.Role == monitor.RoleReplica && status != policy.Down)):
		return prev
	}

	if prev != nil && *prev == agreed {
		return prev
	}
	return &agreed
}

// mergeRoleBallots combines the replication statuses in the ballots that report the given role.
func mergeRoleBallots(role string, ballots []policy.Ballot) policy.ReplicationStatus {
	merged := policy.ReplicationStatus{Role: role}
	var all, decided, lagging, hidden, multi, assumed, donor int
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
		if b.Standing.MultiPrimary {
			multi++
		}
		if b.Standing.Assumed {
			assumed++
		}
		if b.Standing.Donor {
			donor++
		}
		if b.Standing.Term > merged.Term || merged.Cluster == 0 {
			merged.Term, merged.Cluster = max(merged.Term, b.Standing.Term), b.Standing.Cluster
		}
	}

	merged.Decided = 2*decided > all
	merged.Lagging = 2*lagging > all
	merged.Hidden = 2*hidden > all
	merged.MultiPrimary = 2*multi > all
	merged.Donor = 2*donor > all
	merged.Assumed = assumed == all // grants depend on the address, and one vantage that knows is enough
	return merged
}

// legacyRole returns s as it is stored below feature.Failover, where a router counts as a primary.
func legacyRole(s *policy.ReplicationStatus) *policy.ReplicationStatus {
	if s == nil || (!s.Hidden && !s.Router) {
		return s
	}
	old := *s
	if old.Router {
		old.Role = monitor.RolePrimary
	}
	old.Hidden, old.Router = false, false
	return &old
}

// legacyPrimary returns s as it is stored below feature.MultiPrimary.
func legacyPrimary(s *policy.ReplicationStatus) *policy.ReplicationStatus {
	if s == nil || (!s.MultiPrimary && !s.Assumed) {
		return s
	}
	return &policy.ReplicationStatus{Role: s.Role}
}

// legacyDonor returns s as it is stored below feature.Donors.
func legacyDonor(s *policy.ReplicationStatus) *policy.ReplicationStatus {
	if s == nil || !s.Donor {
		return s
	}

	old := *s
	old.Donor = false
	return &old
}

// sameRole reports whether two replication statuses are equal. Either may be nil.
func sameRole(a, b *policy.ReplicationStatus) bool {
	return a == b || (a != nil && b != nil && *a == *b)
}
