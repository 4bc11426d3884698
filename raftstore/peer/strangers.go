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

// refuses says whether a node was removed.
func (p *Port) refuses(id string) bool { return p.cfg.Refuse != nil && p.cfg.Refuse(id) }

// NotMember is what a node that was removed is told. Older nodes go by its words and those of leftBehind.
func NotMember(id string) *policy.Error {
	return policy.Errorf(policy.Conflict, "%s is not a member any more", id).WithCode(message.NotMember)
}

// Removed says whether a call was refused because the node with this id was removed from the cluster.
func Removed(err error, id string) bool { return refusedAs(err, message.NotMember, id) }

// leftBehind is what a node is told without which the cluster was recovered.
func leftBehind(id string) *policy.Error {
	return policy.Errorf(policy.Conflict, "the cluster was recovered without %s, which must rejoin it", id).WithCode(message.LeftBehind)
}

// LeftBehind says whether a call was refused because the cluster was recovered without the node with this id.
func LeftBehind(err error, id string) bool { return refusedAs(err, message.LeftBehind, id) }

func refusedAs(err error, code, id string) bool {
	var refusal *policy.Error
	return errors.As(err, &refusal) && refusal.GetCode() == code && strings.Contains(refusal.Message, id)
}

// Visitor is a node of a cluster, met by one that is in none.
type Visitor struct {
	Cluster string // its id
	From    netip.Addr
}

// Visitor waits until a node calls, while this one has no identity; it is false when ctx ends before.
func (p *Port) Visitor(ctx context.Context) (v Visitor, ok bool) {
	select {
	case v = <-p.visitors:
		return v, true
	case <-ctx.Done():
		return v, false
	}
}

// visited notes who calls. Whoever does names the cluster in which it looks for this node.
func (p *Port) visited(hello *tls.ClientHelloInfo) {
	cluster, ok := clusterOf(hello.ServerName)
	if !ok || p.identity.Load() != nil {
		return
	}
	select {
	case p.visitors <- Visitor{cluster, addrOf(hello.Conn)}:
	default: // one is enough
	}
}

// clusterOf takes the cluster out of the role in a node's certificate.
func clusterOf(name string) (id string, ok bool) {
	if id, ok = strings.CutPrefix(name, "server."); ok {
		id, ok = strings.CutSuffix(id, ".meridian")
	}
	return id, ok && checkLabel("cluster id", id) == nil
}

// Visit says who the node at addr is. It fails when none is there, or when that is in no cluster yet.
func Visit(ctx context.Context, addr string) (v Visitor, err error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	raw, err := dialer.DialContext(ctx, "tcp", addr)
	if err != nil {
		return v, err
	}
	defer func() { _ = raw.Close() }()
	conn := tls.Client(raw, joinerConfig())
	if err := conn.HandshakeContext(ctx); err != nil {
		return v, err
	}
	for _, name := range conn.ConnectionState().PeerCertificates[0].DNSNames {
		if id, ok := clusterOf(name); ok {
			return Visitor{id, addrOf(raw)}, nil
		}
	}
	return v, fmt.Errorf("the server at %s is not a cluster node", addr)
}
