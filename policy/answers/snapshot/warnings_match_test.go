package snapshot

import (
	"bytes"
	"net"
	"net/netip"
	"strings"
	"testing"

	"github.com/maxmind/mmdbwriter"
	"github.com/maxmind/mmdbwriter/mmdbtype"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// subdivisionTable returns a City and ASN database with a name and no code, as DB-IP has, and with two levels of codes.
func subdivisionTable(t *testing.T) *geo.Table {
	code := func(s string) mmdbtype.Map { return mmdbtype.Map{"iso_code": mmdbtype.String(s)} }
	tree, err := mmdbwriter.New(mmdbwriter.Options{DatabaseType: "DBIP-City-Lite"})
	if err != nil {
		t.Fatal(err)
	}

	for prefix, record := range map[string]mmdbtype.Map{
		"8.8.8.0/24": {"country": code("US"), "subdivisions": mmdbtype.Slice{mmdbtype.Map{"names": mmdbtype.Map{"en": mmdbtype.String("California")}}}},
		"9.9.9.0/24": {"country": code("GB"), "subdivisions": mmdbtype.Slice{code("ENG"), code("WBK")}},
	} {
		record["location"] = mmdbtype.Map{"latitude": mmdbtype.Float64(1), "longitude": mmdbtype.Float64(1)}
		record["asn"] = mmdbtype.Uint32(64500)
		_, network, _ := net.ParseCIDR(prefix)
		if err := tree.Insert(network, record); err != nil {
			t.Fatal(err)
		}
	}

	var file bytes.Buffer
	if _, err := tree.WriteTo(&file); err != nil {
		t.Fatal(err)
	}

	table, err := geo.Load(file.Bytes(), "city.mmdb")
	if err != nil {
		t.Fatal(err)
	}

	asns, err := geo.LoadASN("asn.mmdb", file.Bytes())
	if err != nil {
		t.Fatal(err)
	}
	return table.WithASNs(asns)
}

func TestSubdivisionsMatchByNameAndLevel(t *testing.T) {
	table, branch := subdivisionTable(t), &steer.Node{Kind: "geo"}
	for _, code := range []string{"GB-ENG", "GB-WBK", "US-CA"} {
		branch.Children = append(branch.Children, &steer.Node{Match: &policy.Match{Subdivisions: []string{code}}})
	}

	r := newRanker(branch)
	for address, want := range map[string]string{"8.8.8.8": "US-CA", "9.9.9.9": "GB-WBK GB-ENG"} {
		if _, by := r.geoMatches(&client{place: table.Find(netip.MustParseAddr(address)).Place}); strings.Join(by, " ") != want {
			t.Errorf("%s matches %q, want %s", address, by, want)
		}
	}
}

func TestUnmatchableEntries(t *testing.T) {
	office := geo.Override{Prefix: netip.MustParsePrefix("10.0.0.0/8"), Place: geo.Place{Country: "DE", Subdivision: "BY"}}
	s := &Snapshot{geo: subdivisionTable(t).Override([]geo.Override{office})}
	met := policy.Match{ASNs: []uint32{64500}, Subdivisions: []string{"US-CA", "GB-WBK", "DE-BY"}, Countries: []string{"GB", "DE"}, Continents: []string{"NA"}}
	if got := s.unmatchable(&met); got != nil {
		t.Errorf("unmatchable() = %q, want nothing, since the table has every entry", got)
	}

	for want, m := range map[string]policy.Match{
		"US-TX, which is not in city.mmdb; for US it has CA": {Subdivisions: []string{"US-TX"}},
		"no subdivisions of FR":                              {Subdivisions: []string{"FR-IDF"}},
		"did you mean GB-ENG?":                               {Subdivisions: []string{"UK-ENG"}},
		"did you mean GB?":                                   {Countries: []string{"UK"}},
		"continents: [EU]":                                   {Countries: []string{"EU"}},
		"the country FR":                                     {Countries: []string{"FR"}},
		"the continent AN":                                   {Continents: []string{"AN"}},
		"AS64501, which has no network in asn.mmdb":          {ASNs: []uint32{64501}},
	} {
		if got := s.unmatchable(&m); len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
