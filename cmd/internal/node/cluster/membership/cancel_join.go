package membership

import (
	"context"
	"fmt"

	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/versions"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// callCancelJoin is the call by which a node takes back its admission. It would otherwise count as a lost vantage.
var callCancelJoin = peer.Call[peer.None, peer.None]{Name: "cancel-join"}

// checkVoters takes back an admission by the node at addr, and returns an error, if a voter runs a version that is too
// old. A node learns that only with the certificate that its admission brings.
func checkVoters(ctx context.Context, addr, label string, key []byte, reply peer.JoinReply) error {
	identity, err := peer.NewIdentity("", reply.ClusterID, reply.CA, reply.Certificate, key)
	if err != nil {
		return err
	}
	if err := versions.CheckJoin(ctx, identity, reply.Members); err != nil {
		return cancelJoin(ctx, addr, label, key, reply, err)
	}
	return nil
}

// cancelJoin asks the node at addr to remove the member that it has just admitted under a label, even if ctx is done.
// It returns cause, with the remedy if the member remains.
func cancelJoin(ctx context.Context, addr, label string, key []byte, reply peer.JoinReply, cause error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), enrollTimeout)
	defer cancel()

	identity, err := peer.NewIdentity("", reply.ClusterID, reply.CA, reply.Certificate, key)
	if err == nil {
		_, err = peer.Ask(ctx, peer.NewCaller(identity).Unscreened(""), addr, callCancelJoin, peer.None{})
	}
	if err != nil {
		return fmt.Errorf("%w; this node remains a member until it joins or you run meridian cluster remove %s (%v)", cause, label, err)
	}
	return cause
}

// handleCancelJoin removes the caller from the cluster, unless it has taken part.
func (m *Manager) handleCancelJoin(ctx context.Context, from string, _ peer.None) (peer.None, error) {
	member, ok := m.State().Members.Get(from)
	if !ok || member.Voter || m.ReportedRecently(from) {
		return peer.None{}, apierr.Errorf(apierr.Conflict, "only a member that has never run can cancel its join")
	}

	_, err := m.ForceRemove(ctx, member, change.Change{Actor: "node/" + member.Node})
	return peer.None{}, err
}
