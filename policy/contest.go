package policy

import (
	"fmt"
	"slices"
	"strings"
)

// conflictAlarmDue is like [Primary.Alarming], but gives a promotion time to finish. A promoted server takes writes
// before its manager names it, and Sentinels name neither server for a moment.
func (s *State) conflictAlarmDue(pool *Pool, p *Primary, now int64) bool {
	if !p.Alarming(now) {
		return false
	}
	return s.Feature < FeatureFailover || now-p.Contested >= int64(conflictAlarmDelay) || len(p.Claims()) > 1 && !s.hasSentinels(pool)
}

// hasSentinels reports whether any monitor of the pool asks Redis Sentinels.
func (s *State) hasSentinels(pool *Pool) bool {
	return slices.ContainsFunc(pool.Endpoints, func(e Endpoint) bool {
		names, _ := pool.SetOf(&e).Names()
		return slices.ContainsFunc(names, func(name string) bool {
			o, ok := s.Monitors.Get(name)
			return ok && o.Spec.Redis != nil && o.Spec.Redis.Sentinels != nil
		})
	})
}

// Advice tells an operator how to resolve a conflict between primaries. It names a server to stop only if that one is
// known to be wrong.
func (p *Primary) Advice() string {
	rivals := strings.Join(p.Rivals, " and ")
	switch {
	case len(p.Rivals) == 0:
		return ""
	case len(p.Claims()) == 1:
		return fmt.Sprintf("Keep %s running, as no other server takes writes. It gets the writers once the cluster manager names it, or you remove %s from the pool", rivals, p.Endpoint)
	case p.Lost == 0 && (p.Settled == ByManager || p.Settled == ByTerm):
		return fmt.Sprintf("Stop %s: DNS cannot fence a server, and clients may still be connected", rivals)
	}
	return "Nothing shows which is right. Find the server with the latest writes and stop the rest: DNS cannot fence them"
}
