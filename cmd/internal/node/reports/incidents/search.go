package incidents

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/history"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/web/api"
)

// A query selects incidents. A field with its zero value selects all incidents, except that Limit must be set.
type query struct {
	api.ListIncidentsParams
	ID    string
	Brief bool // leave out the list of effects
}

// matches reports whether the query selects an incident. It ignores the query's ID and Limit.
func (q *query) matches(in *incident) bool {
	if clockTime(in.To).Before(q.Since) || (!q.Until.IsZero() && clockTime(in.From).After(q.Until)) {
		return false
	}

	// The failure of a whole pool also lists the services that came to need the pool only in a later incident. For such
	// a failure, only the effects say which services this incident concerned.
	absorbed := func(p *period) bool { return q.concerns(p) && !(p.Whole && len(in.effects) > 0) }
	return slices.ContainsFunc(in.effects, q.concerns) || slices.ContainsFunc(in.failures, absorbed)
}

// concerns reports whether a period may have affected the query's service and country. An effect counts for every
// country if clients had errors, or if its moves are unknown or may be incomplete.
func (q *query) concerns(p *period) bool {
	switch {
	case len(p.Services) == 0, q.Service != "" && !has(p.Services, q.Service):
		return false
	case q.Country == "", p.Kind != kindEffect:
		return q.Country == ""
	}

	all := p.Moves.decode()
	return fails(p.State) || len(all) == 0 || len(all) == maxMoves || len(movesOf(all, q.Country)) > 0
}

// narrow reduces an account to what concerns the query's service and country. It copies the periods, which belong to
// the story.
func (q *query) narrow(a *account, s *policy.State) {
	narrowed := func(periods []*period) (list []*period) {
		for _, p := range periods {
			part := *p
			switch {
			case !q.concerns(p):
				part.Services = nil
			case q.Service != "":
				part.Services = []string{q.Service}
			}
			if q.Country != "" {
				part.Moves = encodeMoves(movesOf(p.Moves.decode(), q.Country))
			}

			a.narrowed = a.narrowed || len(part.Services) < len(p.Services)
			if p.Kind != kindEffect || len(part.Services) > 0 {
				list = append(list, &part)
			}
		}
		return list
	}
	a.effects = narrowed(a.effects)
	a.failures = narrowed(a.failures)

	if own := causesOf(a.causes, s, q.Service); len(own) > 0 {
		a.causes = own
		a.findMachines()
		a.lost = lostRegions(own)
	}
}

// causesOf returns the causes, without the failures in existing pools that a service does not use now. It returns nil
// for an unknown service.
func causesOf(all []*failure, s *policy.State, service string) []*failure {
	o := s.Services.Ref(service)
	if o == nil {
		return nil
	}

	used := slices.Sorted(s.PoolsOf(&o.Spec))
	return slices.DeleteFunc(slices.Clone(all), func(f *failure) bool {
		pool, ok := strings.CutPrefix(poolOf(f.target), "pool/")
		return ok && s.Pools.Has(pool) && !has(used, pool)
	})
}

// movesOf returns the moves that concern the clients in one country, including moves that do not depend on the country.
func movesOf(all []api.IncidentMove, country string) (list []api.IncidentMove) {
	for _, m := range all {
		if slices.Contains(m.Countries, country) {
			list = append(list, api.IncidentMove{From: m.From, To: m.To, Countries: []string{country}})
		} else if len(m.Countries) == 0 {
			list = append(list, m)
		}
	}
	return list
}

// IDAt returns an ID by which Find finds the incident in which something failed at a time. An alert can thus link to an
// incident without reading the history.
func IDAt(at time.Time) string { return at.UTC().Format(idLayout) }

// withID returns a list with the one incident that has an ID, or nil.
//
// IDs are start times, which change as more periods become known. So if no incident has the ID, withID looks for a
// period that began at that time, and returns the incident about the same trouble. If the merge did not believe that
// period, it returns the incident as the period's node saw it, marked as overruled.
func (st *story) withID(id string) []*incident {
	if i := slices.IndexFunc(st.incidents, func(in *incident) bool { return in.id == id }); i >= 0 {
		return st.incidents[i : i+1]
	}

	at, _ := time.Parse(idLayout, id) // an ID that is no time gives the zero time
	began := span{units.Nanos(at), units.Nanos(at) + second}
	for _, p := range slices.Concat(st.believed, st.recorded) {
		// A node that is cut off dates its trouble from when it last heard of a node that was up to date. An ID that it
		// gave out may therefore fall anywhere in its period.
		named := p.Incident == id || p.From/second == at.Unix() || (p.Behind && p.overlaps(began))
		if !named || (p.Kind != kindEffect && p.Kind != kindFailure) {
			continue
		}
		if found := withPeriod(st.incidents, p); found != nil {
			return found
		}

		own := slices.DeleteFunc(slices.Clone(st.recorded), func(other *period) bool { return other.node != p.node })
		if found := withPeriod(group(gravest(own)), p); found != nil {
			found[0].id = id
			found[0].overruled = true
			return found
		}
	}
	return nil
}

