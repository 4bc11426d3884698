package steer

import (
	"bytes"
	"cmp"
	"hash/maphash"
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/base/caches"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// Member is an endpoint with its verdicts and controls applied. There may be very many, so the small fields are grouped
// to avoid padding.
type Member struct {
	ID       string // "endpoint/web/a"
	Region   string
	*Remarks                // shared: replace it instead of modifying it
	Weight   int            // as configured
	Share    int            // percentage of its usual clients that it keeps
	Ramp     int            // percentage of its usual clients that it has regained
	Since    int64          // state clock at the last change of Measured
	Fell     int64          // state clock at which it went down or was forced down
	Need     units.Duration // minimum time until its verdict can change; 0 if it cannot
	Doubt    units.Duration // the same while samples already contradict its verdict; otherwise 0

	Measured policy.Status
	Status   policy.Status // effective status, ignoring drains
	Has      [policy.AnswerKinds]bool
	Fallback Fallback // set only if the member is down
	Alias    bool     // it is answered as a CNAME
	Pending  bool     // a monitor checks it, and there has been no verdict yet
	Near     bool     // a control on it is about to take effect, or is ramping
	Lagging  bool     // further behind than its monitor allows
	Hidden   bool     // a replica that its manager excludes from reads
	Primary  bool     // the pool's designated primary, regardless of its observed role
	Unfit    bool     // a replica whose monitor requires the primary

	Provisional bool // it is pending, but has replaced a working address or belongs to a new service; see policy.Verdict
	flaky       bool // it is down only by chance; see policy.FailureVerdict
	recovered   bool // it is up, and has been down before
	rampsInPool bool // see policy.Verdict
	takesOver   bool // it is up in place of another, as a primary or under an exclusive monitor, so a ramp would delay a failover
	hasHold     bool // it is flaky, but its monitor has holdDown or resume: manual
}

// Remarks holds a member's descriptive strings. Most members have the same ones, so they are shared.
type Remarks struct {
	Why      string // the reason for Status, if it is not simply the verdict
	Drained  string // the control that drains it, or ""
	GivesWay bool   // it serves despite its drains when nothing else works
	Forced   string // the control that forces Status, or ""
	Shared   string // the control that sets Share, or ""
	Role     string // the role that a majority observes: monitor.RolePrimary, RoleReplica or ""
	Failures Failures

	Unnoticed bool // it is assumed to be down, but has no monitor to find that, and so stays available

	addresses     addressFaults
	cluster       uint64 // of a Galera member; see policy.ReplicationStatus
	donor         bool   // likewise
	measuredReach policy.Reach
	probeSkew     units.Duration // during a ramp: how far apart the verdicts on one recovery of several members may be
	relapse       relapse
	sharedByDrain bool // Shared is a gradual drain
	shareGivesWay bool // that drain gives way
	moving        bool // it is drained only for the clients of a band
}

const remarkSlots = 256

var (
	recentRemarks = caches.NewTable[Remarks](remarkSlots)
	remarksSeed   = maphash.MakeSeed()
)

// intern returns a pointer to a copy of r that other members may share.
func (r Remarks) intern() *Remarks {
	slot := &recentRemarks[maphash.Comparable(remarksSeed, r)%remarkSlots]
	known := slot.Load()
	if known == nil || *known != r {
		known = new(r)
		slot.Store(known)
	}
	return known
}

// Assume sets a hypothetical status for the member, for explanations.
func (m *Member) Assume(status policy.Status) {
	m.Remarks = new(*m.Remarks)
	m.Status = status
	m.Why = "assumed"
	m.Fallback = NoFallback
	m.Failures = Failures{}
	m.addresses = addressFaults{}
	m.measuredReach = policy.Unreachable
	m.flaky = false
	m.relapse = noRelapse
}

// AssumeResponsive is like [Member.Assume] for a member that fails its checks, but still responds.
func (m *Member) AssumeResponsive() {
	m.Assume(policy.Down)
	m.measuredReach = policy.Responsive
}

// sameMember reports whether a and b are equal, comparing their remarks by value.
func sameMember(a, b Member) bool {
	if *a.Remarks == *b.Remarks {
		a.Remarks = b.Remarks
	}
	return a == b
}

// failed reports whether the member is forced down or, if it is not forced, measured as down.
func (m *Member) failed() bool {
	if m.Forced != "" {
		return m.Status == policy.Down
	}
	return m.Measured == policy.Down
}

// minTimeToChange returns the minimum time until the member's status can change, or 0 if it cannot. It is 1 ns if a
// control is about to change it.
func (m *Member) minTimeToChange() units.Duration {
	switch {
	case m.Near:
		return 1
	case m.Forced != "":
		return 0
	}
	return m.Need
}

// Pool is a pool with its members' verdicts and controls applied.
type Pool struct {
	Name string
	Min  int // number of available members required
	// Threshold is the minimum share of Members that must be up for health to remove any, or 0 to disable panic mode.
	// Panic describes the shortfall while fewer are up, and is otherwise "".
	Threshold units.Percent
	Panic     string
	// Unconfirmed is true if this node has no leader and no cluster manager confirms the primary. Refuses is true if
	// the node then refuses writers.
	Unconfirmed, Refuses bool
	onlyPrimary          bool // its monitor requires the primary, so all its clients are writers
	recovers             bool // it is in panic mode, but would meet the threshold with the members that wait for a penalty
	legacyRates          bool // the state is below feature.ServerRates
	legacyMoves          bool // the state is below feature.GradualMoves
	legacyRamps          bool // the state is below feature.PoolRamps
	legacyIPv6           bool // the state is below feature.DeadIPv6
	legacyHints          bool // the state is below feature.LiveHints
	legacyAliases        bool // the state is below feature.AliasDrains
	Members              []Member
	Answers              []Answers     // each member's records, in the same order
	Place                geo.Candidate // weighted centroid of its members' regions

	Pressure *Pressure // shared; must not be modified
}

// Answers holds the records that a member is answered with.
type Answers struct {
	CNAME dnszone.Name    // if not "", the member is an alias and Sets is empty
	Sets  []dnszone.RRset // one for each kind that it has; their TTLs cap the answer's TTL
}

// Find returns the member's RRset for a kind of answer, or nil.
func (a *Answers) Find(k policy.AnswerKind) *dnszone.RRset {
	for i := range a.Sets {
		if a.Sets[i].Type == k.Type() {
			return &a.Sets[i]
		}
	}
	return nil
}

// kinds returns the kinds of answer that the member has. An alias has both address families.
func (a *Answers) kinds() (has [policy.AnswerKinds]bool) {
	for k := range policy.AnswerKinds {
		has[k] = (a.CNAME != "" && k.IsAddress()) || a.Find(k) != nil
	}
	return has
}

func (a Answers) equal(b Answers) bool {
	return a.CNAME == b.CNAME && slices.EqualFunc(a.Sets, b.Sets, func(x, y dnszone.RRset) bool {
		return x.Type == y.Type && x.TTL == y.TTL && slices.EqualFunc(x.Data, y.Data, bytes.Equal)
	})
}

// PoolInputs holds the inputs for resolving a pool other than the state.
type PoolInputs struct {
	Service string                    // the service whose controls apply; "" for all services without controls of their own
	Down    map[string]bool           // checks that only this node considers down (island mode)
	Passing map[string]Fallback       // this node's ranks for checks that are down, overriding their verdicts
	Writers map[string]Writers        // this node's own view of database primaries, by pool
	Near    map[string]units.Duration // time until each check with contradicting samples may change
	Domains map[string]string         // failure domains that count as down, with the reason
	Loads   *RegionLoads              // spares each pool a visit to all others; may be nil
}

// NewPool resolves a pool against the verdicts, controls and places in the state. answers holds the records of each
// endpoint.
func NewPool(s *policy.State, spec *policy.Pool, answers []Answers, inputs PoolInputs) *Pool {
	p := &Pool{Members: make([]Member, 0, len(spec.Endpoints))}
	p.resolve(s, spec, answers, inputs)
	return p
}

var scratchPools = sync.Pool{New: func() any { return new(Pool) }}

// Renew is like [NewPool], but returns p itself if the new pool would be equal to it. p may be nil. A drain leaves most
// pools unchanged, and copies of them would fragment the heap.
func (p *Pool) Renew(s *policy.State, spec *policy.Pool, answers []Answers, inputs PoolInputs) *Pool {
	scratch := scratchPools.Get().(*Pool)
	defer scratchPools.Put(scratch)

	scratch.resolve(s, spec, answers, inputs)
	if p != nil && p.Equal(scratch) {
		return p
	}

	next := *scratch
	next.Members = slices.Clone(scratch.Members)
	for i := range next.Members {
		if p != nil && i < len(p.Members) && p.Members[i].ID == next.Members[i].ID {
			next.Members[i].ID = p.Members[i].ID // share the string
		}
	}
	return &next
}

// resolve overwrites p with the resolved pool, reusing the capacity of p.Members.
func (p *Pool) resolve(s *policy.State, spec *policy.Pool, answers []Answers, inputs PoolInputs) {
	*p = Pool{Name: spec.Name, Min: spec.MinAvailable.Of(len(spec.Endpoints)), Threshold: spec.PanicThreshold, Answers: answers, Members: p.Members[:0]}
	p.legacyRates = s.Feature < feature.ServerRates
	p.legacyMoves = s.Feature < feature.GradualMoves
	p.legacyRamps = s.Feature < feature.PoolRamps
	p.legacyIPv6 = s.Feature < feature.DeadIPv6
	p.legacyHints = s.Feature < feature.LiveHints
	p.legacyAliases = s.Feature < feature.AliasDrains

	var center centroid
	forces := s.ActiveControls(inputs.Service)
	primary, _ := s.Primaries.Get(spec.Name)
	writers := inputs.Writers[spec.Name]
	primary.Endpoint = cmp.Or(writers.Primary, primary.Endpoint)
	p.Unconfirmed = writers.Unconfirmed
	p.Refuses = writers.Unconfirmed && spec.Unconfirmed == policy.UnconfirmedRefuse

	for i := range spec.Endpoints {
		e := &spec.Endpoints[i]
		region := e.RegionOr(spec)
		h := s.Health(spec, e, inputs.Down)
		var remarks Remarks

		m := Member{
			ID: policy.EndpointID(spec.Name, e.Name), Region: region, Has: answers[i].kinds(),
			Weight: e.WeightOr1(), Measured: h.Status, Status: h.Status, Ramp: h.Ramp, Since: h.Since,
			Pending: len(h.Checks) > 0 && h.Status == policy.Unknown, Alias: answers[i].CNAME != "", Provisional: h.Provisional,
			flaky: h.Flaky, recovered: h.FailedOnce && h.Status == policy.Up, rampsInPool: h.RampsInPool,
		}

		names, need := spec.MonitorsOf(e).Names()
		if h.Status == policy.Down {
			m.Fallback = fallbackRank(s, &h, need, inputs)
		}

		remarks.measuredReach = reachOf(s, &h)
		remarks.Failures = failuresOf(s, &h, names, need)
		for _, name := range names {
			if o := s.Monitors.Ref(name); o != nil {
				m.Need = sooner(m.Need, minVerdictTime(o.Spec.AtLevel(s.Feature), h.Status))
				m.Unfit = m.Unfit || o.Spec.RequiresPrimary()
				if m.Ramp < 100 {
					remarks.probeSkew = max(remarks.probeSkew, 2*o.Spec.WithDefaults().Interval)
				}
				m.takesOver = m.takesOver || o.Spec.RequiresPrimary() || o.Spec.Exclusive
				m.hasHold = m.hasHold || (m.flaky && (o.Spec.HoldDown > 0 || o.Spec.Resume == monitor.ResumeManual))
			}
			m.Doubt = sooner(m.Doubt, inputs.Near[policy.CheckID(spec, e, name)])
		}

		addresses := s.AddressHealth(spec, e, inputs.Down)
		remarks.addresses = judgeAddresses(s, addresses, need, inputs)
		for _, a := range addresses {
			for _, check := range a.Checks {
				m.Doubt = sooner(m.Doubt, inputs.Near[check])
			}
		}

		m.Need = sooner(m.Need, m.Doubt)
		if st := h.Standing; st != nil {
			remarks.Role = st.Role
			m.Lagging = st.Lagging
			m.Hidden = st.Hidden
			if st.MultiPrimary {
				remarks.cluster, remarks.donor = st.Cluster, st.Donor
			}
		}

		m.Primary = e.Name == primary.Endpoint
		if e.Name == writers.Primary {
			remarks.Role, m.Lagging = monitor.RolePrimary, false
		}

		p.onlyPrimary = p.onlyPrimary || m.Unfit
		m.Unfit = m.Unfit && !m.Primary && remarks.Role == monitor.RoleReplica
		effect := forces.EffectOn(spec, e)
		switch {
		case h.Own:
			m.Measured = s.Health(spec, e, nil).Status
			remarks.Why = "this node is behind or has no leader, and uses the probes of the nodes that it can reach"
		case m.Fallback != NoFallback && effect.Drained != "":
			remarks.Why = "it passes its probes again"
		case m.Fallback != NoFallback:
			remarks.Why = "it passes its probes, and is served if nothing is available"
		case h.Provisional:
			remarks.Why = "its address is new, and is served until its first probes if the pool needs it"
		case len(h.Checks) == 0:
			remarks.Why = "no monitor checks it"
		}

		m.applyDomainOutage(&remarks, s, spec, e, inputs.Domains)
		if m.Measured == policy.Down {
			m.Fell = m.Since
		}

		m.applyControls(&remarks, s, effect)
		if h.FailedOnce && m.Status == h.Status && remarks.Forced == "" {
			remarks.relapse = relapseOf(s, &h, inputs)
		}
		if remarks.Shared != "" {
			c := s.Controls.Ref(remarks.Shared)
			remarks.sharedByDrain, remarks.shareGivesWay = c.Action == policy.Drain, c.GivesWay()
		}

		m.Remarks = remarks.intern()
		p.Members = append(p.Members, m)
		if r := s.Region(region); r != nil {
			center.add(r.Place, float64(max(1, m.Weight)))
		}
	}

	p.Place = center.candidate()
	p.Pressure = &noPressure
	if own := poolPressure(s, spec, inputs.Loads); own != noPressure {
		p.Pressure = new(own)
	}
	p.UpdatePanic()
}

// applyDomainOutage marks a member as down if one of its failure domains counts as down.
func (m *Member) applyDomainOutage(r *Remarks, s *policy.State, spec *policy.Pool, e *policy.Endpoint, domains map[string]string) {
	if len(domains) == 0 || (m.Status == policy.Down && !m.flaky) {
		return
	}
	for _, id := range s.Domains(spec, e) {
		if why := domains[id]; why != "" {
			m.Status, r.Why = policy.Down, why
			m.flaky = false
			return
		}
	}
}

// applyControls applies the combined effect of the controls on a member. It leaves Measured unchanged.
func (m *Member) applyControls(r *Remarks, s *policy.State, f policy.ControlEffect) {
	r.Drained = f.Drained
	m.Share = f.Share
	r.Shared = f.Shared
	m.Near = f.Near
	r.GivesWay = f.GivesWay

	if f.Up != "" {
		m.Status = policy.Up
		m.Pending = false
		r.Forced = f.Up
		m.Fell = 0
		m.Fallback = NoFallback
		r.Failures.Impaired, r.Failures.Avoided = false, false
		r.addresses = addressFaults{}
		r.Why = "forced up by control " + f.Up + ", measured " + m.Measured.String()
	}

	if f.Down != "" {
		m.Status = policy.Down
		m.Pending = false
		r.Forced = f.Down
		m.Fell = f.DownSince
		m.flaky = false
		m.Fallback = NoFallback
		r.Why = "forced down by control " + f.Down + ", measured " + m.Measured.String()
		if c := s.Controls.Ref(f.Down); c != nil && c.IsSimulated() {
			r.Why = "simulated outage of drill " + c.Drill
		}
	}
}

// Equal reports whether p and q evaluate identically.
func (p *Pool) Equal(q *Pool) bool {
	return p.Name == q.Name && p.Min == q.Min && p.Threshold == q.Threshold && p.Place == q.Place &&
		p.Unconfirmed == q.Unconfirmed && p.Refuses == q.Refuses && p.onlyPrimary == q.onlyPrimary &&
		p.legacyRates == q.legacyRates && p.legacyMoves == q.legacyMoves && p.legacyRamps == q.legacyRamps &&
		p.legacyIPv6 == q.legacyIPv6 && p.legacyHints == q.legacyHints && p.legacyAliases == q.legacyAliases &&
		*p.Pressure == *q.Pressure && slices.EqualFunc(p.Members, q.Members, sameMember) &&
		slices.EqualFunc(p.Answers, q.Answers, Answers.equal)
}

// SameShape reports whether replacing p with q leaves a tree's branches with the same places, regions and kinds of
// answer. Everything that a compiled service keeps across verdicts, such as its client classes, must be compared here.
func (p *Pool) SameShape(q *Pool) bool {
	sameSite := func(a, b Member) bool { return a.Region == b.Region && a.Weight == b.Weight && a.Has == b.Has }
	sameForm := func(a, b Answers) bool { return (a.CNAME == "") == (b.CNAME == "") }
	return p.Place == q.Place && p.Pressure.Bounded == q.Pressure.Bounded &&
		slices.EqualFunc(p.Members, q.Members, sameSite) && slices.EqualFunc(p.Answers, q.Answers, sameForm)
}

// minVerdictTime returns the minimum time that a monitor needs to change a verdict: the required number of samples, an
// interval apart (gdnsd's rule) or closer with confirm. A signal may change at any moment.
func minVerdictTime(m monitor.Monitor, status policy.Status) units.Duration {
	if m.Signal != nil {
		return 1
	}
	if status == policy.Down {
		return m.Interval * units.Duration(m.Rise)
	}
	return m.Interval + m.FailureSpacing()*units.Duration(m.Fall-1)
}
