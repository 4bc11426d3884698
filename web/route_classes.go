package web

import (
	"net/http"
	"sync/atomic"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
)

// A routeClass is a group of routes that share a queue for memory. A request waits only for others of its class.
type routeClass struct {
	what       string // the requests, for messages
	part       int64  // the queue's size is the node's memory divided by this; 0 if there is no queue
	objectCost int64  // the bytes that a request needs for each object and endpoint of the configuration
	atOnce     int64  // the most requests of one caller that run at once, however small the configuration is
	urgent     bool   // its large bodies wait only for other urgent ones, and its bursts do not yield to new controls
}

// The classes of routes. A request keeps its share while it waits for Raft or for other nodes, so the classes whose
// requests mostly wait have low costs. The sizes add up to all of the memory, so they bound it only because the costs are
// generous and requests reach their peaks at different times. TestBenchBurst shows the memory that results.
var (
	readClass    = &routeClass{what: "large reads", part: 8, objectCost: 1280, atOnce: 12}
	previewClass = &routeClass{what: "previews", part: 16, objectCost: 2 << 10, atOnce: 8}
	planClass    = &routeClass{what: "costly requests, such as dry runs or restores", part: 8, objectCost: 3 << 10, atOnce: 2}
	writeClass   = &routeClass{what: "writes", part: 8, objectCost: 256, atOnce: 64}
	clusterClass = &routeClass{what: "requests that ask the cluster", part: 16, objectCost: 256, atOnce: 32}
	slowClass    = &routeClass{what: "slow requests, such as probes or downloads", part: 32, atOnce: 48}
	keyClass     = &routeClass{what: "requests that derive a key from a passphrase", part: 32, atOnce: 1}
	publicClass  = &routeClass{what: "requests for the documentation", part: 32, atOnce: 24}

	drainClass   = &routeClass{what: "new controls", part: 16, objectCost: 512, atOnce: 32, urgent: true}
	drillClass   = &routeClass{what: "new drills", part: 32, objectCost: 2 << 10, atOnce: 8, urgent: true}
	assessClass  = &routeClass{what: "assessments of controls", part: 16, objectCost: 512, atOnce: 32, urgent: true}
	statusClass  = &routeClass{what: "requests for the status of controls", part: 16, objectCost: 768, atOnce: 32, urgent: true}
	controlClass = &routeClass{what: "changes of controls", part: 32, atOnce: 128, urgent: true}
	feedClass    = &routeClass{what: "registrations and feeds", part: 16, atOnce: 512, urgent: true}
	pollClass    = &routeClass{what: "polls by servers", part: 32, objectCost: 128, atOnce: 16, urgent: true}
	scopeClass   = &routeClass{what: "checks of scopes", part: 32, objectCost: 256, atOnce: 8, urgent: true}
	leaveClass   = &routeClass{what: "drains by sidecars", part: 32, objectCost: 512, atOnce: 32, urgent: true}
	metricsClass = &routeClass{what: "requests for metrics", part: 32, objectCost: 512, atOnce: 8, urgent: true}
)

var smallClass = &routeClass{what: "small requests", urgent: true}

