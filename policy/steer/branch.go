package steer

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// branch gives a branch's distribution, empty when the branch is not available;
// its parts add up to less than 1 when it sheds. need is how long this stands at the least.
func (e *evaluation) branch(n *Node, k policy.AnswerKind) (shares []Share, need policy.Duration) {
	if e.tier == LastResort && n.Resort != nil && !e.whole {
		return e.resort(n, k)
	}
	shares, need = e.inner(n, k)
	if len(shares) == 0 && e.tier >= LastResort && n.Resort != nil && n.Resort.Branch != nil {
		return e.branch(n.Resort.Branch, k) // drained as all else is, and all that there is of this kind (I-01)
	}
	return shares, need
}

// child is what is known of one of a branch's children.
type child struct {
	shares      []Share // empty: it is not available
	need        policy.Duration
	tried, kept bool
}

// fewChildren is how many children a branch has room for on the stack.
const fewChildren = 8

func (e *evaluation) inner(n *Node, k policy.AnswerKind) (shares []Share, need policy.Duration) {
	if n.Kind == "pool" {
		return e.pool(n, k)
	}
	order := e.appendOrder(make([]int, 0, fewChildren), n)
	at := e.begin(n)
	children := append(make([]child, 0, fewChildren), make([]child, len(n.Children))...)
	// Usually one available child settles it, and inOrder tries the others only if it needs them.
	oneWillDo := e.tier == Available && e.trace == nil && n.Min == 1 && n.Kind != "weighted"
	count := 0
	for _, i := range order {
		c := e.try(n, k, children, i)
		if need = sooner(need, c.need); len(c.shares) > 0 {
			if count++; oneWillDo {
				break
			}
		}
	}
	if e.tier <= Unjudged && count < n.Min {
		if count > 0 {
			e.drop(at, "%s: %d of its branches are available, %d needed", n.Path, count, n.Min)
		}
		return nil, need
	}
	if n.Kind == "weighted" {
		shares = n.mix(order, children)
	} else {
		shares, need = e.inOrder(n, k, order, children)
	}
	e.told(at, n, k, order, children)
	return shares, need
}

// try evaluates a child, once.
func (e *evaluation) try(n *Node, k policy.AnswerKind, children []child, i int) child {
	if c := &children[i]; !c.tried {
		c.shares, c.need = e.branch(n.Children[i], k)
		c.tried = true
	}
	return children[i]
}

// sooner is the smaller of two times of which 0 is never.
func sooner(a, b policy.Duration) policy.Duration {
	if a == 0 || b != 0 && b < a {
		return b
	}
	return a
}

// inOrder takes the first child that is alive, with its equals; what they
// shed goes on to the next. Only what was tried has a part in need.
func (e *evaluation) inOrder(n *Node, k policy.AnswerKind, order []int, children []child) (shares []Share, need policy.Duration) {
	left := 1.0
	var stages []Share
	for at, i := range order {
		c := e.try(n, k, children, i)
		need = sooner(need, c.need)
		if len(c.shares) == 0 || c.kept {
			continue
		}
		group := []int{i}
		for _, j := range order[at+1:] {
			if (n.Kind == "nearest" || n.Kind == "latency") && n.Children[j].Group == n.Children[i].Group {
				group = append(group, j)
				need = sooner(need, e.try(n, k, children, j).need)
			}
		}
		list := n.mix(group, children)
		total := sum(list)
		stage := Share{Name: n.Children[i].Name, Part: left * total, Of: list}
		if left *= 1 - total; left < 1e-6 && stages == nil {
			return list, need
		}
		if stages = append(stages, stage); left < 1e-6 {
			break
		}
	}
	if len(stages) == 1 {
		return stages[0].Of, need
	}
	for i := range stages {
		stages[i].Of = scaled(stages[i].Of)
	}
	return stages, need
}

// mix shares among children by weight. Weight 0 is a reserve: it counts only
// when nothing else is alive. What one of them sheds, those that shed nothing take.
func (n *Node) mix(among []int, children []child) []Share {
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
		if len(children[i].shares) == 0 || total > 0 && n.Children[i].Weight == 0 {
			continue
		}
		part := 1 / float64(reserves)
		if total > 0 {
			part = float64(n.Children[i].Weight) / float64(total)
		}
		children[i].kept, last = true, i
		stays := min(sum(children[i].shares), 1)
		if shed += part * (1 - stays); stays > 1-1e-9 {
			whole += part
		}
		shares = append(shares, Share{Name: n.Children[i].Name, Part: part * stays, Of: children[i].shares})
	}
	if len(shares) == 1 {
		return children[last].shares
	}
	for i := range shares {
		s := &shares[i]
		if sum(s.Of) > 1-1e-9 && whole > 0 {
			s.Part += shed * s.Part / whole
		}
		s.Of = scaled(s.Of)
	}
	return shares
}

// scaled makes the parts of a list add up to 1.
func scaled(list []Share) []Share {
	total := sum(list)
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
