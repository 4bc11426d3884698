package assess

import (
	"cmp"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/grade"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/answers/whatif"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/writes/impact"
	"github.com/meridian-gtm/meridian/policy/writes/safety"
)

// An Outage is the finding that some or all clients of a service get none of its usual, working endpoints. It is a
// warning while a promotion may be under way, or a drain gives way. Its Services are not set.
type Outage struct {
	Finding
	Detail safety.Outage
	Tier   steer.Tier // that the clients are answered from; 0 if the name does not reach the service

	HiddenAt dnszone.Name // the owner of the delegation or DNAME, for NameHidden
	Side     string       // "inside" or "outside" if only that side of the service is down
}

// Down reports whether some clients get nothing that works. That includes a panic, although its service is only degraded. o
// may be nil.
func (o *Outage) Down() bool {
	return o != nil && o.Severity == policy.SeverityCritical && o.Code.Kind().State != StateFallback
}

// State returns the state that the outage puts its service in, or StateUp if it does not decide that. o may be nil.
func (o *Outage) State() State {
	if o == nil || (o.Code.Kind().State == StateDown && !o.Down()) {
		return StateUp
	}
	return o.Code.Kind().State
}

// Outages returns the worst outage of each service that has one, sorted by service.
func (a *Assessment) Outages() []*Outage {
	list := slices.Concat(a.NameOutages(), a.SteeringOutages())
	slices.SortStableFunc(list, byService)
	return slices.CompactFunc(list, func(x, y *Outage) bool { return byService(x, y) == 0 })
}

func byService(x, y *Outage) int { return cmp.Compare(x.Detail.Service, y.Detail.Service) }

// NameOutages returns the outages of the services that queries for one of their names do not reach, sorted by service.
func (a *Assessment) NameOutages() (list []*Outage) {
	reached := map[dnszone.Name]*dnszone.Zone{}
	dates := &cutDates{known: map[dnszone.Name]int64{}}
	for _, svc := range a.snap.Services.All() {
		if o := a.nameOutage(svc, reached, dates); o != nil {
			list = append(list, o)
		}
	}

	slices.SortFunc(list, byService)
	return list
}

// SteeringOutages is like Outages, but assumes that every name reaches its service.
func (a *Assessment) SteeringOutages() (list []*Outage) {
	const usual = snapshot.Tiers(1<<steer.Available | 1<<steer.Unjudged)

	known := map[*atomic.Value]*Outage{}
	for svc, tiers := range a.snap.Tiers {
		if tiers != 0 && tiers&^usual == 0 && !a.mayIgnoreHealth(svc) {
			continue
		}

		shared, ok := known[svc.Common]
		if !ok {
			shared = a.steeringOutage(svc)
			known[svc.Common] = shared
		}

		if shared != nil {
			o := *shared
			o.Target, o.Detail.Service = "service/"+svc.ID, svc.ID
			o.Text = a.servers.InText(o.Detail.String())
			list = append(list, &o)
		}
	}

	slices.SortFunc(list, byService)
	return list
}

// mayIgnoreHealth reports whether a service may answer with dead addresses from its usual tiers: in panic mode, in a spread, for
// lack of a primary, in the part of its answers that is not a hostname, or over IPv6.
func (a *Assessment) mayIgnoreHealth(svc *snapshot.Service) bool {
	var alias, down, deadIPv6, controlled bool
	for _, p := range svc.Pools() {
		if p.Panic != "" || a.lostPrimary(p) != 0 {
			return true
		}

		for i := range p.Members {
			m := &p.Members[i]
			if failsInSpread(*m) {
				return true
			}

			alias = alias || m.Alias
			down = down || m.Status == policy.Down
			deadIPv6 = deadIPv6 || m.HasDeadIPv6()
			controlled = controlled || m.Drained != "" || m.Forced != ""
		}
	}
	return (alias && down) || (deadIPv6 && controlled)
}

