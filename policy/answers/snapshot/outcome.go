package snapshot

import (
	"cmp"
	"math"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// MaxVariants is the maximum number of different answers for one class of clients. Beyond it, the least likely ones are
// dropped.
const MaxVariants = 256

// An outcome is the precomputed distribution of answer sets for one kind of answer and one client class.
type outcome struct {
	only    int32  // index + 1 of the set that all clients get; 0 if there are several or none; Declined+1 if the query is refused
	onlyTTL uint32 // the TTL of that set

	division *division // if the class is divided by moves or shedding, the outcomes that Decide uses instead of this one

	sets       []int32
	thresholds []uint64 // sets[i] is picked if Query.Rand < thresholds[i]; the last is MaxUint64
	probs      []float64
	choices    []choice // for a sticky or split outcome, replaces thresholds; starts with the top level
	topLevel   int      // number of choices in the top level
	ttl        uint32
	split      bool // as steer.Result.Split: the top level is chosen by client, even without sticky
	tier       steer.Tier
}

// sameOutcome reports whether a and b give the same answers, with the same TTLs and probabilities.
func sameOutcome(a, b outcome) bool {
	return a.only == b.only && a.onlyTTL == b.onlyTTL && a.topLevel == b.topLevel && a.ttl == b.ttl && a.tier == b.tier && a.split == b.split && sameDivision(a.division, b.division) &&
		slices.Equal(a.sets, b.sets) && slices.Equal(a.thresholds, b.thresholds) && slices.Equal(a.probs, b.probs) && slices.Equal(a.choices, b.choices)
}

// A choice is a node in the tree used for rendezvous hashing: either an answer set or a group of further choices.
type choice struct {
	seed   uint64
	weight float64
	set    int32 // index into Service.Sets, or -1
	from   int32 // a group's children are choices[from:from+n]
	n      int32
}

// setKey identifies an answer set by its kind and its endpoint IDs, in order.
type setKey string

// An outcomeBuilder builds the outcomes of one service, and adds their answer sets to it.
type outcomeBuilder struct {
	svc   *Service
	known map[setKey]int32
}

// outcome converts an evaluation result to an outcome, adding the answer sets that it needs.
func (b *outcomeBuilder) outcome(r steer.Result, k policy.AnswerKind) outcome {
	picks := r.Picks
	if len(picks) > MaxVariants {
		picks = slices.Clone(picks)
		slices.SortStableFunc(picks, func(a, b steer.Pick) int { return cmp.Compare(b.Probability, a.Probability) })
		picks = picks[:MaxVariants]
	}

	ttl := b.svc.TTL
	if least := b.svc.minTTL; r.Need > 0 && least < ttl {
		ttl = min(ttl, max(least, uint32(min(int64(r.Need/units.Duration(1e9)), math.MaxUint32))))
	}

	o := outcome{tier: r.Tier, ttl: ttl, split: r.Split}
	if r.Declined {
		o.only = Declined + 1
	}

	var variants []variant
	if n := b.svc.spec.Spec.Answers; n > 1 {
		variants = multiVariants(picks, n)
	} else {
		variants = singleVariants(picks)
	}

	reached, total := 0.0, 0.0
	for _, v := range variants {
		total += v.probability
	}

	if r.Split || r.Partial {
		total = 1 // the rest gets no data
	}

	for i, v := range variants {
		reached += v.probability / total
		until := uint64(math.MaxUint64)
		if i < len(variants)-1 {
			until = thresholdAt(reached)
		}
		o.sets = append(o.sets, b.setIndex(v.picks, k))
		o.thresholds = append(o.thresholds, until)
		o.probs = append(o.probs, v.probability/total)
	}

	if len(o.sets) == 1 && !r.Split && !r.Partial {
		o.only, o.onlyTTL = o.sets[0]+1, min(ttl, b.svc.Sets[o.sets[0]].TTL)
	}
	if (b.svc.sticky != nil && len(picks) > 1) || r.Split || r.Partial {
		o.choices, o.topLevel = b.choices(r.Shares, k), len(r.Shares)
	}
	return o
}

// thresholdAt returns the number that Query.Rand is below with a probability.
func thresholdAt(probability float64) uint64 { return uint64(min(probability, 1-0x1p-53) * 0x1p64) }

// choices flattens a tree of shares into a list, level by level. A group that several shares have is stored once.
func (b *outcomeBuilder) choices(shares []steer.Share, k policy.AnswerKind) []choice {
	type level struct {
		shares []steer.Share
		of     int // index of the parent choice
	}

	var list []choice
	stored := map[*steer.Share]int32{} // where each group starts in list, by its first share
	for todo := []level{{shares, -1}}; len(todo) > 0; todo = todo[1:] {
		if at := todo[0].of; at >= 0 {
			group := todo[0].shares
			list[at].from, list[at].n = int32(len(list)), int32(len(group))
			if len(group) == 0 {
				continue
			}

			if from, ok := stored[&group[0]]; ok {
				list[at].from = from
				continue
			}
			stored[&group[0]] = list[at].from
		}

		for _, s := range todo[0].shares {
			c := choice{seed: hashName(s.Name), weight: s.Part, set: -1}
			if s.Of == nil {
				c.set = b.setIndex([]steer.Pick{{Pool: s.Pool, Member: s.Member}}, k)
			} else {
				todo = append(todo, level{s.Of, len(list)})
			}
			list = append(list, c)
		}
	}

	return list
}

// setIndex returns the index of the answer set for picks, adding the set if it is new.
func (b *outcomeBuilder) setIndex(picks []steer.Pick, k policy.AnswerKind) int32 {
	key := append(make([]byte, 0, 128), byte(k)) // on the stack
	for _, p := range picks {
		key = append(append(key, p.Pool.Members[p.Member].ID...), 0)
	}

	at, ok := b.known[setKey(key)]
	if !ok {
		at = int32(len(b.svc.Sets))
		b.known[setKey(key)] = at
		b.svc.Sets = append(b.svc.Sets, newAnswerSet(picks, k, b.svc.TTL))
	}
	return at
}

// newAnswerSet merges the records of the picked endpoints into one answer.
func newAnswerSet(picks []steer.Pick, k policy.AnswerKind, ttl uint32) AnswerSet {
	a := AnswerSet{Type: k.Type(), TTL: ttl}
	for _, p := range picks {
		m, own := &p.Pool.Members[p.Member], &p.Pool.Answers[p.Member]
		a.Endpoints = append(a.Endpoints, m.ID)
		if !slices.Contains(a.Regions, m.Region) {
			a.Regions = append(a.Regions, m.Region)
		}
		if own.CNAME != "" {
			a.CNAME = own.CNAME
			return a
		}

		if set := p.Records(k); set != nil {
			a.TTL = min(a.TTL, set.TTL)
			if len(picks) == 1 {
				a.Data = set.Data
				continue
			}

			for _, d := range set.Data { // two endpoints may have the same record
				if !slices.ContainsFunc(a.Data, func(other []byte) bool { return string(other) == string(d) }) {
					a.Data = append(a.Data, d)
				}
			}
		}
	}

	return a
}

// A variant is a group of endpoints that form one answer, with its probability.
type variant struct {
	picks       []steer.Pick
	probability float64
}

// singleVariants returns one variant for each endpoint.
func singleVariants(picks []steer.Pick) []variant {
	var list []variant
	for i, p := range picks {
		list = append(list, variant{picks[i : i+1], p.Probability})
	}
	return list
}

// multiVariants returns variants of n endpoints each, or of all if there are fewer. An endpoint appears with n times
// its probability, capped at 1. Systematic sampling (Madow 1949) achieves that exactly, with no more variants than
// endpoints.
func multiVariants(picks []steer.Pick, n int) []variant {
	n = min(n, len(picks))
	if n == 0 {
		return nil
	}

	share := inclusionProbabilities(picks, n)
	cuts := []float64{0, 1} // offsets in [0, 1] at which the sample changes
	end := make([]float64, len(picks))
	sum := 0.0
	for i, s := range share {
		sum += s
		end[i] = sum
		if f := sum - math.Floor(sum); f > 1e-9 && f < 1-1e-9 {
			cuts = append(cuts, f)
		}
	}

	slices.Sort(cuts)
	var list []variant
	for i := 1; i < len(cuts); i++ {
		width := cuts[i] - cuts[i-1]
		if width < 1e-9 {
			continue
		}

		v := variant{probability: width}
		at := (cuts[i] + cuts[i-1]) / 2
		for j, p := range picks {
			if end[j] > at {
				v.picks = append(v.picks, p)
				at++
			}
		}
		list = append(list, v)
	}

	return list
}

// inclusionProbabilities returns the probability of each endpoint appearing in an answer of n endpoints. That is n
// times its own probability, capped at 1, with the excess shared among the others.
func inclusionProbabilities(picks []steer.Pick, n int) []float64 {
	share := make([]float64, len(picks))
	left, rest := float64(n), 0.0
	for _, p := range picks {
		rest += p.Probability
	}

	for {
		sure := false
		by := left / rest
		for i, p := range picks {
			if share[i] == 0 && p.Probability*by >= 1-1e-12 {
				share[i], sure = 1, true
				left--
				rest -= p.Probability
			}
		}

		if !sure || left < 1e-9 {
			break
		}
	}

	for i, p := range picks {
		if share[i] == 0 && left > 1e-9 {
			share[i] = p.Probability * left / rest
		}
	}
	return share
}
