package answer

import (
	"bytes"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/dnsserver/limit"
	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// formatType formats the records of one type, with example.test. shortened to @.
func formatType(typ uint16, list []dns.RR) string {
	list = slices.DeleteFunc(slices.Clone(list), func(rr dns.RR) bool { return rr.Header().Rrtype != typ })
	return strings.ReplaceAll(formatRRs(list), "example.test.", "@")
}

func TestDenialRecords(t *testing.T) {
	for _, c := range []struct {
		denial zonesign.Denial
		name   string
		typ    uint16
		want   string
	}{
		{"nsec", "www", dns.TypeSRV, `www.@ 60 NSEC @ A MX TXT AAAA RRSIG NSEC`},
		{"nsec", "mixed", dns.TypeNSEC, `mixed.@ 60 NSEC ns1.@ A CNAME RRSIG NSEC`},
		{"nsec", "ext", dns.TypeNSEC, `ext.@ 60 NSEC far.@ CNAME RRSIG NSEC`},
		{"nsec", "mixed", dns.TypeTXT, `mixed.@ 30 NSEC \000.mixed.@ A RRSIG NSEC`},
		{"nsec", "x.mix", dns.TypeTXT, `*.mix.@ 30 NSEC mixed.@ A RRSIG NSEC`},
		{"nsec", "x.cut", dns.TypeA, `cut.@ 60 NSEC ext.@ NS RRSIG NSEC`},
		{"nsec", "wild", dns.TypeA, `ns1.@ 60 NSEC *.wild.@ A RRSIG NSEC`},
		{"nsec", "stale", dns.TypeNSEC, `ns1.@ 60 NSEC *.wild.@ A RRSIG NSEC; @ 60 NSEC alias.@ A NS SOA AAAA RRSIG NSEC DNSKEY`},
		{"compact", "no", dns.TypeA, `no.@ 60 NSEC \000.no.@ RRSIG NSEC NXNAME`},
		{"compact", "wild", dns.TypeA, `wild.@ 60 NSEC \000.wild.@ RRSIG NSEC`},
		{"compact", "x.wild", dns.TypeTXT, `x.wild.@ 60 NSEC \000.x.wild.@ A RRSIG NSEC`},
		{"compact", "x.cut", dns.TypeA, `cut.@ 60 NSEC cut\000.@ NS RRSIG NSEC`},
	} {
		l := newSignedFixture(t, c.denial)
		l.steer("mixed.example.test", "four", "out")
		l.steer("*.mix.example.test", "four", "out")
		l.put("example.test", "stale.example.test", "NSEC www.example.test. A")
		l.publish()
		m := l.exchangeValidated(dnssecQuery(c.name+".example.test", c.typ))
		if got := formatType(dns.TypeNSEC, append(m.Answer, m.Ns...)); got != c.want {
			t.Errorf("%s, %s %s:\n got %s\nwant %s", c.denial, c.name, dns.Type(c.typ), got, c.want)
		}
	}
}

func TestChainsWithNSECStayInTheirZone(t *testing.T) {
	const parent, child = "one.test.", "sub.one.test."
	for _, c := range []struct {
		zone, name, target string
		denial             zonesign.Denial // of the child
		ends               bool
	}{
		{parent, "z", child, zonesign.DenialNSEC, true},
		{parent, "z", child, zonesign.DenialCompact, true},
		{parent, "z", "missing." + child, zonesign.DenialNSEC, true},
		{child, `\000`, "z." + parent, zonesign.DenialNSEC, true},
		{parent, "z", parent, zonesign.DenialNSEC, false},
		{child, "z", parent, zonesign.DenialNSEC3, false},
	} {
		l := newFixture(t, parent, child)
		l.put(parent, child, "NS ns.test.")
		l.put(c.zone, "*."+c.zone, "CNAME "+c.target)
		l.publish()
		l.sign(parent, zonesign.DenialNSEC, dns.ECDSAP256SHA256)
		l.sign(child, c.denial, dns.ECDSAP256SHA256)
		l.publish()

		if m := l.exchangeValidated(dnssecQuery(c.name+"."+c.zone, dns.TypeTXT)); (formatType(dns.TypeSOA, m.Ns) == "") != c.ends {
			t.Errorf("%+v: want a SOA in the authority section: %t; got:\n%v", c, !c.ends, m)
		}
	}
}

func TestCompactNameError(t *testing.T) {
	l := newSignedFixture(t, zonesign.DenialCompact)
	longest := strings.Repeat(strings.Repeat("x", 63)+".", 3) + strings.Repeat("y", 48) + ".example.test"
	for co, want := range map[bool]int{false: dns.RcodeSuccess, true: dns.RcodeNameError} {
		q := dnssecQuery(longest, dns.TypeA)
		q.IsEdns0().SetCo(co)
		if m := l.exchangeValidated(q); m.Rcode != want || m.IsEdns0().Co() != co {
			t.Errorf("with CO %t:\n%v", co, m)
		}
	}
}

func TestOriginalTTLIsTheServicesLargest(t *testing.T) {
	l := newSignedFixture(t, zonesign.DenialNSEC)
	pool := policy.Pool{Name: "flat", Region: "us", Endpoints: []policy.Endpoint{hostname("lb", "target.other.test")}}
	pool.Endpoints[0].Resolve = "flatten"
	setInCopy(&l.state.Pools, pool.Name, policy.Object[policy.Pool]{Rev: 1, Spec: pool})
	service := policy.Service{Name: dnszone.MustName("flat.example.test"), TTL: fixedTTL(900), Steer: policy.Steering{Pool: "flat"}}
	setInCopy(&l.state.Services, service.ID(), policy.Object[policy.Service]{Rev: 1, Spec: service})
	l.publish()

	if sig := l.exchangeValidated(dnssecQuery(service.ID(), dns.TypeA)).Answer[1].(*dns.RRSIG); sig.Hdr.Ttl != 300 || sig.OrigTtl != 900 {
		t.Errorf("want TTL 300 and original TTL 900: %v", sig)
	}
}

func TestSignaturesAreRenewedAndFollowKeys(t *testing.T) {
	l := newSignedFixture(t, zonesign.DenialNSEC3)
	q := dnssecQuery("far.example.test", dns.TypeA)
	for range 3 * 14 {
		l.request.SigningTime += 86400
		left := int64(l.exchangeValidated(q).Answer[1].(*dns.RRSIG).Expiration) - l.request.SigningTime
		if left < 7*86400 || !bytes.Equal(l.exchangeRaw(q), l.restarted().exchangeRaw(q)) {
			t.Fatalf("%d s are left, or another node differs", left)
		}
	}

	l.sign("example.test", zonesign.DenialNSEC, dns.RSASHA256, dns.ED25519)
	l.publish()
	l.exchangeValidated(q)
}

// Presigning covers the answers after a failover, even if the zone changes in between.
func TestFailoverNeedsNoSignature(t *testing.T) {
	l := newSignedFixture(t, zonesign.DenialNSEC)
	q := dnssecQuery("app.example.test", dns.TypeA)
	order := func(first, second string) {
		s := policy.Service{Name: dnszone.MustName("app.example.test"), TTL: fixedTTL(30)}
		s.Steer.Failover = []policy.Branch{{Pool: first}, {Pool: second}}
		setInCopy(&l.state.Services, s.ID(), policy.Object[policy.Service]{Rev: 1, Spec: s})
		l.publish()
	}

	order("us", "eu")
	l.exchangeValidated(q)
	cache, listed := l.responder.Signatures, 0
	for subject := range l.view.PresignSubjects(nil) {
		listed++
		if listed == 1 && !cache.Has(subject, now) {
			t.Error("the service in use does not come first")
		}
		_, err := cache.Sign(subject, now)
		l.must(err)
	}

	before := cache.SignatureCount()
	l.put("example.test", "new.example.test", "TXT x")
	setInCopy(&l.state.Signings, keyOf("example.test"), *l.state.Signings.Ref(keyOf("example.test")))
	order("eu", "us")
	if m := l.exchangeValidated(q); len(m.Answer) != 3 || cache.SignatureCount() != before {
		t.Errorf("%d new signatures for\n%v", cache.SignatureCount()-before, m)
	}
}

func TestInventedNamesLoseTheBudgetFirst(t *testing.T) {
	l := newSignedFixture(t, zonesign.DenialCompact)
	l.request.TCP, l.request.Budget = false, limit.NewBudget(5)
	invented := func(i int) *dns.Msg { return dnssecQuery(fmt.Sprintf("x%d.example.test", i), dns.TypeA) }
	for i := range 100 {
		l.exchangeRaw(invented(i))
	}

	if m := l.exchange(invented(100)); !m.Truncated || len(m.Ns) > 0 {
		t.Errorf("beyond the budget:\n%v", m)
	}

	l.exchangeValidated(invented(0))
	l.exchangeValidated(dnssecQuery("www.example.test", dns.TypeA))
	l.request.Mono += int64(time.Second)
	l.exchangeValidated(invented(100))
}

func TestSignedResponsesAreWholeOrTruncated(t *testing.T) {
	l := newSignedFixture(t, zonesign.DenialNSEC3)
	l.request.TCP = false
	for _, name := range []string{"far", "x.wild", "no.ns1", "x.cut"} {
		for l.request.MaxUDP = 60; l.request.MaxUDP < 900; l.request.MaxUDP += 13 {
			q := dnssecQuery(name+".example.test", dns.TypeAAAA)
			if m := l.exchange(q); len(l.exchangeRaw(q)) > int(l.request.MaxUDP) || (m.Truncated && len(m.Answer)+len(m.Ns) > 0) {
				t.Fatalf("within %d bytes:\n%v", l.request.MaxUDP, m)
			} else if !m.Truncated {
				l.exchangeValidated(q)
			}
		}
	}
}

func TestLargeZoneIsHashedInTheBackground(t *testing.T) {
	l := newFixture(t)
	zone := otherZone + fmt.Sprintf("$GENERATE 1-%d h$ A 192.0.2.1\n", maxSyncHashNames)
	l.state = stateOf(t, map[string]string{"other.test": zone})
	l.sign("other.test", zonesign.DenialNSEC3, dns.ED25519)
	l.publish()
	l.put("other.test", "new.other.test", "TXT x")
	l.publish()

	q := dnssecQuery("new.other.test", dns.TypeA)
	if m := l.exchange(q); l.responder.Outcome.Obstacle != Hashing || !m.Truncated {
		l.must(l.validator().validate(m))
	}

	l.exchangeValidated(dnssecQuery("h1.other.test", dns.TypeA))
	<-l.view.signed[dnszone.MustName("other.test")].nsec3.done
	l.exchangeValidated(q)
}

func TestExpiredZone(t *testing.T) {
	l := newFixture(t)
	l.put("other.test", "to.other.test", "CNAME ns1.example.test.")
	setInCopy(&l.state.Fetched, keyOf("example.test"), policy.SecondaryZoneState{Zone: dnszone.MustName("example.test"), Expired: true})
	l.publish()

	for _, name := range []string{"ns1", "www", "no", "x.cut"} {
		if m := ask(t, l.view, name+".example.test", dns.TypeA); m.Rcode != dns.RcodeServerFailure || len(m.Answer)+len(m.Ns) > 0 {
			t.Errorf("want SERVFAIL:\n%v", m)
		}
	}

	if m := ask(t, l.view, "to.other.test", dns.TypeA); len(m.Answer) != 1 {
		t.Errorf("the chain goes on in the expired zone:\n%v", m)
	}
}

// signedByBIND returns example.test as signed by dnssec-signzone.
func signedByBIND(t *testing.T, zone, options string) *dnszone.Zone {
	if _, err := exec.LookPath("dnssec-signzone"); err != nil {
		t.Skip("dnssec-signzone is not installed (Debian: apt-get install bind9-utils)")
	}

	cmd := exec.Command("sh", "-c", "dnssec-keygen -a 13 -f KSK example.test >&2 && dnssec-signzone -S -z -o example.test -f - "+options+" zone")
	var log bytes.Buffer
	cmd.Dir, cmd.Stderr = t.TempDir(), &log
	if err := os.WriteFile(filepath.Join(cmd.Dir, "zone"), []byte(zone), 0o600); err != nil {
		t.Fatal(err)
	}

	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("signing the zone with BIND: %v: %s", err, &log)
	}

	z, _ := stateOf(t, map[string]string{"example.test": string(out)}).Zones.Get(keyOf("example.test"))
	return z
}

