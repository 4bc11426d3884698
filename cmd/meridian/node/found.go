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

// foundAfter is how long a node listens for a cluster that it belonged to before it creates a new one. Members call
// each other several times a second.
const foundAfter = 3 * time.Second

// wanted reports whether a node configured with bootstrap should join an existing cluster instead. A first node that
// has lost its disk still has that setting, and would otherwise create a second cluster. It detects the old one by the
// members' incoming calls, which name their cluster, and by asking the addresses in cluster.join.
func (n *manager) wanted(ctx context.Context) (bool, error) {
	if n.cfg.Cluster.WaitForPeers { // first, because an interrupted join leaves files behind
		if exists, err := n.awaitPeers(ctx); exists || err != nil {
			return exists, err
		}
	}
	if err := n.empty(); err != nil {
		return false, err
	}
	limit, cancel := context.WithTimeout(ctx, foundAfter)
	defer cancel()
	met := make(chan peer.Visitor, len(n.cfg.Cluster.Join)+1)
	var looking sync.WaitGroup
	for _, addr := range n.cfg.Cluster.Join {
		looking.Go(func() {
			if v, err := peer.Visit(limit, addr); err == nil {
				met <- v
			}
		})
	}
	if ip, _ := address(new(policy.Problems), "", n.cfg.Cluster.Advertise); !ip.IsLoopback() {
		looking.Go(func() {
			if v, ok := n.port.Visitor(limit); ok {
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
	case len(n.cfg.Cluster.Join) == 0:
		return false, policy.Errorf(policy.Conflict, "ignoring bootstrap: true: a node of cluster %s is calling from %s, so this node was a member and has lost its data. To rejoin, "+
			"list the cluster ports of running nodes in cluster.join, remove bootstrap, and start it with MERIDIAN_TOKEN. To create a new cluster anyway, choose another port in cluster.listen", v.Cluster, v.From)
	}
	n.log.Warn("ignoring bootstrap: true: joining the existing cluster", "cluster", v.Cluster, "node", v.From)
	return true, nil
}

// found creates the keys and admin token of a new one-node cluster, and returns the change that initializes it.
func (n *manager) found() (*change.Change, error) {
	clusterID, seal := randomID(), random(32)
	token, record, err := newToken(n.token)
	if err != nil {
		return nil, err
	}
	authority, err := peer.NewAuthority(clusterID)
	if err != nil {
		return nil, err
	}
	id := randomID()
	key, csr, err := newRequest(id)
	if err != nil {
		return nil, err
	}
	cert, err := authority.Issue(csr, id)
	if err != nil {
		return nil, err
	}
	if err := n.keeper.keep(id, clusterID, authority.Certificate, cert, key, seal); err != nil {
		return nil, err
	}
	sealedCA, err := n.keeper.Seal(authorityKey, authority.Key)
	if err != nil {
		return nil, err
	}
	joinKey, err := n.keeper.Seal("join/"+record.ID, peer.JoinKey(token))
	if err != nil {
		return nil, err
	}
	if err := n.keeper.write(tokenFile, []byte(token+"\n")); err != nil {
		return nil, err
	}
	if err := n.keeper.write(idFile, []byte(id)); err != nil {
		return nil, err
	}
	identity, err := n.keeper.identity(id)
	if err != nil {
		return nil, err
	}
	n.assume(identity)
	if n.token == "" && n.notify != nil {
		line := "The admin token is in " + n.keeper.path(tokenFile)
		if n.terminal {
			line = fmt.Sprintf("admin token (kept in %s): %s", n.keeper.path(tokenFile), token)
		}
		n.notify(line)
	}
	member := n.self()
	member.Voter = true
	return &change.Change{
		Request: "init-" + clusterID, Actor: "node/" + n.cfg.Node, Clock: time.Now().UnixNano(),
		Body: change.InitCluster{
			Cluster: policy.Cluster{ID: clusterID, CA: authority.Certificate, CAKey: sealedCA, JoinKeys: map[string][]byte{record.ID: joinKey}},
			Member:  member, Token: record, Feature: policy.FeatureLevel,
		},
	}, nil
}

// empty returns an error if the data directory holds anything that a previous cluster may have left.
func (n *manager) empty() error {
	list, err := os.ReadDir(n.cfg.DataDir)
	if err != nil {
		return err
	}
	for _, f := range list {
		if !slices.Contains([]string{journalDir, historyDir, windowFile, glassTokenFile, actsFile, temporaryFile, crashloop.File, policy.SocketName, "lost+found"}, f.Name()) { // every start may create these
			return policy.Errorf(policy.Conflict, "bootstrap: true needs an empty data directory, but %s contains %s; move it away to start a new cluster, or restore the whole directory to keep the old one", n.cfg.DataDir, f.Name())
		}
	}
	return nil
}
