package steer

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/monitor"
)

// Failures describes the share of a member's probes that fail. The zero value means that it has not been measured.
type Failures struct {
	Measured bool
	Impaired bool  // it is unreliable, or regains its clients after that
	Avoided  bool  // it is impaired, and its monitor makes clients leave
	Settled  bool  // Rate can be compared with that of another impaired member
	Rate     int   // in percent
	Regained int   // percentage of its clients that an impaired member has back
	Since    int64 // state clock at which its incident began
}

// failuresOf combines the failure verdicts on an endpoint's checks. It is that of the worst among the best checks that
// the endpoint needs. A check that follows a signal sends no probes, and has no say.
func failuresOf(s *policy.State, h *policy.Health, monitors []string, need int) Failures {
	if !h.Rated {
		return Failures{}
	}

	var list []Failures
	for i, id := range h.Checks {
		v, m := s.Verdicts.Ref(id), s.Monitors.Ref(monitors[i])
		switch {
		case v == nil || m == nil || v.Status != policy.Up:
		case m.Spec.Signal != nil:
			need--
		case v.Failures != nil:
			f := v.Failures
			one := Failures{Measured: true, Impaired: f.Impaired(), Settled: f.Settled, Rate: f.Rate, Regained: f.Ramp, Since: f.Began}
			one.Avoided = one.Impaired && m.Spec.AvoidsUnreliable()
			list = append(list, one)
		case len(h.Checks) > 1:
			list = append(list, Failures{})
		}
	}

	if need < 1 || need > len(list) {
		return Failures{}
	}
	slices.SortFunc(list, func(a, b Failures) int { return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(a.Rate, b.Rate)) })
	return list[need-1]
}

// rank orders failures from best to worst.
func (f *Failures) rank() int {
	switch {
	case f.Avoided:
		return 3
	case f.Impaired:
		return 2
	case !f.Measured:
		return 1
	}
	return 0
}

// clearlyBetter reports whether clients may be moved to f from a member that fails as from does.
func (f *Failures) clearlyBetter(from *Failures) bool {
	return f.Measured && 2*f.Rate < from.Rate && (!f.Impaired || (f.Settled && from.Settled))
}

// destinations holds the best of the places that clients could move to.
type destinations struct {
	reliable Failures
	impaired Failures // with a settled rate
}

func (d *destinations) add(f Failures) {
	if !f.Measured || (f.Impaired && !f.Settled) {
		return
	}

	best := &d.reliable
	if f.Impaired {
		best = &d.impaired
	}
	if !best.Measured || f.Rate < best.Rate {
		*best = f
	}
}

// clearlyBetter is like [Failures.clearlyBetter] for any of the destinations.
func (d *destinations) clearlyBetter(from *Failures) bool {
	return d.reliable.clearlyBetter(from) || d.impaired.clearlyBetter(from)
}

// AssumeFailures sets a hypothetical failure rate for the member, for explanations. It is up, and unreliable above the
// limit of the given monitor.
func (m *Member) AssumeFailures(rate int, by *monitor.Monitor) {
	m.Assume(policy.Up)
	impaired := rate > int(by.FailureLimit())
	m.Failures = Failures{Measured: true, Impaired: impaired, Avoided: impaired && by.AvoidsUnreliable(), Settled: true, Rate: rate}
}

// AssumeReliable is like [Member.AssumeFailures] with a rate of 0, but only for a member that is up and not measured.
// Rates are stored only while some neighbour is unreliable.
func (m *Member) AssumeReliable() {
	if m.Measured == policy.Up && m.Status == policy.Up && !m.Failures.Measured {
		m.Remarks = new(*m.Remarks)
		m.Failures = Failures{Measured: true}
	}
}

// withoutUnreliable removes the unreliable members from list that a clearly better one can replace, worst first. It
// removes at most half, and keeps the pool's minAvailable.
func (e *evaluation) withoutUnreliable(p *Pool, list []int) []int {
	if !e.tree.avoids || e.tier.asIfHealthy() || p.onlyPrimary || p.Panic != "" {
		return list
	}

	var unreliable []int
	var serving, reserves destinations
	active := 0 // members other than reserves
	for _, i := range list {
		m := &p.Members[i]
		if m.Weight == 0 {
			reserves.add(m.Failures)
			continue
		}

		active++
		serving.add(m.Failures)
		if m.Failures.Avoided && m.Failures.Regained == 0 {
			unreliable = append(unreliable, i)
		}
	}
	slices.SortStableFunc(unreliable, func(a, b int) int { return cmp.Compare(p.Members[b].Failures.Rate, p.Members[a].Failures.Rate) })

	most := len(list) - max((len(list)+1)/2, p.Min)
	leaving := map[int]bool{}
	for _, i := range unreliable {
		to := &serving
		if active-len(leaving) == 1 {
			to = &reserves
		}
		if len(leaving) >= most || !to.clearlyBetter(&p.Members[i].Failures) {
			break // nor can the others leave, which fail less
		}
		leaving[i] = true
	}

	if len(leaving) == 0 {
		return list
	}
	return slices.DeleteFunc(slices.Clone(list), func(i int) bool { return leaving[i] })
}

