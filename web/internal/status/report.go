// Package status sums up an installation for somebody in an incident: whether users are all right, what is wrong and
// why, where the clients went, and what to do next. It builds the response of GET /status, and the [Exposures] that
// remain after a rekey.
//
// Package assess makes the judgements. Start at report.go. survey.go arranges the assessment, and controls.go words it
// for a drain. labels.go words the states of servers under controls, for the API's lists too. Each of the other files
// puts the problems of one subject into words.
package status

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/internal/async"
)

// maxListed limits the problems of a report, and its drains and drills.
const maxListed = 50

// The tones of a report or a problem. They are the states of an endpoint.
const (
	toneUp       api.EndpointState = "up"
	toneDegraded api.EndpointState = "degraded"
	toneDown     api.EndpointState = "down"
	toneDrained  api.EndpointState = "drained"
	toneUnknown  api.EndpointState = "unknown"
)

// A rank orders problems by their effect on users, worst first.
type rank int

const (
	rankOutage    rank = iota // services have nothing that works, or competing primaries
	rankBlind                 // nothing can be known, or fail over
	rankNoPrimary             // writes fail, but a promotion may be under way
	rankCascade               // servers fail in turn, which explains the lines about them
	rankErrors                // clients get endpoints that fail
	rankResort                // clients get a last resort
	rankCritical              // a critical alarm of the cluster
	rankDiverted              // clients are away from their first choice
	rankUnknown               // clients get endpoints whose health is unknown
	rankDepleted              // a pool has lost most of its servers; from here on, users are all right
	rankMember                // a member is missing
	rankSpare                 // an endpoint fails, and others stand in for it
	rankWarning
	rankAdvice
)

// A problem is a line of the report with its place in the order.
type problem struct {
	api.StatusProblem
	rank   rank
	sample string    // an endpoint whose probes tell the cause
	domain string    // why endpoints that pass their probes count as down with it
	held   bool      // lifting a control would end it
	probed bool      // it is an outage that passing probes would end
	began  time.Time // of the first service's outage, if Since cannot speak for all
}

// Sources are the parts of a node that a report is made from.
type Sources struct {
	State    *policy.State
	Snapshot *snapshot.Snapshot // nil if the node serves nothing yet
	Now      time.Time
	Clock    time.Time // Now by the cluster's clock, which dates everything in the state
	Logs     assess.Logs

	// Cluster returns the cluster's status, without the alarms that the report derives by itself: those about missing
	// members, outages and unreliable pools. It may wait for other nodes.
	Cluster func() policy.ClusterStatus
	// Health returns the health of some endpoints, by ID, with the vantages' reports.
	Health func(endpoints []string) []policy.EndpointHealth
	// Evidence returns an endpoint's health with its samples. It may wait for other nodes.
	Evidence func(endpoint string) (policy.EndpointHealth, error)
	// Notifications returns the status of the receivers. It waits for the leader.
	Notifications func() (notification.Notifications, error)
	// WindowClosed reports whether, and since when, all answers with some endpoints have expired. It may be nil.
	WindowClosed func(endpoints []string) (time.Time, bool)

	Certificates []policy.SeenCertificate
	// Reader is the actor who asks. Only admins are told the names of other tokens.
	Reader, ReaderRole string
}

// A Reporter makes reports. It remembers the effect of faults on each service until that service's answers change. The
// zero value is ready to use.
type Reporter struct {
	Shared *assess.Tracer // if set, it is used in place of tracer

	tracer  assess.Tracer
	outages outageCache
	rules   ruleCache
}

