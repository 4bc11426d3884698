package probes

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

var (
	replayPassword = &secrets.Ref{Secret: "pw"}
	replayTrust    = monitor.TLSTrust{CA: &secrets.Ref{Secret: "ca"}}
)

const replayName = "www.example.com"

// databaseCheck returns a check that observes the role, over verified TLS if secure is set.
func databaseCheck(secure bool) *monitor.DatabaseCheck {
	c := &monitor.DatabaseCheck{User: "u", Password: replayPassword, TLS: monitor.TLSDisable, Role: monitor.RoleObserve, MaxLag: units.Duration(time.Second)}
	if secure {
		c.TLS = monitor.TLSVerify
		c.SNI = replayName
		c.TLSTrust = replayTrust
	}
	return c
}

// serveTLS sends the script after a TLS handshake.
func serveTLS(c *replayConn, _ int, script []byte) {
	c.startTLS()
	c.send(script)
}

// mysqlPackets encodes bodies as packets, numbered from seq.
func mysqlPackets(seq byte, bodies ...string) string {
	var b []byte
	for i, body := range bodies {
		b = append(b, mysqlPacket(seq+byte(i), []byte(body))...)
	}
	return string(b)
}

// mysqlHello returns a server greeting that offers an authentication plugin.
func mysqlHello(plugin string) string {
	return mysqlPackets(0, "\x0a9.6.0\x00\x01\x00\x00\x00abcdefgh\x00\x09\x8a\x2d\x02\x00\x08\x00\x15"+strings.Repeat("\x00", 10)+"ijklmnopqrst\x00"+plugin+"\x00")
}

const mysqlOKBody = "\x00\x00\x00\x02\x00\x00\x00"

// mysqlTable encodes a result set. The first row holds the column names.
func mysqlTable(rows ...[]string) string {
	const eof = "\xfe\x00\x00\x02\x00"
	texts := func(list ...string) (s string) {
		for _, text := range list {
			s += string([]byte{byte(len(text))}) + text
		}
		return s
	}

	bodies := []string{string([]byte{byte(len(rows[0]))})}
	for _, name := range rows[0] {
		bodies = append(bodies, texts("def", "", "", "", name, "")+"\x0c\x21\x00\xff\x00\x00\x00\xfd\x00\x00\x00\x00\x00")
	}

	bodies = append(bodies, eof)
	for _, row := range rows[1:] {
		bodies = append(bodies, texts(row...))
	}
	return mysqlPackets(1, append(bodies, eof)...)
}

// mysqlVariables encodes the result of SHOW VARIABLES from names and values.
func mysqlVariables(pairs ...string) string {
	rows := [][]string{{"Variable_name", "Value"}}
	for ; len(pairs) > 0; pairs = pairs[2:] {
		rows = append(rows, pairs[:2])
	}
	return mysqlTable(rows...)
}

var mysqlReplayers = []replayer{
	{monitor: monitor.Monitor{MySQL: databaseCheck(false)}},
	{monitor: monitor.Monitor{MySQL: databaseCheck(true)}, serve: func(c *replayConn, _ int, script []byte) {
		if len(script) < 4 || len(script) <= 4+int(script[0]) || script[1] != 0 || script[2] != 0 {
			c.send(script)
			return
		}
		greeting := 4 + int(script[0])
		c.send(script[:greeting])
		c.readN(36)
		c.startTLS()
		c.send(script[greeting:])
	}},
	{monitor: monitor.Monitor{MySQL: &monitor.DatabaseCheck{User: "u", Password: replayPassword, TLS: monitor.TLSDisable, Pin: replayTrust.CA}}},
}

