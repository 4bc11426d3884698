package notification

import (
	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/feature"
)

// Validate validates r at the latest feature level.
//
// Deprecated: Use [Receiver.ValidateAt].
func (r *Receiver) Validate(at string, regions map[string]int, owners map[dnszone.Name]string, p *apierr.Problems) {
	r.ValidateAt(feature.Latest, at, regions, owners, p)
}
