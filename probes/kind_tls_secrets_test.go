package probes

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// newIdentity returns a self-signed certificate, and the PEM text of it and its key.
func newIdentity(t testing.TB) (tls.Certificate, string) {
	t.Helper()
	cert, _ := newCertificate(t, time.Hour)
	key, err := x509.MarshalPKCS8PrivateKey(cert.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	return cert, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Certificate[0]})) +
		string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))
}

// Each kind of probe with TLS trusts its monitor's CA, and presents its client certificate.
func TestPrivateCAAndClientCertificate(t *testing.T) {
	cert, text := newIdentity(t)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(text))
	both := &tls.Config{Certificates: []tls.Certificate{cert}, ClientCAs: roots, ClientAuth: tls.RequireAndVerifyClientCert, MaxVersion: tls.VersionTLS12} // under TLS 1.2 the handshake itself fails
	web := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	web.TLS = both.Clone()
	web.StartTLS()
	t.Cleanup(web.Close)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	calls := grpc.NewServer(grpc.Creds(credentials.NewTLS(both.Clone())))
	grpc_health_v1.RegisterHealthServer(calls, health.NewServer())
	go calls.Serve(l)
	t.Cleanup(calls.Stop)

	ref := &secrets.Ref{Secret: "pem"}
	for _, own := range []monitor.TLSTrust{{CA: ref, ClientCertificate: ref}, {CA: ref}, {ClientCertificate: ref}} {
		for kind, c := range map[string]struct {
			at string
			m  monitor.Monitor
		}{
			"https": {web.Listener.Addr().String(), monitor.Monitor{HTTPS: &monitor.HTTPCheck{SNI: "www.example.com", TLSTrust: own}}},
			"tls":   {web.Listener.Addr().String(), monitor.Monitor{TLS: &monitor.TLSCheck{SNI: "www.example.com", TLSTrust: own}}},
			"grpc":  {l.Addr().String(), monitor.Monitor{GRPC: &monitor.GRPCCheck{TLS: true, SNI: "www.example.com", TLSTrust: own}}},
		} {
			to := newTarget(t, c.at, c.m)
			to.Secret = func(string) (string, error) { return text, nil }
			s := probeOnce(t, to)
			switch {
			case own.CA != nil && own.ClientCertificate != nil:
				wantOK(t, s)
			case own.CA == nil:
				wantError(t, s, unknownAuthorityText)
			case s.OK || !strings.HasPrefix(s.Error, "tls: "):
				t.Errorf("%s without a certificate: %+v", kind, s)
			}
		}
	}
}

// PEM is accepted with byte-order marks, CRLF, indentation, and in any order.
func TestPEMFormatVariants(t *testing.T) {
	_, text := newIdentity(t)
	cert, key, _ := strings.Cut(text, "-----BEGIN PRIVATE KEY-----")
	key = "-----BEGIN PRIVATE KEY-----" + key
	for _, text := range []string{
		"\ufeff" + cert + "\ufeff" + key,
		cert + "\x00" + key + "\x00", // as MySQL writes them
		key + cert,
		strings.ReplaceAll(text, "\n", "\r\n"),
		"  " + strings.ReplaceAll(text, "\n", "\n  "),
	} {
		if found := parsePEM(text); found.roots == nil || found.identity == nil {
			t.Errorf("nothing found in %q", text)
		}
	}
}

// A secret without the required PEM blocks means that the probe is not sent, rather than that the target is down.
func TestInvalidPEMSecrets(t *testing.T) {
	_, whole := newIdentity(t)
	cert, key, _ := strings.Cut(whole, "-----BEGIN PRIVATE KEY-----")
	ref := &secrets.Ref{Secret: "pem"}
	for _, c := range []struct {
		own        monitor.TLSTrust
		text, want string
	}{
		{monitor.TLSTrust{CA: ref}, "hunter2", `not probed: secret "pem" contains no certificate; store the CA certificates in it as PEM`},
		{monitor.TLSTrust{ClientCertificate: ref}, cert, `not probed: secret "pem" needs a certificate and its key, both as unencrypted PEM`},
		{monitor.TLSTrust{ClientCertificate: ref}, key, `not probed: secret "pem" needs a certificate and its key, both as unencrypted PEM`},
	} {
		to := newTarget(t, closedAddr(t), monitor.Monitor{TLS: &monitor.TLSCheck{TLSTrust: c.own}})
		to.Secret, to.PEMs = func(string) (string, error) { return c.text, nil }, new(PEMCache)
		for range 2 { // the second time it is cached
			if s := probeOnce(t, to); !s.Refused || !strings.HasPrefix(c.want, strings.TrimSuffix(s.Error, "...")) {
				t.Errorf("sample = %+v, want it refused with %q", s, c.want)
			}
		}
	}
}

// PostgreSQL and Redis servers that require client certificates can be probed.
func TestDatabasesWithClientCertificates(t *testing.T) {
	_, text := newIdentity(t)
	ref := &secrets.Ref{Secret: "pem"}
	own := monitor.TLSTrust{CA: ref, ClientCertificate: ref}

	probe := func(port int, m monitor.Monitor) policy.Sample {
		t.Helper()
		to := peerTarget(t, port, m)
		to.Secret = func(name string) (string, error) {
			return map[string]string{"pw": peertest.Password, "pem": text}[name], nil
		}
		return probeOnce(t, to)
	}

	t.Run("postgres", func(t *testing.T) {
		server := peertest.Postgres(t)
		file := filepath.Join(peertest.Dir(t, "postgres"), "pem")
		server.Write(t, file, text)
		for _, key := range []string{"ssl_cert_file", "ssl_key_file", "ssl_ca_file"} {
			server.Query(t, "ALTER SYSTEM SET "+key+" = '"+file+"'")
		}

		server.Query(t, "ALTER SYSTEM SET ssl = on")
		server.Write(t, server.Query(t, "SHOW hba_file"), "hostssl all all all scram-sha-256 clientcert=verify-ca\n")
		server.Query(t, "SELECT pg_reload_conf()")
		m := pgMonitor("primary", 0)
		m.Postgres.TLS = monitor.TLSVerify
		m.Postgres.SNI = "www.example.com"
		m.Postgres.TLSTrust = own

		peertest.Await(t, "TLS is on", func() error {
			if s := probe(server.Port, m); !s.OK {
				return fmt.Errorf("%+v", s)
			}
			return nil
		})

		m.Postgres.ClientCertificate = nil
		if s := probe(server.Port, m); s.OK || s.Refused {
			t.Errorf("without a certificate: %+v", s)
		}
	})

	t.Run("redis", func(t *testing.T) {
		dir := peertest.Dir(t, "")
		file := filepath.Join(dir, "pem")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}

		port := peertest.Port(t)
		peertest.Start(t, peertest.Command(t, "", dir, peertest.Program(t, "redis-server"), "--bind", peertest.Host, "--save", "", "--requirepass", peertest.Password,
			"--port", "0", "--tls-port", strconv.Itoa(port), "--tls-cert-file", file, "--tls-key-file", file, "--tls-ca-cert-file", file), syscall.SIGTERM)
		peertest.AwaitPort(t, port)
		m := redisMonitor("observe", 0)
		m.Redis.TLS = monitor.TLSVerify
		m.Redis.SNI = "www.example.com"
		m.Redis.TLSTrust = own
		wantOK(t, probe(port, m))
		m.Redis.ClientCertificate = nil

		if s := probe(port, m); s.OK || s.Refused {
			t.Errorf("without a certificate: %+v", s)
		}
	})
}
