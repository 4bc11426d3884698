package assess

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
)

// minArrival is the share of a group of moved clients below which their new region is not worth naming.
const minArrival = 0.01

// Arrivals adds up where clients went. It decides which destinations every text names, and in what order. The zero
// value is empty.
type Arrivals struct {
	shares  map[snapshot.Site]float64
	notable map[snapshot.Site]bool // more than almost none of some group went to its region
}

// Add counts a group of clients, such as those of one service that left one site, by where they went.
func (a *Arrivals) Add(shares map[snapshot.Site]float64) {
	if a.shares == nil {
		a.shares = map[snapshot.Site]float64{}
		a.notable = map[snapshot.Site]bool{}
	}

	total := 0.0
	byRegion := map[string]float64{}
	for site, share := range shares {
		total += share
		byRegion[site.Region] += share
	}

	for site, share := range shares {
		a.shares[site] += share
		a.notable[site] = a.notable[site] || byRegion[site.Region] >= minArrival*total
	}
}

// Names returns the destinations, those with most clients first, and leaves out those with almost none. It names a site
// by its region, or as "pool NAME" if it has none or is in one of the regions that the clients left.
func (a *Arrivals) Names(left ...string) []string {
	total := 0.0
	shares, notable := map[string]float64{}, map[string]bool{}
	for site, share := range a.shares {
		name := site.Region
		if name == "" || slices.Contains(left, name) {
			name = "pool " + site.Pool
		}

		total += share
		shares[name] += share
		if a.notable[site] {
			notable[name] = true
		}
	}

	// Sums depend on their order in the last digits, which must not reorder equal shares.
	rounded := func(name string) float64 { return math.Round(shares[name] / cmp.Or(total, 1) * (1 << 20)) }
	return slices.SortedFunc(maps.Keys(notable), func(x, y string) int {
		return cmp.Or(cmp.Compare(rounded(y), rounded(x)), cmp.Compare(x, y))
	})
}

// AddMoves adds to to the clients of a service that have left a pool or region because it fails, and reports whether
// there are any. It leaves out sites that are down too.
func (a *Assessment) AddMoves(to *Arrivals, target, service string) (moved bool) {
	at, ok := a.snap.ServiceIndex(service)
	if !ok {
		return false
	}

	svc := a.snap.Services.At(at)
	alive := map[snapshot.Site]bool{}
	for _, pool := range svc.Pools() {
		for i := range pool.Members {
			if m := &pool.Members[i]; m.Status != policy.Down {
				alive[snapshot.Site{Pool: pool.Name, Region: m.Region}] = true
			}
		}
	}

	for _, d := range a.diversionsFrom(target, svc) {
		shares := d.Shares()
		maps.DeleteFunc(shares, func(site snapshot.Site, _ float64) bool { return !alive[site] })
		to.Add(shares)
		moved = moved || len(shares) > 0
	}
	return moved
}

// MovedTo returns the sites that have the clients of a service because a pool or region fails, in no particular order.
// It leaves out sites that are down too.
func (a *Assessment) MovedTo(p Place, service string) (sites []snapshot.Site) {
	var to Arrivals
	a.AddMoves(&to, p.Target, service)
	for site := range to.shares {
		sites = append(sites, site)
	}
	return sites
}
