package probes

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// The tests in this file need servers that Debian lacks; see peertest.CurrentEnv.

// realMySQL is a stock MySQL server with the users probe and app.
type realMySQL struct {
	dir         string
	port, xPort int
	kill        func()
}

func startMySQL(t *testing.T, id int, more ...string) *realMySQL {
	program := peertest.CurrentProgram(t, "mysqld")
	m := &realMySQL{dir: peertest.Dir(t, ""), port: peertest.Port(t), xPort: peertest.Port(t)}
	args := []string{"--no-defaults", "--datadir=" + m.dir + "/data", "--innodb-redo-log-capacity=8M", "--innodb-buffer-pool-size=32M", "--skip-name-resolve"}
	if os.Getuid() == 0 {
		args = append(args, "--user=root")
	}

	peertest.Run(t, peertest.Command(t, "", m.dir, program, append(args, "--initialize-insecure")...))
	args = append(args, "--bind-address=127.0.0.1,"+peertest.Host, "--port="+strconv.Itoa(m.port), "--socket="+m.dir+"/s", "--server-id="+strconv.Itoa(id), "--report-host="+peertest.Host,
		"--mysqlx-bind-address="+peertest.Host, "--mysqlx-port="+strconv.Itoa(m.xPort), "--mysqlx-socket="+m.dir+"/x", "--gtid-mode=ON", "--enforce-gtid-consistency")
	m.kill = peertest.Start(t, peertest.Command(t, "", m.dir, program, append(args, more...)...), syscall.SIGKILL)
	peertest.AwaitPort(t, m.port)
	t.Log("MySQL", m.sql(t, fmt.Sprintf("SET sql_log_bin = 0; CREATE USER probe IDENTIFIED BY '%[1]s', app IDENTIFIED BY '%[1]s'; GRANT REPLICATION CLIENT ON *.* TO probe; "+
		"GRANT REPLICATION SLAVE ON *.* TO app; CREATE DATABASE shop; CREATE TABLE shop.orders (id INT PRIMARY KEY); GRANT ALL ON shop.* TO app; SELECT VERSION()", peertest.Password)))
	return m
}

func (m *realMySQL) sql(t *testing.T, statements string) string {
	t.Helper()
	return strings.TrimSpace(peertest.Run(t, peertest.Command(t, "", m.dir, peertest.CurrentProgram(t, "mysql"), "--no-defaults", "-S", m.dir+"/s", "-uroot", "-NBe", statements)))
}

// member returns m as a pool member. It first logs the probe's user in, so that the server caches the password and
// accepts a challenge response.
func (m *realMySQL) member(t *testing.T) dbMember {
	if err := mysqlExec(t, peertest.Host, m.port, "probe", "DO 1"); err != nil {
		t.Fatal(err)
	}
	return dbMember{peertest.Host, m.port, func() error {
		return mysqlExec(t, peertest.Host, m.port, "app", "REPLACE INTO shop.orders VALUES (1)")
	}}
}

func TestCurrentMySQLLogin(t *testing.T) {
	tier.Long(t, "needs a large server that Debian lacks")
	m := startMySQL(t, 1)
	m.sql(t, "CREATE USER old IDENTIFIED WITH sha256_password BY '"+peertest.Password+"'; GRANT REPLICATION CLIENT ON *.* TO old")
	file := func(name string) string {
		text, err := os.ReadFile(filepath.Join(m.dir, "data", name))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}

	other := rsaIdentity(t)
	for _, user := range []string{"probe", "old"} {
		for _, c := range []struct{ tls, pin, fails string }{
			{monitor.TLSVerify, "", "only a common name"},
			{monitor.TLSRequire, "", errUnverifiedPasswordRequest.Error()},
			{monitor.TLSDisable, "", errUnverifiedPasswordRequest.Error()},
			{monitor.TLSVerify, other + file("server-cert.pem"), ""},
			{monitor.TLSRequire, file("server-cert.pem"), ""},
			{monitor.TLSDisable, other + file("public_key.pem"), ""},
			{monitor.TLSVerify, other, "is not pinned"},
			{monitor.TLSRequire, other, errUnverifiedPasswordRequest.Error()},
			{monitor.TLSDisable, other, errKeyNotPinned.Error()},
			{monitor.TLSVerify, "text", "contains no certificate or public key"},
		} {
			m.sql(t, "FLUSH PRIVILEGES") // as after a restart, the server wants the password itself
			mon := mysqlMonitor(monitor.RolePrimary, 0)
			mon.MySQL.User = user
			mon.MySQL.TLS = c.tls
			if c.pin != "" {
				mon.MySQL.Pin = &secrets.Ref{Secret: "pin"}
			}

			to := peerTarget(t, m.port, mon)
			to.Secret = func(name string) (string, error) {
				return map[string]string{"pin": c.pin, "pw": peertest.Password}[name], nil
			}
			if s := probeOnce(t, to); s.OK != (c.fails == "") || !strings.Contains(s.Error, c.fails) {
				t.Errorf("user %s, tls: %s: %+v, want %q", user, c.tls, s, c.fails)
			}
		}
	}
	wantError(t, probePeer(t, m.xPort, mysqlMonitor("", 0)), notMySQLText)
}

