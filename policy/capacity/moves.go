package capacity

import (
	"cmp"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/geo"
)

// Move describes the clients of one country that go from one region to another.
type Move struct {
	Country string   `json:"country"`           // ISO 3166-1; "" if unknown
	From    string   `json:"from"`              // a region, or "" for endpoints without one
	To      string   `json:"to"`                // as From
	Share   float64  `json:"share"`             // of all clients
	Load    *float64 `json:"load,omitempty"`    // nil if unknown
	AddedKm *float64 `json:"addedKm,omitempty"` // mean; nil if the clients or a region have no place
}

// maxMoves limits the moves in a forecast.
const maxMoves = 300

// moveSum accumulates moves.
type moveSum struct {
	volume, load float64
	unknown      bool    // some of the load is
	located, km  float64 // the volume that has a distance, and its sum of added distances
}

// addedKm returns the average distance that the move adds, in kilometres, or nil if no client has a location.
func (s *moveSum) addedKm() *float64 {
	if s.located == 0 {
		return nil
	}
	return new(round(s.km / s.located))
}

// addMoves adds to f who moves between regions, how much farther they travel, and which weights that rests on.
func (m *Model) addMoves(f *Forecast, transfers []transfer, loads siteLoads) {
	type route struct {
		group    *Group
		from, to string
	}
	var routes []route
	sums, sources := map[route]*moveSum{}, map[string]float64{}
	for _, t := range transfers {
		if t.pending {
			continue
		}

		for _, a := range t.unit.audiences {
			g := a.group(t.class)
			if g == nil {
				continue
			}

			volume, l := float64(a.Share*g.Share*t.part), loads[t.from]
			sources[a.Source] += volume
			if t.to == nowhere {
				continue
			}

			f.Moved += volume / m.volume
			r := route{g, m.sites[t.from].region, m.sites[t.to].region}
			s := sums[r]
			if s == nil {
				s = new(moveSum)
				routes, sums[r] = append(routes, r), s
			}
			s.volume, s.load, s.unknown = s.volume+volume, s.load+(l.own+l.extra)*volume/m.sites[t.from].flow, s.unknown || !l.known
		}
	}
	if len(sources) == 0 { // nobody moves, according to these sources
		for _, u := range m.units {
			for _, a := range u.audiences {
				sources[a.Source] += a.Share
			}
		}
	}
	f.Moved, f.Sources = min(1, round(f.Moved)), MainSources(sources)

	var all moveSum
	byCountry := map[Move]*moveSum{}
	for _, r := range routes {
		if r.from == r.to {
			continue
		}

		from, ok := pointOf(m.before.state, r.from)
		to, ok2 := pointOf(m.after.state, r.to)
		sum := sums[r]
		for _, p := range r.group.Places {
			key, part := Move{Country: p.Country, From: r.from, To: r.to}, p.Share/r.group.Share
			s, volume := byCountry[key], sum.volume*part
			if s == nil {
				s = new(moveSum)
				byCountry[key] = s
			}

			s.volume, s.load, s.unknown = s.volume+volume, s.load+sum.load*part, s.unknown || sum.unknown
			if ok && ok2 && p.Located {
				km := volume * (geo.Distance(p.Point, to) - geo.Distance(p.Point, from))
				s.located, s.km, all.located, all.km = s.located+volume, s.km+km, all.located+volume, all.km+km
			}
		}
	}
	f.Moves = []Move{}
	if all.located >= f.Moved*m.volume/100 {
		f.AddedKm = all.addedKm()
	}
	for move, s := range byCountry {
		if move.Share, move.AddedKm = min(1, s.volume/m.volume), s.addedKm(); !s.unknown {
			move.Load = new(round(s.load))
		}
		if move.Share >= f.Moved*negligible/10 {
			f.Moves = append(f.Moves, move)
		}
	}
	slices.SortFunc(f.Moves, func(a, b Move) int {
		return cmp.Or(cmp.Compare(b.Share, a.Share), strings.Compare(a.Country, b.Country), strings.Compare(a.From, b.From), strings.Compare(a.To, b.To))
	})
	f.Moves = f.Moves[:min(len(f.Moves), maxMoves)]
}

// pointOf returns the coordinates of a region, if it has any.
func pointOf(s *policy.State, region string) (p geo.Point, ok bool) {
	if r := s.Region(region); r != nil {
		p.Lat, p.Lon, ok = r.Place.Coordinates()
	}
	return p, ok
}
