package suggest

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// spellOutDefaults gives a new service the values that are defaults only from feature.SafeDefaults, as far as a lower
// level has them.
func spellOutDefaults(svc *policy.Service, level int) {
	svc.TTL = &policy.TTL{Max: policy.DefaultTTL, Min: policy.DefaultTTL}
	if level >= feature.Responsive {
		svc.LastResort = &policy.LastResort{Mode: policy.ResortResponsive}
	}
}
