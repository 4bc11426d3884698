package snapshot

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// A responder is what answers a name: a service, and ordinary records for the types that it lacks. Either may be nil.
type responder struct {
	svc   *Service
	owner *dnszone.Owner
}

// responderOf returns what answers a name, which may be a wildcard above it. svc is the snapshot's version of a service
// that may have the name, or nil. It counts only if no zone holds the name. Nothing answers below a delegation or DNAME.
func (s *Snapshot) responderOf(name dnszone.Name, svc *Service) (r responder) {
	static := s.State.ZoneFor(name)
	if static == nil {
		if svc != nil && slices.Contains(svc.Spec().Owners(), name) {
			r.svc = svc
		}
		return r
	}

	owner, _, hidden := dnszone.Lookup(s.zones[static.Name.Key()].Owners, static.Name, name)
	if hidden {
		return r
	}

	r.owner = owner
	if owner != nil && owner.Service > 0 {
		r.svc = s.Services.At(owner.Service - 1)
	}
	return r
}

// Steers reports whether a service answers the queries of an RR type for a name. It does so for CNAME too, which no
// steered name has among its ordinary records.
func (s *Snapshot) Steers(name dnszone.Name, typ uint16) bool {
	svc := s.responderOf(name, nil).svc
	if svc == nil || !slices.Contains(svc.Spec().Owners(), name) {
		return false
	}

	k, ok := policy.AnswerKindOf(typ)
	return typ == dnszone.TypeCNAME || (ok && svc.tree.Serves[k])
}

// SteersAddresses reports whether a service, which may be a wildcard, answers a name with A or AAAA records.
func (s *Snapshot) SteersAddresses(name dnszone.Name) bool {
	svc := s.responderOf(name, nil).svc
	return svc != nil && slices.ContainsFunc(svc.AppendTypes(nil), func(typ uint16) bool { return typ == dnszone.TypeA || typ == dnszone.TypeAAAA })
}

// inside returns the responder for the inside sources of r's service.
func (r responder) inside() responder {
	r.svc = cmp.Or(insideOf(r.svc), r.svc)
	return r
}

// serves reports whether r's service has endpoints with a kind of answer.
func (r responder) serves(k policy.AnswerKind) bool { return r.svc != nil && r.svc.tree.Serves[k] }

// outcome returns the outcome for a class of clients, or nil if ordinary records answer the kind.
func (r responder) outcome(k policy.AnswerKind, class uint16) *outcome {
	if r.svc == nil {
		return nil
	}
	if own, ok := r.svc.Kind(k.Type()); ok {
		return &r.svc.outcomes[own][class]
	}
	return nil
}

// records returns the ordinary records that answer a kind, or nil.
func (r responder) records(k policy.AnswerKind) *dnszone.RRset {
	if r.owner == nil {
		return nil
	}

	for i := range r.owner.RRsets {
		if set := &r.owner.RRsets[i]; set.Type == k.Type() || set.Type == dnszone.TypeCNAME {
			return set
		}
	}
	return nil
}

// meanTTL returns the mean TTL of the records that a class of clients gets for a kind. No records count as 0.
func (r responder) meanTTL(k policy.AnswerKind, class uint16) float64 {
	if o := r.outcome(k, class); o != nil {
		return r.svc.meanTTL(o)
	}
	if set := r.records(k); set != nil {
		return float64(set.TTL)
	}
	return 0
}

// meanTTL returns the mean TTL of the answers of an outcome.
func (svc *Service) meanTTL(o *outcome) (mean float64) {
	if d := o.division; d != nil {
		for _, c := range d.choices {
			mean += c.weight * svc.meanTTL(&d.outcomes[c.set])
		}
		return mean
	}

	for i, at := range o.sets {
		mean += o.probs[i] * float64(min(o.ttl, svc.Sets[at].TTL))
	}
	return mean
}

// An answer is the records of one response, with their origin. The zero answer is an empty one.
type answer struct {
	records            string // as in a zone file, sorted
	endpoints, regions string // "" for ordinary records
}

// recordsText formats records so that equal answers have equal text.
func recordsText(typ uint16, data [][]byte) string {
	var list []string
	for _, d := range slices.SortedFunc(slices.Values(data), bytes.Compare) {
		text, _ := zonefile.FormatRData(typ, d) // they were validated on input
		list = append(list, text)
	}

	if typ == dnszone.TypeCNAME {
		return "CNAME " + strings.ToLower(strings.Join(list, ""))
	}
	return strings.Join(list, "+")
}

