package assess

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// failsRequests reports whether the logs show that member i of a pool fails most of its requests, and its probes do not
// say so already.
func (a *Assessment) failsRequests(p *steer.Pool, i int) bool {
	return a.logs.Endpoints[p.Members[i].ID].FailingSince != 0 && a.unnoticed(p, i)
}

// suspected is like failsRequests, but does not wait until the errors have lasted.
func (a *Assessment) suspected(p *steer.Pool, i int) bool {
	return a.logs.Endpoints[p.Members[i].ID].suspect && a.unnoticed(p, i)
}

// unnoticed reports whether the probes of member i of a pool have found no failure.
func (a *Assessment) unnoticed(p *steer.Pool, i int) bool {
	return p.Members[i].Measured != policy.Down && !failsPartly(p.Members[i])
}

// findFailingRequests returns the endpoints that fail most of their requests.
func findFailingRequests(a *Assessment) (list []Finding) {
	if len(a.logs.Failing) == 0 {
		return nil
	}

	for _, p := range a.snap.Pools() {
		for i := range p.Members {
			if id := p.Members[i].ID; a.failsRequests(p, i) {
				l := a.logs.Endpoints[id]
				list = append(list, Finding{Target: id, Since: l.FailingSince, Cause: l.Describe()})
			}
		}
	}
	return list
}

// MarkFailing shows an endpoint that is up as degraded, if it fails most of its requests.
func (logs Logs) MarkFailing(h *policy.EndpointHealth) {
	if logs.degrades(h.Endpoint, State(h.State)) {
		h.State = string(StateDegraded)
		h.Why = strings.TrimSuffix("it fails most of its requests; "+h.Why, "; ")
	}
}

// degrades reports whether an endpoint in a state counts as degraded because it fails most of its requests.
func (logs Logs) degrades(endpoint string, state State) bool {
	return (state == StateUp || state == StateDegraded) && logs.Endpoints[endpoint].FailingSince != 0
}

// Unobserved returns those of the endpoints that still have clients and are not measured because a log is silent.
func (a *Assessment) Unobserved(endpoints []string) (list []string) {
	for _, id := range endpoints {
		if l := a.logs.Endpoints[id]; l.Silent && l.Count == 0 && a.served(id) {
			list = append(list, id)
		}
	}
	return list
}

// Unheard returns the endpoints that have a sidecar or log of which this node has no current report. It cannot tell yet
// whether one that was silent or failing before a restart has recovered.
func (a *Assessment) Unheard() (list []string) {
	for _, r := range a.logs.Reporters {
		if !r.Current && !r.Silent {
			list = append(list, r.Endpoints...)
		}
	}
	return list
}

// served reports whether any service answers with any of the endpoints.
func (a *Assessment) served(endpoints ...string) bool {
	return answersWith(a.snap.ServicesOf(endpoints), setOf(endpoints))
}

// WithholdingDrain returns the ID of a drain that keeps a working endpoint from the services of some others, or "".
func (a *Assessment) WithholdingDrain(endpoints []string) string {
	for _, svc := range a.snap.ServicesOf(endpoints) {
		for _, p := range svc.Pools() {
			for i := range p.Members {
				if m := (member{&p.Members[i], p, i}); m.Drained != "" && a.works(m) {
					return m.Drained
				}
			}
		}
	}
	return ""
}
