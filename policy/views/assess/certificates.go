package assess

import (
	"cmp"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// CertificateWarning is how long before its expiry a server's certificate needs attention, at the most.
const CertificateWarning = 7 * 24 * time.Hour

// RenewalOverdue reports whether a certificate has at most a quarter of its lifetime left, and at most limit. ACME
// clients renew with a third or more left. If issued is zero, only the limit counts.
func RenewalOverdue(issued, expires, now time.Time, limit time.Duration) bool {
	return expires.Sub(now) <= min(limit, max(0, expires.Sub(issued)/4))
}

// Expiring returns the certificates whose renewal is overdue, the earliest first. One that several vantages
// saw at a check is listed once.
func Expiring(seen []policy.SeenCertificate, now time.Time) (list []policy.SeenCertificate) {
	for _, c := range seen {
		if RenewalOverdue(c.Issued, c.Expires, now, CertificateWarning) {
			list = append(list, c)
		}
	}

	slices.SortFunc(list, func(a, b policy.SeenCertificate) int {
		return cmp.Or(a.Expires.Compare(b.Expires), cmp.Compare(a.Check, b.Check), cmp.Compare(a.SeenBy, b.SeenBy))
	})
	return slices.CompactFunc(list, func(a, b policy.SeenCertificate) bool {
		return a.Check == b.Check && a.Expires.Equal(b.Expires)
	})
}
