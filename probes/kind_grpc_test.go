package probes

import (
	"fmt"
	"net"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

func TestGRPC(t *testing.T) {
	cert, roots := newCertificate(t, time.Hour)
	h := health.NewServer()
	h.SetServingStatus("down", grpc_health_v1.HealthCheckResponse_NOT_SERVING)

	start := func(with *health.Server, o ...grpc.ServerOption) string {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}

		s := grpc.NewServer(o...)
		if with != nil {
			grpc_health_v1.RegisterHealthServer(s, with)
		}

		go s.Serve(l)
		t.Cleanup(s.Stop)
		return l.Addr().String()
	}

	plain, none := start(h), start(nil)
	secure := start(h, grpc.Creds(credentials.NewServerTLSFromCert(&cert)))
	for _, c := range []struct {
		at    string
		check monitor.GRPCCheck
		want  string
	}{
		{plain, monitor.GRPCCheck{}, ""},
		{plain, monitor.GRPCCheck{Service: "down"}, "the service is NOT_SERVING"},
		{plain, monitor.GRPCCheck{Service: "no"}, `the server does not know the service "no"`},
		{none, monitor.GRPCCheck{}, "the server has no health service (grpc.health.v1.Health)"},
		{secure, monitor.GRPCCheck{TLS: true, SNI: "{service}"}, ""},
		{secure, monitor.GRPCCheck{TLS: true, SNI: "other.test"}, "certificate is not valid for other.test; install one that is, or set sni if clients use another name"},
		{closedAddr(t), monitor.GRPCCheck{}, "connection refused"},
		{serveTCP(t, func(c net.Conn) {
			_, _ = c.Write([]byte("SSH-2.0-hunter2\r\n"))
			waitClosed(c)
		}), monitor.GRPCCheck{}, notHTTP2Text},
	} {
		to := newTarget(t, c.at, monitor.Monitor{GRPC: &c.check})
		to.Roots = roots
		s := probeOnce(t, to)
		if c.want == "" {
			wantOK(t, s)
		} else {
			wantError(t, s, c.want)
		}
	}
}

// TestGRPCBehindIngress routes by name to a healthy service, a dead one, and a default one that is always healthy.
func TestGRPCBehindIngress(t *testing.T) {
	backend := func(status grpc_health_v1.HealthCheckResponse_ServingStatus) net.Addr {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}

		server, checks := grpc.NewServer(), health.NewServer()
		checks.SetServingStatus("", status)
		grpc_health_v1.RegisterHealthServer(server, checks)
		go func() { _ = server.Serve(l) }()
		t.Cleanup(server.Stop)
		return l.Addr()
	}

	up := backend(grpc_health_v1.HealthCheckResponse_SERVING)
	down := backend(grpc_health_v1.HealthCheckResponse_NOT_SERVING)
	_, pem := newIdentity(t)
	s := newWebSite(t, pem)
	listen := eachAddress("listen %v http2;", s.plain) + eachAddress("listen %v ssl http2;", s.secure)
	s.nginxWith(t, fmt.Sprintf("server { %[1]s location / { grpc_pass %[2]v; } } server { %[1]s server_name www.example.com; location / { grpc_pass %[3]v; } }"+
		"server { %[1]s server_name api.example.com; location / { grpc_pass %[2]v; } }", listen, up, down))

	for i := range s.plain {
		for _, c := range []struct {
			check monitor.GRPCCheck
			up    bool
		}{
			{monitor.GRPCCheck{}, true},
			{monitor.GRPCCheck{Host: "{service}"}, false},
			{monitor.GRPCCheck{TLS: true, SNI: "www.example.com"}, false},
			{monitor.GRPCCheck{TLS: true, Host: "www.example.com"}, false},
			{monitor.GRPCCheck{TLS: true, SNI: "www.example.com", Host: "api.example.com"}, true},
		} {
			at := s.plain[i]
			if c.check.TLS {
				at, c.check.CA = s.secure[i], &secrets.Ref{Secret: "ca"}
			}

			to := newTarget(t, at.String(), monitor.Monitor{GRPC: &c.check})
			to.Secret = func(string) (string, error) { return pem, nil }
			if c.up {
				wantOK(t, probeOnce(t, to))
			} else {
				wantError(t, probeOnce(t, to), "the service is NOT_SERVING")
			}
		}
	}
}
