package assess

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// Group returns, by target, a name that failing places share if they belong to one [Cause]. Places that are down and
// those that are unreliable share it too, and so does everything in a region that is down. It evaluates no service.
func (a *Assessment) Group(failing []Place) map[string]string {
	if len(failing) == 0 {
		return nil
	}

	fails := make(map[string]bool, len(failing))
	for _, p := range failing {
		fails[p.Target] = true
		for _, id := range p.Missed {
			fails[id] = true
		}
	}

	groups := make(map[string]string, len(failing))
	add := func(target, group string) {
		if other, ok := groups[target]; ok && other != group {
			group = target // its endpoints have several causes
		}
		groups[target] = group
	}

	for _, c := range a.newSurvey().causes {
		for id, m := range c.Members {
			if !fails[id] {
				continue
			}

			group := c.name()
			if fails["region/"+m.Region] {
				group = "region/" + m.Region
			}

			pool := policy.PoolOf(id)
			add(id, group)
			add("pool/"+pool, group)
		}
	}

	for _, p := range failing {
		if groups[p.Target] == "" {
			groups[p.Target] = p.Target
		}
	}
	return groups
}

// name returns the control, pool or region of a cause.
func (c *Cause) name() string {
	switch {
	case c.Control != "":
		return "control/" + c.Control
	case c.Site.Pool != "":
		return "pool/" + c.Site.Pool
	}
	return "region/" + c.Site.Region
}

// HasClients reports whether a pool or region has clients of a service, or would have some if it worked. A pool that
// selects one server always counts, because the answers do not show which server it had selected.
func (a *Assessment) HasClients(target, service string) bool {
	at, ok := a.snap.ServiceIndex(service)
	if !ok {
		return false
	}

	svc := a.snap.Services.At(at)
	served := servedBy(svc)
	for _, p := range svc.Pools() {
		exclusive, _ := a.selection(p)
		selects := exclusive || a.state.Primaries.Has(p.Name)
		inUse := func(m steer.Member) bool { return contains(target, p.Name, m.Region) && (selects || served(m.ID)) }
		if slices.ContainsFunc(p.Members, inUse) {
			return true
		}
	}

	return len(a.diversionsFrom(target, svc)) > 0
}

// diversionsFrom returns the clients of a service that a pool or region would have if its undrained endpoints worked.
func (a *Assessment) diversionsFrom(target string, svc *snapshot.Service) []snapshot.Diversion {
	failed := func(p *steer.Pool, m *steer.Member) bool {
		return (m.Status == policy.Down || m.Failures.Impaired) && m.Drained == "" && contains(target, p.Name, m.Region)
	}

	return slices.DeleteFunc(a.snap.Diversions(svc, failed), func(d snapshot.Diversion) bool {
		return !contains(target, d.From.Pool, d.From.Region)
	})
}

// contains reports whether a target is a site's pool or region.
func contains(target, pool, region string) bool {
	return target == "pool/"+pool || target == "region/"+region
}
