package policy

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// Limits on tokens.
const (
	MaxTokens             = 1000
	MinTokenLife          = units.Duration(time.Minute)
	MaxTokenLife          = units.Duration(10 * 365 * 24 * time.Hour)
	expiredTokenRetention = units.Duration(30 * 24 * time.Hour) // how long an expired token stays listed
	longTokenLife         = 7 * 24 * time.Hour
	tokenUseInterval      = 12 * time.Hour
)

// FirstTokenName names the admin token with which a cluster starts. A node's disk may hold it, so a rekey replaces it.
const FirstTokenName = "bootstrap"

// Token is an API credential. Only a hash of its 256 random bits is kept.
type Token struct {
	ID        string `json:"id"`             // the first characters of the hash
	Name      string `json:"name,omitempty"` // describes its purpose
	Hash      []byte `json:"hash"`
	Role      string `json:"role"`
	Scopes    Scopes `json:"scopes,omitempty"`    // limits the objects that it may change; empty for no limit
	CreatedAt int64  `json:"createdAt,omitempty"` // state clock
	CreatedBy string `json:"createdBy,omitempty"` // the actor that created it
	ExpiresAt int64  `json:"expiresAt,omitempty"` // state clock; 0 for never
	// UsedAt is roughly when a [Token.LongLived] token was last used, on the state clock. From feature.Nodes.
	UsedAt int64 `json:"usedAt,omitempty"`
	// Origin and Person identify the user or OIDC identity that created it, also through other tokens. They are empty if
	// that is not known. From feature.Leavers.
	Origin string `json:"origin,omitempty"`
	Person Person `json:"person,omitempty"`
}

// LongLived reports whether the token expires, but so long after its creation that people forget when.
func (t Token) LongLived() bool { return t.ExpiresAt-t.CreatedAt >= int64(longTokenLife) }

// UseIsNews reports whether a use at the given state clock should be recorded in UsedAt.
func (t Token) UseIsNews(clock int64) bool {
	return t.LongLived() && clock-t.UsedAt >= int64(tokenUseInterval)
}

// Expired reports whether the token has expired at the given state clock.
func (t Token) Expired(clock int64) bool { return t.ExpiresAt != 0 && clock >= t.ExpiresAt }

// FormatToken returns the value of the token with the given random bits.
func FormatToken(random [32]byte) string {
	return "mer_" + base64.RawURLEncoding.EncodeToString(random[:])
}

// HashToken returns the ID and the hash under which a token's value is stored.
func HashToken(value string) (id string, hash []byte) {
	sum := sha256.Sum256([]byte(value))
	return hex.EncodeToString(sum[:4]), sum[:]
}

// Forgotten reports whether the token expired so long ago that it is no longer listed.
func (t Token) Forgotten(clock int64) bool {
	return t.ExpiresAt != 0 && clock-t.ExpiresAt >= int64(expiredTokenRetention)
}

// AllowsJoin reports whether the token's role lets members join the cluster. RoleAgent admits only agents.
func (t Token) AllowsJoin() bool {
	return t.Role == RoleAdmin || t.Role == RoleNode || t.Role == RoleAgent
}

// User is an account that logs in with a password.
type User struct {
	Name     string `json:"name"`
	Password []byte `json:"password"` // the argon2id hash as a PHC string, sealed like a Secret named "user/NAME"
	Role     string `json:"role"`
	Scopes   Scopes `json:"scopes,omitempty"`
	Disabled bool   `json:"disabled,omitempty"`
	// Times are by the state clock. CreatedBy is an actor.
	CreatedAt  int64  `json:"createdAt,omitempty"`
	CreatedBy  string `json:"createdBy,omitempty"`
	PasswordAt int64  `json:"passwordAt,omitempty"` // when the password was last set
	Origin     string `json:"origin,omitempty"`     // as in Token
}

// Limits on users and sessions.
const (
	MaxUsers        = 1000
	MinPassword     = 12   // characters
	MaxPassword     = 1024 // bytes
	MaxSessions     = 10_000
	MaxSessionsEach = 10 // per user or token; the longest idle one is evicted
	SessionIdle     = units.Duration(time.Hour)
	SessionLife     = units.Duration(12 * time.Hour)
)

// Session is a login of a browser or a command line. Only a hash of its 256 random bits is stored.
type Session struct {
	ID    string `json:"id"` // the hash, in hex
	User  string `json:"user,omitempty"`
	Token string `json:"token,omitempty"` // ID of the token used to log in
	// For an OIDC login: the identity, and the role and scopes that it was mapped to.
	Subject string `json:"subject,omitempty"`
	Role    string `json:"role,omitempty"`
	Scopes  Scopes `json:"scopes,omitempty"`
	Person  Person `json:"person,omitempty"`
	// Times are by the state clock.
	CreatedAt int64 `json:"createdAt,omitempty"`
	SeenAt    int64 `json:"seenAt,omitempty"` // approximately when it was last used
}

// Actor returns the actor to which the session's changes are attributed.
func (s Session) Actor() string {
	switch {
	case s.User != "":
		return "user/" + s.User
	case s.Subject != "":
		return "oidc/" + s.Subject
	}
	return s.Token
}

// rolesWithoutLogin lists the roles that are only for programs.
var rolesWithoutLogin = []string{RoleNode, RoleAgent, RoleDrainStatus, RoleObserver, RoleSidecar}

// CheckSession returns an error if the session's user, token or OIDC login is no longer valid. It does not check the
// session's own expiry.
func (s *State) CheckSession(x Session) error {
	switch {
	case x.User != "":
		if u, ok := s.Users.Get(x.User); !ok || u.Disabled {
			return apierr.Errorf(apierr.NotFound, "there is no user %q, or it is disabled", x.User)
		}
	case x.Token != "":
		if t, ok := s.Tokens.Get(x.Token); !ok || t.Expired(s.Clock) || slices.Contains(rolesWithoutLogin, t.Role) {
			return apierr.Errorf(apierr.NotFound, "token %q does not exist, has expired or cannot be used to log in", x.Token)
		}
	case x.Subject != "":
		if s.Cluster.OIDC == nil {
			return apierr.Errorf(apierr.NotFound, "OIDC login is no longer configured")
		}
		return CheckScopesAt(s.Feature, x.Role, x.Scopes)
	default:
		return apierr.Errorf(apierr.Invalid, "the login session is not valid, because it names no user, token or OIDC identity; log in again")
	}

	return nil
}

// ExpiresAt returns the state clock at which the session expires if it is not used again. seen is a use that may be later
// than SeenAt, or 0.
func (s Session) ExpiresAt(seen int64) int64 {
	return min(s.CreatedAt+int64(SessionLife), max(s.SeenAt, seen)+int64(SessionIdle))
}
