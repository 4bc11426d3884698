package assess

import (
	"cmp"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// CertificateWarning is how long before its expiry a server's certificate needs attention.
const CertificateWarning = 7 * 24 * time.Hour

// Expiring returns the certificates that have expired or soon will, the earliest first. One that several vantages
// saw at a check is listed once.
func Expiring(seen []policy.SeenCertificate, now time.Time) (list []policy.SeenCertificate) {
	for _, c := range seen {
		if c.Expires.Sub(now) <= CertificateWarning {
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
