package change

import (
	"cmp"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/feature"
	"github.com/meridian-gtm/meridian/policy/internal/renames"
	"github.com/meridian-gtm/meridian/policy/message"
	"github.com/meridian-gtm/meridian/policy/wording"
)

// An operator's control on a single registered server is bound to its machine. It covers that machine wherever it
// registers again, also after the control has ended, and lets go of a name or address that a new machine takes.

// maxBound limits the machines of a binding, and its pools.
const maxBound = 16

// newBinding returns the binding of a new control, or nil if it has none. The drain by which a program takes out a server
// that it has registered has none, because it ends with that server.
func (tx *txn) newBinding(c *policy.Control) *policy.MachineBinding {
	if tx.Feature < feature.Machines || !c.TargetsServer() || tx.change.Scopes.Fleet() != "" {
		return nil
	}

	b := &policy.MachineBinding{}
	for pool, e := range tx.CoveredEndpoints(c.Selection()) {
		registrant, known := tx.Registrants.Get(policy.EndpointID(pool.Name, e.Name))
		if !e.IsRegistered() || (known && registrant == c.Actor) {
			return nil
		}
		tx.bind(b, pool, e)
	}
	return b
}

// bind adds an endpoint's machine to a binding.
func (tx *txn) bind(b *policy.MachineBinding, pool *policy.Pool, e *policy.Endpoint) {
	b.Linger = cmp.Or(e.RemoveAfter, fleetRemoveAfter)
	b.Pools = appendBounded(b.Pools, pool.Name)

	m := tx.MachineOf(pool, e)
	switch i := slices.Index(b.Machines, policy.Machine{Name: m.Name}); {
	case i >= 0: // its identity may be known now
		b.Machines[i] = m
	case m.ID != "" || !slices.ContainsFunc(b.Machines, func(known policy.Machine) bool { return known.Name == m.Name }):
		b.Machines = appendBounded(b.Machines, m)
	}
}

// appendBounded adds a value to a list that lacks it. Beyond maxBound values, it drops the second, so the first stays.
func appendBounded[T comparable](list []T, v T) []T {
	if slices.Contains(list, v) {
		return list
	}
	if len(list) >= maxBound {
		list = slices.Delete(list, 1, 2)
	}
	return append(list, v)
}

// withOwnBinding returns a control with a copy of its binding, which may be modified.
func withOwnBinding(c policy.Control) policy.Control {
	b := *c.Binding
	b.Machines, b.Pools = slices.Clone(b.Machines), slices.Clone(b.Pools)
	c.Binding = &b
	return c
}

// boundControls returns copies of the controls that have a binding.
func (tx *txn) boundControls() (list []policy.Control) {
	for _, c := range tx.Controls.Refs {
		if c.Binding != nil {
			list = append(list, withOwnBinding(*c))
		}
	}
	return list
}

// newcomers returns the endpoints that the change adds, gives other addresses or registers.
func (tx *txn) newcomers(before *policy.State) (list []renames.Placed) {
	if tx.Feature < feature.Machines || tx.Controls.Len()+tx.EmptiedDrains.Len() == 0 {
		return nil
	}

	pools := tx.Pools.Touched(before.Pools)
	if tx.registered != "" {
		pool, _ := policy.SplitEndpointID(tx.registered)
		pools = append(pools, pool)
	}

	slices.Sort(pools)
	for _, name := range slices.Compact(pools) {
		was, _ := before.Pools.Get(name)
		earlier := endpointsByName(&was.Spec)
		for pool, e := range tx.CoveredEndpoints(policy.Target{Kind: "pool", Name: name}) {
			p := renames.Placed{Region: tx.Region(e.RegionOr(pool)), Pool: pool, Endpoint: e}
			if old := earlier[e.Name]; old == nil || !slices.Equal(old.Addrs(), e.Addrs()) || p.ID() == tx.registered {
				list = append(list, p)
			}
		}
	}
	return list
}

