package snapshot

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"github.com/meridian-gtm/meridian/policy/answers/geo"
)

// countryBlock counts the IPv4 addresses of one country in one client class. Only addresses with a place count,
// each by the density of that place.
type countryBlock struct {
	country   string
	class     uint16
	addresses float64
}

// countryBlocksOf sums parts into blocks, sorted by class and then country.
func countryBlocksOf(t *geo.Table, parts []geo.Part) (list []countryBlock) {
	type key struct {
		country string
		class   uint16
	}

	sum := map[key]float64{}
	for _, p := range parts {
		if p.Place != 0 && p.Addresses > 0 {
			sum[key{t.Places()[p.Place].Country, p.Class}] += p.Addresses * t.Density(p.Place)
		}
	}

	for k, n := range sum {
		list = append(list, countryBlock{k.country, k.class, n})
	}

	slices.SortFunc(list, func(a, b countryBlock) int {
		return cmp.Or(cmp.Compare(a.class, b.class), strings.Compare(a.country, b.country))
	})
	return list
}

// A census counts each country's addresses in a geolocation table. It is computed on first use.
type census struct {
	once      sync.Once
	parts     []geo.Part     // by place
	countries []countryBlock // all with class 0

	population population
	localities sync.Map // caches geo.Table.Locality, from geo.Point to geo.Place
}

// load computes the census for t on the first call, and returns c.
func (c *census) load(t *geo.Table) *census {
	c.once.Do(func() {
		_, c.parts = t.Divide(nil, nil, func(uint32, uint32, int) uint16 { return 0 })
		c.countries = countryBlocksOf(t, c.parts)
		if len(c.countries) == 0 {
			c.countries = []countryBlock{{addresses: 1}} // without data, all clients form one block
		}
	})
	return c
}

// countryBlocksIn returns the blocks of a classifier, and the census that they add up to.
func (s *Snapshot) countryBlocksIn(g *classifier) ([]countryBlock, *census) {
	c := s.census.load(s.geo)
	if g.classes == nil || len(g.countryBlocks) == 0 {
		return c.countries, c
	}
	return g.countryBlocks, c
}