// A zone validates with BIND's signatures, and again after Meridian takes over signing.
func TestZonesSignedByBIND(t *testing.T) {
	zone := steeredZone + "*.wild 77 TXT x\na.b.deep NS ns1\nsafe NS ns1\nold DNAME wild\nsafe DS 1 13 2 " + strings.Repeat("ab", 32) + "\n"
	for _, options := range []string{"", "-3 c0ffee -H 7", "-3 ab -H 1 -A"} {
		l, z := newFixture(t), signedByBIND(t, zone, options)
		l.state, l.request.SigningTime = policy.NewState(), time.Now().Unix()
		l.setSecondaryZone(z)

		for range 2 {
			l.publish()
			for key, o := range z.Owners.All {
				name := dnszone.NameOfKey(key).FQDN()
				for _, typ := range []uint16{dns.TypeTXT, dns.TypeDS, dns.TypeANY} {
					l.exchangeValidated(dnssecQuery("x."+name, typ))
					if m := l.exchangeValidated(dnssecQuery(name, typ)); isNSEC3Only(o) && m.Rcode != dns.RcodeNameError {
						t.Errorf("%q: the owner of an NSEC3 record exists:\n%v", options, m)
					}
				}
			}
			l.sign("example.test", zonesign.DenialNSEC, dns.ECDSAP256SHA256)
		}
	}
}

