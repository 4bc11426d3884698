package change

import (
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

func hostnamePool(n, region string) policy.Pool {
	return pool(n, region, policy.Endpoint{Name: "lb", Hostname: name("x.elb.example.net")})
}

// withService returns a cluster with the zone and one service at owner over the pool.
func withService(t testingT, z *dnszone.Zone, p policy.Pool, owner string) *testCluster {
	cl := newTestCluster(t)
	cl.accept(PutZone{z})
	cl.accept(PutConfig{Config: serviceConfig(p, owner)})
	return cl
}

// serviceConfig returns a configuration with the pool and one service at owner over it.
func serviceConfig(p policy.Pool, owner string) policy.Config {
	p.Monitor, p.Region = "", ""
	return policy.Config{Pools: []policy.Pool{p}, Services: []policy.Service{{Name: name(owner), Steer: policy.Steering{Pool: p.Name}}}}
}

func TestZoneLifeCycle(t *testing.T) {
	cl := newTestCluster(t)
	cl.reject(apierr.Invalid, "zone example.com needs exactly one SOA record", PutZone{dnszone.New(name("example.com"))})
	o := cl.accept(PutZone{zone(t, "example.com", "a.example.com A")})
	z, ok := cl.s.Zones.Get(name("example.com").Key())
	if !ok || z.Rev != o.Revision || z.ID == 0 {
		t.Fatalf("stored zone = %+v, want it at revision %d with an ID", z, o.Revision)
	}

	id := z.ID
	cl.accept(PutZone{zone(t, "example.com", "b.example.com A")})
	z, _ = cl.s.Zones.Get(name("example.com").Key())
	if z.ID != id || z.Owner(name("a.example.com")) != nil || z.Owner(name("b.example.com")) == nil {
		t.Fatal("a zone that is put again is replaced, and keeps its id")
	}

	cl.reject(apierr.NotFound, "no zone example.org", DeleteZone{name("example.org")})
	cl.accept(DeleteZone{name("example.com")})
	cl.accept(PutZone{zone(t, "example.com")})
	z, _ = cl.s.Zones.Get(name("example.com").Key())
	if z.ID == id {
		t.Fatal("another zone has the id of a former one")
	}
}

// Each conflict between records and a service is detected both when the zone is put and when the service is put.
func TestRecordAndServiceConflicts(t *testing.T) {
	v4 := pool("p", "", policy.Endpoint{Name: "a", Address: pool("x", "").Endpoints[0].Address})
	both := pool("p", "")
	host := hostnamePool("p", "")
	for _, c := range []struct {
		what     string
		p        policy.Pool
		owner    string
		records  []string
		fragment string // "" for allowed
	}{
		{"A beside A", v4, "www.example.com", []string{"www.example.com A"}, "www.example.com has A records in zone example.com and is also steered by service www.example.com, which has IPv4 endpoints"},
		{"AAAA beside IPv4 only", v4, "www.example.com", []string{"www.example.com AAAA"}, ""},
		{"AAAA beside both", both, "www.example.com", []string{"www.example.com AAAA"}, "has AAAA records in zone"},
		{"CNAME", v4, "www.example.com", []string{"www.example.com CNAME"}, "www.example.com is a CNAME in zone example.com"},
		{"TXT beside addresses", both, "www.example.com", []string{"www.example.com TXT"}, ""},
		{"TXT beside a hostname", host, "www.example.com", []string{"www.example.com TXT"}, "which cannot coexist with them (RFC 2181 section 10.1)"},
		{"A beside a hostname", host, "www.example.com", []string{"www.example.com A"}, "has A records"},
		{"addresses at the apex", both, "example.com", nil, ""},
		{"a hostname at the apex", host, "example.com", nil, "is a zone apex and cannot be a CNAME"},
		{"a hostname below", host, "www.example.com", nil, ""},
		{"TXT beside TXT", withEndpointRecords(both, "TXT"), "www.example.com", []string{"www.example.com TXT"}, "www.example.com has TXT records in zone example.com and is also steered by service www.example.com, which has TXT endpoints"},
		{"TXT beside MX", withEndpointRecords(both, "MX"), "www.example.com", []string{"www.example.com TXT"}, ""},
		{"CNAME beside records", withEndpointRecords(both, "MX"), "www.example.com", []string{"www.example.com CNAME"}, "is a CNAME in zone"},
		{"records at the apex", withEndpointRecords(both, "HTTPS"), "example.com", nil, ""},
		{"a hostname at an empty non-terminal", host, "www.example.com", []string{"a.www.example.com A"}, ""},
		{"a wildcard and its own records", v4, "*.example.com", []string{"*.example.com A"}, "has A records"},
		{"a wildcard beside another name's records", v4, "*.example.com", []string{"www.example.com A"}, ""},
		{"under a delegation", host, "www.sub.example.com", []string{"sub.example.com NS"}, ""},
		{"at a delegation", host, "sub.example.com", []string{"sub.example.com NS"}, ""},
	} {
		t.Run(c.what, func(t *testing.T) {
			z := zone(t, "example.com", c.records...)
			cl := newTestCluster(t)
			cl.accept(PutZone{z})

			if c.fragment == "" {
				cl.accept(PutConfig{Config: serviceConfig(c.p, c.owner)})
			} else {
				cl.reject(apierr.Invalid, c.fragment, PutConfig{Config: serviceConfig(c.p, c.owner)})
			}

			if c.owner == "example.com" && c.fragment != "" {
				return // the conflict at the apex does not depend on the records
			}

			cl = withService(t, zone(t, "example.com"), c.p, c.owner)
			if c.fragment == "" {
				cl.accept(PutZone{z})
			} else {
				cl.reject(apierr.Conflict, c.fragment, PutZone{z})
			}
		})
	}
}

// withEndpointRecords returns the pool with a record of the given type on each endpoint.
func withEndpointRecords(p policy.Pool, typ string) policy.Pool {
	p.Endpoints = slices.Clone(p.Endpoints)
	for i := range p.Endpoints {
		p.Endpoints[i].Records = map[string][]string{typ: {"some"}} // the content is not read
	}
	return p
}

// flattenPool returns a pool whose one endpoint flattens the hostname target.
func flattenPool(target string) policy.Pool {
	return pool("p", "", policy.Endpoint{Name: "lb", Hostname: name(target), Resolve: "flatten"})
}

// A flattened hostname must have addresses when it is configured, and no zone change can remove them.
func TestFlattenedAddressesCannotBeRemoved(t *testing.T) {
	cl := newTestCluster(t)
	cl.accept(PutZone{zone(t, "example.com", "lb.example.com A", "note.example.com TXT", "www.example.com TXT")})
	for target, fragment := range map[string]string{
		"lb.example.org":   "/pools/0/endpoints/0/hostname: endpoint/p/lb flattens lb.example.org (answers with its addresses), but lb.example.org is not in any hosted zone; give the endpoint addresses instead of a hostname, or remove resolve: flatten to answer with a CNAME",
		"none.example.com": "the zone example.com has no none.example.com",
		"note.example.com": "note.example.com has neither A nor AAAA records",
		"example.com":      "endpoint/p/lb cannot copy the addresses of example.com, because service example.com steers that name, so its addresses vary; add your DNS name to that service",
	} {
		cl.reject(apierr.Invalid, fragment, PutConfig{Config: serviceConfig(flattenPool(target), "example.com")})
	}

	cl.accept(PutConfig{Config: serviceConfig(flattenPool("lb.example.com"), "example.com")}) // the apex
	cl.reject(apierr.Conflict, "endpoint/p/lb flattens lb.example.com (answers with its addresses), but after this change the zone example.com has no lb.example.com", PutZone{zone(t, "example.com")})
	cl.reject(apierr.Conflict, "lb.example.com is delegated to other servers", PutZone{zone(t, "example.com", "lb.example.com NS", "lb.example.com A")})
	cl.reject(apierr.Conflict, "in the zone lb.example.com", PutZone{zone(t, "lb.example.com")})
	cl.reject(apierr.Conflict, "lb.example.com is not in any hosted zone", DeleteZone{name("example.com")})
	cl.reject(apierr.Conflict, "example.com has A records", PutZone{zone(t, "example.com", "lb.example.com A", "example.com A")})
	cl.accept(PutZone{zone(t, "example.com", "lb.example.com AAAA")})
	cl.accept(PutConfig{Config: serviceConfig(pool("p", ""), "example.com")})
	cl.accept(PutZone{zone(t, "example.com")})
}

func TestServiceOutsideEveryZone(t *testing.T) {
	cl := newTestCluster(t)
	cl.accept(PutZone{zone(t, "example.com")})
	cl.reject(apierr.Invalid, "/services/0: www.example.org is not in any hosted zone; import its zone first (meridian zone import FILE), or create a new one (meridian zone create ZONE)", PutConfig{Config: serviceConfig(pool("p", ""), "www.example.org")})
	cl.reject(apierr.Invalid, "com is not in any hosted zone", PutConfig{Config: serviceConfig(pool("p", ""), "com")})
	cl.accept(PutConfig{Config: serviceConfig(pool("p", ""), "www.example.com")})
	cl.reject(apierr.Conflict, "service www.example.com steers www.example.com in zone example.com; delete the service first", DeleteZone{name("example.com")})
}

// Creating or deleting a nested zone moves steered names between zones, where they may conflict.
func TestNestedZones(t *testing.T) {
	// A sub-zone whose records conflict.
	cl := withService(t, zone(t, "example.com"), pool("p", ""), "www.sub.example.com")
	cl.reject(apierr.Conflict, "has A records in zone sub.example.com", PutZone{zone(t, "sub.example.com", "www.sub.example.com A")})
	cl.accept(PutZone{zone(t, "sub.example.com")})
	// The parent's records at the name do not matter while the sub-zone exists, but block its deletion.
	cl.accept(PutZone{zone(t, "example.com", "www.sub.example.com A")})
	cl.reject(apierr.Conflict, "has A records in zone example.com", DeleteZone{name("sub.example.com")})
	cl.accept(PutZone{zone(t, "example.com")})
	cl.accept(DeleteZone{name("sub.example.com")})
	cl.reject(apierr.Conflict, "delete the service first", DeleteZone{name("example.com")})

	// A sub-zone that makes a steered name with a hostname an apex.
	cl = withService(t, zone(t, "example.com"), hostnamePool("p", ""), "www.example.com")
	cl.reject(apierr.Conflict, "is a zone apex and cannot be a", PutZone{zone(t, "www.example.com")})

	// A zone in between does not take names from a deeper one.
	cl = withService(t, zone(t, "a.b.example.com"), pool("p", ""), "www.a.b.example.com")
	cl.accept(PutZone{zone(t, "b.example.com", "www.a.b.example.com A")})
	if z := cl.s.ZoneFor(name("www.a.b.example.com")); z.Name != name("a.b.example.com") {
		t.Fatalf("the name is in %s", z.Name)
	}
}
