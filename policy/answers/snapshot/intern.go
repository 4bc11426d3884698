package snapshot

import (
	"slices"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/policy"
)

// serviceKey holds everything except the names that determines a service's answers. Services with equal keys are
// compiled once.
type serviceKey struct {
	steering  policy.SteeringID
	ttl       policy.TTL
	families  string
	hasSticky bool
	sticky    policy.Sticky // with its defaults
	answers   int
}

func serviceKeyOf(svc *policy.Service, level int) serviceKey {
	key := serviceKey{steering: svc.SteeringID(), ttl: svc.TTLRange(level), families: svc.Families, answers: svc.Answers, hasSticky: svc.Sticky != nil}
	if key.hasSticky {
		key.sticky = svc.Sticky.WithDefaults()
	}
	return key
}

// outcomeTable holds a service's outcomes by answer kind and client class. It is empty for a kind that no endpoint has.
type outcomeTable [policy.AnswerKinds][]outcome

// noOutcomes is the table of a service that has not been evaluated yet.
var noOutcomes outcomeTable

// outcomeCache lets services share equal outcome tables. An outcome refers to answers by index, so services with
// different pools in the same regions usually have equal tables.
type outcomeCache [32]atomic.Pointer[outcomeTable]

// intern returns a shared table equal to the given one. It does not retain its argument.
func (c *outcomeCache) intern(table *outcomeTable) *outcomeTable {
	var sum uint64
	for k, list := range table {
		for i := range list {
			sum = mix(sum ^ uint64(k)<<56 ^ uint64(list[i].only)<<40 ^ uint64(len(list[i].sets))<<32 ^ uint64(list[i].ttl))
		}
	}

	slot := &c[sum%uint64(len(c))]
	sameList := func(a, b []outcome) bool { return slices.EqualFunc(a, b, sameOutcome) }
	if known := slot.Load(); known != nil && slices.EqualFunc(known[:], table[:], sameList) {
		return known
	}

	own := new(outcomeTable)
	for k, list := range table {
		own[k] = append(own[k], list...)
	}

	slot.Store(own)
	return own
}