// nameOutage returns the outage of a service that queries for one of its names do not reach, or nil. reached holds
// the zone of each name whose children queries are known to get to, which spares most services the lookups.
func (a *Assessment) nameOutage(svc *snapshot.Service, reached map[dnszone.Name]*dnszone.Zone, dates *cutDates) *Outage {
	outage := func(code Code, text string) *Outage {
		f := newFinding(code, "service/"+svc.ID)
		f.Text, f.Cause = text, text
		return &Outage{Finding: f, Detail: safety.Outage{Service: svc.ID}}
	}

	for _, name := range svc.Spec().Owners() {
		if z, key := reached[name.Parent()], name.Key(); z != nil && !z.Owners.Has(key) && a.snap.Zone([]byte(key)) == nil {
			continue
		}

		static := a.state.ZoneFor(name)
		if static == nil {
			continue
		}

		switch z := a.snap.Zone([]byte(static.Name.Key())); {
		case z == nil:
		case z.Expired:
			o := outage(ZoneExpired, fmt.Sprintf("%s gets SERVFAIL, because the secondary zone %s has expired", name, z.Name))
			o.Since = a.state.Fetched.Ref(z.Name.Key()).Expires()
			return o
		case z.SOA == nil:
			o := outage(ZoneExpired, fmt.Sprintf("%s gets SERVFAIL until the zone %s has been transferred", name, z.Name))
			o.Planned = true
			return o
		}

		if cut, hidden := impact.Hiding(a.state, svc.ID, name); hidden {
			o := outage(NameHidden, cut.String())
			o.HiddenAt, o.Since = cut.At, dates.of(a.state, static.Name, cut)
			return o
		}
		if name != static.Name {
			reached[name.Parent()] = static
		}
	}
	return nil
}

// lostPrimary returns since when a database pool has had no primary, or 0.
func (a *Assessment) lostPrimary(p *steer.Pool) int64 {
	if !a.state.Primaries.Has(p.Name) {
		return 0
	}
	return a.snap.Primary(p.Name).Lost
}

// steeringOutage returns the worst outage among a service's answers, or nil.
func (a *Assessment) steeringOutage(svc *snapshot.Service) *Outage {
	offers := slices.DeleteFunc(svc.Offers(), func(o snapshot.Offer) bool { return o.Tier == steer.Nothing })
	if len(offers) == 0 { // it waits for endpoints
		return &Outage{Code: NoAnswer, Severity: NoAnswer.Kind().Severity, Planned: true, Tier: steer.Nothing}
	}

	var all []*Outage
	var worst *Outage
	var at *snapshot.Offer
	var failing [policy.AnswerKinds]bool
	planned := true
	down := map[bool]bool{} // by Offer.Inside
	for i := range offers {
		o := a.offerOutage(svc, &offers[i])
		if o == nil {
			continue
		}

		failing[offers[i].Kind] = true
		down[offers[i].Inside] = down[offers[i].Inside] || o.Down()
		planned = planned && o.Planned
		all = append(all, o)
		if worst == nil || o.worseThan(worst) {
			worst, at = o, &offers[i]
		}
	}
	if worst == nil {
		return nil
	}

	worst.addControlsOf(all)
	worst.Planned = planned
	if slices.ContainsFunc(offers, func(o snapshot.Offer) bool { return o.Inside == at.Inside && !failing[o.Kind] }) {
		worst.Detail.Kind = at.Kind.String()
	}

	if worst.State() == StateDown && slices.ContainsFunc(offers, func(o snapshot.Offer) bool { return !down[o.Inside] }) {
		worst.Side = "outside"
		if at.Inside {
			worst.Side = "inside"
		}
	}
	return worst
}

// worseThan reports whether an outage matters more than another of the same service.
func (o *Outage) worseThan(other *Outage) bool {
	if o.Down() != other.Down() {
		return o.Down()
	}
	return o.Code.Kind().order < other.Code.Kind().order
}

// answered sums up the endpoints in an offer.
type answered struct {
	someDown  bool // other than beside working ones, as in panic mode
	someDead  bool // the same, counting only those that fail their probes, and are neither forced up, a primary nor in a spread
	deadIPv6  bool // the offer is of IPv6 addresses, and some work only over IPv4
	hopeful   bool // some may work
	gaveWay   bool
	returning bool          // all have just been undrained
	panicking string        // a pool whose dead endpoints are among them because it is in panic mode
	unplanned bool          // some of those have not just been undrained
	vacant    []*steer.Pool // those of their pools that have no primary
}

