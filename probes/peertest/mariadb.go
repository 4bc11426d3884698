package peertest

import (
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
)

// MariaDB is a server in a group that replicates by GTID. The group has no manager, so promotion is manual.
type MariaDB struct {
	Name, Host string
	Port       int // the same for all members
	dir        string
	id         int
	stop       func()
}

// MariaDBUser can log in with Password and read the replication status.
const MariaDBUser = "meridian"

var mariadbHosts = []string{"127.69.9.1", "127.69.9.2", "127.69.9.3"}

// StartMariaDB starts a primary and two replicas. The replicas have default settings, so they also accept writes.
func StartMariaDB(t testing.TB) []*MariaDB {
	t.Helper()
	Program(t, "mariadbd")
	return StartMariaDBAt(t, mariadbHosts, CommonPort(t, mariadbHosts))
}

// StartMariaDBAt is like StartMariaDB, but starts one server on each of hosts. The first is the primary.
func StartMariaDBAt(t testing.TB, hosts []string, port int) []*MariaDB {
	t.Helper()
	first := Dir(t, "mysql")
	Run(t, Command(t, "mysql", first, Program(t, "mariadb-install-db"), "--no-defaults", "--datadir="+first+"/data",
		"--auth-root-authentication-method=normal", "--skip-test-db", "--innodb-log-file-size=8M"))

	var group []*MariaDB
	for i, host := range hosts {
		m := &MariaDB{Name: "sql" + strconv.Itoa(i+1), Host: host, Port: port, dir: first, id: i + 1}
		if i > 0 { // faster than another installation
			m.dir = Dir(t, "mysql")
			Run(t, Command(t, "mysql", m.dir, "/bin/cp", "-r", first+"/data", m.dir+"/data"))
		}
		group = append(group, m)
	}

	for _, m := range group {
		m.run(t)
	}

	for _, m := range group {
		Await(t, "waiting for MariaDB", func() error {
			_, err := m.Try(t, "SELECT 1")
			return err
		})
	}

	group[0].Query(t, fmt.Sprintf("CREATE USER %[1]s@'%%' IDENTIFIED BY '%[2]s'; GRANT REPLICA MONITOR ON *.* TO %[1]s@'%%'; "+
		"CREATE USER replicator@'%%' IDENTIFIED BY '%[2]s'; GRANT REPLICATION SLAVE ON *.* TO replicator@'%%'; CREATE DATABASE shop; CREATE TABLE shop.orders (id INT PRIMARY KEY)", MariaDBUser, Password))
	for _, m := range group[1:] {
		m.Follow(t, group[0])
	}
	return group
}

// run starts the server process without waiting for it to be ready.
func (m *MariaDB) run(t testing.TB) {
	t.Helper()
	server := Command(t, "mysql", m.dir, Program(t, "mariadbd"), "--no-defaults", "--datadir="+m.dir+"/data", "--bind-address="+m.Host, "--port="+strconv.Itoa(m.Port),
		"--socket="+m.socket(), "--pid-file="+m.dir+"/pid", "--log-bin=bin", "--log-slave-updates", "--server-id="+strconv.Itoa(m.id), "--innodb-log-file-size=8M",
		"--innodb-buffer-pool-size=16M", "--innodb-flush-log-at-trx-commit=0", "--performance-schema=off", "--slave-net-timeout=4")
	m.stop = Start(t, server, syscall.SIGKILL)
}

// socket returns the path of the server's Unix socket.
func (m *MariaDB) socket() string { return filepath.Join(m.dir, "s") }

// Query runs SQL as root and returns its output. An error fails the test.
func (m *MariaDB) Query(t testing.TB, sql string) string {
	t.Helper()
	got, err := m.Try(t, sql)
	if err != nil {
		t.Fatal(err)
	}
	return got
}

// Try is like Query, but returns errors.
func (m *MariaDB) Try(t testing.TB, sql string) (string, error) {
	t.Helper()
	out, err := Command(t, "mysql", m.dir, Program(t, "mariadb"), "--no-defaults", "-S", m.socket(), "-uroot", "-NBe", sql).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", sql, err, out)
	}
	return strings.TrimSpace(string(out)), nil
}

// Follow makes m a replica of primary, and waits until it replicates.
func (m *MariaDB) Follow(t testing.TB, primary *MariaDB) {
	t.Helper()
	m.Query(t, fmt.Sprintf("STOP SLAVE; CHANGE MASTER TO MASTER_HOST='%s', MASTER_PORT=%d, MASTER_USER='replicator', MASTER_PASSWORD='%s', "+
		"MASTER_USE_GTID=slave_pos, MASTER_CONNECT_RETRY=1, MASTER_DELAY=0; START SLAVE", primary.Host, primary.Port, Password))

	Await(t, "waiting for "+m.Name+" to replicate", func() error {
		got, err := m.Try(t, "SHOW SLAVE STATUS")
		if err == nil && strings.Count(got, "\tYes") < 2 { // both of its threads run
			err = errors.New(got)
		}
		return err
	})
}

// Promote stops a replica's replication and removes its source.
func (m *MariaDB) Promote(t testing.TB) {
	t.Helper()
	m.Query(t, "STOP SLAVE; RESET SLAVE ALL")
}

// Lag delays a replica's applying of changes by a day. Follow ends the delay.
func (m *MariaDB) Lag(t testing.TB) {
	t.Helper()
	m.Query(t, "STOP SLAVE; CHANGE MASTER TO MASTER_DELAY=86400; START SLAVE")
}

// Kill ends the server with SIGKILL.
func (m *MariaDB) Kill() { m.stop() }

// Revive restarts a killed server with its data and role.
func (m *MariaDB) Revive(t testing.TB) {
	t.Helper()
	m.run(t)
	Await(t, "waiting for MariaDB", func() error {
		_, err := m.Try(t, "SELECT 1")
		return err
	})
}
