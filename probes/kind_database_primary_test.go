package probes

import (
	"database/sql"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// dbMember is a real database server, and a way to write to it as an application would.
type dbMember struct {
	host  string
	port  int
	write func() error
}

// dbPool probes servers as one pool.
type dbPool struct {
	prober  *Prober
	checks  []policy.Check
	members []dbMember
}

func newDBPool(t *testing.T, m monitor.Monitor, members ...dbMember) *dbPool {
	p, err := New(Config{Guard: loopbackGuard, Secret: func(string) (string, error) { return peertest.Password, nil }})
	if err != nil {
		t.Fatal(err)
	}

	pool := &dbPool{prober: p, members: members}
	for i, member := range members {
		c := newTarget(t, net.JoinHostPort(member.host, strconv.Itoa(member.port)), m).Check
		c.ID, c.Revision = fmt.Sprintf("db/%d@m", i), uint64(i)
		pool.checks = append(pool.checks, c)
	}

	p.SetChecks(pool.checks)
	return pool
}

// await waits until two rounds of probes in a row find the given roles, or "none" or "down". Each primary must then
// accept a write.
func (p *dbPool) await(t *testing.T, want ...string) {
	t.Helper()
	rounds := 0
	peertest.Await(t, "waiting for the roles "+strings.Join(want, ", "), func() error {
		var got, errs []string
		for _, c := range p.checks {
			s := p.prober.sample(t.Context(), c, nil)
			role := s.Standing.Role
			if !s.OK {
				role = "down"
			} else if role == "" {
				role = "none"
			}
			got, errs = append(got, role), append(errs, s.Error)
		}

		rounds++
		if !slices.Equal(got, want) {
			rounds = 0
		}
		if rounds < 2 {
			return fmt.Errorf("they are %v: %q", got, errs)
		}
		return nil
	})

	for i, role := range want {
		if role != monitor.RolePrimary {
			continue
		}
		if err := p.members[i].write(); err != nil {
			t.Errorf("member %d is called primary, but refuses a write: %v", i, err)
		}
	}
}

func TestPostgresPrimaryAcceptsWrites(t *testing.T) {
	a := peertest.Postgres(t)
	b := a.Replica(t)
	t.Log("PostgreSQL", a.Query(t, "SHOW server_version"))

	member := func(pg *peertest.PG) dbMember {
		return dbMember{pg.Host, pg.Port, func() error {
			_, err := pg.Try(t, "CREATE TABLE IF NOT EXISTS w (); INSERT INTO w DEFAULT VALUES")
			return err
		}}
	}

	pool := newDBPool(t, pgMonitor(monitor.RoleObserve, 0), member(a), member(b))
	pool.await(t, "primary", "replica")
	a.Query(t, "ALTER SYSTEM SET default_transaction_read_only = on")
	a.Query(t, "SELECT pg_reload_conf()")
	pool.await(t, "none", "replica")
	b.Promote(t)
	pool.await(t, "none", "primary")
}

// TestMariaDBPair has a and b replicate from each other, and c from a. Like any stock replica, c is writable.
func TestMariaDBPair(t *testing.T) {
	group := peertest.StartMariaDB(t)
	a := group[0]
	b := group[1]
	c := group[2]
	a.Query(t, fmt.Sprintf("CREATE USER app@'%%' IDENTIFIED BY '%s'; GRANT ALL ON shop.* TO app@'%%'; SET GLOBAL gtid_slave_pos = @@gtid_binlog_pos", peertest.Password))
	var members []dbMember
	for _, m := range group {
		members = append(members, dbMember{m.Host, m.Port, func() error {
			return mysqlExec(t, m.Host, m.Port, "app", "REPLACE INTO shop.orders VALUES (1)")
		}})
	}
	mon := mysqlMonitor(monitor.RoleObserve, 0)
	mon.MySQL.User = peertest.MariaDBUser
	pool := newDBPool(t, mon, members...)
	readOnly := func(m *peertest.MariaDB, on bool) { m.Query(t, fmt.Sprintf("SET GLOBAL read_only = %t", on)) }

	pool.await(t, "primary", "replica", "replica")
	readOnly(a, true)
	pool.await(t, "none", "replica", "replica") // a read-only source alone promotes nobody
	a.Follow(t, b)
	pool.await(t, "replica", "primary", "replica")
	newDBPool(t, mon, members[1:]...).await(t, "replica", "replica") // the source is no member
	a.Query(t, "STOP SLAVE")
	pool.await(t, "replica", "replica", "replica")
	a.Query(t, "START SLAVE")
	readOnly(a, false)
	pool.await(t, "replica", "replica", "replica") // both are writable
	readOnly(b, true)
	pool.await(t, "primary", "replica", "replica")

	mon.MySQL.Role = monitor.RolePrimary
	newDBPool(t, mon, members...).await(t, "primary", "down", "down")
	c.Kill()
	b.Kill()
	pool.await(t, "primary", "down", "down")
}

// TestMariaDBRepoint gives a stock replica, which accepts writes, another source. It must not pass as a primary meanwhile.
func TestMariaDBRepoint(t *testing.T) {
	group := peertest.StartMariaDB(t)
	promoted := group[1]
	repointed := group[2]
	promoted.Query(t, "SET GLOBAL read_only = ON")

	var members []dbMember
	for _, server := range group[1:] {
		members = append(members, dbMember{server.Host, server.Port, func() error {
			_, err := server.Try(t, "SET sql_log_bin = 0; CREATE DATABASE IF NOT EXISTS written")
			return err
		}})
	}

	m := mysqlMonitor(monitor.RoleObserve, 0)
	m.MySQL.User = peertest.MariaDBUser
	pool := newDBPool(t, m, members...)
	pool.await(t, "replica", "replica")

	wantRole := func(member int, after, want string) {
		t.Helper()
		if s := pool.prober.sample(t.Context(), pool.checks[member], nil); s.Standing.Role != want {
			t.Errorf("after %s, the sample is %+v, want the role %s", after, s, want)
		}
	}

	const promote = "STOP SLAVE; SET GLOBAL read_only = OFF"
	promoted.Query(t, promote)
	wantRole(0, promote, monitor.RolePrimary)

	for _, stop := range []string{"STOP SLAVE", "STOP SLAVE; RESET SLAVE ALL"} {
		repointed.Query(t, stop)
		wantRole(1, stop, monitor.RoleReplica)

		repointed.Follow(t, promoted)
		pool.await(t, "primary", "replica")
	}

	repointed.Promote(t)
	pool.await(t, "primary", "primary")
}

func TestRepointWait(t *testing.T) {
	stopped := mysqlFinding{writable: true}
	replica := mysqlFinding{writable: true, hasSource: true, replica: true}
	readOnly := mysqlFinding{hasSource: true, replica: true}
	activeOfPair := mysqlFinding{writable: true, hasSource: true}

	type probe struct {
		second  int
		finding mysqlFinding
		waits   bool
	}
	tests := map[string][]probe{
		"promoted":               {{0, replica, false}, {1, stopped, true}, {4, stopped, true}, {5, stopped, false}, {9, stopped, false}},
		"repointed twice":        {{0, replica, false}, {1, stopped, true}, {2, replica, false}, {9, stopped, true}},
		"after failed probes":    {{0, replica, false}, {600, stopped, true}},
		"never seen replicating": {{0, stopped, false}},
		"made writable":          {{0, replica, false}, {1, readOnly, false}, {2, stopped, false}},
		"active half of a pair":  {{0, replica, false}, {1, activeOfPair, false}, {2, stopped, false}},
	}

	for name, probes := range tests {
		var w repointWait
		for _, p := range probes {
			if got := w.observe(p.finding, time.Unix(int64(p.second), 0)); got != p.waits {
				t.Errorf("%s: at %d s, waits = %t, want %t", name, p.second, got, p.waits)
			}
		}
	}
}

// mysqlExec runs a statement over TCP, as user.
func mysqlExec(t *testing.T, host string, port int, user, statement string) error {
	cfg := mysql.NewConfig()
	cfg.User = user
	cfg.Passwd = peertest.Password
	cfg.Net = "tcp"
	cfg.Addr = net.JoinHostPort(host, strconv.Itoa(port))
	cfg.ReadTimeout = 30 * time.Second
	connector, err := mysql.NewConnector(cfg)
	if err != nil {
		return err
	}

	db := sql.OpenDB(connector)
	defer db.Close()

	_, err = db.ExecContext(t.Context(), statement)
	return err
}

func TestMariaDB12ReadOnlyMock(t *testing.T) {
	for value, want := range map[string]string{"OFF": monitor.RolePrimary, "0": monitor.RolePrimary, "ON": "", "NO_LOCK": "", "NO_LOCK_NO_ADMIN": ""} {
		s := mysqlReplayers[0].run(t, []byte(mysqlHello("mysql_native_password")+mysqlPackets(2, mysqlOKBody)+
			mysqlVariables("version", "12.3.2-MariaDB", "read_only", value)+mysqlTable([]string{"Slave_IO_Running"})))
		wantReplication(t, s, policy.ReplicationStatus{Role: want})
	}
}
