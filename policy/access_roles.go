package policy

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// The roles of tokens and users. From RoleViewer to RoleAdmin, each role includes the permissions of those before it.
const (
	RoleViewer   = "viewer"   // reads everything but tokens
	RoleOperator = "operator" // drains, resumes, probes on demand, and submits loads, latencies and signals
	RoleEditor   = "editor"   // changes the document and zones
	RoleAdmin    = "admin"    // manages tokens, secrets and members; its token lets nodes and agents join
	RoleNode     = "node"     // lets nodes and agents join, and nothing else

	// RoleDrainStatus lets a server ask whether it is drained, and nothing else. It needs feature.Tail.
	RoleDrainStatus = "drain-status"

	// RoleObserver lets a server send its request counts, and ask whether it is drained. With scopes, it may also report
	// the loads within them. It needs feature.Evidence.
	RoleObserver = "observer"

	// RoleAgent lets agents join, and nothing else. It needs feature.AgentTokens.
	RoleAgent = "agent"

	// RoleSidecar lets a server report and ask within its scopes, and add, drain and remove the servers of its fleet. It
	// needs feature.Sidecars.
	RoleSidecar = "sidecar"
)

// Roles lists the roles other than RoleDrainStatus, RoleObserver, RoleAgent and RoleSidecar, the least privileged first.
var Roles = []string{RoleNode, RoleViewer, RoleOperator, RoleEditor, RoleAdmin}

// TokenRoles lists the roles that a token can have.
var TokenRoles = append(slices.Clip(Roles), RoleDrainStatus, RoleObserver, RoleAgent, RoleSidecar)

// RolePermits reports whether role has the permissions of the role least. RoleNode and RoleSidecar match
// only themselves. Observers and viewers have the permissions of RoleDrainStatus, and operators and sidecars those of
// RoleObserver.
func RolePermits(role, least string) bool {
	switch least {
	case RoleDrainStatus:
		return role == least || RolePermits(role, RoleObserver) || RolePermits(role, RoleViewer)
	case RoleObserver:
		return role == least || role == RoleSidecar || RolePermits(role, RoleOperator)
	case RoleSidecar:
		return role == least
	}

	has, needs := slices.Index(Roles, role), slices.Index(Roles, least)
	return has >= 0 && needs >= 0 && has >= needs && (role == RoleNode) == (least == RoleNode)
}

// CheckRole returns an error unless role is one of Roles.
func CheckRole(role string) error {
	if !slices.Contains(Roles, role) {
		return apierr.Errorf(apierr.Invalid, "%q is not a role; use one of %s", role, strings.Join(Roles, ", "))
	}
	return nil
}

// CheckTokenRole returns an error unless a token can have the role at a feature level.
func CheckTokenRole(level int, role string) error {
	roles := TokenRoles
	if level < feature.AgentTokens { // the audit log stores the list
		roles = roles[:slices.Index(roles, RoleAgent)]
	}

	switch {
	case level < feature.Tail:
		return CheckRole(role)
	case level < feature.Evidence && role == RoleObserver:
		return apierr.Errorf(apierr.Invalid, "the role %s needs feature level %d; run meridian cluster upgrade", role, feature.Evidence)
	case !slices.Contains(roles, role):
		return apierr.Errorf(apierr.Invalid, "%q is not a role; use one of %s", role, strings.Join(roles, ", "))
	}
	return nil
}

// LocalActor is the actor of whoever proves access to a node's data directory, on any node. It is an admin, but may be
// anybody, so it is never an approver or a second person. No token's or user's name can have its slash.
const LocalActor = "local/root"

// MayEdit reports whether an actor (a token, a user or an OIDC identity) may still change the configuration.
func (s *State) MayEdit(actor string) bool {
	if strings.HasPrefix(actor, "oidc/") { // the role is known only at login
		return s.Cluster.OIDC != nil
	}
	return s.hasRole(actor, RoleEditor)
}

// hasRole reports whether an actor has at least the given role at the state clock. An OIDC identity needs a valid
// session.
func (s *State) hasRole(actor, role string) bool {
	if actor == LocalActor {
		return s.Feature >= feature.Nodes
	}

	if name, ok := strings.CutPrefix(actor, "user/"); ok {
		u, ok := s.Users.Get(name)
		return ok && !u.Disabled && RolePermits(u.Role, role)
	}

	if strings.HasPrefix(actor, "oidc/") {
		for _, x := range s.Sessions.All {
			if x.Actor() == actor && s.CheckSession(x) == nil && x.ExpiresAt(0) > s.Clock && RolePermits(x.Role, role) {
				return true
			}
		}
		return false
	}

	t, ok := s.Tokens.Get(actor)
	return ok && !t.Expired(s.Clock) && RolePermits(t.Role, role)
}

// Editors counts the users and tokens that may change the configuration. known is false if OIDC is configured, because
// those editors cannot be counted.
func (s *State) Editors() (n int, known bool) {
	for name := range s.Users.All {
		if s.MayEdit("user/" + name) {
			n++
		}
	}

	for id := range s.Tokens.All {
		if s.MayEdit(id) {
			n++
		}
	}
	return n, s.Cluster.OIDC == nil
}

// MayOverride reports whether an actor may still override safety rules, which needs the admin role.
func (s *State) MayOverride(actor string) bool { return s.hasRole(actor, RoleAdmin) }
