package node

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/timing"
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
		Incidents: n.incidents, Tracer: &n.incidents.Tracer, LocalToken: n.localToken,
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
		server.TLSConfig = &tls.Config{MinVersion: tls.VersionTLS12,
			NextProtos:     []string{"h2", "http/1.1"}, // or HTTP/2 is offered but not set up, if the socket is served first
			GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return n.apiCert.Current(), nil }}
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
		if l := n.awaitTLSListener(ctx); l != nil {
			return server.ServeTLS(l, "", "")
		}
		return http.ErrServerClosed
	})

	for _, l := range []net.Listener{n.unixListener, n.plainListener} {
		if l != nil {
			serve(func() error { return server.Serve(l) })
		}
	}
	return all.Wait()
}

// awaitTLSListener returns the API's listener once there is a certificate for it, or nil if ctx is done first. Until
// then the port is closed, so that clients and load balancers turn to another node.
func (n *Node) awaitTLSListener(ctx context.Context) net.Listener {
	if n.apiCert.Current() != nil {
		return n.apiListener
	}

	n.apiListener.Close()
	for ctx.Err() == nil {
		if n.apiCert.Current() == nil {
			timing.Sleep(ctx, tickInterval)
			continue
		}

		l, err := net.Listen("tcp", n.cfg.API.Listen)
		if err == nil {
			return l
		}
		n.log.Error("cannot listen for the API; retrying", "error", err)
		timing.Sleep(ctx, restartRetryDelay)
	}

	return nil
}
