package assess

import (
	"cmp"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/internal/grade"
	"github.com/meridian-gtm/meridian/policy/querystats"
	"github.com/meridian-gtm/meridian/policy/steer"
)

// StateDrained is a state of endpoints, pools and regions. Their others are StateUp, StateDegraded, StateDown and
// StateUnknown.
const StateDrained State = grade.Drained

// A Tally counts endpoints by state, and gives the state of the pool or region that they make up.
type Tally struct {
	count    querystats.EndpointCount
	standbys int // among those that are up or degraded

	// The endpoints that can have clients.
	working     headcount // they are up or degraded
	monitored   headcount // those, and the ones that await a verdict
	unmonitored headcount // they have no monitor
}

// A headcount counts endpoints with and without a weight.
type headcount struct{ weighted, reserves int }

func (h *headcount) add(reserve bool) {
	if reserve {
		h.reserves++
	} else {
		h.weighted++
	}
}

// active returns how many of them steering uses at once. It uses reserves only if there are no others.
func (h headcount) active() int { return cmp.Or(h.weighted, h.reserves) }

// An entry is what a Tally needs to know about an endpoint.
type entry struct {
	state     State
	excluded  bool // answers treat it as down
	monitored bool // it matters only if the state is unknown
	reserve   bool // its weight is 0
}

// tally counts all members of a pool.
func (a *Assessment) tally(p *steer.Pool) *Tally {
	t := new(Tally)
	for i := range p.Members {
		t.AddMember(a, p, i)
	}
	return t
}

// AddMember counts member i of a pool, and returns its state.
func (t *Tally) AddMember(a *Assessment, p *steer.Pool, i int) State {
	m := &p.Members[i]
	pool, spec := a.spec(p, i)
	e := grade.Endpoint{
		State: a.state, Pool: pool, Spec: spec, Status: m.Status, Drained: m.Drained != "", Forced: m.Forced != "",
		Addresses: a.snap.AddressStatuses(pool, spec), Frozen: a.snap.Frozen()[m.ID],
	}

	state := State(e.Grade())
	if a.logs.degrades(m.ID, state) {
		state = StateDegraded
	}

	monitored := state != StateUnknown || a.monitored(p, i)
	t.add(entry{state: state, excluded: m.Status == policy.Down, monitored: monitored, reserve: m.Weight == 0})
	return state
}

// Add counts an endpoint as the API describes it.
func (t *Tally) Add(h *policy.EndpointHealth) {
	t.add(entry{state: State(h.State), excluded: h.Effective == policy.Down.String(), monitored: len(h.Checks) > 0, reserve: h.Reserve})
}

func (t *Tally) add(e entry) {
	switch e.state {
	case StateUp:
		t.count.Up++
	case StateDegraded:
		t.count.Degraded++
	case StateDown:
		t.count.Down++
	case StateDrained:
		t.count.Drained++
	default:
		t.count.Unknown++
	}

	switch works := e.state == StateUp || e.state == StateDegraded; {
	case e.state == StateDown, e.state == StateDrained:
	case works && e.excluded:
		t.standbys++
	case works:
		t.working.add(e.reserve)
		t.monitored.add(e.reserve)
	case e.monitored:
		t.monitored.add(e.reserve)
	default:
		t.unmonitored.add(e.reserve)
	}
}

// usable returns how many endpoints count towards minAvailable, if those that await a verdict turn out to work. As in
// steering, unmonitored ones count only if there are no others.
func (t *Tally) usable() int { return cmp.Or(t.monitored.active(), t.unmonitored.active()) }

// short reports whether a pool has too few usable endpoints.
func (t *Tally) short(minAvailable int) bool { return !t.enough(t.usable(), minAvailable) }

// enough reports whether some usable endpoints meet minAvailable. Standbys make up the number, because a monitor that
// selects one server never leaves more than one usable, but they are not enough alone.
func (t *Tally) enough(usable, minAvailable int) bool {
	return usable > 0 && usable+t.standbys >= minAvailable
}

// Pool returns the state of a pool that needs minAvailable endpoints. It is down or drained only if it has fewer.
func (t *Tally) Pool(minAvailable int) State {
	n, short := t.count, t.short(minAvailable)
	switch {
	case short && n.Down > 0:
		return StateDown
	case short && n.Drained > 0:
		return StateDrained
	case short && n.Up > 0, n.Down+n.Degraded > 0:
		return StateDegraded
	case !t.enough(t.working.active(), minAvailable):
		return StateUnknown
	}
	return StateUp
}

// Region returns the state of a region. Endpoints without a monitor do not keep it from being down. lost is true if it
// counts as down as a failure domain.
func (t *Tally) Region(lost bool) State {
	switch n := t.count; {
	case n.Down > 0 && (lost || t.monitored.active()+t.standbys == 0):
		return StateDown
	case n.Down+n.Degraded > 0:
		return StateDegraded
	case n.Up > t.standbys, n.Up > 0 && n.Unknown == 0:
		return StateUp
	case n.Drained > 0 && n.Unknown == 0:
		return StateDrained
	}
	return StateUnknown
}

// Site returns the state of a pool's endpoints in one region, given the tally of the whole pool.
func (t *Tally) Site(whole *Tally, minAvailable int) State {
	switch n, pool := t.count, whole.Pool(minAvailable); {
	case pool == StateDown && n.Down > 0, pool == StateDrained && n.Drained > 0, pool == StateUnknown && n.Unknown > 0:
		return pool
	case n.Down > 0 && t.usable() > 0, pool == StateDegraded && whole.short(minAvailable):
		return StateDegraded
	}
	return t.Region(false)
}
