package snapshot

import (
	"slices"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/policy"
)

// serviceKey holds everything except the names that determines a service's answers. Services with equal keys are
// compiled once.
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

// outcomeTable holds a service's outcomes by answer kind and client class. It is empty for a kind that no endpoint has.
type outcomeTable [policy.AnswerKinds][]outcome

// noOutcomes is the table of a service that has not been evaluated yet.
var noOutcomes outcomeTable

// outcomeCache lets services share equal outcome tables. An outcome refers to answers by index, so services with
// different pools in the same regions usually have equal tables.
type recentOutcomes [32]atomic.Pointer[outcomeTable]

// intern returns a shared table equal to the given one. It does not retain its argument.
func (r *recentOutcomes) share(table *outcomeTable) *outcomeTable {
	var sum uint64
	for k, list := range table {
		for i := range list {
			sum = mix(sum ^ uint64(k)<<56 ^ uint64(list[i].only)<<40 ^ uint64(len(list[i].sets))<<32 ^ uint64(list[i].ttl))
		}
	}
	slot := &r[sum%uint64(len(r))]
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