// releaseNewMachines takes the bound controls off those newcomers that are new machines. before must be without the
// replaced servers.
func (tx *txn) releaseNewMachines(before *policy.State, newcomers []renames.Placed) {
	for _, c := range tx.boundControls() {
		for _, p := range newcomers {
			if tx.Controls.Has(c.ID) && c.Binding.GoneAt <= tx.Clock && covers(&c, p) && !tx.isMachineOf(&c, p) {
				tx.release(before, &c, p)
			}
		}
	}
}

// followMachines puts the bound controls on those newcomers that are their machines. The controls must have followed any
// renames.
func (tx *txn) followMachines(newcomers []renames.Placed) {
	if newcomers == nil {
		return
	}

	for _, c := range tx.boundControls() {
		for _, p := range newcomers {
			if !covers(&c, p) && tx.isMachineOf(&c, p) {
				tx.cover(&c, p)
			}
		}
	}

	for _, d := range tx.EmptiedDrains.Copy().Refs {
		if d.AwaitsMachine() {
			tx.restoreBound(*d.Ended, newcomers)
		}
	}
	tx.rebind(newcomers)
}

// covers reports whether a control's targets include an endpoint.
func covers(c *policy.Control, p renames.Placed) bool {
	return c.Selection().Covers(p.Region, p.Pool, p.Endpoint)
}

// isMachineOf reports whether an endpoint is taken for the server that a bound control is meant for. A control on an
// address is meant for the machine in any pool, but a name says nothing in another pool at another address.
func (tx *txn) isMachineOf(c *policy.Control, p renames.Placed) bool {
	m := tx.MachineOf(p.Pool, p.Endpoint)
	for _, bound := range c.Binding.Machines {
		same, byIdentity := tx.CompareMachines(bound, m, p.Endpoint.Addrs())
		if !same {
			continue
		}

		if slices.Contains(c.Binding.Pools, p.Pool.Name) || covers(c, p) || (byIdentity && targetsAddress(c)) {
			return true
		}
	}
	return false
}

// targetsAddress reports whether a control's main target is an address or a hostname.
func targetsAddress(c *policy.Control) bool { return strings.HasPrefix(c.Target, "address/") }

// cover stores a control with a target for its machine, which has another name or address now.
func (tx *txn) cover(c *policy.Control, p renames.Placed) {
	targets := []string{p.ID()}
	switch addresses := p.Endpoint.Addrs(); {
	case !coversNothing(tx.State, c):
		targets = append(c.Targets(), p.ID())
	case targetsAddress(c) && addresses != nil:
		targets = []string{"address/" + addresses[0].String()}
	}

	*c = renames.Retarget(*c, targets)
	tx.Controls.Set(c.ID, *c)
	tx.EmptiedDrains.Delete(c.ID)
}

// release takes from a control the targets that a new machine has taken over from its gone server. If it has no others, it
// ends at once.
func (tx *txn) release(before *policy.State, c *policy.Control, p renames.Placed) {
	left := slices.DeleteFunc(c.Targets(), func(target string) bool {
		alone := &policy.Control{Target: target}
		return covers(alone, p) && coversNothing(before, alone)
	})

	switch len(left) {
	case len(c.Targets()):
	case 0:
		c.Binding.GoneAt = cmp.Or(c.Binding.GoneAt, tx.Clock)
		d, _ := tx.EmptiedDrains.Get(c.ID)
		d.Target, d.Index, d.Ended = c.Target, tx.Index, new(c.Decision())
		tx.EmptiedDrains.Set(c.ID, d)
		tx.Controls.Delete(c.ID)
	default:
		*c = renames.Retarget(*c, left)
		tx.Controls.Set(c.ID, *c)
	}
}

