package web

import (
	"net/http"
	"runtime/debug"
	"strconv"
	"strings"
	"time"

	"github.com/gin-gonic/gin"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// escapeEndpointSlashes escapes the slashes of the endpoint ID in /health/{endpoint} and the routes below it, so that
// clients need not.
func escapeEndpointSlashes(next http.Handler) http.Handler {
	const prefix = basePath + "/health/"
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if id, ok := strings.CutPrefix(r.URL.EscapedPath(), prefix); ok && strings.Contains(id, "/") {
			u := new(*r.URL)
			id, end := id, ""
			for _, act := range []string{"/probe", "/resume"} {
				if before, ok := strings.CutSuffix(id, act); ok && r.Method == http.MethodPost { // otherwise it is an endpoint of that name
					id, end = before, act
				}
			}

			if before, ok := strings.CutSuffix(id, "/history"); ok && r.Method == http.MethodGet {
				if name := policy.EndpointPath(strings.ReplaceAll(before, "%2F", "/")); strings.Contains(name, "/") { // likewise
					id, end = before, "/history"
				}
			}

			u.RawPath = prefix + strings.ReplaceAll(id, "/", "%2F") + end
			r2 := *r
			r2.URL = u
			r = &r2
		}
		next.ServeHTTP(w, r)
	})
}

// recoverPanic is middleware that logs a panic and responds with 500, or aborts a response that has begun.
func (s *server) recoverPanic(c *gin.Context) {
	defer func() {
		v := recover()
		if v == nil {
			return
		}
		if v == http.ErrAbortHandler {
			panic(v)
		}

		s.cfg.Log.Error("a request panicked", "method", c.Request.Method, "path", c.Request.URL.Path, "panic", v, "stack", string(debug.Stack()))
		if c.Writer.Written() {
			panic(http.ErrAbortHandler)
		}
		s.writeError(c, apierr.Errorf(internal, "internal error; see the node's log for details"))
	}()
	c.Next()
}

// instrument returns middleware that counts requests and logs them at debug level. It labels the metric with the
// route's pattern, never with text from the client.
func (s *server) instrument() gin.HandlerFunc {
	count := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "meridian_api_requests_total", Help: "API requests answered, by route, method and status.",
	}, []string{"route", "method", "status"})
	if s.cfg.Registry != nil {
		s.cfg.Registry.MustRegister(count)
	}

	return func(c *gin.Context) {
		start := time.Now()
		c.Next()
		route, method := c.FullPath(), c.Request.Method
		if route == "" {
			route, method = "none", "any"
		}
		count.WithLabelValues(route, method, strconv.Itoa(c.Writer.Status())).Inc()
		s.cfg.Log.Debug("request", "method", c.Request.Method, "path", c.Request.URL.Path, "status", c.Writer.Status(),
			"took", time.Since(start), "actor", c.GetString(actorKey), "peer", c.Request.RemoteAddr)
	}
}

// securityHeaders is middleware that sets the security headers of every response (S-15).
func securityHeaders(c *gin.Context) {
	h := c.Writer.Header()
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	h.Set("Cache-Control", "no-store")
}

// extendDeadlines is middleware that allows more time to upload or download a zone or a backup. Other routes keep the
// server's timeouts.
func extendDeadlines(c *gin.Context) {
	if operationOf(c).bulk {
		rc := http.NewResponseController(c.Writer)
		_ = rc.SetReadDeadline(time.Now().Add(5 * time.Minute)) // not every ResponseWriter has deadlines, but the server's does
		_ = rc.SetWriteDeadline(time.Now().Add(10 * time.Minute))
	}
}
