package status

import (
	"cmp"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy/assess"
	"github.com/meridian-gtm/meridian/policy/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

// outageLines describes each kind of outage. state follows "is" or "are".
var outageLines = []struct {
	code               assess.Code
	rank               rank
	kind, state, cause string
}{
	{assess.ZoneExpired, rankOutage, "outage", "down", ""},
	{assess.NameHidden, rankOutage, "outage", "down", ""},
	{assess.NoAnswer, rankOutage, "outage", "down", "no endpoint is available for some or all clients, so they get no address"},
	{assess.NoPrimary, rankOutage, "outage", "down for writers", "their databases have no primary"},
	{assess.NothingWorks, rankOutage, "outage", "down", "nothing works for some or all clients, so they get endpoints that are down"},
	{assess.OnLastResort, rankResort, "last-resort", "on the last resort", "none of the usual endpoints is available for some or all clients"},
	{assess.OnDrained, rankResort, "last-resort", "running on drained endpoints", "nothing else is available for some or all clients"},
	{assess.GaveWay, rankResort, "last-resort", "running on drained endpoints", "nothing else works for some or all clients, so a drain gives way"},
}

// serviceProblems returns a line for each way in which services fail.
func (v *survey) serviceProblems() (list []problem) {
	for _, about := range outageLines {
		names := v.failing[about.code]
		if names.count == 0 {
			continue
		}

		first := names.first[0]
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
		case o.Code == assess.ZoneExpired:
			p.Cause, p.Since = o.Text, v.commonStart(o)
			p.Next, p.Command = "Bring a primary of the zone back. To see the transfers", "meridian zone secondary status"
		case o.Code == assess.NameHidden:
			p.Cause, p.Since = o.Text, v.commonStart(o)
			p.began = cmp.Or(clockTime(o.Since), v.now)
			p.Next = "Delete those records, or the service. To see the answer"
		case o.Code == assess.NoPrimary:
			p.Next = restorePrimary
			p.Command = "meridian get primaries"
			p.Manual = manualDatabases
			if pools := v.disputedPools(); len(pools) > 0 {
				p.Next = "Promote nothing in " + joinNames(pools) + ": settle which server is the primary. To see those that claim it"
				p.Manual = manualConflict
			}
			if v.stranded[o.Detail.Pool].count == names.count {
				p.Cause = "pool " + o.Detail.Pool + " has no primary"
				p.Since = clockTime(o.Since)
			}
		case names.count == 1 && v.tieOf(first) != "":
			p.Cause, p.Next = v.tieOf(first), assess.TieRemedy+". To see the answer"
			p.began = clockTime(o.Since)
		case len(o.Detail.Holding) > 0:
			p.Next, p.Command = o.Detail.Holding[0].Target+" works, but is held back. To use it", liftCommand(o.Detail.Holding[0])
		default:
			p.began = clockTime(o.Since)
		}
		list = append(list, p)
	}

	return list
}

// commonStart returns the start of an outage if all of its kind have the same, and otherwise the zero time.
func (v *survey) commonStart(o *assess.Outage) time.Time {
	for _, other := range v.outages {
		if other.Code == o.Code && other.Since != o.Since {
			return time.Time{}
		}
	}
	return clockTime(o.Since)
}

// tieOf describes a tie under an exclusive monitor that affects a service, or returns "".
func (v *survey) tieOf(service string) (text string) {
	for _, c := range v.causes {
		if c.Tie > text && slices.Contains(slices.Concat(c.Affects[:]...), service) { // the causes have no order
			text = c.Tie
		}
	}
	return text
}

// describeServices returns the start of a sentence about services, such as "2 of 5 services are".
func (v *survey) describeServices(names nameList) string {
	if names.count == 1 {
		return names.first[0] + " is"
	}
	return countOf(names.count, v.counts.All, "service") + " are"
}
