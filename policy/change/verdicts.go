package change

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// RecordVerdicts records the health verdicts that the leader decided in one round.
type RecordVerdicts struct {
	Edges []policy.Edge `json:"edges"`
}

func (b RecordVerdicts) apply(d *making) error {
	live, looked := map[string]bool{}, map[string]bool{} // only for the affected pools
	var pools []string
	for _, e := range b.Edges {
		if pool, _, _ := strings.Cut(e.Check, "/"); !looked[pool] {
			looked[pool] = true
			pools = append(pools, pool)
			if o, ok := d.Pools.Get(pool); ok {
				addChecks(live, &o.Spec)
			}
		}
		if !live[e.Check] { // the check may have been deleted since the leader decided
			continue
		}
		if is, _ := d.Verdicts.Get(e.Check); is.Resumed && is.Status == policy.Down && e.Status == policy.Down {
			e.Resumed = true // an operator may have resumed it since; only coming up clears that
		}
		d.Verdicts.Set(e.Check, e.Verdict)
	}
	d.settlePrimaries(pools)
	return nil
}

// updatePrimaries determines the current database primaries of the given pools from their verdicts.
func (d *making) settlePrimaries(pools []string) {
	if d.Feature < policy.FeatureRoles {
		return
	}
	for _, name := range pools {
		if o, ok := d.Pools.Get(name); ok {
			if d.HasRouters(&o.Spec) {
				d.Primaries.Delete(name)
				d.Handovers.Delete(name)
			} else if p, changed := d.SettlePrimary(&o.Spec, d.Clock); changed {
				d.Primaries.Set(name, p)
			}
		}
	}
}

// dropOrphanPrimaries deletes the primaries of pools that were deleted or whose monitors no longer check roles, and
// updates those of the other pools.
func (d *making) dropOrphanPrimaries() {
	d.renamePrimaries()
	var gone, there []string
	for name := range d.Primaries.All {
		if o, ok := d.Pools.Get(name); ok && d.SeesRoles(&o.Spec) {
			there = append(there, name)
		} else {
			gone = append(gone, name)
		}
	}
	for _, name := range gone {
		d.Primaries.Delete(name)
		d.Handovers.Delete(name)
		if o, ok := d.Pools.Get(name); ok {
			d.forgetStandings(&o.Spec)
		}
	}
	d.settlePrimaries(there)
}

// clearReplicationStatus clears the observed roles in a pool's verdicts. Otherwise, if its monitors checked roles
// again, an identical verdict would not count as a change, and the primary would stay unknown.
func (d *making) forgetStandings(pool *policy.Pool) {
	checks := map[string]bool{}
	addChecks(checks, pool)
	for id := range checks {
		if v, ok := d.Verdicts.Get(id); ok && v.Standing != nil {
			v.Standing = nil
			d.Verdicts.Set(id, v)
		}
	}
}