// declaredRoutes lists the routes that do not have the default class of classOf. A handler can also move its request to
// another class.
var declaredRoutes = map[*routeClass][]string{
	// These are small, and have no queue. They need little memory, or limit it themselves, as logins and profiles do.
	smallClass: {
		"GET /healthz", "GET /readyz", "GET /events", "GET /debug",
		"GET /", "HEAD /", "GET /assets/*file", "HEAD /assets/*file",
		"GET /session", "POST /session", "DELETE /session", "POST /session/token", "PUT /session/password",
		"GET /auth/methods", "GET /auth/oidc/login", "GET /auth/oidc/callback",
		"POST /auth/cli", "POST /auth/cli/inspect", "POST /auth/cli/approve", "POST /auth/cli/collect",
	},

	readClass: {"POST /suggestions/service", "POST /suggestions/edit", "POST /suggestions/zone", "POST /backup"},
	previewClass: {
		"GET /drafts/:id", "GET /outage-preflight", "GET /drill-plans/:name/preflight", "GET /drill-plans/:name/failover",
		"GET /revisions/:revision", "GET /revisions/:revision/config",
	},
	planClass: {
		"POST /changes/plan", "POST /changes/probe", "GET /capacity", "POST /capacity", "POST /explain", "POST /suggestions/nameservers",
		"GET /zones/:zone/signed", "GET /cluster/upgrade", "POST /restore", "POST /revisions/:revision/rollback",
	},
	clusterClass: {
		"GET /cluster", "GET /status", "GET /stats", "GET /queries", "GET /transfers", "GET /notifications", "GET /notifications/deliveries",
		"GET /health/:endpoint", "GET /health/:endpoint/history", "GET /incidents", "GET /incidents/:id", "GET /services/:name/availability",
	},
	slowClass: {"GET /zones/:zone", "GET /zones/:zone/delegation", "POST /health/:endpoint/probe", "POST /notifications/:name/test"},
	keyClass:  {"POST /zones/:zone/dnssec/export"},

	drainClass: {"POST /controls"},
	drillClass: {"POST /drills"},
	statusClass: {
		"GET /controls", "GET /controls/:id", "GET /controls/:id/verdict", "GET /ended-drains", "GET /residual", "GET /switches",
		"GET /drills/:id", "GET /targets",
	},
	controlClass: {
		"DELETE /controls/:id", "POST /health/:endpoint/resume", "PUT /switches/:name", "DELETE /switches/:name",
		"POST /drills/:id/abort", "POST /drills/:id/approve", "POST /cluster/step-down", "DELETE /cluster/members/:node",
		"POST /cluster/confirm-stopped",
		"POST /drills/:id/retry", "POST /drills/:id/skip",
	},
	feedClass: {
		"GET /pools/:name/endpoints/:endpoint", "PUT /pools/:name/endpoints/:endpoint", "DELETE /pools/:name/endpoints/:endpoint",
		"PUT /observations", "POST /beacons", "PUT /load", "PUT /latency",
		"PUT /signals/:name", "DELETE /signals/:name",
		"POST /sidecar/register", "POST /sidecar/remove",
	},
	leaveClass:   {"POST /sidecar/drain", "POST /sidecar/reboot", "POST /sidecar/return"},
	pollClass:    {checkInRoute, "GET /sidecar/sites", "GET /drained", "GET /probe-traits", "GET /load", "GET /latency", "GET /signals/:name"}, // a feed's command reads before it writes
	metricsClass: {"GET /metrics"},
}

// routeClasses is the inverse of declaredRoutes.
var routeClasses = func() map[string]*routeClass {
	classes := map[string]*routeClass{}
	for class, routes := range declaredRoutes {
		for _, route := range routes {
			classes[route] = class
		}
	}
	return classes
}()

// classOf returns the class of a request. Unless its route is declared, it is charged for the whole configuration.
func classOf(c *gin.Context) *routeClass {
	if callerOf(c).breakGlass && c.Request.Method != http.MethodGet { // ordinary drains may be waiting for a leader
		return smallClass
	}
	if class, ok := routeClasses[routeOf(c)]; ok {
		return class
	}

	switch {
	case c.FullPath() == "": // a page of the UI, or an error
		return smallClass
	case c.GetString(actorKey) == "":
		return publicClass
	case c.Request.Method == http.MethodGet:
		return readClass
	}
	return writeClass
}

// An objectCounter remembers the number of endpoints in one version of the pools.
type objectCounter struct{ last atomic.Pointer[endpointCount] }

type endpointCount struct {
	sum       uint64 // of the pools
	endpoints int
}

// count returns the number of objects and endpoints in a state.
func (o *objectCounter) count(state *policy.State) int64 {
	last := o.last.Load()
	if last == nil || last.sum != state.Pools.Sum() {
		last = &endpointCount{sum: state.Pools.Sum()}
		for _, pool := range state.Pools.Refs {
			last.endpoints += len(pool.Spec.Endpoints)
		}
		o.last.Store(last)
	}
	return int64(state.IDs.Len() + last.endpoints)
}
