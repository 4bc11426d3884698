package agent

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/meridian-gtm/meridian/web"
)

// serveStatusPages serves an agent's /healthz, /readyz and /metrics until ctx is done.
func serveStatusPages(ctx context.Context, l net.Listener, registry *prometheus.Registry, ready func() bool) error {
	pages := http.NewServeMux()
	pages.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	pages.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		if !ready() {
			http.Error(w, "no probe assignment received yet", http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "ready")
	})

	pages.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{Registry: registry}))
	server := &http.Server{Handler: pages, ReadHeaderTimeout: 5 * time.Second, IdleTimeout: time.Minute, MaxHeaderBytes: 16 << 10}
	web.LimitConns(server, web.ConnLimit(), registry)
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()

	if err := server.Serve(l); err != nil && ctx.Err() == nil {
		return fmt.Errorf("cannot serve the status pages (/healthz, /readyz and /metrics): %w", err)
	}
	return nil
}
