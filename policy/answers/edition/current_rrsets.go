package edition

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// CurrentRRsets returns a function that lists every record that a client without a location may get from a service,
// given the verdicts and controls of s. It omits empty sets.
func CurrentRRsets(s *policy.State) func(*policy.Service) []dnszone.RRset {
	e := newEvaluator(s)
	return func(svc *policy.Service) []dnszone.RRset {
		return slices.DeleteFunc(e.rrsets(svc, true, false), isEmpty)
	}
}