// restoreBound brings back a bound control that has ended, if its machine is among the newcomers.
func (tx *txn) restoreBound(c policy.Control, newcomers []renames.Placed) {
	own := slices.DeleteFunc(slices.Clone(newcomers), func(p renames.Placed) bool { return !tx.isMachineOf(&c, p) })
	if len(own) == 0 {
		return
	}
	if _, over := c.NextPhase(tx.Clock, 0); over {
		tx.forgetEnded(c.ID)
		return
	}

	// Other machines may have its former targets now.
	first := own[0].ID()
	if addresses := own[0].Endpoint.Addrs(); targetsAddress(&c) && addresses != nil {
		first = "address/" + addresses[0].String()
	}
	if alone := (&policy.Control{Target: c.Target}); covers(alone, own[0]) {
		first = c.Target
	}

	c = renames.Retarget(c, []string{first})
	c.Moved = tx.Index
	tx.Controls.Set(c.ID, c)
	tx.EmptiedDrains.Delete(c.ID)
	for _, p := range own {
		if !covers(&c, p) {
			tx.cover(&c, p)
		}
	}

	tx.warnCoded(message.ControlBack, "the %s %s of %s by %s (%q) comes back with its server; if that is over, run meridian lift %s",
		c.Action, c.ID, c.Target, wording.Actor(tx.State, c.Actor), c.Reason, c.ID)
}

// rebind binds the controls to the newcomers that they cover. One that covers a permanent server is no longer bound.
func (tx *txn) rebind(newcomers []renames.Placed) {
	for _, c := range tx.boundControls() {
		for _, p := range newcomers {
			if c.Binding == nil || !covers(&c, p) {
				continue
			}

			c.Binding.Assumed = tx.isAssumed(c.Binding, p)
			c.Binding.GoneAt = 0
			tx.bind(c.Binding, p.Pool, p.Endpoint)
			if !p.Endpoint.IsRegistered() {
				c.Binding = nil
			}

			tx.Controls.Set(c.ID, c)
			tx.EmptiedDrains.Delete(c.ID)
		}
	}
}

// isAssumed reports whether a newcomer that a bound control covers may be another machine than the operator meant.
func (tx *txn) isAssumed(b *policy.MachineBinding, p renames.Placed) bool {
	meant, m := b.Machines[0], tx.MachineOf(p.Pool, p.Endpoint)
	if same, byIdentity := tx.CompareMachines(meant, m, p.Endpoint.Addrs()); byIdentity {
		return !same
	}

	r, _ := tx.Registrations.Get(p.ID())
	return b.Assumed || b.IsGone(tx.Clock) || r.ReturnedAt == tx.Clock
}

// awaitMachine notes that a bound control has lost its last endpoints, which are given by ID. A server that somebody has
// deleted may be in the middle of a rename, so it counts as gone only later.
func (tx *txn) awaitMachine(before *policy.State, c policy.Control, had []string) {
	c = withOwnBinding(c)
	c.Binding.GoneAt = tx.Clock
	for _, id := range had {
		for pool, e := range before.EndpointsNamed(id) {
			if !tx.isGone(before, pool, e) {
				c.Binding.GoneAt = tx.Clock + int64(c.Binding.Linger)
			}
		}
	}

	tx.Controls.Set(c.ID, c)
	tx.EmptiedDrains.Set(c.ID, policy.EmptiedDrain{Target: c.Target, Index: tx.Index, Endpoints: had})
	tx.warnCoded(message.ControlStays, "the %s of %s by %s now covers nothing, but applies again if that machine registers; to end it, run meridian lift %s",
		c.Action, c.Target, wording.Actor(tx.State, c.Actor), c.ID)
}

// unbind makes a control stay with its name or address, if it is bound to a machine.
func (tx *txn) unbind(c policy.Control) {
	if c.Binding != nil {
		c.Binding = nil
		tx.Controls.Set(c.ID, c)
	}
}

// boundEndpoints returns the endpoints that a caller's scopes must allow in order to lift the control of an absent machine.
func boundEndpoints(b *policy.MachineBinding) (ids []string) {
	for _, pool := range b.Pools {
		ids = append(ids, policy.EndpointID(pool, b.Machines[0].Name))
	}
	return ids
}
