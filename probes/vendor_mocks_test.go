package probes

import (
	"crypto/tls"
	"encoding/binary"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

// mysqlMock returns a handler for the MySQL protocol that accepts any login. It answers each statement from results,
// whose first row holds the column names, and other statements with the given error.
func mysqlMock(errorNumber uint16, refusal string, results map[string][][]string) func(net.Conn) {
	return func(c net.Conn) {
		defer waitClosed(c)

		packet := func(number byte, body string) {
			_, _ = io.WriteString(c, string([]byte{byte(len(body)), byte(len(body) >> 8), 0, number})+body)
		}

		read := func() (number byte, body []byte, err error) {
			head := make([]byte, 4)
			if _, err := io.ReadFull(c, head); err != nil {
				return 0, nil, err
			}
			body = make([]byte, int(head[0])|int(head[1])<<8)
			_, err = io.ReadFull(c, body)
			return head[3], body, err
		}

		const ok, end = "\x00\x00\x00\x02\x00\x00\x00", "\xfe\x00\x00\x02\x00"
		capabilities := binary.LittleEndian.AppendUint32(nil, 0x1|0x8|0x200|0x8000|0x80000)
		packet(0, "\x0a8.0.11\x00\x01\x00\x00\x00abcdefgh\x00"+string(capabilities[:2])+"\x21\x02\x00"+string(capabilities[2:])+"\x15"+
			strings.Repeat("\x00", 10)+"ijklmnopqrst\x00mysql_native_password\x00")
		number, _, _ := read()
		packet(number+1, ok)

		text := func(s string) string { return string([]byte{byte(len(s))}) + s }
		for {
			_, body, err := read()
			if err != nil || body[0] != 3 {
				return
			}

			rows, known := results[string(body[1:])]
			if !known {
				packet(1, "\xff"+string(binary.LittleEndian.AppendUint16(nil, errorNumber))+"#HY000"+refusal)
				continue
			}

			packet(1, string([]byte{byte(len(rows[0]))}))
			at := byte(2)
			for _, column := range rows[0] {
				packet(at, text("def")+text("")+text("")+text("")+text(column)+text("")+"\x0c\x21\x00\xff\x00\x00\x00\xfd\x00\x00\x00\x00\x00")
				at++
			}

			packet(at, end)
			for _, row := range rows[1:] {
				values := ""
				for _, v := range row {
					values += text(v)
				}
				at++
				packet(at, values)
			}
			packet(at+1, end)
		}
	}
}

// According to its documentation, ProxySQL handles logins itself, forwards queries, and returns its own errors if it
// cannot. The role is therefore the backend's.
func TestProxySQLMock(t *testing.T) {
	is := [][]string{{"Variable_name", "Value"}, {"datadir", "/var/lib/mysql/"}, {"read_only", "OFF"}, {"version", "10.11.6-MariaDB-log"}, {"wsrep_on", "OFF"}}
	for name, c := range map[string]struct {
		results map[string][][]string
		want    policy.ReplicationStatus
		fails   string
	}{
		"the primary": {map[string][][]string{mysqlVariablesQuery: is, "SHOW ALL REPLICAS STATUS": {{"Slave_IO_Running"}}}, policy.ReplicationStatus{Role: monitor.RolePrimary}, ""},
		"a replica": {map[string][][]string{mysqlVariablesQuery: is, "SHOW ALL REPLICAS STATUS": {
			{"Connection_name", "Slave_IO_Running", "Slave_SQL_Running", "Seconds_Behind_Master"}, {"eu", "Yes", "Yes", "0"}}}, policy.ReplicationStatus{Role: monitor.RoleReplica}, ""},
		"nobody": {nil, policy.ReplicationStatus{}, "ProxySQL cannot reach any backend"},
	} {
		t.Run(name, func(t *testing.T) {
			s := probeOnce(t, newTarget(t, serveTCP(t, mysqlMock(9001, "Max connect timeout reached while reaching hostgroup 0 after 10000ms", c.results)), monitor.Monitor{MySQL: &monitor.DatabaseCheck{User: "probe", TLS: monitor.TLSDisable, Role: monitor.RoleObserve}}))
			if c.fails != "" {
				wantError(t, s, c.fails)
				return
			}
			wantReplication(t, s, c.want)
		})
	}
}

// According to its documentation, RDS for MariaDB cannot grant REPLICA MONITOR, and its replicas set read_only.
// Aurora's readers have no replication source, and set innodb_read_only.
func TestRDSMock(t *testing.T) {
	const denied = "Access denied; you need (at least one of) the SLAVE MONITOR privilege(s) for this operation"
	maria := map[string]string{"datadir": "/rdsdbdata/db/", "version": "10.11.6-MariaDB-log", "read_only": "OFF", "innodb_read_only": "OFF"}
	aurora := map[string]string{"datadir": "/rdsdbdata/db/", "version": "8.0.39", "aurora_version": "3.08.0", "read_only": "OFF", "innodb_read_only": "OFF"}
	for _, c := range []struct {
		is    map[string]string
		of    string // the variable that is on at replicas
		shows map[string][][]string
	}{
		{maria, "read_only", map[string][][]string{}},
		{aurora, "innodb_read_only", map[string][][]string{"SHOW REPLICA STATUS": {{"Replica_IO_Running"}}}},
	} {
		for value, want := range map[string]policy.ReplicationStatus{"OFF": {Role: monitor.RolePrimary}, "ON": {Role: monitor.RoleReplica, Lagging: true}} {
			c.is[c.of] = value
			rows := [][]string{{"Variable_name", "Value"}}
			for k, v := range c.is {
				rows = append(rows, []string{k, v})
			}
			c.shows[mysqlVariablesQuery] = rows
			m := mysqlMock(mysqlAccessDenied, denied, c.shows)
			wantReplication(t, probeOnce(t, newTarget(t, serveTCP(t, m), monitor.Monitor{MySQL: &monitor.DatabaseCheck{User: "probe", TLS: monitor.TLSDisable, Role: monitor.RoleObserve}})), want)
		}
	}
}

// The mock of a secure CockroachDB node has a private CA, and reports its health without a login.
func TestCockroachDBMock(t *testing.T) {
	cert, text := newIdentity(t)
	ready := true
	node := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/health" || r.URL.Query().Get("ready") != "1" || !ready {
			w.WriteHeader(http.StatusServiceUnavailable)
			_, _ = io.WriteString(w, `{"error": "node is not ready", "code": 14}`)
		}
	}))

	node.TLS = &tls.Config{Certificates: []tls.Certificate{cert}}
	node.StartTLS()
	defer node.Close()

	to := newTarget(t, node.Listener.Addr().String(), monitor.Monitor{HTTPS: &monitor.HTTPCheck{
		Path: "/health?ready=1", SNI: "www.example.com", CA: &secrets.Ref{Secret: "ca"}}})
	to.Secret = func(string) (string, error) { return text, nil }
	wantOK(t, probeOnce(t, to))
	ready = false
	wantError(t, probeOnce(t, to), "status 503, expected 200")
}

