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

// A bound control covers its machine wherever that registers again, also after the control has ended, and lets go of a name
// or address that a new machine takes.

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
		for pool, e := range tx.CoveredEndpoints(policy.Target{Kind: policy.TargetPool, Name: name}) {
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

	index := tx.indexMachines(newcomers)
	for _, c := range tx.boundControls() {
		for _, p := range index.candidates(c.Binding) {
			if !covers(&c, p) && tx.isMachineOf(&c, p) {
				tx.cover(&c, p)
			}
		}
	}

	for _, d := range tx.EmptiedDrains.Copy().Refs {
		if d.AwaitsMachine() {
			tx.restoreBound(*d.Ended, index.candidates(d.Ended.Binding))
		}
	}
	tx.rebind(newcomers)
}

// A machineIndex holds endpoints by the name of their machine, and by its identity.
type machineIndex map[policy.Machine][]renames.Placed

func (tx *txn) indexMachines(list []renames.Placed) machineIndex {
	x := machineIndex{}
	for _, p := range list {
		m := tx.MachineOf(p.Pool, p.Endpoint)
		for _, key := range machineKeys(m) {
			x[key] = append(x[key], p)
		}
	}
	return x
}

func machineKeys(m policy.Machine) []policy.Machine {
	if m.ID == "" {
		return []policy.Machine{m}
	}
	return []policy.Machine{{ID: m.ID}, {Name: m.Name}}
}

// candidates returns the endpoints that have the name or the identity of a bound machine. Some may be repeated.
func (x machineIndex) candidates(b *policy.MachineBinding) (list []renames.Placed) {
	for _, m := range b.Machines {
		for _, key := range machineKeys(m) {
			list = append(list, x[key]...)
		}
	}
	return list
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
func targetsAddress(c *policy.Control) bool {
	return policy.TargetKind(c.Target) == policy.TargetAddress
}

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
	tx.storeControl(*c)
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
		tx.setAside(*c)
	default:
		*c = renames.Retarget(*c, left)
		tx.storeControl(*c)
	}
}

// setAside ends a bound control until its machine returns.
func (tx *txn) setAside(c policy.Control) {
	c = withOwnBinding(c.Decision())
	c.Binding.GoneAt = cmp.Or(c.Binding.GoneAt, tx.Clock)

	d, _ := tx.EmptiedDrains.Get(c.ID)
	d.Target, d.Index, d.Ended = c.Target, tx.Index, &c
	tx.EmptiedDrains.Set(c.ID, d)
	tx.Controls.Delete(c.ID)
}

// restoreBound brings back a bound control that has ended, if its machine is among some new endpoints.
func (tx *txn) restoreBound(c policy.Control, candidates []renames.Placed) {
	own := slices.DeleteFunc(candidates, func(p renames.Placed) bool { return !tx.isMachineOf(&c, p) })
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

// coversItsMachine reports whether a bound control covers an endpoint that is taken for its machine.
func (tx *txn) coversItsMachine(c *policy.Control) bool {
	for pool, e := range tx.CoveredEndpoints(c.Selection()) {
		if tx.isMachineOf(c, renames.Placed{Region: tx.Region(e.RegionOr(pool)), Pool: pool, Endpoint: e}) {
			return true
		}
	}
	return false
}
