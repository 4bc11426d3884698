package health

import (
	"math"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// VantageReport is the latest report that a node has received from a vantage.
type VantageReport struct {
	Vantage    string         // member ID
	Node       string         // name of the vantage's node
	Age        units.Duration // time since it was received, by this node's monotonic clock
	Abstaining bool           // as reported by the vantage
	// Opinions has one entry per check, in the order of the checks. It is the zero Opinion where the vantage has none
	// for the check's current revision.
	Opinions []policy.Opinion
}

// Step judges every check and returns the edges (changed verdicts), sorted by check ID. Signal checks are judged from
// the state alone. They are skipped in island mode, where signals cannot be renewed and their age means nothing.
//
// checks must be sorted by ID, as State.AllChecks returns them, and the opinions in reports must be in the same order. now
// is the state clock in nanoseconds. Step does not modify s. It always scans the whole table, so a mass failure costs
// little more than a calm moment.
//
// In island mode edges are not committed. A caller that wants them to persist stores them in a Clone of the state and
// passes that to the next Step.
func Step(s *policy.State, checks []policy.Check, reports []VantageReport, rule Rule, now int64) []policy.VerdictChange {
	rule.Roles = s.Feature >= feature.Roles
	rule.legacyRoles = s.Feature < feature.Failover
	rule.legacyPrimaries = s.Feature < feature.MultiPrimary
	rule.legacyDonors = s.Feature < feature.Donors
	rule.legacyRates = s.Feature < feature.ServerRates
	box := newBallotBox(rule, checks, reports)
	var edges []policy.VerdictChange
	var claims []claim
	at := 0 // index of the next check to judge
	island := rule.Only != nil || rule.OnlyRemove
	judgesRates := s.Feature >= feature.FailureRates && rule.Reachable && !island
	judgesReach := s.Feature >= feature.Responsive && rule.Reachable && !island
	judgesRelapses := s.Feature >= feature.Relapses && rule.Reachable && !island
	judgesLag := s.Feature >= feature.ReplicaLag && rule.Reachable && !island
	judgesNew := s.Feature >= feature.ProvenAddresses && rule.Reachable && !island
	spreads := planSpreads(s, checks, rule.Chases, now)
	inNeed := neighbourhoodsInNeed(s, checks)

	var found [math.MaxUint8 + 1]int // the edges, by status; a damaged verdict may have any
	hasRoom := func(status policy.Status) bool { return rule.MaxEdges <= 0 || found[status] < rule.MaxEdges }

	judge := func(prev policy.Verdict) {
		if !hasRoom(policy.Down) && !checks[at].Monitor.Exclusive {
			at++
			return
		}

		if checks[at].Monitor.Signal != nil {
			if v, changed := judgeSignal(s, prev, &checks[at], rule, now); changed && !island {
				edges = append(edges, policy.VerdictChange{Verdict: v, Was: prev.Status})
			}
			at++
			return
		}

		rule.reduced = box.electorate(at).reduced
		v, changed := Judge(prev, checks[at], box.ballotsFor(at), rule, now)
		if v.Provisional && !island && box.endsProvisional(at, v, now) {
			v.Provisional, changed = false, true
			v.Ballots = storedBallots(box.ballotsFor(at))
		}
		if judgesRates && !checks[at].Address.IsValid() {
			v.Failures = box.judgeFailures(&v, at, inNeed[checks[at].Neighbourhood], now)
		}

		if judgesRelapses {
			v.Relapse = spreads.apply(checks[at].ID, prev.Relapse)
			v.Relapse = judgeRelapse(&prev, &v, &checks[at], now)
		}

		if judgesNew {
			v.Unrouted = v.Status == policy.Unknown && box.isUnrouted(at, prev.Unrouted)
		}

		lagChanged := judgesLag && box.judgeLag(&v, at, now)

		if v.Status != policy.Down {
			v.Reach, v.ReachFellAt = policy.Unreachable, 0
		} else if judgesReach {
			JudgeReach(&v, checks, at, reports, now)
		}

		switch {
		case checks[at].Monitor.Exclusive && rule.Reachable:
			claims = append(claims, claim{at, prev, v, countVotes(box.ballotsFor(at), checks[at].Monitor.Quorum) == policy.Up})
		case !hasRoom(v.Status):
		case changed:
			edges = append(edges, box.edge(at, prev, v))
			found[v.Status]++
		case v.Failures != prev.Failures || v.Reach != prev.Reach || v.Relapse != prev.Relapse || v.Unrouted != prev.Unrouted || lagChanged:
			edges = append(edges, policy.VerdictChange{Verdict: v, Was: prev.Status})
			found[v.Status]++
		}
		at++
	}

	fresh := func() { judge(policy.Verdict{Check: checks[at].ID, Ramp: 100}) }

	// Both lists are sorted by check ID, so one merge pass is enough.
	for id, prev := range s.Verdicts.Refs {
		for at < len(checks) && checks[at].ID < id {
			fresh()
		}
		if at < len(checks) && checks[at].ID == id {
			judge(*prev)
		}
	}

	for at < len(checks) {
		fresh()
	}

	inOrder := len(edges)
	if len(claims) > 0 {
		edges = append(edges, resolveExclusive(checks, claims, box, now)...)
	}
	if judgesNew {
		edges = append(edges, box.awaitedChecks(s, edges, now)...)
	}
	if len(edges) > inOrder {
		slices.SortFunc(edges, func(a, b policy.VerdictChange) int { return strings.Compare(a.Check, b.Check) })
	}

	nameHosts(s, checks, edges)
	return edges
}

// edge returns the Edge from prev to v, and adds the vantages' error texts to v's ballots.
func (b *ballotBox) edge(check int, prev, v policy.Verdict) policy.VerdictChange {
	b.addErrors(check, v.Ballots)
	return policy.VerdictChange{Verdict: v, Was: prev.Status}
}

// A ballotBox builds the ballots of one check at a time from the vantages' reports.
type ballotBox struct {
	blank       []policy.Ballot    // each vantage's ballot when it has no opinion
	reports     [][]policy.Opinion // by vantage, then check; nil for a vantage that cannot vote
	rule        Rule
	checks      []policy.Check
	allVantages []int32
	ballots     []policy.Ballot // scratch
	last        struct {        // the latest result of elect
		valid      bool
		assigned   []int32
		quorum     monitor.Quorum
		electorate electorate
	}
}

func newBallotBox(rule Rule, checks []policy.Check, reports []VantageReport) *ballotBox {
	freshFor := rule.FreshFor
	if freshFor == 0 {
		freshFor = DefaultFreshFor
	}

	n := len(rule.Assigned)
	rule.reduced = slices.ContainsFunc(rule.Assigned, func(a Vantage) bool { return a.Absent })
	b := &ballotBox{blank: make([]policy.Ballot, n), reports: make([][]policy.Opinion, n), rule: rule, checks: checks}
	for i, a := range rule.Assigned {
		b.allVantages = append(b.allVantages, int32(i))
		b.blank[i] = policy.Ballot{Vantage: a.Label, Absent: Silent, Region: a.Region, Provider: a.Provider, Continent: a.Continent}
		h := latestReport(reports, a.ID)
		switch {
		case h == nil || h.Age > freshFor:
		case h.Abstaining:
			b.blank[i].Absent = Abstains
		default:
			b.blank[i].Absent = Pending
			b.reports[i] = h.Opinions
		}
	}

	return b
}

// latestReport returns the most recent report from a vantage, or nil.
func latestReport(reports []VantageReport, id string) *VantageReport {
	var found *VantageReport
	for i := range reports {
		if h := &reports[i]; h.Vantage == id && (found == nil || h.Age < found.Age) {
			found = h
		}
	}
	return found
}

// ballotsFor returns the ballots on a check. They are valid until the next call.
func (b *ballotBox) ballotsFor(check int) []policy.Ballot {
	b.ballots = b.ballots[:0]
	e := b.electorate(check)
	for _, i := range e.voters {
		b.ballots = append(b.ballots, b.blank[i])
		if list := b.reports[i]; check < len(list) && list[check].Status != policy.Unknown {
			last := &b.ballots[len(b.ballots)-1]
			last.Status = list[check].Status
			last.Absent = ""
			last.Standing = list[check].Standing
		}
	}

	if len(e.standIns) > 0 {
		e.deferToAssigned(b.ballots)
	}
	return b.ballots
}

// voters returns the indexes of the vantages that should vote on a check.
func (b *ballotBox) voters(check int) []int32 { return b.electorate(check).voters }

// addErrors fills in the vantages' error texts in the ballots on a check. Only edges need them, which are rare, and
// formatting costs more than judging.
func (b *ballotBox) addErrors(check int, ballots []policy.Ballot) {
	for k, i := range b.voters(check) {
		if list := b.reports[i]; check < len(list) && k < len(ballots) {
			ballots[k].Error = CauseText(list[check].Cause, list[check].Detail)
		}
	}
}
