package rollover

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// CheckDelegation rejects a change after which validators would reject names that worked before, because a zone's
// signed parent has no NS records for it. BrokenDelegations warns of the harmless cases.
func CheckDelegation(before, after *policy.State, zone dnszone.Name) error {
	parent := signedParent(after, zone)
	if parent == nil || delegated(parent, zone) || !mayBeValidated(before, parent.Name) {
		return nil
	}

	switch holder := before.ZoneFor(zone); {
	case alreadyBroken(before, holder):
	case holder.Name == zone:
		return apierr.Errorf(apierr.Unsafe, "validating resolvers would reject zone %[1]s, because its signed parent %[2]s would have no NS records for it; keep those NS records until %[1]s is deleted", zone, parent.Name)
	case answersUnder(before, holder, zone):
		return apierr.Errorf(apierr.Unsafe, "creating zone %[1]s would break names under it that resolve now: its signed parent %[2]s does not delegate it, so validating resolvers would reject them; first add NS records for the new zone to %[2]s", zone, parent.Name)
	}
	return nil
}

// mayBeValidated reports whether resolvers may have a DS record or a trust anchor for a zone.
func mayBeValidated(state *policy.State, zone dnszone.Name) bool {
	s := state.Signings.Ref(zone.Key())
	switch {
	case s == nil:
		z, ok := state.Zones.Get(zone.Key())
		return ok && state.Presigned(z)
	case s.Leaving != "" && dsGone(s):
		return s.Trusted && state.Clock < s.Parent.Settles
	}
	return hasDS(s) || s.Imported || s.Trusted || Step(s) != stepSign
}

// alreadyBroken reports whether a zone, or one above it, has a broken delegation.
func alreadyBroken(s *policy.State, z *dnszone.Zone) bool {
	var chain []*dnszone.Zone
	for ; z != nil; z = servedParent(s, z.Name) {
		chain = append(chain, z)
	}
	return len(BrokenDelegations(s, chain)) > 0
}

// answersUnder reports whether a zone's records or services answer at or below a name, also through a wildcard.
func answersUnder(s *policy.State, z *dnszone.Zone, top dnszone.Name) bool {
	steered := map[dnszone.Name]bool{} // with empty non-terminals
	for _, o := range s.Services.Refs {
		for _, name := range o.Spec.Owners() {
			if name.Under(z.Name) && s.ZoneFor(name).Name == z.Name {
				for ; name != z.Name; name = name.Parent() {
					steered[name] = true
				}
			}
		}
	}

	exists := func(name dnszone.Name) bool { return steered[name] || z.Owner(name) != nil }
	encloser := top
	for encloser != z.Name && !exists(encloser) {
		encloser = encloser.Parent()
	}

	const asterisk = "\x01*" // the label in wire form
	return encloser == top || exists(asterisk+encloser)
}
