package change

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// RecordVerdicts brings in what the leader judged in one look.
type RecordVerdicts struct {
	Edges []policy.Edge `json:"edges"`
}

func (b RecordVerdicts) apply(d *making) error {
	live, looked := map[string]bool{}, map[string]bool{} // only of the pools that are touched
	var pools []string
	for _, e := range b.Edges {
		if pool, _, _ := strings.Cut(e.Check, "/"); !looked[pool] {
			looked[pool] = true
			pools = append(pools, pool)
			if o, ok := d.Pools.Get(pool); ok {
				addChecks(live, &o.Spec)
			}
		}
		if !live[e.Check] { // the check may have gone while the judgement was on its way
			continue
		}
		if is, _ := d.Verdicts.Get(e.Check); is.Resumed && is.Status == policy.Down && e.Status == policy.Down {
			e.Resumed = true // an operator may have resumed it likewise; only coming up ends that
		}
		d.Verdicts.Set(e.Check, e.Verdict)
	}
	d.settlePrimaries(pools)
	return nil
}

// settlePrimaries sees who the primaries of some pools are now.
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

// dropOrphanPrimaries forgets the primaries of pools that are gone, or whose monitors do not look at roles any more, and
// settles those of the pools whose members have changed.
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

// forgetStandings has the roles in a pool judged anew if its monitors ever look at them again. Else a verdict that is the same
// as before would be no news then, and nobody would hear who the primary is.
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
