package web

import (
	"strconv"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// checkPermission returns an error unless the caller's role and scopes allow the request's route.
func checkPermission(c *gin.Context, who caller) *apierr.Error {
	if c.FullPath() == "" { // an unknown route gets 404 or 405 for every role
		return nil
	}

	call, op := routeOf(c), operationOf(c)
	required := op.role
	if op.dryRunRole != "" {
		if dry, err := strconv.ParseBool(c.Query("dryRun")); err == nil && dry {
			required = op.dryRunRole
		}
	}

	switch {
	case required == "":
		return apierr.Errorf(forbidden, "no role may call %s; this is a bug", call)
	case who.breakGlass && op.breakGlass:
		return nil
	case who.breakGlass && strings.HasPrefix(call, "POST /auth/cli/"):
		return errNotAPerson()
	case who.role == policy.RoleDrainStatus && required != policy.RoleDrainStatus:
		return apierr.Errorf(forbidden, "%s has the role %s, which can only call GET %s/drained; for this request, use another token with the role %s", who.name, who.role, basePath, required)
	case required == policy.RoleSidecar && who.role != required:
		return apierr.Errorf(forbidden, "%s has the role %s, but a sidecar needs a token of its own; ask an admin to run: meridian token create NAME --role %s --scope region/NAME", who.name, who.role, required)
	case required == policy.RoleSidecar:
	case who.role == policy.RoleObserver && call == "PUT /load" && len(who.scopes) == 0: // loads steer clients
		return apierr.Errorf(forbidden, "%s has the role %s without scopes, so it cannot report loads; ask an admin to run: meridian token create NAME --role %s --scope pool/NAME", who.name, who.role, who.role)
	case who.role == policy.RoleObserver && call == "PUT /load":
	case !policy.RolePermits(who.role, required):
		return apierr.Errorf(forbidden, "%s has the role %s; this request needs the role %s (%s)", who.name, who.role, required, who.roleAdvice(required))
	case len(who.scopes) > 0 && !policy.RolePermits(policy.RoleViewer, required) && !op.scoped:
		return apierr.Errorf(forbidden, "%s is limited to certain objects (its scopes: %s), so it cannot call %s; use a token or user without that limit", who.name, strings.Join(who.scopes, ", "), call)
	}

	return nil
}
