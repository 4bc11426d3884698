package probes

import (
	"bufio"
	"crypto/tls"
	"encoding/binary"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// recordingServer is a test server that records everything it receives.
type recordingServer struct {
	cert tls.Certificate
	mu   sync.Mutex
	text strings.Builder
}

// received returns all bytes received so far, after decryption.
func (l *recordingServer) received() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// recordingConn copies everything read from a connection to its recordingServer.
type recordingConn struct {
	net.Conn
	l *recordingServer
}

func (c recordingConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.l.mu.Lock()
	defer c.l.mu.Unlock()
	c.l.text.Write(b[:n])
	return n, err
}

func (l *recordingServer) startTLS(c net.Conn) net.Conn {
	return recordingConn{tls.Server(c, &tls.Config{Certificates: []tls.Certificate{l.cert}}), l}
}

// mysql acts as a MySQL 8 server that asks for the password itself, as it does for a user who is not in its cache.
func (l *recordingServer) mysql(c net.Conn) {
	send := func(c net.Conn, number byte, body []byte) {
		_, _ = c.Write(append([]byte{byte(len(body)), byte(len(body) >> 8), 0, number}, body...))
	}

	read := func(c net.Conn) (number byte, body []byte) {
		head := make([]byte, 4)
		if _, err := io.ReadFull(c, head); err != nil {
			return 0, nil
		}
		body = make([]byte, int(head[0])|int(head[1])<<8)
		_, _ = io.ReadFull(c, body)
		return head[3], body
	}

	const capabilities = 0x1 | 0x8 | 0x200 | 0x800 | 0x8000 | 0x80000
	hello := append([]byte("\x0a8.0.36\x00\x01\x00\x00\x00abcdefgh\x00"), 0, 0, 45, 2, 0, 0, 0, 21)
	binary.LittleEndian.PutUint16(hello[21:], capabilities&0xffff)
	binary.LittleEndian.PutUint16(hello[26:], capabilities>>16)
	hello = append(hello, make([]byte, 10)...)
	send(c, 0, append(hello, "ijklmnopqrst\x00caching_sha2_password\x00"...))
	c = recordingConn{c, l}

	number, body := read(c)
	if len(body) == 32 { // a TLS request
		c = l.startTLS(c.(recordingConn).Conn)
		number, _ = read(c)
	}

	send(c, number+1, []byte{1, 4})
	number, body = read(c)
	if len(body) == 1 && body[0] == 2 {
		send(c, number+1, []byte("\x01-----BEGIN PUBLIC KEY-----\n"))
		number, body = read(c)
	}

	if string(body) == peertest.Password+"\x00" {
		send(c, number+1, []byte{0, 0, 0, 2, 0, 0, 0})
		for {
			if _, body := read(c); len(body) == 0 || body[0] == 1 { // COM_QUIT
				return
			}
			send(c, 1, []byte{0, 0, 0, 2, 0, 0, 0})
		}
	}
	waitClosed(c)
}

// redis and web accept any credential.
func (l *recordingServer) redis(c net.Conn) {
	c = l.startTLS(c)
	for r := bufio.NewReader(c); ; {
		line, err := r.ReadString('\n')
		if err != nil {
			return
		}
		if strings.HasPrefix(line, "*") {
			_, _ = io.WriteString(c, "+OK\r\n")
		}
	}
}

func (l *recordingServer) web(c net.Conn) {
	c = l.startTLS(c)
	if _, err := http.ReadRequest(bufio.NewReader(c)); err == nil {
		_, _ = io.WriteString(c, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
	}
	_ = c.Close()
}

// TestNoPasswordWithoutAValidCertificate checks that an unverified server gets no credential, even if the monitor skips
// verification.
func TestNoPasswordWithoutAValidCertificate(t *testing.T) {
	password := &secrets.Ref{Secret: "pw"}
	for name, c := range map[string]struct {
		with func(*recordingServer, net.Conn)
		m    monitor.Monitor
		sent bool // the credential is sent if the certificate is valid
	}{
		"mysql, tls: require": {(*recordingServer).mysql, monitor.Monitor{MySQL: &monitor.DatabaseCheck{User: "u", Password: password, TLS: monitor.TLSRequire, SNI: "www.example.com"}}, true},
		"mysql, tls: disable": {(*recordingServer).mysql, monitor.Monitor{MySQL: &monitor.DatabaseCheck{User: "u", Password: password, TLS: monitor.TLSDisable}}, false},
		"redis, tls: require": {(*recordingServer).redis, monitor.Monitor{Redis: &monitor.RedisCheck{Password: password, TLS: monitor.TLSRequire, SNI: "www.example.com"}}, true},
		"cassandra, tls: require": {func(l *recordingServer, c net.Conn) {
			cassandraMock(peertest.Password, 0, make(chan string, 1))(l.startTLS(c))
		},
			monitor.Monitor{Cassandra: &monitor.CassandraCheck{User: "u", Password: password, TLS: monitor.TLSRequire, SNI: "www.example.com"}}, true},
		"https, insecure": {(*recordingServer).web, monitor.Monitor{HTTPS: &monitor.HTTPCheck{Authorization: password, Insecure: true, SNI: "www.example.com"}}, true},
	} {
		t.Run(name, func(t *testing.T) {
			cert, roots := newCertificate(t, time.Hour)
			l := &recordingServer{cert: cert}
			to := newTarget(t, serveTCP(t, func(conn net.Conn) { c.with(l, conn) }), c.m)
			to.Secret = func(string) (string, error) { return peertest.Password, nil }
			if s := probeOnce(t, to); !s.Refused || !strings.Contains(s.Error, "not probed") || (!strings.Contains(s.Error, "password") && !strings.Contains(s.Error, "authorization")) {
				t.Errorf("sample = %+v, want it refused as not probed, naming the password or authorization", s)
			}
			if text := l.received(); strings.Contains(text, peertest.Password) {
				t.Errorf("the server received: %q", text)
			}
			if !c.sent {
				return
			}

			to.Roots = roots
			if s := probeOnce(t, to); s.Refused {
				t.Errorf("the certificate is valid: %+v", s)
			}
			if text := l.received(); !strings.Contains(text, peertest.Password) {
				t.Errorf("the server did not receive it: %q", text)
			}
		})
	}
}
