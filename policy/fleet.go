package policy

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// A fleet is the servers that register themselves with one token of RoleSidecar. It has the name of that token, unless
// the token has the scope "fleet/NAME". The state records it in the owners of those endpoints, and in their drains.

// fleetScope begins the scope that names a fleet.
const fleetScope = "fleet/"

// FleetOwner returns the owner of a fleet's endpoints.
func FleetOwner(fleet string) string { return "sidecar:" + fleet }

// Fleet returns the fleet that the scopes name, or "".
func (l Scopes) Fleet() string {
	for _, scope := range l {
		if name, ok := strings.CutPrefix(scope, fleetScope); ok {
			return name
		}
	}
	return ""
}

// CallerScopes returns the scopes of the token's requests. Those of RoleSidecar always name a fleet.
func (t Token) CallerScopes() Scopes {
	if t.Role != RoleSidecar || t.Scopes.Fleet() != "" {
		return t.Scopes
	}
	return append(slices.Clip(t.Scopes), fleetScope+t.Name)
}

// checkSidecarScopes returns an error unless the scopes suit RoleSidecar.
func checkSidecarScopes(level int, scopes Scopes) error {
	var p apierr.Problems
	count := map[string]int{}
	for _, text := range scopes {
		kind, name, _ := strings.Cut(text, "/")
		count[kind]++

		switch {
		case kind == "reboot" && level >= feature.Reboots:
			if _, err := parseScope(level, "pool/"+name); err != nil {
				p.Add("/scopes", "scope %q does not name a pool; use reboot/NAME, reboot/PREFIX* or reboot/*", text)
			}
		case kind == "fleet":
			if err := apierr.CheckLabel(name); err != nil {
				p.Add("/scopes", "scope %q does not name a fleet: %v", text, err)
			}
		case kind == TargetPool || kind == TargetRegion || kind == "secret":
			if _, err := parseScope(level, text); err != nil {
				p.Add("/scopes", "%v", err)
			}
		case level < feature.Reboots:
			p.Add("/scopes", "a sidecar cannot have the scope %q; write pool/NAME, region/NAME, secret/NAME or fleet/NAME", text)
		default:
			p.Add("/scopes", "a sidecar cannot have the scope %q; write pool/NAME, region/NAME, reboot/POOL, secret/NAME or fleet/NAME", text)
		}
	}

	switch places := count[TargetPool] + count[TargetRegion]; {
	case len(p) > 0:
	case places == 0:
		p.Add("/scopes", "the role %s needs a scope: region/NAME or region/* for servers that are configured already, or pool/NAME to let them register too", RoleSidecar)
	case places+count["reboot"] > MaxScopes:
		p.Add("/scopes", "there are %d scopes; the limit is %d", places+count["reboot"], MaxScopes)
	case count["fleet"] > 1:
		p.Add("/scopes", "there are %d scopes of the form fleet/NAME, but a token belongs to one fleet", count["fleet"])
	}
	return p.Err("the scopes are not valid")
}

// FleetDrains returns the drains with which a fleet's sidecars have taken an endpoint out, in order to leave.
func (s *State) FleetDrains(fleet, endpoint string) (list []*Control) {
	for _, c := range s.Controls.Refs {
		if c.Fleet == fleet && fleet != "" && slices.Contains(c.Targets(), endpoint) {
			list = append(list, c)
		}
	}
	return list
}
