package web

import (
	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
)

//go:generate go run ./gen -operations openapi.yaml operations.gen.go

// An operation holds what the middleware needs to know about a route. Each comment begins with the field's source in
// openapi.yaml. Nobody may use the zero operation (S-12).
type operation struct {
	public     bool   // security: []; it needs no token, and has no role
	role       string // x-role: the lowest role that may use it
	dryRunRole string // x-dry-run-role: replaces role if the parameter dryRun is true
	breakGlass bool   // x-break-glass: the break-glass token may make this write

	// x-scoped: a caller with scopes may attempt it, although viewers may not. A write must either propose a change, whose
	// scopes package change checks when it applies it, or call requireScope.
	scoped bool

	parameters    []string // parameters: those in the query
	repeatable    []string // parameters: those in the query that are arrays
	anyParameters bool     // x-any-parameters: others are ignored, not rejected

	class *routeClass                // x-class: NAME for NAMEClass in route_classes.go; if nil, classOf decides
	poll  func(*policy.State) uint64 // x-poll: NAME for NAMEFingerprint in long_poll.go; nil without long polling

	wide  bool // x-wide: it visits every service or endpoint, and an open UI reads it again after each verdict
	bulk  bool // x-bulk: it may take minutes to upload or download a zone or a backup
	fleet bool // x-fleet: all sidecars send it with one token, and it stays out of the log, so their rate is not limited
}

// outsideAPI describes the paths that are not under basePath, and so not in openapi.yaml.
var outsideAPI = map[string]operation{
	"/healthz":      {public: true, class: smallClass},
	"/readyz":       {public: true, class: smallClass},
	"/metrics":      {role: policy.RoleViewer, class: metricsClass},
	"/":             {public: true, class: smallClass}, // the UI, which prompts for credentials itself
	"/assets/*file": {public: true, class: smallClass},
	"/docs":         {public: true}, // the manual
	"/docs/*page":   {public: true},
}

// operationOf returns the operation of a request, or the zero operation if it has none.
func operationOf(c *gin.Context) operation {
	if op, ok := outsideAPI[c.FullPath()]; ok {
		return op
	}
	return operations[routeOf(c)]
}
