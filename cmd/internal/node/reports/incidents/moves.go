package incidents

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/web/api"
)

// A route identifies a group of clients that moved from one pool or region to another.
type route struct {
	from, to string
	anywhere bool // the move did not depend on the clients' countries
}

func routeOf(m api.IncidentMove) route { return route{m.From, m.To, len(m.Countries) == 0} }

// mainMoves returns the incident's moves, each with its services. It leaves out the momentary moves that occur while
// places fail or recover one after another, unless there are no others.
func (a *account) mainMoves() []api.IncidentMove {
	effects := slices.DeleteFunc(slices.Clone(a.effects), func(p *period) bool {
		return p.length() <= skew || p.Moves == ""
	})
	if len(effects) == 0 {
		effects = a.effects
	}

	byMoves := map[moves][][]string{}
	for _, p := range effects {
		byMoves[p.Moves] = append(byMoves[p.Moves], p.Services)
	}

	byRoute := map[route][][]string{}
	for encoded, lists := range byMoves {
		for _, m := range encoded.decode() {
			byRoute[routeOf(m)] = append(byRoute[routeOf(m)], lists...)
		}
	}

	list := firstListed(a.moved(effects...))
	for i, m := range list {
		services := union(byRoute[routeOf(m)])
		list[i].Services = firstListed(services)
		list[i].ServiceCount = len(services)
	}
	return list
}

// moved returns one move for each route in the effects, with the countries of all of them. Moves and countries are
// sorted by their share of the clients, largest first.
func (a *account) moved(effects ...*period) (list []api.IncidentMove) {
	read := map[moves]bool{}
	countries := map[route][][]string{}
	for _, p := range effects {
		if read[p.Moves] {
			continue
		}

		read[p.Moves] = true
		for _, m := range p.Moves.decode() {
			countries[routeOf(m)] = append(countries[routeOf(m)], m.Countries)
		}
	}

	for r, lists := range countries {
		m := api.IncidentMove{From: r.from, To: r.to, Countries: union(lists)}
		slices.SortStableFunc(m.Countries, func(x, y string) int { return cmp.Compare(a.shares()[y], a.shares()[x]) })
		for _, country := range m.Countries {
			m.Share = min(1, m.Share+a.shares()[country])
		}
		list = append(list, m)
	}

	size := func(m api.IncidentMove) float64 {
		if routeOf(m).anywhere {
			return 2 // more than any share, so that a move of all clients comes first
		}
		return m.Share
	}
	slices.SortFunc(list, func(m, n api.IncidentMove) int {
		return cmp.Or(cmp.Compare(size(n), size(m)), cmp.Compare(m.From, n.From), cmp.Compare(m.To, n.To))
	})
	return list
}

// destinations returns where the moves led, by their share.
func destinations(list []api.IncidentMove) []string {
	bySource := map[string]map[snapshot.Site]float64{}
	for _, m := range list {
		if bySource[m.From] == nil {
			bySource[m.From] = map[snapshot.Site]float64{}
		}
		if routeOf(m).anywhere {
			m.Share = 1
		}
		bySource[m.From][snapshot.Site{Region: m.To}] += m.Share // m.To is a finished name
	}

	var to assess.Arrivals
	for _, shares := range bySource {
		to.Add(shares)
	}
	return to.Names()
}

// moveTexts returns a clause for each of the first maxNamed moves, which says who went where, and one for all the rest.
func moveTexts(list []api.IncidentMove) (texts []string) {
	for _, m := range list[:min(len(list), maxNamed)] {
		clients := "clients"
		if len(m.Countries) > 0 {
			clients += " in " + joinCountries(m.Countries)
		}
		texts = append(texts, fmt.Sprintf("%s went from %s to %s", clients, m.From, m.To))
	}

	if len(list) > maxNamed {
		texts = append(texts, "others moved too")
	}
	return texts
}