// A failingPool is a pool whose clients leave for clearly better ones.
type failingPool struct {
	*Pool
	Failures // of the best member that it would serve
}

// failures returns the failures of the best and the worst member that a pool serves. ok is false if it serves none.
func (t *Tree) failures(n *Node) (best, worst Failures, ok bool) {
	e := evaluation{tree: t, pass: pass{tier: Available}}
	members := e.eligibleMembers(n, func(*Member) bool { return true })
	for at, i := range members {
		f := n.Pool.Members[i].Failures
		if at == 0 || cmp.Or(cmp.Compare(f.rank(), best.rank()), cmp.Compare(f.Rate, best.Rate)) < 0 {
			best = f
		}
		if at == 0 || f.Rate > worst.Rate {
			worst = f
		}
	}
	return best, worst, len(members) > 0
}

// findFailing returns the unreliable pools whose clients may leave. They are at most half of the tree's pools, and
// those that failed first, so that the choice does not follow the noise in their rates.
func (t *Tree) findFailing() (list []failingPool) {
	var to destinations
	all := map[*Pool]bool{}
	t.Root.eachLeaf(func(n *Node) {
		if all[n.Pool] {
			return
		}
		all[n.Pool] = true
		if _, worst, ok := t.failures(n); ok {
			to.add(worst)
		}
	})

	var inUse []*Node
	t.appendInUse(t.Root, &inUse)

	listed := map[*Pool]bool{}
	for _, n := range inUse {
		from, _, _ := t.failures(n)
		if from.Avoided && !listed[n.Pool] && to.clearlyBetter(&from) {
			listed[n.Pool] = true
			list = append(list, failingPool{n.Pool, from})
		}
	}

	slices.SortFunc(list, func(a, b failingPool) int {
		return cmp.Or(cmp.Compare(a.Since, b.Since), strings.Compare(a.Name, b.Name))
	})
	return list[:min(len(list), len(all)/2)]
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
		_, _, available = t.failures(n)
		if available && n.Role != monitor.RolePrimary && !n.Pool.onlyPrimary {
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
		if available && n.Kind == "failover" {
			break
		}
	}
	return available
}

// keepsItsOwn is a share to shed that is too small to move any client, but marks a pool as taking no others.
const keepsItsOwn = 1e-8

// avoidFailing returns the class that leaves the tree's failing pools as far as it has clearly better ones.
func (t *Tree) avoidFailing(k policy.AnswerKind, class Class, together bool) Class {
	home := t.evaluateKind(k, class, together, nil)
	for _, p := range t.failing {
		if sharesByPool(home)[p.Name] <= negligible {
			continue
		}

		next := class
		next.Shed, next.avoided = map[string]float64{}, map[string]string{}
		maps.Copy(next.Shed, class.Shed)
		maps.Copy(next.avoided, class.avoided)
		next.Shed[p.Name] = max(next.Shed[p.Name], 1-float64(p.Regained)/100)
		next.avoided[p.Name] = fmt.Sprintf("%d%% of these clients leave, because %d%% of its probes failed (maxFailureRate)", 100-p.Regained, p.Rate)

		if moved, ok := t.toBetter(k, next, together, &home, &p); ok {
			class, home = next, moved
		}
	}
	return class
}

// toBetter evaluates a class that leaves a pool. It closes each pool to those clients that is not clearly better, by
// adding it to the class. ok is false if they cannot be kept from such a pool.
func (t *Tree) toBetter(k policy.AnswerKind, class Class, together bool, home *Result, from *failingPool) (r Result, ok bool) {
	had := sharesByPool(*home)
	for {
		r = t.evaluateKind(k, class, together, nil)
		has := sharesByPool(r)
		if has[from.Name] > had[from.Name]-negligible {
			return r, false
		}

		worse := map[string]bool{}
		for _, pick := range r.Picks {
			name := pick.Pool.Name
			if has[name] > had[name]+negligible && !pick.Pool.Members[pick.Member].Failures.clearlyBetter(&from.Failures) {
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

// FailureReasons describes the impaired members and pools of the tree, for explanations.
func (t *Tree) FailureReasons() (list []string) {
	for _, p := range t.Pools {
		impaired := slices.DeleteFunc(slices.Clone(p.Members), func(m Member) bool { return !m.Failures.Impaired })
		if len(impaired) == 0 {
			continue
		}

		f, subject := impaired[0].Failures, "pool "+p.Name
		if len(impaired) < len(p.Members) {
			subject = impaired[0].ID
			if len(impaired) > 1 {
				subject += fmt.Sprintf(" (with %d more)", len(impaired)-1)
			}
		}

		effect := "its clients stay, because no monitor's maxFailureRate applies"
		if f.Avoided {
			effect = "its clients leave if they have a clearly better destination, for at most half of the service's pools"
		}
		list = append(list, fmt.Sprintf("%s is unreliable, with %d%% of its probes failed: %s", subject, f.Rate, effect))
	}
	return list
}
