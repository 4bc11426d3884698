package probes

import (
	"context"
	"crypto/tls"
	"net"

	"github.com/meridian-gtm/meridian/policy"
)

// dbSession holds the single connection of a database probe. Drivers are given its dial method, so that they can
// neither resolve a name nor connect elsewhere.
type dbSession struct {
	t    *Target
	port int
	conn net.Conn // nil before the first call of dial
}

// dial opens the connection. Further calls fail.
func (s *dbSession) dial(ctx context.Context, _, _ string) (net.Conn, error) {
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

// close closes the connection, if there is one.
func (s *dbSession) close() {
	if s.conn != nil {
		s.conn.Close()
	}
}

// databaseTLSConfig returns the configuration for a database monitor's TLS mode, or nil if TLS is disabled.
func (t *Target) databaseTLSConfig(mode, sni string) *tls.Config {
	if mode == policy.TLSDisable {
		return nil
	}
	return t.tlsConfig(t.serverName(sni, ""), mode == policy.TLSVerify)
}

var errNoTLS = fail(policy.CauseTLS, 0, "the server does not support TLS; set tls: disable on a trusted network")
