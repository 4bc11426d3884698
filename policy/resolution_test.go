package policy

import (
	"net/netip"
	"strings"
	"testing"
	"time"
)

// From FeatureRoles on, external host names flatten to the addresses that the vantages resolved.
func TestFlattenExternalNames(t *testing.T) {
	s := NewState()
	z := zoneOf(t, "example.com", "@ x NS ns", "out xx CNAME db.example.net.", "cut x NS ns", "none x TXT -")
	s.Zones.Set(z.Name.Key(), z)
	record := func(n string, addresses ...string) {
		r := Resolution{Name: MustName(n), TTL: 250}
		for _, a := range addresses {
			r.Addresses = append(r.Addresses, netip.MustParseAddr(a))
		}
		if len(addresses) == 0 {
			r.Failing, r.Error = int64(time.Hour), "NXDOMAIN"
		}
		s.Resolutions.Set(r.Name.Key(), r)
	}
	record("db.example.net", "192.0.2.1", "192.0.2.2", "2001:db8::1")
	record("a.cut.example.com", "192.0.2.3")
	record("gone.example.net")
	for _, c := range []struct {
		level            int
		host, want, wait string // wait is the name that the vantages must resolve
	}{
		{FeatureRestore, "db.example.net", "db.example.net is not in any hosted zone", "db.example.net"},
		{FeatureRoles, "db.example.net", "A 250 2, AAAA 250 1", "db.example.net"},
		{FeatureRoles, "out.example.com", "A 200 2, AAAA 200 1", "db.example.net"},
		{FeatureRoles, "a.cut.example.com", "A 250 1", "a.cut.example.com"},
		{FeatureRoles, "b.cut.example.com", "b.cut.example.com is delegated to other servers at cut.example.com, and the vantages have not resolved it yet", "b.cut.example.com"},
		{FeatureRoles, "gone.example.net", "gone.example.net is not in any hosted zone, and gone.example.net has failed to resolve since 1970-01-01T01:00:00Z: NXDOMAIN", "gone.example.net"},
		{FeatureRoles, "none.example.com", "none.example.com has neither A nor AAAA records in the zone example.com", ""},
	} {
		s.Feature = c.level
		sets, err := s.Flatten(MustName(c.host))
		var got []string
		for k, set := range sets {
			if len(set.Data) > 0 {
				got = append(got, []string{"A ", "AAAA "}[k]+jsonOf(set.TTL)+" "+jsonOf(len(set.Data)))
			}
		}
		if err != nil {
			got = append(got, err.Error())
		}
		if text := strings.Join(got, ", "); text != c.want {
			t.Errorf("%s at level %d: %s, want %s", c.host, c.level, text, c.want)
		}
		if n := s.Outside(MustName(c.host)); n != "" && n.String() != c.wait || n == "" && c.wait != "" {
			t.Errorf("%s: the vantages resolve %q, want %q", c.host, n, c.wait)
		}
	}
}