// Report returns the status as one node sees it. It needs no leader. If byService is set, it includes the state of every
// service.
func (r *Reporter) Report(from Sources, byService bool) api.StatusReport {
	awaitCluster := async.Go(from.Cluster)
	awaitReceivers := async.Go(from.receiverProblems)

	report := api.StatusReport{Index: from.State.Index, At: from.Now.UTC().Truncate(time.Second), Problems: []api.StatusProblem{}}
	var problems []problem
	if from.Snapshot != nil {
		from.State = from.Snapshot.State // what is served, with this node's own drains
		if byService {
			report.ByService = make(map[string]string, from.Snapshot.Services.Len())
		}

		awaitRules := async.Go(func() []problem { return r.rules.get(from.Snapshot, from.Clock) })
		v := r.survey(from.Snapshot, from.Clock, from.Logs, report.ByService)
		v.wall = from.Now
		report.Services = v.counts
		if byService {
			report.DownSides = v.downSides()
		}

		problems = slices.Concat(v.primaryProblems(), v.serviceProblems(), v.endpointProblems(), v.findingProblems(), v.requestProblems(),
			v.addressProblems(), v.connectionProblems(from.WindowClosed), awaitRules())
		sortProblems(problems)
		addCauses(problems[:min(len(problems), maxListed)], from)
		addDomains(problems[:min(len(problems), maxListed)])
		addUndos(problems[:min(len(problems), maxListed)], from.State, from.Clock)
		addFailovers(problems[:min(len(problems), maxListed)], from.State)
		addSuspects(problems[:min(len(problems), maxListed)], from.State)
		addPlans(problems[:min(len(problems), maxListed)], from.State)
	}

	cluster := awaitCluster()
	from.Certificates = append(from.Certificates, cluster.Expiring...)
	report.Node = cluster.Node
	report.Cluster = clusterSummary(cluster)
	report.Current = from.Snapshot != nil && judgesHealth(cluster) && !cluster.Withholding
	if !report.Current {
		report.Services.Unknown += report.Services.Up
		report.Services.Up = 0
		for id, state := range report.ByService {
			if state == "up" {
				report.ByService[id] = "unknown"
			}
		}
	}

	problems = slices.Concat(problems, lossProblems(from), clusterProblems(cluster, from), controlProblems(from.State), oldDrainProblems(from), certificateProblems(from))
	if reachesLeader(cluster) { // otherwise there is a line about the leader
		problems = append(problems, awaitReceivers()...)
	}
	problems = slices.Concat(problems, nameserverProblems(from.State), scheduleProblems(from.State), tokenAdvice(from), auditAdvice(from), keepNamesAdvice(from.State))
	problems = append(problems, passphraseAdvice(from.State)...)
	problems = append(problems, joinTokenAdvice(cluster, from)...)
	problems = append(problems, voterAdvice(cluster)...)

	sortProblems(problems)
	report.Ok = len(problems) == 0 || problems[0].rank >= rankDepleted
	report.Tone, report.Headline = headline(problems, report.Services)

	for _, p := range problems[:min(len(problems), maxListed)] {
		p.Advice = p.rank == rankAdvice
		p.Urgent = p.rank < rankDepleted
		report.Problems = append(report.Problems, p.StatusProblem)
	}
	report.MoreProblems = len(problems) - len(report.Problems)

	report.Work, report.MoreWork = runningWork(from.State, from.Snapshot, from.Clock, from.Now)
	return report
}

// sortProblems sorts by the effect on users, then failures before controls, and then by the number of services affected.
func sortProblems(list []problem) {
	deliberate := func(p problem) int { return min(len(p.Control), 1) }
	slices.SortStableFunc(list, func(a, b problem) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(deliberate(a), deliberate(b)), cmp.Compare(b.ServiceCount, a.ServiceCount))
	})
}

// headline answers whether users are all right, given the sorted problems.
func headline(problems []problem, n api.StatusServices) (api.EndpointState, string) {
	critical := false
	for _, p := range problems {
		switch {
		case p.rank == rankCritical: // an alarm is too long for a headline
			critical = true
		case p.Kind == "outage" && n.Down > p.ServiceCount: // they are down in different ways
			return toneDown, countOf(n.Down, n.All, "service") + " are down"
		case p.rank == rankOutage:
			return toneDown, p.Summary
		case p.rank == rankBlind || p.rank == rankUnknown:
			return toneUnknown, p.Summary
		case p.rank < rankDepleted:
			return toneDegraded, p.Summary
		}
	}

	up := "All " + count(n.All, "service") + " are up"
	if n.All == 1 {
		up = "Your service is up"
	}

	depleted := slices.IndexFunc(problems, func(p problem) bool { return p.rank == rankDepleted })
	but := func(p problem) string { return ", but " + strings.ToLower(p.Summary[:1]) + p.Summary[1:] }
	missing := slices.IndexFunc(problems, func(p problem) bool { return p.rank == rankMember })
	switch {
	case critical:
		return toneDegraded, "No service is known to be down, but the cluster has a critical problem"
	case n.All == 0:
		return toneUnknown, "There are no services yet"
	case depleted >= 0 && n.Unmonitored > 0:
		return toneDegraded, "No service is known to be down" + but(problems[depleted])
	case depleted >= 0:
		return toneDegraded, up + but(problems[depleted])
	case n.Unmonitored > 0:
		return toneUnknown, "No service is known to be down, but " + count(n.Unmonitored, "service") + " " + verb(n.Unmonitored, "is", "are") + " not monitored"
	case missing >= 0:
		return toneDegraded, up + but(problems[missing])
	}
	return toneUp, up
}
