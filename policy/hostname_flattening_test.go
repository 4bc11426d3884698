package policy

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/jsonform"
)

// zoneOf builds a zone from records of the form "NAME TTL TYPE DATA", with names relative to the apex.
func zoneOf(t *testing.T, apex string, records ...string) *dnszone.Zone {
	t.Helper()
	z := dnszone.New(dnszone.MustName(apex))
	at := func(n string) dnszone.Name {
		if n == "@" {
			return z.Name
		}
		if n, ok := strings.CutSuffix(n, "."); ok {
			return dnszone.MustName(n)
		}
		return dnszone.MustName(n + "." + apex)
	}

	for _, r := range records {
		f := strings.Fields(r)
		set := dnszone.RRset{TTL: uint32(len(f[1])) * 100} // "x" is 100, "xx" 200
		switch f[2] {
		case "A":
			set.Type, set.Data = dnszone.TypeA, [][]byte{{192, 0, 2, byte(len(f[3]))}}
		case "AAAA":
			set.Type, set.Data = dnszone.TypeAAAA, [][]byte{make([]byte, 16)}
		case "TXT":
			set.Type, set.Data = dnszone.TypeTXT, [][]byte{{0}}
		case "NS", "CNAME", "DNAME":
			set.Type = map[string]uint16{"NS": dnszone.TypeNS, "CNAME": dnszone.TypeCNAME, "DNAME": dnszone.TypeDNAME}[f[2]]
			set.Data = [][]byte{[]byte(strings.ToUpper(string(at(f[3]))))}
		}

		if err := z.Set(at(f[0]), set); err != nil {
			t.Fatal(err)
		}
	}

	return z
}

func TestLookup(t *testing.T) {
	z := zoneOf(t, "example.com", "@ x NS ns", "a.b x A 1", "*.w x TXT -", "x.y.w x A 1", "cut x NS ns", "glue.cut x A 1", "d x DNAME e", "below.d x A 1")
	for n, want := range map[string]string{
		"example.com":          "example.com",
		"b.example.com":        "b.example.com",
		"a.b.example.com":      "a.b.example.com",
		"c.b.example.com":      "-",
		"c.example.com":        "-",
		"1.w.example.com":      "*.w.example.com",
		"2.1.w.example.com":    "*.w.example.com",
		"*.w.example.com":      "*.w.example.com",
		"q.y.w.example.com":    "-", // y.w is the closest encloser
		"cut.example.com":      "cut.example.com hidden",
		"glue.cut.example.com": "cut.example.com hidden",
		"d.example.com":        "d.example.com",
		"below.d.example.com":  "d.example.com hidden",
		"example.org":          "-",
	} {
		o, at, hidden := dnszone.Lookup(z.Owners, z.Name, dnszone.MustName(n))
		got := "-"
		if o != nil {
			got = at.String()
			if hidden {
				got += " hidden"
			}
		}

		if got != want {
			t.Errorf("%s: %s, want %s", n, got, want)
		}
	}
}

func TestFlatten(t *testing.T) {
	s := NewState()
	for _, z := range []*dnszone.Zone{
		zoneOf(t, "example.com", "@ x NS ns", "four xx A 1", "both xxx A 1", "both x AAAA 1", "alias x CNAME both", "far xx CNAME four.example.net.",
			"text x TXT -", "loop x CNAME loop", "out x CNAME www.example.org.", "cut x NS ns", "d x DNAME e", "*.w xx A 1"),
		zoneOf(t, "example.net", "@ x NS ns", "four xxx A 22"),
	} {
		s.Zones.Set(z.Name.Key(), z)
	}

	for n, want := range map[string]string{
		"four.example.com":  "A 200",
		"both.example.com":  "A 300, AAAA 100",
		"alias.example.com": "A 100, AAAA 100",
		"far.example.com":   "A 200",
		"x.w.example.com":   "A 200",
		"text.example.com":  "text.example.com has neither A nor AAAA records in the zone example.com",
		"loop.example.com":  "more than 16 links",
		"out.example.com":   "www.example.org is not in any hosted zone",
		"x.cut.example.com": "x.cut.example.com is delegated to other servers at cut.example.com",
		"x.d.example.com":   "below the DNAME at d.example.com",
		"none.example.com":  "the zone example.com has no none.example.com",
		"example.org":       "example.org is not in any hosted zone",
	} {
		sets, err := s.Flatten(dnszone.MustName(n))
		var got []string
		for k, set := range sets {
			if len(set.Data) > 0 {
				got = append(got, []string{"A ", "AAAA "}[k]+jsonform.String(set.TTL))
			}
		}

		if err != nil {
			got = append(got, err.Error())
		}
		if text := strings.Join(got, ", "); !strings.Contains(text, want) || (err == nil && text != want) {
			t.Errorf("%s: %s, want %s", n, text, want)
		}
	}

	e := Endpoint{Hostname: dnszone.MustName("four.example.com"), Resolve: "flatten", Records: map[string][]string{"TXT": {"x"}}}
	var has []AnswerKind
	for k := range AnswerKinds {
		if s.EndpointHas(&e, k) {
			has = append(has, k)
		}
	}

	if !slices.Equal(has, []AnswerKind{IPv4, TXT}) {
		t.Errorf("it has %v", has)
	}
}

// From feature.Roles on, external host names flatten to the addresses that the vantages resolved.
func TestFlattenExternalNames(t *testing.T) {
	s := NewState()
	z := zoneOf(t, "example.com", "@ x NS ns", "out xx CNAME db.example.net.", "cut x NS ns", "none x TXT -")
	s.Zones.Set(z.Name.Key(), z)

	record := func(n string, addresses ...string) {
		r := Resolution{Name: dnszone.MustName(n), TTL: 250}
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
		{feature.Restore, "db.example.net", "db.example.net is not in any hosted zone", "db.example.net"},
		{feature.Roles, "db.example.net", "A 250 2, AAAA 250 1", "db.example.net"},
		{feature.Roles, "out.example.com", "A 200 2, AAAA 200 1", "db.example.net"},
		{feature.Roles, "a.cut.example.com", "A 250 1", "a.cut.example.com"},
		{feature.Roles, "b.cut.example.com", "b.cut.example.com is delegated to other servers at cut.example.com, and the vantages have not resolved it yet", "b.cut.example.com"},
		{feature.Roles, "gone.example.net", "gone.example.net is not in any hosted zone, and gone.example.net has failed to resolve since 1970-01-01T01:00:00Z: NXDOMAIN", "gone.example.net"},
		{feature.Roles, "none.example.com", "none.example.com has neither A nor AAAA records in the zone example.com", ""},
	} {
		s.Feature = c.level
		sets, err := s.Flatten(dnszone.MustName(c.host))
		var got []string
		for k, set := range sets {
			if len(set.Data) > 0 {
				got = append(got, []string{"A ", "AAAA "}[k]+jsonform.String(set.TTL)+" "+jsonform.String(len(set.Data)))
			}
		}

		if err != nil {
			got = append(got, err.Error())
		}
		if text := strings.Join(got, ", "); text != c.want {
			t.Errorf("%s at level %d: %s, want %s", c.host, c.level, text, c.want)
		}
		if n := s.ExternalName(dnszone.MustName(c.host)); (n != "" && n.String() != c.wait) || (n == "" && c.wait != "") {
			t.Errorf("%s: the vantages resolve %q, want %q", c.host, n, c.wait)
		}
	}
}
