package probes

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

func startMariaDB(t *testing.T, id int, more ...string) (port int, stop func(), sql func(string) string) {
	t.Helper()
	program, dir := peertest.Program(t, "mariadbd"), peertest.Dir(t, "mysql")
	install := peertest.Program(t, "mariadb-install-db")
	peertest.Run(t, peertest.Command(t, "mysql", dir, install, "--no-defaults", "--datadir="+dir+"/data", "--auth-root-authentication-method=normal", "--skip-test-db"))
	port = peertest.Port(t)
	socket := filepath.Join(dir, "s")
	args := append([]string{"--no-defaults", "--datadir=" + dir + "/data", "--bind-address=" + peertest.Host, "--port=" + strconv.Itoa(port), "--socket=" + socket,
		"--pid-file=" + dir + "/pid", "--log-bin=bin", "--server-id=" + strconv.Itoa(id), "--innodb-flush-log-at-trx-commit=0"}, more...)
	stop = peertest.Start(t, peertest.Command(t, "mysql", dir, program, args...), syscall.SIGTERM)
	client := peertest.Program(t, "mariadb")
	run := func(sql string) *exec.Cmd {
		return peertest.Command(t, "mysql", dir, client, "--no-defaults", "-S", socket, "-uroot", "-NBe", sql)
	}
	peertest.Await(t, "waiting for MariaDB", func() error { return run("SELECT 1").Run() })
	return port, stop, func(sql string) string {
		t.Helper()
		return peertest.Run(t, run(sql))
	}
}

// TestMariaDBWithTLS logs in despite an untrusted certificate, because the challenge response does not reveal the
// password.
func TestMariaDBWithTLS(t *testing.T) {
	cert, _ := newCertificate(t, time.Hour)
	key, err := x509.MarshalPKCS8PrivateKey(cert.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}

	file := filepath.Join(peertest.Dir(t, "mysql"), "pem")
	text := append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Certificate[0]}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
	if err := os.WriteFile(file, text, 0o644); err != nil {
		t.Fatal(err)
	}

	port, _, sql := startMariaDB(t, 1, "--ssl-cert="+file, "--ssl-key="+file, "--ssl-ca="+file)
	sql("CREATE USER probe@'%' IDENTIFIED BY '" + peertest.Password + "' REQUIRE SSL")
	m := mysqlMonitor("primary", 0)
	m.MySQL.TLS = monitor.TLSRequire
	wantReplication(t, probePeer(t, port, m), policy.ReplicationStatus{Role: monitor.RolePrimary, Assumed: true}) // the user has no grant
	m.MySQL.TLS = monitor.TLSVerify

	if s := probePeer(t, port, m); s.OK {
		t.Errorf("verifying an untrusted certificate: sample = %+v, want a failure", s)
	}

	// With the server's CA and a client certificate, both modes succeed.
	m.MySQL.SNI = "www.example.com"
	m.MySQL.CA = &secrets.Ref{Secret: "pem"}
	m.MySQL.ClientCertificate = &secrets.Ref{Secret: "pem"}
	sql("ALTER USER probe@'%' IDENTIFIED BY '" + peertest.Password + "' REQUIRE X509")
	for _, mode := range []string{monitor.TLSVerify, monitor.TLSRequire} {
		m.MySQL.TLS = mode
		to := peerTarget(t, port, m)
		password := to.Secret
		to.Secret = func(name string) (string, error) {
			if name == "pem" {
				return string(text), nil
			}
			return password(name)
		}
		wantOK(t, probeOnce(t, to))
	}

	m.MySQL.ClientCertificate = nil
	if s := probePeer(t, port, m); s.OK {
		t.Errorf("without a certificate: %+v", s)
	}
}

func mysqlMonitor(role string, lag time.Duration) monitor.Monitor {
	return monitor.Monitor{MySQL: &monitor.DatabaseCheck{
		User: "probe", Password: &secrets.Ref{Secret: "pw"}, TLS: monitor.TLSDisable, Role: role, MaxLag: units.Duration(lag)}}
}

