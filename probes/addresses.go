package probes

import (
	"cmp"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
)

// An addressGroup links the task of an endpoint's check to those of its addresses. Only the addresses are probed. The
// endpoint takes its opinion, its failure rate and its evidence from the best of them. The Prober's lock guards it.
type addressGroup struct {
	endpoint  *task
	addresses []*task
	best      *task

	hasReliable bool // maxFailureRate applies, and some address is known to keep within it
}

// hasAddressChecks reports whether checks[i] is followed by the checks of its addresses.
func hasAddressChecks(checks []policy.Check, i int) bool {
	if checks[i].Addresses == 0 || i+1 == len(checks) {
		return false
	}

	owner, _ := policy.SplitCheckID(checks[i+1].ID)
	return owner == checks[i].ID
}

// regroup gives the task of an endpoint a group without addresses, which remembers the best address so far.
func regroup(endpoint *task) *addressGroup {
	g := &addressGroup{endpoint: endpoint}
	if endpoint.group != nil {
		g.best = endpoint.group.best
	}

	endpoint.group = g
	return g
}

// add adds the task of an address. A new one continues the endpoint's run of failures, so that a hostname cannot stay
// up by changing from one dead address to the next.
func (g *addressGroup) add(t *task) {
	switch {
	case t.job != nil:
	case t.check.Revision == g.endpoint.check.Revision: // the endpoint has been probed there all along
		t.track = g.endpoint.track
	default:
		t.track = g.endpoint.track.ForNewAddress(t.check.Monitor)
	}

	t.group = g
	g.addresses = append(g.addresses, t)
}

// leaveGroup makes the task of an endpoint that has one address left continue from that address.
func (t *task) leaveGroup() {
	if t.group == nil {
		return
	}

	for _, address := range t.group.addresses {
		if address.check.Revision == t.check.Revision {
			t.track = address.track
		}
	}
	t.group = nil
}

// followBest updates the task of a group's endpoint from its best address. It changes to another address only if that is
// better. The lock must be held.
func (p *Prober) followBest(g *addressGroup) {
	candidates := g.candidates()
	g.hasReliable = g.endpoint.check.Monitor.AvoidsUnreliable() && slices.ContainsFunc(candidates, func(t *task) bool {
		return t.track.Status() == policy.Up && p.rates.Reliability(t.index) == policy.Reliable
	})

	best := candidates[max(0, slices.Index(candidates, g.best))]
	for _, t := range candidates {
		if cmp.Or(cmp.Compare(p.merit(t), p.merit(best)), cmp.Compare(t.track.Reach(), best.track.Reach())) > 0 {
			best = t
		}
	}

	if best != g.best {
		p.rates.Adopt(g.endpoint.index, best.index)
	}
	g.best = best
	g.endpoint.job, g.endpoint.track = best.job, best.track
}

// candidates returns the addresses that may speak for the endpoint. A vantage without IPv4 judges by IPv6.
func (g *addressGroup) candidates() []*task {
	if !g.endpoint.check.NeedsIPv4 {
		return g.addresses
	}

	ipv4 := slices.DeleteFunc(slices.Clone(g.addresses), func(t *task) bool { return t.check.Address.Is6() || t.job.lacksRoute() })
	if len(ipv4) == 0 {
		return g.addresses
	}
	return ipv4
}

// The merits of an address, worst first.
const (
	meritUnprobed = iota
	meritDown
	meritUnknown
	meritDoubtful
	meritUp
)

// merit ranks an address. While it is unknown, the endpoint gets no vote for down. That would last forever for an
// address that this vantage never probes, so such an address is passed over unless it is the first entry of addresses.
func (p *Prober) merit(t *task) int {
	last, _ := t.job.recent.last()
	isFirst := t.check.Revision == t.group.endpoint.check.Revision

	switch {
	case t.job.lacksRoute(), last.Refused && t.job.defect == nil && !isFirst:
		return meritUnprobed
	case t.job.isOutdated(), t.track.Status() == policy.Unknown:
		return meritUnknown
	case t.track.Status() == policy.Down:
		return meritDown
	case t.group.hasReliable && p.rates.Reliability(t.index) >= policy.Doubtful:
		return meritDoubtful
	}
	return meritUp
}

// isLossyAddress reports whether a task is that of an unreliable address whose endpoint has a reliable one. The vantage
// votes such an address down. If all fail alike, the endpoint's failure rate decides.
func (p *Prober) isLossyAddress(t *task) bool {
	return t.isAddress() && t.group != nil && t.group.hasReliable && p.rates.Reliability(t.index) == policy.Unreliable
}

// lacksRoute reports whether the job's last probe found that this node does not have the target's family.
func (j *job) lacksRoute() bool { return j.defect != nil && j.defect.kind == alarm.ProbesNoRoute }

// isAddress reports whether the task is that of one of an endpoint's addresses.
func (t *task) isAddress() bool { return t.check.Address.IsValid() }

// speaksForEndpoint reports whether the task is that of the best address in a group.
func (t *task) speaksForEndpoint() bool { return t.group != nil && t.group.best == t }

// atBestAddress returns the check to probe for an endpoint's check: that of its best address, if it has several.
func (p *Prober) atBestAddress(check policy.Check) policy.Check {
	p.mu.Lock()
	defer p.mu.Unlock()

	if t := p.findTask(check.ID); t != nil && t.check.Key == check.Key && t.group != nil && !t.isAddress() {
		return t.group.best.check
	}
	return check
}

// pinned returns what to connect to for a host: the check's own address in place of its hostname, if it has one.
func (t *Target) pinned(host string) string {
	if t.Check.Address.IsValid() && host == t.Check.Host {
		return t.Check.Address.String()
	}
	return host
}