// answerOf returns the answer that the set with an index gives to a query of a kind. The index may be -1.
func (svc *Service) answerOf(index int32, k policy.AnswerKind) answer {
	if index < 0 {
		return answer{}
	}

	set := &svc.Sets[index]
	a := answer{endpoints: strings.Join(set.Endpoints, "+"), regions: strings.Join(set.Regions, "+")}
	switch {
	case set.CNAME != "":
		a.records = recordsText(dnszone.TypeCNAME, [][]byte{[]byte(set.CNAME)})
	case set.Type == k.Type():
		a.records = recordsText(set.Type, set.Data)
	default:
		return answer{}
	}
	return a
}

// A distribution holds the probability of each answer, by its records.
type distribution map[string]likelyAnswer

type likelyAnswer struct {
	answer
	probability float64
}

func (d distribution) add(a answer, probability float64) {
	known, ok := d[a.records]
	if !ok {
		known.answer = a
	}
	known.probability += probability
	d[a.records] = known
}

// distribution returns the answers that a class of clients gets for a kind.
func (r responder) distribution(k policy.AnswerKind, class uint16) distribution {
	if o := r.outcome(k, class); o != nil {
		return r.svc.distribution(o, k)
	}

	d, only := distribution{}, answer{}
	if set := r.records(k); set != nil {
		only.records = recordsText(set.Type, set.Data)
	}
	d.add(only, 1)
	return d
}

// distribution returns the answers that an outcome gives to the queries of a kind.
func (svc *Service) distribution(o *outcome, k policy.AnswerKind) distribution {
	d, rest := distribution{}, 1.0
	for i, at := range o.sets {
		d.add(svc.answerOf(at, k), o.probs[i])
		rest -= o.probs[i]
	}

	if rest > 1e-9 {
		d.add(answer{}, rest)
	}
	return d
}

// noAnswer stands for an empty answer in a move.
const noAnswer = "nothing"

// moveNames returns the From and To of a move between two answers: the coarsest names that differ.
func moveNames(from, to answer) [2]string {
	name := func(a answer) string {
		switch {
		case a.records == "":
			return noAnswer
		case a.endpoints == "":
			return a.records
		case from.endpoints == to.endpoints:
			return a.endpoints + " (" + a.records + ")"
		case from.regions == to.regions && from.endpoints != "" && to.endpoints != "":
			return a.endpoints
		}
		return cmp.Or(a.regions, a.endpoints)
	}
	return [2]string{name(from), name(to)}
}

// flows holds the share of some clients that makes each move, by its From and To.
type flows map[[2]string]float64

// classFlows returns the moves of the clients of a cohort.
func (c *Comparison) classFlows(t transition, k policy.AnswerKind, p cohort) flows {
	least, total := flows{}, 0.0
	if !sameRecords(t.before, t.after, k, p.was, p.now) {
		least, total = minimalFlows(t.before.distribution(k, p.was), t.after.distribution(k, p.now))
	}
	if c.rough && total > 0 {
		return least
	}

	if sampled, share := networkFlows(t, k, p); share > total+sampleTolerance || (share > 0 && total == 0) {
		return sampled
	}
	return least
}

// sameRecords reports whether services give two classes the same records, in the same order and with the same
// probabilities. That is the usual case in a large change, and is much cheaper to find than the distributions.
func sameRecords(before, after responder, k policy.AnswerKind, was, now uint16) bool {
	from, to := before.outcome(k, was), after.outcome(k, now)
	if from == nil || to == nil || !slices.Equal(from.probs, to.probs) {
		return false
	}

	return slices.EqualFunc(from.sets, to.sets, func(i, j int32) bool {
		if i < 0 || j < 0 {
			return i == j
		}
		a, b := &before.svc.Sets[i], &after.svc.Sets[j]
		return a.Type == b.Type && a.CNAME == b.CNAME && slices.EqualFunc(a.Data, b.Data, bytes.Equal)
	})
}

// minimalFlows returns the moves when one distribution replaces another, and their sum. It assumes that the share
// common to both stays where it is.
func minimalFlows(before, after distribution) (moves flows, total float64) {
	surplus := func(of, over distribution) (list []likelyAnswer) {
		for _, records := range slices.Sorted(maps.Keys(of)) {
			if d := of[records].probability - over[records].probability; d > 1e-9 {
				list = append(list, likelyAnswer{of[records].answer, d})
			}
		}
		return list
	}

	losses, gains := surplus(before, after), surplus(after, before)
	for _, from := range losses {
		total += from.probability
	}

	moves = flows{}
	for _, from := range losses {
		for _, to := range gains {
			moves[moveNames(from.answer, to.answer)] += from.probability * to.probability / total
		}
	}
	return moves, total
}
