package probes

import (
	"context"
	"crypto/tls"
	"hash/fnv"
	"net"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// replicationState is the role and lag that a database server reports.
type replicationState struct {
	policy.ReplicationStatus        // without Lagging, which checkRole derives
	reason                   string // why a non-replica is read-only, a replica's lag is unknown, or a primary is unconfirmed
	stopped                  error  // set if a replica is not replicating
	lag                      time.Duration
	lagKnown                 bool
}

// checkRole records a server's replication state in the trace, and returns an error unless it meets the monitor's role
// and lag limit.
func (t *Target) checkRole(s replicationState, role string, maxLag units.Duration) error {
	t.judged = true
	t.Trace.Standing, t.Trace.Status = s.ReplicationStatus, s.Role
	switch s.Role {
	case "":
		t.Trace.Status = s.reason
	case monitor.RoleReplica:
		lag := policy.LagUnknown
		if s.lagKnown {
			lag = units.Duration(s.lag)
		}
		t.Trace.Lag, t.Trace.Standing.Lagging = lag, !s.lagKnown || (maxLag != 0 && lag > maxLag)
		t.Trace.Status += ", " + policy.LagText(lag)
	}

	if s.Role != "" && s.reason != "" {
		t.Trace.Status += ": " + s.reason
	}
	return s.check(role, maxLag)
}

// check returns an error unless s has the wanted role and, if a replica is wanted, a lag within maxLag.
func (s replicationState) check(role string, maxLag units.Duration) error {
	switch {
	case role == monitor.RolePrimary && s.Role == monitor.RoleReplica:
		return fail(monitor.CauseRole, 0, "the server is a replica, expected the primary")
	case role == monitor.RolePrimary && s.Role == "":
		return fail(monitor.CauseRole, 0, "the server %s, expected the primary", s.reason)
	case role == monitor.RoleReplica && s.Role != monitor.RoleReplica:
		return fail(monitor.CauseRole, 0, "the server is a primary, expected a replica")
	case role == monitor.RoleReplica && s.stopped != nil:
		return s.stopped
	case role != monitor.RoleReplica || maxLag == 0:
		return nil
	case !s.lagKnown:
		return fail(monitor.CauseLag, 0, "replication lag not known: %s", s.reason)
	case s.lag > time.Duration(maxLag):
		return fail(monitor.CauseLag, 0, "the replica is too far behind: lag %v, limit %v", s.lag.Round(100*time.Millisecond), maxLag)
	}

	return nil
}

// clusterID hashes a string that all members of a database cluster share. It returns 0 for "".
func clusterID(shared string) uint64 {
	if shared == "" {
		return 0
	}
	h := fnv.New64a()
	_, _ = h.Write([]byte(shared))
	return h.Sum64()
}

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
		return nil, fail(monitor.CauseOther, 0, "the database driver tried to open a second connection, but a probe may open only one")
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
	if mode == monitor.TLSDisable {
		return nil
	}
	return t.tlsConfig(t.serverName(sni, ""), mode == monitor.TLSVerify)
}

var errNoTLS = fail(monitor.CauseTLS, health.TLSNotSpoken, "the server does not support TLS; set tls: disable in the monitor if the network is trusted")
