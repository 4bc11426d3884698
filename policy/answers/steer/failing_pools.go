package steer

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// A failingPool is an unreliable pool in a tree that has a clearly better one. The clients of other pools pass it by.
type failingPool struct {
	*Pool
	Failures
	leaves bool // its own clients leave too
}

// judgeRates sets the fields of t that follow from the failure rates of its members.
func (t *Tree) judgeRates() {
	if t.legacyRates() {
		t.failing = t.legacyFailing()
		return
	}

	t.tolerated = t.toleratedRate()
	t.rates = map[*Pool]Failures{}
	t.Root.eachLeaf(func(n *Node) {
		if !t.rates[n.Pool].Avoided {
			t.rates[n.Pool] = t.poolFailures(n)
		}
	})
	t.failing = t.findFailing()
}

// legacyRates reports whether the tree is of a state below feature.ServerRates. It must have a pool.
func (t *Tree) legacyRates() bool { return t.Pools[0].legacyRates }

// liveMembers returns the members that a pool branch would serve if its flaky ones were up. They go down and up by
// chance, and the choice of the pools to leave must not follow that.
func (t *Tree) liveMembers(n *Node) []int {
	e := evaluation{tree: t, tier: Available, class: Class{flakyIsUp: !t.legacyRates()}}
	return e.eligibleMembers(n, func(*Member) bool { return true })
}

// poolFailures returns the failures of a pool branch as a whole, with the mean rate of the measured members that it
// serves. A new server therefore changes nothing until it is measured.
func (t *Tree) poolFailures(n *Node) Failures {
	pool := Failures{Settled: true, past: true, lowest: 100}
	members := t.liveMembers(n)
	measured, avoided := 0, 0
	for _, i := range members {
		f := &n.Pool.Members[i].Failures
		if !f.Measured {
			continue
		}

		measured++
		pool.Rate += f.Rate
		pool.lowest = min(pool.lowest, f.Rate)
		if f.Impaired {
			pool.Impaired = true
			pool.Settled = pool.Settled && f.Settled
		}
		if f.Avoided {
			avoided++
			pool.past = pool.past && f.past
			pool.Regained = max(pool.Regained, f.Regained)
			pool.Since = min(cmp.Or(pool.Since, f.Since), f.Since)
		}
	}
	if measured == 0 {
		return Failures{}
	}

	pool.Measured = true
	pool.Rate /= measured
	pool.Avoided = avoided > 0 && !n.takesWrites() && (avoided == len(members) || n.Pool.mostlyUnreliable())
	return pool
}

// mostlyUnreliable reports whether the pool is unreliable as a whole, and so are most of its measured members.
func (p *Pool) mostlyUnreliable() bool {
	wholePool := false
	measured, avoided := 0, 0
	for i := range p.Members {
		m := &p.Members[i]
		if m.Drained != "" || m.Weight == 0 || (!m.Failures.Measured && !m.Failures.waits) {
			continue
		}

		measured++
		if m.Failures.Avoided {
			avoided++
			wholePool = wholePool || m.Failures.wholePool
		}
	}
	return wholePool && 2*avoided > measured
}

// takesWrites reports whether the clients of a pool branch are database writers.
func (n *Node) takesWrites() bool { return n.Role == monitor.RolePrimary || n.Pool.onlyPrimary }

// findFailing returns the tree's failing pools. At most half of its pools lose their own clients: those that failed
// first, so that the choice does not follow the noise in their rates. For the same reason, a pool still counts while it
// is down by chance.
func (t *Tree) findFailing() (list []failingPool) {
	var to destinations
	for _, f := range t.rates {
		to.add(f)
	}

	for _, p := range t.Pools {
		if f := t.rates[p]; f.Avoided && to.clearlyBetter(&f) && (!f.past || t.failsAlone(p)) {
			list = append(list, failingPool{Pool: p, Failures: f})
		}
	}
	slices.SortFunc(list, func(a, b failingPool) int {
		return cmp.Or(cmp.Compare(a.Since, b.Since), strings.Compare(a.Name, b.Name))
	})

	var inUse []*Node
	t.appendInUse(t.Root, &inUse)

	allowed := len(t.rates) / 2
	for i := range list {
		if allowed > 0 && slices.ContainsFunc(inUse, func(n *Node) bool { return n.Pool == list[i].Pool }) {
			list[i].leaves = true
			allowed--
		}
	}
	return list
}

// failsAlone reports whether no other pool is unreliable or has just been. Only then does an old rate keep clients away.
// They may be what the other pool failed under, and would go on to overload each pool in turn.
func (t *Tree) failsAlone(p *Pool) bool {
	for other, f := range t.rates {
		if other != p && (f.Avoided || slices.ContainsFunc(other.Members, func(m Member) bool { return m.Failures.waits })) {
			return false
		}
	}
	return true
}

// eachLeaf calls visit for each pool branch outside last resorts.
func (n *Node) eachLeaf(visit func(*Node)) {
	if n.Pool != nil {
		visit(n)
	}
	for _, c := range n.Children {
		c.eachLeaf(visit)
	}
}

// appendInUse appends the pool branches under n that have clients who could go elsewhere, and reports whether n is
// available. Standbys have no clients, and writers and those behind a fence cannot leave.
func (t *Tree) appendInUse(n *Node, list *[]*Node) (available bool) {
	if n.Pool != nil {
		live := len(t.liveMembers(n))
		available = live > 0 && (live >= n.Pool.Min || n.followsPrimary() || t.legacyRates())
		if available && !n.takesWrites() {
			*list = append(*list, n)
		}
		return available
	}

	for _, c := range n.Children {
		to := list
		if n.Fence && c.Pool != nil {
			to = new([]*Node)
		}

		available = t.appendInUse(c, to) || available
		if available && n.Kind == policy.BranchFailover {
			break
		}
	}
	return available
}

