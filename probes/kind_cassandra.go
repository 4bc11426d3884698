package probes

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// Constants of Cassandra's native protocol, version 4, which ScyllaDB and Cassandra 2.2 and later support.
const (
	cqlVersion      = 4
	cqlError        = 0x00
	cqlStartup      = 0x01
	cqlReady        = 0x02
	cqlAuthenticate = 0x03
	cqlQuery        = 0x07
	cqlResult       = 0x08
	cqlAuthResponse = 0x0f
	cqlAuthSuccess  = 0x10
	cqlHasWarnings  = 0x08 // a frame flag
	cqlPageSize     = 0x04 // a query flag
)

const notCassandraText = "not a Cassandra response"

var errNotCassandra = fail(monitor.CauseProtocol, 0, "%s", notCassandraText)

// probeCassandra logs in and runs one query on one connection. It uses no driver, because drivers open several
// connections, including some to other nodes.
func probeCassandra(ctx context.Context, t *Target) error {
	c := t.Check.Monitor.Cassandra
	password, err := t.openSecret(c.Password)
	if err != nil {
		return err
	}

	conn, err := t.dial(ctx, c.Port)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer closeOnDone(ctx, conn)()

	if c.TLS != monitor.TLSDisable {
		if conn, err = t.handshake(ctx, conn, t.serverName(c.SNI, ""), c.TLS == monitor.TLSVerify); err != nil {
			return err
		}
	}

	hello := appendCQLString(appendCQLString([]byte{0, 1}, "CQL_VERSION"), "3.0.0")
	opcode, _, err := cqlCall(conn, cqlStartup, hello)
	if err == nil && opcode == cqlAuthenticate {
		if err := t.checkCassandraLogin(c); err != nil {
			return err
		}
		opcode, _, err = cqlCall(conn, cqlAuthResponse, appendCQLBytes(nil, "\x00"+c.User+"\x00"+password)) // SASL PLAIN
		if err == nil && opcode == cqlAuthSuccess {
			opcode = cqlReady
		}
	}

	if err != nil {
		return err
	}
	if opcode != cqlReady {
		return errNotCassandra
	}

	sent := t.Trace.endLogin()
	query := binary.BigEndian.AppendUint16(appendCQLBytes(nil, c.Query), monitor.CassandraConsistencies[c.Consistency])
	query = append(query, cqlPageSize, 0, 0, 0, 1) // one row is enough
	opcode, _, err = cqlCall(conn, cqlQuery, query)
	t.Trace.FirstByte = time.Since(sent)

	if err == nil && opcode != cqlResult {
		return errNotCassandra
	}
	return err
}

// checkCassandraLogin returns an error if the monitor has no password, or if it uses TLS and the server's certificate
// is invalid. Cassandra receives the password as plain text.
func (t *Target) checkCassandraLogin(c *monitor.CassandraCheck) error {
	if c.Password == nil {
		return fail(monitor.CauseContent, 0, "the server requires a user and a password")
	}
	if c.TLS == monitor.TLSDisable {
		return nil
	}
	return t.requireVerifiedServer("the password", "set tls: verify, or tls: disable on a trusted network")
}

// appendCQLString appends text with a 16-bit length prefix.
func appendCQLString(b []byte, text string) []byte {
	return append(binary.BigEndian.AppendUint16(b, uint16(len(text))), text...)
}

// appendCQLBytes appends text with a 32-bit length prefix.
func appendCQLBytes(b []byte, text string) []byte {
	return append(binary.BigEndian.AppendUint32(b, uint32(len(text))), text...)
}

// cqlCall sends a frame and returns the opcode and body of the response. An ERROR response is returned as an error.
func cqlCall(conn net.Conn, opcode byte, body []byte) (replyOpcode byte, reply []byte, err error) {
	frame := binary.BigEndian.AppendUint32([]byte{cqlVersion, 0, 0, 0, opcode}, uint32(len(body)))
	if _, err := conn.Write(append(frame, body...)); err != nil {
		return 0, nil, err
	}

	head := make([]byte, 9)
	if _, err := io.ReadFull(conn, head); err != nil {
		return 0, nil, sanitizeError(err, monitor.CauseProtocol, notCassandraText)
	}

	size := binary.BigEndian.Uint32(head[5:])
	if head[0]&0x80 == 0 || size > maxSessionBytes {
		return 0, nil, errNotCassandra
	}

	reply = make([]byte, size)
	if _, err := io.ReadFull(conn, reply); err != nil {
		return 0, nil, sanitizeError(err, monitor.CauseProtocol, notCassandraText)
	}
	if head[1]&cqlHasWarnings != 0 {
		reply = skipCQLWarnings(reply)
	}

	replyOpcode = head[4]
	if replyOpcode == cqlError {
		return replyOpcode, nil, cassandraError(reply)
	}

	return replyOpcode, reply, nil
}

// skipCQLWarnings returns a frame's body without its leading list of warnings, or nil if the list is malformed.
func skipCQLWarnings(b []byte) []byte {
	if len(b) < 2 {
		return nil
	}

	n := binary.BigEndian.Uint16(b)
	for b = b[2:]; n > 0; n-- {
		if len(b) < 2 || len(b) < 2+int(binary.BigEndian.Uint16(b)) {
			return nil
		}
		b = b[2+int(binary.BigEndian.Uint16(b)):]
	}
	return b
}

// cassandraError translates an ERROR response by its code. It does not quote the server's message.
func cassandraError(body []byte) error {
	if len(body) < 4 {
		return errNotCassandra
	}

	code := binary.BigEndian.Uint32(body)
	text, ok := map[uint32]string{
		0x000a: "the server does not speak version 4 of the protocol",
		0x0100: "login failed: wrong user or password",
		0x1000: "too few replicas are alive for the requested consistency",
		0x1001: "the server is overloaded",
		0x1002: "the server is joining the ring (bootstrapping)",
		0x1200: "too few replicas answered the server in time",
		0x1300: "replicas failed to answer the server",
		0x2000: "the server does not understand the query",
		0x2100: "the user may not run the query; grant it SELECT",
		0x2200: "the query is invalid; check that the table exists",
	}[code]
	if !ok {
		return fail(monitor.CauseContent, 0, "the server returned error 0x%04x", code)
	}

	return fail(monitor.CauseContent, 0, "%s", text)
}