// The mock of an S3-compatible store selects buckets by host name, and allows unsigned reads only of public ones.
func TestObjectStoreMock(t *testing.T) {
	cert, text := newIdentity(t)
	store := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.Host + r.URL.Path {
		case "public.s3.example.com/alive":
		case "private.s3.example.com/alive":
			w.WriteHeader(http.StatusForbidden)
		default:
			w.WriteHeader(http.StatusNotFound)
		}
	}))

	store.TLS = &tls.Config{Certificates: []tls.Certificate{cert}}
	store.StartTLS()
	defer store.Close()

	for _, c := range []struct {
		bucket string
		status int
		fails  string
	}{
		{"public", 200, ""}, {"private", 200, "status 403, expected 200"}, {"private", 403, ""}, {"none", 403, "status 404, expected 403"},
	} {
		to := newTarget(t, store.Listener.Addr().String(), monitor.Monitor{HTTPS: &monitor.HTTPCheck{Host: c.bucket + ".s3.example.com", Path: "/alive", SNI: "www.example.com",
			Status: monitor.HTTPStatuses(c.status), CA: &secrets.Ref{Secret: "ca"}}})
		to.Secret = func(string) (string, error) { return text, nil }
		s := probeOnce(t, to)
		if c.fails != "" {
			wantError(t, s, c.fails)
		} else {
			wantOK(t, s)
		}
	}
}

// postgresMock returns a handler for the PostgreSQL protocol that accepts any login. It answers each statement of a
// query with one row from answer, and sends an error when the rows run out.
func postgresMock(answer func(query string) [][]string) func(net.Conn) {
	return func(c net.Conn) {
		defer waitClosed(c)

		b := pgproto3.NewBackend(c, c)
		if _, err := b.ReceiveStartupMessage(); err != nil {
			return
		}

		b.Send(&pgproto3.AuthenticationOk{})
		for {
			b.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
			if b.Flush() != nil {
				return
			}

			m, err := b.Receive()
			q, ok := m.(*pgproto3.Query)
			if err != nil || !ok {
				return
			}

			rows := answer(q.String)
			for _, row := range rows {
				values := make([][]byte, len(row))
				for i, v := range row {
					values[i] = []byte(v)
				}
				b.Send(&pgproto3.RowDescription{Fields: make([]pgproto3.FieldDescription, len(row))})
				b.Send(&pgproto3.DataRow{Values: values})
				b.Send(&pgproto3.CommandComplete{CommandTag: []byte("SELECT 1")})
			}

			if len(rows) <= strings.Count(q.String, ";") {
				b.Send(&pgproto3.ErrorResponse{Severity: "ERROR", Code: "0A000", Message: "not supported"})
			}
		}
	}
}

// According to its documentation, YugabyteDB has no write-ahead log to query.
func TestYugabyteDBMock(t *testing.T) {
	node := postgresMock(func(query string) [][]string {
		if strings.Contains(query, "pg_is_in_recovery") {
			return [][]string{{"f", "off"}}
		}
		return [][]string{{"1"}}
	})
	for role, want := range map[string]policy.ReplicationStatus{"": {}, monitor.RolePrimary: {Role: monitor.RolePrimary}, monitor.RoleObserve: {Role: monitor.RolePrimary}} {
		wantReplication(t, probeOnce(t, newTarget(t, serveTCP(t, node), monitor.Monitor{Postgres: &monitor.DatabaseCheck{User: "probe", TLS: monitor.TLSDisable, Role: role}})), want)
	}
}

// The first transaction after an idle period counts as lag only if it is still not replayed a moment later.
func TestLagAfterIdlePeriodMock(t *testing.T) {
	for later, want := range map[string]policy.ReplicationStatus{"0": {Role: monitor.RoleReplica, Term: 1}, "1500.1": {Role: monitor.RoleReplica, Lagging: true, Term: 1}} {
		m := postgresMock(func(query string) [][]string {
			if strings.Contains(query, "pg_sleep") {
				return [][]string{{""}, {later, "1", "streaming"}}
			}
			return [][]string{{"t", "off"}, {"1500", "1", "streaming"}, {"1", ""}}
		})
		check := monitor.DatabaseCheck{User: "probe", TLS: monitor.TLSDisable, Role: monitor.RoleObserve, MaxLag: units.Duration(5 * time.Second)}
		wantReplication(t, probeOnce(t, newTarget(t, serveTCP(t, m), monitor.Monitor{Postgres: &check})), want)
	}
}
