package migrate

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// flatten is the value of Endpoint.Resolve that serves a hostname's addresses.
const flatten = "flatten"

// flattenedTree returns a tree that serves the addresses of target at owner, as an ALIAS record does.
func (b *builder) flattenedTree(owner, target dnszone.Name) policy.Steering {
	return poolLeaf(b.addPool(policy.Pool{Name: owner.String(), Endpoints: []policy.Endpoint{{Name: "alias", Hostname: target, Resolve: flatten}}}))
}

// flattenIfNeeded sets resolve: flatten on a service's hostnames if the service cannot answer with a CNAME (RFC 2181
// section 10.1).
func (b *builder) flattenIfNeeded(s pendingService) {
	for _, n := range s.spec.Owners() {
		where := b.cnameConflict(n)
		for pool := range poolsOf(&s.spec) {
			if slices.ContainsFunc(b.findPool(pool).Endpoints, func(e policy.Endpoint) bool { return len(e.Records) > 0 }) {
				where = besideRecords
			}
		}

		for pool := range poolsOf(&s.spec) {
			endpoints := b.findPool(pool).Endpoints
			for i := range endpoints {
				if e := &endpoints[i]; where != "" && e.IsCNAME() {
					e.Resolve = flatten
					b.note(s.at, "%s: a CNAME is not allowed %s, so Meridian will look up %s itself and answer with its IPv4 and IPv6 addresses instead", n, where, e.Hostname)
				}
			}
		}
	}
}

// steeredTarget returns a hostname that the pools flatten and that a service steers, or "".
func (b *builder) steeredTarget(pools []policy.Pool) dnszone.Name {
	for _, p := range pools {
		for _, e := range p.Endpoints {
			if e.Flattens() && slices.ContainsFunc(b.services, func(s pendingService) bool {
				return s.spec.Name == e.Hostname || slices.Contains(s.spec.Names, e.Hostname)
			}) {
				return e.Hostname
			}
		}
	}
	return ""
}

// besideRecords is the phrase that notes use for a name that also has other records.
const besideRecords = "alongside other records with the same name"

// cnameConflict returns the reason why a CNAME is not allowed at n, or "" if it is.
func (b *builder) cnameConflict(n dnszone.Name) string {
	for _, z := range b.zones {
		if n == z.Name {
			return "at the apex of a zone"
		}
		if o := z.Owner(n); o != nil && len(o.RRsets) > 0 {
			return besideRecords
		}
	}
	return ""
}

// dropUnsteered deletes and notes the AAAA records at the names of a service with only IPv4, which apply would refuse.
func (b *builder) dropUnsteered(s pendingService, pools []policy.Pool) {
	if !answers(pools, policy.IPv4) || answers(pools, policy.IPv6) {
		return
	}

	for _, n := range s.spec.Owners() {
		for _, z := range b.zones {
			o := z.Owner(n)
			if o == nil || o.Find(dnszone.TypeAAAA) == nil {
				continue
			}

			var addresses []string
			for _, data := range o.Find(dnszone.TypeAAAA).Data {
				a, _ := netip.AddrFromSlice(data)
				addresses = append(addresses, a.String())
			}

			_ = z.Set(n, dnszone.RRset{Type: dnszone.TypeAAAA}) // the zone has the name
			b.noteSkipped(s.at, "%s: its static AAAA records (%s) are left out, because their clients would never fail over; "+
				"to keep IPv6, add each address to its server in the service", n, strings.Join(addresses, ", "))
		}
	}
}

// answers reports whether any endpoint of some pools can have an answer of kind k.
func answers(pools []policy.Pool, k policy.AnswerKind) bool {
	has := func(e policy.Endpoint) bool { return e.CanAnswer(k) }
	return slices.ContainsFunc(pools, func(p policy.Pool) bool { return slices.ContainsFunc(p.Endpoints, has) })
}

// noteStaticRecords reports the zones' records that apply refuses beside a service with the given pools.
func (b *builder) noteStaticRecords(s pendingService, pools []policy.Pool) {
	types := []uint16{dnszone.TypeCNAME}
	for k := range policy.AnswerKinds {
		if answers(pools, k) {
			types = append(types, k.Type())
		}
	}

	for _, n := range s.spec.Owners() {
		for _, z := range b.zones {
			for _, typ := range types {
				if o := z.Owner(n); o != nil && o.Find(typ) != nil {
					b.noteSkipped(s.at, "%s has both a Meridian service (dynamic answers) and static %s records, which meridian apply refuses; remove those records from the zone file and add their values to the service as endpoints", n, zonefile.TypeString(typ))
				}
			}
		}
	}
}
