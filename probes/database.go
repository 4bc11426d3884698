package probes

import (
	"context"
	"crypto/tls"
	"net"

	"github.com/meridian-gtm/meridian/policy"
)

// session is the one connection of a probe of a database. Drivers are given its
// dial, so that they can neither resolve a name nor connect to anything else.
type session struct {
	t    *Target
	port int
	conn net.Conn // nil before the first call of dial
}

// dial makes the connection, once: a driver that wants another one is refused it.
func (s *session) dial(ctx context.Context, _, _ string) (net.Conn, error) {
	if s.conn != nil {
		return nil, fail(policy.CauseOther, 0, "a probe has one connection")
	}
	conn, err := s.t.dial(ctx, s.port)
	if err != nil {
		return nil, err
	}
	s.conn = conn
	return conn, nil
}

// close cuts the connection, if it was made.
func (s *session) close() {
	if s.conn != nil {
		s.conn.Close()
	}
}

// sessionTLS is what a monitor says of TLS: nil to do without.
func (t *Target) sessionTLS(mode, sni string) *tls.Config {
	if mode == policy.TLSDisable {
		return nil
	}
	return t.tlsConfig(t.serverName(sni, ""), mode == policy.TLSVerify)
}

var errNoTLS = fail(policy.CauseTLS, 0, "the server does not support TLS; set tls: disable on a trusted network")
