package drill

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/schedule"
	"github.com/meridian-gtm/meridian/policy/writes/safety"
)

// Names of the preflight checks. The leader runs those that need the cluster or an assessment of the answers.
// `make docs` copies their comments into the manual.
const (
	// checkWindows fails under the name `blocked-window` if the drill would start in one of the plan's `blocked`
	// periods, and as `outside-window` if it would start outside the `allowed` ones.
	checkWindows = "windows"
	// CheckTargets fails if a target or node does not exist.
	CheckTargets = "targets"
	// CheckFailure fails if the clients' new place is down or unreliable, or has lost most of its servers. It warns if
	// clients of the same services already avoid another place.
	CheckFailure = CodeFailure
	// CheckBusy fails if a drill or a real failover is already running.
	CheckBusy = CodeBusy
	// CheckControl fails if a server of a target is forced up, or if an operator has a control in force on a whole target.
	CheckControl = CodeControl
	// CheckSafety fails if the drill would violate a safety rule, or take out all of a service's endpoints.
	CheckSafety = "safety"
	// CheckLast fails if a service would have no healthy endpoint.
	CheckLast = "last-available"
	// CheckPrimary fails if no server can replace a drained database primary, or if its pool has `onDrain: refuse`. It
	// warns if you must promote a server by hand, or if no replica would remain.
	CheckPrimary = "primary"
	// CheckTTL warns if a TTL is over 300 s, and the drill cannot lower it.
	CheckTTL = "ttl"
	// CheckShared warns if another endpoint has a target's address. The recovery time does not cover that endpoint's
	// clients.
	CheckShared = "shared-address"

	// CheckStopped is only in reports. It says on whose word a TTL window closed without a node.
	CheckStopped = "stopped-node"
	// checkUnmeasured is only in real failovers. It names the dead servers whose traffic a step did not wait for.
	checkUnmeasured = "unmeasured-traffic"
	// checkLostNodes is only in the reports of real failovers. It names the nodes of the lost site, whose clients the
	// recovery time leaves out.
	checkLostNodes = "lost-nodes"
	// CheckRTO warns if resolvers could cache old answers for longer than the plan's `rto`.
	CheckRTO = "rto"
	// CheckAbort fails if an `abortWhen` condition is already true.
	CheckAbort = CodeCondition
	// CheckCapacity fails if a region or pool would be overloaded. It warns if the load cannot be predicted.
	CheckCapacity = "capacity"
	// CheckQuorum fails unless a majority of the voting nodes is reachable. It warns if any of them is unreachable.
	CheckQuorum = "quorum"
	// CheckServers fails if no node would be left to serve DNS.
	CheckServers = "nameservers"

	// CheckMajority fails if a real outage would take the majority of the voting nodes.
	CheckMajority = "majority"
	// checkMonitors warns if an endpoint of a target has no monitor.
	checkMonitors = "monitors"
	// CheckOverload fails if the clients' new place reports an overload.
	CheckOverload = "overload"
	// CheckClients fails if an outage has no clients, or if some would never move. It warns if a target has no
	// clients.
	CheckClients = "clients"

	// CheckUnmonitored warns if the clients' new place has no monitor, or its health is not decided yet.
	CheckUnmonitored = "unmonitored"
	// CheckUnreported warns if the clients' new place has no capacity or no reported load. If you have set no capacity at
	// all, it passes as not checked, and takes the place of `capacity`.
	CheckUnreported = "unreported-load"
	// CheckUnseen always passes. It says which errors the drill cannot see.
	CheckUnseen = "unseen-errors"

	// CheckBypass warns if a host or zone of the affected services
	// [no longer leads to Meridian](/docs/operate/troubleshooting#clients-bypass-meridian).
	CheckBypass = "bypass"
	// CheckUnresolved always passes. It says that some of those names could not be looked up.
	CheckUnresolved = "unresolved"
	// CheckUnsteered warns if the name of an affected service has
	// [ordinary address records](/docs/operate/troubleshooting#an-address-record-is-not-steered). The run then cannot
	// meet its recovery target.
	CheckUnsteered = "unsteered"

	// CheckDestinations is added to a report if the clients' new place needed the evacuated servers.
	CheckDestinations = "destinations"
)

// longTTL is the longest fixed TTL that preflight accepts without a warning.
const longTTL = units.Seconds(300)

// endpoint is an endpoint together with its pool.
type endpoint struct {
	pool *policy.Pool
	e    *policy.Endpoint
}

func (v endpoint) id() string { return policy.EndpointID(v.pool.Name, v.e.Name) }

// allEndpoints iterates over the endpoints of all pools, each with its region or nil.
func allEndpoints(s *policy.State) iter.Seq2[endpoint, *policy.Region] {
	return func(yield func(endpoint, *policy.Region) bool) {
		for _, o := range s.Pools.All {
			for i := range o.Spec.Endpoints {
				e := &o.Spec.Endpoints[i]
				if !yield(endpoint{&o.Spec, e}, s.Region(e.RegionOr(&o.Spec))) {
					return
				}
			}
		}
	}
}

