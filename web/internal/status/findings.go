package status

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// groupedElsewhere lists the kinds whose findings share lines, as outages do. See endpoints.go, requests.go and
// addresses.go.
var groupedElsewhere = []assess.Code{
	assess.Down, assess.Unreliable, assess.Unknown, assess.FailingRequests, assess.AddressDown, assess.AddressUnverified,
}

// findingProblems returns the lines of all other findings. Each that harms clients has its own. The rest have one for
// each kind, so that they do not crowd out failures.
func (v *survey) findingProblems() (list []problem) {
	byCode := map[assess.Code][]assess.Finding{}
	for _, f := range v.findings {
		switch k := f.Code.Kind(); {
		case k.IsOutage(), slices.Contains(groupedElsewhere, f.Code):
		case f.Code == assess.Depleted:
			list = append(list, v.describeDepleted(f))
		case f.Code == assess.ControlRefused, f.Code == assess.NoDestination:
			list = append(list, v.describeScheduled(f))
		case f.Code == assess.FailoverPaused:
			list = append(list, v.describePaused(f))
		case k.State == assess.StateDegraded, f.Code == assess.Bypassed:
			list = append(list, v.describeFindings(f))
		default:
			byCode[f.Code] = append(byCode[f.Code], f)
		}
	}

	for _, code := range slices.Sorted(maps.Keys(byCode)) {
		if code == assess.Unmonitored {
			list = append(list, v.describeUnmonitored(byCode[code]))
		} else {
			list = append(list, v.describeFindings(byCode[code]...))
		}
	}
	return list
}

// merge returns the first of some like findings, with the services of all, their earliest known start, and the
// severity critical if any has it.
func merge(findings []assess.Finding) assess.Finding {
	all := findings[0]
	all.Services = nil
	for _, f := range findings {
		all.Services = append(all.Services, f.Services...)
		if f.Since != 0 && (all.Since == 0 || f.Since < all.Since) {
			all.Since = f.Since
		}
		if f.Severity == policy.SeverityCritical {
			all.Severity = f.Severity
		}
		if f.Cause != all.Cause {
			all.Cause = ""
		}
	}

	slices.Sort(all.Services)
	all.Services = slices.Compact(all.Services)
	return all
}

// newProblem returns the line of a finding as its kind declares it, without a summary.
func (v *survey) newProblem(f assess.Finding) problem {
	k := f.Code.Kind()
	p := problem{
		Kind: string(f.Code), Tone: toneDegraded, Target: f.Target, Since: clockTime(f.Since), Cause: cmp.Or(f.Cause, k.Cause),
		Services: f.Services[:min(len(f.Services), maxNames)], ServiceCount: len(f.Services)}
	p.addRemedy(v.servers, k, f.Target)
	if f.Code == assess.ControlRefused {
		if c := v.snap.State.Controls.Ref(strings.TrimPrefix(f.Target, "control/")); c != nil {
			p.Command = wording.EndCommand(c)
		}
	}
	if region, ok := strings.CutPrefix(f.Target, "region/"); ok {
		p.Region = region
	}

	switch severity := cmp.Or(f.Severity, k.Severity); {
	case k.State == assess.StateDown:
		p.rank, p.Kind, p.Tone = rankOutage, "outage", toneDown
	case k.State == assess.StateFallback:
		p.rank, p.Kind = rankResort, "last-resort"
	case k.Code == assess.Cascading && severity == policy.SeverityCritical:
		p.rank = rankCascade
	case k.State == assess.StateDegraded, severity == policy.SeverityCritical:
		p.rank = rankErrors
	case k.State == assess.StateUnknown:
		p.rank, p.Tone = rankUnknown, toneUnknown
	case severity == policy.SeverityWarning:
		p.rank = rankWarning
	default:
		p.rank, p.Tone = rankAdvice, toneUnknown
	}
	return p
}

// addRemedy adds the next step for a kind of finding about a target.
func (p *problem) addRemedy(servers wording.Servers, k assess.Kind, target string) {
	arguments := strings.NewReplacer("{target}", targetArgument(servers, target), "{name}", nameArgument(servers, target))
	p.Next, p.Command, p.Manual = k.Next, arguments.Replace(k.Command), k.Manual
}

// describeFindings returns one line for some findings of a kind. Its command is for the first.
func (v *survey) describeFindings(findings ...assess.Finding) problem {
	all := merge(findings)
	k, p := all.Code.Kind(), v.newProblem(all)
	names := v.subjectsOf(findings)
	p.Summary = names[0] + " " + k.Singular
	if more := len(names) - 1; more > 0 {
		p.Summary = names[0] + " and " + count(more, "other") + " " + k.Plural
	}
	if len(findings) > 1 {
		p.Target, p.Region = "", ""
	}

	if k.State == assess.StateDegraded {
		p.Summary += "; clients are still sent there"
	}
	return p
}

// subjectsOf names the targets of some findings, and each server once.
func (v *survey) subjectsOf(findings []assess.Finding) (names []string) {
	var endpoints []string
	for _, f := range findings {
		if policy.IsEndpointID(f.Target) {
			endpoints = append(endpoints, f.Target)
		} else {
			names = append(names, targetName(v.servers, f.Target))
		}
	}

	for _, name := range v.servers.Names(endpoints...) {
		names = append(names, "Server "+name)
	}
	return names
}

func (v *survey) describeDepleted(f assess.Finding) problem {
	p := v.newProblem(f)
	p.rank, p.Tone = rankDepleted, toneDegraded
	p.Summary = strings.ToUpper(f.Text[:1]) + f.Text[1:]
	return p
}

// describeScheduled returns the line of a control that has not had its effect when it was due.
func (v *survey) describeScheduled(f assess.Finding) problem {
	c, _ := v.snap.State.Controls.Get(strings.TrimPrefix(f.Target, "control/"))
	p := v.newProblem(f)
	p.Control, p.Target = c.ID, c.Target

	subject := wording.ControlName(v.snap.State, &c)
	if c.StartsAt != 0 {
		subject = "scheduled " + subject
	}
	p.Summary = fmt.Sprintf("The %s %s", subject, f.Code.Kind().Singular)
	return p
}

// describeUnmonitored returns one line for all the unmonitored pools in use.
func (v *survey) describeUnmonitored(findings []assess.Finding) problem {
	var pools []string
	for _, f := range findings {
		pools = append(pools, strings.TrimPrefix(f.Target, "pool/"))
	}

	all := assess.Finding{Code: assess.Unmonitored, Services: merge(findings).Services}
	p := v.newProblem(all)
	p.Summary = "Some clients get servers that are not monitored"
	if v.unmonitored.count == p.ServiceCount {
		p.Summary = v.describeServices(v.unmonitored, all.Code.Kind())
	}

	p.Cause = "a failure in " + verb(len(pools), "pool ", "pools ") + joinNames(pools) + " would go unnoticed"
	return p
}
