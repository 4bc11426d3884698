package rollover

import (
	"cmp"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// FirstDenial returns the kind of denial with which a zone starts to be signed. Unless the policy names one, it is NSEC3,
// so that strangers cannot list the names. A zone whose keys are imported keeps the kind that its records show.
func FirstDenial(z *dnszone.Zone, p zonesign.Policy, imported bool, level int) zonesign.Denial {
	switch {
	case level < feature.HashedNames:
		return legacyDenial(p)
	case p.Denial != "":
		return p.Denial
	case len(z.Name) > zonesign.MaxNSEC3Zone, imported && z.Owner(z.Name).Find(dnszone.TypeNSEC3PARAM) == nil:
		return zonesign.DenialNSEC
	}
	return zonesign.DenialNSEC3
}

// nextDenial returns the Denial and FormerDenial of a signed zone under a new policy. A policy that names no kind keeps
// the zone's.
func nextDenial(was *zonesign.Signing, p zonesign.Policy, level int) (denial, former zonesign.Denial) {
	switch {
	case level < feature.HashedNames:
		return legacyDenial(p), ""
	case p.Denial != "" && was.Policy.Denial == "":
		return p.Denial, was.Denial
	}
	return cmp.Or(p.Denial, was.Denial), was.FormerDenial
}

// firstFormerDenial returns the FormerDenial of a zone that starts to be signed. It is empty if the kind was named below
// feature.HashedNames, or not at all.
func firstFormerDenial(p zonesign.Policy, level int) zonesign.Denial {
	if level < feature.HashedNames {
		return ""
	}
	return p.Denial
}

// Revert is like [Configure], for a policy that an undo, a rollback or a restore brings back. If that names no kind of
// denial, the zone returns to the kind that it had before one was named.
func Revert(was *zonesign.Signing, z *dnszone.Zone, p zonesign.Policy, now LogPosition) *zonesign.Signing {
	s := Configure(was, z, p, now)
	s.FormerDenial = cmp.Or(was.FormerDenial, s.FormerDenial)
	if p.Denial == "" && was.Policy.Denial != "" {
		s.Denial = cmp.Or(s.FormerDenial, legacyDenial(p))
	}
	return s
}
