package web

import "github.com/gin-gonic/gin"

// wideReads lists the routes that visit every service or endpoint, and that an open UI reads again after each verdict.
var wideReads = map[string]bool{"GET /health": true, "GET /pool-health": true, "GET /servers": true, "GET /answers": true, "GET /safety": true}

// yieldToVerdicts is middleware that lets a mass failover go before the routes in wideReads, and before the status of
// every service.
func (s *server) yieldToVerdicts(c *gin.Context) {
	route := routeOf(c)
	if wideReads[route] || (route == "GET /status" && c.Query("byService") == "true") {
		s.yield(c)
	}
}

// yield waits, for a few seconds at most, while the node has more urgent work.
func (s *server) yield(c *gin.Context) {
	if s.cfg.Yield != nil {
		s.cfg.Yield(c.Request.Context())
	}
}
