package notify

import (
	"maps"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
)

// addSignings adds conditions for the signed zones that need an operator.
func addSignings(s *policy.State, conds conditions) {
	for _, signing := range s.AllSignings {
		conds.setSigning(signing.Zone, signing)
	}
}

// withSignings returns the conditions updated for the zones whose signing changed between two states. It does not
// modify c.
func (c conditions) withSignings(old, next *policy.State) conditions {
	keys := next.SigningsTouched(old)
	if len(keys) > 0 {
		c = maps.Clone(c)
	}
	for _, key := range keys {
		c.setSigning(dnszone.NameOfKey(key), next.SigningOf(key))
	}
	return c
}

// setSigning updates a zone's DNSSEC condition. A failing zone has a separate key, so that it pages even if a routine
// action is already open.
func (conds conditions) setSigning(zone dnszone.Name, s *zonesign.Signing) {
	routine, failing := "dnssec/"+zone.String(), "dnssec-bogus/"+zone.String()
	delete(conds, routine)
	delete(conds, failing)

	status := rollover.Describe(s)
	if status.Action == "" {
		return
	}

	prefix := "zone " + zone.String() + ": "
	c := condition{event: notification.EventDNSSEC, down: true, since: max(s.Wait.Began, s.Parent.Since), downText: prefix + status.Action}
	if status.DSWithoutKey {
		c.severity = notification.Critical
		c.upText = prefix + "the parent's DS records no longer break validation"
		conds[failing] = c
	} else {
		c.severity = notification.Warning
		c.upText = prefix + "no longer waiting for you to " + status.Action
		conds[routine] = c
	}
}
