package policy

import (
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/feature"
	"github.com/meridian-gtm/meridian/policy/secrets"
	"github.com/meridian-gtm/meridian/policy/units"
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
)

// Roles lists the roles other than RoleDrainStatus, the least privileged first.
var Roles = []string{RoleNode, RoleViewer, RoleOperator, RoleEditor, RoleAdmin}

// TokenRoles lists the roles that a token can have.
var TokenRoles = append(slices.Clip(Roles), RoleDrainStatus)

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

// RolePermits reports whether role has the permissions of the role least. RoleNode matches only itself, and
// viewers have the permissions of RoleDrainStatus.
func RolePermits(role, least string) bool {
	if least == RoleDrainStatus {
		return role == least || RolePermits(role, RoleViewer)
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
	switch {
	case level < feature.Tail:
		return CheckRole(role)
	case !slices.Contains(TokenRoles, role):
		return apierr.Errorf(apierr.Invalid, "%q is not a role; use one of %s", role, strings.Join(TokenRoles, ", "))
	}
	return nil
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

// Session is a browser login. Only a hash of its 256 random bits is stored.
type Session struct {
	ID    string `json:"id"` // the hash, in hex
	User  string `json:"user,omitempty"`
	Token string `json:"token,omitempty"` // ID of the token used to log in
	// For an OIDC login: the identity, and the role and scopes that it was mapped to.
	Subject string `json:"subject,omitempty"`
	Role    string `json:"role,omitempty"`
	Scopes  Scopes `json:"scopes,omitempty"`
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

// CheckSession returns an error if the session's user, token or OIDC login is no longer valid. It does not check the
// session's own expiry.
func (s *State) CheckSession(x Session) error {
	switch {
	case x.User != "":
		if u, ok := s.Users.Get(x.User); !ok || u.Disabled {
			return apierr.Errorf(apierr.NotFound, "there is no user %q, or it is disabled", x.User)
		}
	case x.Token != "":
		if t, ok := s.Tokens.Get(x.Token); !ok || t.Expired(s.Clock) || t.Role == RoleNode || t.Role == RoleDrainStatus {
			return apierr.Errorf(apierr.NotFound, "token %q does not exist, has expired or cannot be used to log in", x.Token)
		}
	case x.Subject != "":
		if s.Cluster.OIDC == nil {
			return apierr.Errorf(apierr.NotFound, "OIDC login is no longer configured")
		}
		return CheckScopesAt(s.Feature, x.Role, x.Scopes)
	default:
		return apierr.Errorf(apierr.Invalid, "the session has no owner")
	}
	return nil
}

// ExpiresAt returns the state clock at which the session expires if it is not used again. seen is a use that may be later
// than SeenAt, or 0.
func (s Session) ExpiresAt(seen int64) int64 {
	return min(s.CreatedAt+int64(SessionLife), max(s.SeenAt, seen)+int64(SessionIdle))
}

// Scopes limits the objects that a caller may change: "zone/example.com", "service/www.example.com", "region/us-east",
// "pool/web". An empty list sets no limit. Read access depends only on the role.
//
// "KIND/*" matches every object of a kind. For zones and services, "*.example.com" matches all names below example.com,
// but not example.com itself. For regions and pools, "us-*" matches a prefix.
//
// From feature.Grants, "secret/db" lets the caller use that secret in the objects that its other scopes cover.
type Scopes []string

// MaxScopes is the maximum number of scopes of one caller, not counting those for secrets.
const MaxScopes = 100

// IsSecretScope reports whether a scope grants secrets.
func IsSecretScope(scope string) bool { return strings.HasPrefix(scope, "secret/") }

// CheckScopes returns an error if a scope is malformed, or if the role cannot have scopes. Only operators and editors
// can.
func CheckScopes(role string, scopes Scopes) error {
	return CheckScopesAt(feature.Latest, role, scopes)
}

// CheckScopesAt is like CheckScopes, but accepts only the scopes of a feature level.
func CheckScopesAt(level int, role string, scopes Scopes) error {
	var p apierr.Problems
	counted := 0
	for _, s := range scopes {
		if level < feature.Grants || !IsSecretScope(s) {
			counted++
		}
	}
	switch {
	case len(scopes) == 0:
		return nil
	case role != RoleOperator && role != RoleEditor:
		return apierr.Errorf(apierr.Invalid, "scopes apply only to operators and editors, not to the %s role", role)
	case counted > MaxScopes:
		return apierr.Errorf(apierr.Invalid, "there are %d scopes; the limit is %d", counted, MaxScopes)
	}
	for _, s := range scopes {
		if _, err := parseScope(level, s); err != nil {
			p.Add("/scopes", "%v", err)
		}
	}
	return p.Err("the scopes are not valid")
}

// scope is one parsed element of Scopes.
type scope struct {
	kind     string
	matchAll bool
	name     dnszone.Name // for zones and services
	below    bool         // matches the names below name, but not name itself
	label    string       // for regions, pools and secrets
	prefix   bool         // label is a prefix
}

// parseScope parses a scope of the form KIND/PATTERN, accepting the kinds that the feature level allows.
func parseScope(level int, text string) (s scope, err error) {
	kind, pattern, _ := strings.Cut(text, "/")
	s.kind = kind
	if pattern == "*" {
		s.matchAll = true
	}
	switch {
	case kind == "zone" || kind == "service":
		if s.matchAll {
			return s, nil
		}
		rest, below := strings.CutPrefix(pattern, "*.")
		s.below = below
		if s.name, err = dnszone.ParseName(rest); err != nil || rest == "" || strings.Contains(rest, "*") {
			return s, apierr.Errorf(apierr.Invalid, "scope %q does not name a %s; use %s/www.example.com, %s/*.example.com for its subdomains, or %s/*", text, kind, kind, kind, kind)
		}
	case kind == "region" || kind == "pool" || kind == "secret" && level >= feature.Grants:
		if s.matchAll {
			return s, nil
		}
		s.label, s.prefix = strings.CutSuffix(pattern, "*")
		if err := apierr.CheckLabel(s.label); err != nil {
			return s, apierr.Errorf(apierr.Invalid, "scope %q does not name a %s: %v; use %s/NAME, %s/PREFIX*, or %s/*", text, kind, err, kind, kind, kind)
		}
	case level >= feature.Grants:
		return s, apierr.Errorf(apierr.Invalid, "%q is not a scope; write zone/NAME, service/NAME, region/NAME, pool/NAME or secret/NAME", text)
	default:
		return s, apierr.Errorf(apierr.Invalid, "%q is not a valid scope; use zone/NAME, service/NAME, region/NAME or pool/NAME", text)
	}
	return s, nil
}

// matches reports whether the scope covers the object of the given kind and name.
func (s scope) matches(kind, object string) bool {
	switch {
	case kind != s.kind || object == "":
		return false
	case s.matchAll:
		return true
	case s.prefix:
		return strings.HasPrefix(object, s.label)
	case s.label != "":
		return object == s.label
	}
	n, err := dnszone.ParseName(object)
	if err != nil {
		return false
	}
	if s.below {
		return n != s.name && n.Under(s.name)
	}
	return n == s.name
}

// Allow reports whether the scopes allow changing an object. An availability zone belongs to its region. An endpoint
// belongs to its pool, and to the region that it has in s. Objects of other kinds are in no scope.
func (l Scopes) Allow(s *State, object string) bool {
	if len(l) == 0 {
		return true
	}
	kind, name, _ := strings.Cut(object, "/")
	switch kind {
	case "az":
		region, _, _ := strings.Cut(name, "/")
		return l.matches("region", region)
	case "endpoint":
		pool, endpoint, _ := strings.Cut(name, "/")
		if l.matches("pool", pool) {
			return true
		}
		o, ok := s.Pools.Get(pool)
		for i := range o.Spec.Endpoints {
			if e := &o.Spec.Endpoints[i]; ok && e.Name == endpoint {
				return l.matches("region", e.RegionOr(&o.Spec))
			}
		}
		return false
	}
	return l.matches(kind, name)
}

// matches reports whether any scope in l covers the named object. It ignores malformed scopes.
func (l Scopes) matches(kind, name string) bool {
	for _, text := range l {
		if s, err := parseScope(feature.Latest, text); err == nil && s.matches(kind, name) {
			return true
		}
	}
	return false
}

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

// OIDC configures login through an OpenID Connect provider. It is not part of the configuration document, because an
// editor of that must not be able to choose the admins.
type OIDC struct {
	Issuer       string       `json:"issuer"` // https; plain http on loopback only
	ClientID     string       `json:"clientID"`
	ClientSecret *secrets.Ref `json:"clientSecret,omitempty"`
	RedirectURL  string       `json:"redirectURL"`      // this API's /auth/oidc/callback, as browsers reach it
	Scopes       []string     `json:"scopes,omitempty"` // requested from the provider; default openid, email and profile
	GroupsClaim  string       `json:"groupsClaim,omitempty"`
	Domains      []string     `json:"domains,omitempty"` // e-mail domains that may log in; default any
	// TrustEmail treats an address as verified if the provider does not say whether it is. An address that the provider
	// calls unverified never counts.
	TrustEmail bool       `json:"trustEmail,omitempty"`
	Roles      []OIDCRole `json:"roles"` // the first match applies; without a match, login is refused
}

// OIDCRole assigns a role to one of the provider's groups, or to one e-mail address.
type OIDCRole struct {
	Group  string `json:"group,omitempty"`
	Email  string `json:"email,omitempty"`
	Role   string `json:"role"`
	Limits Scopes `json:"limits,omitempty"` // the objects that may be changed, like a token's scopes
}

// Match returns the first role mapping that matches the e-mail address or one of the groups.
func (o *OIDC) Match(email string, groups []string) (OIDCRole, bool) {
	for _, r := range o.Roles {
		if r.Group != "" && slices.Contains(groups, r.Group) || r.Email != "" && email != "" && strings.EqualFold(r.Email, email) {
			return r, true
		}
	}
	return OIDCRole{}, false
}

// Check validates the settings, and returns an error that lists every mistake.
func (o *OIDC) Check() error { return o.CheckAt(feature.Latest) }

// CheckAt is like Check, but accepts only the scopes of a feature level.
func (o *OIDC) CheckAt(level int) error {
	var p apierr.Problems
	address := func(at, text string) {
		u, err := url.Parse(text)
		switch {
		case err != nil || u.Host == "" || u.User != nil || u.Fragment != "" || u.RawQuery != "":
			p.AddSyntax(at, "%q is not the URL of a provider or a callback; write https://id.example.com", text)
		case u.Scheme == "http" && !isLoopback(u.Hostname()), u.Scheme != "http" && u.Scheme != "https":
			p.AddSyntax(at, "%q must use https; plain http is allowed only on loopback", text)
		}
	}
	address("/issuer", o.Issuer)
	address("/redirectURL", o.RedirectURL)
	if !strings.HasSuffix(o.RedirectURL, "/auth/oidc/callback") {
		p.Add("/redirectURL", "%q does not end in /auth/oidc/callback, as in https://gtm.example.com/api/v1/auth/oidc/callback", o.RedirectURL)
	}
	if o.ClientID == "" || len(o.ClientID) > 255 {
		p.Add("/clientID", "the client ID is missing or longer than 255 bytes")
	}
	if len(o.Roles) == 0 || len(o.Roles) > 100 {
		p.Add("/roles", "found %d role mappings; between 1 and 100 are required, because nobody can log in without one", len(o.Roles))
	}
	for i, r := range o.Roles {
		at := fmt.Sprintf("/roles/%d", i)
		if (r.Group == "") == (r.Email == "") {
			p.Add(at, "set exactly one of group or email")
		}
		if err := CheckRole(r.Role); err != nil || r.Role == RoleNode {
			p.Add(at+"/role", "%q is not a user role; use viewer, operator, editor or admin", r.Role)
		} else if err := CheckScopesAt(level, r.Role, r.Limits); err != nil {
			p.Add(at+"/limits", "%v", err)
		}
		if r.Limits != nil && len(r.Limits) == 0 {
			p.Add(at+"/limits", "the list is empty; list the objects that may be changed, or omit limits to allow all")
		}
		if r.Email != "" && !strings.Contains(r.Email, "@") {
			p.Add(at+"/email", "%q is not an email address", r.Email)
		}
	}
	for i, d := range o.Domains {
		if d == "" || strings.ContainsAny(d, "@ /") {
			p.Add(fmt.Sprintf("/domains/%d", i), "%q is not a domain; write example.com", d)
		}
	}
	return p.Err("the OIDC settings are not valid")
}

func isLoopback(host string) bool {
	a, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && a.IsLoopback()
}
