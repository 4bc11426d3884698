package assess

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// findRefusedControls finds the scheduled controls that were refused when they were due. Whoever planned one may be
// about to switch off servers that still have their clients.
func findRefusedControls(a *Assessment) (list []Finding) {
	s := a.snap.State
	for id, c := range s.Controls.Refs {
		if c.Phase != policy.Refused || isReplaced(s, c) {
			continue
		}

		cause := wording.WithTokenNames(s, c.Problem)
		list = append(list, Finding{
			Target: "control/" + id, Since: c.StartsAt, Cause: cause, Services: servicesUnder(s, c.Selection()),
			Text: fmt.Sprintf("the scheduled %s of %s has not started: %s", c.Action, c.Target, cause),
		})
	}
	return list
}

// findWaitingDrains finds the drains that started by themselves, and give way for lack of a destination. Their servers too
// may be about to be switched off.
func findWaitingDrains(a *Assessment) (list []Finding) {
	s := a.snap.State
	for id, c := range s.Controls.Refs {
		if c.AwaitsDestination || (c.StartsAt != 0 && c.Why.GetCode() == message.NoDestination) { // or its steps pause
			list = append(list, Finding{
				Target: "control/" + id, Since: c.Since(), Cause: c.Problem, Services: servicesUnder(s, c.Selection()),
				Text: fmt.Sprintf("the %s of %s has not moved all its clients: %s", c.Action, c.Target, c.Problem),
			})
		}
	}
	return list
}

// isReplaced reports whether another control is in force with the same action and target.
func isReplaced(s *policy.State, c *policy.Control) bool {
	for _, other := range s.Controls.Refs {
		if other.Active() && other.Action == c.Action && other.Target == c.Target {
			return true
		}
	}
	return false
}

// servicesUnder returns the sorted IDs of the services that a control on a target would affect.
func servicesUnder(s *policy.State, t policy.Target) (ids []string) {
	if t.Kind == policy.TargetService {
		return []string{t.Name}
	}

	pools := map[string]bool{}
	for pool := range s.CoveredEndpoints(t) {
		pools[pool.Name] = true
	}

	for id, o := range s.Services.Refs {
		if slices.ContainsFunc(slices.Collect(s.PoolsOf(&o.Spec)), func(pool string) bool { return pools[pool] }) {
			ids = append(ids, id)
		}
	}
	return ids
}
