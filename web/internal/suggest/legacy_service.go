package suggest

import (
	"slices"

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

// separateMixedFamilies steers a new service's families independently if its sites differ in them, or have a flattened
// hostname, which can gain or lose one. Below feature.IPv4First, regions with both take all clients from the others.
func separateMixedFamilies(svc *policy.Service, sites []*site, flattens bool) {
	dualStack := len(slices.DeleteFunc(slices.Clone(sites), (*site).lacksFamily))
	if (dualStack > 0 && dualStack < len(sites)) || (flattens && len(sites) > 1) {
		svc.Families = policy.FamiliesIndependent
	}
}

// separateFamilies steers the families of some services independently. Below feature.IPv4First, a service that does not
// set families steers them together.
func (ed *editor) separateFamilies(ids []string) {
	if len(ids) == 0 {
		return
	}

	for _, id := range ids {
		svc := ed.service(id)
		svc.Families = policy.FamiliesIndependent
		ed.put("service", svc)
	}
	ed.note("Sets families: independent on %s, so that regions with both IPv4 and IPv6 take no clients from the others.", brief(ids))
}
