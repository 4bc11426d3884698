package web

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/gin-gonic/gin"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/budget"
	"github.com/meridian-gtm/meridian/policy/message"
	"github.com/meridian-gtm/meridian/web/routes"
)

// basePath is the path prefix of every API route.
const basePath = "/api/v1"

// Config holds the dependencies and settings of the API.
type Config struct {
	Node     Node
	Local    Local // nil disables break-glass access
	Log      *slog.Logger
	Registry *prometheus.Registry // receives the API's metrics and is served at /metrics; nil disables that path
	Gatherer prometheus.Gatherer  // if set, /metrics shows this instead of Registry
	Now      func() time.Time     // for rate limits; nil: time.Now
	Proxies  []netip.Prefix       // reverse proxies whose X-Forwarded-For is trusted
	Version  string               // the program's version, recorded in backups
	Memory   int64                // bytes that the process may use; 0: unknown

	MetricsNeedToken bool             // require a token for /metrics even from this machine
	SigningTime      func() time.Time // the clock that DNS answers are signed by; nil: Now
}

// server implements routes.ServerInterface and the routes of configuration objects.
type server struct {
	cfg             Config
	writes          *rateLimiter // by token
	failures        *rateLimiter // failed authentications, by client address
	refusals        *refusalLog
	logins          *loginState
	sessions        *sessionActivity // last use of each session
	breakGlassReads *rateLimiter     // limits audit entries for reads with the break-glass token
	streams         atomic.Int64
	longPolls       atomic.Int64 // long polls in progress
	answerMaps      answerMapCache
	revoked         revokedTokens
	largestTTLs     largestTTLCache
	planSlots       chan struct{} // semaphore for dry runs, each of which uses memory in proportion to its document
	memory          *budget.Pool
	inProgress      requestCounter
}

var _ routes.ServerInterface = (*server)(nil)

// Handler serves the API, the UI and the health and metrics endpoints.
type Handler struct {
	http.Handler
	log *slog.Logger
}

// New returns the Handler for a node.
func New(cfg Config) *Handler {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.SigningTime == nil {
		cfg.SigningTime = cfg.Now
	}
	return &Handler{withTrustedProxies(cfg.Proxies, withCompression(escapeEndpointSlashes(newServer(cfg).newRouter()))), cfg.Log}
}

func newServer(cfg Config) *server {
	if cfg.Local == nil {
		cfg.Local = noLocal{}
	}
	return &server{
		cfg:      cfg,
		writes:   newRateLimiter(writesPerSecond, writesBurst, cfg.Now),
		failures: newRateLimiter(failuresPerSecond, failuresBurst, cfg.Now),
		refusals: newRefusalLog(cfg.Log, cfg.Now, cfg.Local),
		logins:   newLoginState(cfg.Registry, cfg.Now), sessions: &sessionActivity{seen: map[string]int64{}},
		breakGlassReads: newRateLimiter(1./60, 1, cfg.Now),
		planSlots:       make(chan struct{}, maxPlans),
		memory:          budget.New(cfg.Memory),
		inProgress:      requestCounter{count: map[string]int{}},
	}
}

