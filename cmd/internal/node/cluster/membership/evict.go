package membership

import (
	"context"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// Evict is like RemoveMember, but the member may still run. following has the IDs of the nodes that have just been seen
// to follow a leader.
func (m *Manager) Evict(ctx context.Context, label string, force bool, following []string, c change.Change) (policy.Outcome, error) {
	member, err := m.evictable(label, force, following)
	if err != nil {
		return policy.Outcome{}, err
	}

	// A leader that removed itself would leave the others without one until their timeouts.
	if store := m.store.Load(); store != nil && store.Status().Leader == member.ID {
		if _, err := store.StepDown(ctx, member.ID, ""); err != nil {
			return policy.Outcome{}, apierr.Errorf(apierr.Conflict, "%s leads, and has not handed over: %v. If it is in other hands, block its address at the other nodes, and try again", label, err)
		}
	}
	return m.remove(ctx, member, c)
}

// CheckEviction returns the error with which Evict would refuse now.
func (m *Manager) CheckEviction(label string, force bool, following []string) error {
	_, err := m.evictable(label, force, following)
	if err == nil && len(following) == 0 {
		return apierr.Errorf(apierr.Conflict, "cannot remove %s while there is no leader; see meridian cluster status", label)
	}
	return err
}

// evictable returns the member with the given label or ID, unless it may not be evicted.
func (m *Manager) evictable(label string, force bool, following []string) (policy.Member, error) {
	member, err := m.removable(label, force)
	if err != nil {
		return member, err
	}
	return member, checkMajorityWithout(m.State(), member, following)
}

// checkMajorityWithout returns an error if a voter may not leave, because too few of the others are following.
func checkMajorityWithout(s *policy.State, leaving policy.Member, following []string) error {
	var missing []string
	working := 0
	for id, member := range s.Members.All {
		switch {
		case !member.Voter || id == leaving.ID:
		case slices.Contains(following, id):
			working++
		default:
			missing = append(missing, member.Node)
		}
	}

	if !leaving.Voter || working >= health.Quorum(working+len(missing)) {
		return nil
	}
	if len(missing) == 0 {
		return apierr.Errorf(apierr.Conflict, "%s is the only voter; wait until meridian cluster status shows another", leaving.Node)
	}

	slices.Sort(missing)
	return apierr.Errorf(apierr.Conflict, "without %s, the cluster would have no working majority, because these voters are silent or follow no leader: %s. Bring them back or remove them first; if the majority is lost for good, see meridian recover --help",
		leaving.Node, strings.Join(missing, ", "))
}