func TestMariaDB(t *testing.T) {
	primary, stop, sql := startMariaDB(t, 1)
	replica, _, replicaSQL := startMariaDB(t, 2)
	const user = "CREATE USER probe@'%' IDENTIFIED BY '" + peertest.Password + "'"
	sql(user)
	wantOK(t, probePeer(t, primary, mysqlMonitor("", 0)))
	wantOK(t, probePeer(t, primary, mysqlMonitor("primary", 0)))
	wantError(t, probePeer(t, primary, mysqlMonitor("replica", 0)),
		"the user may not read the replication status; grant it REPLICA MONITOR on MariaDB, or REPLICATION CLIENT on MySQL")
	const grant = "GRANT REPLICA MONITOR, REPLICATION SLAVE ON *.* TO probe@'%'"
	sql(grant)
	wantError(t, probePeer(t, primary, mysqlMonitor("replica", 0)), "the server is a primary, expected a replica")
	m := mysqlMonitor("", 0)
	m.MySQL.Password.Secret = "wrong"
	wantError(t, probePeer(t, primary, m), "login failed: wrong user or password, or the user may not connect from this node or without TLS")
	for _, mode := range []string{monitor.TLSVerify, monitor.TLSRequire} {
		m = mysqlMonitor("", 0)
		m.MySQL.TLS = mode
		wantError(t, probePeer(t, primary, m), errNoTLS.Error())
	}

	replicaSQL("SET sql_log_bin = 0; " + user + "; " + grant + "; FLUSH PRIVILEGES")
	replicaSQL("SET GLOBAL read_only = 1")
	// A named connection is missing from the plain SHOW REPLICA STATUS.
	replicaSQL(fmt.Sprintf("CHANGE MASTER 'eu' TO MASTER_HOST='%s', MASTER_PORT=%d, MASTER_USER='probe', MASTER_PASSWORD='%s', MASTER_USE_GTID=no, "+
		"MASTER_LOG_FILE='%s', MASTER_LOG_POS=%s, MASTER_CONNECT_RETRY=1; START SLAVE 'eu'", peertest.Host, primary, peertest.Password,
		strings.Fields(sql("SHOW MASTER STATUS"))[0], strings.Fields(sql("SHOW MASTER STATUS"))[1]))
	peertest.Await(t, "the replica runs", func() error {
		if s := probePeer(t, replica, mysqlMonitor("replica", 5*time.Second)); !s.OK {
			return fmt.Errorf("%+v", s)
		}
		return nil
	})
	wantReplication(t, probePeer(t, primary, mysqlMonitor("observe", 5*time.Second)), policy.ReplicationStatus{Role: monitor.RolePrimary})
	for _, readOnly := range []string{"1", "0"} { // MariaDB's replicas accept writes by default
		replicaSQL("SET GLOBAL read_only = " + readOnly)
		wantError(t, probePeer(t, replica, mysqlMonitor("primary", 0)), "the server is a replica, expected the primary")
		wantReplication(t, probePeer(t, replica, mysqlMonitor("observe", 5*time.Second)), policy.ReplicationStatus{Role: monitor.RoleReplica})
	}
	stop()
	peertest.Await(t, "replication has stopped", func() error {
		if s := probePeer(t, replica, mysqlMonitor("replica", 0)); s.Error != "its replication is not running" {
			return fmt.Errorf("%+v", s)
		}
		return nil
	})
	s := probePeer(t, replica, mysqlMonitor("observe", 5*time.Second))
	wantReplication(t, s, policy.ReplicationStatus{Role: monitor.RoleReplica, Lagging: true})
	if s.Lag != policy.LagUnknown {
		t.Errorf("lag %v", s.Lag)
	}
	replicaSQL("STOP SLAVE 'eu'") // with read_only off this is a promotion, even with the source still configured
	wantReplication(t, probePeer(t, replica, mysqlMonitor("observe", 0)), policy.ReplicationStatus{Role: monitor.RolePrimary})
	replicaSQL("SET GLOBAL read_only = 1")
	wantReplication(t, probePeer(t, replica, mysqlMonitor("observe", 0)), policy.ReplicationStatus{Role: monitor.RoleReplica, Lagging: true})
	replicaSQL("RESET SLAVE 'eu' ALL")
	wantError(t, probePeer(t, replica, mysqlMonitor("primary", 0)), "the server is read-only (read_only), expected the primary")
	wantReplication(t, probePeer(t, replica, mysqlMonitor("observe", 0)), policy.ReplicationStatus{})
}

// TestGalera checks that a donor passes, and that a member fails if it rejects queries or has left its cluster, although
// it still accepts logins.
func TestGalera(t *testing.T) {
	port, _, sql := startMariaDB(t, 1, "--wsrep-on=1", "--wsrep-provider="+peertest.Program(t, "libgalera_smm.so", "/usr/lib/galera"), "--wsrep-cluster-address=gcomm://",
		"--wsrep-provider-options=gmcast.listen_addr=tcp://"+peertest.Host+":"+strconv.Itoa(peertest.Port(t)), "--wsrep-node-address="+peertest.Host, "--binlog-format=ROW")
	sql("CREATE USER probe@'%' IDENTIFIED BY '" + peertest.Password + "'")
	wantReplication(t, probePeer(t, port, mysqlMonitor("primary", 0)), policy.ReplicationStatus{Role: monitor.RolePrimary, MultiPrimary: true})

	sql("SET GLOBAL wsrep_desync = ON")
	wantReplication(t, probePeer(t, port, mysqlMonitor("primary", 0)), policy.ReplicationStatus{Role: monitor.RolePrimary, MultiPrimary: true, Donor: true})
	sql("SET GLOBAL wsrep_desync = OFF")

	sql("SET GLOBAL wsrep_reject_queries = 'ALL'")
	wantError(t, probePeer(t, port, mysqlMonitor("primary", 0)), "wsrep_reject_queries makes the server reject all queries")
	sql("SET GLOBAL wsrep_reject_queries = 'NONE'")

	sql("SET GLOBAL wsrep_cluster_address = ''")
	for _, role := range []string{"primary", "observe"} {
		wantError(t, probePeer(t, port, mysqlMonitor(role, 0)), "the server is not part of its Galera cluster, or has not caught up")
	}
}

func TestMySQLBlockedHost(t *testing.T) {
	s := mysqlReplayers[0].run(t, []byte(mysqlPackets(0, "\xff\x69\x04Host is blocked")))
	wantErrorContaining(t, s, "error 1129", "FLUSH HOSTS")

	if got := health.CauseText(s.Cause, s.Detail); !strings.Contains(got, "flush-hosts") {
		t.Errorf("the vote says %q, want it to name flush-hosts", got)
	}
}
