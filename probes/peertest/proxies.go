package peertest

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
)

// PgBouncer starts a pooler with TLS on host and port, in front of the PostgreSQL server at to and toPort. It returns a
// function that kills the pooler.
func PgBouncer(t testing.TB, host string, port int, to string, toPort int, certificate, key string) (kill func()) {
	t.Helper()
	users := PrivateFile(t, "postgres", fmt.Sprintf("\"postgres\" %[1]q\n\"meridian\" %[1]q\n", Password))
	config := PrivateFile(t, "postgres", fmt.Sprintf("[databases]\n* = host=%s port=%d\n[pgbouncer]\nlisten_addr=%s\nlisten_port=%d\nunix_socket_dir=\nauth_type=scram-sha-256\nauth_file=%s\n"+
		"pool_mode=transaction\nserver_login_retry=1\nclient_tls_sslmode=allow\nclient_tls_cert_file=%s\nclient_tls_key_file=%s\n", to, toPort, host, port, users, certificate, key))
	return Start(t, Command(t, "postgres", Dir(t, "postgres"), Program(t, "pgbouncer"), config), syscall.SIGKILL)
}

// HAProxy starts a TCP proxy on Host that forwards to the cluster's current primary, and returns its port.
func (p *Patroni) HAProxy(t testing.TB) (port int) {
	t.Helper()
	port = Port(t)
	var config strings.Builder
	fmt.Fprintf(&config, "defaults\n  mode tcp\n  timeout connect 2s\n  timeout client 30s\n  timeout server 30s\nlisten primary\n  bind %s:%d\n  option httpchk OPTIONS /primary\n"+
		"  default-server inter 500ms fall 1 rise 1 on-marked-down shutdown-sessions\n", Host, port)
	for _, m := range p.Members {
		fmt.Fprintf(&config, "  server %s %s:%d check port %d\n", m.Name, m.Host, p.Port, p.API)
	}

	Start(t, Command(t, "", Dir(t, ""), Program(t, "haproxy"), "-db", "-f", PrivateFile(t, "", config.String())), syscall.SIGKILL)
	AwaitPort(t, port)
	return port
}
