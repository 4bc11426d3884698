package snapshot

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// Some answers follow a hash of the client's network: those of a sticky service, the choice between hostnames and
// addresses, and who is shed. Such clients can trade places while the distribution stays the same, because the hash
// includes the names of endpoints and branches. This file compares them by a sample of networks.

const (
	networkSamples  = 1024
	sampleTolerance = 0.04 // the sample counts only if it moves this much more than the least possible
)

// networkFlows returns the moves of a cohort whose answers follow their networks before or after a change, and their
// sum. The sum is 0 only if no such network gets other answers.
func networkFlows(t transition, k policy.AnswerKind, p cohort) (moves flows, total float64) {
	was, is := t.before.svc, t.after.svc
	from, to := t.before.outcome(k, p.was), t.after.outcome(k, p.now)
	if from == nil || to == nil || (!from.followsNetwork() && !to.followsNetwork()) {
		return nil, 0
	}

	rehashed := p.rehashed || was.networkLength(p.ipv6) != is.networkLength(p.ipv6)
	alike := was.outcomeHash(from, k) == is.outcomeHash(to, k)
	if alike && !rehashed {
		return nil, 0
	}

	var pairs [][2]lot // in a fixed order, because floating-point sums depend on it
	counts := map[[2]lot]float64{}
	for i := range uint64(networkSamples) {
		client, same := mix(i), mix(i)
		if rehashed {
			same = mix(client)
		}

		pair := [2]lot{was.lotOf(from, client), is.lotOf(to, same)}
		if counts[pair] == 0 {
			pairs = append(pairs, pair)
		}
		counts[pair]++
	}

	moves = flows{}
	for _, pair := range pairs {
		part := counts[pair] / networkSamples
		some, sum := minimalFlows(was.answersOf(pair[0], k), is.answersOf(pair[1], k))
		for move, share := range some {
			moves[move] += part * share
		}
		total += part * sum
	}

	if total == 0 {
		return unsampledFlows(was.distribution(from, k))
	}
	return moves, total
}

// unsampledFlows stands for the moves that a sample has missed: a trace of the clients, from the rarest answer to the
// commonest.
func unsampledFlows(d distribution) (moves flows, total float64) {
	list := slices.SortedFunc(maps.Values(d), func(a, b likelyAnswer) int {
		return cmp.Or(cmp.Compare(a.probability, b.probability), strings.Compare(a.records, b.records))
	})
	if len(list) < 2 {
		return nil, 0
	}
	return flows{moveNames(list[0].answer, list[len(list)-1].answer): fallbackShare}, fallbackShare
}

// followsNetwork reports whether the answer depends on the client's network within its class.
func (o *outcome) followsNetwork() bool {
	d := o.division
	if d != nil && d.by == byQueryDraw {
		return slices.ContainsFunc(d.outcomes, func(band outcome) bool { return band.followsNetwork() })
	}
	return d != nil || o.choices != nil
}

// networkLength returns the length of the prefixes that count as one client in an address family.
func (svc *Service) networkLength(ipv6 bool) int {
	lengths := cmp.Or(svc.sticky, &defaultSticky)
	if ipv6 {
		return lengths.IPv6
	}
	return lengths.IPv4
}

// A lot holds the answers from which the queries of one network draw at random: those below a choice, or else all of
// an outcome.
type lot struct {
	outcome *outcome
	choice  *choice
}

// lotOf returns the lot of the network with a hash, as [Service.Decide] finds it. Where each query draws its band, the
// hash stands for that draw too.
func (svc *Service) lotOf(o *outcome, client uint64) lot {
	for d := o.division; d != nil; d = o.division {
		o = &d.outcomes[d.part(client)]
	}
	if o.choices == nil {
		return lot{outcome: o}
	}

	c := rendezvous(o.choices[:o.topLevel], client)
	for svc.sticky != nil && c.n > 0 {
		c = rendezvous(o.below(c), client)
	}
	return lot{o, c}
}

// below returns the children of a choice.
func (o *outcome) below(c *choice) []choice { return o.choices[c.from : c.from+c.n] }

// answersOf returns the answers that a lot gives to the queries of a kind.
func (svc *Service) answersOf(l lot, k policy.AnswerKind) distribution {
	if l.choice == nil {
		return svc.distribution(l.outcome, k)
	}

	d := distribution{}
	var add func(c *choice, probability float64)
	add = func(c *choice, probability float64) {
		level := l.outcome.below(c)
		if len(level) == 0 {
			d.add(svc.answerOf(c.set, k), probability)
		}

		total := totalWeight(level)
		for i := range level {
			add(&level[i], probability*level[i].weight/total)
		}
	}

	add(l.choice, 1)
	return d
}

func totalWeight(level []choice) (total float64) {
	for _, c := range level {
		total += c.weight
	}
	return total
}

// AnswersLike reports whether every client gets the same records from two versions of a service, whatever their TTLs.
func (svc *Service) AnswersLike(other *Service) bool {
	for k := range policy.AnswerKinds {
		if len(svc.outcomes[k]) != len(other.outcomes[k]) {
			return false
		}

		for class := range svc.outcomes[k] {
			if svc.outcomeHash(&svc.outcomes[k][class], k) != other.outcomeHash(&other.outcomes[k][class], k) {
				return false
			}
		}
	}
	return svc.inside == nil || svc.inside.AnswersLike(other.inside)
}

// outcomeHash returns a hash of the records that an outcome gives each network. It ignores the order of choices, and
// the names that decide nothing.
func (svc *Service) outcomeHash(o *outcome, k policy.AnswerKind) uint64 {
	var choiceHash func(c *choice) uint64
	choiceHash = func(c *choice) uint64 {
		if c.n == 0 {
			return hashName(svc.answerOf(c.set, k).records)
		}
		return levelHash(o.below(c), svc.sticky != nil, choiceHash)
	}

	switch d := o.division; {
	case d != nil && o.followsNetwork():
		return levelHash(d.choices, d.by != byQueryDraw, func(c *choice) uint64 { return svc.outcomeHash(&d.outcomes[c.set], k) })
	case o.choices != nil:
		return levelHash(o.choices[:o.topLevel], true, choiceHash)
	}

	var level []choice
	for i, set := range o.sets {
		level = append(level, choice{weight: o.probs[i], set: set})
	}
	if rest := 1 - totalWeight(level); level != nil && rest > 1e-9 { // some band gets no answer
		level = append(level, choice{weight: rest, set: -1})
	}
	return levelHash(level, false, choiceHash)
}

// levelHash combines the hashes of the choices in one level. Their seeds count only if networks choose by them.
func levelHash(level []choice, byNetwork bool, hashOf func(*choice) uint64) uint64 {
	var sum, first uint64
	total, alike := totalWeight(level), true
	for i := range level {
		c := &level[i]
		h := hashOf(c)
		if i == 0 {
			first = h
		}
		alike = alike && h == first

		if byNetwork {
			h = mix(h) ^ c.seed
		}
		sum += mix(mix(h) + uint64(math.Round(c.weight/total*1e9)))
	}

	if alike {
		return first
	}
	return sum
}
