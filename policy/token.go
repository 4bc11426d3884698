package policy

import (
	"slices"
	"strings"
	"time"
)

// The roles of tokens and users. From RoleViewer to RoleAdmin, each role includes the permissions of those before it.
const (
	RoleViewer   = "viewer"   // reads everything but tokens
	RoleOperator = "operator" // drains, resumes, probes on demand, and submits loads, latencies and signals
	RoleEditor   = "editor"   // changes the document and zones
	RoleAdmin    = "admin"    // manages tokens, secrets and members; its token lets nodes and agents join
	RoleNode     = "node"     // lets nodes and agents join, and nothing else
)

// Roles lists all roles, the least privileged first.
var Roles = []string{RoleNode, RoleViewer, RoleOperator, RoleEditor, RoleAdmin}

// Limits on tokens.
const (
	MaxTokens             = 1000
	MinTokenLife          = Duration(time.Minute)
	MaxTokenLife          = Duration(10 * 365 * 24 * time.Hour)
	expiredTokenRetention = Duration(30 * 24 * time.Hour) // how long an expired token stays listed
)

// Token is an API credential. Only a hash of its 256 random bits is kept.
type Token struct {
	ID        string `json:"id"`             // the first characters of the hash
	Name      string `json:"name,omitempty"` // describes its purpose
	Hash      []byte `json:"hash"`
	Role      string `json:"role"`
	Scopes    Scopes `json:"scopes,omitempty"`    // limits the objects that it may change; empty for no limit
	CreatedAt int64  `json:"createdAt,omitempty"` // state clock
	CreatedBy string `json:"createdBy,omitempty"` // ID of the token that created it
	ExpiresAt int64  `json:"expiresAt,omitempty"` // state clock; 0 for never
}

// Expired reports whether the token has expired at the given state clock.
func (t Token) Expired(clock int64) bool { return t.ExpiresAt != 0 && clock >= t.ExpiresAt }

// Forgotten reports whether the token expired so long ago that it is no longer listed.
func (t Token) Forgotten(clock int64) bool {
	return t.ExpiresAt != 0 && clock-t.ExpiresAt >= int64(expiredTokenRetention)
}

// Joins reports whether nodes and agents may join the cluster with the token.
func (t Token) Joins() bool { return t.Role == RoleAdmin || t.Role == RoleNode }

// Permits reports whether role has the permissions of the role least. RoleNode matches only itself.
func Permits(role, least string) bool {
	has, needs := slices.Index(Roles, role), slices.Index(Roles, least)
	return has >= 0 && needs >= 0 && has >= needs && (role == RoleNode) == (least == RoleNode)
}

// CheckRole returns an error unless role is one of Roles.
func CheckRole(role string) error {
	if !slices.Contains(Roles, role) {
		return Errorf(Invalid, "%q is not a role; use one of %s", role, strings.Join(Roles, ", "))
	}
	return nil
}
