package assess

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/grade"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/answers/whatif"
)

// deadInPanic reports whether member i of a pool in panic mode fails its probes.
func (a *Assessment) deadInPanic(p *steer.Pool, i int) bool {
	m := &p.Members[i]
	return p.Panic != "" && m.Measured == policy.Down && !grade.MayServe(m) && !a.isStandby(p, i)
}

// narrowToPanic corrects the controls of a panic. Clients do not fail over from a pool in panic mode, and it helps to drain a
// dead server, so only those controls have a part whose end would spare some clients the dead addresses.
func (a *Assessment) narrowToPanic(o *Outage, svc *snapshot.Service) {
	o.Detail.Controls = nil
	if len(o.Detail.Holding) == 0 {
		return
	}

	now, controls := a.deadShares(svc, nil), a.state.ActiveControls(svc.ID)
	o.Detail.Holding = slices.DeleteFunc(o.Detail.Holding, func(c *policy.Control) bool {
		lifted := a.deadShares(svc, whatif.Restored(func(p *steer.Pool, i int) bool {
			return p.Members[i].Measured != policy.Down && slices.Contains(controls.Removing(a.spec(p, i)), c)
		}))
		return !anyLower(lifted, now)
	})

	for _, c := range o.Detail.Holding {
		o.Detail.Controls = append(o.Detail.Controls, c.ID)
	}
}

// deadShares returns, for each answer of a service under an assumption, the share of its clients that panic mode sends to
// dead endpoints.
func (a *Assessment) deadShares(svc *snapshot.Service, assume whatif.Assumption) (list []float64) {
	for answer := range a.snap.Assuming(svc, assume) {
		list = append(list, answer.Share(a.deadInPanic))
	}
	return list
}

// anyLower reports whether a share is below the one with the same index in than, by more than rounding.
func anyLower(shares, than []float64) bool {
	for i, share := range shares {
		if share < than[i]-1e-9 {
			return true
		}
	}
	return false
}
