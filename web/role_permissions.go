package web

import (
	"net/http"
	"strconv"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// requiredRoles maps each route to the lowest role that may use it. Nobody may use a route that is missing here (S-12).
var requiredRoles = func() map[string]string {
	rules := map[string]string{}
	for role, calls := range map[string][]string{
		policy.RoleDrainStatus: {"GET /drained"},
		policy.RoleObserver:    {"PUT /observations", "GET /probe-traits"},
		policy.RoleSidecar:     {checkInRoute, "GET /sidecar/sites", "POST /sidecar/register", "POST /sidecar/drain", "POST /sidecar/remove", "POST /sidecar/reboot", "POST /sidecar/return"},
		policy.RoleViewer: {
			"GET /zones", "GET /zones/:zone", "GET /zones/:zone/signed", "GET /zones/:zone/delegation", "GET /zones/:zone/rrsets", "GET /zones/:zone/rrsets/:name/:type",
			"GET /status", "GET /config", "GET /explain", "POST /explain", "GET /answers", "GET /capacity", "POST /capacity", "GET /stats", "GET /queries", "GET /geo/lookup", "GET /controls", "GET /controls/:id", "GET /safety", "GET /windows", "GET /residual", "GET /switches", "GET /primaries", "GET /latency", "GET /load",
			"GET /signals", "GET /signals/:name", "GET /health", "GET /pool-health", "GET /certificates", "GET /health/:endpoint", "GET /health/:endpoint/history", "GET /cluster", "GET /cluster/upgrade", "GET /events", "GET /secrets",
			"GET /revisions", "GET /revisions/:revision", "GET /revisions/:revision/config", "GET /audit", "GET /tsig-keys",
			"GET /pools/:name/endpoints/:endpoint", "GET /controls/:id/verdict", "GET /ended-drains", "GET /targets", "GET /sources",
			"GET /incidents", "GET /incidents/:id", "GET /services/:name/availability",
			"POST /auth/cli/inspect", "POST /auth/cli/approve",
			"GET /drafts", "GET /drafts/:id",
			"GET /secondary-status", "GET /secondary-zones/:name/status",
			"GET /drill-plans/:name/preflight", "GET /drill-plans/:name/failover", "GET /outage-preflight", "GET /drills", "GET /drills/:id", "GET /reports", "GET /reports/:id", "GET /transfers",
			"GET /zones/:zone/dnssec",
			"POST /suggestions/service", "POST /suggestions/zone", "POST /suggestions/nameservers", "GET /suggestions/monitor", "POST /suggestions/edit", "GET /servers",
			planRoute, "POST /changes/plan", "GET /geo/points", "GET /geo/cities", "GET /session", "DELETE /session", "PUT /session/password", "GET /notifications/deliveries",
		},
		policy.RoleOperator: {
			"POST /controls", "DELETE /controls/:id", "POST /health/:endpoint/probe", "POST /health/:endpoint/resume", "POST /bypasses/:name/dismiss", "POST /cluster/confirm-stopped",
			"PUT /latency", "PUT /load", "PUT /signals/:name", "DELETE /signals/:name", "POST /beacons", "DELETE /sources", "DELETE /load/peaks",
			"POST /notifications/:name/test", "POST /drills", "POST /drills/:id/abort", "POST /drills/:id/approve", "POST /drills/:id/retry", "POST /drills/:id/skip",
		},
		policy.RoleEditor: {
			"PUT /config", "PUT /zones/:zone", "DELETE /zones/:zone", "PUT /zones/:zone/rrsets/:name/:type", "DELETE /zones/:zone/rrsets/:name/:type", "POST /changes", "POST /changes/probe",
			"PUT /pools/:name/endpoints/:endpoint", "DELETE /pools/:name/endpoints/:endpoint",
			"POST /cluster/former-addresses/:host/keep",
			"POST /revisions/:revision/rollback", "POST /revisions/:revision/undo",
			"POST /secondary-zones/:name/refresh", "POST /secondary-zones/:name/approve", "POST /secondary-zones/:name/members/:member/approve", "POST /secondary-zones/:name/remove",
			"PUT /switches/:name", "DELETE /switches/:name", // an operator who may drain must not also be able to open the gate
			"PUT /zones/:zone/dnssec", "DELETE /zones/:zone/dnssec", "POST /zones/:zone/dnssec/rollovers",
			"POST /drafts", "PUT /drafts/:id", "DELETE /drafts/:id", "POST /drafts/:id/reviews", "POST /drafts/:id/publish", "POST /drafts/:id/canary", "DELETE /drafts/:id/canary",
		},
		policy.RoleAdmin: {
			"PUT /queries", "PUT /secrets/:name", "DELETE /secrets/:name", "DELETE /cluster/members/:node", "POST /cluster/upgrade", "POST /cluster/step-down", "GET /tokens", "POST /tokens", "DELETE /tokens/:id",
			"GET /debug", "POST /backup", "POST /restore", "PUT /secrets/:name/binding", "DELETE /secrets/:name/binding", "GET /secret-access",
			"GET /audit/node", "GET /users", "POST /users", "PATCH /users/:name", "DELETE /users/:name", "GET /access/oidc", "PUT /access/oidc", "DELETE /access/oidc",
			"GET /access/holdings", "POST /access/end",
			"POST /drill-schedules/resume", "PUT /backup/passphrase",
			"GET /cluster/rekey", "POST /cluster/rekey",
			"POST /tsig-keys", "PATCH /tsig-keys/:name", "DELETE /tsig-keys/:name", "POST /tsig-keys/:name/roll", "POST /tsig-keys/:name/retire",
			"POST /zones/:zone/dnssec/import", "POST /zones/:zone/dnssec/export", "POST /zones/:zone/dnssec/foreign", "POST /zones/:zone/dnssec/override",
		},
	} {
		for _, c := range calls {
			rules[c] = role
		}
	}

	for _, k := range policy.ObjectKinds {
		rules["GET /"+k.Path] = policy.RoleViewer
		rules["GET /"+k.Path+"/:name"] = policy.RoleViewer
		rules["PUT /"+k.Path+"/:name"] = policy.RoleEditor
		if deletable(k) {
			rules["DELETE /"+k.Path+"/:name"] = policy.RoleEditor
		}
	}
	return rules
}()

// planRoute is the key in requiredRoles for a dry run of PUT /config, which viewers may make.
const planRoute = "PUT /config?dryRun"

// checkPermission returns an error unless the caller's role and scopes allow the request's route.
func checkPermission(c *gin.Context, who caller) *apierr.Error {
	call := routeOf(c)
	switch {
	case c.FullPath() == "": // an unknown route gets 404 or 405 for every role
		return nil
	case c.FullPath() == "/metrics":
		call = "GET /cluster"
	case call == "PUT /config":
		if dry, err := strconv.ParseBool(c.Query("dryRun")); err == nil && dry {
			call = planRoute
		}
	}

	required, ok := requiredRoles[call]
	switch {
	case ok && who.breakGlass && (c.Request.Method == http.MethodGet || breakGlassRoutes[call]):
		return nil
	case who.breakGlass && strings.HasPrefix(call, "POST /auth/cli/"):
		return errNotAPerson()
	case !ok:
		return apierr.Errorf(forbidden, "no role may call %s; this is a bug", call)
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
	case len(who.scopes) > 0 && !policy.RolePermits(policy.RoleViewer, required) && !scopedRoutes[call] && call != "GET /probe-traits":
		return apierr.Errorf(forbidden, "%s is limited to certain objects (its scopes: %s), so it cannot call %s; use a token or user without that limit", who.name, strings.Join(who.scopes, ", "), call)
	}

	return nil
}
