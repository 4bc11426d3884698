// Package apiserver opens the sockets of a node's API, and runs an HTTP server on them, with or without TLS. The
// handlers are in package web. Start with [Listeners].
package apiserver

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
	"log/slog"
	"net"
	"net/http"
	"os"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/meridian-gtm/meridian/cmd/internal/node/local/reload"
)

// shutdownTimeout is how long requests may go on once the node stops.
const shutdownTimeout = 3 * time.Second

// Listeners holds the API's sockets. The zero value has none open.
type Listeners struct {
	main     net.Listener // api.listen
	loopback net.Listener // nil without api.loopback
	unix     net.Listener // nil if it could not be opened
}

// OpenTCP listens on addr, and on loopback unless that is empty. The caller must call Close even after an error.
func (l *Listeners) OpenTCP(addr, loopback string) (err error) {
	if l.main, err = net.Listen("tcp", addr); err != nil {
		return fmt.Errorf("cannot listen for the API: %w; is another node running, or is api.listen wrong?", err)
	}
	if loopback == "" {
		return nil
	}

	if l.loopback, err = net.Listen("tcp", loopback); err != nil {
		return fmt.Errorf("cannot listen for the API: %w; is another node running, or is api.loopback wrong?", err)
	}
	return nil
}

// OpenUnix opens the Unix socket, which only the node's user and root can reach. It must follow OpenTCP. A failure,
// such as a path that is too long, is only logged, since loopback can usually serve instead.
func (l *Listeners) OpenUnix(path string, log *slog.Logger) {
	_ = os.Remove(path) // left by a killed process; this one holds the API port, so it is not in use
	socket, err := net.Listen("unix", path)
	if err == nil {
		if err = os.Chmod(path, 0o600); err == nil {
			l.unix = socket
			return
		}
		socket.Close()
	}

	log.Warn("the API has no Unix socket; root needs an API token, and the break-glass token is accepted only over loopback",
		"socket", path, "error", err)
}

// Close closes the sockets that are open.
func (l *Listeners) Close() {
	for _, socket := range []net.Listener{l.main, l.loopback, l.unix} {
		if socket != nil {
			socket.Close()
		}
	}
}

// Serve runs server on every socket until ctx is done. If cert is not nil, api.listen uses TLS.
func (l *Listeners) Serve(ctx context.Context, server *http.Server, cert *reload.Certificate) error {
	stop := context.AfterFunc(ctx, func() {
		limit, cancel := context.WithTimeout(context.Background(), shutdownTimeout)
		defer cancel()
		if server.Shutdown(limit) != nil {
			server.Close() // event streams never end by themselves
		}
	})
	defer stop()

	if cert != nil {
		standIn := sync.OnceValues(standInCertificate)
		server.TLSConfig = &tls.Config{MinVersion: tls.VersionTLS12,
			NextProtos: []string{"h2", "http/1.1"}, // or HTTP/2 is offered but not set up, if the socket is served first
			GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
				if current := cert.Current(); current != nil {
					return current, nil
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
		if cert == nil {
			return server.Serve(l.main)
		}
		return server.ServeTLS(l.main, "", "")
	})

	for _, plain := range []net.Listener{l.unix, l.loopback} {
		if plain != nil {
			serve(func() error { return server.Serve(plain) })
		}
	}
	return all.Wait()
}

// standInCertificate returns a self-signed certificate without names, for an API whose own has been broken since the
// start. Clients that verify it turn to another node. Probes of /healthz and /readyz do not, and so leave DNS in
// service.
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
