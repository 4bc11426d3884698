package dnszone

// Lookup returns the owner that answers for n in a zone's tree, and that owner's name. It is n's own owner, or the
// wildcard of its closest encloser (RFC 4592 section 3.3.1), or nil. If a delegation at or above n, or a DNAME above
// it, occludes the name, Lookup returns that owner and sets hidden.
//
// This is the simple version of the lookup that the answer path does, for callers that do not need its speed.
func Lookup(owners *OwnerTable, apex, n Name) (o *Owner, at Name, hidden bool) {
	if !n.Under(apex) {
		return nil, "", false
	}

	at = n
	for skip := n.Labels() - apex.Labels(); skip >= 0; skip-- {
		at = n
		for range skip {
			at = at.Parent()
		}

		next, ok := owners.Get(at.Key())
		if !ok {
			if len(at.Parent())+2 > MaxNameLength {
				return nil, "", false
			}
			at = "\x01*" + at.Parent()
			o, _ = owners.Get(at.Key())
			return o, at, false
		}

		o = next
		if (at != apex && o.Find(TypeNS) != nil) || (at != n && o.Find(TypeDNAME) != nil) {
			return o, at, true
		}
	}

	return o, at, false
}
