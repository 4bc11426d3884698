package assess

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/answers/whatif"
)

// PoolState returns the state of a pool whose endpoints are counted in t. However many of them work, it is down if a service
// sends it no clients because of the others.
func (a *Assessment) PoolState(p *steer.Pool, t *Tally) State {
	state := t.Pool(p.Min)
	if state != StateDown && t.count.Down > 0 && a.deserted(p, a.failedMembers(p)) {
		return StateDown
	}
	return state
}

// deserted reports whether a service sends a pool no clients, but would if some of its members were up.
func (a *Assessment) deserted(p *steer.Pool, failed []int) bool {
	if len(failed) == 0 {
		return false
	}

	inPool := func(other *steer.Pool, _ int) bool { return other.Name == p.Name }
	restored := whatif.Restored(func(other *steer.Pool, i int) bool {
		m := &other.Members[i] // the service may have controls of its own
		return other.Name == p.Name && slices.Contains(failed, i) && m.Drained == "" && m.Forced == ""
	})

	return slices.ContainsFunc(a.snap.ServicesOf([]string{p.Members[0].ID}), func(svc *snapshot.Service) bool {
		wouldGet := func() bool { return a.wouldGet(svc, restored, inPool) }
		return !sendsClients(svc, p) && !a.inSimulation(svc) && knownDesertions.get(svc, p, failed, wouldGet)
	})
}

// inSimulation reports whether a simulated outage takes out an endpoint of a service. That must page nobody.
func (a *Assessment) inSimulation(svc *snapshot.Service) bool {
	controls := a.state.OutageControls()
	simulated := func(m steer.Member) bool { return slices.Contains(controls, m.Forced) }
	return slices.ContainsFunc(svc.Pools(), func(p *steer.Pool) bool { return slices.ContainsFunc(p.Members, simulated) })
}

// failedMembers returns the indexes of the members of a pool that only a failure keeps out: their own, or that of their
// failure domain.
func (a *Assessment) failedMembers(p *steer.Pool) (list []int) {
	for i := range p.Members {
		m := &p.Members[i]
		if m.Status != policy.Down || m.Drained != "" || m.Forced != "" {
			continue
		}

		if m.Measured != policy.Down || !(a.wouldStandBy(p) || a.isStandby(p, i) || a.flaps(p, i, a.incident(p, i))) {
			list = append(list, i)
		}
	}
	return list
}

// wouldStandBy reports whether a member that recovered would be a standby, because the pool's monitors have selected another.
func (a *Assessment) wouldStandBy(p *steer.Pool) bool {
	exclusive, primary := a.selection(p)
	return (exclusive || primary) && slices.ContainsFunc(p.Members, func(m steer.Member) bool { return m.Measured == policy.Up })
}

// sendsClients reports whether a service answers with an endpoint of a pool.
func sendsClients(svc *snapshot.Service, p *steer.Pool) bool {
	served := servedBy(svc)
	return slices.ContainsFunc(p.Members, func(m steer.Member) bool { return served(m.ID) })
}

// wouldGet reports whether some clients of a service would get an endpoint that matches, under an assumption.
func (a *Assessment) wouldGet(svc *snapshot.Service, assume whatif.Assumption, match whatif.Match) bool {
	for answer := range a.snap.Assuming(svc, assume) {
		if answer.Has(match) {
			return true
		}
	}
	return false
}

// markDeserted marks the place of a pool as down for lack of some members.
func (a *Assessment) markDeserted(place *Place, p *steer.Pool, failed []int) {
	place.Down, place.Planned = true, true
	for _, i := range failed {
		m := &p.Members[i]
		place.Missed = append(place.Missed, m.ID)
		place.Planned = place.Planned && a.returning(p, i)
		if m.Measured != policy.Down {
			place.Domain = m.Why
		}
	}
	place.Planned = place.Planned || InSwitchover(a.state, p.Name)
}

// DesertedBy returns the pools that an unplanned failure leaves without clients only because of a control in a snapshot.
func DesertedBy(snap *snapshot.Snapshot, control string) []Place {
	list := Of(snap, 0).desertedPools()
	if len(list) == 0 {
		return nil
	}

	lifted, err := snap.WithoutControl(control)
	if err != nil {
		return list
	}

	a := Of(lifted, 0)
	return slices.DeleteFunc(list, func(place Place) bool {
		p := lifted.PoolsOf(place.Missed[:1])[0]
		return a.deserted(p, a.failedMembers(p))
	})
}

// desertedPools returns the pools that are down only because an unplanned failure has left them without clients.
func (a *Assessment) desertedPools() (list []Place) {
	for _, p := range a.snap.Pools() {
		if len(a.failedMembers(p)) == 0 {
			continue
		}

		if place := a.visitPool(p, map[string]*Place{}, func(Place) {}); len(place.Missed) > 0 && !place.Planned {
			list = append(list, place)
		}
	}
	return list
}
