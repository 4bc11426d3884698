package change

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// StepPrimaries brings the database primaries of the given pools, and the handovers of drained primaries, up to the
// change's clock.
type StepPrimaries struct {
	Pools []string `json:"pools"`
	// Call identifies the proposer. If this change starts a switchover, that proposer makes the call, once, even if the
	// leader changes.
	Call string `json:"call"`
}

func (b StepPrimaries) apply(tx *txn) error {
	tx.updatePrimaries(b.Pools)
	tx.advanceHandovers(b.Pools, b.Call)
	return nil
}

// advanceHandovers starts, advances or ends the handovers of the given pools.
func (tx *txn) advanceHandovers(pools []string, call string) {
	handover := tx.NextHandovers(tx.Clock, call)
	for _, name := range pools {
		o, ok := tx.Pools.Get(name)
		if !ok {
			continue
		}

		switch next, changed := handover(&o.Spec); {
		case !changed:
		case next == nil:
			tx.Handovers.Delete(name)
		default:
			tx.Handovers.Set(name, *next)
		}
	}
}

// syncHandovers starts and ends handovers in the same change as the drains that cause them, so that the operator who
// drains a primary learns at once what will happen. The leader advances them later.
func (tx *txn) syncHandovers(before *policy.State) {
	if tx.Feature < feature.Roles || before.Controls.Sum() == tx.Controls.Sum() {
		return
	}

	var pools, withPeers []string
	for name, primary := range tx.Primaries.All {
		pools = append(pools, name)
		if len(primary.Peers) > 0 {
			withPeers = append(withPeers, name)
		}
	}

	tx.updatePrimaries(withPeers) // a peer takes over at once
	tx.advanceHandovers(pools, "")
}

// FailSwitchover records why a switchover call failed. It has no other effect, because the observed roles decide which
// server is the primary.
type FailSwitchover struct {
	Pool    string `json:"pool"`
	Call    string `json:"call"`
	Problem string `json:"problem"`
}

func (b FailSwitchover) apply(tx *txn) error {
	if h, ok := tx.Handovers.Get(b.Pool); ok && h.Call == b.Call && b.Call != "" {
		h.Problem, h.Why = tx.Explain(message.Coded("switchover-failed", "%s", b.Problem))
		tx.Handovers.Set(b.Pool, h)
	}
	return nil
}

// checkPrimaryDrains rejects draining a primary if its pool forbids that, or if no replica can take over.
func (tx *txn) checkPrimaryDrains(before *policy.State) error {
	if tx.Feature < feature.Roles || before.Controls.Sum() == tx.Controls.Sum() {
		return nil
	}

	was, now := before.ActiveControls(""), tx.ActiveControls("")
	var p apierr.Problems
	for name, primary := range tx.Primaries.All {
		o, ok := tx.Pools.Get(name)
		if !ok || primary.Endpoint == "" || (o.Spec.OnDrain != policy.DrainRefuse && o.Spec.OnDrain != policy.DrainSwitchover) ||
			was.DrainedBy(&o.Spec, primary.Endpoint) != "" || now.DrainedBy(&o.Spec, primary.Endpoint) == "" {
			continue
		}
		if id := now.DrainedBy(&o.Spec, primary.Endpoint); hasFollowed(before.Controls.Ref(id), tx.Controls.Ref(id)) {
			continue
		}
		if primary.Lost != 0 && tx.isFailoverDrain(now.DrainedBy(&o.Spec, primary.Endpoint)) {
			continue
		}

		if o.Spec.OnDrain == policy.DrainRefuse && primary.Lost != 0 && tx.Feature >= feature.Codes {
			p.Add("", "cannot drain the database server: %s is the lost primary of pool %s, which has onDrain: refuse; run a plan with meridian failover start, or promote another server first%s",
				primary.Endpoint, name, tx.otherPoolsAdvice(tx.Controls.Ref(now.DrainedBy(&o.Spec, primary.Endpoint))))
		} else if o.Spec.OnDrain == policy.DrainRefuse {
			p.Add("", "cannot drain the database server: %s is the primary of pool %s, which has onDrain: refuse to forbid that; promote another server first", primary.Endpoint, name)
		} else if to, why := tx.Successor(&o.Spec, nil); to == "" {
			p.Add("", "%s is the primary of pool %s, and no replica can take over: %s", primary.Endpoint, name, strings.Join(why, ", "))
		}
	}

	if len(p) == 0 {
		return nil
	}
	return &apierr.Error{Kind: apierr.Unsafe, Message: "the drain is refused", Problems: p}
}

// otherPoolsAdvice returns a sentence that names the pools which can be drained in place of a refused control, or "". They
// lie wholly within its target, and have no primary.
func (tx *txn) otherPoolsAdvice(c *policy.Control) string {
	covered := map[string]int{}
	var pools []string
	for pool := range tx.CoveredEndpoints(c.Selection()) {
		covered[pool.Name]++
		if covered[pool.Name] == len(pool.Endpoints) && !tx.Primaries.Has(pool.Name) {
			pools = append(pools, "pool/"+pool.Name)
		}
	}

	if len(pools) == 0 {
		return ""
	}
	return ". You can drain these now: " + message.List(pools, maxProblems)
}

// updatePrimaries determines the current database primaries of the given pools from their verdicts.
func (tx *txn) updatePrimaries(pools []string) {
	if tx.Feature < feature.Roles {
		return
	}

	for _, name := range pools {
		if o, ok := tx.Pools.Get(name); ok {
			if tx.HasRouters(&o.Spec) {
				tx.Primaries.Delete(name)
				tx.Handovers.Delete(name)
			} else if p, changed := tx.UpdatedPrimary(&o.Spec, tx.Clock); changed {
				tx.Primaries.Set(name, p)
			}
		}
	}
}

// dropOrphanPrimaries deletes the primaries of pools that were deleted or whose monitors no longer check roles, and
// updates those of the other pools.
func (tx *txn) dropOrphanPrimaries() {
	tx.renamePrimaries()
	var gone, kept []string
	for name := range tx.Primaries.All {
		if o, ok := tx.Pools.Get(name); ok && tx.ObservesRoles(&o.Spec) {
			kept = append(kept, name)
		} else {
			gone = append(gone, name)
		}
	}

	for _, name := range gone {
		tx.Primaries.Delete(name)
		tx.Handovers.Delete(name)
		if o, ok := tx.Pools.Get(name); ok {
			tx.clearReplicationStatus(&o.Spec)
		}
	}
	tx.updatePrimaries(kept)
}

// clearReplicationStatus clears the observed roles in a pool's verdicts. Otherwise, if its monitors checked roles
// again, an identical verdict would not count as a change, and the primary would stay unknown.
func (tx *txn) clearReplicationStatus(pool *policy.Pool) {
	checks := map[string]bool{}
	addChecks(checks, pool)
	for id := range checks {
		if v, ok := tx.Verdicts.Get(id); ok && v.Standing != nil {
			v.Standing = nil
			tx.Verdicts.Set(id, v)
		}
	}
}
