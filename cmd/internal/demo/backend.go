package demo

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// demoBackend is a region's HTTP server. Breaking it closes its listening socket too.
type demoBackend struct {
	mu     sync.Mutex
	server *http.Server // nil while broken

	degraded atomic.Bool // it fails half of its requests
	failing  atomic.Bool // it fails all requests but its health check
}

// failingHalf returns a handler that answers half of the requests with an error while the backend is degraded.
func (b *demoBackend) failingHalf(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if b.degraded.Load() && rand.IntN(2) == 0 {
			http.Error(w, "this region fails half of its requests", http.StatusServiceUnavailable)
			return
		}
		next.ServeHTTP(w, req)
	})
}

// runBackend runs region i's HTTP server on its own address until ctx is done.
func (d *demo) runBackend(ctx context.Context, i int) error {
	if err := d.healBackend(i); err != nil {
		return err
	}
	<-ctx.Done()
	d.breakBackend(i)
	return nil
}

// healBackend starts region i's server, unless it is running.
func (d *demo) healBackend(i int) error {
	f, r := &d.backends[i], demoRegions[i]

	f.mu.Lock()
	defer f.mu.Unlock()

	if f.server != nil {
		return nil
	}

	l, err := net.Listen("tcp", net.JoinHostPort(r.backend, "8000"))
	if err != nil {
		return fmt.Errorf("cannot start the %s backend (is another demo running?): %w", r.name, err)
	}

	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	mux.HandleFunc("GET /", func(w http.ResponseWriter, req *http.Request) {
		if f.failing.Load() {
			http.Error(w, "this region fails everything but its health check", http.StatusInternalServerError)
			return
		}
		fmt.Fprintf(w, "Hello from %s, to %s\n", r.name, req.RemoteAddr)
	})
	f.server = &http.Server{Handler: f.failingHalf(mux), ReadHeaderTimeout: 5 * time.Second}
	go func(s *http.Server) {
		if err := s.Serve(l); !errors.Is(err, http.ErrServerClosed) {
			fmt.Fprintf(d.out, "the %s backend stopped: %v\n", r.name, err)
		}
	}(f.server)
	return nil
}

// breakBackend closes region i's server and all connections to it.
func (d *demo) breakBackend(i int) {
	f := &d.backends[i]
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.server != nil {
		f.server.Close()
		f.server = nil
	}
}

// serveFaults serves POST /break/REGION, /degrade/REGION, /errors/REGION and /heal/REGION, and the status page,
// until ctx is done.
func (d *demo) serveFaults(ctx context.Context) error {
	l, err := net.Listen("tcp", demoFaultsAddr)
	if err != nil {
		return fmt.Errorf("cannot start the demo's HTTP server for simulating outages (is another demo running?): %w", err)
	}

	mux := http.NewServeMux()
	mux.HandleFunc("GET /status", d.notices.show)
	mux.HandleFunc("POST /status", d.notices.post)
	mux.HandleFunc("POST /{what}/{region}", func(w http.ResponseWriter, req *http.Request) {
		for i, r := range demoRegions {
			if r.name != req.PathValue("region") {
				continue
			}

			switch req.PathValue("what") {
			case "break":
				d.breakBackend(i)
				fmt.Fprintf(w, "%s is broken: %s:8000 refuses connections\n", r.name, r.backend)
			case "degrade":
				if err := d.healBackend(i); err != nil {
					http.Error(w, err.Error(), http.StatusInternalServerError)
					return
				}
				d.backends[i].degraded.Store(true)
				fmt.Fprintf(w, "%s is degraded: http://%s:8000/ fails half of its requests\n", r.name, r.backend)
			case "errors":
				d.backends[i].degraded.Store(false)
				d.backends[i].failing.Store(true)
				if err := d.healBackend(i); err != nil {
					http.Error(w, err.Error(), http.StatusInternalServerError)
					return
				}
				fmt.Fprintf(w, "%s fails its requests: http://%s:8000/ answers 500, while /healthz passes\n", r.name, r.backend)
			case "heal":
				d.backends[i].failing.Store(false)
				d.backends[i].degraded.Store(false)
				if err := d.healBackend(i); err != nil {
					http.Error(w, err.Error(), http.StatusInternalServerError)
					return
				}
				fmt.Fprintf(w, "%s is healed: http://%s:8000/ is serving again\n", r.name, r.backend)
			default:
				http.Error(w, "POST /break/REGION, /degrade/REGION, /errors/REGION or /heal/REGION", http.StatusNotFound)
			}

			return
		}

		var names []string
		for _, r := range demoRegions {
			names = append(names, r.name)
		}
		http.Error(w, "unknown region; choose one of "+strings.Join(names, ", "), http.StatusNotFound)
	})

	s := &http.Server{Handler: mux, ReadHeaderTimeout: 5 * time.Second}
	defer context.AfterFunc(ctx, func() { s.Close() })()
	if err := s.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
