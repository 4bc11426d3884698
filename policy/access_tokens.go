package policy

import (
	"time"

	"github.com/meridian-gtm/meridian/policy/units"
)

// Limits on tokens.
const (
	MaxTokens             = 1000
	MinTokenLife          = units.Duration(time.Minute)
	MaxTokenLife          = units.Duration(10 * 365 * 24 * time.Hour)
	expiredTokenRetention = units.Duration(30 * 24 * time.Hour) // how long an expired token stays listed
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

// AllowsJoin reports whether nodes and agents may join the cluster with the token.
func (t Token) AllowsJoin() bool { return t.Role == RoleAdmin || t.Role == RoleNode }
