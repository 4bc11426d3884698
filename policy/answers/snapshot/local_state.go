package snapshot

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// Apply returns a state as this node serves it, with its own drains and verdicts. It does not modify s.
func (l *Local) Apply(s *policy.State) *policy.State {
	return l.withVerdicts(l.withEasedDrains(s)).WithControls(l.Controls).WithExpired(l.Expired)
}

// withVerdicts applies Recovered, DownSince and Reach.
func (l *Local) withVerdicts(s *policy.State) *policy.State {
	if len(l.Recovered)+len(l.DownSince)+len(l.Reach) == 0 {
		return s
	}

	next := *s
	next.Verdicts = s.Verdicts.Copy()
	for check, v := range l.Recovered {
		next.Verdicts.Set(check, v)
	}

	for check, since := range l.DownSince {
		if v, ok := s.Verdicts.Get(check); ok && v.Status != policy.Down {
			v.Since, v.Ballots = since, nil
			next.Verdicts.Set(check, v)
		}
	}

	for check, reach := range l.Reach {
		if v, ok := next.Verdicts.Get(check); ok {
			v.Reach = reach
			next.Verdicts.Set(check, v)
		}
	}
	return &next
}

// withEasedDrains applies Overdue and Suspended. Where a drain decides which server gets a database's writers, it stays
// in force, as a drain of that endpoint.
func (l *Local) withEasedDrains(s *policy.State) *policy.State {
	if len(l.Overdue)+len(l.Suspended) == 0 {
		return s
	}

	next := *s
	next.Controls = s.Controls.Copy()
	for _, id := range slices.Concat(l.Overdue, l.Suspended) {
		drain, ok := s.Controls.Get(id)
		if !ok { // it has been lifted
			continue
		}

		target := drain.Selection()
		writable := writableEndpoints(s, target)
		if len(writable) > 0 && target.Kind == policy.TargetService {
			continue
		}
		for i, endpoint := range writable {
			part := drain
			part.ID = fmt.Sprintf("%s.%d", id, i+1)
			part.Target, part.Also = endpoint, nil
			next.Controls.Set(part.ID, part)
		}

		if slices.Contains(l.Suspended, id) || drain.Action != policy.Drain { // only a drain can give way
			next.Controls.Delete(id)
		} else {
			drain.GiveWay = true
			next.Controls.Set(id, drain)
		}
	}
	return &next
}

// writableEndpoints returns the endpoints in a target to which the end of a drain could move writers. Writers that
// follow a known primary ignore drains anyway.
func writableEndpoints(s *policy.State, target policy.Target) (list []string) {
	for pool, e := range s.CoveredEndpoints(target) {
		primary, _ := s.Primaries.Get(pool.Name)
		names, _ := pool.MonitorsOf(e).Names()
		if slices.ContainsFunc(names, func(name string) bool {
			m := s.Monitors.Ref(name)
			return m != nil && (m.Spec.RequiresPrimary() || (m.Spec.ObservesRoles() && primary.Endpoint == ""))
		}) {
			list = append(list, policy.EndpointID(pool.Name, e.Name))
		}
	}
	return list
}

// Withheld returns the targets of the local controls and the endpoints with a check in Down, sorted.
func (l *Local) Withheld() (targets []string) {
	for _, c := range l.Controls {
		targets = append(targets, c.Target)
	}
	for check := range l.Down {
		if owner, _ := policy.SplitCheckID(check); owner == check {
			endpoint, _, _ := strings.Cut(check, "@")
			targets = append(targets, "endpoint/"+endpoint)
		}
	}

	slices.Sort(targets)
	return slices.Compact(targets)
}

// DownInIslandMode reports whether this node considers an endpoint down on its own, in island mode.
func (s *Snapshot) DownInIslandMode(pool, endpoint string) bool {
	for check := range s.local.Down {
		if id, _, _ := strings.Cut(check, "@"); id == pool+"/"+endpoint && !policy.IsAddressCheck(check) {
			return true
		}
	}
	return false
}

// LocallyDown returns the checks that only this node considers down, in island mode. The caller must not modify the map.
func (s *Snapshot) LocallyDown() map[string]bool { return s.local.Down }
