package vantage

import (
	"github.com/meridian-gtm/meridian/cmd/internal/host/resolver"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
	"github.com/meridian-gtm/meridian/probes"
)

// AddOwnAlarms adds the troubles of a node's or agent's own machine and network to a.
func AddOwnAlarms(a *policy.Alarms, prober *probes.Prober, references *probes.References) {
	prober.AddAlarms(a)
	references.AddNotes(a)
	for _, server := range resolver.System.Silent() {
		alarm.SystemResolverSilent.Raise(a, "the resolver %s, which finds other nodes and receivers, does not answer; repair it, or replace it in /etc/resolv.conf", server)
	}
}
