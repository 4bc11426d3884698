package snapshot

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/feed"
)

// divisionChoices returns the choices between staying and each of the overflows.
func divisionChoices(overflows []steer.Overflow) []choice {
	list := []choice{{seed: hashName("not shed"), weight: 1}}
	for i, o := range overflows {
		list[0].weight -= o.Part
		list = append(list, choice{seed: hashName(o.Name), weight: o.Part, set: int32(i + 1)})
	}
	return list
}

// withOverflows returns the outcome of a whole class, given that of the networks that stay. Its sets and probabilities
// cover the overflows too.
func (b *outcomeBuilder) withOverflows(stay outcome, overflows []steer.Overflow, tree *steer.Tree, k policy.AnswerKind) outcome {
	mayGainIPv6 := k == policy.IPv6 && tree.FollowsIPv4()
	if len(overflows) == 0 || (len(stay.sets) == 0 && !mayGainIPv6) {
		return stay
	}

	d := &division{by: byShedding, choices: divisionChoices(overflows), outcomes: []outcome{stay}}
	for _, o := range overflows {
		d.outcomes = append(d.outcomes, b.outcome(tree.Evaluate(k, o.Class, nil), k))
	}

	return d.whole()
}

// firstKind returns the kind of answer that decides who is shed. One decides for all, so that they stay together.
func firstKind(tree *steer.Tree) policy.AnswerKind {
	return policy.AnswerKind(max(0, slices.Index(tree.Serves[:], true)))
}

// explainShedding adds to x what the tree's pools shed and why, and returns the class to evaluate for the client. If the
// query names no single network, it also returns the overflows that the distribution must include.
func (s *Snapshot) explainShedding(x *Explanation, svc *Service, tree *steer.Tree, cl *client, q ExplainQuery) (steer.Class, []steer.Overflow) {
	g := svc.classifier
	orders, extra := g.orderOf(cl)
	if !tree.HasCapacity() {
		return steer.Class{Orders: orders}, nil
	}
	if s.State.Feature >= feature.Shedding {
		x.Reasons = append(x.Reasons, s.sheddingTexts(tree)...)
	}

	at := -1
	for i := range g.orders {
		if slices.EqualFunc(g.orders[i], orders, slices.Equal[[]uint8]) && (at < 0 || math.Abs(g.extraCost[i]-extra) < math.Abs(g.extraCost[at]-extra)) {
			at = i
		}
	}

	if at < 0 {
		return steer.Class{Orders: orders}, nil
	}

	src := svc.clientSource(q.query())
	single := q.Somebody == (feed.LatencySubject{}) && src.addr.IsValid()
	if single {
		c, _ := g.lookup(src.addr, src.bits)
		at = int(c)
	}

	class := s.appendWeightedClasses(nil, svc, tree)[at]
	if len(class.Overflows) == 0 {
		return class.Class, nil
	}

	choices := divisionChoices(class.Overflows)
	text := fmt.Sprintf("%.1f%% of the networks that are steered like this client are shed", (1-choices[0].weight)*100)
	if !single {
		x.Reasons = append(x.Reasons, text)
		return class.Class, class.Overflows
	}

	i, length := svc.partOf(&division{by: byShedding, choices: choices}, &src, 0)
	x.Scope = max(x.Scope, src.scope(length))
	if i == 0 {
		x.Reasons = append(x.Reasons, fmt.Sprintf("%s; the client's /%d stays", text, length))
		return class.Class, nil
	}

	x.Reasons = append(x.Reasons, fmt.Sprintf("%s; the client's /%d is shed by %s", text, length, class.Overflows[i-1].From))
	return class.Overflows[i-1].Class, nil
}

// sheddingTexts describes each of a tree's pools and regions that sheds, or is overloaded and cannot.
func (s *Snapshot) sheddingTexts(tree *steer.Tree) (texts []string) {
	for _, p := range tree.Pools {
		for _, id := range s.State.CapacityTargets(p.Name) {
			if e := s.State.Sheds.Ref(id); e != nil && !slices.Contains(texts, e.Text()) {
				texts = append(texts, e.Text())
			}
		}
	}
	return texts
}

// Spill describes where the clients of some pools can be shed to.
type Spill struct {
	Served bool          // some clients are steered to the pools
	Pools  []string      // the other pools that those clients could use now, sorted
	TTL    time.Duration // the longest TTL of the services that use the pools, or 0 if there are none
}

// Spill returns where the clients of the named pools can be shed to.
func (s *Snapshot) Spill(pools []string) (spill Spill) {
	var indexes []int32
	for _, name := range pools {
		if i, ok := s.poolIndex(name); ok {
			indexes = append(indexes, i)
		}
	}

	found, seen := map[string]bool{}, map[serviceKey]bool{}
	for _, i := range s.dependentsOf(indexes) {
		svc := s.Services.At(i)
		spill.TTL = max(spill.TTL, time.Duration(svc.TTL)*time.Second)
		done := func() bool {
			return spill.Served && !slices.ContainsFunc(svc.Pools(), func(p *steer.Pool) bool { return !found[p.Name] && !slices.Contains(pools, p.Name) })
		}
		key := serviceKeyOf(svc.Spec(), s.State.Feature)
		if done() || (seen[key] && !s.hasOwnControls[svc.ID]) {
			continue
		}

		seen[key] = seen[key] || !s.hasOwnControls[svc.ID]
		for side := range svc.sides {
			tree := s.fullTree(side)
			if len(tree.Pools) == 0 {
				continue
			}

			for _, orders := range side.classifier.orders {
				others, served := tree.Alternatives(orders, firstKind(tree), pools)
				for _, name := range others {
					found[name] = true
				}

				spill.Served = spill.Served || served
				if done() {
					break
				}
			}
		}
	}

	spill.Pools = slices.Sorted(maps.Keys(found))
	return spill
}

// PoolMembers returns the endpoints of a pool as steering sees them, or nil if there is no such pool. The caller must
// not modify them.
func (s *Snapshot) PoolMembers(name string) []steer.Member {
	if p := s.pool(name); p != nil {
		return p.Members
	}
	return nil
}

// EstimatePoolLoads divides the loads reported for services among their pools, by the address space that the current
// answers send to each. A service without a load counts as the average of the pool's other services.
func (s *Snapshot) EstimatePoolLoads() map[string]float64 {
	loads, reporting := map[string]float64{}, map[string]int{}
	for target, l := range s.State.Loads.All {
		id, ok := strings.CutPrefix(target, "service/")
		if !ok {
			continue
		}

		svc := s.serviceByID(id)
		if svc == nil || !svc.tree.HasCapacity() {
			continue
		}

		for _, p := range svc.tree.Pools {
			reporting[p.Name]++
		}

		for class, o := range svc.outcomes[firstKind(svc.tree)] {
			for i, set := range o.sets {
				endpoints := svc.Sets[set].Endpoints
				for _, endpoint := range endpoints {
					pool := policy.PoolOf(endpoint)
					loads[pool] += l.Value * svc.classifier.weight[class] * o.probs[i] / float64(len(endpoints))
				}
			}
		}
	}

	for pool, n := range reporting {
		loads[pool] *= float64(s.dependentCount(pool)) / float64(n)
	}
	return loads
}
