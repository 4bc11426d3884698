package snapshot

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// AppendTypes appends every RR type that some endpoint of the service can answer with, regardless of health and on
// either side. A type may appear twice.
func (s *Service) AppendTypes(types []uint16) []uint16 {
	if s.aliases {
		types = append(types, dnszone.TypeCNAME)
	}

	for k := range policy.AnswerKinds {
		if s.tree.Serves[k] && (!s.aliases || s.hasRecords(k)) {
			types = append(types, k.Type())
		}
	}

	if s.inside != nil {
		return s.inside.AppendTypes(types)
	}
	return types
}

// hasRecords reports whether some endpoint answers a kind with records, and not with a CNAME.
func (s *Service) hasRecords(k policy.AnswerKind) bool {
	return slices.ContainsFunc(s.tree.Pools, func(p *steer.Pool) bool {
		return slices.ContainsFunc(p.Answers, func(a steer.Answers) bool { return a.Find(k) != nil })
	})
}

// Standbys returns the answers that a failover is likely to need: those of each pool by itself. For answers with
// several endpoints it assumes equal weights, and includes a small pool's answers with any one endpoint missing.
func (s *Service) Standbys() (sets []AnswerSet) {
	for _, p := range s.Pools() {
		for k := range policy.AnswerKinds {
			var picks []steer.Pick
			for i := range p.Members {
				if p.Members[i].Has[k] {
					picks = append(picks, steer.Pick{Pool: p, Member: i, Probability: 1})
				}
			}
			for _, v := range standbyVariants(picks, s.spec.Spec.Answers) {
				sets = append(sets, newAnswerSet(v.picks, k, s.TTL))
			}
		}
	}

	return sets
}

// standbyVariants returns the variants of one pool for [Service.Standbys].
func standbyVariants(picks []steer.Pick, answers int) []variant {
	if answers <= 1 {
		return singleVariants(picks)
	}

	list := multiVariants(picks, answers)
	if len(picks) <= 2*answers {
		for i := range picks {
			list = append(list, multiVariants(slices.Concat(picks[:i], picks[i+1:]), answers)...)
		}
	}
	return list
}
