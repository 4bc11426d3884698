package status

import (
	"github.com/meridian-gtm/meridian/policy/safety"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/policy/steer"
	"github.com/meridian-gtm/meridian/policy/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

// The ways in which a service can be without its usual endpoints. They index serviceFailures.
const (
	noAnswer = iota
	noPrimary
	noWorkingEndpoint
	onLastResort
	onDrained
)

// serviceFailures describes each way. state follows "is" or "are".
var serviceFailures = [...]struct {
	rank               rank
	kind, state, cause string
}{
	noAnswer:          {rankOutage, "outage", "down", "no endpoint is available for some or all clients, so they get no address"},
	noPrimary:         {rankOutage, "outage", "down for writers", "their databases have no primary"},
	noWorkingEndpoint: {rankOutage, "outage", "down", "nothing works for some or all clients, so they get endpoints that are down"},
	onLastResort:      {rankResort, "last-resort", "on the last resort", "none of the usual endpoints is available for some or all clients"},
	onDrained:         {rankResort, "last-resort", "running on drained endpoints", "nothing else is available for some or all clients"},
}

// failureOf reports whether a service is without its usual endpoints, and in which way. outage may be nil.
func failureOf(tiers snapshot.Tiers, im *impact, outage *safety.Outage) (failure int, failed bool) {
	switch {
	case outage != nil && outage.Pool != "":
		return noPrimary, true
	case tiers.Has(steer.Withheld):
		return noAnswer, true
	case tiers.Has(steer.DrainedDown), tiers.Has(steer.LastResort) && im.servesDown:
		return noWorkingEndpoint, true
	case tiers.Has(steer.LastResort):
		return onLastResort, true
	case tiers.Has(steer.Drained), outage != nil && outage.GaveWay:
		return onDrained, true
	}
	return 0, false
}

// serviceProblems returns a line for each way in which services fail, and one for those that nothing monitors.
func (v *survey) serviceProblems() (list []problem) {
	for failure, names := range v.failing {
		if names.count == 0 {
			continue
		}

		about, first := serviceFailures[failure], names.first[0]
		p := problem{rank: about.rank, StatusProblem: api.StatusProblem{
			Kind: about.kind, Tone: toneDegraded, Summary: v.describeServices(names) + " " + about.state, Cause: about.cause,
			Services: names.first, ServiceCount: names.count,
			Next: "Bring an endpoint back. To see why each is left out", Command: "meridian explain " + wording.ShellQuote(first), Manual: manualService,
		}}
		if about.rank == rankOutage {
			p.Tone = toneDown
		}
		if names.count == 1 {
			p.Target = "service/" + first
		}

		switch o := v.outages[first]; {
		case failure == noPrimary:
			p.Next = restorePrimary
			p.Command = "meridian get primaries"
			p.Manual = manualDatabases
			if pools := v.disputedPools(); len(pools) > 0 {
				p.Next = "Promote nothing in " + joinNames(pools) + ": settle which server is the primary. To see those that claim it"
				p.Manual = manualConflict
			}
			if v.stranded[o.Pool].count == names.count {
				p.Cause = "pool " + o.Pool + " has no primary"
				p.Since = clockTime(o.Since)
			}
		case o != nil && len(o.Holding) > 0:
			p.Next, p.Command = o.Holding[0].Target+" works, but is held back. To use it", liftCommand(o.Holding[0])
		}
		list = append(list, p)
	}

	if names := v.unmonitored; names.count > 0 {
		list = append(list, problem{rank: rankAdvice, StatusProblem: api.StatusProblem{
			Kind: "unmonitored", Tone: toneUnknown, Summary: v.describeServices(names) + " not monitored", Cause: "a failure would go unnoticed",
			Services: names.first, ServiceCount: names.count,
			Next: "Give the pools a monitor", Command: "meridian get pools", Manual: manualMonitors,
		}})
	}
	return list
}

// describeServices returns the start of a sentence about services, such as "2 of 5 services are".
func (v *survey) describeServices(names nameList) string {
	if names.count == 1 {
		return names.first[0] + " is"
	}
	return countOf(names.count, v.counts.All, "service") + " are"
}
