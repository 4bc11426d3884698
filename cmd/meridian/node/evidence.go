package node

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/history"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/probes"
)

// evidenceWithin is how long another vantage has to return its samples.
const evidenceWithin = time.Second

// evidenceService answers questions about the health of endpoints, from this node's data and from other vantages.
type evidenceService struct {
	node          string        // this node's label
	id            func() string // returns this node's member ID
	state         func() *policy.State
	peers         *rpcClient
	vantage       *nodeVantage
	past          *history.Store
	snapshot      func() *snapshot.Snapshot               // returns the served snapshot, or nil
	local         func() snapshot.Local                   // returns the node's local inputs
	recentChanges func(check string) []policy.VerdictEdge // returns a check's latest verdict changes
}

// Health returns the health of the endpoints that match accepts, ordered by pool. match sees everything but the
// vantages' reports. Health makes no calls to other members.
func (n *evidenceService) Health(take func(*policy.EndpointHealth) bool) []policy.EndpointHealth {
	v := n.view()
	var list []policy.EndpointHealth
	for _, o := range v.state.Pools.All {
		for i := range o.Spec.Endpoints {
			if h := v.of(&o.Spec, &o.Spec.Endpoints[i]); take(&h) {
				v.report(&h)
				list = append(list, h)
			}
		}
	}
	return list
}

// Certificates returns the certificates that endpoints presented to this node's probes.
func (n *Node) Certificates() []policy.SeenCertificate { return n.vantage.prober.Certificates() }

// view holds the inputs for reading endpoints' health at one moment.
type view struct {
	state  *policy.State
	snap   *snapshot.Snapshot // may be nil
	forces policy.Forces
	checks *checkList
	prober *probes.Prober // may be nil
	now    int64
	voices func() []health.Heard // lazy, because no endpoint may match
}

// view captures the current inputs.
func (n *evidenceService) view() *view {
	s := n.state()
	checks := n.vantage.checks(s)
	local := n.local()
	return &view{
		state: s, snap: n.snapshot(), forces: s.WithControls(local.Controls).Forces(""), checks: checks, prober: n.vantage.prober, now: max(s.Clock, time.Now().UnixNano()),
		voices: sync.OnceValue(func() []health.Heard {
			return slices.DeleteFunc(n.vantage.hearing.all(s, checks), func(v health.Heard) bool { m, _ := s.Members.Get(v.Vantage); return m.Absent })
		}),
	}
}

// of returns an endpoint's health, without the vantages' reports.
func (v *view) of(pool *policy.Pool, e *policy.Endpoint) policy.EndpointHealth {
	is := v.state.Health(pool, e, nil)
	h := policy.EndpointHealth{
		Endpoint: policy.EndpointID(pool.Name, e.Name), Pool: pool.Name, Region: e.RegionOr(pool),
		Measured: is.Status, Effective: is.Status.String(), Checks: []policy.CheckHealth{},
	}
	if is.Since != 0 {
		h.Since = time.Unix(0, is.Since)
	}
	for _, at := range v.checks.of[h.Endpoint] {
		h.Checks = append(h.Checks, v.state.HealthOf(&v.checks.checks[at], v.now))
		if c := &v.checks.checks[at]; h.Warning == "" && followsRedirects(*c) && v.prober != nil {
			h.Warning = v.prober.Warning(c.ID)
		}
	}
	if r, ok := v.state.ResolutionOf(e); ok {
		h.Resolved = r.Show()
	}
	if v.snap != nil {
		if status, why, ok := v.snap.Effective(pool.Name, e.Name); ok {
			h.Effective, h.Why = status.String(), why
		}
	}
	if st := v.state.Standing(pool, e); st != nil {
		primary, _ := v.state.Primaries.Get(pool.Name)
		h.Role, h.Lagging, h.Writers = st.Role, st.Lagging, primary.Endpoint == e.Name
	}
	f := v.forces.On(pool, e)
	if h.Controls = f.IDs(); f.Drained != "" {
		h.Effective = "drained"
	}
	h.Judge()
	if v.stands(&h) {
		h.State = policy.Up.String()
	}
	return h
}

// stands reports whether an endpoint is a healthy standby, which is down only because a monitor requires the primary.
func (v *view) stands(h *policy.EndpointHealth) bool {
	return h.State == policy.Down.String() && h.Role == policy.RoleReplica && h.Measured == policy.Down && !slices.ContainsFunc(h.Checks, func(c policy.CheckHealth) bool {
		m, ok := v.state.Monitors.Get(c.Monitor)
		return c.Verdict.Status == policy.Down && !(ok && m.Spec.WantsPrimary())
	})
}

// report adds the vantages' opinions and the replication lag to h.
func (v *view) report(h *policy.EndpointHealth) {
	for i, at := range v.checks.of[h.Endpoint] {
		h.Checks[i].Reports = append(h.Checks[i].Reports, voicesOn(v.voices(), at)...)
	}
	h.Lag = medianLag(h.Checks)
}