func TestCurrentMySQLPair(t *testing.T) {
	tier.Long(t, "needs a large server that Debian lacks")
	a, b := startMySQL(t, 1), startMySQL(t, 2)
	follow := func(m, source *realMySQL) {
		m.sql(t, fmt.Sprintf("CHANGE REPLICATION SOURCE TO SOURCE_HOST='%s', SOURCE_PORT=%d, SOURCE_USER='app', SOURCE_PASSWORD='%s', SOURCE_SSL=1, SOURCE_AUTO_POSITION=1; START REPLICA",
			peertest.Host, source.port, peertest.Password))
	}
	pool := newDBPool(t, mysqlMonitor(monitor.RoleObserve, 0), a.member(t), b.member(t))
	follow(b, a)
	pool.await(t, "primary", "replica")
	follow(a, b)
	a.sql(t, "SET GLOBAL super_read_only = ON")
	pool.await(t, "replica", "primary")
}

// TestCurrentGroupReplication has the members talk through MySQL's own port, because XCom would listen on every address.
// They use 127.0.0.1, because a member must have an interface's own address.
func TestCurrentGroupReplication(t *testing.T) {
	tier.Long(t, "needs a large server that Debian lacks")
	var group []*realMySQL
	var members []dbMember
	for i := range 3 {
		m := startMySQL(t, i+1, "--plugin-load-add=group_replication.so", "--group-replication-group-name=aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa",
			"--group-replication-start-on-boot=OFF", "--group-replication-communication-stack=MYSQL", "--group-replication-recovery-get-public-key=ON")
		group = append(group, m)
		m.sql(t, fmt.Sprintf("SET sql_log_bin = 0; GRANT GROUP_REPLICATION_STREAM, CONNECTION_ADMIN, REPLICATION SLAVE ON *.* TO app; "+
			"SET GLOBAL group_replication_local_address = '%[1]s:%[2]d', GLOBAL group_replication_group_seeds = '%[1]s:%[3]d'", "127.0.0.1", m.port, group[0].port))

		members = append(members, m.member(t))
		if err := members[i].write(); err != nil { // the group's own logins need the cached password
			t.Fatal(err)
		}
		m.sql(t, "RESET BINARY LOGS AND GTIDS")
	}
	start := fmt.Sprintf("START GROUP_REPLICATION USER='app', PASSWORD='%s'", peertest.Password)
	group[0].sql(t, "SET GLOBAL group_replication_bootstrap_group = ON; "+start+"; SET GLOBAL group_replication_bootstrap_group = OFF")
	group[1].sql(t, start)
	group[2].sql(t, start)
	mon := mysqlMonitor(monitor.RoleObserve, time.Minute)
	pool := newDBPool(t, mon, members...)
	pool.await(t, "primary", "replica", "replica")
	wantReplication(t, probePeer(t, group[1].port, mon), policy.ReplicationStatus{Role: monitor.RoleReplica, Lagging: true})
	group[0].sql(t, "GRANT SELECT ON performance_schema.replication_applier_status_by_worker TO probe")
	awaitLagging := func(want bool, m monitor.Monitor) {
		t.Helper()
		peertest.Await(t, fmt.Sprint("waiting for lagging to be ", want), func() error {
			_ = mysqlExec(t, peertest.Host, group[1].port, "probe", "DO 1") // a grant empties the cache
			if s := probePeer(t, group[1].port, m); !s.OK || s.Standing.Lagging != want || s.Lag < 0 {
				return fmt.Errorf("%+v", s)
			}
			return nil
		})
	}
	awaitLagging(false, mon)
	lock := peertest.Command(t, "", group[1].dir, peertest.CurrentProgram(t, "mysql"), "--no-defaults", "-S", group[1].dir+"/s", "-uroot", "-e", "LOCK TABLES shop.orders READ; DO SLEEP(600)")
	peertest.Start(t, lock, syscall.SIGKILL)
	var sleeper string
	peertest.Await(t, "waiting for the lock", func() error {
		sleeper = group[1].sql(t, "SELECT id FROM performance_schema.processlist WHERE state = 'User sleep'")
		if sleeper == "" {
			return io.EOF
		}
		return nil
	})
	group[0].sql(t, "INSERT INTO shop.orders VALUES (2)")
	awaitLagging(true, mysqlMonitor(monitor.RoleObserve, time.Second))
	group[1].sql(t, "KILL "+sleeper)
	awaitLagging(false, mon)

	group[0].sql(t, "STOP GROUP_REPLICATION")
	peertest.Await(t, "waiting for an election", func() error {
		if group[1].sql(t, "SELECT @@read_only") == "0" {
			return nil
		}
		group[1], group[2], members[1], members[2] = group[2], group[1], members[2], members[1]
		return io.EOF
	})
	for _, m := range group {
		m.member(t)
	}
	pool = newDBPool(t, mon, members...)
	pool.await(t, "down", "primary", "replica")
	group[2].kill() // the primary stays writable, but cannot commit
	pool.await(t, "down", "down", "down")
}

