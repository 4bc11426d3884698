package peer

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
)

// protoVacant asks whether a node has an empty data directory. A completed handshake means yes. A failed join would not
// show that, because members also refuse joins while they start or have no majority.
const protoVacant = "meridian-vacant/1"

// DeclareVacant makes the port confirm to [IsVacant] that this node holds no cluster's data, until it gets an identity.
func (p *Port) DeclareVacant() error {
	public, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return err
	}

	var blank x509.Certificate
	cert, err := x509.CreateCertificate(rand.Reader, &blank, &blank, public, key)
	if err != nil {
		return err
	}

	p.vacant.Store(&tls.Config{
		MinVersion:             tls.VersionTLS13,
		Certificates:           []tls.Certificate{{Certificate: [][]byte{cert}, PrivateKey: key}},
		NextProtos:             []string{protoVacant},
		SessionTicketsDisabled: true,
	})
	return nil
}

// IsVacant reports whether the node at addr confirms that it holds no cluster's data. Like [DiscoverCluster], it guards against
// accidents and is not authenticated: no certificate authority exists yet.
func IsVacant(ctx context.Context, addr string) bool {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()

	config := joinClientConfig()
	config.NextProtos = []string{protoVacant}
	conn, err := (&tls.Dialer{NetDialer: dialer, Config: config}).DialContext(ctx, "tcp", addr)
	if err != nil {
		return false
	}
	defer conn.Close()
	return conn.(*tls.Conn).ConnectionState().NegotiatedProtocol == protoVacant
}
