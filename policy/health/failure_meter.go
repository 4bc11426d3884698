package health

import (
	"cmp"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// perServerScore is how much more evidence a pool needs for each further server. It exceeds what the servers gather
// by chance at half the limit, so that size alone never makes a pool unreliable.
const perServerScore = 1

// A FailureMeter forms one vantage's opinions on the share of failed probes, for each check and for the checks that one
// monitor makes of one pool. Checks are identified by their index in the latest call of SetChecks. The zero value has
// no checks.
type FailureMeter struct {
	checks     []*meteredCheck
	changed    []*meteredPool        // those with samples that Assess has not seen
	needProbes map[*meteredPool]bool // those that extra probes would tell more about
}

type meteredCheck struct {
	failureTrack
	index   int
	key     uint64
	pool    *meteredPool // nil for the check of an address, which only gathers evidence for Adopt
	opinion policy.FailureOpinion
}

// A meteredPool holds the checks that one monitor makes of one pool.
type meteredPool struct {
	checks  []*meteredCheck
	servers []*meteredCheck // one check for each distinct probe, so that a shared probe counts once
	near    *neighbourhood  // nil if no clients can move here or from here
	avoided bool            // clients leave it if it is unreliable
	limit   units.Percent

	reliability    policy.Reliability
	severalFail    bool // several of its servers have just failed
	mayLoseClients bool // it is avoided and in doubt
	changed        bool
}

// A neighbourhood holds the pools that can take one another's clients.
type neighbourhood struct {
	pools         []*meteredPool
	losingClients int // the pools with mayLoseClients
}

// SetChecks replaces the checks. One with an unchanged key keeps its evidence.
func (m *FailureMeter) SetChecks(checks []policy.Check) {
	known := make(map[uint64]*meteredCheck, len(m.checks))
	for _, c := range m.checks {
		known[c.key] = c
	}

	type poolKey struct{ pool, monitor string }
	type probeKey struct {
		pool     *meteredPool
		revision uint64
	}
	pools := map[poolKey]*meteredPool{}
	probes := map[probeKey]bool{}
	neighbourhoods := map[string]*neighbourhood{}

	*m = FailureMeter{checks: make([]*meteredCheck, len(checks)), needProbes: map[*meteredPool]bool{}}
	endpoint := new(meteredCheck)
	for i := range checks {
		check := &checks[i]
		if check.Address.IsValid() { // a new address starts with the evidence on its endpoint
			m.checks[i] = &meteredCheck{index: i, key: check.Key, failureTrack: cmp.Or(known[check.Key], endpoint).failureTrack}
			continue
		}

		key := poolKey{check.Pool(), check.Monitor.Name}
		p := pools[key]
		if p == nil {
			p = &meteredPool{avoided: check.Monitor.AvoidsUnreliable(), limit: check.Monitor.FailureLimit()}
			p.join(neighbourhoods, check.Neighbourhood)
			pools[key] = p
			m.markChanged(p)
		}

		c := &meteredCheck{index: i, key: check.Key, pool: p}
		if old := known[check.Key]; old != nil {
			c.failureTrack, c.opinion = old.failureTrack, old.opinion
			p.setMayLoseClients(p.mayLoseClients || (old.pool.mayLoseClients && p.avoided))
		}

		m.checks[i], endpoint = c, c
		p.checks = append(p.checks, c)
		if probe := (probeKey{p, check.Revision}); !probes[probe] {
			probes[probe] = true
			p.servers = append(p.servers, c)
		}
	}
}

// join adds the pool to the named neighbourhood, unless name is "".
func (p *meteredPool) join(all map[string]*neighbourhood, name string) {
	if name == "" {
		return
	}
	if all[name] == nil {
		all[name] = new(neighbourhood)
	}
	p.near = all[name]
	p.near.pools = append(p.near.pools, p)
}

// setMayLoseClients sets p.mayLoseClients, and reports whether that makes p the only such pool of its neighbourhood.
func (p *meteredPool) setMayLoseClients(may bool) (first bool) {
	if p.near == nil || may == p.mayLoseClients {
		return false
	}

	p.mayLoseClients = may
	if !may {
		p.near.losingClients--
		return false
	}
	p.near.losingClients++
	return p.near.losingClients == 1
}

func (m *FailureMeter) markChanged(p *meteredPool) {
	if !p.changed {
		p.changed = true
		m.changed = append(m.changed, p)
	}
}

// Add adds a sample of the check at index i. A check's samples must come in the order in which they started. As in
// [Track.Next], a refused sample, or a failure while the vantage is cut off, discards the evidence.
func (m *FailureMeter) Add(i int, check *policy.Check, s *policy.Sample) {
	c := m.checks[i]
	if s.Refused || (s.Blind && s.OK == check.Monitor.Invert) {
		c.failureTrack = failureTrack{}
	} else {
		c.add(!s.OK, s.Started, check.Monitor.FailureLimit())
	}

	if c.pool != nil {
		m.markChanged(c.pool)
	}
}

// Adopt replaces the evidence on an endpoint's check with that on one of its addresses. The endpoint gains no trust by
// that, because it may have just been asked to prove itself again.
func (m *FailureMeter) Adopt(endpoint, address int) {
	c, from := m.checks[endpoint], m.checks[address].failureTrack
	from.trust = min(from.trust, max(0, c.trust))
	c.failureTrack = from
	m.markChanged(c.pool)
}

// Assess updates the opinions from the samples added since the last call, and reports whether any vote has changed.
// Its cost is the size of the pools that have new samples.
func (m *FailureMeter) Assess() (changed bool) {
	for len(m.changed) > 0 {
		p := m.changed[len(m.changed)-1]
		m.changed = m.changed[:len(m.changed)-1]
		p.changed = false

		changed = p.assess() || changed
		m.needProbes[p] = true
		if p.setMayLoseClients(p.avoided && p.inDoubt()) {
			m.resetTrust(p.near)
		}
	}

	for p := range m.needProbes {
		if !p.wantsProbes() {
			delete(m.needProbes, p)
		}
	}
	return changed
}

// resetTrust makes the pools of a neighbourhood prove again that they are reliable. What has begun to fail one of them
// may be failing all, and their earlier successes would hide that.
func (m *FailureMeter) resetTrust(n *neighbourhood) {
	for _, p := range n.pools {
		for _, c := range p.checks {
			c.trust = min(c.trust, 0)
		}
		m.markChanged(p)
	}
}

// Opinion returns the opinion of the check at index i, as of the last call of Assess.
func (m *FailureMeter) Opinion(i int) policy.FailureOpinion {
	return m.checks[i].opinion
}

// Reliability returns what the samples of the check at index i show by themselves.
func (m *FailureMeter) Reliability(i int) policy.Reliability { return m.checks[i].reliability() }

// Wanted iterates over the indexes of the checks that extra probes would tell more about, as of the last call of
// Assess. Pools come in random order.
func (m *FailureMeter) Wanted(yield func(int) bool) {
	for p := range m.needProbes {
		for _, c := range p.servers {
			if c.wantsProbes() && !yield(c.index) {
				return
			}
		}
	}
}

// wantsProbes reports whether the check, or its pool, is in doubt. An outage is left to confirmations.
func (c *meteredCheck) wantsProbes() bool {
	p := c.pool
	switch {
	case c.run >= steadyRun*c.runScale() || (c.run > 0 && !c.recurs() && !p.severalFail):
		return false
	case c.score > 0 || p.severalFail || c.regainsTrust():
		return true
	}
	return p.near != nil && p.near.losingClients > 0 && c.opinion.Endpoint == policy.Unmeasured && c.opinion.Sampled
}

func (p *meteredPool) wantsProbes() bool {
	for _, c := range p.servers {
		if c.wantsProbes() {
			return true
		}
	}
	return false
}

// inDoubt reports whether the pool or any of its servers may be unreliable.
func (p *meteredPool) inDoubt() bool {
	for _, c := range p.servers {
		if c.opinion.Endpoint >= policy.Doubtful {
			return true
		}
	}
	return p.reliability >= policy.Doubtful
}

// poolEvidence sums up the tracks of a pool's servers, apart from those that are down.
type poolEvidence struct {
	servers          int
	failing, lasting int // servers in an episode, and those whose episode is longer than a restart
	recurring        int
	score, worst     float64
	trust            float64
	percentSum       int // of the servers' current rates
	current, overall decayingRate
}

func (e *poolEvidence) add(t *failureTrack) {
	e.servers++
	e.trust += t.trust
	e.percentSum += int(t.current().percent())
	e.current.merge(t.current())
	e.overall.merge(t.overall)
	if t.score > 0 {
		e.failing++
	}
	if t.lasting() {
		e.lasting++
	}
	if t.recurs() {
		e.recurring++
		e.score += t.score
		e.worst = max(e.worst, t.score)
	}
}

// reliability returns what the servers show together. The worst of several is left out, because it may fail alone.
func (e *poolEvidence) reliability(limit units.Percent) policy.Reliability {
	score, need := e.score, float64(unreliableScore)
	if e.servers > 1 {
		score -= e.worst
		need += perServerScore * float64(e.servers-2)
	}

	// In a large pool, a few flaky servers gather any score, while the pool as a whole fails little.
	if 2*e.percentSum < int(limit)*e.servers {
		score = 0
	}

	switch {
	case e.servers == 0:
	case score >= need && 4*e.lasting >= e.servers:
		return policy.Unreliable
	case score >= need/2:
		return policy.Doubtful
	case e.trust >= reliableTrust:
		return policy.Reliable
	}
	return policy.Unmeasured
}

// assess updates the opinions of the pool's checks, and reports whether any vote has changed.
func (p *meteredPool) assess() (changed bool) {
	var e poolEvidence
	for _, c := range p.servers {
		// A pool's only server is the pool, for as long as it is not steadily down.
		if (!c.down() || len(p.servers) == 1) && c.overall.all > 0 {
			e.add(&c.failureTrack)
		}
	}

	p.reliability = e.reliability(p.limit)
	p.severalFail = e.recurring > 0 && e.failing > 1 && 4*e.failing >= e.servers

	for _, c := range p.checks {
		o := c.assess(&e)
		changed = changed || o.FailureVote != c.opinion.FailureVote
		c.opinion = o
	}
	return changed
}

// assess returns the opinion of the check, given the evidence of its pool. That can complete the server's own evidence,
// but never contradicts it.
func (c *meteredCheck) assess(e *poolEvidence) (o policy.FailureOpinion) {
	o.Endpoint, o.Pool = c.reliability(), c.pool.reliability
	switch {
	case o.Pool == policy.Unreliable && c.stillFails():
		o.Endpoint = policy.Unreliable
	case o.Pool == policy.Reliable && o.Endpoint == policy.Unmeasured && c.score == 0 && !c.recurred && c.overall.all > 0:
		o.Endpoint = policy.Reliable
	}

	own, pool := c.overall, e.overall
	if o.Endpoint >= policy.Doubtful {
		own = c.episode
	}
	if o.Pool >= policy.Doubtful {
		pool = e.current
	}

	o.Sampled, o.Recurring = own.all > 0, c.recurred && c.run < countedRun*c.runScale()
	o.Settled = o.Endpoint >= policy.Doubtful && c.episode.all >= settledSamples
	o.Rate, o.PoolRate = own.percent(), pool.percent()
	return o
}
