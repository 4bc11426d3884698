package conformance

import (
	"bufio"
	"encoding/json"
	"errors"
	"io/fs"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// ferretCase is one case of the Ferret dataset: a zone, a query, and the response that at least three of BIND, NSD,
// Knot DNS and PowerDNS agree on.
type ferretCase struct {
	ID        int
	Origin    string
	Zone      []string
	QName     string
	QType     string
	Rcode     string
	AA        bool
	Answer    []string
	Authority []string // nil: not compared
}

// ferretFile is the dataset, in a directory beside the repository.
var ferretFile = harness.Root + "/../shared/conformance/ferret-sample.jsonl"

// builtinFerretCases run even where the dataset is missing.
var builtinFerretCases = []ferretCase{
	{1, "bar.", []string{"bar. 500 IN SOA ns. root. 3 4 5 6 600", "bar. 500 IN NS ns.outside.", "*.bar. 500 IN DNAME foo.bar.", "a.*.foo.bar. 500 IN A 192.0.2.1"},
		"x.bar.", "DNAME", "NOERROR", true, []string{"x.bar. 500 IN DNAME foo.bar."}, nil},
	{2, "bar.", []string{"bar. 500 IN SOA ns. root. 3 4 5 6 600", "bar. 500 IN NS ns.outside.", "a.bar. 500 IN DNAME b.bar.", "*.b.bar. 500 IN CNAME c.bar."},
		"x.a.bar.", "TXT", "NXDOMAIN", true, []string{"a.bar. 500 IN DNAME b.bar.", "x.a.bar. 500 IN CNAME x.b.bar.", "x.b.bar. 500 IN CNAME c.bar."}, nil},
	{3, "bar.", []string{"bar. 500 IN SOA ns. root. 3 4 5 6 600", "bar. 500 IN NS ns.outside.", "a.bar. 500 IN NS ns.a.bar.", "ns.a.bar. 500 IN A 192.0.2.1"},
		"ns.a.bar.", "A", "NOERROR", false, nil, []string{"a.bar. 500 IN NS ns.a.bar."}},
	{4, "bar.", []string{"bar. 500 IN SOA ns. root. 3 4 5 6 600", "bar. 500 IN NS ns.outside.", "a.b.bar. 500 IN A 192.0.2.1"},
		"b.bar.", "A", "NOERROR", true, nil, []string{"bar. 500 IN SOA ns. root. 3 4 5 6 600"}},
}

// TestFerret imports each case's zone into a real node, sends its query over UDP, and deletes the zone again.
func TestFerret(t *testing.T) {
	cases := builtinFerretCases
	f, err := os.Open(ferretFile)
	if errors.Is(err, fs.ErrNotExist) {
		t.Log("the Ferret dataset is not beside the checkout (shared/conformance/ferret-sample.jsonl); only the cases written by hand run")
	} else if err != nil {
		t.Fatal(err)
	} else {
		defer f.Close()

		lines := bufio.NewScanner(f)
		lines.Buffer(nil, 1<<20)
		for lines.Scan() {
			var c ferretCase
			if err := json.Unmarshal(lines.Bytes(), &c); err != nil {
				t.Fatal(err)
			}
			cases = append(cases, c)
		}

		if err := lines.Err(); err != nil {
			t.Fatal(err)
		}
		if len(cases) < 1200 {
			t.Errorf("the dataset has only %d cases", len(cases))
		}
	}

	c := harness.StartSingleNode(t)
	start, bad := time.Now(), 0
	for _, f := range cases {
		if !f.run(c) {
			bad++
			if bad == 20 {
				t.Fatal("enough is wrong to stop here")
			}
		}
	}
	t.Logf("%d cases, %d wrong, %v", len(cases), bad, time.Since(start).Round(time.Millisecond))
}

// run reports whether the node gives the expected response, and fails the test if not.
func (f *ferretCase) run(c *harness.Cluster) bool {
	t := c.T
	t.Helper()
	z := harness.ZoneText{Name: strings.TrimSuffix(f.Origin, "."), Text: strings.Join(f.Zone, "\n") + "\n"}
	c.Must(c.PutZone(z))
	defer func() { c.Must(c.CallAPI(0, http.MethodDelete, "/zones/"+z.Name, "", nil, nil)) }()

	got, err := exchangeAllUDP(c.Nodes[0].DNSAddr, [][]byte{harness.PackQuery(t, f.QName, dns.StringToType[f.QType], false)})
	c.Must(err)
	v, m := summarize(got[0])
	if m == nil {
		t.Errorf("case %d: %s %s: %s", f.ID, f.QName, f.QType, v.header)
		return false
	}

	ok := dns.RcodeToString[m.Rcode] == f.Rcode && m.Authoritative == f.AA && v.answer == f.records(t, f.Answer)
	if f.Authority != nil {
		ok = ok && recordSet(m.Ns) == f.records(t, f.Authority)
	}
	if !ok {
		t.Errorf("case %d: %s %s\nzone\n  %s\nwant %s aa=%v\n  answer %q\n  authority %q\ngot\n%v",
			f.ID, f.QName, f.QType, strings.Join(f.Zone, "\n  "), f.Rcode, f.AA, f.Answer, f.Authority, m)
	}
	return ok
}

// records parses a case's records, and returns them in the format of recordSet.
func (f *ferretCase) records(t *testing.T, texts []string) string {
	t.Helper()
	var list []dns.RR
	for _, text := range texts {
		rr, err := dns.NewRR(text)
		if err != nil {
			t.Fatalf("case %d: %v", f.ID, err)
		}
		list = append(list, rr)
	}
	return withoutDuplicates(recordSet(list))
}