func TestBatchDecisionIsUsedForTheAnswer(t *testing.T) {
	l := newSignedFixture(t, zonesign.DenialNSEC)
	l.steer("both.example.test", "four", "us")
	l.publish()
	ahead, q := new(Batch), dnssecQuery("both.example.test", dns.TypeA)
	l.exchangeValidated(q)

	for rand, want := range map[uint64]string{1: "203.0.113.4", 1<<64 - 1: "203.0.113.1"} {
		allocations := testing.AllocsPerRun(3, func() {
			ahead.Add(l.view, 0, l.request.Packet)
			ahead.Lookup(l.view, 1, l.responder.Signatures, func(int) (netip.Addr, uint64) { return resolver, rand })
		})
		l.request.Asked = &ahead.Asked[0]
		if got := l.exchangeValidated(q).Answer[0].(*dns.A).A.String(); got != want || allocations > 0 {
			t.Errorf("%s with %v allocations, want %s with none", got, allocations, want)
		}
	}
}

// queryFunc returns a function that answers the same query on each call.
func (f *fixture) queryFunc(name string) func() {
	f.exchangeValidated(dnssecQuery(name+".example.test", dns.TypeA))
	buffer := make([]byte, 0, 1232+wire.Slack)
	return func() { f.responder.Respond(f.view, buffer, &f.request) }
}

func TestSignedAnswersDoNotAllocate(t *testing.T) {
	for _, denial := range denials {
		l := newSignedFixture(t, denial)
		for _, name := range []string{"www", "far", "ext", "x.wild", "wild", "no", "x.cut"} {
			if n := testing.AllocsPerRun(20, l.queryFunc(name)); n > 0 {
				t.Errorf("%s, %s: %v allocations", denial, name, n)
			}
		}
	}
}

func BenchmarkSigned(b *testing.B) {
	for _, denial := range denials {
		for kind, name := range map[string]string{"steered": "www", "nxdomain": "no"} {
			b.Run(string(denial)+"/"+kind, func(b *testing.B) {
				respond := newSignedFixture(b, denial).queryFunc(name)
				for b.Loop() {
					respond()
				}
			})
		}
	}
}
