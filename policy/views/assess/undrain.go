package assess

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// An undrain is the end of a drain, less than policy.UndrainGrace ago.
type undrain struct {
	target policy.Target
	at     int64
}

func (a *Assessment) findUndrains() (list []undrain) {
	for id, at := range a.state.Undrains.All {
		if target, err := policy.ParseTarget(id); err == nil && a.now-at < int64(policy.UndrainGrace) {
			list = append(list, undrain{target, at})
		}
	}
	return list
}

// returning reports whether member i of a pool has just been undrained, and is down only by a failure from before that.
// The drain of a service does not count, because the endpoint went on serving the others.
func (a *Assessment) returning(p *steer.Pool, i int) bool {
	m := &p.Members[i]
	if len(a.undrains) == 0 || m.Status != policy.Down || m.Drained != "" || m.Forced != "" {
		return false
	}

	pool, e := a.spec(p, i)
	region := a.state.Region(m.Region)
	return slices.ContainsFunc(a.undrains, func(u undrain) bool {
		return u.target.Covers(region, pool, e) && a.lastFailure(p, i) <= u.at
	})
}

// lastFailure returns when the last of a member's checks went down. Unlike the member's own times, it stays the same
// when another check recovers.
func (a *Assessment) lastFailure(p *steer.Pool, i int) (at int64) {
	pool, e := a.spec(p, i)
	down := a.state.Health(pool, e, nil).Down
	if len(down) == 0 { // by an island's verdict, or with its failure domain
		return p.Members[i].Fell
	}

	for _, check := range down {
		at = max(at, a.state.Verdicts.Ref(check).Since)
	}
	return at
}

// inMaintenance reports whether a failure of member i of a pool is planned.
func (a *Assessment) inMaintenance(p *steer.Pool, i int) bool {
	return p.Members[i].Drained != "" || a.returning(p, i)
}

// faultsSum returns a checksum of the parts of the state that can change a fault without changing any answer.
func (a *Assessment) faultsSum() uint64 {
	return a.state.Monitors.Sum() + a.state.Undrains.Sum() + uint64(len(a.undrains))
}
