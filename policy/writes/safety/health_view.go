package safety

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/health"
)

// healthView gives the health of endpoints as it is used for answers, before controls.
type healthView struct {
	state   *policy.State
	down    map[string]bool   // checks that only this node considers down
	domains map[string]string // failure domains that count as down
	// ignorePenalty counts endpoints that wait only for a flap penalty as up, because clients get them when nothing
	// else works. Only deprecated_outages.go sets it.
	ignorePenalty bool
}

func newHealthView(s *policy.State, down map[string]bool) healthView {
	return healthView{state: s, down: down, domains: health.DownDomains(s, down)}
}

// endpointHealth returns an endpoint's health. An endpoint in a failed failure domain counts as down.
func (hv healthView) endpointHealth(pool *policy.Pool, e *policy.Endpoint) policy.Health {
	h := hv.state.Health(pool, e, hv.down)
	switch {
	case hv.ignorePenalty && h.Status == policy.Down && steer.AwaitsPenalty(hv.state, pool, e, &h):
		h.Status = policy.Up
	case hv.inFailedDomain(pool, e):
		h.Status = policy.Down
	}
	return h
}

// inFailedDomain reports whether one of an endpoint's failure domains counts as down.
func (hv healthView) inFailedDomain(pool *policy.Pool, e *policy.Endpoint) bool {
	if len(hv.domains) == 0 {
		return false
	}

	hasFailed := func(domain string) bool { return hv.domains[domain] != "" }
	return slices.ContainsFunc(hv.state.Domains(pool, e), hasFailed)
}
