package steer

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// branch returns a branch's distribution, applying its lastResort where the tier calls for it. The result is empty if
// the branch is unavailable, and sums to less than 1 if it sheds clients. need is the minimum time until the result can
// change, or 0.
func (e *evaluation) branch(n *Node, k policy.AnswerKind) (shares []Share, need units.Duration) {
	if e.skipsResorts {
		return e.branchWithoutResort(n, k)
	}
	if e.tier == LastResort && n.Resort != nil && !e.overrideResort {
		return e.resort(n, k)
	}

	shares, need = e.branchWithoutResort(n, k)
	if len(shares) == 0 && e.tier >= LastResort && n.Resort != nil && n.Resort.Branch != nil {
		shares, need = e.branch(n.Resort.Branch, k) // drained like everything else, but the only endpoints of this kind (I-01)
		return asResort(shares), need
	}
	return shares, need
}

// childResult caches the evaluation of one child of a branch.
type childResult struct {
	shares          []Share // empty if the child is unavailable
	need            units.Duration
	evaluated, kept bool
}

// fewChildren is the number of children that can be evaluated with buffers on the stack.
const fewChildren = 8

// branchWithoutResort is like branch, but ignores the node's own lastResort.
func (e *evaluation) branchWithoutResort(n *Node, k policy.AnswerKind) (shares []Share, need units.Duration) {
	if n.Kind == policy.BranchPool {
		return e.pool(n, k)
	}

	order := e.appendOrder(make([]int, 0, fewChildren), n)
	at := e.beginStep(n)
	children := append(make([]childResult, 0, fewChildren), make([]childResult, len(n.Children))...)

	// One available child is usually enough, and inOrder evaluates the others only if it needs them.
	stopAtFirst := e.tier == Available && e.trace == nil && n.Min == 1 && n.Kind != policy.BranchWeighted
	count := 0
	for _, i := range order {
		c := e.evalChild(n, k, children, i)
		need = sooner(need, c.need)
		if len(c.shares) > 0 {
			count++
			if stopAtFirst {
				break
			}
		}
	}

	if e.tier <= Unjudged && count < n.Min && e.class.onlyIPv6 == nil { // a destination has met its minimum already
		if count > 0 {
			e.traceDropped(at, "%s: %d of its branches are available, %d needed", n.Path, count, n.Min)
		}
		return nil, need
	}

	if n.Kind == policy.BranchWeighted {
		shares = n.splitByWeight(order, children)
		if e.class.avoided != nil {
			shares = n.withReserves(shares, order, children)
		}
	} else {
		shares, need = e.inOrder(n, k, order, children)
	}

	e.traceChildren(at, n, k, order, children)
	return shares, need
}

// evalChild returns the result of child i, evaluating it on first use.
func (e *evaluation) evalChild(n *Node, k policy.AnswerKind, children []childResult, i int) childResult {
	if c := &children[i]; !c.evaluated {
		c.shares, c.need = e.branch(n.Children[i], k)
		c.evaluated = true
	}
	return children[i]
}

// sooner returns the smaller of two durations, where 0 means never.
func sooner(a, b units.Duration) units.Duration {
	if a == 0 || (b != 0 && b < a) {
		return b
	}
	return a
}

// inOrder gives the clients to the first available child and the others in its group. Clients that those shed go to the
// next child. Only evaluated children contribute to need.
func (e *evaluation) inOrder(n *Node, k policy.AnswerKind, order []int, children []childResult) (shares []Share, need units.Duration) {
	left := 1.0
	var stages []Share
	for at, i := range order {
		c := e.evalChild(n, k, children, i)
		need = sooner(need, c.need)
		if len(c.shares) == 0 || c.kept {
			continue
		}

		group := []int{i}
		for _, j := range order[at+1:] {
			if (n.Kind == policy.BranchNearest || n.Kind == policy.BranchLatency) && n.Children[j].Group == n.Children[i].Group {
				group = append(group, j)
				need = sooner(need, e.evalChild(n, k, children, j).need)
			}
		}

		list := n.splitByWeight(group, children)
		total := sumParts(list)
		stage := Share{Name: n.Children[i].Name, Part: left * total, Of: list}
		left *= 1 - total
		if left < 1e-6 && stages == nil {
			return list, need
		}

		stages = append(stages, stage)
		if left < 1e-6 {
			break
		}
	}

	if len(stages) == 1 {
		return stages[0].Of, need
	}

	for i := range stages {
		stages[i].Of = normalized(stages[i].Of)
	}
	return stages, need
}

// splitByWeight divides clients among the given children by weight. A child of weight 0 is a reserve, used only if no
// other is available. Clients that one child sheds go to the children that shed none.
func (n *Node) splitByWeight(among []int, children []childResult) []Share {
	if len(among) == 1 {
		c := &children[among[0]]
		c.kept = len(c.shares) > 0
		return c.shares
	}

	total, reserves := 0, 0
	for _, i := range among {
		if len(children[i].shares) > 0 {
			total += n.Children[i].Weight
			reserves++
		}
	}

	var shares []Share
	shed, whole := 0.0, 0.0
	last := 0
	for _, i := range among {
		if len(children[i].shares) == 0 || (total > 0 && n.Children[i].Weight == 0) {
			continue
		}

		part := 1 / float64(reserves)
		if total > 0 {
			part = float64(n.Children[i].Weight) / float64(total)
		}

		children[i].kept, last = true, i
		stays := min(sumParts(children[i].shares), 1)
		shed += part * (1 - stays)
		if stays > 1-1e-9 {
			whole += part
		}
		shares = append(shares, Share{Name: n.Children[i].Name, Part: part * stays, Of: children[i].shares})
	}

	if len(shares) == 1 {
		return children[last].shares
	}

	for i := range shares {
		s := &shares[i]
		if sumParts(s.Of) > 1-1e-9 && whole > 0 {
			s.Part += shed * s.Part / whole
		}
		s.Of = normalized(s.Of)
	}
	return shares
}

// normalized returns the shares scaled to sum to 1. It does not modify list.
func normalized(list []Share) []Share {
	total := sumParts(list)
	if total > 1-1e-12 && total < 1+1e-12 {
		return list
	}
	list = slices.Clone(list)
	for i := range list {
		list[i].Part /= total
	}
	return list
}

// appendOrder appends a branch's children in the order in which they are considered.
func (e *evaluation) appendOrder(order []int, n *Node) []int {
	order = slices.Grow(order, len(n.Children))
	if n.ordered >= 0 && n.ordered < len(e.class.Orders) {
		for _, i := range e.class.Orders[n.ordered] {
			order = append(order, int(i))
		}
		return order
	}

	for i := range n.Children {
		order = append(order, i)
	}
	return order
}
