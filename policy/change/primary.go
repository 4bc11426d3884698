package change

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/message"
)

// StepPrimaries brings the database primaries of the given pools, and the handovers of drained primaries, up to the
// change's clock.
type StepPrimaries struct {
	Pools []string `json:"pools"`
	// Call identifies the proposer. If this change starts a switchover, that proposer makes the call, once, even if the
	// leader changes.
	Call string `json:"call"`
}

func (b StepPrimaries) apply(d *making) error {
	if err := Admit(d.State, b); err != nil {
		return err
	}
	d.settlePrimaries(b.Pools)
	d.handPoolsOver(b.Pools, b.Call)
	return nil
}

// advanceHandovers starts, advances or ends the handovers of the given pools.
func (d *making) handPoolsOver(pools []string, call string) {
	handover := d.NextHandovers(d.Clock, call)
	for _, name := range pools {
		o, ok := d.Pools.Get(name)
		if !ok {
			continue
		}
		switch next, changed := handover(&o.Spec); {
		case !changed:
		case next == nil:
			d.Handovers.Delete(name)
		default:
			d.Handovers.Set(name, *next)
		}
	}
}

// syncHandovers starts and ends handovers in the same change as the drains that cause them, so that the operator who
// drains a primary learns at once what will happen. The leader advances them later.
func (d *making) handOver(before *policy.State) {
	if d.Feature < policy.FeatureRoles || before.Controls.Sum() == d.Controls.Sum() {
		return
	}
	var pools []string
	for name := range d.Primaries.All {
		pools = append(pools, name)
	}
	d.handPoolsOver(pools, "")
}

// FailSwitchover records why a switchover call failed. It has no other effect, because the observed roles decide which
// server is the primary.
type FailSwitchover struct {
	Pool    string `json:"pool"`
	Call    string `json:"call"`
	Problem string `json:"problem"`
}

func (b FailSwitchover) apply(d *making) error {
	if err := Admit(d.State, b); err != nil {
		return err
	}
	if h, ok := d.Handovers.Get(b.Pool); ok && h.Call == b.Call && b.Call != "" {
		h.Problem, h.Why = d.Explain(message.Coded("switchover-failed", "%s", b.Problem))
		d.Handovers.Set(b.Pool, h)
	}
	return nil
}

// checkPrimaryDrains rejects draining a primary if its pool forbids that, or if no replica can take over.
func (d *making) leavesPrimaries(before *policy.State) error {
	if d.Feature < policy.FeatureRoles || before.Controls.Sum() == d.Controls.Sum() {
		return nil
	}
	was, now := before.Forces(""), d.Forces("")
	var p policy.Problems
	for name, is := range d.Primaries.All {
		o, ok := d.Pools.Get(name)
		if !ok || is.Endpoint == "" || o.Spec.OnDrain != policy.DrainRefuse && o.Spec.OnDrain != policy.DrainSwitchover ||
			was.DrainedBy(&o.Spec, is.Endpoint) != "" || now.DrainedBy(&o.Spec, is.Endpoint) == "" {
			continue
		}
		if o.Spec.OnDrain == policy.DrainRefuse {
			p.Add("", "%s is the primary of pool %s, which has onDrain: refuse; promote another server first", is.Endpoint, name)
		} else if to, why := d.Successor(&o.Spec, nil); to == "" {
			p.Add("", "%s is the primary of pool %s, and no replica can take over: %s", is.Endpoint, name, strings.Join(why, ", "))
		}
	}
	if len(p) == 0 {
		return nil
	}
	return &policy.Error{Kind: policy.Unsafe, Message: "the drain is refused", Problems: p}
}
