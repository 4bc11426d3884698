package membership

import (
	"context"
	"errors"
	"fmt"

	"github.com/meridian-gtm/meridian/cmd/internal/host"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// obtainIdentity blocks until the node has an identity: its stored one, that of a new cluster, or one obtained by
// joining. bootstrap is the first change of a new cluster, and joined reports that the ID is new to an existing one.
func (m *Manager) obtainIdentity(ctx context.Context) (bootstrap *change.Change, joined bool, err error) {
	id := m.Dir.ReadID(datadir.ServerIDFile)
	votes := raftstore.HasRaftState(m.Dir.Path(datadir.RaftDir))

	m.joining.Store(!votes && m.Token != "") // the old ID's removal is then no reason to give up
	defer m.joining.Store(false)

	identity, damage := m.loadIdentity(id)
	if identity != nil {
		m.useIdentity(identity) // without a Raft log, only until there is a new one, so that its reports count
		if !votes || m.hasMoved() {
			if err := m.checkCopy(ctx); err != nil {
				return nil, false, err
			}
		}
	}

	if identity != nil && votes {
		m.repairIDFiles(identity.NodeID)
		return nil, false, nil
	}

	fresh := !votes && identity == nil && damage == nil && m.State().Index == 0 && m.Dir.Key() == nil
	if fresh {
		if err := m.Port.DeclareVacant(); err != nil {
			return nil, false, err
		}
	}

	if m.Config.Cluster.Bootstrap && fresh {
		if wanted, err := m.shouldJoinExisting(ctx); err != nil {
			return nil, false, err
		} else if !wanted {
			bootstrap, err = m.bootstrapCluster()
			return bootstrap, false, err
		}
	}

	if !fresh {
		m.reportLostIdentity(identity, votes, damage)
	}
	if votes { // keep the ID, and get only a new certificate
		return nil, false, m.joinCluster(ctx, id)
	}
	return nil, true, m.joinCluster(ctx, "")
}

// useIdentity starts using an identity.
func (m *Manager) useIdentity(id *peer.Identity) {
	m.ID.Set(id.NodeID)
	m.Port.SetIdentity(id)
}

// loadIdentity loads the node's identity, or returns nil if it has none. It repairs damaged files if it can. id is the
// ID in Raft's directory, or "".
func (m *Manager) loadIdentity(id string) (*peer.Identity, error) {
	identity, damage := m.Dir.LoadIdentity("")
	if identity != nil {
		if err := m.Dir.CopyIdentity(identity); err != nil {
			m.Log.Error("could not save a second copy of this node's key; retrying at the next start", "error", err)
		}
		return identity, nil
	}

	identity = m.Dir.CopiedIdentity()
	if identity == nil && m.State().Cluster.CAKey == nil {
		return nil, damage
	}
	if damage == nil {
		damage = errors.New("a key or certificate file for the cluster port is missing")
	}

	if identity == nil || (id != "" && identity.NodeID != id) {
		var err error
		if identity, err = m.issueIdentity(id); err != nil {
			return nil, errors.Join(damage, err)
		}
	}

	m.Log.Warn("the key or certificate of the cluster port was damaged; replacing the files", "id", identity.NodeID, "kept in", m.Dir.Path(datadir.TLSDir+datadir.DamagedSuffix), "error", damage)
	if err := m.Dir.RepairIdentity(identity); err != nil {
		m.Log.Error("could not save the key and certificate; the next start tries again", "error", err)
	}
	return identity, nil
}

// issueIdentity makes a new key and certificate for this node, which the others accept only if its key is not recorded
// yet. It finds its member record by id, or else by its label.
func (m *Manager) issueIdentity(id string) (*peer.Identity, error) {
	s := m.State()
	if !s.Members.Has(id) {
		member, err := find.Member(s, m.Config.Node, "")
		if err != nil {
			return nil, err
		}
		id = member.ID
	}

	if _, recorded := s.Cluster.MemberKeys[id]; recorded {
		return nil, errors.New("the second copy of the key is lost too")
	}

	key, csr, err := datadir.NewKeyAndRequest(id)
	if err != nil {
		return nil, err
	}

	cert, err := m.issue(s, policy.Member{ID: id}, csr)
	if err != nil {
		return nil, err
	}
	return peer.NewIdentity(id, s.Cluster.ID, cert.CA, cert.Leaf, key)
}

// repairIDFiles rewrites the files that hold this node's ID if they are damaged. The rest of Raft's directory must be
// intact.
func (m *Manager) repairIDFiles(id string) {
	for _, name := range []string{datadir.ServerIDFile, datadir.NodeIDFile} {
		if m.Dir.ReadID(name) == id {
			continue
		}
		m.Log.Warn("this node's id file was damaged; using the id in its certificate", "file", m.Dir.Path(name), "id", id)
		if err := m.Dir.ReplaceDamaged(name, []byte(id)); err != nil {
			m.Log.Error("could not write the id file; retrying at the next start", "error", err)
		}
	}
}

// previousID returns the ID that this node had before it lost Raft's directory, or "".
func (m *Manager) previousID() string {
	if id := m.Port.Identity(); id != nil {
		return id.NodeID
	}
	return m.Dir.ReadID(datadir.NodeIDFile)
}

// reportLostIdentity logs that the Raft log or the cluster certificate is unusable, and how to recover. The node keeps
// serving its last state.
func (m *Manager) reportLostIdentity(identity *peer.Identity, votes bool, damage error) {
	text := fmt.Sprintf("the Raft log (%s) and this node's voting record are gone, so its id cannot be reused", m.Dir.Path(datadir.RaftDir))
	if votes {
		text = fmt.Sprintf("the key or certificate of the cluster port (%s) cannot be used", m.Dir.Path(datadir.TLSDir))
		if damage != nil {
			text += fmt.Sprintf(" (%v)", damage)
		}
	}

	switch {
	case !m.knowsOthers():
		text += "; it knows no other node of its cluster; " + recoverAdvice()
	case identity != nil:
		text += "; it will use its certificate to rejoin with a new id once it reaches another node"
	case m.Token == "":
		text += "; " + m.replacementAdvice()
	}

	m.problemText.Store(&text)
	m.Log.Error(text)
}

// handleLostLog handles the loss of Raft's data: the node rejoins under a new ID if it knows any other node.
func (m *Manager) handleLostLog(why error) {
	if errors.Is(why, raftstore.ErrDeleted) {
		m.saveFromMemory()
	}

	if m.knowsOthers() {
		m.Rejoin(why.Error())
		return
	}
	text := recoverAdvice()
	m.problemText.Store(&text)
}

// saveFromMemory writes the state and the keys again after a deletion in the data directory. This process may
// have the only copies, and a rejoin or a recovery can make everything else from them.
func (m *Manager) saveFromMemory() {
	m.deleted.Store(true)
	m.Log.Error("files were deleted from the data directory; saving the state and the cluster's key again", "dir", m.Config.DataDir)

	m.Journal.Rewrite()
	if err := m.Dir.StoreIdentity(m.Port.Identity()); err != nil {
		m.Log.Error("could not save this node's key", "error", err)
	}
	if key := m.Dir.Key(); key != nil {
		if err := m.Dir.Write(datadir.ClusterKeyFile, key); err != nil {
			m.Log.Error("could not save the cluster's key", "error", err)
		}
	}
}

// AddDeletionAlarm raises an alarm if files were deleted from the data directory since the node started.
func (m *Manager) AddDeletionAlarm(a *policy.Alarms) {
	if m.deleted.Load() {
		alarm.DataDeleted.Raise(a, "files in %s were deleted while the node was running, so it saves its state again from memory; find the cause, check its backups, and reload the node to recreate its socket and local tokens", m.Config.DataDir)
	}
}

// recoverAdvice returns the remedy for a node that cannot run Raft and knows no other node.
func recoverAdvice() string {
	if host.UnderChart() {
		return "to rebuild a cluster from its data, name this pod in the Helm value recover; see /docs/operate/kubernetes#recover"
	}
	return "to rebuild a cluster from its data, stop it, run meridian recover --config node.yaml, and start it again"
}

// replacementAdvice returns instructions for replacing this node with an empty one on the same machine.
func (m *Manager) replacementAdvice() string {
	return fmt.Sprintf("to replace this node, stop it, move %s away, and start it with cluster.join and a token in MERIDIAN_TOKEN (meridian token create %s --role node)", m.Config.DataDir, m.Config.Node)
}
