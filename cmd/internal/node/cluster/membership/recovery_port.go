package membership

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"

	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/trust"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// openPort issues the node's new identity, and starts a cluster port with it for calling the others.
func (r *Recovery) openPort(listener net.Listener) error {
	if err := r.issueIdentity(); err != nil {
		return err
	}

	// The replies can only prevent a recovery, so the authority's signature is enough for nodes that are unknown here.
	roster := trust.RosterOf(r.remains.State)
	verify := func(c peer.Credentials) peer.KeyVerdict {
		if roster.Verify(c) == peer.KeyProven {
			return peer.KeyProven
		}
		return peer.KeyUnrecorded
	}

	port, stop, err := StartPort(peer.Config{Listener: listener, Identity: r.identity, Logger: r.log, Verify: verify})
	if err != nil {
		return err
	}

	r.port, r.stop = port, stop
	return nil
}

// issueIdentity makes the certificate for the node's new ID. The node keeps its key unless that is lost, because the agents
// and the nodes that return know it by that key.
func (r *Recovery) issueIdentity() error {
	cluster := r.remains.State.Cluster
	authorityKey, err := r.dir.Unseal(datadir.AuthorityKeyName, cluster.CAKey)
	if err != nil {
		return fmt.Errorf("%w; copy %s from any other node of the cluster", err, datadir.ClusterKeyFile)
	}

	key, err := peer.NewKey()
	if err != nil {
		return err
	}

	var endorsements [][]byte
	stored, _ := r.dir.LoadIdentity("") // the copy stands in for damaged files
	if was := cmp.Or(stored, r.dir.CopiedIdentity()); was != nil {
		r.former = was.NodeID
		key = was.PrivateKey()
		endorsements = was.Endorsements()
	}

	csr, err := peer.NewRequest(key, r.id)
	if err != nil {
		return err
	}

	authority := peer.Authority{ClusterID: cluster.ID, Certificate: cluster.CA, Key: authorityKey}
	cert, err := authority.Issue(csr, r.id)
	if err != nil {
		return err
	}
	if r.identity, err = peer.NewIdentity(r.id, cluster.ID, cluster.CA, cert, key); err != nil {
		return err
	}

	r.identity.SetEndorsements(endorsements)
	return nil
}

// refusesKey reports whether the error of a call means that a node of this cluster runs at addr, and hangs up on this one.
// The TLS alert that says so can be lost in the reset that follows it.
func refusesKey(ctx context.Context, addr string, err error) bool {
	if !errors.As(err, new(*peer.CallError)) || peer.IsUnsent(err) { // it has answered, or has not proved itself
		return false
	}

	_, err = peer.DiscoverCluster(ctx, addr)
	return err == nil
}