func (a *Assessment) answeredBy(svc *snapshot.Service, offer *snapshot.Offer) (got answered) {
	ids := map[string]bool{}
	for _, set := range offer.Sets {
		for _, id := range svc.Sets[set].Endpoints {
			ids[id] = true
		}
	}

	got.returning = len(ids) > 0
	for _, p := range svc.Pools() {
		vacant := a.lostPrimary(p) != 0
		for i := range p.Members {
			m := &p.Members[i]
			if !ids[m.ID] {
				continue
			}

			got.someDown = got.someDown || (p.Panic == "" && (m.Status == policy.Down || m.Measured == policy.Down))
			got.someDead = got.someDead || (p.Panic == "" && m.Measured == policy.Down && !grade.MayServe(m) && !m.Primary && !m.InSpread())
			got.deadIPv6 = got.deadIPv6 || (offer.Kind == policy.IPv6 && m.HasDeadIPv6())
			got.hopeful = got.hopeful || grade.MayServe(m) || (m.Primary && !vacant)
			got.returning = got.returning && a.returning(p, i)
			got.gaveWay = got.gaveWay || (m.Drained != "" && m.GivesWay && offer.Tier == steer.BelowMin)
			if a.deadInPanic(p, i) {
				got.panicking = cmp.Or(got.panicking, p.Name)
				got.unplanned = got.unplanned || !a.returning(p, i)
			}
			if vacant && !slices.Contains(got.vacant, p) {
				got.vacant = append(got.vacant, p)
			}
		}
	}
	return got
}

// offerOutage returns the outage of an offer's clients, or nil.
func (a *Assessment) offerOutage(svc *snapshot.Service, offer *snapshot.Offer) *Outage {
	got := a.answeredBy(svc, offer)
	o := &Outage{Tier: offer.Tier}
	switch {
	case offer.Tier == steer.Withheld:
		o.Code = NoAnswer
	case offer.Tier == steer.DrainedDown, offer.Tier == steer.LastResort && got.someDown, got.someDead, !got.hopeful:
		o.Code = NothingWorks
	case got.deadIPv6 && a.withholdsIPv6(svc, offer):
		o.Code = NothingWorks
	case got.panicking != "":
		o.Code = InPanic
	case offer.Tier == steer.LastResort:
		o.Code = OnLastResort
	case offer.Tier == steer.Drained:
		o.Code = OnDrained
	case got.gaveWay:
		o.Code = GaveWay
	case got.vacant == nil:
		return nil
	}

	choices := a.snap.Choices(offer)
	if p := a.strandedWriters(choices, got.vacant, o.Code != ""); p != nil {
		o.Code, o.Since = NoPrimary, a.lostPrimary(p)
		o.Detail = safety.Outage{Pool: p.Name, Since: o.Since}
		o.Severity = policy.SeverityWarning
		if o.Detail.Due(a.now) {
			o.Severity = NoPrimary.Kind().Severity
		}
		return o
	}
	if o.Code == "" {
		return nil
	}

	o.Severity = o.Code.Kind().Severity
	o.Detail = safety.Outage{Inside: offer.Inside, Fenced: offer.Partly && !offer.Moving, Moving: offer.Moving, Resort: o.Code == OnLastResort, GaveWay: o.Code == GaveWay}
	a.addControls(o, svc.ID, offer, choices, got)
	if o.Code == InPanic {
		o.Detail.Panic, o.Planned = got.panicking, !got.unplanned
		o.Detail.Fenced, o.Detail.Moving = false, false
		a.narrowToPanic(o, svc)
	}
	return o
}

// withholdsIPv6 reports whether some clients of an offer get a dead IPv6 address only because controls take out a working
// one. Otherwise the dead address is only the finding AddressDown.
func (a *Assessment) withholdsIPv6(svc *snapshot.Service, offer *snapshot.Offer) bool {
	isDead := func(p *steer.Pool, i int) bool { return p.Members[i].HasDeadIPv6() }
	isHeld := func(p *steer.Pool, i int) bool {
		m := &p.Members[i]
		return (m.Drained != "" || m.Forced != "") && works(m) && !m.HasDeadIPv6()
	}

	lifted := slices.Collect(a.snap.Assuming(svc, whatif.Restored(isHeld)))
	for i, now := range slices.Collect(a.snap.Assuming(svc, nil)) {
		inOffer := now.Kind == offer.Kind && now.Inside == offer.Inside && now.Tier == offer.Tier
		if inOffer && now.Has(isDead) && !lifted[i].Has(isDead) {
			return true
		}
	}
	return false
}

// strandedWriters returns the pool whose missing primary leaves clients unable to write, or nil. served lists the pools
// without a primary that they are sent to, and failing is true if they have an outage anyway.
func (a *Assessment) strandedWriters(choices []*steer.Node, served []*steer.Pool, failing bool) *steer.Pool {
	reads := map[*steer.Pool]bool{}
	for _, n := range choices {
		if a.servesReaders(n) {
			reads[n.Pool] = true
		}
	}

	for _, n := range choices {
		if !reads[n.Pool] && a.lostPrimary(n.Pool) != 0 && (slices.Contains(served, n.Pool) || (failing && len(reads) == 0)) {
			return n.Pool
		}
	}
	return nil
}
