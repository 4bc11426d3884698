package vantage

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/history"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/probes"
)

// Inspector answers questions about the health of endpoints, from this node's data and from other vantages.
type Inspector struct {
	Node          string        // this node's label
	ID            func() string // returns this node's member ID
	State         func() *policy.State
	Peers         *rpc.Client
	Vantage       *Vantage
	Store         *history.Store
	Clock         timing.ClusterClock
	Snapshot      func() *snapshot.Snapshot                // returns the served snapshot, or nil
	Local         func() snapshot.Local                    // returns the node's local inputs
	RecentChanges func(check string) []policy.VerdictEvent // returns a check's latest verdict changes

	trials trialPacer
}

// evidenceTimeout is how long another vantage has to return its samples.
const evidenceTimeout = time.Second

// Health returns the health of the endpoints that match accepts, ordered by pool. match sees everything but the
// vantages' reports. Health makes no calls to other members.
func (svc *Inspector) Health(match func(*policy.EndpointHealth) bool) []policy.EndpointHealth {
	v := svc.view()
	var list []policy.EndpointHealth
	var h policy.EndpointHealth // one for all, because it escapes
	for _, o := range v.state.Pools.Refs {
		for i := range o.Spec.Endpoints {
			if h = v.endpointHealth(&o.Spec, &o.Spec.Endpoints[i]); match(&h) {
				v.addReports(&h)
				list = append(list, h)
			}
		}
	}

	return list
}

// HealthOf is like Health for the endpoints with some IDs, and visits no others.
func (svc *Inspector) HealthOf(ids []string) (list []policy.EndpointHealth) {
	v := svc.view()
	for _, id := range ids {
		for pool, e := range v.state.EndpointsNamed(id) {
			h := v.endpointHealth(pool, e)
			v.addReports(&h)
			list = append(list, h)
		}
	}
	return list
}

// healthView holds the inputs for reading endpoints' health at one moment.
type healthView struct {
	state    *policy.State
	snap     *snapshot.Snapshot // may be nil
	forces   policy.ActiveControls
	checks   *CheckList
	prober   *probes.Prober // may be nil
	now      int64
	opinions func() []health.VantageReport // lazy, because no endpoint may match
}

// view captures the current inputs.
func (svc *Inspector) view() *healthView {
	s := svc.State()
	checks := svc.Vantage.Checks(s)
	local := svc.Local()
	return &healthView{
		state: s, snap: svc.Snapshot(), forces: local.Apply(s).ActiveControls(""), checks: checks, prober: svc.Vantage.Prober, now: svc.Clock.Now(s),
		opinions: sync.OnceValue(func() []health.VantageReport {
			return slices.DeleteFunc(svc.Vantage.Reports.Opinions(s, checks), func(v health.VantageReport) bool {
				m, _ := s.Members.Get(v.Vantage)
				return m.Absent
			})
		}),
	}
}

// endpointHealth returns an endpoint's health, without the vantages' reports.
func (v *healthView) endpointHealth(pool *policy.Pool, e *policy.Endpoint) policy.EndpointHealth {
	var checks []policy.CheckHealth
	var warning string
	for _, at := range v.checks.ByEndpoint[policy.EndpointID(pool.Name, e.Name)] {
		c := &v.checks.Checks[at]
		checks = append(checks, v.state.HealthOf(c, v.now))
		if warning == "" && FollowsRedirects(*c) && v.prober != nil {
			warning = v.prober.RedirectWarning(c.ID)
		}
	}

	h := snapshot.HealthView{State: v.state, Served: v.snap, Controls: v.forces}.Endpoint(pool, e, checks)
	h.Warning = warning
	return h
}

// addReports adds the vantages' opinions, the failure rates and the replication lag to h.
func (v *healthView) addReports(h *policy.EndpointHealth) {
	for i, at := range v.checks.ByEndpoint[h.Endpoint] {
		h.Checks[i].Reports = append(h.Checks[i].Reports, opinionsOn(v.opinions(), at)...)
	}
	h.Lag = medianLag(h.Checks)

	// These rates would make a dead endpoint look only partly broken, and a dead pool look healthy.
	if h.Measured == policy.Down && h.Unreliable == "" {
		return
	}

	h.FailureRate = medianRate(h.Checks, func(o *policy.VantageOpinion) *int { return o.FailureRate })
	h.PoolFailureRate = medianRate(h.Checks, func(o *policy.VantageOpinion) *int { return o.PoolFailureRate })
}

