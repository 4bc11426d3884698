package snapshot

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// isProof reports whether an RRset holds RRSIG, NSEC or NSEC3 records.
func isProof(set dnszone.RRset) bool { return dnszone.IsSignatureOrDenial(set.Type) }

// updateProofVisibility hides an earlier signer's RRSIG, NSEC and NSEC3 records while Meridian signs the zone, along
// with names that have nothing else. Otherwise it shows them. It visits every name, so it runs only when signing starts
// or ends.
func (z *Zone) updateProofVisibility() {
	for key, static := range z.static.Owners.All {
		if !slices.ContainsFunc(static.RRsets, isProof) {
			continue
		}
		if z.Owners == z.static.Owners {
			z.Owners = z.Owners.Copy()
		}
		z.edit(dnszone.NameOfKey(key), func(o *dnszone.Owner) { o.RRsets = static.RRsets })
	}
}

// hideProofs removes an earlier signer's records from an owner that is being edited, if Meridian signs the zone.
func (z *Zone) hideProofs(o *dnszone.Owner) {
	if z.Signing != nil && slices.ContainsFunc(o.RRsets, isProof) {
		o.RRsets = slices.DeleteFunc(slices.Clone(o.RRsets), isProof)
	}
}
