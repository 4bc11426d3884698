package probes

import (
	"context"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// These protocols start with the TLS handshake, so a server without TLS cannot say that it has none.
func TestServerWithoutTLSGetsAdvice(t *testing.T) {
	readHello := func(c net.Conn) { _, _ = c.Read(make([]byte, 1<<14)) }
	servers := map[string]func(net.Conn){
		"closes": readHello,
		"resets": func(c net.Conn) {
			readHello(c)
			_ = c.(*net.TCPConn).SetLinger(0)
		},
		"objects": func(c net.Conn) {
			_, _ = io.WriteString(c, "-ERR unknown command\r\n")
			waitClosed(c)
		},
	}

	for name, handle := range servers {
		t.Run(name, func(t *testing.T) {
			addr := serveTCP(t, handle)
			for _, m := range []monitor.Monitor{{MongoDB: &monitor.MongoDBCheck{}}, {Cassandra: &monitor.CassandraCheck{}}, {Redis: &monitor.RedisCheck{}}} {
				wantErrorContaining(t, probeOnce(t, newTarget(t, addr, m)), "set tls: disable")
			}

			s := probeOnce(t, newTarget(t, addr, monitor.Monitor{TLS: &monitor.TLSCheck{}}))
			if s.OK || strings.Contains(s.Error, "tls: disable") {
				t.Errorf("%+v, want a failure that names no setting of databases", s)
			}
		})
	}
}

// Redis without TLS waits for the rest of what it takes for a command.
func TestTimeoutGetsTLSAdviceOnlyAfterHello(t *testing.T) {
	to := newTarget(t, "127.0.0.1:6379", monitor.Monitor{Redis: &monitor.RedisCheck{}})
	for stage, want := range map[handshakeStage]bool{noHandshake: false, helloSent: true, certificateSeen: false} {
		to.stage = stage
		f := explainError(context.DeadlineExceeded, &to)
		if f.cause != monitor.CauseTimeout || strings.Contains(f.text, "tls: disable") != want {
			t.Errorf("stage %d: %+v", stage, f)
		}
	}
}
