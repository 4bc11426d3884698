package snapshot

import (
	"maps"
	"net/netip"
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
)

// sampleAddresses iterates over a sample of the IPv4 address space: one address from each /18 that has a place, with the
// index of that place.
func (s *Snapshot) sampleAddresses(yield func(addr netip.Addr, place int) bool) {
	for i := range uint32(1 << 18) {
		a := i<<14 | uint32(mix(uint64(i)))>>18 // a fixed pseudo-random address in the /18
		addr := netip.AddrFrom4([4]byte{byte(a >> 24), byte(a >> 16), byte(a >> 8), byte(a)})
		if at, _ := s.geo.Lookup(addr); at != 0 && !yield(addr, int(at)) {
			return
		}
	}
}

// A population estimates where the world's internet users are. It spreads each country's users over its IPv4
// addresses, by [geo.Table.Density]. It is computed on first use, once for each geolocation table.
type population struct {
	once       sync.Once
	perAddress map[string]float64 // by country: share of all users behind one address of density 1
	places     []sample           // one sample for each place
}

// sample is an address that stands for a share of some clients.
type sample struct {
	addr  netip.Addr
	bits  int
	place uint32
	share float64
}

// population returns the estimate for the snapshot's geolocation table.
func (s *Snapshot) population() *population {
	c := s.census.load(s.geo)
	p := &c.population
	p.once.Do(func() {
		p.perAddress = usersPerAddress(c.countries)

		index := map[int]int{}
		for addr, place := range s.sampleAddresses {
			i, ok := index[place]
			if !ok {
				i, index[place] = len(p.places), len(p.places)
				p.places = append(p.places, sample{addr: addr, bits: 32, place: uint32(place)})
			}
			p.places[i].share += p.perAddress[s.geo.Places()[place].Country] * s.geo.Density(uint32(place))
		}

		if len(p.places) == 0 { // without data, one address stands for all clients
			p.places = []sample{{addr: netip.IPv4Unspecified(), bits: 32, share: 1}}
		}
	})
	return p
}

// usersPerAddress returns, by country, the share of all users behind one address. countries has one block for each.
func usersPerAddress(countries []countryBlock) map[string]float64 {
	users, addresses := 0.0, 0.0
	for _, b := range countries {
		if n, ok := capacity.InternetUsers(b.country); ok {
			users, addresses = users+n, addresses+b.addresses
		}
	}

	total := 0.0
	perAddress := map[string]float64{}
	for _, b := range countries {
		n, ok := capacity.InternetUsers(b.country)
		if !ok { // as many for each address as elsewhere
			n = b.addresses * max(users, 1) / max(addresses, 1)
		}
		perAddress[b.country], total = n/b.addresses, total+n
	}

	for country := range perAddress {
		perAddress[country] /= total
	}
	return perAddress
}

// classUsers estimates each class's share of the users. No estimate covers a private network, so each class with one
// gains an average share.
func (g *classifier) classUsers() []float64 {
	if known := g.users.Load(); known != nil {
		return *known
	}

	addresses := map[string]float64{}
	for _, b := range g.countryBlocks {
		addresses[b.country] += b.addresses
	}

	var countries []countryBlock
	for _, country := range slices.Sorted(maps.Keys(addresses)) {
		countries = append(countries, countryBlock{country: country, addresses: addresses[country]})
	}

	users := make([]float64, len(g.orders))
	average := 1 / float64(len(users))
	for _, p := range g.private.Without(&geo.PrivateNetworks{}) {
		class, _ := g.lookup(p.Addr(), p.Bits())
		users[class] = average
	}

	perAddress := usersPerAddress(countries)
	for _, b := range g.countryBlocks {
		users[b.class] += b.addresses * perAddress[b.country]
	}

	for class := range users {
		if len(countries) == 0 {
			users[class] = average
		}
		users[class] = max(users[class], fallbackShare*average)
	}

	g.users.Store(&users)
	return users
}

// populationSamples iterates over addresses weighted by population. The shares do not sum to 1. If byPlace is set, it
// yields only one address for each place, which is much faster.
func (s *Snapshot) populationSamples(byPlace bool, yield func(sample)) {
	p := s.population()
	if byPlace || p.places[0].place == 0 {
		for _, v := range p.places {
			yield(v)
		}
		return
	}

	places := s.geo.Places()
	for addr, place := range s.sampleAddresses {
		yield(sample{addr, 32, uint32(place), p.perAddress[places[place].Country] * s.geo.Density(uint32(place))})
	}
}