// withPeriod returns a list with the first incident that is about the same trouble as a period, or nil.
func withPeriod(incidents []*incident, p *period) []*incident {
	same := func(other *period) bool {
		bothEffects := p.Kind == kindEffect && other.Kind == kindEffect
		return p.overlaps(other.span) &&
			(overlap(p.Targets, other.Targets) || (bothEffects && overlap(p.Services, other.Services)))
	}

	for i, in := range incidents {
		if slices.ContainsFunc(in.failures, same) || slices.ContainsFunc(in.effects, same) {
			return incidents[i : i+1]
		}
	}
	return nil
}

// account returns the account of an incident as of now, with the countries' shares from the served snapshot.
func (r *Recorder) account(st *story, in *incident) *account {
	a := st.account(in, r.now(), r.directoryOf(r.State()))
	if snap := r.Snapshot(); snap != nil {
		a.shares = sync.OnceValue(snap.CountryShares)
	}
	return a
}

// matching returns the matching incidents in this node's archive, newest first.
func (r *Recorder) matching(q query) []api.Incident {
	s := r.State()
	st := r.archive.story()
	candidates := st.incidents
	if q.ID != "" {
		candidates = st.withID(q.ID)
	}

	list := []api.Incident{}
	for _, in := range slices.Backward(candidates) {
		if len(list) >= q.Limit || !q.matches(in) {
			continue
		}

		a := r.account(st, in)
		q.narrow(a, s)
		v := a.render()
		v.Unrepaired = a.unrepairedText(s)
		if !q.Brief {
			v.Effects = a.renderEffects()
		}
		if q.ID != "" {
			a.addDetails(&v, s)
		}
		list = append(list, v)
	}
	return list
}

// addDetails adds the servers, the timeline and the moves, which only a request for one incident returns.
func (a *account) addDetails(v *api.Incident, s *policy.State) {
	servers := a.servers()
	v.Servers = firstListed(servers)
	v.ServerCount = len(servers)

	machines := a.machines()
	v.Machines = firstListed(machines)
	v.MachineCount = len(machines)

	v.Timeline = a.timeline(s)
	v.Moves = a.mainMoves()
}

// List returns the matching incidents, newest first, without their details.
func (r *Recorder) List(ctx context.Context, params api.ListIncidentsParams) api.IncidentList {
	q := query{ListIncidentsParams: params, Brief: true}
	// Ask for one more, to learn whether there are more.
	q.Limit++

	list := r.search(ctx, q)
	if len(list.Items) > params.Limit {
		list.Items = list.Items[:params.Limit]
		list.More = true
	}

	from := params.Since
	if n := len(list.Items); list.More && n > 0 {
		from = list.Items[n-1].Began
	}
	list.BeginsAt = r.completeFrom(from, params.Until)
	return list
}

// completeFrom returns the time before which incidents may have been deleted, if a search between two times reaches back
// beyond it. A search without a start is one of the time for which incidents are kept.
func (r *Recorder) completeFrom(from, until time.Time) time.Time {
	expired := clockTime(r.now()).Add(-history.Retention)
	forgotten := clockTime(r.archive.forgottenUpTo())

	if forgotten.After(expired) && from.Before(forgotten) {
		return forgotten
	}
	if oldest := cmp.Or(from, until); !oldest.IsZero() && oldest.Before(expired.Add(-time.Minute)) { // clocks differ
		return expired
	}
	return time.Time{}
}

// Find returns a list with the incident that has an ID and its details, or an empty list if no node knows it. The
// incident's reports have only their IDs.
func (r *Recorder) Find(ctx context.Context, id string) api.IncidentList {
	list := r.search(ctx, query{ID: id, Limit: 1})

	st := r.archive.story()
	if found := st.withID(id); len(found) > 0 && len(list.Items) > 0 {
		for _, v := range r.account(st, found[0]).reportsIn(r.State()) {
			list.Items[0].Reports = append(list.Items[0].Reports, api.Report{Id: v.ID})
		}
	}
	return list
}

// search copies the latest segments from all peers, and then answers a query. It waits at most two seconds for the
// peers, and lists as missing those that give no segments.
func (r *Recorder) search(ctx context.Context, q query) (list api.IncidentList) {
	for _, m := range r.copySegments(ctx, rpc.ConfirmTimeout) {
		list.Missing = append(list.Missing, m.Node)
	}
	slices.Sort(list.Missing)

	r.Yield(ctx)
	list.Items = r.matching(q)
	return list
}
