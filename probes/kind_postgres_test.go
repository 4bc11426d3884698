package probes

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// probePeer probes a peertest server once.
func probePeer(t *testing.T, port int, m monitor.Monitor) policy.Sample {
	t.Helper()
	return probeOnce(t, peerTarget(t, port, m))
}

// peerTarget returns a Target for a peertest server. The secret "pw" holds its password, and "wrong" another one.
func peerTarget(t *testing.T, port int, m monitor.Monitor) Target {
	t.Helper()
	to := newTarget(t, net.JoinHostPort(peertest.Host, strconv.Itoa(port)), m)
	to.Secret = func(name string) (string, error) {
		return map[string]string{"pw": peertest.Password, "wrong": "hunter2"}[name], nil
	}
	return to
}

func pgMonitor(role string, lag time.Duration) monitor.Monitor {
	return monitor.Monitor{Postgres: &monitor.DatabaseCheck{
		User: "postgres", Password: &secrets.Ref{Secret: "pw"}, TLS: monitor.TLSDisable, Role: role, MaxLag: units.Duration(lag)}}
}

func TestPostgresRoles(t *testing.T) {
	primary := peertest.Postgres(t)
	replica := primary.Replica(t)
	any := pgMonitor("", 0)
	wantPrimary := pgMonitor("primary", 0)
	wantReplica := pgMonitor("replica", 5*time.Second)
	wantOK(t, probePeer(t, primary.Port, any))
	wantOK(t, probePeer(t, replica.Port, any))
	wantOK(t, probePeer(t, primary.Port, wantPrimary))
	wantOK(t, probePeer(t, replica.Port, wantReplica))
	wantError(t, probePeer(t, replica.Port, wantPrimary), "the server is a replica, expected the primary")
	wantError(t, probePeer(t, primary.Port, wantReplica), "the server is a primary, expected a replica")
	observe := pgMonitor("observe", 5*time.Second)
	system := clusterID(primary.Query(t, "SELECT system_identifier FROM pg_control_system()"))
	wantReplication(t, probePeer(t, primary.Port, observe), policy.ReplicationStatus{Role: monitor.RolePrimary, Term: 1, Cluster: system})
	wantReplication(t, probePeer(t, replica.Port, observe), policy.ReplicationStatus{Role: monitor.RoleReplica, Term: 1, Cluster: system})

	t.Run("mistakes", func(t *testing.T) {
		m := pgMonitor("", 0)
		m.Postgres.Password.Secret = "wrong"
		wantError(t, probePeer(t, primary.Port, m), "login failed: wrong user or password")
		m = pgMonitor("", 0)
		m.Postgres.Database = "nowhere"
		wantError(t, probePeer(t, primary.Port, m), "there is no such database")
		m = pgMonitor("", 0)
		m.Postgres.TLS = monitor.TLSRequire
		wantError(t, probePeer(t, primary.Port, m), errNoTLS.Error())
	})
	t.Run("a reader that may not see the receiver", func(t *testing.T) {
		primary.Query(t, "CREATE USER reader PASSWORD '"+peertest.Password+"'")
		m := pgMonitor("replica", 5*time.Second)
		m.Postgres.User = "reader"
		const missing = "replication lag not known: the user may not read pg_stat_wal_receiver; grant it pg_monitor"
		peertest.Await(t, "the user has come over", func() error {
			if s := probePeer(t, replica.Port, m); s.Error != missing {
				return fmt.Errorf("%+v", s)
			}
			return nil
		})

		m.Postgres.Role = "observe"
		wantReplication(t, probePeer(t, primary.Port, m), policy.ReplicationStatus{Role: monitor.RolePrimary, Term: 1, Cluster: system})
		wantReplication(t, probePeer(t, replica.Port, m), policy.ReplicationStatus{Role: monitor.RoleReplica, Lagging: true, Term: 1, Cluster: system})
		m.Postgres.Role = "replica"
		primary.Query(t, "GRANT pg_monitor TO reader")

		peertest.Await(t, "the grant has come over", func() error {
			if s := probePeer(t, replica.Port, m); !s.OK {
				return fmt.Errorf("%+v", s)
			}
			return nil
		})
	})
	t.Run("a server that does not tell all", func(t *testing.T) {
		m := pgMonitor("observe", 5*time.Second)
		m.Postgres.User = "reader"
		for _, c := range []struct {
			function string
			want     policy.ReplicationStatus
		}{
			{"pg_control_system()", policy.ReplicationStatus{Role: monitor.RoleReplica}},
			{"pg_last_wal_receive_lsn()", policy.ReplicationStatus{Role: monitor.RoleReplica, Lagging: true}},
		} {
			primary.Query(t, "REVOKE EXECUTE ON FUNCTION "+c.function+" FROM PUBLIC")
			peertest.Await(t, "the user may not call "+c.function, func() error {
				if s := probePeer(t, replica.Port, m); !s.OK || s.Standing != c.want {
					return fmt.Errorf("%+v", s)
				}
				return nil
			})
			primary.Query(t, "GRANT EXECUTE ON FUNCTION "+c.function+" TO PUBLIC")
		}
	})
	t.Run("pgbouncer", func(t *testing.T) { testThroughPgBouncer(t, primary, replica) })
	t.Run("lag", func(t *testing.T) {
		// An idle primary causes no lag; WAL that is received but not replayed does.
		short := pgMonitor("replica", 100*time.Millisecond)
		wantOK(t, probePeer(t, replica.Port, short))
		replica.Query(t, "SELECT pg_wal_replay_pause()")
		primary.Query(t, "CREATE TABLE t AS SELECT generate_series(1, 1000)")

		peertest.Await(t, "there is lag", func() error {
			if s := probePeer(t, replica.Port, short); !strings.HasPrefix(s.Error, "the replica is too far behind: lag ") || !strings.HasSuffix(s.Error, ", limit 100ms") {
				return fmt.Errorf("%+v", s)
			}
			return nil
		})

		wantOK(t, probePeer(t, replica.Port, pgMonitor("replica", 0)))
		behind := probePeer(t, replica.Port, pgMonitor("observe", 100*time.Millisecond))
		wantReplication(t, behind, policy.ReplicationStatus{Role: monitor.RoleReplica, Lagging: true, Term: 1, Cluster: system})
		if behind.Lag <= units.Duration(100*time.Millisecond) {
			t.Errorf("lag %v", behind.Lag)
		}

		replica.Query(t, "SELECT pg_wal_replay_resume()")
		peertest.Await(t, "the lag is over", func() error {
			if s := probePeer(t, replica.Port, short); !s.OK {
				return fmt.Errorf("%+v", s)
			}
			return nil
		})
	})
	t.Run("promotion", func(t *testing.T) {
		primary.Stop()
		wantError(t, probePeer(t, primary.Port, wantPrimary), "connection refused")
		peertest.Await(t, "the receiver is gone", func() error {
			if s := probePeer(t, replica.Port, wantReplica); s.Error != "replication lag not known: it receives nothing from a primary" {
				return fmt.Errorf("%+v", s)
			}
			return nil
		})

		wantReplication(t, probePeer(t, replica.Port, observe), policy.ReplicationStatus{Role: monitor.RoleReplica, Lagging: true, Term: 1, Cluster: system})
		replica.Promote(t)
		wantOK(t, probePeer(t, replica.Port, wantPrimary))
		wantReplication(t, probePeer(t, replica.Port, observe), policy.ReplicationStatus{Role: monitor.RolePrimary, Term: 2, Cluster: system})
		wantError(t, probePeer(t, replica.Port, wantReplica), "the server is a primary, expected a replica")
		replica.Query(t, "ALTER SYSTEM SET default_transaction_read_only = on")
		replica.Query(t, "SELECT pg_reload_conf()")

		peertest.Await(t, "read only", func() error {
			if s := probePeer(t, replica.Port, wantPrimary); s.Error != "the server is read-only (default_transaction_read_only), expected the primary" {
				return fmt.Errorf("%+v", s)
			}
			return nil
		})
	})
}

