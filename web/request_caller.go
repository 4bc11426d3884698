package web

import (
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// callerKey is the gin context key of the request's caller.
const callerKey = "caller"

// A caller is the authenticated identity behind a request, with its permissions.
type caller struct {
	actor      string        // the ID used in the state and the audit log
	person     policy.Person // behind an OIDC login
	name       string        // the name used in messages, such as "token ci"
	from       string        // for root on a node: the node and the claimed user, in place of an address
	role       string
	session    string        // session ID, or empty for an API token
	cli        bool          // the session is from meridian login
	breakGlass bool          // uses the break-glass token: may read everything, and drain on this node only
	scopes     policy.Scopes // objects that may be changed; empty for no limit
}

// store saves the caller in the request's context.
func (who caller) store(c *gin.Context) {
	c.Set(callerKey, who)
	c.Set(actorKey, who.actor)
}

// roleAdvice returns advice on how this kind of caller can obtain role.
func (who caller) roleAdvice(role string) string {
	if name, ok := strings.CutPrefix(who.actor, "user/"); ok {
		return "ask an admin to run: meridian user set " + name + " --role " + role
	}
	if strings.HasPrefix(who.actor, "oidc/") {
		return "ask an admin to grant it to your group or email address with meridian oidc set"
	}
	if who.breakGlass {
		return "log in or use an API token; break-glass can only read, and drain on this node"
	}
	return "ask an admin to run: meridian token create NAME --role " + role
}

// callerOf returns the request's caller, or the zero caller if the request is anonymous.
func callerOf(c *gin.Context) caller {
	who, _ := c.Get(callerKey)
	known, _ := who.(caller)
	return known
}

// scopedRoutes lists the writes that a caller with scopes may attempt. Each one either proposes a change, whose scopes
// package change checks when it applies it, or calls requireScope.
var scopedRoutes = map[string]bool{
	"POST /revisions/:revision/undo": true, "PUT /config": true, "POST /changes": true, "POST /changes/probe": true, "PUT /zones/:zone": true, "DELETE /zones/:zone": true,
	"PUT /zones/:zone/rrsets/:name/:type": true, "DELETE /zones/:zone/rrsets/:name/:type": true,
	"PUT /regions/:name": true, "DELETE /regions/:name": true, "PUT /pools/:name": true, "DELETE /pools/:name": true,
	"PUT /pools/:name/endpoints/:endpoint": true, "DELETE /pools/:name/endpoints/:endpoint": true,
	"PUT /services/:name": true, "DELETE /services/:name": true, "PUT /monitors/:name": true, "DELETE /monitors/:name": true,
	"PUT /zones/:zone/dnssec": true, "DELETE /zones/:zone/dnssec": true, "POST /zones/:zone/dnssec/rollovers": true,
	"POST /controls": true, "DELETE /controls/:id": true, "POST /health/:endpoint/resume": true, "POST /health/:endpoint/probe": true,
	"PUT /latency": true, "PUT /load": true, "PUT /signals/:name": true, "DELETE /signals/:name": true, "POST /beacons": true,
	"PUT /observations": true, "DELETE /sources": true, "DELETE /load/peaks": true,
}

// requireScope reports whether all objects are within the caller's scopes, and responds with 403 if not. It is for
// requests that propose no change, since applying a change checks the scopes anyway.
func (s *server) requireScope(c *gin.Context, objects ...string) bool {
	who, state := callerOf(c), s.cfg.Node.State()
	for _, o := range objects {
		if !who.scopes.Allow(state, o) {
			s.writeError(c, apierr.Errorf(forbidden, "%s is out of scope: %s is limited to %s; use a token with that scope, or ask an admin for one", o, who.name, strings.Join(who.scopes, ", ")))
			return false
		}
	}
	return true
}
