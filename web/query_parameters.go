package web

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// checkRequest is middleware that unescapes path values, and rejects unknown or repeated query parameters.
func (s *server) checkRequest(c *gin.Context) {
	for i := range c.Params {
		v, err := url.PathUnescape(c.Params[i].Value)
		if err != nil {
			s.writeError(c, apierr.Errorf(badRequest, "invalid path: %v", err))
			return
		}
		c.Params[i].Value = v
	}

	if c.FullPath() == "" || !strings.HasPrefix(c.FullPath(), basePath) {
		return
	}

	query, err := url.ParseQuery(c.Request.URL.RawQuery)
	if err != nil {
		s.writeError(c, apierr.Errorf(badRequest, "invalid query string: %v", err))
		return
	}

	allowed := allowedParameters(routeOf(c))
	for name, values := range query {
		switch {
		case c.FullPath() == basePath+"/auth/oidc/callback" && !slices.Contains(allowed, name): // providers add their own
		case !slices.Contains(allowed, name):
			s.writeError(c, apierr.Errorf(badRequest, "unknown parameter %q%s", name, parameterHint(allowed)))
			return
		case len(values) > 1 && name != "assume" && name != "lose" && name != "outage":
			s.writeError(c, apierr.Errorf(badRequest, "parameter %q appears %d times; send it once", name, len(values)))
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
	"PUT /config":    {"dryRun", "merge", "force", "replaceRecords", "keepRecords"},
	"POST /controls": {"dryRun"},
	"GET /explain":   {"name", "type", "client", "source", "assume"},
	"POST /explain":  {"name", "type", "client", "source", "assume"},

	"GET /sidecar/sites": {"server"},
	"GET /events":        {"changes"},

	"GET /drill-plans/:name/failover": {"run"},

	"POST /cluster/step-down": {"to", "from"},

	"PUT /pools/:name":       {"replaceRecords"},
	"PUT /templates/:name":   {"replaceRecords"},
	"PUT /services/:name":    {"replaceRecords", "keepRecords"},
	"DELETE /services/:name": {"keepRecords"},

	"PUT /pools/:name/endpoints/:endpoint": {"replaceRecords"},

	"GET /capacity":                 {"lose", "at", "assume", "draft"},
	"POST /capacity":                {"lose", "at", "assume"},
	"GET /answers":                  {"service", "type", "inside", "assume", "draft"},
	"GET /health":                   {"state", "pool", "region", "monitor", "q", "after", "limit"},
	"GET /servers":                  {"service", "address", "brief", "merged"},
	"GET /certificates":             {"limit"},
	"GET /status":                   {"byService"},
	"GET /health/:endpoint/history": {"from", "to", "step"},

	"GET /zones/:zone/delegation": {"resolver"},
	"GET /transfers":              {"zone", "limit", "after"},

	"POST /secondary-zones/:name/refresh": {"full"},
	"POST /secondary-zones/:name/approve": {"serial", "keep"},

	"GET /incidents":                   {"service", "country", "since", "until", "limit"},
	"GET /services/:name/availability": {"over", "month"},

	"GET /drills":                   {"open", "real", "plan", "latest", "brief", "limit"},
	"GET /reports":                  {"kind", "plan", "measured", "latest", "from", "brief", "limit"},
	"GET /drafts":                   {"open", "limit"},
	"GET /windows":                  {"open", "limit"},
	"GET /audit/node":               {"limit"},
	"GET /notifications/deliveries": {"limit"},

	"POST /drills/:id/retry": {"step", "force"},
	"POST /drills/:id/skip":  {"step"},

	"GET /drills/:id":       {"until"},
	"GET /outage-preflight": {"outage", "rto"},
	"GET /docs":             {"q", "operation", "schema"},

	"GET /debug":   {"seconds"},
	"GET /queries": {"limit", "wait"},

	"GET /geo/cities": {"q", "near", "limit"},
	"GET /geo/lookup": {"address"},
	"GET /drained":    {"endpoint"},
	"GET /residual":   {"control", "target", "since"},

	"DELETE /zones/:zone/dnssec": {"moved"},

	"DELETE /controls/:id": {"over"},

	"GET /controls/:id/verdict": {"below", "floor"},
	"GET /probe-traits":         {"service", "endpoint"},
	"DELETE /sources":           {"id"},
	"DELETE /load/peaks":        {"target", "above"},

	"GET /auth/oidc/callback": {"code", "state", "error", "error_description"},
	"GET /access/holdings":    {"actor"},

	"GET /zones/:zone/rrsets": {"name", "type", "after", "limit"},
	"GET /latency":            {"subject", "after", "limit"},

	"GET /revisions":                     {"before", "limit"},
	"GET /revisions/:revision":           {"from"},
	"POST /revisions/:revision/rollback": {"dryRun", "force"},
	"POST /revisions/:revision/undo":     {"dryRun", "force"},
	"DELETE /cluster/members/:node":      {"dryRun", "evict", "force"},
	"POST /backup":                       {"history"},
	"POST /restore":                      {"dryRun", "access", "skipAccess", "controls", "force"},
	"GET /audit":                         {"actor", "object", "kind", "request", "since", "until", "refused", "before", "limit"},
}

// parameterHint returns the end of an error message that lists a route's parameters.
func parameterHint(allowed []string) string {
	if len(allowed) == 0 {
		return "; this route takes no parameters"
	}
	return "; this route takes " + strings.Join(allowed, ", ")
}
