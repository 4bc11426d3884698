package peer

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/netip"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/message"
)

// isRemoved reports whether a member was removed from the cluster.
func (p *Port) isRemoved(id string) bool { return p.cfg.Refuse != nil && p.cfg.Refuse(id) }

// NotMember returns the error sent to a removed member. Older nodes match its text and that of leftBehindError, so
// neither may change.
func NotMember(id string) *policy.Error {
	return policy.Errorf(policy.Conflict, "%s is not a member any more", id).WithCode(message.NotMember)
}

// Removed reports whether a call was rejected because the member with this ID was removed from the cluster.
func Removed(err error, id string) bool { return isRejection(err, message.NotMember, id) }

// leftBehindError returns the error sent to a member without which the cluster was recovered.
func leftBehindError(id string) *policy.Error {
	return policy.Errorf(policy.Conflict, "the cluster was recovered without %s, which must rejoin it", id).WithCode(message.LeftBehind)
}

// LeftBehind reports whether a call was rejected because the cluster was recovered without the member with this ID.
func LeftBehind(err error, id string) bool { return isRejection(err, message.LeftBehind, id) }

// isRejection reports whether err is a policy.Error with the given code that names id.
func isRejection(err error, code, id string) bool {
	var refusal *policy.Error
	return errors.As(err, &refusal) && refusal.GetCode() == code && strings.Contains(refusal.Message, id)
}

// Visitor identifies an existing cluster, and the address of one of its nodes, as discovered by a node that has not
// joined one. It is not authenticated.
type Visitor struct {
	Cluster string // the cluster's ID
	From    netip.Addr
}

// Visitor waits until a cluster's node connects while this one has no identity. It returns false if ctx is done first.
func (p *Port) Visitor(ctx context.Context) (v Visitor, ok bool) {
	select {
	case v = <-p.contacts:
		return v, true
	case <-ctx.Done():
		return v, false
	}
}

// recordContact records the cluster that an incoming handshake names in its SNI, if this node has no identity.
func (p *Port) recordContact(hello *tls.ClientHelloInfo) {
	cluster, ok := clusterOf(hello.ServerName)
	if !ok || p.identity.Load() != nil {
		return
	}
	select {
	case p.contacts <- Visitor{cluster, remoteIP(hello.Conn)}:
	default: // one is already pending
	}
}

// clusterOf returns the cluster ID in the DNS name of a server role.
func clusterOf(name string) (id string, ok bool) {
	if id, ok = strings.CutPrefix(name, "server."); ok {
		id, ok = strings.CutSuffix(id, ".meridian")
	}
	return id, ok && validateLabel("cluster id", id) == nil
}

// Visit returns the cluster that the node at addr belongs to, from its unverified certificate. It fails if no node is
// there, or the node has not joined a cluster.
func Visit(ctx context.Context, addr string) (v Visitor, err error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	raw, err := dialer.DialContext(ctx, "tcp", addr)
	if err != nil {
		return v, err
	}
	defer func() { _ = raw.Close() }()
	conn := tls.Client(raw, joinClientConfig())
	if err := conn.HandshakeContext(ctx); err != nil {
		return v, err
	}
	for _, name := range conn.ConnectionState().PeerCertificates[0].DNSNames {
		if id, ok := clusterOf(name); ok {
			return Visitor{id, remoteIP(raw)}, nil
		}
	}
	return v, fmt.Errorf("the server at %s is not a cluster node", addr)
}