// medianLag returns the median replication lag in the fresh reports, or nil if there is none.
func medianLag(checks []policy.CheckHealth) *policy.Duration {
	var lags []policy.Duration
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

// voicesOn returns the vantages' opinions of the check at a position in the check list, sorted by vantage.
func voicesOn(voices []health.Heard, check int) []policy.HealthVoice {
	var list []policy.HealthVoice
	for _, v := range voices {
		o := &v.Opinions[check]
		if *o == (policy.Opinion{}) {
			continue
		}
		voice := policy.HealthVoice{
			Vantage: v.Node, Status: o.Status, Fresh: v.Age <= health.DefaultFreshFor, Abstaining: v.Abstaining, Against: o.Against,
			Cause: o.Cause, Error: o.Cause.Text(o.Detail), Latency: o.Took(), Age: v.Age, Role: o.Standing.Role, Term: o.Standing.Term,
		}
		if o.Standing.Role == policy.RoleReplica && o.Lag >= 0 {
			voice.Lag = &o.Lag
		}
		list = append(list, voice)
	}
	slices.SortFunc(list, func(a, b policy.HealthVoice) int { return strings.Compare(a.Vantage, b.Vantage) })
	return list
}

// endpoint returns an endpoint and its pool by ID, which is "endpoint/POOL/NAME" or "POOL/NAME".
func endpoint(s *policy.State, id string) (*policy.Pool, *policy.Endpoint, error) {
	pool, name, _ := strings.Cut(strings.TrimPrefix(id, "endpoint/"), "/")
	if o, ok := s.Pools.Get(pool); ok {
		for i := range o.Spec.Endpoints {
			if o.Spec.Endpoints[i].Name == name {
				return &o.Spec, &o.Spec.Endpoints[i], nil
			}
		}
	}
	return nil, nil, policy.Errorf(policy.NotFound, "there is no endpoint %q; use POOL/ENDPOINT, as listed by meridian get health", id)
}

// Evidence returns an endpoint's health in full: the result of Health, the samples of every vantage that answers within
// a second, and the recent verdict changes that this node has seen.
func (n *evidenceService) Evidence(ctx context.Context, id string) (policy.EndpointHealth, error) {
	v := n.view()
	pool, e, err := endpoint(v.state, id)
	if err != nil {
		return policy.EndpointHealth{}, err
	}
	h := v.of(pool, e)
	v.report(&h)
	var ask evidenceRequest
	for _, at := range v.checks.of[h.Endpoint] {
		if c := &v.checks.checks[at]; c.Monitor.Signal == nil { // signals have no samples
			ask.Checks = append(ask.Checks, c.ID)
		}
	}
	var answers []reply[evidenceAnswer]
	if len(ask.Checks) > 0 {
		answers = n.gather(ctx, v.state, ask)
	}
	for i := range h.Checks {
		c := &h.Checks[i]
		c.History = n.recentChanges(c.Check)
		if !slices.Contains(ask.Checks, c.Check) {
			continue
		}
		for _, r := range answers {
			seen := policy.VantageEvidence{Vantage: r.Node, Samples: r.said[c.Check]}
			if r.err != nil {
				seen.Error = unreachable(r.err)
			}
			if seen.Samples == nil {
				seen.Samples = []policy.Evidence{}
			}
			c.Samples = append(c.Samples, seen)
		}
	}
	return h, nil
}

// evidenceRequest asks a vantage for its recent samples of some checks.
type evidenceRequest struct {
	Checks []string `json:"checks"`
}

// evidenceAnswer holds a vantage's recent samples by check ID.
type evidenceAnswer map[string][]policy.Evidence

// gather asks all vantages for their samples, and returns the replies sorted by label.
func (n *evidenceService) gather(ctx context.Context, s *policy.State, ask evidenceRequest) []reply[evidenceAnswer] {
	members := vantagesOf(s)
	slices.SortFunc(members, func(a, b policy.Member) int {
		return cmp.Or(strings.Compare(a.Node, b.Node), strings.Compare(a.ID, b.ID))
	})
	return askAll(ctx, n.peers, members, evidenceWithin, "evidence", ask, func(context.Context) (evidenceAnswer, error) { return evidence(n.vantage.prober, ask), nil })
}

// unreachable returns a short message for a vantage that did not answer.
func unreachable(err error) string { return health.Clip("unreachable: " + err.Error()) }

// evidence returns a prober's recent samples of the requested checks.
func evidence(p *probes.Prober, ask evidenceRequest) evidenceAnswer {
	answer := evidenceAnswer{}
	for _, check := range ask.Checks {
		answer[check] = p.Evidence(check)
	}
	return answer
}

// askedEvidence serves another node's request for a prober's samples.
func askedEvidence(p *probes.Prober, body []byte) ([]byte, error) {
	var ask evidenceRequest
	if err := json.Unmarshal(body, &ask); err != nil {
		return nil, policy.Errorf(policy.Invalid, "cannot read the request: %v", err)
	}
	return json.Marshal(evidence(p, ask))
}

// followsRedirects reports whether a check follows HTTP redirects.
func followsRedirects(c policy.Check) bool {
	m := c.Monitor
	return m.HTTP != nil && m.HTTP.FollowRedirects > 0 || m.HTTPS != nil && m.HTTPS.FollowRedirects > 0
}
