package peer

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"slices"
	"time"
)

// Credentials are what the other end of a connection has shown. The handshake proves only its keys; the ID and the role
// are claims until [Config.Verify] or the authority confirms them.
type Credentials struct {
	ID    string
	Agent bool
	// Keys holds its public key, and then the keys that it has replaced, each of which has endorsed the one before it in
	// this list. They are in DER, as SubjectPublicKeyInfo.
	Keys [][]byte
	// Sponsors vouch for it to members that have not heard of its admission.
	Sponsors []Sponsor

	certificate *x509.Certificate
}

// Proves reports whether the other end has the given key, or a successor that this key has endorsed.
func (c Credentials) Proves(public []byte) bool {
	return slices.ContainsFunc(c.Keys, func(key []byte) bool { return bytes.Equal(key, public) })
}

// expires returns when a connection with these credentials must close.
func (c Credentials) expires() time.Time { return c.certificate.NotAfter.Add(clockTolerance) }

// callerKey is the context key for the credentials of an incoming call.
type callerKey struct{}

// CallerOf returns the credentials with which the call of a [Handler] was made.
func CallerOf(ctx context.Context) Credentials {
	from, _ := ctx.Value(callerKey{}).(Credentials)
	return from
}

// credentialsOf reads the credentials in a handshake. It fails unless they name a member of the given cluster.
func credentialsOf(cs tls.ConnectionState, clusterID string) (Credentials, error) {
	if len(cs.PeerCertificates) == 0 {
		return Credentials{}, errors.New("the other end showed no certificate, so it cannot be verified as a cluster member")
	}

	leaf := cs.PeerCertificates[0]
	id, agent, err := memberOf(leaf, clusterID)
	if err != nil {
		return Credentials{}, err
	}

	keys, sponsors := readChain(leaf, cs.PeerCertificates[1:])
	return Credentials{ID: id, Agent: agent, Keys: keys, Sponsors: sponsors, certificate: leaf}, nil
}

// KeyVerdict is the result of comparing credentials with the members' recorded keys.
type KeyVerdict int

// The results of [Config.Verify].
const (
	KeyUnrecorded KeyVerdict = iota // there is nothing to compare with, so the authority's signature decides
	KeyProven                       // the issuer does not matter, since one end may have missed a rekey
	KeyRefused
)

var errKeyRefused = errors.New("the other end has not proved the key that the cluster has recorded for that member")

// IsUntrusted reports whether a call failed because either end did not accept the other's key or certificate.
func IsUntrusted(err error) bool {
	if errors.Is(err, errKeyRefused) || errors.As(err, new(x509.UnknownAuthorityError)) {
		return true
	}

	var alert *net.OpError // crypto/tls does not export the type of a received alert
	return errors.As(err, &alert) && alert.Err.Error() == badCertificate.Error()
}

// badCertificate is the alert that a server sends if VerifyConnection fails.
const badCertificate = tls.AlertError(42)

// verdict compares credentials with the members' recorded keys.
func (p *Port) verdict(c Credentials) KeyVerdict {
	if p.cfg.Verify == nil {
		return KeyUnrecorded
	}
	return p.cfg.Verify(c)
}

// clockTolerance is how far outside its validity period a certificate is still accepted, because the issuer's or this
// node's clock may be wrong. Removed members are rejected by ID, not by expiry.
const clockTolerance = 24 * time.Hour

// verify checks credentials during a handshake, as TLS would but with clockTolerance. name is a DNS name that the
// certificate must have, or "".
func (p *Port) verify(c Credentials, name string, use x509.ExtKeyUsage) error {
	cert := c.certificate
	roots := p.identity.Load().CA

	switch p.verdict(c) {
	case KeyRefused:
		return errKeyRefused
	case KeyProven:
		roots = x509.NewCertPool()
		roots.AddCert(cert)
	}

	now := time.Now()
	if early := cert.NotBefore.Sub(now); early > 0 && early < clockTolerance {
		now = cert.NotBefore
	} else if late := now.Sub(cert.NotAfter); late > 0 && late < clockTolerance {
		now = cert.NotAfter
	}

	_, err := cert.Verify(x509.VerifyOptions{Roots: roots, DNSName: name, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{use}})
	return err
}

// Reverify applies a change in the results of [Config.Verify] to the open connections. It closes the Raft streams that are
// now refused, and makes further calls on new connections. Incoming calls are checked one by one anyway.
func (p *Port) Reverify() {
	p.streams.closeIf(func(other Credentials) bool { return p.verdict(other) == KeyRefused })
	p.calls.resetClient()
}