// testThroughPgBouncer checks that roles are detected through a pooler.
func testThroughPgBouncer(t *testing.T, primary, replica *peertest.PG) {
	program := peertest.Program(t, "pgbouncer")
	dir := peertest.Dir(t, "postgres")
	port := peertest.Port(t)

	for name, text := range map[string]string{
		"users": fmt.Sprintf("%q %q\n", "postgres", peertest.Password),
		"ini": fmt.Sprintf("[databases]\npostgres = host=%[1]s port=%[2]d\nother = host=%[1]s port=%[3]d dbname=postgres\n"+
			"[pgbouncer]\nlisten_addr=%[1]s\nlisten_port=%[4]d\nunix_socket_dir=\nauth_type=scram-sha-256\nauth_file=%[5]s/users\npool_mode=transaction\n",
			peertest.Host, primary.Port, replica.Port, port, dir),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	peertest.Start(t, peertest.Command(t, "postgres", dir, program, filepath.Join(dir, "ini")), syscall.SIGINT)
	peertest.AwaitPort(t, port)
	m := pgMonitor("primary", 0)
	wantOK(t, probePeer(t, port, m))
	m.Postgres.Database = "other"
	wantError(t, probePeer(t, port, m), "the server is a replica, expected the primary")
	m.Postgres.Role, m.Postgres.MaxLag = "replica", units.Duration(5*time.Second)
	wantOK(t, probePeer(t, port, m))
	m.Postgres.Role = "observe"

	if s := probePeer(t, port, m); !s.OK || s.Standing.Role != monitor.RoleReplica || s.Standing.Lagging || s.Standing.Term != 1 {
		t.Errorf("observing through PgBouncer: sample = %+v, want a replica in term 1 that does not lag", s)
	}
}

// A silent server causes a timeout, and the response of a server with another protocol is not quoted.
func TestPostgresSilentOrForeignServer(t *testing.T) {
	m := pgMonitor("primary", 0)
	m.Interval, m.Timeout = units.Duration(time.Second), units.Duration(100*time.Millisecond)
	to := newTarget(t, serveTCP(t, waitClosed), m)
	to.Secret = func(string) (string, error) { return "x", nil }
	wantError(t, probeOnce(t, to), "timeout after 100ms")
	to = newTarget(t, serveTCP(t, func(c net.Conn) {
		fmt.Fprint(c, "SSH-2.0-hunter2\r\n")
		waitClosed(c)
	}), pgMonitor("", 0))
	to.Secret = func(string) (string, error) { return "x", nil }

	if s := probeOnce(t, to); s.OK || strings.Contains(s.Error, "hunter2") {
		t.Errorf("probing an SSH server: sample = %+v, want a failure that does not quote its greeting", s)
	}
}
