package assess

import (
	"cmp"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// A Fault is something that keeps the endpoints of a site from serving as usual.
type Fault struct {
	Code    Code
	Control string // the ID, for Controlled
	Site    snapshot.Site
}

// An Effect is what a fault does to the clients of a service.
type Effect int

// The effects, mildest first.
const (
	NoEffect      Effect = iota
	ServesUnknown        // they get endpoints that await a verdict
	Diverts              // they are away from their first choice
	ServesErrors         // they get endpoints that fail
)

// A consequence is the effect of one fault on one service.
type consequence struct {
	Fault
	effect  Effect
	members []*steer.Member
	to      []map[snapshot.Site]float64 // where the clients of each diversion went
}

// consequences holds the effects of all faults on a service, and on those that are steered identically.
type consequences struct {
	list       []consequence // worst first
	diversions []snapshot.Diversion
	diverted   bool
	holding    string // the ID of a drain that keeps a working endpoint out of it, if there is one
}

// faultOf returns the fault of member i of a pool in a condition. Its code is "" if there is none.
func (a *Assessment) faultOf(p *steer.Pool, i int, condition Code) Fault {
	m := &p.Members[i]
	f := Fault{Site: snapshot.Site{Pool: p.Name, Region: m.Region}}
	switch {
	case m.Drained != "":
		f.Code, f.Control = Controlled, m.Drained
	case m.Forced != "" && m.Status == policy.Up && m.Measured != policy.Down && condition != Unreliable: // it changes nothing
	case m.Forced != "":
		f.Code, f.Control = Controlled, m.Forced
	case condition == Standby:
	case condition == Down && a.returning(p, i):
		f.Code = Recovering
	case condition == Down, condition == Unreliable, condition == Unknown:
		f.Code = condition
	case m.Failures.Impaired:
		f.Code = Unreliable
	case m.Share < 100:
		f.Code, f.Control = Controlled, m.Shared
	case m.Status == policy.Up && m.Ramp < 100:
		f.Code = Recovering
	}
	return f
}

// consequencesFor works out what the faults of its pools do to a service.
func (a *Assessment) consequencesFor(svc *snapshot.Service) *consequences {
	all, served := &consequences{}, servedBy(svc)
	impaired := map[string]bool{}
	for _, p := range svc.Pools() {
		reads := servesReaders(svc, p, served)
		exclusive, _ := a.selection(p)
		taken := exclusive && slices.ContainsFunc(p.Members, func(m steer.Member) bool { return m.Status == policy.Up })

		for i := range p.Members {
			m, condition := &p.Members[i], a.Endpoint(p, i)
			fits := m.Role == "" || (reads && m.Role == monitor.RoleReplica && !m.Hidden) // only a replica can stand in, and only for readers
			if m.Drained != "" && condition == Working && fits {
				all.holding = m.Drained
			}

			idle := taken && m.Status == policy.Down && !served(m.ID) // it would have no clients if it worked
			if f := a.faultOf(p, i, condition); f.Code != "" && !idle {
				impaired[m.ID] = true
				all.addMember(f, m, served(m.ID), condition)
			}
		}
	}

	for _, d := range a.snap.Diversions(svc, func(_ *steer.Pool, m *steer.Member) bool { return impaired[m.ID] }) {
		all.addDiversion(d)
	}

	slices.SortStableFunc(all.list, func(x, y consequence) int { return cmp.Compare(y.effect, x.effect) })
	all.diverted = len(all.list) > 0 && all.list[0].effect >= Diverts
	return all
}

// servesReaders reports whether a service asks for replicas, or answers with one from a pool.
func servesReaders(svc *snapshot.Service, p *steer.Pool, served func(string) bool) bool {
	isServedReplica := func(m steer.Member) bool { return m.Role == monitor.RoleReplica && served(m.ID) }
	return svc.Spec().Steer.Role == monitor.RoleReplica || slices.ContainsFunc(p.Members, isServedReplica)
}

// addMember records a member's fault, and its effect if the service answers with that member.
func (all *consequences) addMember(f Fault, m *steer.Member, served bool, condition Code) {
	at := slices.IndexFunc(all.list, func(c consequence) bool { return c.Fault == f })
	if at < 0 {
		at = len(all.list)
		all.list = append(all.list, consequence{Fault: f})
	}

	c := &all.list[at]
	c.members = append(c.members, m)
	switch {
	case !served:
	case m.Status == policy.Down, m.Measured == policy.Down, condition == Unreliable:
		c.effect = ServesErrors
	case m.Pending, f.Code == Unknown:
		c.effect = max(c.effect, ServesUnknown)
	}
}

// addDiversion attributes a diversion to the faults of its site. A site without any may also lose clients because of
// another's fault, as under minAvailable; the faults that have no effect of their own then answer for it.
func (all *consequences) addDiversion(d snapshot.Diversion) {
	all.diversions = append(all.diversions, d)
	blame := func(match func(*consequence) bool) (found bool) {
		for i := range all.list {
			if c := &all.list[i]; match(c) {
				c.effect = max(c.effect, Diverts)
				c.to = append(c.to, d.Shares())
				found = true
			}
		}
		return found
	}

	switch {
	case blame(func(c *consequence) bool { return c.Site == d.From }):
	case d.Shed:
		all.list = append(all.list, consequence{Code: Overloaded, Site: d.From, effect: Diverts, to: []map[snapshot.Site]float64{d.Shares()}})
	default:
		blame(func(c *consequence) bool { return c.Site.Pool == d.From.Pool || c.Site.Region == d.From.Region })
	}
}
