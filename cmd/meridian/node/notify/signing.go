package notify

import (
	"maps"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/rollover"
)

// addSignings adds conditions for the signed zones that need an operator.
func signings(s *policy.State, p picture) {
	for _, signing := range s.AllSignings {
		p.setSigning(signing.Zone, signing)
	}
}

// withSignings returns the conditions updated for the zones whose signing changed between two states. It does not
// modify c.
func (p picture) withSignings(old, next *policy.State) picture {
	keys := next.SigningsTouched(old)
	if len(keys) > 0 {
		p = maps.Clone(p)
	}
	for _, key := range keys {
		p.setSigning(policy.NameOfKey(key), next.SigningOf(key))
	}
	return p
}

// setSigning updates a zone's DNSSEC condition. A failing zone has a separate key, so that it pages even if a routine
// action is already open.
func (p picture) setSigning(zone policy.Name, s *policy.Signing) {
	routine, failing := "dnssec/"+zone.String(), "dnssec-bogus/"+zone.String()
	delete(p, routine)
	delete(p, failing)
	status := rollover.Describe(s)
	if status.Action == "" {
		return
	}
	prefix := "zone " + zone.String() + ": "
	c := condition{event: policy.EventDNSSEC, down: true, since: max(s.Wait.Began, s.Parent.Since), whole: prefix + status.Action}
	if status.DSWithoutKey {
		c.severity, c.over = policy.Critical, prefix+"the parent's DS records no longer break validation"
		p[failing] = c
	} else {
		c.severity, c.over = policy.Warning, prefix+"no longer waiting for you to "+status.Action
		p[routine] = c
	}
}
