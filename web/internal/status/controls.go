package status

import (
	"fmt"
	"slices"
	"sync"
	"weak"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/policy/writes/safety"
)

// outageCache holds the outages of the latest snapshot, because a list of controls asks for them once for each.
type outageCache struct {
	mu   sync.Mutex
	of   weak.Pointer[snapshot.Snapshot]
	list []*assess.Outage
}

// Outages returns the outages in which a control and a failure each have a part.
func (r *Reporter) Outages(snap *snapshot.Snapshot, control string) (list []safety.Outage) {
	cache := &r.outages
	cache.mu.Lock()
	defer cache.mu.Unlock()

	if cache.of.Value() != snap {
		cache.of, cache.list = weak.Make(snap), assess.Of(snap, 0).SteeringOutages()
	}

	for _, o := range cache.list {
		if !o.Planned && slices.Contains(o.Detail.Controls, control) {
			list = append(list, o.Detail)
		}
	}
	return list
}

// UnreliableWarnings returns a warning for each unreliable pool to which a control in snap moves clients. Pools beyond
// maxNames are only counted.
func UnreliableWarnings(snap *snapshot.Snapshot, c *policy.Control) (warnings []string) {
	list := assess.Of(snap, 0).Destinations(assess.Endpoints(snap.State, c), assess.Unreliable)
	for _, d := range list[:min(len(list), maxNames)] {
		warnings = append(warnings, fmt.Sprintf("clients may move to pool %s, which is unreliable: %d%% of its probes fail (see meridian status)", d.Pool, d.Rate))
	}

	if more := len(list) - maxNames; more > 0 {
		warnings = append(warnings, "clients may also move to "+count(more, "more unreliable pool"))
	}
	return warnings
}

// PageWarnings returns a warning for each pool that is down, and so pages, only with a control in snap. Pools beyond maxNames
// are only counted.
func PageWarnings(snap *snapshot.Snapshot, c *policy.Control) (warnings []string) {
	list := assess.DesertedBy(snap, c.ID)
	for _, p := range list[:min(len(list), maxNames)] {
		warnings = append(warnings, fmt.Sprintf("with this %s, pool %s counts as down, which pages: it gets no clients, because %s failed; "+
			"to avoid that, first repair or drain what has failed", c.Action, p.Pools[0], hasOrHave(wording.ServersOf(snap.State).Names(p.Missed...))))
	}

	if more := len(list) - maxNames; more > 0 {
		warnings = append(warnings, "the same holds for "+count(more, "more pool"))
	}
	return warnings
}

// LeftoverWarnings returns a warning for each service that still answers with an endpoint that a control in snap drains.
// Services beyond maxNames are not named.
func LeftoverWarnings(snap *snapshot.Snapshot, c *policy.Control) (warnings []string) {
	list := assess.Of(snap, 0).Leftovers(c)
	for _, l := range list[:min(len(list), maxNames)] {
		warnings = append(warnings, fmt.Sprintf("with this %s, service %s still answers with %s, because some clients have no other %s server; "+
			"add one before you power it off (see meridian explain %[2]s)", c.Action, l.Service, wording.ServersOf(snap.State).Of(l.Endpoint).Name, l.Kind))
	}

	if len(list) > maxNames {
		warnings = append(warnings, "the same holds for further services")
	}
	return warnings
}

// hasOrHave returns some names with the verb that follows them.
func hasOrHave(names []string) string {
	if len(names) == 1 {
		return names[0] + " has"
	}
	return joinNames(names) + " have"
}

// RequestWarnings warns if a control in snap moves clients to endpoints that fail most of their requests.
func RequestWarnings(snap *snapshot.Snapshot, c *policy.Control, logs assess.Logs) []string {
	var pools []string
	for _, d := range assess.WithLogs(snap, 0, logs).Destinations(assess.Endpoints(snap.State, c), assess.FailingRequests) {
		pools = append(pools, "pool "+d.Pool)
	}

	if pools == nil {
		return nil
	}
	return []string{"clients may move to servers of " + joinNames(pools) + " that fail most of their requests (see meridian status)"}
}

// Ineffective says why a share or a step does not have its effect, or returns "" if it has. movesSome reports whether it
// has a part of it. snap may be nil.
func Ineffective(snap *snapshot.Snapshot, c *policy.Control) (text string, movesSome bool) {
	if snap == nil {
		return "", false
	}

	switch service, movesSome := snap.IneffectiveIn(c); {
	case service == "":
		return "", movesSome
	case movesSome:
		return "some clients of " + service + " stay, because they have nowhere better to go", true
	}
	return "no clients leave, because they have nowhere better to go", false
}

// overloadAdvice returns the remedy for an overload of some services, if a control or a ramp keeps their clients from servers
// that work. Otherwise it returns "".
func (v *survey) overloadAdvice(services []string) string {
	switch v.assessment.HeldBackBy(services) {
	case assess.Controlled:
		return "Add capacity, or end a drain. To see the loads"
	case assess.Recovering:
		return "Add capacity, or end the ramp of a server that has recovered, with meridian force up ADDRESS. To see the loads"
	}
	return ""
}
