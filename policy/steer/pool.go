package steer

import (
	"bytes"
	"cmp"
	"hash/maphash"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/geo"
)

// Member is an endpoint as an evaluation sees it. There may be very many, so the small fields stand together.
type Member struct {
	ID       string // "endpoint/web/a"
	Region   string
	*Remarks                 // shared: replace them, do not change them
	Weight   int             // as configured
	Share    int             // percent of its usual clients that it keeps
	Ramp     int             // share of its weight it has back, in percent
	Since    int64           // State clock at the last change of Measured
	Fell     int64           // State clock since when it is fallen
	Need     policy.Duration // how long it takes until its verdict can change, at the least; 0 when it cannot
	Doubt    policy.Duration // how soon its verdict may change, while samples speak against it

	Measured policy.Status
	Status   policy.Status // effective, drains aside
	Has      [policy.AnswerKinds]bool
	Fallback Fallback // of a member that is down
	Alias    bool     // it is answered as a CNAME
	Pending  bool     // a monitor checks it, and there has been no verdict yet
	Near     bool     // a control is about to take more of it, or is on its way
	Lagging  bool     // further behind than its monitor allows
	Hidden   bool     // a replica that its manager keeps readers from
	Primary  bool     // it is the pool's primary, whatever it is seen to be now
	Unfit    bool     // a replica, though its monitor wants the primary
}

// Remarks are the texts about a member. Most members have the same ones.
type Remarks struct {
	Why      string // why Status is what it is, when that is not the verdict
	Drained  string // the control that drains it, or ""
	GivesWay bool   // it serves despite its drains when nothing else works
	Forced   string // the control that says what Status is, or ""
	Shared   string // the control that says what Share is, or ""
	Role     string // that a majority sees it in: policy.RolePrimary, RoleReplica or ""
}

var (
	recentRemarks [256]atomic.Pointer[Remarks]
	remarksSeed   = maphash.MakeSeed()
)

// share returns a copy of r that other members may have too.
func (r Remarks) share() *Remarks {
	slot := &recentRemarks[maphash.Comparable(remarksSeed, r)%uint64(len(recentRemarks))]
	known := slot.Load()
	if known == nil || *known != r {
		known = new(r)
		slot.Store(known)
	}
	return known
}

// Assume gives the member a status that nobody has measured.
func (m *Member) Assume(status policy.Status) {
	m.Remarks = new(*m.Remarks)
	m.Status, m.Why, m.Fallback = status, "assumed", NoFallback
}

func sameMember(a, b Member) bool {
	if *a.Remarks == *b.Remarks {
		a.Remarks = b.Remarks
	}
	return a == b
}

// weight is the effective weight: the ramp scales it, but never to nothing.
func (m *Member) weight() int {
	switch {
	case m.Weight == 0:
		return 0
	case m.Forced != "": // as if it had been up for long
		return 100 * m.Weight
	}
	return max(1, m.Weight*m.Ramp)
}

// fallen says whether it is down by what is measured of it, or forced down.
func (m *Member) fallen() bool {
	if m.Forced != "" {
		return m.Status == policy.Down
	}
	return m.Measured == policy.Down
}

// need is how long it takes until what it is can change: next to nothing where a control is about to change it.
func (m *Member) need() policy.Duration {
	switch {
	case m.Near:
		return 1
	case m.Forced != "":
		return 0
	}
	return m.Need
}

// Pool is a pool as an evaluation sees it.
type Pool struct {
	Name string
	Min  int // available members it takes
	// Threshold is the least share of Members that must be up for health to
	// remove any, 0: off. Panic says that fewer are, and how many.
	Threshold policy.Percent
	Panic     string
	// Unconfirmed says that this node has no leader and sees no manager name the primary. Refuses says that it then declines writers.
	Unconfirmed, Refuses bool
	onlyPrimary          bool // its monitor wants the primary, so all its clients are writers
	recovers             bool // it panics, but members that wait for a penalty make up the threshold
	Members              []Member
	Answers              []Answers     // the members', in the same order
	Place                geo.Candidate // weighted middle of its members' regions

	Pressure *Pressure // shared: do not change it
}

// Answers is what a member answers with.
type Answers struct {
	CNAME policy.Name    // not "": the member is an alias, and this is all
	Sets  []policy.RRset // of each kind that it has; their TTLs are the most that an answer may have
}

