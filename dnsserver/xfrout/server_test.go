package xfrout

import (
	"bytes"
	"errors"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

var loopback = policy.ZoneTransfer{Allow: []string{"127.0.0.0/8"}}

func axfr() *dns.Msg              { return new(dns.Msg).SetAxfr("eXample.com.") }
func ixfr(serial uint32) *dns.Msg { return new(dns.Msg).SetIxfr("eXample.com.", serial, ".", ".") }

// requestTransfer performs an AXFR or IXFR, and returns all its records.
func (p *testPrimary) requestTransfer(m *dns.Msg) (records []dns.RR) {
	for e := range must((&dns.Transfer{ReadTimeout: time.Minute}).In(m, p.addr)) {
		records = append(records, must(e.RR, e.Error)...)
	}
	return records
}

func asSet(records []dns.RR) map[string]bool {
	set := map[string]bool{}
	for _, rr := range records {
		set[rr.String()] = true
	}
	return set
}

// applyIXFR returns zone with an IXFR applied, as strictly as BIND does it.
func applyIXFR(t *testing.T, zone map[string]bool, records []dns.RR) map[string]bool {
	t.Helper()
	zone = maps.Clone(zone)
	adding := true
	for _, rr := range records[1:max(1, len(records)-1)] {
		if rr.Header().Rrtype == dns.TypeSOA {
			adding = !adding
		}
		if zone[rr.String()] == adding {
			t.Fatalf("adding is %v, which does not fit %v", adding, rr)
		}

		delete(zone, rr.String())
		if adding {
			zone[rr.String()] = true
		}
	}

	return zone
}

func TestEveryIXFRLeadsToTheAXFR(t *testing.T) {
	for _, denial := range []zonesign.Denial{"", zonesign.DenialNSEC, zonesign.DenialNSEC3} {
		r, random := newTestPrimary(t), rand.New(rand.NewPCG(1, uint64(len(denial))))
		r.load(10, "")
		r.enable(loopback)
		if denial != "" {
			r.signWith(denial)
		}

		var serials []uint32
		var zones []map[string]bool
		for i := range 120 {
			owner := []string{"a", "b.a", "c.b.a", "h1", "z"}[random.IntN(5)]
			set := dnszone.RRset{Type: dnszone.TypeA, TTL: 60 << random.IntN(2), Data: [][]byte{{1, 1, 1, 1}, {2, 2, 2, byte(i)}}[:random.IntN(3)]}
			switch random.IntN(8) {
			case 0:
				r.renew()
			case 1:
				r.set(owner, dnszone.RRset{Type: dnszone.TypeNS, TTL: 60, Data: [][]byte{[]byte("\x02ns\x00")}[:random.IntN(2)]})
			default:
				r.set(owner, set)
			}

			serials = append(serials, r.serial())
			zones = append(zones, asSet(r.requestTransfer(axfr())))
			for _, from := range []int{max(0, i-1), random.IntN(i + 1)} {
				if !maps.Equal(applyIXFR(t, zones[from], r.requestTransfer(ixfr(serials[from]))), zones[i]) {
					t.Fatalf("denial %q: IXFR from %d to %d gives another zone than AXFR", denial, serials[from], serials[i])
				}
			}
		}
	}
}

func TestIXFRIsSmall(t *testing.T) {
	r := newTestPrimary(t)
	r.load(700, "")
	r.enable(loopback)

	expect := func(what string, least, most int) {
		t.Helper()
		if n := len(r.requestTransfer(ixfr(r.serial() - 1))); n < least || n > most {
			t.Errorf("%s takes %d records, want %d to %d", what, n, least, most)
		}
	}

	expect("an unknown serial", 704, 704)
	r.load(701, "")
	expect("an import with one more record", 5, 5)
	r.signWith(zonesign.DenialNSEC)
	expect("signing", 2800, 2900)
	r.set("h5", dnszone.RRset{Type: dnszone.TypeA, TTL: 300, Data: [][]byte{{1, 1, 1, 1}}})
	expect("a signed edit", 10, 10)
	r.renew()
	expect("renewing a seventh of the signatures", 200, 600)
}

func TestLargeRecords(t *testing.T) {
	r := newTestPrimary(t)
	r.load(2000, "")
	r.enable(loopback)
	r.set("h7", dnszone.RRset{Type: 65280, Data: [][]byte{bytes.Repeat([]byte{1}, 65_000), bytes.Repeat([]byte{2}, 65_000)}})
	if n := len(asSet(r.requestTransfer(axfr().SetEdns0(1232, false)))); n != 2005 {
		t.Errorf("%d records arrived", n)
	}

	r.set("h7", dnszone.RRset{Type: 65280, Data: [][]byte{make([]byte, dnszone.MaxRDataLength)}})
	if _, err := peertest.Transfer(r.addr, "example.com", nil); err == nil {
		t.Error("a transfer that cannot hold a record succeeded")
	}
}

func TestAccess(t *testing.T) {
	r := newTestPrimary(t)
	r.load(1, "")
	signed := func(key string, off int64) *dns.Msg {
		return axfr().SetTsig(key, dns.HmacSHA256, 300, time.Now().Unix()+off)
	}
	keyed := policy.ZoneTransfer{Key: keyName}
	for what, c := range map[string]struct {
		settings       policy.ZoneTransfer
		net            string
		request        *dns.Msg
		rcode, records int
	}{
		"allowed":          {loopback, "tcp", axfr(), dns.RcodeSuccess, 5},
		"AXFR over UDP":    {loopback, "udp", axfr(), dns.RcodeRefused, 0},
		"IXFR over UDP":    {loopback, "udp", ixfr(0), dns.RcodeSuccess, 1},
		"client is ahead":  {loopback, "tcp", ixfr(99), dns.RcodeSuccess, 1},
		"IXFR without SOA": {loopback, "tcp", new(dns.Msg).SetQuestion("example.com.", dns.TypeIXFR), dns.RcodeFormatError, 0},
		"not an apex":      {loopback, "tcp", new(dns.Msg).SetAxfr("h0.example.com."), dns.RcodeRefused, 0},
		"key":              {keyed, "tcp", signed("transfer.", 0), dns.RcodeSuccess, 5},
		"no key":           {keyed, "tcp", axfr(), dns.RcodeRefused, 0},
		"another key":      {keyed, "tcp", signed("other.", 0), dns.RcodeRefused, 0},
		"clock a bit off":  {keyed, "tcp", signed("transfer.", 200), dns.RcodeSuccess, 5},
		"clock far off":    {keyed, "tcp", signed("transfer.", -900), dns.RcodeNotAuth, 0},
		"another address":  {policy.ZoneTransfer{Key: keyName, Allow: []string{"127.0.0.2"}}, "tcp", signed("transfer.", 0), dns.RcodeRefused, 0},
		"no TLS":           {policy.ZoneTransfer{Key: keyName, RequireTLS: true}, "tcp", signed("transfer.", 0), dns.RcodeRefused, 0},
	} {
		r.enable(c.settings)
		client := dns.Client{Net: c.net, Timeout: time.Minute, TsigSecret: map[string]string{"transfer.": peerKey.Secret, "other.": peerKey.Secret}}
		if m, _, err := client.Exchange(c.request, r.addr); m == nil || m.Rcode != c.rcode || len(m.Answer) != c.records {
			t.Errorf("%s: response = %v, %v; want rcode %d with %d records", what, m, err, c.rcode, c.records)
		}
	}
}

func TestSecondaryZoneIsTransferredOnwards(t *testing.T) {
	r := newTestPrimary(t)
	const signature = " 20300101000000 20200101000000 1 example.com. AAAA\n"
	r.change(func(s *policy.State) { s.Fetched.Set(apex.Key(), policy.SecondaryZoneState{Zone: apex}) })
	r.enable(loopback)
	r.load(1, "")
	r.load(1, "@ DNSKEY 257 3 13 AAAA\n@ RRSIG SOA 13 2 300"+signature+"@ RRSIG NS 13 2 900"+signature)

	records := r.requestTransfer(axfr())
	if r.serial() != 1 || !slices.ContainsFunc(records, func(rr dns.RR) bool { return rr.Header().Ttl == 900 }) {
		t.Errorf("a presigned zone lost its serial or the TTL of a signature: %v", records)
	}

	r.change(func(s *policy.State) { s.Fetched.Set(apex.Key(), policy.SecondaryZoneState{Zone: apex, Expired: true}) })
	if _, err := peertest.Transfer(r.addr, "example.com", nil); err == nil {
		t.Error("an expired zone was transferred")
	}
}

func TestHistoryIsBounded(t *testing.T) {
	r := newTestPrimary(t)
	r.load(1, "")
	r.enable(loopback)
	for i := range uint32(historyChanges + 1) {
		r.set("a", dnszone.RRset{Type: dnszone.TypeA, TTL: i, Data: [][]byte{{1, 1, 1, 1}}})
	}

	if r.history.find(apex, 1) != nil || r.history.find(apex, 2) == nil {
		t.Errorf("the history does not hold exactly %d changes", historyChanges)
	}

	r.change(func(s *policy.State) { s.Clock += int64(2 * historyAge) })
	if r.history.find(apex, r.serial()-1) != nil {
		t.Error("old versions stay")
	}
}

func TestNotifyIsPaced(t *testing.T) {
	r := newTestPrimary(t)
	other := newTestPrimary(t)
	began := time.Now()
	other.load(1, "")
	r.enable(policy.ZoneTransfer{Secondaries: []string{other.addr}})
	hosts := 0
	peertest.Await(t, "a zone that keeps changing is notified three times", func() error {
		hosts++
		r.load(hosts, "")
		if other.notifies.Load() < 3 {
			return errors.New("not yet")
		}
		return nil
	})

	if took := time.Since(began); took < 2*notifyInterval { // a slow machine only makes it longer
		t.Errorf("three NOTIFYs within %v", took)
	}
}

func TestStatusNamesProblems(t *testing.T) {
	r, other := newTestPrimary(t), newTestPrimary(t)
	other.enable(loopback)
	other.load(1, "")
	other.load(2, "")
	r.load(1, "")
	r.enable(policy.ZoneTransfer{Secondaries: []string{other.addr}})
	r.await(policy.PeerAhead)
	r.load(2, "")
	r.load(3, "")

	if p := r.await(policy.PeerBehind); !strings.Contains(p.Problem, "REFUSED") || p.BehindSince.IsZero() {
		t.Errorf("a secondary that refuses NOTIFY is %+v", p)
	}

	forbidden := errors.New("forbidden")
	guarded := New(Config{Guard: func(netip.AddrPort) error { return forbidden }})
	if _, err := guarded.QuerySerial(t.Context(), r.state.Secondaries(apex)[0], apex); !errors.Is(err, forbidden) {
		t.Errorf("the guard was ignored: %v", err)
	}
}