// newRouter returns a gin engine with the middleware and all routes.
func (s *server) newRouter() *gin.Engine {
	gin.SetMode(gin.ReleaseMode)
	e := gin.New()
	_ = e.SetTrustedProxies(nil) // cannot fail for nil; withTrustedProxies handles X-Forwarded-For (S-13)
	e.HandleMethodNotAllowed = true
	e.RedirectTrailingSlash, e.RedirectFixedPath = false, false
	e.UseEscapedPath, e.UnescapePathValues = true, false // gin's unescaping turns a plus sign into a space
	cross := http.NewCrossOriginProtection()
	e.Use(s.instrument(), s.recoverPanic, securityHeaders, func(c *gin.Context) {
		if err := cross.Check(c.Request); err != nil {
			s.writeError(c, policy.Errorf(forbidden, "cross-site requests are not allowed: %v", err))
		}
	}, extendDeadlines, s.authenticate, s.limitConcurrency, s.limitWrites, s.checkRequest, s.longPoll, s.limitMemory)
	routes.RegisterHandlersWithOptions(e, s, routes.GinServerOptions{
		BaseURL:      basePath,
		ErrorHandler: func(c *gin.Context, err error, _ int) { s.writeError(c, parameterError(err)) },
	})
	s.registerObjectRoutes(e)
	e.GET("/healthz", s.handleHealthz)
	e.GET("/readyz", s.handleReadyz)
	if s.cfg.Registry != nil {
		resp := cmp.Or[prometheus.Gatherer](s.cfg.Gatherer, s.cfg.Registry)
		e.GET("/metrics", gin.WrapH(promhttp.HandlerFor(resp, promhttp.HandlerOpts{Registry: s.cfg.Registry})))
	}
	for _, method := range []string{http.MethodGet, http.MethodHead} {
		e.Handle(method, "/", s.handleUIPage)
		e.Handle(method, "/assets/*file", s.handleUIAsset)
	}
	e.NoRoute(func(c *gin.Context) {
		if isPageRequest(c.Request) {
			s.handleUIPage(c)
			return
		}
		s.writeError(c, policy.Errorf(policy.NotFound, "there is nothing at %s; see %s/docs for the API reference", c.Request.URL.Path, basePath).WithCode(message.NoRoute))
	})
	e.NoMethod(func(c *gin.Context) {
		s.writeError(c, policy.Errorf(methodNotAllowed, "%s does not support %s; use %s", c.Request.URL.Path, c.Request.Method, c.Writer.Header().Get("Allow")))
	})
	return e
}

// routeOf returns a request's method and route pattern without basePath, such as "GET /zones/:zone".
func routeOf(c *gin.Context) string {
	return c.Request.Method + " " + strings.TrimPrefix(c.FullPath(), basePath)
}

// NewServer returns an http.Server for h with the timeouts and limits of S-23. Its Shutdown ends event streams and lets
// writes in progress finish. The caller sets TLSConfig, if any, and calls Serve.
func NewServer(h *Handler) *http.Server {
	ctx, cancel := context.WithCancel(context.Background())
	srv := &http.Server{
		Handler:           h,
		ReadHeaderTimeout: 5 * time.Second,
		ReadTimeout:       30 * time.Second, // extendDeadlines allows more for large bodies
		WriteTimeout:      60 * time.Second,
		IdleTimeout:       2 * time.Minute,
		MaxHeaderBytes:    16 << 10,
		HTTP2:             &http.HTTP2Config{MaxConcurrentStreams: 100},
		ErrorLog:          slog.NewLogLogger(h.log.Handler(), slog.LevelDebug),
		BaseContext:       func(net.Listener) context.Context { return ctx },
		ConnContext:       withConnOwner,
	}
	srv.RegisterOnShutdown(cancel)
	return srv
}

