package health

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// An Outcome classifies how a monitor reaches its verdicts after a region or provider is lost. Later values are worse.
type Outcome int

// The outcomes.
const (
	Prompt  Outcome = iota // the leader marks endpoints down about as quickly as before
	Island                 // no leader is left, so each node removes endpoints by itself after cluster.grace
	Delayed                // verdicts wait until the lost agents are absent
	Never                  // no endpoint can be marked down
	NoNodes                // every node is lost
)

// A Loss is the effect on one monitor of losing a region or provider with all of its vantages.
type Loss struct {
	Domain  string // "region/NAME" or "provider/NAME"
	Monitor string
	Outcome Outcome // of the monitor's worst check, wherever its endpoint is
	// Within bounds the time from the loss until a hanging endpoint has enough votes for down. It excludes an election,
	// cluster.grace and publication. It is 0 for Never and NoNodes.
	Within units.Duration
}

// Losses returns a Loss for each monitor that probes an endpoint and each region and provider that has a vantage, sorted by
// monitor and domain. Losing any other domain changes nothing about voting. Losses runs the code that counts real votes.
func Losses(s *policy.State) []Loss {
	vantages := Vantages(s)
	domains := map[string]bool{}
	for _, v := range vantages {
		if v.Region != "" {
			domains["region/"+v.Region] = true
		}
		if v.Provider != "" {
			domains["provider/"+v.Provider] = true
		}
	}

	if len(domains) == 0 {
		return nil
	}

	checks := representativeChecks(s, vantages)
	of := Assign(s, checks, vantages)
	var list []Loss
	for domain := range domains {
		list = append(list, simulateLoss(s, checks, Rule{Assigned: vantages, Of: of}, domain)...)
	}

	slices.SortFunc(list, func(a, b Loss) int { return cmp.Or(cmp.Compare(a.Monitor, b.Monitor), cmp.Compare(a.Domain, b.Domain)) })
	return list
}

// representativeChecks returns enough checks to cover every assignment. Without budgets, that is one for each monitor
// and region.
func representativeChecks(s *policy.State, vantages []Vantage) (checks []policy.Check) {
	if newProbeBudgets(vantages) != nil {
		return s.AllChecks()
	}

	seen := map[[2]string]bool{}
	for _, o := range s.Pools.Refs {
		for i := range o.Spec.Endpoints {
			e := &o.Spec.Endpoints[i]
			names, _ := o.Spec.MonitorsOf(e).Names()
			for _, name := range names {
				region := e.RegionOr(&o.Spec)
				if seen[[2]string{name, region}] {
					continue
				}
				seen[[2]string{name, region}] = true
				if m := s.Monitors.Ref(name); m != nil {
					checks = append(checks, policy.Check{Region: region, Monitor: m.Spec.AtLevel(s.Feature)})
				}
			}
		}
	}

	return checks
}

// simulateLoss returns each monitor's Loss for one domain.
func simulateLoss(s *policy.State, checks []policy.Check, rule Rule, domain string) []Loss {
	var reports []VantageReport
	var voters Voters
	var nodesLeft int
	left, later := make([]bool, len(rule.Assigned)), slices.Clone(rule.Assigned)
	for i, v := range rule.Assigned {
		m, _ := s.Members.Get(v.ID)
		lost := v.Absent || v.within(domain)
		voters.Count(&m, lost)
		if lost {
			later[i].Absent = !v.Node
			continue
		}

		left[i], reports = true, append(reports, VantageReport{Vantage: v.ID})
		if v.Node {
			nodesLeft++
		}
	}

	leaderless := voters.Leaderless()
	if leaderless {
		rule.Only = left
	}
	now := newBallotBox(rule, checks, reports)
	afterAbsence := newBallotBox(Rule{Assigned: later, Of: Assign(s, checks, later)}, checks, reports)

	isNode := func(i int32) bool { return rule.Assigned[i].Node }
	worst := map[string]Loss{}
	for i := range checks {
		m := &checks[i].Monitor
		if m.Signal != nil {
			continue
		}

		loss := Loss{Domain: domain, Monitor: m.Name}
		switch e := now.electorate(i); {
		case nodesLeft == 0:
			loss.Outcome = NoNodes
		case now.canDecide(*e, m.Quorum) || (leaderless && slices.ContainsFunc(e.voters, isNode)): // an island trusts its own probes
			loss.Within = m.DetectionTime(1)
			if len(e.standIns) > 0 {
				loss.Within += StandInAfter
			}
			loss.Within = max(loss.Within, DefaultFreshFor) // the last reports of the lost vantages count that long
			if leaderless {
				loss.Outcome = Island
			}
		case !leaderless && afterAbsence.canDecide(*afterAbsence.electorate(i), m.Quorum):
			loss.Outcome = Delayed
			loss.Within = AbsentAfter + units.Duration(m.Fall)*m.Interval + m.Timeout
		default:
			loss.Outcome = Never
		}

		if old, ok := worst[m.Name]; !ok || cmp.Or(cmp.Compare(loss.Outcome, old.Outcome), cmp.Compare(loss.Within, old.Within)) > 0 {
			worst[m.Name] = loss
		}
	}
	return slices.Collect(maps.Values(worst))
}

// DescribeLosses returns a sentence for each monitor and each of the given outcomes that it has. losses must come from Losses.
func DescribeLosses(losses []Loss, outcomes ...Outcome) (list []string) {
	for len(losses) > 0 {
		n := 1
		for n < len(losses) && losses[n].Monitor == losses[0].Monitor {
			n++
		}

		for _, outcome := range outcomes {
			var domains []string
			var within units.Duration
			for _, l := range losses[:n] {
				if l.Outcome == outcome {
					domains = append(domains, strings.Replace(l.Domain, "/", " ", 1))
					within = max(within, l.Within)
				}
			}

			if len(domains) > 0 {
				list = append(list, fmt.Sprintf("monitor %s: if %s is lost, %s", losses[0].Monitor, strings.Join(domains, " or "), outcome.consequence(within)))
			}
		}
		losses = losses[n:]
	}

	return list
}

// consequence describes the outcome for a warning, with advice where there is any.
func (o Outcome) consequence(within units.Duration) string {
	switch o {
	case Prompt:
		return fmt.Sprintf("it marks servers down within %s", within.Brief())
	case Island:
		return "no leader is left, so servers are removed only in island mode, after cluster.grace; keep most voting nodes outside any one region or provider"
	case Delayed:
		return fmt.Sprintf("it takes up to %s to mark servers down, because it waits until the lost agents are absent; add nodes or agents in other regions", within.Brief())
	case Never:
		return "it cannot mark servers down, because the remaining nodes and agents do not meet its quorum; add some elsewhere, or relax quorum or vantages"
	}

	return "no node is left to answer queries; add nodes elsewhere"
}
