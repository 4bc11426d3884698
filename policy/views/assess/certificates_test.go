package assess

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

func TestExpiringDependsOnLifetime(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	for _, c := range []struct {
		left, lifetime time.Duration // in hours; a lifetime of 0 is unknown
		want           int
	}{
		{159, 160, 0}, {53, 160, 0}, {39, 160, 1}, {-1, 160, 1}, {169, 2160, 0}, {167, 2160, 1}, {159, 0, 1}, {-1, -100, 1},
	} {
		seen := policy.SeenCertificate{Expires: now.Add(c.left * time.Hour)}
		if c.lifetime != 0 {
			seen.Issued = seen.Expires.Add(-c.lifetime * time.Hour)
		}
		if got := len(Expiring([]policy.SeenCertificate{seen}, now)); got != c.want {
			t.Errorf("%d of %d hours left: %d warnings", c.left, c.lifetime, got)
		}
	}
}
