package capacity

import (
	"cmp"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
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

// A regionMove describes the clients of one group that go from one region to another, or move within one.
type regionMove struct {
	group    *Group
	from, to string
}

// addMoves adds to f who moves between regions, how much farther they travel, and which weights that rests on.
func (m *Model) addMoves(f *Forecast, transfers []transfer, loads siteLoads) {
	moves, sums, moved := m.sumByRegion(transfers, loads)
	f.Moved = min(1, round(moved))
	f.Sources = MainSources(m.sourceVolumes(transfers))

	byCountry, all := m.sumByCountry(moves, sums)
	if all.located >= f.Moved*m.volume/100 {
		f.AddedKm = all.addedKm()
	}

	f.Moves = []Move{}
	for move, s := range byCountry {
		move.Share = min(1, s.volume/m.volume)
		move.AddedKm = s.addedKm()
		if !s.unknown {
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

// sumByRegion adds up the transfers by group and pair of regions. moves lists the keys of sums in a stable order, and
// moved is the share of all clients that they make up.
func (m *Model) sumByRegion(transfers []transfer, loads siteLoads) (moves []regionMove, sums map[regionMove]*moveSum, moved float64) {
	sums = map[regionMove]*moveSum{}
	for _, t := range transfers {
		if t.pending || t.relayed || t.to == nowhere {
			continue
		}

		for _, a := range t.unit.audiences {
			g := a.group(t.class)
			if g == nil {
				continue
			}

			move := regionMove{g, m.sites[t.from].region, m.sites[t.to].region}
			s := sums[move]
			if s == nil {
				s = new(moveSum)
				sums[move] = s
				moves = append(moves, move)
			}

			volume := float64(a.Share * g.Share * t.part)
			moved += volume / m.volume

			l := loads[t.from]
			s.volume += volume
			s.load += (l.own + l.extra) * volume / m.sites[t.from].flow
			s.unknown = s.unknown || !l.known
		}
	}

	return moves, sums, moved
}

// sourceVolumes returns the volume of the clients that leave a site, by the source of their weights. If none leave, it
// counts all clients.
func (m *Model) sourceVolumes(transfers []transfer) map[string]float64 {
	sources := map[string]float64{}
	for _, t := range transfers {
		if t.pending {
			continue
		}

		for _, a := range t.unit.audiences {
			if g := a.group(t.class); g != nil {
				sources[a.Source] += float64(a.Share * g.Share * t.part)
			}
		}
	}

	if len(sources) == 0 { // nobody moves, according to these sources
		return m.allSourceVolumes()
	}
	return sources
}

// allSourceVolumes returns the volume of all clients, by the source of their weights.
func (m *Model) allSourceVolumes() map[string]float64 {
	sources := map[string]float64{}
	for _, u := range m.units {
		for _, a := range u.audiences {
			sources[a.Source] += a.Share
		}
	}
	return sources
}

// withSourcesOfAll adds to the sources of the clients that move those of all clients, of whom they are a share. The two
// differ if no client of a lost target was measured.
func (m *Model) withSourcesOfAll(moving []string) []string {
	all := MainSources(m.allSourceVolumes())
	return slices.DeleteFunc(slices.Clone(Sources), func(source string) bool {
		return !slices.Contains(moving, source) && !slices.Contains(all, source)
	})
}

// sumByCountry divides the moves between different regions among the countries of their clients. all holds the
// distances of all of them.
func (m *Model) sumByCountry(moves []regionMove, sums map[regionMove]*moveSum) (byCountry map[Move]*moveSum, all moveSum) {
	byCountry = map[Move]*moveSum{}
	for _, move := range moves {
		if move.from == move.to {
			continue
		}

		from, fromLocated := pointOf(m.before.state, move.from)
		to, toLocated := pointOf(m.after.state, move.to)
		sum := sums[move]
		for _, p := range move.group.Places {
			key := Move{Country: p.Country, From: move.from, To: move.to}
			s := byCountry[key]
			if s == nil {
				s = new(moveSum)
				byCountry[key] = s
			}

			part := p.Share / move.group.Share
			volume := sum.volume * part
			s.volume += volume
			s.load += sum.load * part
			s.unknown = s.unknown || sum.unknown

			if fromLocated && toLocated && p.Located {
				km := volume * (geo.Distance(p.Point, to) - geo.Distance(p.Point, from))
				s.located += volume
				s.km += km
				all.located += volume
				all.km += km
			}
		}
	}

	return byCountry, all
}

// pointOf returns the coordinates of a region, if it has any.
func pointOf(s *policy.State, region string) (p geo.Point, ok bool) {
	if r := s.Region(region); r != nil {
		p.Lat, p.Lon, ok = r.Place.Coordinates()
	}
	return p, ok
}
