package change

import (
	"cmp"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/policy/writes/renames"
)

// An operator's control on a single registered server is bound to its machine. This file keeps those bindings, and
// control_newcomers.go acts on them.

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
	case i >= 0 && !b.Assumed: // its identity may be known now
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
	if c.Binding == nil {
		return c
	}

	b := *c.Binding
	b.Machines, b.Pools = slices.Clone(b.Machines), slices.Clone(b.Pools)
	c.Binding = &b
	return c
}

// storeControl stores a control whose binding the caller may go on to modify.
func (tx *txn) storeControl(c policy.Control) { tx.Controls.Set(c.ID, withOwnBinding(c)) }

// boundControls returns copies of the controls that have a binding.
func (tx *txn) boundControls() (list []policy.Control) {
	for _, c := range tx.Controls.Refs {
		if c.Binding != nil {
			list = append(list, withOwnBinding(*c))
		}
	}
	return list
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

			tx.storeControl(c)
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
	if !tx.areGone(before, had) {
		c.Binding.GoneAt += int64(c.Binding.Linger)
	}

	tx.Controls.Set(c.ID, c)
	tx.EmptiedDrains.Set(c.ID, policy.EmptiedDrain{Target: c.Target, Index: tx.Index, Endpoints: had})
	tx.warnCoded(message.ControlStays, "the %s of %s by %s now covers nothing, but applies again if that machine registers; to end it, run meridian lift %s",
		c.Action, c.Target, wording.Actor(tx.State, c.Actor), c.ID)
}

// giveUpMachine is like awaitMachine for a control that does not wait for its machine. If that is gone, the control must
// still let go of the next one. Otherwise it stays with the name or address.
func (tx *txn) giveUpMachine(before *policy.State, c policy.Control, had []string) {
	if c.Binding == nil {
		return
	}

	c = withOwnBinding(c)
	c.Binding.GoneAt, c.Binding.Linger = tx.Clock, 0
	if !tx.areGone(before, had) {
		c.Binding = nil
	}
	tx.Controls.Set(c.ID, c)
}

// areGone reports whether some endpoints that the change deletes, given by ID, are all gone.
func (tx *txn) areGone(before *policy.State, ids []string) bool {
	for _, id := range ids {
		for pool, e := range before.EndpointsNamed(id) {
			if endpointExists(tx.State, id) || !tx.isGone(before, pool, e) {
				return false
			}
		}
	}
	return true
}

// boundEndpoints returns the endpoints that a caller's scopes must allow in order to lift the control of an absent machine.
func boundEndpoints(b *policy.MachineBinding) (ids []string) {
	for _, pool := range b.Pools {
		ids = append(ids, policy.EndpointID(pool, b.Machines[0].Name))
	}
	return ids
}
