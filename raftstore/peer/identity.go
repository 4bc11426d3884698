package peer

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// The ALPN protocols of the port.
const (
	protoRaft = "meridian-raft/1"
	protoCall = "meridian-call/1"
	protoJoin = "meridian-join/1"
)

// Identity holds the certificate that a member presents on the cluster port, and the authority by which it verifies
// others.
type Identity struct {
	NodeID      string // the Raft server ID, or an agent's member ID
	Agent       bool   // an agent's identity, valid only for calls that are open to agents
	ClusterID   string
	Certificate tls.Certificate
	CA          *x509.CertPool
	Authority   []byte // the certificate in CA, as DER

	key []byte // PKCS #8
}

// NewIdentity returns the identity for a node's certificates (DER) and key (PKCS #8). It rejects those that other nodes
// would reject. If nodeID is empty, it is taken from the certificate.
func NewIdentity(nodeID, clusterID string, ca, cert, key []byte) (*Identity, error) {
	caCert, err := x509.ParseCertificate(ca)
	if err != nil {
		return nil, fmt.Errorf("reading the cluster authority's certificate: %w", err)
	}
	if err := caCert.CheckSignatureFrom(caCert); err != nil {
		return nil, fmt.Errorf("the cluster authority's certificate is damaged: %w", err)
	}

	leaf, err := x509.ParseCertificate(cert)
	if err != nil {
		return nil, fmt.Errorf("reading the node's certificate: %w", err)
	}

	k, err := parseKey(key)
	if err != nil {
		return nil, fmt.Errorf("reading the node's key: %w", err)
	}
	if !k.PublicKey.Equal(leaf.PublicKey) {
		return nil, errors.New("the node's key does not belong to its certificate; remove both from the data directory and join the cluster again")
	}

	id := &Identity{
		NodeID: nodeID, ClusterID: clusterID, CA: x509.NewCertPool(), Authority: ca, key: key,
		Certificate: tls.Certificate{Certificate: [][]byte{cert}, PrivateKey: k, Leaf: leaf},
	}

	// The clock that dated the authority may have been fast, and unlike a member's certificate it is never renewed.
	caCert.NotBefore = time.Time{}
	id.CA.AddCert(caCert)

	got, agent, err := memberOf(leaf, clusterID)
	if err != nil {
		return nil, err
	}

	if nodeID == "" {
		id.NodeID = got
	} else if got != nodeID {
		return nil, fmt.Errorf("the certificate belongs to node %s, but this is node %s; remove it from the data directory and join the cluster again", got, nodeID)
	}

	id.Agent = agent
	if err := leaf.CheckSignatureFrom(caCert); err != nil {
		return nil, fmt.Errorf("the node's certificate was not issued by the cluster's authority: %w", err)
	}
	return id, nil
}

// Expires returns when the node's certificate expires.
func (id *Identity) Expires() time.Time { return id.Certificate.Leaf.NotAfter }

// PublicKey returns the member's public key in DER, as SubjectPublicKeyInfo.
func (id *Identity) PublicKey() []byte { return id.Certificate.Leaf.RawSubjectPublicKeyInfo }

// PrivateKey returns the key that was passed to [NewIdentity].
func (id *Identity) PrivateKey() []byte { return id.key }

// serverConfig returns the TLS configuration for incoming connections with mutual TLS.
func (p *Port) serverConfig(id *Identity) *tls.Config {
	return &tls.Config{
		MinVersion:             tls.VersionTLS13,
		Certificates:           []tls.Certificate{id.Certificate},
		ClientAuth:             tls.RequireAnyClientCert, // checked by verify
		ClientCAs:              id.CA,
		NextProtos:             []string{protoRaft + compressedSuffix, protoCall + compressedSuffix, protoRaft, protoCall},
		SessionTicketsDisabled: true, // so that every connection's certificate is verified
		VerifyConnection: func(cs tls.ConnectionState) error {
			from, err := credentialsOf(cs, id.ClusterID)
			if err != nil {
				return err
			}

			err = p.verify(from, "", x509.ExtKeyUsageClientAuth)
			if errors.Is(err, errKeyRefused) && p.isRemoved(from.ID) && !p.isLeftBehind(from.ID) {
				return nil // it is told of its removal and nothing else, so that it stops serving
			}
			return err
		},
	}
}

