package change

import (
	"fmt"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// rdata parses records of one type from master-file text.
func rdata(t *testing.T, typ uint16, texts ...string) (data [][]byte) {
	t.Helper()
	for _, text := range texts {
		d, err := zonefile.ParseRData(typ, text, "")
		if err != nil {
			t.Fatal(err)
		}
		data = append(data, d)
	}
	return data
}

// withRecords returns a cluster with some records in example.com, and www.example.com steered.
func withRecords(t *testing.T) *testCluster {
	cl := startCluster(t)
	text := `$TTL 300
@ SOA ns1 admin 1 7200 900 1209600 300
@ NS ns1
@ NS ns2
ns1 A 192.0.2.1
ns2 A 192.0.2.2
mail MX 10 MX1.example.net.
mail MX 20 mx2.example.net.
mail TXT "v=spf1 -all"
alias CNAME mail
deep.ent TXT x
d DNAME example.net.
`

	z, _, err := zonefile.Parse(strings.NewReader(text), name("example.com"), "z", zonefile.Limits{})
	if err != nil {
		t.Fatal(err)
	}

	cl.accept(PutZone{z})
	return cl
}

// zone returns the current zone example.com.
func (cl *testCluster) zone() *dnszone.Zone {
	z, _ := cl.s.Zones.Get(name("example.com").Key())
	return z
}

// records returns an RRset as text: "300 10 mx1.example.net. | 20 mx2.example.net."
func (cl *testCluster) records(owner string, typ uint16) string {
	o := cl.zone().Owner(name(owner))
	if o == nil {
		return "no name"
	}

	set := o.Find(typ)
	if set == nil {
		return "none"
	}

	var list []string
	for _, d := range set.Data {
		text, err := zonefile.FormatRData(typ, d)
		if err != nil {
			cl.t.Fatalf("FormatRData(%d, %x): %v", typ, d, err)
		}
		list = append(list, text)
	}
	return fmt.Sprintf("%d %s", set.TTL, strings.Join(list, " | "))
}

func TestUpdates(t *testing.T) {
	mx := func(texts ...string) [][]byte { return rdata(t, dnszone.TypeMX, texts...) }
	for _, c := range []struct {
		what    string
		updates []Update
		owner   string
		typ     uint16
		want    string
	}{
		{"add a record", []Update{{Add, name("mail.example.com"), dnszone.TypeMX, 60, mx("30 mx3.")}}, "mail.example.com", dnszone.TypeMX, "60 10 MX1.example.net. | 20 mx2.example.net. | 30 mx3."},
		{"add what is there, in another case", []Update{{Add, name("mail.example.com"), dnszone.TypeMX, 300, mx("10 mx1.EXAMPLE.net.")}}, "mail.example.com", dnszone.TypeMX, "300 10 MX1.example.net. | 20 mx2.example.net."},
		{"add what is there, with another TTL", []Update{{Add, name("mail.example.com"), dnszone.TypeMX, 5, mx("10 mx1.example.net.")}}, "mail.example.com", dnszone.TypeMX, "5 10 MX1.example.net. | 20 mx2.example.net."},
		{"add a new name", []Update{{Add, name("a.b.example.com"), dnszone.TypeMX, 5, mx("1 x.")}}, "a.b.example.com", dnszone.TypeMX, "5 1 x."},
		{"add a CNAME to a CNAME", []Update{{Add, name("alias.example.com"), dnszone.TypeCNAME, 5, rdata(t, dnszone.TypeCNAME, "x.")}}, "alias.example.com", dnszone.TypeCNAME, "5 x."},
		{"add a DNAME to a DNAME", []Update{{Add, name("d.example.com"), dnszone.TypeDNAME, 5, rdata(t, dnszone.TypeDNAME, "x.")}}, "d.example.com", dnszone.TypeDNAME, "5 x."},
		{"add an SOA", []Update{{Add, name("example.com"), dnszone.TypeSOA, 5, rdata(t, dnszone.TypeSOA, "a. b. 2 3 4 5 6")}}, "example.com", dnszone.TypeSOA, "5 a. b. 2 3 4 5 6"},
		{"replace", []Update{{Replace, name("mail.example.com"), dnszone.TypeMX, 0, mx("1 x.", "1 X.", "2 y.")}}, "mail.example.com", dnszone.TypeMX, "0 1 x. | 2 y."},
		{"delete an RRset", []Update{{DeleteRRset, name("mail.example.com"), dnszone.TypeMX, 0, nil}}, "mail.example.com", dnszone.TypeMX, "none"},
		{"delete an RRset and leave the others", []Update{{DeleteRRset, name("mail.example.com"), dnszone.TypeMX, 0, nil}}, "mail.example.com", dnszone.TypeTXT, `300 "v=spf1 -all"`},
		{"delete what is not there", []Update{{DeleteRRset, name("none.example.com"), dnszone.TypeMX, 0, nil}}, "none.example.com", dnszone.TypeMX, "no name"},
		{"delete a name", []Update{{DeleteName, name("mail.example.com"), 0, 0, nil}}, "mail.example.com", dnszone.TypeMX, "no name"},
		{"delete a name and its empty non-terminals", []Update{{DeleteName, name("deep.ent.example.com"), 0, 0, nil}}, "ent.example.com", dnszone.TypeMX, "no name"},
		{"delete the apex leaves SOA and NS", []Update{{Add, name("example.com"), dnszone.TypeMX, 5, mx("1 x.")}, {DeleteName, name("example.com"), 0, 0, nil}}, "example.com", dnszone.TypeMX, "none"},
		{"delete the apex leaves SOA and NS (2)", []Update{{DeleteName, name("example.com"), 0, 0, nil}}, "example.com", dnszone.TypeNS, "300 ns1.example.com. | ns2.example.com."},
		{"delete a record, in another case", []Update{{DeleteRecords, name("mail.example.com"), dnszone.TypeMX, 0, mx("10 mx1.example.NET.", "77 none.")}}, "mail.example.com", dnszone.TypeMX, "300 20 mx2.example.net."},
		{"delete all records", []Update{{DeleteRecords, name("mail.example.com"), dnszone.TypeMX, 0, mx("10 mx1.example.net.", "20 mx2.example.net.")}}, "mail.example.com", dnszone.TypeMX, "none"},
		{"in order", []Update{{DeleteName, name("alias.example.com"), 0, 0, nil}, {Add, name("alias.example.com"), dnszone.TypeMX, 5, mx("1 x.")}}, "alias.example.com", dnszone.TypeMX, "5 1 x."},
	} {
		t.Run(c.what, func(t *testing.T) {
			cl := withRecords(t)
			soa := cl.records("example.com", dnszone.TypeSOA)
			cl.accept(EditZone{Zone: name("example.com"), Updates: c.updates})
			mustEqual(t, "the RRset", cl.records(c.owner, c.typ), c.want)
			if c.typ != dnszone.TypeSOA {
				mustEqual(t, "the SOA, which is the operator's,", cl.records("example.com", dnszone.TypeSOA), soa)
			}

			n := 0
			for _, set := range cl.zone().Sets {
				n += len(set.Data)
			}

			mustEqual(t, "the count of records", cl.zone().Records, n)
			roundTrip(t, cl.s)
		})
	}
}

func TestPrerequisites(t *testing.T) {
	mx := func(texts ...string) [][]byte { return rdata(t, dnszone.TypeMX, texts...) }
	for _, c := range []struct {
		q    Prerequisite
		want string // "" if the prerequisite holds
	}{
		{Prerequisite{RRsetExists, name("mail.example.com"), dnszone.TypeMX, nil}, ""},
		{Prerequisite{RRsetExists, name("mail.example.com"), dnszone.TypeA, nil}, "mail.example.com has no A records"},
		{Prerequisite{RRsetEquals, name("mail.example.com"), dnszone.TypeMX, mx("20 MX2.example.net.", "10 mx1.example.net.", "10 mx1.example.net.")}, ""},
		{Prerequisite{RRsetEquals, name("mail.example.com"), dnszone.TypeMX, mx("20 mx2.example.net.")}, "mail.example.com MX has 10 MX1.example.net. beyond what is required"},
		{Prerequisite{RRsetEquals, name("mail.example.com"), dnszone.TypeMX, mx("20 mx2.example.net.", "10 mx1.example.net.", "1 x.", "2 x.", "3 x.", "4 x.")}, "mail.example.com MX lacks 1 x., 2 x., 3 x., and 1 more"},
		{Prerequisite{RRsetEquals, name("none.example.com"), dnszone.TypeMX, mx("1 x.")}, "none.example.com MX lacks 1 x."},
		{Prerequisite{RRsetAbsent, name("mail.example.com"), dnszone.TypeA, nil}, ""},
		{Prerequisite{RRsetAbsent, name("mail.example.com"), dnszone.TypeMX, nil}, "mail.example.com has MX records: 10 MX1.example.net., 20 mx2.example.net."},
		{Prerequisite{NameInUse, name("mail.example.com"), 0, nil}, ""},
		{Prerequisite{NameInUse, name("ent.example.com"), 0, nil}, "ent.example.com is not in use: it has no records"},
		{Prerequisite{NameNotInUse, name("ent.example.com"), 0, nil}, ""},
		{Prerequisite{NameNotInUse, name("mail.example.com"), 0, nil}, "mail.example.com is in use: it has MX, TXT records"},
	} {
		cl := withRecords(t)
		e := EditZone{name("example.com"), []Prerequisite{{NameInUse, name("example.com"), 0, nil}, c.q}, []Update{{DeleteName, name("alias.example.com"), 0, 0, nil}}}
		if c.want == "" {
			cl.accept(e)
			mustEqual(t, "the alias", cl.records("alias.example.com", dnszone.TypeCNAME), "no name")
			continue
		}

		o := cl.reject(apierr.Conflict, "zone example.com does not meet the prerequisites; nothing was changed", e)
		if len(o.Refused.Problems) != 1 || o.Refused.Problems[0].Pointer != "/prerequisites/1" || o.Refused.Problems[0].Message != c.want {
			t.Errorf("%+v: %+v, want %s", c.q, o.Refused.Problems, c.want)
		}
	}

	// Every failed prerequisite is reported.
	cl := withRecords(t)
	o := cl.reject(apierr.Conflict, "", EditZone{Zone: name("example.com"), Prerequisites: []Prerequisite{{NameInUse, name("x.example.com"), 0, nil}, {NameInUse, name("example.com"), 0, nil}, {NameInUse, name("y.example.com"), 0, nil}}})
	if p := o.Refused.Problems; len(p) != 2 || p[0].Pointer != "/prerequisites/0" || p[1].Pointer != "/prerequisites/2" {
		t.Errorf("problems = %+v, want one each for prerequisites 0 and 2", p)
	}
}

// An edit cannot produce a zone that PutZone would reject.
func TestEditIsValidatedLikeAWholeZone(t *testing.T) {
	a := rdata(t, dnszone.TypeA, "192.0.2.9")
	cname := rdata(t, dnszone.TypeCNAME, "x.")
	for _, c := range []struct {
		what    string
		kind    apierr.Kind
		pointer string
		want    string
		u       []Update
	}{
		{"no SOA", apierr.Conflict, "/updates/0", "has no SOA record", []Update{{DeleteRRset, name("example.com"), dnszone.TypeSOA, 0, nil}}},
		{"two SOA", apierr.Conflict, "/updates/0", "has 2 SOA records", []Update{{Replace, name("example.com"), dnszone.TypeSOA, 5, rdata(t, dnszone.TypeSOA, "a. b. 2 3 4 5 6", "a. b. 3 3 4 5 6")}}},
		{"an SOA below", apierr.Conflict, "/updates/0", "has an SOA record, but the zone apex is example.com", []Update{{Add, name("mail.example.com"), dnszone.TypeSOA, 5, rdata(t, dnszone.TypeSOA, "a. b. 2 3 4 5 6")}}},
		{"no NS", apierr.Conflict, "/updates/0", "has no NS record", []Update{{DeleteRRset, name("example.com"), dnszone.TypeNS, 0, nil}}},
		{"no NS left", apierr.Conflict, "/updates/0", "has no NS record", []Update{{DeleteRecords, name("example.com"), dnszone.TypeNS, 0, rdata(t, dnszone.TypeNS, "ns1.example.com.", "ns2.example.com.")}}},
		{"a CNAME beside other data", apierr.Conflict, "/updates/1", "has a CNAME and also MX, TXT; a CNAME cannot coexist with other records", []Update{{Add, name("x.example.com"), dnszone.TypeA, 5, a}, {Add, name("mail.example.com"), dnszone.TypeCNAME, 5, cname}}},
		{"data beside a CNAME", apierr.Conflict, "/updates/0", "has a CNAME and also A", []Update{{Add, name("alias.example.com"), dnszone.TypeA, 5, a}}},
		{"a CNAME at the apex", apierr.Conflict, "/updates/0", "cannot be a CNAME", []Update{{Add, name("example.com"), dnszone.TypeCNAME, 5, cname}}},
		{"two CNAMEs", apierr.Conflict, "/updates/0", "has 2 CNAME records", []Update{{Replace, name("x.example.com"), dnszone.TypeCNAME, 5, rdata(t, dnszone.TypeCNAME, "x.", "y.")}}},
		{"two DNAMEs", apierr.Conflict, "/updates/0", "has 2 DNAME records", []Update{{Replace, name("d.example.com"), dnszone.TypeDNAME, 5, rdata(t, dnszone.TypeDNAME, "x.", "y.")}}},
		{"a DNAME at a delegation", apierr.Conflict, "/updates/0", "has DNAME and NS", []Update{{Add, name("d.example.com"), dnszone.TypeNS, 5, rdata(t, dnszone.TypeNS, "x.")}}},
		{"NS at a wildcard", apierr.Conflict, "/updates/0", "a wildcard cannot be delegated", []Update{{Add, name("*.example.com"), dnszone.TypeNS, 5, rdata(t, dnszone.TypeNS, "x.")}}},
		{"a steered name", apierr.Conflict, "/updates/0", "is also steered by service www.example.com", []Update{{Add, name("www.example.com"), dnszone.TypeA, 5, a}}},
		{"a steered name as a CNAME", apierr.Conflict, "/updates/0", "and is also steered by service www.example.com", []Update{{Add, name("www.example.com"), dnszone.TypeCNAME, 5, cname}}},
		{"a TTL", apierr.Invalid, "/updates/0/ttl", "exceeds the maximum of 2147483647", []Update{{Add, name("x.example.com"), dnszone.TypeA, 1 << 31, a}}},
		{"another zone's name", apierr.Invalid, "/updates/0/name", "example.org is not in the zone example.com", []Update{{Add, name("example.org"), dnszone.TypeA, 5, a}}},
		{"a meta-type", apierr.Invalid, "/updates/0/type", "ANY is not a type that a zone can hold", []Update{{DeleteRRset, name("example.com"), 255, 0, nil}}},
		{"no records", apierr.Invalid, "/updates/0/records", "there are no records", []Update{{Add, name("example.com"), dnszone.TypeA, 5, nil}}},
		{"records too many", apierr.Invalid, "/updates/0/records", "are not allowed", []Update{{DeleteName, name("example.com"), 0, 0, a}}},
		{"a type where the name is meant", apierr.Invalid, "/updates/0/type", "is not allowed", []Update{{DeleteName, name("mail.example.com"), dnszone.TypeMX, 0, nil}}},
		{"an unknown update", apierr.Invalid, "/updates/0/op", `"increment" in the zone edit; set`, []Update{{"increment", name("example.com"), 0, 0, nil}}},
	} {
		t.Run(c.what, func(t *testing.T) {
			o := withRecords(t).reject(c.kind, c.want, EditZone{Zone: name("example.com"), Updates: append(c.u, Update{Add, name("fine.example.com"), dnszone.TypeA, 5, a})})
			if p := o.Refused.Problems; len(p) == 0 || p[0].Pointer != c.pointer {
				t.Errorf("%+v, want it at %s", p, c.pointer)
			}
		})
	}

	cl := withRecords(t)
	cl.reject(apierr.NotFound, "there is no zone example.org", EditZone{Zone: name("example.org")})
	cl.reject(apierr.Invalid, `"whenever" in the zone edit; set`, EditZone{Zone: name("example.com"), Prerequisites: []Prerequisite{{"whenever", name("example.com"), 0, nil}}})

	// Other types beside a steered name, and addresses at one that is delegated away, are fine.
	cl.accept(EditZone{Zone: name("example.com"), Updates: []Update{{Add, name("www.example.com"), dnszone.TypeTXT, 5, [][]byte{[]byte("\x01x")}}}})
}

// An edit cannot remove the addresses that an endpoint flattens.
func TestEditKeepsFlattenedAddresses(t *testing.T) {
	cl := withRecords(t)
	c := *cl.s.Config()
	c.Pools[0].Endpoints = append(c.Pools[0].Endpoints, policy.Endpoint{Name: "flat", Hostname: name("ns1.example.com"), Resolve: "flatten"})
	cl.accept(PutConfig{Config: c})
	cl.reject(apierr.Conflict, "flattens ns1.example.com", EditZone{Zone: name("example.com"), Updates: []Update{{DeleteName, name("ns1.example.com"), 0, 0, nil}}})
	cl.accept(EditZone{Zone: name("example.com"), Updates: []Update{{DeleteName, name("ns2.example.com"), 0, 0, nil}}})
}

func TestEditRevisions(t *testing.T) {
	cl := withRecords(t)
	rev, all := cl.zone().Rev, cl.s.Revision
	a := []Update{{Add, name("x.example.com"), dnszone.TypeA, 5, rdata(t, dnszone.TypeA, "192.0.2.9")}}
	cl.rejectChange(apierr.Stale, "zone example.com is now at revision", Change{IfMatch: new(rev - 1), Body: EditZone{Zone: name("example.com"), Updates: a}})
	o := cl.acceptChange(Change{IfMatch: new(rev), Body: EditZone{Zone: name("example.com"), Updates: a}})
	mustEqual(t, "the zone's revision", cl.zone().Rev, all+1)
	mustEqual(t, "the outcome's", o.Revision, all+1)
	o = cl.accept(EditZone{Zone: name("example.com"), Updates: a})
	mustEqual(t, "the revision after an edit that changes nothing", o.Revision, all+1)
	mustEqual(t, "the state's", cl.s.Revision, all+1)
}

// An edit allocates only the path to one leaf of the zone's tree.
func TestEditDoesNotGrowWithTheZone(t *testing.T) {
	cost := func(n int) float64 {
		cl := newTestCluster(t)
		cl.accept(PutZone{largeZone(t, n)})
		i := 0
		return testing.AllocsPerRun(20, func() {
			i++
			next, o, err := Apply(cl.s, cl.index+1, Change{Body: hostEdit(i)})
			if err != nil || o.Refused != nil {
				t.Fatalf("editing a zone of %d hosts: error %v, refusal %v; want neither", n, err, o.Refused)
			}
			_ = next.Hash()
		})
	}

	few, many := cost(1000), cost(100_000)
	if many > 3*few {
		t.Errorf("an edit in a zone of 100,000 records allocates %.0f times, in one of 1,000 records %.0f times", many, few)
	}
}

// largeZone returns example.com with n A records.
func largeZone(t testingT, n int) *dnszone.Zone {
	z := zone(t, "example.com")
	for i := range n {
		if err := z.Set(name(fmt.Sprintf("host%d.example.com", i)), dnszone.RRset{Type: dnszone.TypeA, TTL: 60, Data: [][]byte{{10, byte(i >> 16), byte(i >> 8), byte(i)}}}); err != nil {
			t.Fatalf("adding host%d: %v", i, err)
		}
	}
	return z
}

// hostEdit returns an edit that gives host7.example.com an address derived from i.
func hostEdit(i int) EditZone {
	return EditZone{Zone: name("example.com"), Prerequisites: []Prerequisite{{RRsetExists, name("host7.example.com"), dnszone.TypeA, nil}},
		Updates: []Update{{Replace, name("host7.example.com"), dnszone.TypeA, 60, [][]byte{{192, 0, byte(i >> 8), byte(i)}}}}}
}

func BenchmarkEdit(b *testing.B) {
	for _, n := range []int{1000, 1_000_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			s := policy.NewState()
			s, o, err := Apply(s, 1, Change{Body: PutZone{largeZone(b, n)}})
			if err != nil || o.Refused != nil {
				b.Fatalf("putting the zone: error %v, refusal %v; want neither", err, o.Refused)
			}

			b.ReportAllocs()
			b.ResetTimer()
			for i := range b.N {
				if s, o, err = Apply(s, s.Index+1, Change{Body: hostEdit(i)}); err != nil || o.Refused != nil {
					b.Fatalf("edit %d: error %v, refusal %v; want neither", i, err, o.Refused)
				}
				_ = s.Hash()
			}
		})
	}
}