// mongoCommand runs a command in a database, and fails unless it and its writes succeed.
func mongoCommand(port int, db string, command ...bson.E) error {
	conn, err := net.Dial("tcp", net.JoinHostPort(peertest.Host, strconv.Itoa(port)))
	if err != nil {
		return err
	}
	defer conn.Close()

	_ = conn.SetDeadline(time.Now().Add(time.Minute))
	document, err := bson.Marshal(append(bson.D(command), bson.E{Key: "$db", Value: db}))
	if err != nil {
		return err
	}

	head := make([]byte, 21)
	if _, err := io.WriteString(conn, mongoMessage(document)); err != nil {
		return err
	}
	if _, err := io.ReadFull(conn, head); err != nil {
		return err
	}

	reply := make(bson.Raw, binary.LittleEndian.Uint32(head)-21)
	if _, err := io.ReadFull(conn, reply); err != nil {
		return err
	}
	if ok, _ := reply.Lookup("ok").AsInt64OK(); ok != 1 || !reply.Lookup("writeErrors").IsZero() {
		return fmt.Errorf("%v", reply)
	}
	return nil
}

// TestCurrentMongoDB uses one replica set, of configuration servers, so that a mongos needs no other.
func TestCurrentMongoDB(t *testing.T) {
	tier.Long(t, "needs a large server that Debian lacks")
	start := func(program string, args ...string) dbMember {
		port, dir := peertest.Port(t), peertest.Dir(t, "")
		args = append(args, "--bind_ip", peertest.Host, "--port", strconv.Itoa(port), "--nounixsocket", "--quiet")
		peertest.Start(t, peertest.Command(t, "", dir, peertest.CurrentProgram(t, program), args...), syscall.SIGKILL)
		peertest.AwaitPort(t, port)
		return dbMember{peertest.Host, port, func() error {
			return mongoCommand(port, "config", bson.E{Key: "insert", Value: "orders"}, bson.E{Key: "documents", Value: bson.A{bson.D{}}})
		}}
	}
	var members []dbMember
	var config bson.A
	for i := range 3 {
		m := start("mongod", "--configsvr", "--replSet", "rs", "--dbpath", ".", "--wiredTigerCacheSizeGB", "0.25", "--oplogSize", "16")
		members = append(members, m)
		config = append(config, bson.M{"_id": i, "host": fmt.Sprintf("%s:%d", m.host, m.port), "priority": []int{1, 0, 0}[i], "hidden": i == 2})
	}
	mon := monitor.Monitor{MongoDB: &monitor.MongoDBCheck{TLS: monitor.TLSDisable}}
	pool := newDBPool(t, mon, members...)
	pool.await(t, "down", "down", "down")
	if err := mongoCommand(members[0].port, "admin", bson.E{Key: "replSetInitiate", Value: bson.M{"_id": "rs", "configsvr": true, "members": config}}); err != nil {
		t.Fatal(err)
	}
	pool.await(t, "primary", "replica", "down")
	wantErrorContaining(t, probePeer(t, members[2].port, mon), "hidden")

	router := start("mongos", "--configdb", fmt.Sprintf("rs/%s:%d", peertest.Host, members[0].port))
	for _, mon.MongoDB.Role = range []string{monitor.RoleObserve, monitor.RolePrimary} {
		wantReplication(t, probePeer(t, router.port, mon), policy.ReplicationStatus{Router: true})
	}
	if err := router.write(); err != nil {
		t.Error(err)
	}
}

