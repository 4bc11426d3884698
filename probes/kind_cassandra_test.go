package probes

import (
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"testing"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// cassandraMock returns a handler that follows version 4 of the native protocol. It requires a login unless password is
// empty. It answers queries with the error code, or if that is 0 with a row, and then sends the query to queries.
func cassandraMock(password string, code uint32, queries chan<- string) func(net.Conn) {
	return func(c net.Conn) {
		defer waitClosed(c)

		loggedIn := password == ""
		for {
			head := make([]byte, 9)
			if _, err := io.ReadFull(c, head); err != nil {
				return
			}

			body := make([]byte, binary.BigEndian.Uint32(head[5:]))
			_, _ = io.ReadFull(c, body)
			answer := func(opcode byte, parts ...[]byte) {
				b := bytes.Join(parts, nil)
				_, _ = c.Write(append(binary.BigEndian.AppendUint32([]byte{0x84, 0, head[2], head[3], opcode}, uint32(len(b))), b...))
			}
			refuse := func(code uint32) {
				answer(0, binary.BigEndian.AppendUint32(nil, code), appendCQLString(nil, "hunter2"))
			}
			switch {
			case head[0] != 4:
				refuse(0x0a)
			case head[4] == 1 && !loggedIn:
				answer(3, appendCQLString(nil, "org.apache.cassandra.auth.PasswordAuthenticator"))
			case head[4] == 1:
				answer(2)
			case head[4] == 0xf && string(body[4:]) == "\x00probe\x00"+password:
				loggedIn = true
				answer(0x10, []byte{0xff, 0xff, 0xff, 0xff})
			case head[4] == 0xf:
				refuse(0x100)
			case head[4] == 7 && loggedIn && code == 0:
				n := binary.BigEndian.Uint32(body)
				queries <- string(body[4:4+n]) + " " + string('0'+rune(body[4+n+1]))
				answer(8, []byte{0, 0, 0, 2, 0, 0, 0, 4, 0, 0, 0, 1, 0, 0, 0, 1, 0, 0, 0, 5}, []byte("local"))
			default:
				refuse(code)
			}
		}
	}
}

func TestCassandraMock(t *testing.T) {
	asked := make(chan string, 1)
	password := &secrets.Ref{Secret: "pw"}
	for _, c := range []struct {
		password string
		code     uint32
		check    monitor.CassandraCheck
		want     string
		asked    string // the query and its consistency code
	}{
		{"", 0, monitor.CassandraCheck{}, "", "SELECT key FROM system.local 1"},
		{peertest.Password, 0, monitor.CassandraCheck{User: "probe", Password: password, Query: "SELECT id FROM shop.alive WHERE id = 1"}, "", "SELECT id FROM shop.alive WHERE id = 1 6"},
		{peertest.Password, 0, monitor.CassandraCheck{}, "the server requires a user and a password", ""},
		{"other", 0, monitor.CassandraCheck{User: "probe", Password: password}, "login failed: wrong user or password", ""},
		{"", 0x1000, monitor.CassandraCheck{}, "too few replicas are alive for the requested consistency", ""},
		{"", 0x7777, monitor.CassandraCheck{}, "the server returned error 0x7777", ""},
	} {
		c.check.TLS = monitor.TLSDisable
		to := newTarget(t, serveTCP(t, cassandraMock(c.password, c.code, asked)), monitor.Monitor{Cassandra: &c.check})
		to.Secret = func(string) (string, error) { return peertest.Password, nil }

		s := probeOnce(t, to)
		if c.want != "" {
			wantError(t, s, c.want)
			continue
		}

		wantOK(t, s)
		if !s.OK {
			continue
		}

		if got := <-asked; got != c.asked {
			t.Errorf("it was asked %q, want %q", got, c.asked)
		}
	}

	stranger := newTarget(t, serveTCP(t, func(c net.Conn) {
		_, _ = io.WriteString(c, "SSH-2.0-hunter2\r\n")
		waitClosed(c)
	}),
		monitor.Monitor{Cassandra: &monitor.CassandraCheck{TLS: monitor.TLSDisable}})
	wantError(t, probeOnce(t, stranger), notCassandraText)
}

func TestSkipCQLWarnings(t *testing.T) {
	for text, want := range map[string]string{"\x00\x02\x00\x01a\x00\x00rest": "rest", "\x00\x00rest": "rest", "\x00\x01\x00\x09a": "", "": "", "\x00": ""} {
		if got := string(skipCQLWarnings([]byte(text))); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}
