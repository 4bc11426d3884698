package delegation

import "golang.org/x/net/publicsuffix"

// editedAt says where the owner of a zone changes its delegation.
func editedAt(zone string) string {
	if domain, _ := publicsuffix.EffectiveTLDPlusOne(zone); domain == zone {
		return "at the registrar"
	}
	return "in the parent zone"
}