// medianRate returns the highest of the checks' median failure rates in the fresh reports, or nil if there is none.
func medianRate(checks []policy.CheckHealth, rateOf func(*policy.VantageOpinion) *int) (highest *int) {
	for _, c := range checks {
		var rates []int
		for i := range c.Reports {
			if r := &c.Reports[i]; r.Fresh && !r.Abstaining && rateOf(r) != nil {
				rates = append(rates, *rateOf(r))
			}
		}

		slices.Sort(rates)
		if len(rates) > 0 && (highest == nil || rates[(len(rates)-1)/2] > *highest) {
			highest = &rates[(len(rates)-1)/2]
		}
	}
	return highest
}

// medianLag returns the median replication lag in the fresh reports, or nil if there is none.
func medianLag(checks []policy.CheckHealth) *units.Duration {
	var lags []units.Duration
	for _, c := range checks {
		for _, r := range c.Reports {
			if r.Fresh && r.Lag != nil {
				lags = append(lags, *r.Lag)
			}
		}
	}

	if len(lags) == 0 {
		return nil
	}

	slices.Sort(lags)
	return &lags[len(lags)/2]
}

// opinionsOn returns the vantages' opinions of the check at a position in the check list, sorted by vantage.
func opinionsOn(opinions []health.VantageReport, check int) []policy.VantageOpinion {
	var list []policy.VantageOpinion
	for _, v := range opinions {
		o := &v.Opinions[check]
		if *o == (policy.Opinion{}) {
			continue
		}

		opinion := policy.VantageOpinion{
			Vantage: v.Node, Status: o.Status, Fresh: v.Age <= health.DefaultFreshFor, Abstaining: v.Abstaining, Against: o.Against,
			Cause: o.Cause, Error: health.CauseText(o.Cause, o.Detail), Latency: o.Took(), Age: v.Age, Role: o.Standing.Role, Term: o.Standing.Term,
		}
		if o.Standing.Role == monitor.RoleReplica && o.Lag >= 0 {
			opinion.Lag = &o.Lag
		}
		if o.Failures.Sampled {
			opinion.FailureRate, opinion.PoolFailureRate = new(int(o.Failures.Rate)), new(int(o.Failures.PoolRate))
		}
		list = append(list, opinion)
	}

	slices.SortFunc(list, func(a, b policy.VantageOpinion) int { return strings.Compare(a.Vantage, b.Vantage) })
	return list
}

// Evidence returns an endpoint's health in full: the result of Health, the samples of every vantage that answers within
// a second, and the recent verdict changes that this node has seen.
// If id ends with an address, as in policy.AddressCheckID, the samples are those of that address.
func (svc *Inspector) Evidence(ctx context.Context, id string) (policy.EndpointHealth, error) {
	id, address := policy.SplitCheckID(id)
	sampled := func(check string) string {
		if address.IsValid() {
			return policy.AddressCheckID(check, address)
		}
		return check
	}

	v := svc.view()
	pool, e, err := find.Endpoint(v.state, id)
	if err != nil {
		return policy.EndpointHealth{}, err
	}

	h := v.endpointHealth(pool, e)
	v.addReports(&h)
	var req EvidenceRequest
	for _, at := range v.checks.ByEndpoint[h.Endpoint] {
		if c := &v.checks.Checks[at]; c.Monitor.Signal == nil { // signals have no samples
			req.Checks = append(req.Checks, sampled(c.ID))
		}
	}

	var answers []rpc.Reply[EvidenceReply]
	if len(req.Checks) > 0 {
		answers = svc.gatherSamples(ctx, v.state, req)
	}

	for i := range h.Checks {
		c := &h.Checks[i]
		c.History = svc.RecentChanges(c.Check)
		if !slices.Contains(req.Checks, sampled(c.Check)) {
			continue
		}

		for _, r := range answers {
			seen := policy.VantageSamples{Vantage: r.Node, Samples: r.Value[sampled(c.Check)]}
			if r.Err != nil {
				seen.Error = unreachableText(r.Err)
			}
			if seen.Samples == nil {
				seen.Samples = []policy.SampleView{}
			}
			c.Samples = append(c.Samples, seen)
		}
	}

	return h, nil
}

// gatherSamples asks all vantages for their samples, and returns the replies sorted by label.
func (svc *Inspector) gatherSamples(ctx context.Context, s *policy.State, req EvidenceRequest) []rpc.Reply[EvidenceReply] {
	members := find.Vantages(s)
	slices.SortFunc(members, func(a, b policy.Member) int {
		return cmp.Or(strings.Compare(a.Node, b.Node), strings.Compare(a.ID, b.ID))
	})
	return rpc.Broadcast(ctx, svc.Peers, members, evidenceTimeout, CallEvidence, req, func(context.Context) (EvidenceReply, error) {
		return CollectEvidence(svc.Vantage.Prober, req), nil
	})
}

// unreachableText returns a short message for a vantage that did not answer.
func unreachableText(err error) string { return health.TruncateError("unreachable: " + err.Error()) }
