package web

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gin-gonic/gin"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/internal/limits"
	"github.com/meridian-gtm/meridian/web/internal/origin"
	"github.com/meridian-gtm/meridian/web/internal/status"
	"github.com/meridian-gtm/meridian/web/routes"
)

// basePath is the path prefix of every API route.
const basePath = "/api/v1"

// Config holds the dependencies and settings of the API.
type Config struct {
	Node     Node
	Local    Local                // nil disables break-glass access
	Log      *slog.Logger         // gets a line for every login and refusal, so its handler should limit floods
	Registry *prometheus.Registry // receives the API's metrics and is served at /metrics; nil disables that path
	Gatherer prometheus.Gatherer  // if set, /metrics shows this instead of Registry
	Now      func() time.Time     // for rate limits; nil: time.Now
	Proxies  []netip.Prefix       // reverse proxies whose X-Forwarded-For is trusted
	Version  string               // the program's version, recorded in backups
	Memory   int64                // bytes that the process may use; 0: unknown

	// ProviderProxy returns the proxy for a request to the OIDC provider, or nil for none. It may be nil.
	ProviderProxy func(*http.Request) (*url.URL, error)

	LocalToken string // makes its holder an admin, but only on a Unix socket; may be empty

	// CallLoginCodes sends call to [Handler.ServeLoginCodes] on the other nodes. It returns their replies, and the
	// names of those that gave none. It may be nil.
	CallLoginCodes func(ctx context.Context, call LoginCodeCall) (replies []LoginCodeReply, silent []string)

	Leaderless func() time.Duration // returns for how long the node has had no leader, or 0; may be nil
	UnderChart bool                 // the node is a pod of the Helm chart, which has no sudo
	Edge       bool                 // the node is an edge, and refuses reports from access logs and sidecars

	Manual http.Handler // serves /docs and the paths below it; may be nil

	MetricsNeedToken bool             // require a token for /metrics even from this machine
	SigningTime      func() time.Time // the clock that DNS answers are signed by; nil: Now

	// ClockAhead returns how far Now is ahead of the state's clock, or 0 if that is not known. It may be nil.
	ClockAhead func() time.Duration

	Validated *change.ValidationCache // speeds up dry runs if the Raft store shares it; may be nil
	Yield     func(context.Context)   // waits until more urgent work is done; may be nil
	Behind    func() time.Duration    // returns for how long the node has been behind the cluster, or 0; may be nil

	// Fits returns an error if the nodes lack the memory for a change. It keeps dry runs from using that memory, and may
	// be nil.
	Fits func(change.Change) error

	// Splits asks the voters whether regions have lost each other, and returns an alarm for each two that have. It may be nil.
	Splits func(context.Context) []policy.Alarm

	Incidents Incidents      // may be nil
	Tracer    *assess.Tracer // shares the status report's work with the node; may be nil
}

// server implements routes.ServerInterface and the routes of configuration objects.
type server struct {
	cfg             Config
	writes          *limits.Rate // by token
	failures        *limits.Rate // failed authentications, by client address
	refusals        *refusalLog
	logins          *loginState
	sessions        *sessionActivity // last use of each session
	breakGlassReads *limits.Rate     // limits audit entries for reads with the break-glass token
	streams         atomic.Int64
	longPolls       atomic.Int64 // long polls in progress
	answerMaps      answerMapCache
	revoked         revokedTokens
	bypasses        bypassCache
	touching        sync.Map // the IDs of the tokens whose use is being recorded
	endpointNames   endpointCache
	endpointHosts   endpointCache
	largestTTLs     largestTTLCache
	memory          *memoryBudget
	inProgress      requestCounter
	acknowledged    acknowledgedWrites
	reporter        status.Reporter
}

var _ routes.ServerInterface = (*server)(nil)

// Handler serves the API, the UI and the health and metrics endpoints.
type Handler struct {
	http.Handler
	log    *slog.Logger
	server *server
}

// New returns the Handler for a node.
func New(cfg Config) *Handler {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.SigningTime == nil {
		cfg.SigningTime = cfg.Now
	}

	s := newServer(cfg)
	h := withCompression(escapeEndpointSlashes(s.newRouter()))
	return &Handler{origin.WithTrustedProxies(cfg.Proxies, h), cfg.Log, s}
}

