package node

import (
	"context"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/crashloop"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// bootstrapDelay is how long a node listens for a cluster that it belonged to before it creates a new one. Members call
// each other several times a second.
const bootstrapDelay = 3 * time.Second

// shouldJoinExisting reports whether a node configured with bootstrap should join an existing cluster instead. A first node that
// has lost its disk still has that setting, and would otherwise create a second cluster. It detects the old one by the
// members' incoming calls, which name their cluster, and by asking the addresses in cluster.join.
func (member *manager) shouldJoinExisting(ctx context.Context) (bool, error) {
	if member.config.Cluster.WaitForPeers { // first, because an interrupted join leaves files behind
		if exists, err := member.awaitPeers(ctx); exists || err != nil {
			return exists, err
		}
	}
	if err := member.checkDataDirEmpty(); err != nil {
		return false, err
	}
	limit, cancel := context.WithTimeout(ctx, bootstrapDelay)
	defer cancel()
	met := make(chan peer.Visitor, len(member.config.Cluster.Join)+1)
	var looking sync.WaitGroup
	for _, addr := range member.config.Cluster.Join {
		looking.Go(func() {
			if v, err := peer.Visit(limit, addr); err == nil {
				met <- v
			}
		})
	}
	if ip, _ := validateAddress(new(policy.Problems), "", member.config.Cluster.Advertise); !ip.IsLoopback() {
		looking.Go(func() {
			if v, ok := member.port.Visitor(limit); ok {
				met <- v
			}
		})
	}
	go func() {
		looking.Wait()
		close(met)
	}()
	v, ok := <-met
	switch {
	case !ok:
		return false, ctx.Err()
	case len(member.config.Cluster.Join) == 0:
		return false, policy.Errorf(policy.Conflict, "ignoring bootstrap: true: a node of cluster %s is calling from %s, so this node was a member and has lost its data. To rejoin, "+
			"list the cluster ports of running nodes in cluster.join, remove bootstrap, and start it with MERIDIAN_TOKEN. To create a new cluster anyway, choose another port in cluster.listen", v.Cluster, v.From)
	}
	member.log.Warn("ignoring bootstrap: true: joining the existing cluster", "cluster", v.Cluster, "node", v.From)
	return true, nil
}

// bootstrapCluster creates the keys and admin token of a new one-node cluster, and returns the change that initializes it.
func (m *manager) bootstrapCluster() (*change.Change, error) {
	clusterID, seal := randomID(), randomBytes(32)
	token, record, err := newAdminToken(m.token)
	if err != nil {
		return nil, err
	}
	authority, err := peer.NewAuthority(clusterID)
	if err != nil {
		return nil, err
	}
	id := randomID()
	key, csr, err := newKeyAndRequest(id)
	if err != nil {
		return nil, err
	}
	cert, err := authority.Issue(csr, id)
	if err != nil {
		return nil, err
	}
	if err := m.dir.saveIdentity(id, clusterID, authority.Certificate, cert, key, seal); err != nil {
		return nil, err
	}
	sealedCA, err := m.dir.Seal(authorityKeyName, authority.Key)
	if err != nil {
		return nil, err
	}
	joinKey, err := m.dir.Seal("join/"+record.ID, peer.JoinKey(token))
	if err != nil {
		return nil, err
	}
	if err := m.dir.write(tokenFile, []byte(token+"\n")); err != nil {
		return nil, err
	}
	if err := m.dir.write(serverIDFile, []byte(id)); err != nil {
		return nil, err
	}
	identity, err := m.dir.loadIdentity(id)
	if err != nil {
		return nil, err
	}
	m.useIdentity(identity)
	if m.token == "" && m.notify != nil {
		conn := "The admin token is in " + m.dir.path(tokenFile)
		if m.terminal {
			conn = fmt.Sprintf("admin token (kept in %s): %s", m.dir.path(tokenFile), token)
		}
		m.notify(conn)
	}
	member := m.ownRecord()
	member.Voter = true
	return &change.Change{
		Request: "init-" + clusterID, Actor: "node/" + m.config.Node, Clock: time.Now().UnixNano(),
		Body: change.InitCluster{
			Cluster: policy.Cluster{ID: clusterID, CA: authority.Certificate, CAKey: sealedCA, JoinKeys: map[string][]byte{record.ID: joinKey}},
			Member:  member, Token: record, Feature: policy.FeatureLevel,
		},
	}, nil
}

// checkDataDirEmpty returns an error if the data directory holds anything that a previous cluster may have left.
func (member *manager) checkDataDirEmpty() error {
	list, err := os.ReadDir(member.config.DataDir)
	if err != nil {
		return err
	}
	for _, f := range list {
		if !slices.Contains([]string{journalDir, historyDir, windowFile, breakGlassTokenFile, auditFile, temporaryCertFile, crashloop.File, policy.SocketName, "lost+found"}, f.Name()) { // every start may create these
			return policy.Errorf(policy.Conflict, "bootstrap: true needs an empty data directory, but %s contains %s; move it away to start a new cluster, or restore the whole directory to keep the old one", member.config.DataDir, f.Name())
		}
	}
	return nil
}
