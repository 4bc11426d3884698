package node

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web"
)

// openSocket opens the API's Unix socket, which only the node's user and root can reach. It returns nil on failure,
// such as a path that is too long, since loopback can usually serve instead.
func (n *Node) openSocket() net.Listener {
	var err error
	if n.localToken, err = n.dir.LocalToken(); err != nil {
		n.log.Error("could not save the local token, so root needs an API token until the next start", "error", err)
	}

	path := n.dir.Path(policy.SocketName)
	_ = os.Remove(path) // left by a killed process; this one holds the API port, so it is not in use
	l, err := net.Listen("unix", path)
	if err == nil {
		if err = os.Chmod(path, 0o600); err == nil {
			return l
		}
		l.Close()
	}

	n.log.Warn("the API has no Unix socket; root needs an API token, and the break-glass token is accepted only over loopback", "socket", path, "error", err)
	return nil
}

// serveAPI serves the API until ctx is done.
func (n *Node) serveAPI(ctx context.Context) error {
	handler := web.New(web.Config{
		Node: n, Local: n.breakGlass, Log: n.log, Registry: n.registry, Proxies: n.cfg.API.TrustedProxies, Version: n.opts.Version,
		Gatherer: n, MetricsNeedToken: n.cfg.Metrics.RequireToken, SigningTime: n.dns.SigningTime, Memory: n.opts.Memory,
		Validated: &n.validated, Manual: n.opts.Manual, Yield: n.yield, Behind: n.freshness.Behind,
		Incidents: n.incidents, Tracer: &n.incidents.Tracer, LocalToken: n.localToken, ClockAhead: n.members.ClockAhead,
		ProviderProxy: n.cfg.Proxy.For,
	})

	server := web.NewServer(handler)
	web.LimitConns(server, web.ConnLimit(), n.registry)
	stop := context.AfterFunc(ctx, func() {
		limit, cancel := context.WithTimeout(context.Background(), 3*time.Second)
		defer cancel()
		if server.Shutdown(limit) != nil {
			server.Close() // event streams never end by themselves
		}
	})
	defer stop()

	if n.apiCert != nil {
		standIn := sync.OnceValues(standInCertificate)
		server.TLSConfig = &tls.Config{MinVersion: tls.VersionTLS12,
			NextProtos: []string{"h2", "http/1.1"}, // or HTTP/2 is offered but not set up, if the socket is served first
			GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
				if cert := n.apiCert.Current(); cert != nil {
					return cert, nil
				}
				return standIn()
			}}
	}

	var all errgroup.Group
	serve := func(f func() error) {
		all.Go(func() error {
			if err := f(); !errors.Is(err, http.ErrServerClosed) {
				server.Close()
				return fmt.Errorf("the API: %w", err)
			}
			return nil
		})
	}

	serve(func() error {
		if n.apiCert == nil {
			return server.Serve(n.apiListener)
		}
		return server.ServeTLS(n.apiListener, "", "")
	})

	for _, l := range []net.Listener{n.unixListener, n.plainListener} {
		if l != nil {
			serve(func() error { return server.Serve(l) })
		}
	}
	return all.Wait()
}

// standInCertificate returns a self-signed certificate without names, for an API whose own has been broken since the
// start. Clients that verify it turn to another node. Probes of /healthz and /readyz do not, and so leave DNS in service.
func standInCertificate() (*tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}

	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: "Meridian cannot load api.tls"},
		NotBefore: time.Now().Add(-time.Hour),
		NotAfter:  time.Now().AddDate(1, 0, 0),
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, nil
}
