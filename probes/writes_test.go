package probes

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/meridian-gtm/meridian/policy"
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

func newDBPool(t *testing.T, m policy.Monitor, members ...dbMember) *dbPool {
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
		if rounds++; !slices.Equal(got, want) {
			rounds = 0
		}
		if rounds < 2 {
			return fmt.Errorf("they are %v: %q", got, errs)
		}
		return nil
	})
	for i, role := range want {
		if role != policy.RolePrimary {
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
	pool := newDBPool(t, pgMonitor(policy.RoleObserve, 0), member(a), member(b))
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
	a, b, c := group[0], group[1], group[2]
	a.Query(t, fmt.Sprintf("CREATE USER app@'%%' IDENTIFIED BY '%s'; GRANT ALL ON shop.* TO app@'%%'; SET GLOBAL gtid_slave_pos = @@gtid_binlog_pos", peertest.Password))
	var members []dbMember
	for _, m := range group {
		members = append(members, dbMember{m.Host, m.Port, func() error {
			return mysqlExec(t, m.Host, m.Port, "app", "REPLACE INTO shop.orders VALUES (1)")
		}})
	}
	monitor := mysqlMonitor(policy.RoleObserve, 0)
	monitor.MySQL.User = peertest.MariaDBUser
	pool := newDBPool(t, monitor, members...)
	readOnly := func(m *peertest.MariaDB, on bool) { m.Query(t, fmt.Sprintf("SET GLOBAL read_only = %t", on)) }

	pool.await(t, "primary", "replica", "replica")
	readOnly(a, true)
	pool.await(t, "none", "replica", "replica") // a read-only source alone promotes nobody
	a.Follow(t, b)
	pool.await(t, "replica", "primary", "replica")
	newDBPool(t, monitor, members[1:]...).await(t, "replica", "replica") // the source is no member
	a.Query(t, "STOP SLAVE")
	pool.await(t, "replica", "replica", "replica")
	a.Query(t, "START SLAVE")
	readOnly(a, false)
	pool.await(t, "replica", "replica", "replica") // both are writable
	readOnly(b, true)
	pool.await(t, "primary", "replica", "replica")

	monitor.MySQL.Role = policy.RolePrimary
	newDBPool(t, monitor, members...).await(t, "primary", "down", "down")
	c.Kill()
	b.Kill()
	pool.await(t, "primary", "down", "down")
}

// mysqlExec runs a statement over TCP, as user.
func mysqlExec(t *testing.T, host string, port int, user, statement string) error {
	cfg := mysql.NewConfig()
	cfg.User, cfg.Passwd, cfg.Net, cfg.Addr, cfg.ReadTimeout = user, peertest.Password, "tcp", net.JoinHostPort(host, strconv.Itoa(port)), 30*time.Second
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
	for value, want := range map[string]string{"OFF": policy.RolePrimary, "0": policy.RolePrimary, "ON": "", "NO_LOCK": "", "NO_LOCK_NO_ADMIN": ""} {
		s := mysqlReplayers[0].run(t, []byte(mysqlHello("mysql_native_password")+mysqlPackets(2, mysqlOKBody)+
			mysqlVariables("version", "12.3.2-MariaDB", "read_only", value)+mysqlTable([]string{"Slave_IO_Running"})))
		wantReplication(t, s, policy.Standing{Role: want})
	}
}

// TestPatroniAgrees runs real Patroni, which must accept the successor that is chosen. Version 4 runs in quorum mode.
func TestPatroniAgrees(t *testing.T) {
	if os.Getenv(peertest.CurrentEnv) == "" {
		t.Skipf("slow; set %s", peertest.CurrentEnv)
	}
	version := peertest.Run(t, exec.Command(peertest.Program(t, "patroni"), "--version"))
	t.Log(version)
	p := peertest.StartPatroni(t, false)
	var members []dbMember
	for _, m := range p.Members {
		members = append(members, dbMember{m.Host, p.API, func() error {
			_, err := m.Try(t, "CREATE TABLE IF NOT EXISTS w (); INSERT INTO w DEFAULT VALUES")
			return err
		}})
	}
	pool := newDBPool(t, policy.Monitor{HTTP: &policy.HTTPCheck{Roles: &policy.HTTPRoles{Primary: "/primary", Replica: "/replica?lag=16MB"}}}, members...)
	pool.await(t, "primary", "replica", "replica")
	four := !strings.HasPrefix(version, "patroni 3.")
	if four {
		p.Configure(t, `{"synchronous_mode": "quorum"}`)
		p.Members[1].Tag(t, "{failover_priority: 0, noloadbalance: true}")
	} else {
		p.Members[1].Tag(t, "{nofailover: true, noloadbalance: true}")
	}
	peertest.Await(t, "waiting for pg3 to be the successor", func() error {
		c, err := pool.prober.PatroniCluster(t.Context(), pool.checks[0])
		if name, why := c.Successor([]string{"pg2", "pg3"}); name != "pg3" || c.Synchronous() != four {
			return fmt.Errorf("%q %v %v: %+v", name, why, err, c)
		}
		return nil
	})
	for i, c := range pool.checks {
		if s := pool.prober.sample(t.Context(), c, nil); s.Standing.Hidden != (i == 1) {
			t.Errorf("member %d: %+v", i, s)
		}
	}
	if err := pool.prober.Switchover(t.Context(), pool.checks[0], "pg1", "pg3"); err != nil {
		t.Fatal(err)
	}
	pool.await(t, "replica", "replica", "primary")
}

func TestPatroniSuccessor(t *testing.T) {
	for _, c := range []struct{ a, b, want string }{
		{`"role": "quorum_standby"`, `"role": "quorum_standby"`, "a"},
		{`"role": "replica"`, `"role": "quorum_standby"`, "b"},
		{`"role": "replica", "tags": {"failover_priority": 0}`, `"role": "replica"`, "b"},
		{`"role": "replica", "tags": {"failover_priority": "-1"}`, `"role": "replica", "tags": {"nofailover": "yes"}`, ""},
		{`"role": "replica"`, `"role": "replica", "tags": {"failover_priority": 2}`, "b"},
		{`"role": "replica", "tags": {"failover_priority": 0, "nofailover": false}`, `"role": "leader"`, "a"},
	} {
		var cluster PatroniCluster
		text := fmt.Sprintf(`{"members": [{"name": "a", "state": "streaming", %s}, {"name": "b", "state": "streaming", %s}]}`, c.a, c.b)
		if err := json.Unmarshal([]byte(text), &cluster); err != nil {
			t.Fatal(err)
		}
		if got, why := cluster.Successor([]string{"a", "b"}); got != c.want {
			t.Errorf("%s: %q %v, want %q", text, got, why, c.want)
		}
	}
}