// Find is the member's own answer of a kind, or nil.
func (a *Answers) Find(k policy.AnswerKind) *policy.RRset {
	for i := range a.Sets {
		if a.Sets[i].Type == k.Type() {
			return &a.Sets[i]
		}
	}
	return nil
}

func (a *Answers) has() (has [policy.AnswerKinds]bool) {
	for k := range policy.AnswerKinds {
		has[k] = a.CNAME != "" && k.Family() || a.Find(k) != nil
	}
	return has
}

func (a Answers) equal(b Answers) bool {
	return a.CNAME == b.CNAME && slices.EqualFunc(a.Sets, b.Sets, func(x, y policy.RRset) bool {
		return x.Type == y.Type && x.TTL == y.TTL && slices.EqualFunc(x.Data, y.Data, bytes.Equal)
	})
}

// Beside is what a pool goes by beside the state.
type Beside struct {
	Service string                     // whose use of the pool it is; "": that of every service without controls of its own
	Down    map[string]bool            // checks that this node alone holds to be down (island mode)
	Passing map[string]Fallback        // how this node ranks checks that are down, in place of what their verdicts say
	Writers map[string]Writers         // what this node knows of primaries beyond the state, by pool
	Near    map[string]policy.Duration // how soon checks may change, where that is sooner than without samples against them
	Domains map[string]string          // failure domains that count as down, with why
}

// NewPool resolves a pool against the state: verdicts, drains and places.
// answers are its members'.
func NewPool(s *policy.State, spec *policy.Pool, answers []Answers, by Beside) *Pool {
	p := &Pool{Members: make([]Member, 0, len(spec.Endpoints))}
	p.resolve(s, spec, answers, by)
	return p
}

var scratchPools = sync.Pool{New: func() any { return new(Pool) }}

// Renew is NewPool, but returns p itself if the new pool would be equal to it. p may be nil.
// A drain leaves most pools as they are, and their copies would fragment the heap.
func (p *Pool) Renew(s *policy.State, spec *policy.Pool, answers []Answers, by Beside) *Pool {
	scratch := scratchPools.Get().(*Pool)
	defer scratchPools.Put(scratch)
	scratch.resolve(s, spec, answers, by)
	if p != nil && p.Equal(scratch) {
		return p
	}
	next := *scratch
	next.Members = slices.Clone(scratch.Members)
	for i := range next.Members {
		if p != nil && i < len(p.Members) && p.Members[i].ID == next.Members[i].ID {
			next.Members[i].ID = p.Members[i].ID // one copy of the text
		}
	}
	return &next
}

// resolve overwrites p, and uses the room of its members again.
func (p *Pool) resolve(s *policy.State, spec *policy.Pool, answers []Answers, by Beside) {
	*p = Pool{Name: spec.Name, Min: spec.MinAvailable.Of(len(spec.Endpoints)), Threshold: spec.PanicThreshold, Answers: answers, Members: p.Members[:0]}
	var middle middle
	forces := s.Forces(by.Service)
	primary, _ := s.Primaries.Get(spec.Name)
	writers := by.Writers[spec.Name]
	primary.Endpoint = cmp.Or(writers.Primary, primary.Endpoint)
	p.Unconfirmed, p.Refuses = writers.Unconfirmed, writers.Unconfirmed && spec.Unconfirmed == policy.UnconfirmedRefuse
	for i := range spec.Endpoints {
		e := &spec.Endpoints[i]
		region := e.RegionOr(spec)
		h := s.Health(spec, e, by.Down)
		var remarks Remarks
		m := Member{
			ID: policy.EndpointID(spec.Name, e.Name), Region: region, Has: answers[i].has(),
			Weight: e.WeightOr1(), Measured: h.Status, Status: h.Status, Ramp: h.Ramp, Since: h.Since,
			Pending: len(h.Checks) > 0 && h.Status == policy.Unknown, Alias: answers[i].CNAME != "",
		}
		names, need := spec.SetOf(e).Names()
		if h.Status == policy.Down {
			m.Fallback = fallback(s, &h, need, by)
		}
		for _, name := range names {
			if o, ok := s.Monitors.Get(name); ok {
				m.Need = sooner(m.Need, needed(o.Spec.WithDefaults(), h.Status))
				m.Unfit = m.Unfit || o.Spec.WantsPrimary()
			}
			m.Doubt = sooner(m.Doubt, by.Near[policy.CheckID(spec, e, name)])
		}
		m.Need = sooner(m.Need, m.Doubt)
		if st := s.Standing(spec, e); st != nil {
			remarks.Role, m.Lagging, m.Hidden = st.Role, st.Lagging, st.Hidden
		}
		m.Primary = e.Name == primary.Endpoint
		if e.Name == writers.Primary {
			remarks.Role, m.Lagging = policy.RolePrimary, false
		}
		p.onlyPrimary = p.onlyPrimary || m.Unfit
		m.Unfit = m.Unfit && !m.Primary && remarks.Role == policy.RoleReplica
		switch {
		case h.Own:
			m.Measured = s.Health(spec, e, nil).Status
			remarks.Why = "this node has no leader and uses the vantages it can reach"
		case m.Fallback != NoFallback:
			remarks.Why = "it passes its probes, and is served if nothing is available"
		case len(h.Checks) == 0:
			remarks.Why = "no monitor checks it"
		}
		m.outage(&remarks, s, spec, e, by.Domains)
		if m.Measured == policy.Down {
			m.Fell = m.Since
		}
		m.force(&remarks, forces.On(spec, e))
		m.Remarks = remarks.share()
		p.Members = append(p.Members, m)
		if r := s.Region(region); r != nil {
			middle.add(r.Place, float64(max(1, m.Weight)))
		}
	}
	p.Place = middle.candidate()
	p.Pressure = &atEase
	if own := pressure(s, spec); own != atEase {
		p.Pressure = new(own)
	}
	p.Settle()
}

