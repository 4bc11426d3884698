package assess

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/grade"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/views/querystats"
)

// StateDrained is a state of endpoints, pools and regions. Their others are StateUp, StateDegraded, StateDown and
// StateUnknown.
const StateDrained State = grade.Drained

// A Tally counts endpoints by state, and gives the state of the pool or region that they make up.
type Tally struct {
	count       querystats.EndpointCount
	standbys    int // among those that are up or degraded
	unmonitored int // among the unknown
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

	t.add(state, m.Status == policy.Down, state != StateUnknown || a.monitored(p, i))
	return state
}

// Add counts an endpoint as the API describes it.
func (t *Tally) Add(h *policy.EndpointHealth) {
	t.add(State(h.State), h.Effective == policy.Down.String(), len(h.Checks) > 0)
}

// add counts an endpoint. excluded is true if answers treat it as down.
func (t *Tally) add(state State, excluded, monitored bool) {
	switch state {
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

	if excluded && (state == StateUp || state == StateDegraded) {
		t.standbys++
	}
	if !monitored && state == StateUnknown {
		t.unmonitored++
	}
}

// usable returns how many endpoints can have clients.
func (t *Tally) usable() int { return t.count.Up + t.count.Degraded + t.count.Unknown - t.standbys }

// enough reports whether some usable endpoints meet minAvailable. Standbys make up the number, because a monitor that
// selects one server never leaves more than one usable, but they are not enough alone.
func (t *Tally) enough(usable, minAvailable int) bool {
	return usable > 0 && usable+t.standbys >= minAvailable
}

// Pool returns the state of a pool that needs minAvailable endpoints. It is down or drained only if it has fewer.
func (t *Tally) Pool(minAvailable int) State {
	n, short := t.count, !t.enough(t.usable(), minAvailable)
	switch {
	case short && n.Down > 0:
		return StateDown
	case short && n.Drained > 0:
		return StateDrained
	case short && t.standbys > 0, n.Down+n.Degraded > 0:
		return StateDegraded
	case !t.enough(t.usable()-n.Unknown, minAvailable):
		return StateUnknown
	}
	return StateUp
}

// Region returns the state of a region. Endpoints without a monitor do not keep it from being down. lost is true if it
// counts as down as a failure domain.
func (t *Tally) Region(lost bool) State {
	switch n := t.count; {
	case n.Down > 0 && (lost || n.Up+n.Degraded+n.Unknown == t.unmonitored):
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

// Site returns the state of a pool's endpoints in one region, given that of the whole pool.
func (t *Tally) Site(pool State) State {
	switch n := t.count; {
	case pool == StateDown && n.Down > 0, pool == StateDrained && n.Drained > 0, pool == StateUnknown && n.Unknown > 0:
		return pool
	case n.Down > 0 && t.usable() > 0:
		return StateDegraded
	}
	return t.Region(false)
}
