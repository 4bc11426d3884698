package membership

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// RemoveMember permanently removes the member with the given label or ID. A node must be stopped first, or it would
// keep serving its last state. With force, its DNS address may still answer.
func (m *Manager) RemoveMember(ctx context.Context, label string, force bool, c change.Change) (policy.Outcome, error) {
	member, err := m.removable(label, force)
	switch {
	case err != nil:
		return policy.Outcome{}, err
	case member.Voter && countVoters(m.State()) == 2 && (m.ReportedRecently(member.ID) || m.Leaders.Leaderless() > 0):
		return policy.Outcome{}, apierr.Errorf(apierr.Conflict, "%s is one of two voters, and the other alone is no majority, so it cannot be removed; use --evict while both run, or stop both and run meridian recover on the one that stays", label)
	case !member.Agent && m.ReportedRecently(member.ID): // an agent neither votes nor serves DNS, so it may be running
		return policy.Outcome{}, apierr.Errorf(apierr.Conflict, "%s was still running within the last %v: stop it first, wait that long, and try again; if you cannot stop it, add --evict", label, 2*health.DefaultFreshFor)
	case !member.Agent && m.mayBeRunning(member.ID):
		return policy.Outcome{}, apierr.Errorf(apierr.Conflict, "cannot remove %[2]s yet: %[1]s, which received this request, has not been up long enough to know whether %[2]s is running; try again in a few seconds", m.Config.Node, label)
	}

	if !force {
		if err := m.CheckStopped(ctx, member); err != nil {
			return policy.Outcome{}, err
		}
	}

	return m.remove(ctx, member, c)
}

// removable returns the member with the given label or ID, unless this node may not remove it even when it is stopped.
func (m *Manager) removable(label string, force bool) (policy.Member, error) {
	member, ok := m.State().Members.Get(label) // an ID takes precedence over labels
	if !ok {
		member, _ = find.Member(m.State(), label, "")
	}

	switch {
	case member.ID == "":
		return member, apierr.Errorf(apierr.NotFound, "there is no member %q; meridian cluster status lists them", label)
	case member.ID == m.ID.Get():
		return member, apierr.Errorf(apierr.Conflict, "%s cannot remove itself; run the command on another node, or give that node's API with --addr", label)
	case member.ServesDNS() && len(find.Nameservers(m.State(), member.ID)) == 0 && !force:
		return member, apierr.Errorf(apierr.Conflict, "%s is the last node that serves DNS, because the others are witnesses; join another node first, or one under the same name", label)
	}
	return member, nil
}

// remove removes a member at an admin's request.
func (m *Manager) remove(ctx context.Context, member policy.Member, c change.Change) (policy.Outcome, error) {
	out, err := m.ForceRemove(ctx, member, c)
	if err == nil {
		m.Log.Info("a member was removed from the cluster", "member", member.Node, "id", member.ID, "by", c.Actor)
		limit, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		_, _ = m.Publisher.Wait(limit, out.Index) // so that later writes do not wait for the removed node
	}
	return out, err
}

func countVoters(s *policy.State) (n int) {
	for _, member := range s.Members.Refs {
		if member.Voter {
			n++
		}
	}
	return n
}

// ForceRemove removes a member permanently, without checking whether it still runs. It leaves Raft first, so that it
// has no vote once its record is gone.
func (m *Manager) ForceRemove(ctx context.Context, member policy.Member, c change.Change) (policy.Outcome, error) {
	store := m.store.Load()
	if store == nil {
		return policy.Outcome{}, apierr.Errorf(apierr.Unavailable, "this node cannot take writes: %s", m.Problem())
	}

	if !member.Agent {
		if err := store.Remove(ctx, member.ID); err != nil {
			return policy.Outcome{}, err
		}
	}

	c.Body = change.DeleteMember{ID: member.ID}
	return store.Propose(ctx, c)
}

// ReportedRecently reports whether a member has sent a report recently.
func (m *Manager) ReportedRecently(id string) bool {
	age, ok := m.Reports.Ages()[id]
	return ok && age <= 2*health.DefaultFreshFor
}

// mayBeRunning reports whether a member has reported recently, or this node has not been up long enough to tell.
func (m *Manager) mayBeRunning(id string) bool {
	return m.ReportedRecently(id) || m.Reports.Silence(id) == 0
}

// CheckRemoved inspects the error of a call to the node at the address by. If this node was removed from the cluster,
// it gets no more updates, so it stops serving permanently. If the cluster was recovered without it, it rejoins.
func (m *Manager) CheckRemoved(err error, by string) {
	id := m.ID.Get()
	if peer.IsLeftBehind(err, id) {
		m.recoveredPeer.Store(&by)
		m.Rejoin("the node at " + by + " reports that the cluster was recovered without it")
		return
	}

	if err == nil || m.joining.Load() || !peer.IsRemoved(err, id) || m.IsRemoved() {
		return
	}

	m.recordRemovalOnce.Do(func() { // several peers may report it at once
		m.Publisher.Stop() // first, because the disk may be slow

		if err := m.Dir.Write(datadir.RemovedFile, []byte(id)); err != nil {
			m.Log.Error("could not record this node's removal; after a restart, it must learn of it from another node", "error", err)
		}
		m.Log.Error("another node reports that this node was removed from the cluster", "said by", by)
		m.Withdraw()
	})
}

// RemovalRecorded reports whether an earlier run recorded this node's removal. A node that has a token and no Raft data
// joins afresh instead.
func (m *Manager) RemovalRecorded() bool {
	_, err := os.Lstat(m.Dir.Path(datadir.RemovedFile))
	return err == nil && (m.Token == "" || raftstore.HasRaftState(m.Dir.Path(datadir.RaftDir)))
}

// Withdraw stops this node from serving DNS and taking part in the cluster, for the rest of the process.
func (m *Manager) Withdraw() {
	m.withdrawOnce.Do(func() {
		text := fmt.Sprintf("this node was removed from its cluster and no longer serves DNS. Shut it down or, to add it back, stop it, move %s away and start it with cluster.join and MERIDIAN_TOKEN", m.Config.DataDir)
		m.problemText.Store(&text)
		m.Log.Error(text)
		close(m.removed)
		m.Publisher.Stop()
	})
}

// IsRemoved reports whether this node was removed from the cluster.
func (m *Manager) IsRemoved() bool {
	select {
	case <-m.removed:
		return true
	default:
		return false
	}
}