func FuzzMySQL(f *testing.F) {
	native, sha2 := mysqlHello("mysql_native_password"), mysqlHello("caching_sha2_password")
	replica := mysqlVariables("version", "9.6.0", "read_only", "ON", "server_id", "2") +
		mysqlTable([]string{"Replica_IO_Running", "Replica_SQL_Running", "Seconds_Behind_Source", "Source_Server_Id"}, []string{"Yes", "Yes", "0", "1"})
	noSources := mysqlTable([]string{"Replica_IO_Running"})
	login := native + mysqlPackets(2, mysqlOKBody)
	fuzzReplayers(f, mysqlReplayers,
		replaySeed{0, login + replica, true},
		replaySeed{0, sha2 + mysqlPackets(2, "\x01\x03", mysqlOKBody) + replica, true},
		replaySeed{0, native + mysqlPackets(2, "\xfeclient_ed25519\x00"+strings.Repeat("n", 32)) + mysqlPackets(4, mysqlOKBody) + replica, true},
		replaySeed{0, sha2 + mysqlPackets(2, "\xfemysql_native_password\x00"+strings.Repeat("n", 20)) + mysqlPackets(4, mysqlOKBody) + replica, true},
		replaySeed{0, login + mysqlVariables("version", "11-MariaDB", "wsrep_on", "ON") + mysqlVariables("wsrep_ready", "ON") + noSources, true},
		replaySeed{0, login + mysqlVariables("version", "9", "read_only", "ON", "group_replication_group_name", "g") + noSources +
			mysqlTable([]string{"v"}, []string{"8"}) + mysqlTable([]string{"micros"}, []string{"5"}), true},
		replaySeed{0, native + mysqlPackets(2, "\xff\x15\x04#28000denied"), false},
		replaySeed{1, sha2 + mysqlPackets(3, "\x01\x04") + mysqlPackets(5, mysqlOKBody) + replica, true},
		replaySeed{1, mysqlHello("sha256_password") + mysqlPackets(3, "\xfesha256_password\x00"+strings.Repeat("n", 20)) + mysqlPackets(5, mysqlOKBody) + replica, true},
		replaySeed{2, sha2 + mysqlPackets(2, "\x01\x04") + mysqlPackets(4, "\x01-----BEGIN PUBLIC KEY-----\nAAAA\n-----END PUBLIC KEY-----\n"), false},
		replaySeed{2, login + mysqlPackets(1, mysqlOKBody), true},
	)
}

func postgresMessages(messages ...pgproto3.BackendMessage) string {
	var b []byte
	for _, m := range messages {
		b, _ = m.Encode(b) // these always encode
	}
	return string(b)
}

// postgresReply encodes a single-row result for each of rows, followed by ReadyForQuery.
func postgresReply(rows ...[]string) (s string) {
	for _, row := range rows {
		var values [][]byte
		for _, v := range row {
			values = append(values, []byte(v))
		}
		s += postgresMessages(&pgproto3.RowDescription{Fields: make([]pgproto3.FieldDescription, len(row))}, &pgproto3.DataRow{Values: values},
			&pgproto3.CommandComplete{CommandTag: []byte("SELECT 1")})
	}
	return s + postgresMessages(&pgproto3.ReadyForQuery{TxStatus: 'I'})
}

// clientNonce in a script is replaced with the client's SCRAM nonce.
const clientNonce = "the-nonce-of-the-client."

var (
	postgresSASL  = postgresMessages(&pgproto3.AuthenticationSASL{AuthMechanisms: []string{"SCRAM-SHA-256", "SCRAM-SHA-256-PLUS"}})
	postgresLogin = postgresMessages(&pgproto3.AuthenticationOk{}, &pgproto3.ParameterStatus{Name: "server_version", Value: "18"},
		&pgproto3.BackendKeyData{ProcessID: 1, SecretKey: []byte("four")}, &pgproto3.ReadyForQuery{TxStatus: 'I'})
)

// postgresChallenge returns the server's side of a SCRAM login, with an invalid signature.
func postgresChallenge(iterations int) string {
	return postgresSASL + postgresMessages(&pgproto3.AuthenticationSASLContinue{Data: fmt.Appendf(nil, "r=%sx,s=c2FsdA==,i=%d", clientNonce, iterations)},
		&pgproto3.AuthenticationSASLFinal{Data: []byte("v=AAAA")})
}

