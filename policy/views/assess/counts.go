package assess

import (
	"cmp"
	"slices"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/views/querystats"
)

// Counts counts the endpoints by effective status, and lists the services that have unavailable endpoints, worst first.
func (a *Assessment) Counts() (querystats.EndpointCount, querystats.ServiceCount) {
	list := querystats.ServiceCount{All: a.snap.Services.Len(), Items: a.shortServices()}
	var down, drained []querystats.FailingService
	for _, o := range a.Outages() {
		switch id := o.Detail.Service; {
		case o.Code == OnDrained:
			drained = append(drained, querystats.FailingService{Service: id, Serves: o.Code.Kind().serves})
		case o.Severity != policy.SeverityCritical, o.State() == StateDegraded:
		case o.Tier == steer.DrainedDown:
			down = append(down, querystats.FailingService{Service: id, Serves: querystats.ServesDrainedDown})
		default:
			down = append(down, querystats.FailingService{Service: id, Serves: o.Code.Kind().serves})
		}
	}

	slices.SortFunc(list.Items, func(x, y querystats.DegradedService) int {
		return cmp.Or(cmp.Compare(x.Up*y.Endpoints, y.Up*x.Endpoints), cmp.Compare(x.Service, y.Service))
	})
	list.Short = len(list.Items)
	list.Items = list.Items[:min(list.Short, querystats.MaxDegradedServices)]

	list.Down, list.Drained = len(down), len(drained)
	list.Failing = slices.Concat(down, drained)[:min(len(down)+len(drained), querystats.MaxDegradedServices)]
	return a.countEndpoints(), list
}

// shortServices returns the services that have unavailable endpoints. Open pages ask after each batch of verdicts, so it
// does not look at the answers.
func (a *Assessment) shortServices() []querystats.DegradedService {
	list := []querystats.DegradedService{}
	known := make(map[*atomic.Value]Usage, a.snap.Services.Len())
	for _, svc := range a.snap.Services.All() {
		u, ok := known[svc.Common]
		if !ok {
			for _, p := range svc.Pools() {
				for i := range p.Members {
					a.count(&u, &p.Members[i], a.Endpoint(p, i))
				}
			}
			known[svc.Common] = u
		}

		if u.Available < u.Endpoints {
			list = append(list, querystats.DegradedService{Service: svc.ID, Up: u.Available, Endpoints: u.Endpoints})
		}
	}
	return list
}

func (a *Assessment) countEndpoints() querystats.EndpointCount {
	var t Tally
	for _, p := range a.snap.Pools() {
		for i := range p.Members {
			t.AddMember(a, p, i)
		}
	}
	return t.count
}

// CountsOf counts the endpoints of one service: all, the available ones, and those in each state.
func (a *Assessment) CountsOf(service string) (all, available int, byState querystats.EndpointCount) {
	at, ok := a.snap.ServiceIndex(service)
	if !ok {
		return 0, 0, byState
	}

	var u Usage
	var t Tally
	for _, p := range a.snap.Services.At(at).Pools() {
		for i := range p.Members {
			a.count(&u, &p.Members[i], a.Endpoint(p, i))
			t.AddMember(a, p, i)
		}
	}
	return u.Endpoints, u.Available, t.count
}
