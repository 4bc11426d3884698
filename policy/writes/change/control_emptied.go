package change

import (
	"cmp"
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/policy/writes/renames"
)

// maxEndedDrains is how many emptied drains are remembered after their end.
const maxEndedDrains = 1000

// EndDrains lifts emptied drains, whose TTL windows the leader has seen close. They cover nothing, so no safety rule
// applies.
type EndDrains struct {
	// Drains holds policy.EmptiedDrain.Index by control ID. A drain that has had an endpoint since then stays.
	Drains map[string]uint64 `json:"drains"`
}

func (b EndDrains) apply(tx *txn) error {
	for id, index := range b.Drains {
		if d, ok := tx.EmptiedDrains.Get(id); ok && d.Index == index && tx.Controls.Has(id) {
			if tx.Feature >= feature.Renames {
				d.Ended = new(tx.Controls.Ref(id).Decision())
				tx.EmptiedDrains.Set(id, d)
			}

			tx.Controls.Delete(id)
			tx.bumpRevision()
		}
	}
	return nil
}

// followServerControls compares what the controls on single servers cover before and after a change. It notes the drains
// that must end, and warns of controls that stay behind or catch a new endpoint.
func (tx *txn) followServerControls(before *policy.State) {
	if tx.Feature < feature.Endpoints || tx.Controls.Len() == 0 || before.Pools.Sum() == tx.Pools.Sum() {
		return
	}

	pools := tx.Pools.Touched(before.Pools)
	was, is := serverTargets(before, pools), serverTargets(tx.State, pools)
	for id, c := range tx.Controls.Copy().Refs {
		var had, has []string
		for _, target := range c.Targets() {
			had, has = append(had, was[target]...), append(has, is[target]...)
		}

		for _, endpoint := range has {
			if old := before.Controls.Ref(id); old != nil && slices.Equal(old.Targets(), c.Targets()) && !slices.Contains(had, endpoint) {
				tx.EmptiedDrains.Delete(id)
				tx.warnOfDrain(endpoint, c)
			}
		}

		if len(had) == 0 || len(has) > 0 || !coversNothing(tx.State, c) {
			continue
		}

		moved := slices.ContainsFunc(had, func(endpoint string) bool { return is[endpoint] != nil })
		endsWithServer := c.Action == policy.Drain && c.Source == policy.ByOperator && !tx.isFailoverDrain(id)
		if c.Binding != nil && !moved && !(endsWithServer && c.Actor == tx.change.Actor) {
			tx.awaitMachine(before, *c, had)
			continue
		}

		tx.giveUpMachine(before, *c, had)
		if !moved && (c.Reboot || (endsWithServer && (tx.automatic || c.Actor == tx.change.Actor || c.Fleet != ""))) {
			tx.EmptiedDrains.Set(id, policy.EmptiedDrain{Target: c.Target, Index: tx.Index, Endpoints: had})
			continue
		}
		tx.warnCoded(message.ControlStays, "the %s of %s by %s now covers nothing, but stays, and will apply to the next server there; to end it, run meridian lift %s",
			c.Action, c.Target, wording.Actor(tx.State, c.Actor), id)
	}

	tx.forgetEndedDrains()
}

// serverTargets returns the IDs of the endpoints in some pools, by each target that selects them as a single server.
func serverTargets(s *policy.State, pools []string) map[string][]string {
	byTarget := map[string][]string{}
	for _, name := range pools {
		pool, _ := s.Pools.Get(name)
		for _, e := range pool.Spec.Endpoints {
			id := policy.EndpointID(name, e.Name)
			byTarget[id] = []string{id}
			for _, a := range e.Addrs() {
				target := "address/" + a.String()
				byTarget[target] = append(byTarget[target], id)
			}
			if target := "address/" + e.Hostname.String(); policy.TargetHostname(target) != "" {
				byTarget[target] = append(byTarget[target], id)
			}
		}
	}
	return byTarget
}

// coversNothing reports whether a control's target has no endpoint.
func coversNothing(s *policy.State, c *policy.Control) bool {
	for range s.CoveredEndpoints(c.Selection()) {
		return false
	}
	return true
}

// warnOfDrain warns that a control on a single server keeps clients from an endpoint, if it does.
func (tx *txn) warnOfDrain(endpoint string, c *policy.Control) {
	if c.Active() && c.Removes() && c.TargetsServer() {
		tx.warnCoded(message.EndpointDrained, "%s gets no clients, because of the %s of %s by %s (%q); if that is over, run meridian lift %s",
			endpoint, c.Action, c.Target, wording.Actor(tx.State, c.Actor), c.Reason, c.ID)
	}
}

