package leader

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/probes"
)

// patroniTimeout is how long Patroni has to return its cluster's status.
const patroniTimeout = 5 * time.Second

// patroniCheck returns the check with which to call Patroni at an endpoint: its http or https check, with the pool's
// Patroni port and credentials.
func (sw *Switcher) patroniCheck(s *policy.State, pool *policy.Pool, endpoint string) (policy.Check, error) {
	list := sw.Checks(s)
	for _, at := range list.ByEndpoint[policy.EndpointID(pool.Name, endpoint)] {
		c := list.Checks[at]
		for _, h := range []**monitor.HTTPCheck{&c.Monitor.HTTP, &c.Monitor.HTTPS} {
			if *h == nil {
				continue
			}

			own := **h
			if p := pool.Switchover; p != nil && p.Patroni != nil {
				if p.Patroni.Port != 0 {
					own.Port, c.Port = p.Patroni.Port, 0
				}
				if p.Patroni.Authorization != nil {
					own.Authorization = p.Patroni.Authorization
				}
			}

			*h = &own
			return c, nil
		}
	}

	return policy.Check{}, fmt.Errorf("calls to Patroni need an http or https monitor, but none checks %s/%s; add such a monitor to its pool", pool.Name, endpoint)
}

// checkPatroni fails if Patroni has a switchover scheduled, or no replica to promote. It warns if Patroni is
// unreachable or paused, or if replication is asynchronous.
const checkPatroni = "patroni"

// PreflightPatroni asks Patroni whether a pool could switch over, as a preflight check for a drill that takes out its
// primary.
func (sw *Switcher) PreflightPatroni(ctx context.Context, s *policy.State, pool *policy.Pool, out func(*policy.Endpoint) bool) (list []policy.DrillCheck) {
	is, _ := s.Primaries.Get(pool.Name)
	add := func(result, format string, args ...any) {
		list = append(list, policy.DrillCheck{Name: checkPatroni, Result: result, Text: "pool " + pool.Name + ": " + fmt.Sprintf(format, args...)})
	}
	check, err := sw.patroniCheck(s, pool, is.Endpoint)
	var c probes.PatroniCluster
	if err == nil {
		limit, cancel := context.WithTimeout(ctx, patroniTimeout)
		defer cancel()
		c, err = sw.Prober.PatroniCluster(limit, check)
	}

	if err != nil {
		add(policy.CheckWarn, "cannot query Patroni: %v", err)
		return list
	}

	candidates, why := successors(s, pool, out)
	to, others := c.Successor(candidates)
	switch {
	case c.Scheduled != nil:
		add(policy.CheckFail, "a switchover is scheduled (%s); wait for it, or cancel it", c.Scheduled.At)
	case to == "":
		add(policy.CheckFail, "no replica can take over: %s", strings.Join(append(why, others...), ", "))
	case c.Paused:
		add(policy.CheckWarn, "Patroni is paused and will not fail over automatically")
	case !c.Synchronous():
		add(policy.CheckWarn, "replication is asynchronous: an unplanned failover can lose the latest writes")
	default:
		add(policy.CheckOK, "the replica %s can take over as the database's primary", to)
	}

	return list
}
