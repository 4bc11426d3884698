package membership

import (
	"cmp"
	"context"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// StepDown makes the leader hand over to the node to, or to the best voter if to is empty, and returns the labels of the
// old and new leaders. from is the leader that the caller means, and defaults to the current one. Both are labels or IDs.
func (m *Manager) StepDown(ctx context.Context, from, to string) (previous, leader string, err error) {
	store := m.AwaitStore(ctx)
	if store == nil {
		return "", "", apierr.Errorf(apierr.Unavailable, "this node cannot reach a leader: %s", m.Problem())
	}

	if from = cmp.Or(from, store.Status().Leader); from == "" {
		return "", "", apierr.Errorf(apierr.Unavailable, "there is no leader to step down; see meridian cluster status")
	}
	old, err := memberNamed(m.State(), from)
	if err != nil {
		return "", "", err
	}

	var next policy.Member
	if to != "" {
		if next, err = memberNamed(m.State(), to); err != nil {
			return "", "", err
		}
	}

	id, err := store.StepDown(ctx, old.ID, next.ID)
	next, _ = m.State().Members.Get(id)
	return old.Node, cmp.Or(next.Node, id), err
}

// memberNamed returns the member with the given label or ID.
func memberNamed(s *policy.State, name string) (policy.Member, error) {
	for id, m := range s.Members.All {
		if id == name || m.Node == name {
			return m, nil
		}
	}
	return policy.Member{}, apierr.Errorf(apierr.NotFound, "there is no member %q; see meridian cluster status", name)
}