// targetEndpoints iterates over the endpoints that t covers.
func targetEndpoints(s *policy.State, t policy.Target) iter.Seq[endpoint] {
	return func(yield func(endpoint) bool) {
		for v, region := range allEndpoints(s) {
			if t.Covers(region, v.pool, v.e) && !yield(v) {
				return
			}
		}
	}
}

// affectedEndpoints returns the set of IDs of the endpoints that the plan takes out of service.
func affectedEndpoints(s *policy.State, p *policy.DrillPlan) map[string]bool {
	affected := map[string]bool{}
	for _, id := range p.Targets() {
		if t, err := policy.ParseTarget(id); err == nil {
			for v := range targetEndpoints(s, t) {
				affected[v.id()] = true
			}
		}
	}
	return affected
}

// Endpoints returns the sorted IDs of the endpoints that the plan takes out of service.
func Endpoints(s *policy.State, p *policy.DrillPlan) []string {
	return slices.Sorted(maps.Keys(affectedEndpoints(s, p)))
}

// AffectedServices returns the sorted IDs of the services that use an endpoint that the plan takes out of service.
func AffectedServices(s *policy.State, p *policy.DrillPlan) (ids []string) {
	affected := affectedEndpoints(s, p)
	for id, o := range s.Services.All {
		for pool := range s.PoolsOf(&o.Spec) {
			if poolHasAny(s, pool, affected) {
				ids = append(ids, id)
				break
			}
		}
	}
	return ids
}

// poolHasAny reports whether the pool has an endpoint whose ID is in the set.
func poolHasAny(s *policy.State, pool string, affected map[string]bool) bool {
	o, ok := s.Pools.Get(pool)
	return ok && slices.ContainsFunc(o.Spec.Endpoints, func(e policy.Endpoint) bool { return affected[policy.EndpointID(pool, e.Name)] })
}

// PreflightRun runs the checks that need only the state, for a run at the time now. The run need not exist yet, and may
// be a real one.
func PreflightRun(s *policy.State, r *policy.Drill, now int64) []policy.DrillCheck {
	return preflight(s, r, now, nil, func(t message.Text) (string, *message.Reason) { return t.OneLine(), t.Reason() })
}

// preflight is like [PreflightRun], but renders the messages with explain. forecasts may be nil.
func preflight(s *policy.State, r *policy.Drill, now int64, forecasts *safety.ForecastCache, explain func(message.Text) (string, *message.Reason)) (list []policy.DrillCheck) {
	add := func(name, result string, t message.Text) {
		text, why := explain(t)
		list = append(list, policy.DrillCheck{Name: name, Result: result, Text: truncate(text), Why: why})
	}
	check := func(name string, problem, fine message.Text) {
		if problem.Empty() {
			add(name, policy.CheckOK, fine.WithReason(&message.Reason{Code: "passed"}))
		} else {
			add(name, policy.CheckFail, problem)
		}
	}

	p := &r.Plan
	code, problem := windowsText(p, r.Noun(), now)
	check(cmp.Or(code, checkWindows), problem, coded(r.Noun(), "passed", "no time window blocks the drill: its plan allows it to start at this time"))
	check(CheckBusy, BusyText(s, r.ID), message.Sprintf("no other drill is running"))
	check(CheckTargets, missingTargets(s, p), message.Sprintf("all targets exist"))
	if len(p.OutageTargets()) > 0 {
		check(checkRoles, selectingMonitor(s, p), message.Sprintf("the outage reaches no database role or exclusive monitor"))
	}
	if s.Feature < feature.Outages {
		check(CheckFailure, FailureText(s, p), message.Sprintf("nothing else is down"))
	}
	check(CheckControl, operatorConflict(s, p), noConflictText(s))

	for _, text := range p.AbortWhen {
		check(CheckAbort, s.Violation(text, now), message.Sprintf("abort condition %s is not met", text))
	}

	var unsafe message.Text
	if err := safety.Check(s, Evacuated(s, p), safety.Options{Forecasts: forecasts}); err != nil {
		unsafe = message.Of(err)
	}

	check(CheckSafety, unsafe, message.Sprintf("no safety rule blocks the drill"))
	if s.Feature < feature.Outages {
		check(CheckLast, strandedServices(s, p), message.Sprintf("each service keeps an endpoint that is up"))
	}
	checkPrimaries(s, p, add)

	if longest, of := longestFixedTTL(s, p); longest > longTTL {
		add(CheckTTL, policy.CheckWarn, message.Coded("fixed-ttl", "%s has a fixed TTL of %ds, so new connections can take that long to move", of, longest))
	} else {
		add(CheckTTL, policy.CheckOK, message.Coded("clients-follow", "new connections move within %ds of a change in the DNS answers", max(longest, units.Seconds(ttlLeadTime(s, p)/units.Duration(time.Second)))))
	}

	checkDetection(s, p, add)
	if least := minRecoveryTime(s, p) + switchoverTime(s, p); p.RTO > 0 && p.RTO < least && s.Feature >= feature.Restore { // State keeps the list, and earlier versions lack this check
		add(CheckRTO, policy.CheckWarn, message.Coded("rto-too-short", "the drill will miss its recovery target of %s: clients can cache answers for %s", p.RTO, least))
	}
	return list
}

