package safety

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/message"
	"github.com/meridian-gtm/meridian/policy/steer"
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
	if hv.ignorePenalty && h.Status == policy.Down && steer.AwaitsPenalty(hv.state, pool, e, &h) {
		h.Status = policy.Up
		return h
	}
	if len(hv.domains) > 0 && slices.ContainsFunc(hv.state.Domains(pool, e), func(id string) bool { return hv.domains[id] != "" }) {
		h.Status = policy.Down
	}
	return h
}

// healthyPrefix starts the key of a measure that counts only healthy endpoints.
const healthyPrefix = "healthy "

// healthyMeasures measures a rule's minimum over the endpoints that are not drained, down or unreliable.
func (s stateView) healthyMeasures(rule *policy.SafetyRule, of serviceSeq) (list []measure) {
	view := newHealthView(s.State, nil)
	add := func(pools []string, service, subject string, svc *policy.Service) {
		forces := s.ActiveControls(service).WithoutServiceForceDowns()
		r := steer.CoverageOf(s.State, pools, func(pool *policy.Pool, e *policy.Endpoint) bool {
			f, h := forces.EffectOn(pool, e), view.endpointHealth(pool, e)
			pending := s.needsVerdict && h.Status == policy.Unknown && len(h.Checks) > 0
			unreliable := h.Rated && s.CountsAsUnreliable(pool, e)
			return f.Drained == "" && f.Down == "" && (f.Up != "" || (h.Status != policy.Down && !pending && !unreliable))
		})

		var texts, findings []string // in the order of atLeastMeasures
		count := func(wants string, have []string) {
			texts = append(texts, fmt.Sprintf("%s; %d would be left (%s)", wants, len(have), summarize(have)))
			findings = append(findings, wants+", and has "+countAndList(have))
		}

		if n := rule.AtLeast.Regions; n > 0 {
			count(fmt.Sprintf("requires a healthy, undrained endpoint in %d of the regions of %s", n, subject), r.Regions)
		}
		if n := rule.AtLeast.Providers; n > 0 {
			count(fmt.Sprintf("requires a healthy, undrained endpoint at %d of the providers of %s", n, subject), r.Providers)
		}
		if share := rule.AtLeast.Capacity; share > 0 {
			wants := fmt.Sprintf("requires %v of the capacity of %s to be healthy and undrained", share, subject)
			texts = append(texts, fmt.Sprintf("%s; %.4g%% would be left", wants, r.Capacity))
			findings = append(findings, fmt.Sprintf("%s, and has %.4g%%", wants, r.Capacity))
		}

		for i, m := range atLeastMeasures(rule.AtLeast, r, subject, svc) {
			m.key, m.text = healthyPrefix+m.key, message.Raw(texts[i])
			m.finding = findings[i]
			list = append(list, m)
		}
	}

	if rule.Overall {
		var pools []string
		for _, o := range s.Services.Refs {
			pools = slices.AppendSeq(pools, s.PoolsOf(&o.Spec))
		}
		add(pools, "", "all services together", nil)
		return list
	}

	for id, o := range of {
		if rule.CoversService(&o.Spec) {
			for side, inside := range o.Spec.Sides {
				add(slices.Collect(s.PoolsOf(side)), id, sideName(id, inside), &o.Spec)
			}
		}
	}
	return list
}
