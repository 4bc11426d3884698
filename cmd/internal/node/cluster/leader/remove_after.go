package leader

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

const (
	// maxCountedGap is the most that one step adds to an endpoint's time, since a leader that was paused saw nothing.
	maxCountedGap = 2 * SlowTick
	// maxRemovals limits the attempts of one step, so that verdicts never wait behind many.
	maxRemovals = 10
	// removalRetry is how long a refused removal waits before it is tried again.
	removalRetry = 10 * time.Second
)

// downtimes counts the time of endpoints toward their removeAfter. A new leader starts again from zero, which can only
// delay a removal.
type downtimes struct {
	countedAt int64                // state clock
	endpoints map[string]*downtime // by endpoint ID
	pools     []*policy.Pool       // those with removeAfter
	poolsSum  uint64               // of the table that they are from
}

// downtime is the count for one endpoint that is down.
type downtime struct {
	since   int64 // of its verdict; a later one is another failure
	counted time.Duration
	retryAt int64 // state clock; set once its removal has been refused
}

// RemoveVanished deletes the endpoints that have been down for their removeAfter.
func (d *Duties) RemoveVanished(ctx context.Context) {
	s, now := d.State(), d.Clock()
	elapsed := min(time.Duration(now-d.down.countedAt), maxCountedGap)
	d.down.countedAt = now

	earlier := d.down.endpoints
	pools := d.down.follow(s)
	if len(pools) == 0 || d.Checks(s).Postponed {
		return
	}

	confirmed := d.withConfirmedVerdicts(s, pools)
	attempts := 0
	for _, pool := range pools {
		vanished := health.Vanished(confirmed, pool)
		for _, e := range pool.Endpoints {
			id := policy.EndpointID(pool.Name, e.Name)
			t := d.down.endpoints[id]
			if !vanished[e.Name] || t != earlier[id] {
				continue
			}

			t.counted += elapsed
			if t.counted >= time.Duration(e.RemoveAfter) && now >= t.retryAt && attempts < maxRemovals {
				attempts++
				d.remove(ctx, pool.Name, &e, t)
			}
		}
	}
}

// follow keeps a count for each endpoint with removeAfter that is down, and returns their pools.
func (t *downtimes) follow(s *policy.State) (pools []*policy.Pool) {
	if t.poolsSum != s.Pools.Sum() {
		t.pools, t.poolsSum = nil, s.Pools.Sum()
		for _, o := range s.Pools.Refs {
			if slices.ContainsFunc(o.Spec.Endpoints, func(e policy.Endpoint) bool { return e.RemoveAfter != 0 }) {
				t.pools = append(t.pools, &o.Spec)
			}
		}
	}

	next := map[string]*downtime{}
	for _, pool := range t.pools {
		for i := range pool.Endpoints {
			e := &pool.Endpoints[i]
			h := s.HealthOfChecks(pool, e, nil)
			if e.RemoveAfter == 0 || h.Status != policy.Down {
				continue
			}

			id := policy.EndpointID(pool.Name, e.Name)
			next[id] = t.endpoints[id]
			if next[id] == nil || next[id].since != h.Since {
				next[id] = &downtime{since: h.Since}
			}
			pools = append(pools, pool)
		}
	}

	t.endpoints = next
	return slices.Compact(pools)
}

// withConfirmedVerdicts returns s without the verdicts in some pools that the current votes do not bear out. A verdict
// stays down during a hold, and stays as it is while too few vantages can probe.
func (d *Duties) withConfirmedVerdicts(s *policy.State, pools []*policy.Pool) *policy.State {
	list := d.Checks(s)
	votes := health.Tally(s, list.Checks, d.Reports.Opinions(s, list), list.Rule(true))

	confirmed := s.Clone()
	for _, pool := range pools {
		for _, e := range pool.Endpoints {
			for _, at := range list.ByEndpoint[policy.EndpointID(pool.Name, e.Name)] {
				c := &list.Checks[at]
				if v := s.Verdicts.Ref(c.ID); v != nil && c.Monitor.Signal == nil && v.Status != votes[at].Status {
					confirmed.Verdicts.Delete(c.ID)
				}
			}
		}
	}
	return confirmed
}

// remove proposes the removal of an endpoint. Its first refusal is committed, so that the audit log explains why the
// endpoint stays. Later attempts wait until a preview passes.
func (d *Duties) remove(ctx context.Context, pool string, e *policy.Endpoint, t *downtime) {
	c := change.Change{
		Actor:  d.Actor,
		Reason: fmt.Sprintf("%s has been down for %v (removeAfter)", e.Name, e.RemoveAfter),
		Body:   change.ExpireEndpoint{Pool: pool, Name: e.Name, Down: units.Duration(t.counted)},
	}

	retried := t.retryAt != 0
	t.retryAt = d.Clock() + int64(removalRetry)
	if retried {
		if _, _, err := d.Validated.Preview(d.State(), c); err != nil {
			return
		}
	}

	if err := d.commitChange(ctx, c); err != nil && ctx.Err() == nil {
		d.Log.Warn("cannot yet remove an endpoint that has been down for its removeAfter", "pool", pool, "endpoint", e.Name, "error", err)
	}
}