// forgetEndedDrains deletes the oldest records of ended drains beyond maxEndedDrains. Those that await their machines
// count separately, so that the drains of sidecars do not push them out.
func (tx *txn) forgetEndedDrains() {
	if tx.EmptiedDrains.Len() <= max(maxEndedDrains, tx.base.EmptiedDrains.Len()) {
		return
	}

	tx.forgetOldestEnded(false)
	tx.forgetOldestEnded(true)
}

// forgetOldestEnded is like forgetEndedDrains for the drains that await their machines, or for the others.
func (tx *txn) forgetOldestEnded(awaiting bool) {
	type ended struct {
		id    string
		index uint64
	}
	var list []ended
	for id, d := range tx.EmptiedDrains.Refs {
		if !tx.Controls.Has(id) && d.AwaitsMachine() == awaiting {
			list = append(list, ended{id, d.Index})
		}
	}

	slices.SortStableFunc(list, func(a, b ended) int { return cmp.Compare(a.index, b.index) })
	for _, d := range list[:max(0, len(list)-maxEndedDrains)] {
		tx.EmptiedDrains.Delete(d.id)
	}
}

// restoreEndedDrains brings back the emptied drains whose deleted endpoints an undo or a rollback brings back. If an
// endpoint returns in another way, it is a new server, and the drain is over for good.
func (tx *txn) restoreEndedDrains(before *policy.State) {
	if tx.EmptiedDrains.Len() == 0 || before.Pools.Sum() == tx.Pools.Sum() {
		return
	}

	reverts := tx.change.Undoes != 0 || tx.isRollback
	isBack := func(id string) bool { return endpointExists(tx.State, id) && !endpointExists(before, id) }
	for id, d := range before.EmptiedDrains.All {
		if d.Ended == nil || d.AwaitsMachine() || !slices.ContainsFunc(d.Endpoints, isBack) {
			continue
		}

		c := *d.Ended
		if _, over := c.NextPhase(tx.Clock, 0); over || !reverts {
			tx.forgetEnded(id)
			continue
		}

		c.Moved = tx.Index
		tx.Controls.Set(id, c)
		tx.EmptiedDrains.Delete(id)
		tx.warnCoded(message.ControlBack, "the drain %s of %s by %s (%q) comes back with its server; if that is over, run meridian undrain %s",
			id, c.Target, wording.Actor(tx.State, c.Actor), c.Reason, id)
	}
}

// warnOfEndedDrains warns of the new endpoints whose servers were deleted recently, from a drain that has ended since. The
// drain does not come back, because an autoscaler may have given the address to another machine.
func (tx *txn) warnOfEndedDrains(before *policy.State) {
	if tx.Feature < feature.Renames || before.Pools.Sum() == tx.Pools.Sum() {
		return
	}

	servers := sync.OnceValue(func() map[string][]string { return serverTargets(tx.State, tx.Pools.Touched(before.Pools)) })
	for id, d := range tx.EmptiedDrains.Refs {
		if d.Ended == nil || d.AwaitsMachine() {
			continue
		}

		for _, deleted := range renames.RecentlyDeleted(d.Ended, tx.Clock) {
			isBack := func(endpoint string) bool {
				for pool, e := range tx.EndpointsNamed(endpoint) {
					return !endpointExists(before, endpoint) && deleted.Gone.MayBe(tx.State, pool, e)
				}
				return false
			}

			if slices.ContainsFunc(servers()["address/"+deleted.Host], isBack) {
				tx.warnCoded(message.ControlEscaped, "the drain %s of %s (%q) ended when %s was deleted; it gets clients whenever it is healthy, unless you run meridian drain %s",
					id, d.Target, d.Ended.Reason, deleted.Host, deleted.Host)
				break
			}
		}
	}
}

// forgetEnded keeps an emptied drain that has ended from coming back.
func (tx *txn) forgetEnded(id string) {
	if d, _ := tx.EmptiedDrains.Get(id); d.Ended != nil {
		d.Ended = nil
		tx.EmptiedDrains.Set(id, d)
	}
}

// endpointExists reports whether s has the endpoint with an ID.
func endpointExists(s *policy.State, id string) bool {
	for range s.EndpointsNamed(id) {
		return true
	}
	return false
}
