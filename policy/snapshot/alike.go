package snapshot

import (
	"slices"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/policy"
)

// likeness is all that decides how a service is answered but for its name. Services that share one are compiled once.
type likeness struct {
	steering policy.SteeringID
	ttl      policy.TTL
	families string
	sticks   bool
	sticky   policy.Sticky // with its defaults
	answers  int
}

func likenessOf(svc *policy.Service) likeness {
	l := likeness{steering: svc.SteeringID(), ttl: svc.TTLRange(), families: svc.Families, answers: svc.Answers, sticks: svc.Sticky != nil}
	if l.sticks {
		l.sticky = svc.Sticky.WithDefaults()
	}
	return l
}

// recentOutcomes lets services share equal lists of outcomes. An outcome names answers by number, so services
// with different pools in the same regions mostly have the same list.
type recentOutcomes [32]atomic.Pointer[[]outcome]

// share returns a list equal to the given one.
func (r *recentOutcomes) share(list []outcome) []outcome {
	var sum uint64
	for i := range list {
		sum = mix(sum ^ uint64(list[i].only)<<40 ^ uint64(len(list[i].sets))<<32 ^ uint64(list[i].ttl))
	}
	slot := &r[sum%uint64(len(r))]
	if known := slot.Load(); known != nil && slices.EqualFunc(*known, list, sameOutcome) {
		return *known
	}
	own := append(make([]outcome, 0, len(list)), list...)
	slot.Store(&own)
	return own
}