// servePostgres sends the script, with the client's SCRAM nonce filled in.
func servePostgres(c *replayConn, _ int, script []byte) {
	if rest, ok := bytes.CutPrefix(script, []byte(postgresSASL)); ok {
		c.send([]byte(postgresSASL))
		c.skipPast("n=,r=")
		script = bytes.ReplaceAll(rest, []byte(clientNonce), c.readN(len(clientNonce)))
	}
	c.send(script)
}

var postgresReplayers = []replayer{
	{monitor: monitor.Monitor{Postgres: databaseCheck(false)}, serve: servePostgres},
	{monitor: monitor.Monitor{Postgres: databaseCheck(true)}, serve: func(c *replayConn, port int, script []byte) {
		c.readN(8)
		c.send([]byte("S"))
		c.startTLS()
		servePostgres(c, port, script)
	}},
}

func FuzzPostgres(f *testing.F) {
	replica := postgresReply([]string{"t", "off"}, []string{"90", "1", "streaming"}, []string{"3", "7"}) + postgresReply([]string{""}, []string{"0", "1", "streaming"})
	fuzzReplayers(f, postgresReplayers,
		replaySeed{0, postgresLogin + replica, true},
		replaySeed{0, postgresMessages(&pgproto3.NegotiateProtocolVersion{NewestMinorProtocol: pgproto3.ProtocolVersion30, UnrecognizedOptions: []string{"x"}},
			&pgproto3.AuthenticationMD5Password{}, &pgproto3.NoticeResponse{Message: "m"}) + postgresLogin + postgresReply([]string{"f", "off"}), true},
		replaySeed{0, postgresLogin + postgresMessages(&pgproto3.NotificationResponse{Channel: "c"}, &pgproto3.CopyOutResponse{ColumnFormatCodes: []uint16{0}},
			&pgproto3.FunctionCallResponse{Result: []byte("r")}, &pgproto3.ErrorResponse{Severity: "FATAL", Code: "57P01"}), false},
		replaySeed{0, postgresChallenge(2), false},
		replaySeed{1, postgresChallenge(2), false},
		replaySeed{1, postgresMessages(&pgproto3.AuthenticationCleartextPassword{}) + postgresLogin + replica, true},
	)
}

// redisBulkStrings encodes each text as a RESP bulk string.
func redisBulkStrings(texts ...string) (s string) {
	for _, text := range texts {
		s += fmt.Sprintf("$%d\r\n%s\r\n", len(text), text)
	}
	return s
}

var redisReplayers = []replayer{
	{monitor: monitor.Monitor{Redis: &monitor.RedisCheck{Password: replayPassword, TLS: monitor.TLSDisable, Role: monitor.RoleObserve}}},
	{monitor: monitor.Monitor{Redis: &monitor.RedisCheck{Password: replayPassword, SNI: replayName, TLSTrust: replayTrust, Role: monitor.RoleObserve}}, serve: serveTLS},
}

func FuzzRedis(f *testing.F) {
	replica := "+OK\r\n+PONG\r\n" + redisBulkStrings("role:slave\r\nmaster_link_status:up\r\nmaster_last_io_seconds_ago:1\r\n")
	fuzzReplayers(f, redisReplayers, replaySeed{0, replica, true}, replaySeed{1, replica, true}, replaySeed{0, "+OK\r\n-LOADING now\r\n", false})
}