// TestCurrentObjectStore tries the recipe's advice for a store without MinIO's health paths.
func TestCurrentObjectStore(t *testing.T) {
	tier.Long(t, "needs a large server that Debian lacks")
	program, dir := peertest.CurrentProgram(t, "weed"), peertest.Dir(t, "")
	identities := peertest.PrivateFile(t, "", `{"identities": [{"name": "anonymous", "actions": ["Read:public"]},
		{"name": "admin", "credentials": [{"accessKey": "a", "secretKey": "b"}], "actions": ["Admin"]}]}`)
	args := []string{"server", "-dir=" + dir, "-ip=" + peertest.Host, "-master.telemetry=false", "-master.volumeSizeLimitMB=8", "-volume.minFreeSpace=0",
		"-s3", "-s3.config=" + identities, "-s3.port.iceberg=0", "-s3.localSocket=" + dir + "/s3", "-filer.localSocket=" + dir + "/filer"}
	ports := map[string]int{}
	for _, part := range []string{"master", "volume", "filer", "s3"} {
		ports[part] = peertest.Port(t)
		args = append(args, fmt.Sprintf("-%s.port=%d", part, ports[part]), fmt.Sprintf("-%s.port.grpc=%d", part, peertest.Port(t)))
	}

	kill := peertest.Start(t, peertest.Command(t, "", dir, program, args...), syscall.SIGKILL)
	defer http.DefaultClient.CloseIdleConnections()

	for _, bucket := range []string{"public", "private"} {
		peertest.Await(t, "storing an object", func() error {
			req, err := http.NewRequest(http.MethodPut, fmt.Sprintf("http://%s:%d/buckets/%s/alive", peertest.Host, ports["filer"], bucket), strings.NewReader("yes"))
			if err != nil {
				return err
			}

			resp, err := http.DefaultClient.Do(req)
			if err != nil {
				return err
			}

			resp.Body.Close()
			if resp.StatusCode != http.StatusCreated {
				return fmt.Errorf("status %d", resp.StatusCode)
			}
			return nil
		})
	}

	peertest.AwaitPort(t, ports["s3"])
	probe := func(c monitor.HTTPCheck) policy.Sample { return probePeer(t, ports["s3"], monitor.Monitor{HTTP: &c}) }
	public := monitor.HTTPCheck{Host: "{service}", Path: "/public/alive", Body: &monitor.BodyCheck{Contains: "yes"}}
	wantOK(t, probe(public))
	wantOK(t, probe(monitor.HTTPCheck{Path: "/healthz"}))
	wantOK(t, probe(monitor.HTTPCheck{Path: "/private/alive", Status: monitor.HTTPStatuses(403)}))
	wantError(t, probe(monitor.HTTPCheck{Path: "/private/alive"}), "status 403, expected 200")
	wantError(t, probe(monitor.HTTPCheck{Path: "/public/gone"}), "status 404, expected 200")
	kill()
	wantError(t, probe(public), "connection refused")
}
