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

// smallClass has no queue. Its requests need little memory, or limit it themselves, as logins and profiles do.
var smallClass = &routeClass{what: "small requests", urgent: true}

// classOf returns the class of a request. Unless its operation names one, it is charged for the whole configuration. A
// handler can also move its request to another class.
func classOf(c *gin.Context) *routeClass {
	if callerOf(c).breakGlass && c.Request.Method != http.MethodGet { // ordinary drains may be waiting for a leader
		return smallClass
	}
	if class := operationOf(c).class; class != nil {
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
