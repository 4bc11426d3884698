package snapshot

import (
	"cmp"
	"math"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// A division assigns the clients of a class to several outcomes: first to the bands of gradual moves, and then, within
// each band, to the parts that are shed.
type division struct {
	by       criterion
	choices  []choice // set is an index into outcomes
	outcomes []outcome
}

// A criterion is what decides a client's part of a division.
type criterion uint8

const (
	// byShedding is rendezvous hashing of the client's network. A draw for each query would move large resolvers back and
	// forth, and the load would never settle. The first choice is for the networks that stay.
	byShedding criterion = iota

	// For these two, the choices are bands, and each seed is the first draw above the band.
	byQueryDraw
	byNetworkDraw // it never changes, so a network moves once while a percentage rises or falls
)

// sameDivision reports whether a and b assign clients to the same outcomes. Either may be nil.
func sameDivision(a, b *division) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.by == b.by && slices.Equal(a.choices, b.choices) && slices.EqualFunc(a.outcomes, b.outcomes, sameOutcome)
}

// partOf returns the index of a query's outcome in a division, and the length of the prefix that decides it. It does not
// allocate.
func (svc *Service) partOf(d *division, src *clientSource, random uint64) (index int32, length uint8) {
	if d.by == byQueryDraw {
		return d.part(random), 0
	}

	client, length := svc.networkOf(src)
	return d.part(client), length
}

// networkOf returns the hash of a client's network, and the length of its prefix.
func (svc *Service) networkOf(src *clientSource) (hash uint64, length uint8) {
	return stickyHash(cmp.Or(svc.sticky, &defaultSticky), src.addr, src.bits)
}

// part returns the index of the outcome for the hash of a network, or for the random number of a query.
func (d *division) part(client uint64) int32 {
	if d.by == byShedding {
		return rendezvous(d.choices, client).set
	}

	i, draw := int32(0), drawOf(client)
	for uint64(draw) >= d.choices[i].seed {
		i++
	}
	return i
}

// drawOf returns a client's draw for gradual moves, from 0 to 99. It is independent of the choices within its band.
func drawOf(client uint64) int {
	const seed = 0x6d6f766573 // any constant
	return int(mix(client^seed) % 100)
}

// whole returns the outcome that stands for all of the division. Its sets and probabilities cover every part, and its
// tier is the worst.
func (d *division) whole() outcome {
	whole := outcome{division: d}
	for i, o := range d.outcomes {
		whole.ttl = max(whole.ttl, o.ttl)
		whole.tier = max(whole.tier, o.tier)
		for j, set := range o.sets {
			at := slices.Index(whole.sets, set)
			if at < 0 {
				at = len(whole.sets)
				whole.sets = append(whole.sets, set)
				whole.probs = append(whole.probs, 0)
			}
			whole.probs[at] += d.choices[i].weight * o.probs[j]
		}
	}
	return whole
}

// eachPart calls visit for each outcome without a division that o consists of.
func (o *outcome) eachPart(visit func(*outcome)) {
	if o.division == nil {
		visit(o)
		return
	}

	for i := range o.division.outcomes {
		o.division.outcomes[i].eachPart(visit)
	}
}

// tiers returns the tiers that the clients of an outcome are served from.
func (o *outcome) tiers() (all Tiers) {
	if o.division == nil {
		return 1 << o.tier
	}

	o.eachPart(func(part *outcome) { all |= 1 << part.tier })
	return all
}

// sheds reports whether some clients of an outcome are shed.
func (o *outcome) sheds() bool {
	d := o.division
	return d != nil && (d.by == byShedding || slices.ContainsFunc(d.outcomes, func(band outcome) bool { return band.sheds() }))
}

// classOutcome returns the outcome of a class with some bands. overflows returns the parts that a band's tree sheds, and
// may be nil.
func (b *outcomeBuilder) classOutcome(bands []steer.Band, k policy.AnswerKind, overflows func(*steer.Tree) []steer.Overflow) outcome {
	return b.mixture(bands, func(band *steer.Band) outcome {
		o := b.outcome(band.Result, k)
		if overflows == nil {
			return o
		}
		return b.withOverflows(o, overflows(band.Tree), band.Tree, k)
	})
}

// mixture returns the outcome of a class, given that of each of its bands.
func (b *outcomeBuilder) mixture(bands []steer.Band, outcomeOf func(*steer.Band) outcome) outcome {
	if len(bands) == 1 {
		return outcomeOf(&bands[0])
	}

	d := &division{by: b.svc.drawsBy(bands)}
	for i := range bands {
		o, last := outcomeOf(&bands[i]), len(d.outcomes)-1
		if last < 0 || !sameOutcome(d.outcomes[last], o) {
			last++
			d.outcomes = append(d.outcomes, o)
			d.choices = append(d.choices, choice{set: int32(last)})
		}

		d.choices[last].weight += bands[i].Part()
		d.choices[last].seed = uint64(bands[i].To)
	}
	if len(d.outcomes) == 1 {
		return d.outcomes[0]
	}

	whole := d.whole()
	if d.isOneDraw() && len(whole.sets) <= MaxVariants {
		b.undivide(&whole)
	}
	return whole
}

// drawsBy returns what decides the band of the service's clients.
func (svc *Service) drawsBy(bands []steer.Band) criterion {
	if svc.spec.Spec.Sticky != nil || steer.SplitsAliases(bands) {
		return byNetworkDraw
	}
	return byQueryDraw
}

// isOneDraw reports whether a division is no more than a draw for each query among answers of one tier.
func (d *division) isOneDraw() bool {
	return d.by == byQueryDraw && !slices.ContainsFunc(d.outcomes, func(o outcome) bool {
		return o.followsNetwork() || len(o.sets) == 0 || o.tier != d.outcomes[0].tier
	})
}

// undivide replaces the division of an outcome with thresholds, so that a query does no more work than without moves.
func (b *outcomeBuilder) undivide(o *outcome) {
	o.eachPart(func(band *outcome) { o.ttl = min(o.ttl, band.ttl) })
	o.division = nil

	reached := 0.0
	for _, p := range o.probs[:len(o.probs)-1] {
		reached += p
		o.thresholds = append(o.thresholds, thresholdAt(reached))
	}
	o.thresholds = append(o.thresholds, math.MaxUint64)

	if len(o.sets) == 1 {
		o.only, o.onlyTTL = o.sets[0]+1, min(o.ttl, b.svc.Sets[o.sets[0]].TTL)
	}
}
