package impact

import (
	"cmp"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/model/tsigkey"
)

// A Holder is a token, user, OIDC role mapping or TSIG key that can change where a secret is sent.
type Holder struct {
	Kind string // "token", "user", "oidc" or "tsig-key"
	Name string
	ID   string // of a token
	Why  string // "admin", "editor" for one without scopes, "scope" or "update-grant"
	// Confined is true if the secret's binding limits the destinations that the holder can choose.
	Confined bool
}

// Holders returns everyone who can redirect a secret at state clock now. uses are the uses of that secret.
func Holders(s *policy.State, secret secrets.Secret, uses []Use, now int64) (list []Holder) {
	b := cmp.Or(secret.Binding, &secrets.Binding{})
	sendable := len(b.Uses) == 0 || slices.ContainsFunc(b.Uses, func(use string) bool { return use != CA && use != OIDC })
	sendable = sendable && secret.Name != OIDCSecret(s)
	confined := len(b.Destinations) > 0

	add := func(h Holder, role string, scopes policy.Scopes) {
		switch {
		case role == policy.RoleAdmin:
			h.Why = "admin"
		case role != policy.RoleEditor:
			return
		case s.Feature < feature.Grants: // nothing is enforced yet
			h.Why = "editor"
		case !sendable || !scopes.Allow(s, Scope(secret.Name)):
			return
		case len(scopes) == 0:
			h.Why, h.Confined = "editor", confined
		default:
			h.Why, h.Confined = "scope", confined
		}
		list = append(list, h)
	}

	for _, t := range s.Tokens.Refs {
		if !t.Expired(now) {
			add(Holder{Kind: "token", Name: t.Name, ID: t.ID}, t.Role, t.Scopes)
		}
	}

	slices.SortStableFunc(list, func(a, b Holder) int { return cmp.Compare(a.Name, b.Name) })
	for _, u := range s.Users.Refs {
		if !u.Disabled {
			add(Holder{Kind: "user", Name: u.Name}, u.Role, u.Scopes)
		}
	}

	if o := s.Cluster.OIDC; o != nil {
		for _, r := range o.Roles {
			add(Holder{Kind: "oidc", Name: cmp.Or(r.Group, r.Email)}, r.Role, r.Limits)
		}
	}

	for _, key := range s.TSIGKeys.Refs {
		if sendable && slices.ContainsFunc(uses, func(u Use) bool { return canUpdate(s, key, u.Host) }) {
			list = append(list, Holder{Kind: "tsig-key", Name: key.Name.String(), Why: "update-grant", Confined: confined})
		}
	}
	return list
}

// canUpdate reports whether dynamic updates with a key can change what a host name resolves to.
func canUpdate(s *policy.State, key *tsigkey.Key, host string) bool {
	name, err := dnszone.ParseName(host)
	if err != nil || host == "" {
		return false
	}

	z := s.ZoneFor(name)
	if z == nil {
		return false
	}

	answers := func(n dnszone.Name) bool {
		return key.Allows(n, dnszone.TypeA) || key.Allows(n, dnszone.TypeAAAA) || key.Allows(n, dnszone.TypeCNAME)
	}
	for n := name; n != z.Name; n = n.Parent() {
		if key.Allows(n, dnszone.TypeNS) || key.Allows(n.Parent(), dnszone.TypeDNAME) || (z.Owner(n) == nil && answers("\x01*"+n.Parent())) {
			return true
		}
	}
	return answers(name)
}

// Scope returns the scope that grants the use of a secret.
func Scope(secret string) string { return "secret/" + secret }
