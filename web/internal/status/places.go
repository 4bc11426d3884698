package status

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/assess"
	"github.com/meridian-gtm/meridian/web/api"
)

// placeProblems returns the lines about places in use that are overloaded, have lost most of their servers, or are not
// monitored.
func (v *survey) placeProblems() (list []problem) {
	var unmonitored []assess.Finding
	for _, f := range v.findings {
		switch f.Code {
		case assess.Overloaded:
			p := newPlaceProblem(f, rankErrors)
			p.Summary = targetName(f.Target) + " is overloaded; clients are still sent there"
			p.Cause = strings.TrimPrefix(f.Text, f.Target+" is overloaded: ")
			p.Next, p.Command, p.Manual = "Add capacity, or end a drain. To see the loads", "meridian capacity", manualCapacity
			list = append(list, p)
		case assess.Depleted:
			list = append(list, describeDepleted(f))
		case assess.Unmonitored:
			unmonitored = append(unmonitored, f)
		}
	}

	if len(unmonitored) > 0 {
		list = append(list, v.describeUnmonitored(unmonitored))
	}
	return list
}

// newPlaceProblem returns the parts of a line that come straight from its finding.
func newPlaceProblem(f assess.Finding, r rank) problem {
	p := problem{rank: r, StatusProblem: api.StatusProblem{
		Kind: string(f.Code), Tone: toneDegraded, Target: f.Target, Since: clockTime(f.Since),
		Services: f.Services[:min(len(f.Services), maxNames)], ServiceCount: len(f.Services),
	}}
	if region, ok := strings.CutPrefix(f.Target, "region/"); ok {
		p.Region = region
	}
	return p
}

func describeDepleted(f assess.Finding) problem {
	p := newPlaceProblem(f, rankDepleted)
	p.Summary = strings.ToUpper(f.Text[:1]) + f.Text[1:]
	p.Cause = "the rest get all its clients"
	p.Next = "Repair those that still fail. To move the clients of such a pool, give it a minAvailable, and its services another pool. To see the probes"
	p.Command, p.Manual = "meridian get health --state down", manualDown
	return p
}

// describeUnmonitored returns one line for all the unmonitored pools in use.
func (v *survey) describeUnmonitored(findings []assess.Finding) problem {
	var pools []string
	all := assess.Finding{Code: assess.Unmonitored}
	for _, f := range findings {
		pools = append(pools, strings.TrimPrefix(f.Target, "pool/"))
		all.Services = append(all.Services, f.Services...)
	}

	slices.Sort(all.Services)
	all.Services = slices.Compact(all.Services)

	p := newPlaceProblem(all, rankAdvice)
	p.Tone = toneUnknown
	p.Summary = "Some clients get endpoints that are not monitored"
	if v.unmonitored.count == p.ServiceCount {
		p.Summary = v.describeServices(v.unmonitored) + " not monitored"
	}

	p.Cause = "a failure in " + verb(len(pools), "pool ", "pools ") + joinNames(pools) + " would go unnoticed"
	p.Next, p.Command, p.Manual = "Give the pools a monitor", "meridian get pools", manualMonitors
	return p
}
