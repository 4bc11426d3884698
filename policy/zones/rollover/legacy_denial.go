package rollover

import (
	"cmp"

	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// legacyDenial returns a zone's kind of denial below feature.HashedNames, where it follows from the policy alone.
func legacyDenial(p zonesign.Policy) zonesign.Denial { return cmp.Or(p.Denial, zonesign.DenialNSEC) }
