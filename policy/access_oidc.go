package policy

import (
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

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
	TrustEmail bool `json:"trustEmail,omitempty"`
	// TrustEmailWithoutUserInfo extends TrustEmail to logins for which the request to UserInfo fails, although UserInfo
	// might have called the address unverified. From feature.Nodes.
	TrustEmailWithoutUserInfo bool `json:"trustEmailWithoutUserInfo,omitempty"`

	Roles []OIDCRole `json:"roles"` // the first match applies; without a match, login is refused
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
		if (r.Group != "" && slices.Contains(groups, r.Group)) || (r.Email != "" && email != "" && strings.EqualFold(r.Email, email)) {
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
			p.AddSyntax(at, "%q is not a valid URL for the OIDC issuer or the login callback; write one like https://id.example.com, without credentials, a query or a fragment", text)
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
	if o.TrustEmailWithoutUserInfo && !o.TrustEmail {
		p.Add("/trustEmailWithoutUserInfo", "this setting extends trustEmail, so set that too")
	}
	if len(o.Roles) == 0 || len(o.Roles) > 100 {
		p.Add("/roles", "found %d role mappings; between 1 and 100 are required, because nobody can log in without one", len(o.Roles))
	}

	for i, r := range o.Roles {
		at := fmt.Sprintf("/roles/%d", i)
		if (r.Group == "") == (r.Email == "") {
			p.Add(at, `a role mapping must set exactly one of "group" or "email"`)
		}

		if err := CheckRole(r.Role); err != nil || r.Role == RoleNode {
			p.Add(at+"/role", "%q is not a user role; use viewer, operator, editor or admin", r.Role)
		} else if err := CheckScopesAt(level, r.Role, r.Limits); err != nil {
			p.Add(at+"/limits", "%v", err)
		}

		if r.Limits != nil && len(r.Limits) == 0 {
			p.Add(at+"/limits", `the list of limits is empty; list the objects that users with this role may change, or omit the "limits" field to allow all`)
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
	return host == "localhost" || (err == nil && a.IsLoopback())
}