func newServer(cfg Config) *server {
	if cfg.Local == nil {
		cfg.Local = noLocal{}
	}

	return &server{
		cfg:             cfg,
		writes:          limits.NewRate(writesPerSecond, writesBurst, cfg.Now),
		failures:        limits.NewRate(failuresPerSecond, failuresBurst, cfg.Now),
		refusals:        newRefusalLog(cfg.Log, cfg.Now, cfg.Local),
		logins:          newLoginState(cfg.Registry, cfg.Now),
		sessions:        &sessionActivity{seen: map[string]int64{}},
		breakGlassReads: limits.NewRate(1./60, 1, cfg.Now),
		memory:          newMemoryBudget(cfg.Memory),
		reporter:        status.Reporter{Shared: cfg.Tracer},
		inProgress:      requestCounter{count: map[string]int{}},
	}
}

// newRouter returns a gin engine with the middleware and all routes.
func (s *server) newRouter() *gin.Engine {
	gin.SetMode(gin.ReleaseMode)
	e := gin.New()
	_ = e.SetTrustedProxies(nil) // cannot fail for nil; origin.WithTrustedProxies handles X-Forwarded-For (S-13)
	e.HandleMethodNotAllowed = true
	e.RedirectTrailingSlash, e.RedirectFixedPath = false, false
	e.UseEscapedPath, e.UnescapePathValues = true, false // gin's unescaping turns a plus sign into a space
	cross := http.NewCrossOriginProtection()
	e.Use(s.instrument(), s.recoverPanic, securityHeaders, func(c *gin.Context) {
		if err := cross.Check(c.Request); err != nil {
			s.writeError(c, apierr.Errorf(forbidden, "cross-site requests are not allowed: %v", err))
		}
	}, extendDeadlines, s.authenticate, s.noteTokenUse, s.limitConcurrency, s.limitWrites, s.checkRequest, s.longPoll, s.markOldReads, s.yieldToVerdicts, s.limitMemory)

	routes.RegisterHandlersWithOptions(e, s, routes.GinServerOptions{
		BaseURL:      basePath,
		ErrorHandler: func(c *gin.Context, err error, _ int) { s.writeError(c, parameterError(err)) },
	})
	s.registerObjectRoutes(e)
	e.GET("/healthz", s.handleHealthz)
	e.GET("/readyz", s.handleReadyz)

	if s.cfg.Registry != nil {
		gatherer := cmp.Or[prometheus.Gatherer](s.cfg.Gatherer, s.cfg.Registry)
		e.GET("/metrics", gin.WrapH(promhttp.HandlerFor(gatherer, promhttp.HandlerOpts{Registry: s.cfg.Registry})))
	}

	for _, method := range []string{http.MethodGet, http.MethodHead} {
		e.Handle(method, "/", s.handleUIPage)
		e.Handle(method, "/assets/*file", s.handleUIAsset)
		if s.cfg.Manual != nil {
			e.Handle(method, "/docs", gin.WrapH(s.cfg.Manual))
			e.Handle(method, "/docs/*page", gin.WrapH(s.cfg.Manual))
		}
	}

	e.NoRoute(func(c *gin.Context) {
		if isPageRequest(c.Request) {
			s.handleUIPage(c)
			return
		}
		s.writeError(c, apierr.Errorf(apierr.NotFound, "there is nothing at %s; see %s/docs for the API reference", c.Request.URL.Path, basePath).WithCode(message.NoRoute))
	})

	e.NoMethod(func(c *gin.Context) {
		s.writeError(c, apierr.Errorf(methodNotAllowed, "%s does not support %s; use %s", c.Request.URL.Path, c.Request.Method, c.Writer.Header().Get("Allow")))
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
		ConnContext:       origin.WithConnOwner,
	}

	srv.RegisterOnShutdown(cancel)
	return srv
}

// ConnLimit returns the number of connections that the API may hold: at most a quarter of the file descriptor limit, so
// that DNS, probes, Raft and files keep the rest.
func ConnLimit() int { return limits.MaxConns() }

// LimitConns makes a server hold at most limit TCP connections. At the limit, a new connection displaces one that has
// not authenticated, or else an idle one; failing that, it is closed. Unix sockets are exempt, so that break-glass
// access always works.
func LimitConns(srv *http.Server, limit int, registry prometheus.Registerer) {
	limits.Conns(srv, limit, registry)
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
