package capacity

import (
	"iter"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// evaluate returns the sites that each class of a unit goes to in w, for the first kind of answer that the tree has.
// Clients go nowhere if they get a lost endpoint, or one that is down because nothing else is left.
func (m *Model) evaluate(u *unit, w *World, tree *steer.Tree, after bool, lost map[string]policy.Status) [][]siteShare {
	byClass := make([][]siteShare, len(u.classes))
	kind, spec := -1, w.state.Services.Ref(u.id)
	if tree != nil {
		kind = slices.Index(tree.Serves[:], true)
	}

	sheds := tree != nil && tree.Sheds(w.state)

	for class, c := range u.classes {
		if u.weights[class] == 0 {
			continue
		}

		orders, left := c.Before, 1.0
		if after {
			orders = c.After
		}

		if kind >= 0 {
			for part, result := range partsOf(w.state, tree, orders, policy.AnswerKind(kind), sheds) {
				lastResort := result.Tier == steer.LastResort || result.Tier == steer.DrainedDown
				for _, p := range spread(result.Picks, spec.Spec.Answers) {
					member := &p.Pool.Members[p.Member]
					if _, gone := lost[member.ID]; !gone && !(lastResort && member.Status == policy.Down) {
						share := float64(part * p.Probability)
						byClass[class] = addShare(byClass[class], m.siteIndex[siteKey{p.Pool.Name, member.Region}], share)
						left -= share
					}
				}
			}
		}

		if left > 1e-9 {
			byClass[class] = append(byClass[class], siteShare{nowhere, left})
		}
	}

	return byClass
}

// partsOf yields the size and the result of each part into which gradual moves and shedding divide a class.
func partsOf(s *policy.State, tree *steer.Tree, orders [][]uint8, k policy.AnswerKind, sheds bool) iter.Seq2[float64, steer.Result] {
	return func(yield func(float64, steer.Result) bool) {
		var few [2]steer.Band
		for _, band := range tree.AppendBands(few[:0], k, steer.Class{Orders: orders}) {
			if !sheds {
				if !yield(band.Part(), band.Result) {
					return
				}
				continue
			}

			for _, part := range shedParts(s, band.Tree, orders, k) {
				if !yield(float64(band.Part()*part.Part), band.Tree.Evaluate(k, part.Class, nil)) {
					return
				}
			}
		}
	}
}

// shedParts divides a class into the parts that s sheds now, and the rest. Reported loads include shed clients, so the
// model must place them where they are.
func shedParts(s *policy.State, tree *steer.Tree, orders [][]uint8, k policy.AnswerKind) []steer.Overflow {
	rest := steer.Overflow{Part: 1, Orders: orders}
	var class [1]steer.WeightedClass
	class[0].Orders = orders
	tree.AddOverflows(s, class[:], k)
	for _, o := range class[0].Overflows {
		rest.Part -= o.Part
	}
	return append(class[0].Overflows, rest)
}

// spread returns the endpoints' shares of the clients if each answer lists n of them. None can then have more than 1/n,
// and the others get the excess. It modifies picks.
func spread(picks []steer.Pick, n int) []steer.Pick {
	n = min(n, len(picks))
	for range n - 1 {
		most := 1 / float64(n)
		var excess, rest float64
		for i := range picks {
			if p := picks[i].Probability; p >= most {
				excess, picks[i].Probability = excess+p-most, most
			} else {
				rest += p
			}
		}

		for i := range picks {
			if p := &picks[i].Probability; *p < most && rest > 0 {
				*p += excess * *p / rest
			}
		}
	}

	return picks
}

// addShare adds share to the site's entry in list, appending an entry if there is none.
func addShare(list []siteShare, site int, share float64) []siteShare {
	for i := range list {
		if list[i].site == site {
			list[i].share += share
			return list
		}
	}
	return append(list, siteShare{site, share})
}

// shareOf returns the site's share in list, or 0.
func shareOf(list []siteShare, site int) float64 {
	for _, s := range list {
		if s.site == site {
			return s.share
		}
	}
	return 0
}