// joinServerConfig returns the TLS configuration for incoming connections from nodes that have no certificate yet.
func (id *Identity) joinServerConfig() *tls.Config {
	return &tls.Config{
		MinVersion:             tls.VersionTLS13,
		Certificates:           []tls.Certificate{id.Certificate},
		NextProtos:             []string{protoJoin},
		SessionTicketsDisabled: true,
	}
}

// clientConfig returns the TLS configuration for an outgoing connection to a node or an agent. expect is the ID that
// the other end must have, or "" for any.
func (p *Port) clientConfig(id *Identity, proto, expect string, agent bool) *tls.Config {
	role := serverRoleName(id.ClusterID)
	if agent {
		role = agentRoleName(id.ClusterID)
	}

	// Agents get monitors' secrets unsealed and repeatedly, beside text that users choose. The compressed size could
	// betray those.
	protos := []string{proto}
	if !agent && !id.Agent {
		protos = append(protos, proto+compressedSuffix)
	}

	return &tls.Config{
		MinVersion:             tls.VersionTLS13,
		Certificates:           []tls.Certificate{id.Certificate},
		InsecureSkipVerify:     true, // checked by verify instead
		ServerName:             role,
		NextProtos:             protos,
		SessionTicketsDisabled: true,
		VerifyConnection: func(cs tls.ConnectionState) error {
			if agreed, _ := protocolOf(cs); agreed != proto {
				return fmt.Errorf("the other end does not speak %s; check that the address is the cluster port of a Meridian node", proto)
			}

			to, err := credentialsOf(cs, id.ClusterID)
			if err != nil {
				return err
			}
			if err := p.verify(to, role, x509.ExtKeyUsageServerAuth); err != nil {
				return err
			}
			if expect != "" && to.ID != expect {
				return fmt.Errorf("node %s answers where node %s is expected; check that each node has its own cluster.advertise address", to.ID, expect)
			}
			return nil
		},
	}
}

// serverRoleName returns the DNS name that marks a certificate as a node's.
func serverRoleName(clusterID string) string { return "server." + clusterID + ".meridian" }

// agentRoleName returns the DNS name that marks a certificate as an agent's.
func agentRoleName(clusterID string) string { return "agent." + clusterID + ".meridian" }

// nodeIDName returns the DNS name that carries a member's ID in its certificate.
func nodeIDName(nodeID, clusterID string) string { return nodeID + ".node." + clusterID + ".meridian" }

// memberOf returns the member ID in a certificate, and whether it is an agent's. It fails unless the certificate has
// exactly one ID and one role in the cluster.
func memberOf(cert *x509.Certificate, clusterID string) (node string, agent bool, err error) {
	server := false
	for _, name := range cert.DNSNames {
		if name == serverRoleName(clusterID) {
			server = true
		} else if name == agentRoleName(clusterID) {
			agent = true
		} else if id, ok := strings.CutSuffix(name, nodeIDName("", clusterID)); ok {
			if node != "" {
				return "", false, errors.New("the certificate names two nodes; a cluster member's certificate must name exactly one")
			}
			node = id
		}
	}

	if server == agent {
		return "", false, fmt.Errorf("the certificate (%s) is not valid for a member of cluster %s: its DNS names must state exactly one role, either node or probe agent", strings.Join(cert.DNSNames, ", "), clusterID)
	}
	if err := validateLabel("node id", node); err != nil {
		return "", false, err
	}
	return node, agent, nil
}

// validateLabel returns an error unless id is a lower-case DNS label, as a certificate's names need.
func validateLabel(what, id string) error {
	ok := id != "" && len(id) <= 63 && id[0] != '-' && id[len(id)-1] != '-'
	for _, c := range []byte(id) {
		ok = ok && ((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-')
	}
	if !ok {
		return apierr.Errorf(apierr.Invalid, "%s %q is not a DNS label; use 1 to 63 characters from a-z, 0-9 and hyphens, with no hyphen first or last", what, id)
	}
	return nil
}