// sentinelReplayer plays the script as the Sentinel of a healthy primary, and fails unless that confirms the primary.
func sentinelReplayer() replayer {
	return replayer{
		monitor: monitor.Monitor{Redis: &monitor.RedisCheck{TLS: monitor.TLSDisable, Role: monitor.RoleObserve,
			Sentinels: &monitor.Sentinels{Master: "m", Addresses: []string{"127.0.0.1"}}}},
		serve: func(c *replayConn, port int, script []byte) {
			if port == 6379 {
				script = []byte("+PONG\r\n" + redisBulkStrings("role:master\r\n", "run_id:abc\r\n"))
			}
			c.send(script)
		},
		attempt: func(ctx context.Context, t *Target) error {
			if err := probeRedis(ctx, t); err != nil || t.Trace.Standing.Decided {
				return err
			}
			_, why, _ := strings.Cut(t.Trace.Status, "one of them: ")
			return fail(monitor.CauseRole, 0, "no: %s", why)
		},
	}
}

func FuzzSentinel(f *testing.F) {
	fuzzReplayers(f, []replayer{sentinelReplayer()},
		replaySeed{0, "*8\r\n" + redisBulkStrings("runid", "abc", "config-epoch", "3", "ip", "192.0.2.1", "port", "6379"), true}, replaySeed{0, "-ERR No such master\r\n", false})
}

func cqlFrame(flags, opcode byte, body string) string {
	return string(appendCQLBytes([]byte{0x84, flags, 0, 0, opcode}, body))
}

var cassandraReplayers = []replayer{
	{monitor: monitor.Monitor{Cassandra: &monitor.CassandraCheck{User: "u", Password: replayPassword, TLS: monitor.TLSDisable}}},
	{monitor: monitor.Monitor{Cassandra: &monitor.CassandraCheck{User: "u", Password: replayPassword, SNI: replayName, TLSTrust: replayTrust}}, serve: serveTLS},
}

func FuzzCassandra(f *testing.F) {
	login := cqlFrame(0, cqlAuthenticate, "\x00\x01a") + cqlFrame(0, cqlAuthSuccess, "")
	fuzzReplayers(f, cassandraReplayers,
		replaySeed{0, login + cqlFrame(0, cqlResult, "\x00\x00\x00\x02"), true}, replaySeed{1, cqlFrame(0, cqlReady, "") + cqlFrame(0, cqlResult, ""), true},
		replaySeed{0, login + cqlFrame(cqlHasWarnings, cqlError, "\x00\x01\x00\x01w\x00\x00\x10\x00"), false})
}

// mongoMessage wraps a BSON document in an OP_MSG.
func mongoMessage(document []byte) string {
	head := make([]byte, 21)
	binary.LittleEndian.PutUint32(head, uint32(len(head)+len(document)))
	binary.LittleEndian.PutUint32(head[12:], 2013)
	return string(append(head, document...))
}

var mongoReplayers = []replayer{
	{monitor: monitor.Monitor{MongoDB: &monitor.MongoDBCheck{TLS: monitor.TLSDisable}}},
	{monitor: monitor.Monitor{MongoDB: &monitor.MongoDBCheck{SNI: replayName, TLSTrust: replayTrust}}, serve: serveTLS},
}

func FuzzMongoDB(f *testing.F) {
	message := func(pairs ...any) string {
		var d bson.D
		for ; len(pairs) > 0; pairs = pairs[2:] {
			d = append(d, bson.E{Key: pairs[0].(string), Value: pairs[1]})
		}
		b, err := bson.Marshal(d)
		if err != nil {
			f.Fatal(err)
		}
		return mongoMessage(b)
	}

	now := time.Unix(1e9, 0)
	secondary := message("ok", 1.0, "secondary", true, "setName", "s", "localTime", now, "hosts", bson.A{"a", "b"}, "key", bson.Binary{Data: []byte("k")},
		"lastWrite", bson.D{{Key: "lastWriteDate", Value: now}, {Key: "opTime", Value: bson.D{{Key: "t", Value: int64(2)}}}})
	fuzzReplayers(f, mongoReplayers, replaySeed{0, secondary, true}, replaySeed{1, secondary, true}, replaySeed{0, message("ok", 1, "msg", "isdbgrid"), true},
		replaySeed{0, message("ok", 0.0) + message("ok", 1.0, "ismaster", true, "electionId", bson.ObjectID{11: 1}), true})
}