// WindowsText returns why the plan's blocked and allowed windows forbid a start at now, or an empty code if they permit
// it.
func WindowsText(p *policy.DrillPlan, now int64) (code string, problem message.Text) {
	return windowsText(p, "drill", now)
}

// windowsText is like [WindowsText], and calls the run noun.
func windowsText(p *policy.DrillPlan, noun string, now int64) (code string, problem message.Text) {
	at := time.Unix(0, now)
	for _, w := range p.Blocked {
		if w.Contains(at) {
			return CodeBlocked, coded(noun, CodeBlocked, "the drill's start falls in a blocked window, a time when its plan forbids it to start: %s", message.Raw(w.String()))
		}
	}

	if len(p.Allowed) > 0 && !slices.ContainsFunc(p.Allowed, func(w schedule.Window) bool { return w.Contains(at) }) {
		return CodeOutside, coded(noun, CodeOutside, "the drill's start time is outside all allowed windows of its plan; the first of those windows is %s", message.Raw(p.Allowed[0].String()))
	}
	return "", problem
}

// BusyText describes another drill that blocks the run with the given ID ("" if the run does not exist yet): one that
// has acted, or that began its preflight earlier. The result is empty if there is none. A cluster runs one drill at a
// time, because two at once would prove nothing about either.
func BusyText(s *policy.State, id string) message.Text {
	me, known := s.Drills.Get(id)
	for _, r := range s.Drills.All {
		if r.ID == id || r.Ended() || r.Practice || r.StartedAt == 0 {
			continue
		}
		if r.Real {
			return message.Coded(CodeBusy, "the real failover %s (%s) has not ended, and no drill runs beside one", r.ID, r.Plan.Name)
		}
		if !known || r.Acted() || r.StartedAt < me.StartedAt || (r.StartedAt == me.StartedAt && r.ID < id) {
			return message.Coded(CodeBusy, "drill %s (%s) is running, and only one can run at a time", r.ID, r.Plan.Name)
		}
	}
	return message.Text{}
}

// missingTargets describes a target without endpoints, or the plan's nodes that do not exist. The result is empty if
// all exist.
func missingTargets(s *policy.State, p *policy.DrillPlan) message.Text {
	for _, id := range p.Targets() {
		t, err := policy.ParseTarget(id)
		if err != nil {
			return message.Of(err)
		}

		found := false
		for range targetEndpoints(s, t) {
			found = true
			break
		}

		if !found {
			return message.Coded("no-endpoints", "%s no longer has any endpoints", id)
		}
	}

	nodes := p.Nodes()
	for _, m := range s.Members.All {
		nodes = without(nodes, m.Node)
	}

	if len(nodes) > 0 {
		return message.Coded("no-node", "there is no node %s", strings.Join(nodes, ", "))
	}
	return message.Text{}
}

// Evacuated returns a copy of s with all the plan's targets out of service, as in the middle of a run.
func Evacuated(s *policy.State, p *policy.DrillPlan) *policy.State {
	return health.AssumeOutages(Begun(s, p))
}

// Begun is like [Evacuated], but the plan's outages have not been detected yet.
func Begun(s *policy.State, p *policy.DrillPlan) *policy.State {
	after, outages := s.Clone(), p.OutageTargets()
	for i, t := range p.Targets() {
		c := policy.Control{ID: fmt.Sprintf("preflight-%d", i), Target: t, Action: policy.Drain, Source: policy.ByDrill}
		if slices.Contains(outages, t) {
			c.Action, c.Outage = policy.ForceDown, new(policy.SimulatedOutage)
			c.CreatedAt = s.Clock
		}
		after.Controls.Set(c.ID, c)
	}
	return after
}

// minRecoveryTime returns how long clients can cache answers from before the evacuation, allowing for a step that
// lowers TTLs first.
func minRecoveryTime(s *policy.State, p *policy.DrillPlan) units.Duration {
	steps := p.Compile()
	lowers := slices.ContainsFunc(steps, func(st policy.DrillStepRun) bool { return len(st.LowerTTL) > 0 })
	longest := units.Seconds(0)
	for _, id := range AffectedServices(s, p) {
		if o, ok := s.Services.Get(id); ok {
			ttl := o.Spec.TTLRange(s.Feature)
			if lowers {
				ttl.Max = ttl.Min
			}
			longest = max(longest, ttl.Max)
		}
	}

	return units.Duration(longest) * units.Duration(time.Second)
}

// longestFixedTTL returns the longest TTL that cannot be lowered among the affected services, and the service that has
// it.
func longestFixedTTL(s *policy.State, p *policy.DrillPlan) (longest units.Seconds, of string) {
	for _, id := range AffectedServices(s, p) {
		if o, ok := s.Services.Get(id); ok {
			if t := o.Spec.TTLRange(s.Feature); t.Fixed() && t.Max > longest {
				longest, of = t.Max, id
			}
		}
	}
	return longest, of
}

// Abridge lists the first few names, and counts the rest. Its results are hashed, so they must not change.
func Abridge(names []string) string {
	const most = 3
	return message.List(names, most)
}
