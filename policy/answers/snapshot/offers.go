package snapshot

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// An Offer is what a service answers to the clients of one side that are served from the same tier, for one kind of
// answer.
type Offer struct {
	Inside bool
	Kind   policy.AnswerKind
	Tier   steer.Tier
	Sets   []int32 // indexes into Service.Sets; empty if the clients get no endpoint
	Partly bool    // other clients of the side are served from another tier
	Moving bool    // a share or a gradual drain divides some class between this tier and another

	side *Service
}

// Offers returns everything that the service answers, the outside first.
func (svc *Service) Offers() (list []Offer) {
	listed := make([]Tiers, len(svc.Sets))
	for side := range svc.sides {
		for k := range policy.AnswerKinds {
			first := len(list)
			clear(listed)

			for class := range side.outcomes[k] {
				whole := &side.outcomes[k][class]
				whole.eachPart(func(o *outcome) {
					at := first
					for at < len(list) && list[at].Tier != o.tier {
						at++
					}
					if at == len(list) {
						list = append(list, Offer{Inside: side.isInside, Kind: k, Tier: o.tier, side: side})
					}

					list[at].Moving = list[at].Moving || (o != whole && whole.tiers() != 1<<o.tier)
					for _, set := range o.sets {
						if !listed[set].Has(o.tier) {
							listed[set] |= 1 << o.tier
							list[at].Sets = append(list[at].Sets, set)
						}
					}
				})
			}

			for i := first; i < len(list); i++ {
				list[i].Partly = len(list) > first+1
			}
		}
	}

	return list
}

// Choices returns the branches with a pool that an offer's clients may be sent to, apart from last resorts.
func (s *Snapshot) Choices(o *Offer) (leaves []*steer.Node) {
	tree := s.fullTree(o.side)

	var visit func(n *steer.Node, orders [][]uint8)
	visit = func(n *steer.Node, orders [][]uint8) {
		if n.Pool != nil && !slices.Contains(leaves, n) {
			leaves = append(leaves, n)
		}

		for i, child := range n.Children {
			if !n.Fence || slices.Contains(orders[slices.Index(tree.Ordered, n)], uint8(i)) {
				visit(child, orders)
			}
		}
	}

	fenced := slices.ContainsFunc(tree.Ordered, func(n *steer.Node) bool { return n.Fence })
	for class, orders := range o.side.classifier.orders {
		if tree.Root != nil && o.side.outcomes[o.Kind][class].tiers().Has(o.Tier) && (fenced || leaves == nil) {
			visit(tree.Root, orders)
		}
	}
	return leaves
}

// LastResorts returns the branches with a pool in the last resorts of an offer's side.
func (s *Snapshot) LastResorts(o *Offer) (leaves []*steer.Node) {
	var visit func(n *steer.Node, inResort bool)
	visit = func(n *steer.Node, inResort bool) {
		if n.Pool != nil && inResort {
			leaves = append(leaves, n)
		}
		if n.Resort != nil && n.Resort.Branch != nil {
			visit(n.Resort.Branch, true)
		}

		for _, child := range n.Children {
			visit(child, inResort)
		}
	}

	visit(s.fullTree(o.side).Root, false)
	return leaves
}

// WithControl returns the snapshot that this node would serve with a control, in place of any that has its ID.
func (s *Snapshot) WithControl(c policy.Control) (*Snapshot, error) {
	return Compile(s, s.State.WithControls([]policy.Control{c}), s.local)
}

// WithoutControl returns the snapshot that this node would serve without one of the cluster's controls.
func (s *Snapshot) WithoutControl(id string) (*Snapshot, error) {
	state := *s.State
	state.Controls = state.Controls.Copy()
	state.Controls.Delete(id)
	return Compile(s, &state, s.local)
}

// Replicated compiles a state without the verdicts and controls that only this node has, so that every node gets the
// same result. It shares what it can with s, which may be nil.
func (s *Snapshot) Replicated(state *policy.State) (*Snapshot, error) {
	switch {
	case s == nil:
		return Compile(nil, state, Local{})
	case s.State == state && len(s.local.Down)+len(s.local.Passing)+len(s.local.Writers)+len(s.local.Frozen) == 0:
		return s, nil
	}
	return Compile(s, state, Local{Geo: s.local.Geo, Near: s.local.Near}) // Near only shortens TTLs
}

// DownDomain returns why a region or provider counts as down by its downWhen, or "" if it does not.
func (s *Snapshot) DownDomain(target string) string { return s.domains[target] }

// Frozen returns the IDs of the endpoints that stay up only because too few vantages can probe them, and those of such
// checks of addresses. The caller must not modify the map.
func (s *Snapshot) Frozen() map[string]bool { return s.local.Frozen }
