package peer

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/netip"
	"strings"
)

// DiscoveredCluster identifies an existing cluster, and the address of one of its nodes, as discovered by a node that has not
// joined one. It is not authenticated.
type DiscoveredCluster struct {
	Cluster string // the cluster's ID
	From    netip.Addr
}

// AwaitCluster waits until a cluster's node connects while this one has no identity. It returns false if ctx is done first.
func (p *Port) AwaitCluster(ctx context.Context) (v DiscoveredCluster, ok bool) {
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
	case p.contacts <- DiscoveredCluster{cluster, remoteIP(hello.Conn)}:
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

// DiscoverCluster returns the cluster that the node at addr belongs to, from its unverified certificate. It fails if no node is
// there, or the node has not joined a cluster.
func DiscoverCluster(ctx context.Context, addr string) (v DiscoveredCluster, err error) {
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
			return DiscoveredCluster{id, remoteIP(raw)}, nil
		}
	}
	return v, fmt.Errorf("the server at %s is not a cluster node", addr)
}
