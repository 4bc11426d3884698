package assess

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// findCascades returns the services whose clients are spread over servers that fail in turn, or have been in vain.
func findCascades(a *Assessment) (list []Finding) {
	for _, svc := range a.snap.Services.All() {
		chases := slices.DeleteFunc(svc.Chases(), func(c steer.Chase) bool { return !c.Spreads() && !c.SpreadInVain() })
		if len(chases) == 0 {
			continue
		}

		members := slices.Concat(chases...)
		f := Finding{Target: "service/" + svc.ID, Services: []string{svc.ID}, Severity: policy.SeverityWarning}
		if slices.ContainsFunc(members, func(m *steer.Member) bool { return m.Status == policy.Down }) {
			f.Severity = policy.SeverityCritical
		}

		f.Cause = Cascading.Kind().Cause
		switch {
		case !slices.ContainsFunc(chases, steer.Chase.Spreads):
			f.Cause += "; spreading the clients over all of them has not helped"
		case servesSpread(svc, members):
			f.Cause += ", so the clients are spread over all of them until they are stable"
		}

		f.Text = "service " + svc.ID + " " + Cascading.Kind().Singular + ": " + f.Cause + "; see meridian status"
		list = append(list, f)
	}
	return list
}

// servesSpread reports whether a service answers with one of the members that are in a spread. While all of them are
// down, a last resort may have their clients.
func servesSpread(svc *snapshot.Service, members []*steer.Member) bool {
	served := map[string]bool{}
	svc.EachServedEndpoint(func(endpoint string, _ uint32) { served[endpoint] = true })

	return slices.ContainsFunc(members, func(m *steer.Member) bool { return m.InSpread() && served[m.ID] })
}

// failsInSpread reports whether a member is down, and may have clients nevertheless because they are spread.
func failsInSpread(m steer.Member) bool { return m.Status == policy.Down && m.InSpread() }
