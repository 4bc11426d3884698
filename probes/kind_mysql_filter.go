package probes

import (
	"bytes"
	"crypto/rsa"
	"crypto/x509"
	"encoding/binary"
	"encoding/pem"
	"errors"
	"io"
	"net"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// mysqlFilter is the driver's connection to a server. It handles TLS itself, so that it sees every packet, and has two
// jobs.
//
// It keeps the password from unverified servers. The driver would send it to any server that asks, either inside TLS or
// encrypted with a key of the server's choice.
//
// It also rejects packets that the driver would trust: a short one panics during login, which leaks a goroutine even if
// recovered, and a column count is allocated unchecked.
type mysqlFilter struct {
	net.Conn
	t        *Target
	startTLS func(net.Conn) (net.Conn, error) // nil without TLS, and once it has started
	password string

	encrypted          bool
	verified           bool // the certificate is valid or pinned
	phase              mysqlPhase
	substitutePassword bool   // the driver's next packet asks for a key, and is replaced with the password
	seqOffset          byte   // how many login packets the driver has not seen
	unread             []byte // the unread part of the current packet
	err                error  // why the filter ended the session; the driver reports only a bad connection
}

// mysqlPhase identifies the kind of packet that the server sends next.
type mysqlPhase int

const (
	mysqlGreeting mysqlPhase = iota
	mysqlLogin
	mysqlResultHeader
	mysqlResult
)

const (
	mysqlSSL         = 0x800 // a capability
	mysqlMoreResults = 0x08  // a status flag

	// The first byte of a packet.
	mysqlOK         = 0x00
	mysqlMoreData   = 0x01
	mysqlAuthSwitch = 0xfe
	mysqlErr        = 0xff

	// What follows mysqlMoreData in caching_sha2_password.
	mysqlFastAuth = 0x03 // the challenge response was enough
	mysqlFullAuth = 0x04 // the server wants the password

	maxMySQLLoginBytes = 16 << 10 // bytes in a login packet
	maxMySQLColumns    = 250      // the most that fit a one-byte count; a replica's status has about 60
)

var (
	errNotMySQL                  = fail(monitor.CauseProtocol, 0, "%s", notMySQLText)
	errUnverifiedPasswordRequest = notSent("not probed: the password is not sent to an unverified server; set tls: verify, or pin its certificate or RSA key")
	errKeyNotPinned              = notSent(`not probed: the server's RSA key is not trusted; add its public_key.pem to the secret in the monitor's "pin" setting`)
)

// Read passes on the server's packets after readPacket has accepted them.
func (c *mysqlFilter) Read(b []byte) (int, error) {
	for len(c.unread) == 0 {
		if err := c.readPacket(); err != nil {
			var own *failure
			if errors.As(err, &own) || isLocalError(err) {
				c.err = err
			}
			return 0, err
		}
	}

	n := copy(b, c.unread)
	c.unread = c.unread[n:]
	return n, nil
}

// readPacket reads and validates a packet, and leaves it in c.unread if the driver should see it.
func (c *mysqlFilter) readPacket() error {
	var head [4]byte
	if _, err := io.ReadFull(c.Conn, head[:]); err != nil {
		return err
	}

	size, seq := int(head[0])|int(head[1])<<8|int(head[2])<<16, head[3]
	if size == 0 || size > maxSessionBytes || (c.phase <= mysqlLogin && size > maxMySQLLoginBytes) {
		return errNotMySQL
	}

	body := make([]byte, size)
	_, err := io.ReadFull(c.Conn, body)
	switch {
	case err != nil:
	case c.phase == mysqlResult:
	case body[0] == mysqlErr:
		if size < 4 || (body[3] == '#' && size < 9) {
			err = errNotMySQL
		}
	case c.phase == mysqlGreeting:
		c.phase = mysqlLogin
		body, err = c.filterGreeting(body)
	case body[0] == mysqlOK: // the status follows two counts; no probe query has several results
		if size < 5 || body[1] > 250 || body[2] > 250 || body[3]&mysqlMoreResults != 0 {
			err = errNotMySQL
		}
	case c.phase == mysqlLogin:
		body, err = c.filterLogin(body, seq)
	case body[0] > maxMySQLColumns:
		err = errNotMySQL
	default:
		c.phase = mysqlResult
	}

	if err == nil && body != nil {
		c.unread = mysqlPacket(seq-c.seqOffset, body)
	}
	return err
}

// mysqlPacket prefixes body with its length and sequence number.
func mysqlPacket(seq byte, body []byte) []byte {
	n := len(body)
	return append(append(make([]byte, 0, 4+n), byte(n), byte(n>>8), byte(n>>16), seq), body...)
}

// filterGreeting validates the server's first packet, and returns the version to pass to the driver.
func (c *mysqlFilter) filterGreeting(body []byte) ([]byte, error) {
	const capabilities, plugin = 13, 44 // offsets from the end of the server's version
	_, rest, _ := bytes.Cut(body, []byte{0})
	if body[0] != 10 || len(rest) < plugin {
		return nil, errNotMySQL
	}
	if c.startTLS != nil && binary.LittleEndian.Uint16(rest[capabilities:])&mysqlSSL == 0 {
		return nil, errNoTLS
	}
	if bytes.HasPrefix(rest[plugin:], []byte("sha256_password")) { // force an auth switch, which filterLogin handles
		return append(body[:len(body)-len(rest)+plugin], "mysql_native_password\x00"...), nil
	}

	return body, nil
}

// filterLogin validates an authentication packet. It returns nil if it has answered the packet itself.
func (c *mysqlFilter) filterLogin(body []byte, seq byte) ([]byte, error) {
	switch {
	case body[0] == mysqlAuthSwitch:
		plugin, nonce, _ := bytes.Cut(body[1:], []byte{0})
		switch string(plugin) {
		case "mysql_native_password":
			if len(nonce) < 20 {
				return nil, errNotMySQL
			}
		case "sha256_password":
			c.substitutePassword = c.verified
			if c.encrypted && !c.verified && c.password != "" {
				return nil, errUnverifiedPasswordRequest
			}
		}

		return body, nil
	case body[0] != mysqlMoreData:
		return nil, errNotMySQL
	case len(body) == 2 && body[1] == mysqlFastAuth:
		return body, nil
	case len(body) == 2 && body[1] == mysqlFullAuth && c.verified:
		c.seqOffset += 2
		_, err := c.Conn.Write(mysqlPacket(seq+1, []byte(c.password+"\x00")))
		return nil, err
	case c.encrypted || c.t.pins == nil: // servers use their RSA key only without TLS
		return nil, errUnverifiedPasswordRequest
	case len(body) == 2 && body[1] == mysqlFullAuth: // the driver asks for the key
		return body, nil
	}

	if block, _ := pem.Decode(body[1:]); block != nil {
		key, _ := x509.ParsePKIXPublicKey(block.Bytes)
		if _, ok := key.(*rsa.PublicKey); ok && c.t.isPinned(key) {
			return body, nil
		}
	}
	return nil, errKeyNotPinned
}

// Write sends one packet from the driver, starting TLS or substituting the password as needed.
func (c *mysqlFilter) Write(b []byte) (int, error) {
	if len(b) < 4 {
		return c.Conn.Write(b)
	}

	seq, body := b[3], bytes.Clone(b[4:])
	switch {
	case seq == 0: // a command
		c.phase, c.seqOffset = mysqlResultHeader, 0
	case c.startTLS != nil && len(body) >= 32: // the TLS request is a prefix of the driver's first packet
		binary.LittleEndian.PutUint32(body, binary.LittleEndian.Uint32(body)|mysqlSSL)
		if _, err := c.Conn.Write(mysqlPacket(seq, body[:32])); err != nil {
			return 0, err
		}

		conn, err := c.startTLS(c.Conn)
		if err != nil {
			c.err = err
			return 0, err
		}

		c.Conn = conn
		c.startTLS = nil
		c.seqOffset = 1
		c.encrypted, c.verified = true, c.t.verifyPeer() == nil
	case c.substitutePassword:
		c.substitutePassword, body = false, []byte(c.password+"\x00")
	}

	if _, err := c.Conn.Write(mysqlPacket(seq+c.seqOffset, body)); err != nil {
		return 0, err
	}
	return len(b), nil
}