// escapeEndpointSlashes escapes the slashes of the endpoint ID in /health/{endpoint} and the routes below it, so that
// clients need not.
func escapeEndpointSlashes(next http.Handler) http.Handler {
	const prefix = basePath + "/health/"
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if id, ok := strings.CutPrefix(r.URL.EscapedPath(), prefix); ok && strings.Contains(id, "/") {
			u := new(url.URL)
			*u = *r.URL
			id, end := id, ""
			for _, act := range []string{"/probe", "/resume"} {
				if before, ok := strings.CutSuffix(id, act); ok && r.Method == http.MethodPost { // otherwise it is an endpoint of that name
					id, end = before, act
				}
			}
			if before, ok := strings.CutSuffix(id, "/history"); ok && r.Method == http.MethodGet {
				if name := strings.TrimPrefix(strings.ReplaceAll(before, "%2F", "/"), "endpoint/"); strings.Contains(name, "/") { // likewise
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
		s.writeError(c, policy.Errorf(internal, "internal error; see the node's log for details"))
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
	switch c.FullPath() {
	case basePath + "/zones/:zone", basePath + "/zones/:zone/signed", basePath + "/backup", basePath + "/restore":
		rc := http.NewResponseController(c.Writer)
		_ = rc.SetReadDeadline(time.Now().Add(5 * time.Minute)) // not every ResponseWriter has deadlines, but the server's does
		_ = rc.SetWriteDeadline(time.Now().Add(10 * time.Minute))
	}
}

// checkRequest is middleware that unescapes path values, and rejects unknown or repeated query parameters.
func (s *server) checkRequest(c *gin.Context) {
	for i := range c.Params {
		v, err := url.PathUnescape(c.Params[i].Value)
		if err != nil {
			s.writeError(c, policy.Errorf(badRequest, "invalid path: %v", err))
			return
		}
		c.Params[i].Value = v
	}
	if c.FullPath() == "" || !strings.HasPrefix(c.FullPath(), basePath) {
		return
	}
	query, err := url.ParseQuery(c.Request.URL.RawQuery)
	if err != nil {
		s.writeError(c, policy.Errorf(badRequest, "invalid query string: %v", err))
		return
	}
	allowed := allowedParameters(routeOf(c))
	for name, values := range query {
		switch {
		case c.FullPath() == basePath+"/auth/oidc/callback" && !slices.Contains(allowed, name): // providers add their own
		case !slices.Contains(allowed, name):
			s.writeError(c, policy.Errorf(badRequest, "unknown parameter %q%s", name, parameterHint(allowed)))
			return
		case len(values) > 1 && name != "assume":
			s.writeError(c, policy.Errorf(badRequest, "parameter %q appears %d times; send it once", name, len(values)))
			return
		}
	}
}

// allowedParameters returns the query parameters that a route accepts.
func allowedParameters(route string) []string {
	allowed := queryParameters[route]
	if pollFingerprints[route] != nil {
		allowed = append(slices.Clip(allowed), "wait", "index")
	}
	if method, path, _ := strings.Cut(route, " "); method != http.MethodGet && isObjectPath(path) {
		allowed = append(slices.Clip(allowed), "force")
	}
	return allowed
}

// queryParameters lists the query parameters of each route that has any. A test compares it with openapi.yaml. Unknown
// parameters are rejected, because a misspelled dryRun would otherwise cause a write.
var queryParameters = map[string][]string{
	"PUT /config":    {"dryRun", "merge", "force"},
	"POST /controls": {"dryRun"},
	"GET /explain":   {"name", "type", "client", "assume"},
	"POST /explain":  {"name", "type", "client", "assume"},

	"GET /answers":                  {"service", "type", "assume", "draft"},
	"GET /health":                   {"state", "pool", "region", "monitor", "q", "after", "limit"},
	"GET /certificates":             {"limit"},
	"GET /health/:endpoint/history": {"from", "to", "step"},

	"GET /zones/:zone/delegation": {"resolver"},
	"GET /transfers":              {"zone", "limit", "after"},

	"POST /secondary-zones/:name/refresh": {"full"},
	"POST /secondary-zones/:name/approve": {"serial", "keep"},

	"GET /queries": {"limit", "wait"},

	"GET /geo/cities": {"q", "near", "limit"},
	"GET /geo/lookup": {"address"},
	"GET /residual":   {"control", "target", "since"},

	"DELETE /zones/:zone/dnssec": {"moved"},

	"DELETE /controls/:id": {"over"},

	"GET /auth/oidc/callback": {"code", "state", "error"},

	"GET /zones/:zone/rrsets": {"name", "type", "after", "limit"},
	"GET /latency":            {"subject", "after", "limit"},

	"GET /revisions":                     {"before", "limit"},
	"GET /revisions/:revision":           {"from"},
	"POST /revisions/:revision/rollback": {"dryRun", "force"},
	"POST /revisions/:revision/undo":     {"dryRun", "force"},
	"POST /backup":                       {"history"},
	"POST /restore":                      {"dryRun", "access", "controls", "force"},
	"GET /audit":                         {"actor", "object", "kind", "request", "since", "until", "refused", "before", "limit"},
}

// parameterHint returns the end of an error message that lists a route's parameters.
func parameterHint(allowed []string) string {
	if len(allowed) == 0 {
		return "; this route takes no parameters"
	}
	return "; this route takes " + strings.Join(allowed, ", ")
}

// handleHealthz responds with 200 whenever the process is serving HTTP.
func (s *server) handleHealthz(c *gin.Context) {
	c.Data(http.StatusOK, "text/plain; charset=utf-8", []byte("ok\n"))
}

// handleReadyz responds with 200 if the node is ready to answer DNS queries, and otherwise with 503.
func (s *server) handleReadyz(c *gin.Context) {
	if err := s.cfg.Node.Ready(); err != nil {
		c.Header("Retry-After", "1")
		c.Data(http.StatusServiceUnavailable, "text/plain; charset=utf-8", []byte("not ready: "+err.Error()+"\n"))
		return
	}
	c.Data(http.StatusOK, "text/plain; charset=utf-8", []byte("ready\n"))
}
