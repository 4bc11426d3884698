package incidents

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/find"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/rpc"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/assess"
	"github.com/meridian-gtm/meridian/web/api"
)

// Call is the call in which a node asks for another's incidents. Earlier releases do not know it.
const Call = "incidents"

// A Query selects incidents. Zero fields select all, except for Limit.
type Query struct {
	api.ListIncidentsParams
	ID        string   `json:"id,omitempty"`
	Endpoints []string `json:"endpoints,omitempty"` // one of them, or its pool, has failed
	Brief     bool     `json:"brief,omitempty"`     // leave out the effects
}

// matches reports whether the query selects an incident.
func (q *Query) matches(r *record) bool {
	failed := func(c cause) bool {
		return slices.ContainsFunc(q.Endpoints, func(id string) bool { return has(c.Targets, id) || has(c.Targets, poolOf(id)) })
	}

	switch {
	case q.ID != "" && q.ID != r.ID:
		return false
	case !r.Open && r.Until.Before(q.Since), !q.Until.IsZero() && r.Began.After(q.Until):
		return false
	case len(q.Endpoints) > 0 && !slices.ContainsFunc(r.Causes, failed):
		return false
	}
	return slices.ContainsFunc(r.Effects, q.concerns)
}

// concerns reports whether an effect may have reached the query's service and country.
func (q *Query) concerns(e effect) bool {
	if q.Service != "" && !has(e.Services, q.Service) {
		return false
	}
	if q.Country == "" || fails(e.State) {
		return true
	}

	moved := func(m api.IncidentMove) bool { return len(m.Countries) == 0 || slices.Contains(m.Countries, q.Country) }
	incomplete := len(e.Moves) == 0 || len(e.Moves) == maxMoves
	return e.State == assess.StateFallback && (incomplete || slices.ContainsFunc(e.Moves, moved))
}

// narrow returns a copy of an incident that has only what concerns the query's service and country.
func (q *Query) narrow(r *record, s *policy.State) *record {
	part := &record{
		ID: r.ID, Began: r.Began, Until: r.Until, Open: r.Open, Partial: r.Partial, Alone: r.Alone, Causes: r.Causes, Changes: r.Changes,
	}
	for _, e := range r.Effects {
		if !q.concerns(e) {
			continue
		}

		if q.Service != "" {
			e.Services, e.narrowed = []string{q.Service}, len(e.Services) > 1
		}
		if q.Country != "" {
			e.Moves = movesOf(e.Moves, q.Country)
		}
		part.Effects = append(part.Effects, e)
	}

	if own := causesOf(r.Causes, s, q.Service); len(own) > 0 {
		part.Causes = own
	}
	return part
}

// causesOf returns the causes without the pools that a service does not use now. It returns nil for an unknown service.
func causesOf(all []cause, s *policy.State, service string) (list []cause) {
	o := s.Services.Ref(service)
	if o == nil {
		return nil
	}

	used := slices.Sorted(s.PoolsOf(&o.Spec))
	for _, c := range all {
		c.Targets = slices.DeleteFunc(slices.Clone(c.Targets), func(target string) bool {
			pool, ok := strings.CutPrefix(poolOf(target), "pool/")
			return ok && s.Pools.Has(pool) && !has(used, pool)
		})
		if len(c.Targets) > 0 {
			list = append(list, c)
		}
	}
	return list
}

// movesOf returns the moves of the clients in one country.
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

// Local serves Call. It returns this node's matching incidents, newest first.
func (r *Recorder) Local(_ string, q Query) (list []api.Incident) {
	r.mu.Lock()
	defer r.mu.Unlock()

	for _, one := range slices.Backward(r.tracker.records) {
		if len(list) < q.Limit && q.matches(one) {
			v := q.narrow(one, r.State()).render(r.Node)
			if q.Brief {
				v.Effects = nil
			}
			list = append(list, v)
		}
	}
	return list
}

// List returns the matching incidents of all nodes, newest first, without their effects. It waits at most two seconds.
func (r *Recorder) List(ctx context.Context, params api.ListIncidentsParams) api.IncidentList {
	q := Query{ListIncidentsParams: params, Brief: true}
	q.Limit++

	list := r.search(ctx, q)
	if len(list.Items) > params.Limit {
		list.Items, list.More = list.Items[:params.Limit], true
	}
	return list
}

// Find returns a list with the incident that has an ID, if a node knows it. It waits at most two seconds.
func (r *Recorder) Find(ctx context.Context, id string) api.IncidentList {
	return r.search(ctx, Query{ID: id, ListIncidentsParams: api.ListIncidentsParams{Limit: 1}})
}

// search asks every node, because a node that was lost with its region has missed the incident that matters most.
func (r *Recorder) search(ctx context.Context, q Query) (list api.IncidentList) {
	nodes := append(find.Nodes(r.State(), r.Peers.Self()), policy.Member{ID: r.Peers.Self(), Node: r.Node})
	local := func(context.Context) ([]api.Incident, error) { return r.Local("", q), nil }

	var all []api.Incident
	for _, reply := range rpc.Broadcast(ctx, r.Peers, nodes, rpc.ConfirmTimeout, Call, q, local) {
		all = append(all, reply.Value...)
		if reply.Err != nil {
			list.Missing = append(list.Missing, reply.Node)
		}
	}

	slices.Sort(list.Missing)
	list.Items = merge(all)
	return list
}

// merge keeps one node's record of each incident, and sorts them newest first. It prefers complete records, and chooses
// alike on every node.
func merge(all []api.Incident) []api.Incident {
	slices.SortStableFunc(all, func(a, b api.Incident) int {
		switch {
		case a.Partial && b.Partial:
			return cmp.Or(endOf(b).Compare(endOf(a)), cmp.Compare(a.Node, b.Node))
		case a.Partial:
			return 1
		case b.Partial:
			return -1
		}
		return cmp.Compare(a.Node, b.Node)
	})

	kept := []api.Incident{}
	for i := range all {
		known := false
		for j := 0; j < len(kept) && !known; j++ {
			known = sameIncident(&all[i], &kept[j])
		}
		if !known {
			kept = append(kept, all[i])
		}
	}

	slices.SortStableFunc(kept, func(a, b api.Incident) int { return b.Began.Compare(a.Began) })
	return kept
}

// sameIncident reports whether two nodes' records are of the same incident.
func sameIncident(a, b *api.Incident) bool {
	switch {
	case a.Id == b.Id:
		return true
	case a.Node == b.Node, a.Began.After(endOf(*b)), b.Began.After(endOf(*a)):
		return false
	case a.State == string(assess.StateUp), b.State == string(assess.StateUp):
		return overlap(a.Targets, b.Targets)
	}
	return overlap(a.Services, b.Services)
}

// overlap reports whether two lists have a name in common. b must be sorted.
func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(name string) bool { return has(b, name) })
}

// never is the end of an incident that is open.
var never = time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)

func endOf(v api.Incident) time.Time {
	if v.Ended.IsZero() {
		return never
	}
	return v.Ended
}
