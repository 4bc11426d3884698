package secondary

import (
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/budget"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// scriptedConn is a connection to a primary that answers any request with the same messages, under the request's ID.
type scriptedConn struct {
	net.Conn
	messages [][]byte
	out      bytes.Buffer
}

func (s *scriptedConn) Write(request []byte) (int, error) {
	for _, answers := range s.messages {
		if len(answers) > 0 && len(answers) < 60_000 { // a count of records, and the records
			s.out.Write(binary.BigEndian.AppendUint16(nil, uint16(11+len(answers))))
			s.out.Write([]byte{request[2], request[3], 0x84, 0, 0, 0, 0, answers[0], 0, 0, 0, 0})
			s.out.Write(answers[1:])
		}
	}
	return len(request), nil
}

func (s *scriptedConn) Read(p []byte) (int, error)  { return s.out.Read(p) }
func (s *scriptedConn) SetDeadline(time.Time) error { return nil }

// packAnswers packs records, given as lines of a zone file, for a scriptedConn.
func packAnswers(text string) []byte {
	m := &dns.Msg{Compress: true}
	parser := dns.NewZoneParser(strings.NewReader("$TTL 300\n"+text), apex, "")
	for rr, ok := parser.Next(); ok; rr, ok = parser.Next() {
		m.Answer = append(m.Answer, rr)
	}

	packed, err := m.Pack()
	if err != nil || parser.Err() != nil {
		panic(text)
	}
	return append([]byte{byte(len(m.Answer))}, packed[12:]...)
}

func soa(serial string) string { return "@ SOA ns hostmaster " + serial + " 3600 600 86400 60\n" }

// fuzzRefresh has a refresh read each pair of messages, as AXFR and as IXFR, and applies what it proposes.
func fuzzRefresh(f *testing.F, catalog bool, first string) {
	source := policy.SecondaryZone{Name: zoneName, Primaries: []string{"192.0.2.53"}, Catalog: catalog}
	pool := budget.New(0)
	apply := func(t testing.TB, s *policy.State, b change.Body) *policy.State {
		next, _, err := change.Apply(s, s.Index+1, change.Change{Clock: 1, Body: b})
		if err != nil {
			t.Fatal(err)
		}
		return next
	}

	fetch := func(t testing.TB, s *policy.State, incremental bool, messages ...[]byte) *policy.State {
		r := &refresh{
			Fetcher:            &Fetcher{State: func() *policy.State { return s }, Count: func(bool, error) {}},
			SecondaryZoneState: *s.Fetched.Ref(zoneName.Key()), source: &source, catalog: catalog, lease: pool.Lease(),
		}
		defer r.lease.Release()

		r.have, _ = s.Zones.Get(zoneName.Key())
		var since *dnszone.Zone
		if incremental {
			since = r.have
		}

		c := &conn{stream: dns.Conn{Conn: &scriptedConn{messages: messages}}, now: time.Now}
		steps, err := r.transfer(c, source.Addresses()[0], since)
		if err != nil || steps == nil {
			return s
		}
		return apply(t, s, change.RecordFetches{Fetches: steps})
	}

	state := policy.NewState()
	state.Feature = feature.Latest
	state = apply(f, state, change.PutObject{Config: policy.Config{SecondaryZones: []policy.SecondaryZone{source}}})
	state = fetch(f, state, false, packAnswers(first))
	if state.Fetched.Ref(zoneName.Key()).Last == nil {
		f.Fatal("the first version was not taken")
	}

	f.Fuzz(func(t *testing.T, one, two []byte) {
		_, _ = (&conn{stream: dns.Conn{Conn: &scriptedConn{messages: [][]byte{one}}}, now: time.Now}).querySerial(zoneName)
		for _, incremental := range []bool{false, !catalog} {
			z, ok := fetch(t, state, incremental, one, two).Zones.Get(zoneName.Key())
			if !ok {
				continue
			}
			if mistakes, _ := zonefile.Check(z); len(mistakes) > 0 {
				t.Fatalf("an invalid zone is served: %v", mistakes)
			}
			if err := zonefile.Write(io.Discard, z); err != nil {
				t.Fatal(err)
			}
		}
	})
}

func FuzzTransfer(f *testing.F) {
	const rrsig = "ns RRSIG A 13 3 300 20300101000000 20200101000000 1 example.org. AAAA\n"
	f.Add(packAnswers(zoneText(2, 2)), packAnswers(soa("2")))
	f.Add(packAnswers(soa("2")+"@ NS ns\n@ DNSKEY 257 3 13 AAAA\nd DNAME example.net.\n"+rrsig), packAnswers("ns NSEC @ A RRSIG\n"+soa("2")))
	f.Add(packAnswers(soa("2")+soa("1")+"set TXT 1\nflip A 192.0.2.1\n"), packAnswers(soa("2")+"flip CNAME ns\n"+rrsig+soa("2")))
	f.Add(packAnswers(soa("3")+soa("1")+soa("2")+"a.b.c A 192.0.2.1\n"), packAnswers(soa("2")+"a.b.c A 192.0.2.1\n"+soa("3")+soa("3")))
	fuzzRefresh(f, false, zoneText(1, 2)+soa("1"))
}

func FuzzCatalog(f *testing.F) {
	const head = "@ NS invalid.\nversion TXT 2\n"
	f.Add(packAnswers(soa("2")+head+"a.zones PTR a.example.\nc.zones PTR c.example.\n"), packAnswers("group.c.zones TXT x\n"+soa("2")))
	f.Add(packAnswers(soa("2")+head+"x.zones PTR a.example.\nb.zones PTR b.example.\n"), packAnswers("coo.b.zones PTR other.example.\n"+soa("2")))
	f.Add(packAnswers(soa("2")+head+"a.zones PTR .\nb.zones PTR *.example.\nc.zones PTR @\n"), packAnswers(soa("2")))
	fuzzRefresh(f, true, soa("1")+head+"a.zones PTR a.example.\nb.zones PTR b.example.\n"+soa("1"))
}
