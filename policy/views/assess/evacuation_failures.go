package assess

import (
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// ownFailures returns a finding for each drained endpoint that is down or unreliable.
func (d *drainSurvey) ownFailures() (list []Finding) {
	for _, p := range d.snap.Pools() {
		for i := range p.Members {
			id := p.Members[i].ID
			if !d.drained[id] {
				continue
			}

			if f, failed := d.failureOf(p, i, id); failed {
				list = append(list, f)
			}
		}
	}
	return list
}

// failuresElsewhere returns a finding for each site that all clients of a service have left because undrained endpoints
// have failed there. A failure that moves nobody, or leaves its site in service, has none.
func (d *drainSurvey) failuresElsewhere(svc *snapshot.Service) (list []Finding) {
	failures := d.undrainedFailures(svc)
	if len(failures.endpoints) == 0 {
		return nil
	}

	served := servedSites(svc)
	for _, diversion := range d.snap.Diversions(svc, failures.include) {
		if f, ok := failures.latest[diversion.From]; ok && !served[diversion.From] {
			list = append(list, f)
		}
	}
	return list
}

// siteFailures holds some endpoints that are down or unreliable.
type siteFailures struct {
	endpoints map[string]bool           // by ID
	latest    map[snapshot.Site]Finding // the failure that began last at each of their sites
}

// include reports whether a member is one of the failed endpoints.
func (f siteFailures) include(_ *steer.Pool, m *steer.Member) bool { return f.endpoints[m.ID] }

// undrainedFailures returns the failures among a service's endpoints that neither the drill nor a drain takes out.
func (d *drainSurvey) undrainedFailures(svc *snapshot.Service) siteFailures {
	failures := siteFailures{endpoints: map[string]bool{}, latest: map[snapshot.Site]Finding{}}
	for _, p := range svc.Pools() {
		for i := range p.Members {
			m := &p.Members[i]
			if d.drained[m.ID] || m.Drained != "" {
				continue
			}

			f, failed := d.failureOf(p, i, "pool/"+p.Name)
			if !failed {
				continue
			}

			failures.endpoints[m.ID] = true
			site := snapshot.Site{Pool: p.Name, Region: m.Region}
			if f.Since >= failures.latest[site].Since {
				failures.latest[site] = f
			}
		}
	}
	return failures
}

// failureOf reports whether member i of a pool is down or unreliable. If so, it returns that as a finding about target.
func (a *Assessment) failureOf(p *steer.Pool, i int, target string) (f Finding, failed bool) {
	var since int64
	code := a.Endpoint(p, i)
	switch code {
	case Down:
		since = p.Members[i].Since
	case Unreliable:
		since = p.Members[i].Failures.Since
	default:
		return Finding{}, false
	}

	kind := code.Kind()
	return Finding{Code: code, Target: target, Since: since, Severity: kind.Severity, Text: target + " " + kind.Singular}, true
}
