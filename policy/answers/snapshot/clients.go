package snapshot

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// minCountryShare is the share of a country's addresses below which Countries leaves it out.
const minCountryShare = 0.02

// Clients is a set of client classes. Equal values are the same clients, even for different services.
type Clients struct {
	classifier *classifier // nil if the clients are all inside sources
	classes    string      // a bitmap
}

// Clients returns the clients that went to d.To[i].
func (d *Diversion) Clients(i int) Clients {
	if len(d.classes[i]) == 0 {
		return Clients{}
	}
	return Clients{d.classifier, string(d.classes[i])}
}

// Shares returns, for each of d.To, the share of the service's clients that went there. Clients are weighted by
// population, so every node finds the same.
func (d *Diversion) Shares() map[Site]float64 {
	shares := make(map[Site]float64, len(d.To))
	for i, to := range d.To {
		shares[to] = d.shares[i]
	}
	return shares
}

// addDestination records that a share of the clients of one side of a service, all of one class, went to a site.
func (d *Diversion) addDestination(to Site, side *Service, class int, share float64) {
	i := slices.Index(d.To, to)
	if i < 0 {
		i = len(d.To)
		d.To, d.classes = append(d.To, to), append(d.classes, nil)
		d.shares = append(d.shares, 0)
	}

	d.shares[i] += share
	if side.isInside {
		return
	}

	if d.classes[i] == nil {
		d.classifier = side.classifier
		d.classes[i] = make([]byte, len(side.classifier.orders)/8+1)
	}
	d.classes[i][class/8] |= 1 << (class % 8)
}

func (c Clients) has(class uint16) bool { return c.classes[class/8]&(1<<(class%8)) != 0 }

// Countries returns the countries of the clients, those with most clients first. It returns nil if the clients are
// everywhere, or are not told apart by their location.
func (s *Snapshot) Countries(c Clients) []string {
	if c.classifier == nil || c.classifier.classes == nil {
		return nil
	}

	blocks, _ := s.countryBlocksIn(c.classifier)
	all, part := map[string]float64{}, map[string]float64{}
	for _, b := range blocks {
		all[b.country] += b.addresses
		if c.has(b.class) || c.has(c.classifier.firstAlike[b.class]) {
			part[b.country] += b.addresses
		}
	}

	delete(all, "")
	maps.DeleteFunc(part, func(country string, n float64) bool { return country == "" || n < minCountryShare*all[country] })
	if len(part) == len(all) {
		return nil
	}
	return slices.SortedFunc(maps.Keys(part), func(a, b string) int {
		return cmp.Or(cmp.Compare(part[b], part[a]), cmp.Compare(a, b))
	})
}

// CountryShares returns each country's share of the addresses that have a country.
func (s *Snapshot) CountryShares() map[string]float64 {
	shares, total := map[string]float64{}, 0.0
	for _, b := range s.census.load(s.geo).countries {
		if b.country != "" && b.addresses > 0 {
			shares[b.country] += b.addresses
			total += b.addresses
		}
	}

	for country := range shares {
		shares[country] /= total
	}
	return shares
}

// Client is a sample client address and the kind of answer that it asks for.
type Client struct {
	Address netip.Addr
	Kind    policy.AnswerKind
}

// ClientOf returns a sample client that a service can answer with the given endpoint.
func (s *Snapshot) ClientOf(service, endpoint string) (c Client, ok bool) {
	svc := s.serviceByID(service)
	if svc == nil {
		return Client{}, false
	}

	for k := range policy.AnswerKinds {
		if !svc.tree.Serves[k] {
			continue
		}

		getsEndpoint := svc.classesWith(endpoint, k)
		if !slices.Contains(getsEndpoint, true) {
			continue
		}

		for addr := range s.sampleAddresses {
			if class, _ := svc.classifier.lookup(addr, 32); getsEndpoint[class] {
				return Client{Address: addr, Kind: k}, true
			}
		}
	}
	return Client{}, false
}

// classesWith reports, for each class of clients, whether an endpoint is in some of its answers of one kind.
func (svc *Service) classesWith(endpoint string, k policy.AnswerKind) []bool {
	has := make([]bool, len(svc.outcomes[k]))
	for class := range has {
		for _, set := range svc.outcomes[k][class].sets {
			if slices.Contains(svc.Sets[set].Endpoints, endpoint) {
				has[class] = true
			}
		}
	}
	return has
}