// outage counts a member as down when a failure domain it is in does.
func (m *Member) outage(r *Remarks, s *policy.State, spec *policy.Pool, e *policy.Endpoint, domains map[string]string) {
	if len(domains) == 0 || m.Status == policy.Down {
		return
	}
	for _, id := range s.Domains(spec, e) {
		if why := domains[id]; why != "" {
			m.Status, r.Why = policy.Down, why
			return
		}
	}
}

// force is what controls make of a member. What is measured stays beside it.
func (m *Member) force(r *Remarks, f policy.Force) {
	r.Drained, m.Share, r.Shared, m.Near = f.Drained, f.Share, f.Shared, f.Near
	r.GivesWay = f.GivesWay
	if f.Up != "" {
		m.Status, m.Pending, r.Forced, m.Fell = policy.Up, false, f.Up, 0
		m.Fallback = NoFallback
		r.Why = "forced up by control " + f.Up + ", measured " + m.Measured.String()
	}
	if f.Down != "" {
		m.Status, m.Pending, r.Forced, m.Fell = policy.Down, false, f.Down, f.DownSince
		m.Fallback = NoFallback
		r.Why = "forced down by control " + f.Down + ", measured " + m.Measured.String()
	}
}

// Equal says whether two evaluations would see the same pool.
func (p *Pool) Equal(q *Pool) bool {
	return p.Name == q.Name && p.Min == q.Min && p.Threshold == q.Threshold && p.Place == q.Place &&
		p.Unconfirmed == q.Unconfirmed && p.Refuses == q.Refuses && p.onlyPrimary == q.onlyPrimary &&
		*p.Pressure == *q.Pressure && slices.EqualFunc(p.Members, q.Members, sameMember) &&
		slices.EqualFunc(p.Answers, q.Answers, Answers.equal)
}

// SameShape says whether a tree that has q in place of p gives its branches the same places, regions and kinds of answer.
// Whatever a compiled service keeps of its pools across verdicts, such as its geography, must be compared here.
func (p *Pool) SameShape(q *Pool) bool {
	sameSite := func(a, b Member) bool { return a.Region == b.Region && a.Weight == b.Weight && a.Has == b.Has }
	sameForm := func(a, b Answers) bool { return (a.CNAME == "") == (b.CNAME == "") }
	return p.Place == q.Place && p.Pressure.Bounded == q.Pressure.Bounded &&
		slices.EqualFunc(p.Members, q.Members, sameSite) && slices.EqualFunc(p.Answers, q.Answers, sameForm)
}

// needed is how long a monitor takes at the least to change a verdict: so many
// more samples, an interval each (gdnsd's rule), or less with confirm. A signal may change at any moment.
func needed(m policy.Monitor, status policy.Status) policy.Duration {
	if m.Signal != nil {
		return 1
	}
	if status == policy.Down {
		return m.Interval * policy.Duration(m.Rise)
	}
	return m.Interval + m.FailureSpacing()*policy.Duration(m.Fall-1)
}
