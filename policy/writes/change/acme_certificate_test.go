package change

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/feature"
)

func TestFailedOrdersBackOff(t *testing.T) {
	for level, want := range map[int]time.Duration{feature.Backoff - 1: 32 * time.Minute, feature.Backoff: 24 * time.Hour} {
		cl := startCluster(t).withLevel(level)
		var wait int64
		for range 70 {
			cl.acceptChange(Change{Clock: cl.s.Clock + wait, Body: ClaimCertificate{ID: "c", Holder: "a"}})
			cl.accept(FinishCertificate{ID: "c", Holder: "a"})
			wait = cl.s.Certificates.Ref("c").Until - cl.s.Clock
		}
		mustEqual(t, "the longest wait", time.Duration(wait), want)
	}
}
