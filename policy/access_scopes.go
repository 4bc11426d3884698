package policy

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// Scopes limits the objects that a caller may change: "zone/example.com", "service/www.example.com", "region/us-east",
// "pool/web". An empty list sets no limit. Read access depends only on the role.
//
// "KIND/*" matches every object of a kind. For zones and services, "*.example.com" matches all names below example.com,
// but not example.com itself. For regions and pools, "us-*" matches a prefix.
//
// From feature.Grants, "secret/db" lets the caller use that secret in the objects that its other scopes cover. "fleet/web"
// and "reboot/web" are only for RoleSidecar; see [Scopes.Fleet] and [State.CheckReboot].
//
// From feature.MonitorScopes, "monitor/web" and "monitor/web-*" cover monitors
// that a URL can describe, and that no pool outside the scopes uses.
type Scopes []string

// MaxScopes is the maximum number of scopes of one caller, not counting those for secrets.
const MaxScopes = 100

// IsSecretScope reports whether a scope grants secrets.
func IsSecretScope(scope string) bool { return strings.HasPrefix(scope, "secret/") }

// CheckScopesAt returns an error if a scope is malformed or unknown at a feature level, or if the role cannot have
// scopes. Only operators, editors and observers can, and sidecars must.
func CheckScopesAt(level int, role string, scopes Scopes) error {
	if role == RoleSidecar && level >= feature.Sidecars {
		return checkSidecarScopes(level, scopes)
	}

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
	case role != RoleOperator && role != RoleEditor && (role != RoleObserver || level < feature.Evidence):
		return apierr.Errorf(apierr.Invalid, "scopes apply only to operators and editors, not to the %s role; remove the scopes (which limit what a user or token may change), or choose the operator or editor role", role)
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
	label    string       // for regions, pools, monitors and secrets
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
	case kind == "zone" || kind == TargetService:
		if s.matchAll {
			return s, nil
		}
		rest, below := strings.CutPrefix(pattern, "*.")
		s.below = below
		if s.name, err = dnszone.ParseName(rest); err != nil || rest == "" || strings.Contains(rest, "*") {
			return s, apierr.Errorf(apierr.Invalid, "scope %q does not name a %s; use %s/www.example.com, %s/*.example.com for its subdomains, or %s/*", text, kind, kind, kind, kind)
		}
	case kind == TargetRegion || kind == TargetPool || (kind == "secret" && level >= feature.Grants) || (kind == "monitor" && level >= feature.MonitorScopes):
		if s.matchAll {
			return s, nil
		}
		s.label, s.prefix = strings.CutSuffix(pattern, "*")
		if err := apierr.CheckLabel(s.label); err != nil {
			return s, apierr.Errorf(apierr.Invalid, "scope %q does not name a %s: %v; use %s/NAME, %s/PREFIX*, or %s/*", text, kind, err, kind, kind, kind)
		}
	case level >= feature.MonitorScopes:
		return s, apierr.Errorf(apierr.Invalid, "%q is not a scope; write zone/NAME, service/NAME, region/NAME, pool/NAME, monitor/NAME or secret/NAME", text)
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
	case TargetAZ:
		region, _, _ := strings.Cut(name, "/")
		return l.matches(TargetRegion, region)
	case TargetEndpoint:
		pool, endpoint, _ := strings.Cut(name, "/")
		if l.matches(TargetPool, pool) {
			return true
		}

		o, ok := s.Pools.Get(pool)
		for i := range o.Spec.Endpoints {
			if e := &o.Spec.Endpoints[i]; ok && e.Name == endpoint {
				return l.matches(TargetRegion, e.RegionOr(&o.Spec))
			}
		}
		return false
	}

	return l.matches(kind, name)
}

// NamesFor returns the names that the scopes allow for a new pool or monitor, the best first: the wanted name, then that
// name after each prefix, and then the names that they spell out.
func (l Scopes) NamesFor(kind, wanted string) (names []string) {
	if len(l) == 0 || l.matches(kind, wanted) {
		names = []string{wanted}
	}

	var exact []string
	for _, text := range l {
		switch s, err := parseScope(feature.Latest, text); {
		case err != nil || s.kind != kind || s.matchAll:
		case s.prefix && strings.TrimRight(s.label, "-._") == s.label:
			names = append(names, s.label+"-"+wanted)
		case s.prefix:
			names = append(names, s.label+wanted)
		default:
			exact = append(exact, s.label)
		}
	}
	return append(names, exact...)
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
