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
	breakGlass bool          // uses the break-glass token: may read as a viewer, and drain on this node only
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
		return "use sudo meridian without a token, log in, or use an API token; break-glass only reads what a viewer can, and drains on this node"
	}
	return "ask an admin to run: meridian token create NAME --role " + role
}

// callerOf returns the request's caller, or the zero caller if the request is anonymous.
func callerOf(c *gin.Context) caller {
	who, _ := c.Get(callerKey)
	known, _ := who.(caller)
	return known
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
