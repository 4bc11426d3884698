package change

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// RecordVerdicts records the health verdicts that the leader decided in one round.
type RecordVerdicts struct {
	Edges []policy.VerdictChange `json:"edges"`
}

func (b RecordVerdicts) apply(tx *txn) error {
	live, seenPools := map[string]bool{}, map[string]bool{} // only for the affected pools
	drained := map[string]bool{}
	ramps := newRampJudge(tx.base)
	var pools []string
	for _, e := range b.Edges {
		if pool, _, _ := strings.Cut(e.Check, "/"); !seenPools[pool] {
			seenPools[pool] = true
			pools = append(pools, pool)
			if o, ok := tx.Pools.Get(pool); ok {
				addChecks(live, &o.Spec)
				tx.addAddressChecks(live, &o.Spec)
				tx.addDrainedChecks(drained, &o.Spec)
			}
		}

		if !live[e.Check] { // the check may have been deleted since the leader decided
			continue
		}

		current, _ := tx.Verdicts.Get(e.Check)
		if current.NewHost != "" && !tx.probesAt(e.Check, e.Host) { // or it may have got a new address
			continue
		}
		if current.Resumed && current.Status == policy.Down && e.Status == policy.Down {
			e.Resumed = true // an operator may have resumed it since; only coming up clears that
		}

		fails := e.Status == policy.Down && current.Status != policy.Down
		e.DownWhileDrained = e.Status != policy.Up && (current.DownWhileDrained || (fails && drained[e.Check]))
		e.RampsInPool = ramps.inPool(&current, &e.Verdict)

		e.PassedIPv4, e.PassedIPv6 = current.PassedIPv4, current.PassedIPv6
		tx.Verdicts.Set(e.Check, e.Verdict)
		if e.Status == policy.Up {
			tx.notePassed(e.Check)
		}
	}

	tx.noteRevivals(pools)
	tx.updatePrimaries(pools)
	return nil
}

// addDrainedChecks adds the checks of a pool's drained endpoints to a set, if verdicts record drains.
func (tx *txn) addDrainedChecks(checks map[string]bool, pool *policy.Pool) {
	if tx.Feature < feature.IdleFailures || tx.Controls.Len() == 0 {
		return
	}

	controls := tx.ActiveControls("")
	for i := range pool.Endpoints {
		e := &pool.Endpoints[i]
		if controls.EffectOn(pool, e).Drained == "" {
			continue
		}

		names, _ := pool.MonitorsOf(e).Names()
		for _, name := range names {
			checks[policy.CheckID(pool, e, name)] = true
		}
	}
}
