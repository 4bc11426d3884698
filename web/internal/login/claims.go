package login

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// UserInfoFailed says why claims are missing if UserInfo gives no usable response.
const UserInfoFailed = "; the request to the provider's UserInfo endpoint for more claims failed (see the node's log)"

// maxQuotedNames limits the groups or claims that a refusal lists.
const maxQuotedNames = 20

// Claims holds what an OIDC provider says about a user. Its methods advise when that is too little to log in.
type Claims map[string]any

// Find returns a claim, or nil. Unless a claim has the whole name, dots lead into nested claims.
func (c Claims) Find(name string) any {
	if v := c[name]; v != nil {
		return v
	}

	for i, r := range name {
		if inner, ok := c[name[:i]].(map[string]any); ok && r == '.' {
			return Claims(inner).Find(name[i+1:])
		}
	}
	return nil
}

// Values returns the values of a claim that is a string or a list of strings.
func (c Claims) Values(name string) (list []string) {
	switch v := c.Find(name).(type) {
	case string:
		return []string{v}
	case []any:
		for _, item := range v {
			if text, ok := item.(string); ok {
				list = append(list, text)
			}
		}
	}

	return list
}

func (c Claims) email() string {
	email, _ := c["email"].(string)
	return email
}

// Merge adds the claims from UserInfo that the ID token lacks. email_verified stays with the address that it came with,
// except that "unverified" counts even without one.
func (c Claims) Merge(info Claims) {
	switch {
	case c["email"] == nil:
		delete(c, "email_verified")
	case info["email"] == nil && !info.verified():
	case !strings.EqualFold(c.email(), info.email()):
		delete(info, "email_verified")
	}

	addMissingClaims(c, info)
}

// addMissingClaims copies the claims that to lacks, at every depth.
func addMissingClaims(to, from map[string]any) {
	for name, v := range from {
		switch existing := to[name].(type) {
		case nil:
			to[name] = v
		case map[string]any:
			inner, _ := v.(map[string]any)
			addMissingClaims(existing, inner)
		}
	}
}

// verified reports whether email_verified is true. Some providers send it as text.
func (c Claims) verified() bool {
	return c["email_verified"] == true || c["email_verified"] == "true"
}

// VerifiedEmail returns the user's address if the provider has verified it, since users may be able to enter any.
// Otherwise advice says why not. With TrustEmail, an address also counts if the provider says nothing. missing says why
// UserInfo added no claims, if it failed: that may hide that the address is unverified.
func (c Claims) VerifiedEmail(cfg *policy.OIDC, missing string) (email, advice string) {
	switch {
	case c.email() == "":
		return "", "; the provider sent no email address"
	case c.verified():
		return c.email(), ""
	case c["email_verified"] != nil:
		return "", "; the provider has not verified your address"
	case missing == UserInfoFailed && cfg.TrustEmailWithoutUserInfo:
		return c.email(), ""
	case missing == UserInfoFailed:
		return "", "; your address cannot be checked, so try again: if UserInfo never works, as with AD FS, " +
			"and users cannot choose their own address, an admin can set trustEmail and trustEmailWithoutUserInfo"
	case missing != "":
		return "", ""
	case cfg.TrustEmail:
		return c.email(), ""
	}
	return "", "; the provider does not report whether your address is verified (email_verified): if users cannot choose their own address there, an admin can set trustEmail: true"
}

// GroupsAdvice says which groups arrived in a claim, or why none did, and what an admin can do.
func (c Claims) GroupsAdvice(name string) string {
	if groups := c.Values(name); len(groups) > 0 {
		return "the provider sent " + quoteNames(groups) + ": ask an admin to add one to the OIDC settings, spelled exactly so"
	}

	if c.Find("_claim_names."+name) != nil || (name == "groups" && c["hasgroups"] != nil) {
		return "the provider left your groups out, as Entra ID does when there are too many: " +
			"ask an admin to have it send only the groups that are assigned to the application, or to use app roles"
	}
	return "the provider sent no groups there: ask an admin to check groupsClaim and scopes; the claims are " + quoteNames(c.names())
}

// names returns the names of the claims, as Find accepts them. Lists come first, because they may hold groups.
func (c Claims) names() []string {
	var lists, others []string
	var walk func(prefix string, claims map[string]any)
	walk = func(prefix string, claims map[string]any) {
		for _, name := range slices.Sorted(maps.Keys(claims)) {
			path := fmt.Sprintf("%.100s", prefix+name)
			switch v := claims[name].(type) {
			case map[string]any:
				walk(path+".", v)
			case []any:
				lists = append(lists, path)
			default:
				others = append(others, path)
			}
		}
	}

	walk("", c)
	return append(lists, others...)
}

// quoteNames lists the first of a provider's names, and counts the rest.
func quoteNames(names []string) string {
	text := fmt.Sprintf("%.100q", names[:min(len(names), maxQuotedNames)])
	if more := len(names) - maxQuotedNames; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
