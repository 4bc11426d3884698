package change

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/message"
)

// StepPrimaries takes the primaries of pools, and what becomes of those that are drained, to where they should be by the clock of the change.
type StepPrimaries struct {
	Pools []string `json:"pools"`
	// Call stands for whoever proposes this: a switchover that begins by it is theirs to make, once, whoever leads then.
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

// handOver begins and ends handovers with the drains that cause them, so that whoever drains a primary is told at once what
// becomes of it. The leader takes them on.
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

// FailSwitchover notes why the call for a switchover did not go well. Nothing else comes of it: the roles that are seen decide.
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

// leavesPrimaries refuses to drain a primary whose pool does not let that be, or where nobody can take over.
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