// keepsItsOwn is a share to shed that is too small to move any client, but marks a pool as taking no others.
const keepsItsOwn = 1e-8

// avoidFailing returns the class that leaves the tree's failing pools as far as it has clearly better ones.
func (t *Tree) avoidFailing(k policy.AnswerKind, class Class) Class {
	home := t.evaluateKind(k, class, nil)
	for _, p := range t.failing {
		if sharesByPool(home)[p.Name] <= negligible {
			continue
		}

		next := class
		next.Shed, next.avoided = map[string]float64{}, map[string]string{}
		maps.Copy(next.Shed, class.Shed)
		maps.Copy(next.avoided, class.avoided)

		leaving := 1 - float64(p.Regained)/100
		why := fmt.Sprintf("%d%% of these clients leave", 100-p.Regained)
		if p.Regained > 0 && !p.legacyMoves {
			leaving = 0 // these clients have returned, and the others are in a band where it has regained none
		}
		if !p.leaves && sharesByPool(t.evaluateKind(k, Class{Orders: class.Orders, flakyIsUp: true}, nil))[p.Name] > negligible {
			leaving, why = keepsItsOwn, "takes no clients from other pools"
		}
		next.Shed[p.Name] = max(next.Shed[p.Name], leaving)
		next.avoided[p.Name] = fmt.Sprintf("%s, because %d%% of its probes failed (maxFailureRate)", why, p.Rate)

		if moved, ok := t.toBetter(k, next, &home, &p); ok {
			class, home = next, moved
		}
	}
	return class
}

// toBetter evaluates a class that leaves a pool. It closes each pool to those clients that is not clearly better, by
// adding it to the class. ok is false if they cannot be kept from such a pool.
func (t *Tree) toBetter(k policy.AnswerKind, class Class, home *Result, from *failingPool) (r Result, ok bool) {
	had := sharesByPool(*home)
	for {
		r = t.evaluateKind(k, class, nil)
		has := sharesByPool(r)
		if has[from.Name] > had[from.Name]-negligible {
			return r, false
		}

		worse := map[string]bool{}
		for _, pick := range r.Picks {
			name := pick.Pool.Name
			if has[name] > had[name]+negligible && !t.accepts(pick, class, from) {
				worse[name] = true
			}
		}
		if len(worse) == 0 {
			return r, true
		}

		closed := false
		for name := range worse {
			if class.avoided[name] != "" {
				continue
			}

			closed = true
			class.avoided[name] = "takes no clients from pool " + from.Name + ", because it is not measured to be clearly better"
			class.Shed[name] = max(class.Shed[name], keepsItsOwn)
			if had[name] <= negligible {
				class.Shed[name] = 1
			}
		}
		if !closed {
			return r, false
		}
	}
}

// rateNoise is how many percentage points the stored rates of two reliable members may differ by chance.
const rateNoise = 5

// accepts reports whether the clients of a class may move to a pick from a failing pool. A pool that they skip, because
// it is full, does not take them. Nor does one that is worse than the failing pool's best member, which they would get
// while the others are down.
func (t *Tree) accepts(pick Pick, class Class, from *failingPool) bool {
	if t.legacyRates() {
		return pick.Pool.Members[pick.Member].Failures.clearlyBetter(&from.Failures)
	}

	to := t.rates[pick.Pool]
	return class.Shed[pick.Pool.Name] < 1 && to.clearlyBetter(&from.Failures) && to.Rate <= from.lowest+rateNoise
}

// withReserves gives the clients that the children of a weighted branch avoid to its reserves.
func (n *Node) withReserves(shares []Share, order []int, children []childResult) []Share {
	left := 1 - sumParts(shares)
	reserves := slices.DeleteFunc(slices.Clone(order), func(i int) bool { return children[i].kept || n.Children[i].Weight > 0 })
	if left < negligible || len(reserves) == 0 {
		return shares
	}

	list := n.splitByWeight(reserves, children)
	if len(list) == 0 {
		return shares
	}
	return append(slices.Clip(shares), Share{Name: "reserves", Part: left * sumParts(list), Of: normalized(list)})
}

// FullyServed returns the IDs of the members of a pool that have all their clients of a class. ok is false if failure
// rates take any of the class away from the pool.
func (t *Tree) FullyServed(pool string, orders [][]uint8, k policy.AnswerKind) (served []string, ok bool) {
	class := Class{Orders: orders}
	bands := t.AppendBands(nil, k, class)
	for _, band := range bands {
		if sharesByPool(band.Result)[pool] < sharesByPool(band.Tree.evaluateKind(k, class, nil))[pool]-negligible {
			return nil, false
		}
	}

	picks := slices.DeleteFunc(combine(bands).Picks, func(p Pick) bool { return p.Pool.Name != pool })
	besideReliable := slices.ContainsFunc(picks, func(p Pick) bool { return !p.Pool.Members[p.Member].Failures.Avoided })
	for _, p := range picks {
		if m := &p.Pool.Members[p.Member]; m.Failures.Regained == 0 || !besideReliable { // otherwise its ramp holds clients back
			served = append(served, m.ID)
		}
	}
	return served, true
}
