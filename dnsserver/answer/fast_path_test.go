package answer

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// batchPool reuses batches as a worker does, with whatever the last use left in them.
var batchPool = sync.Pool{New: func() any { return new(Batch) }}

// compareWithBatch answers r's last request again through a batch, and returns an error if the response differs. Every
// fixture query goes through it.
func compareWithBatch(r *Responder, v *View, req Request, want []byte) error {
	ahead, other := batchPool.Get().(*Batch), Responder{Options: r.Options}
	defer batchPool.Put(ahead)

	const n = 2 // the second query finds the first one's bookmark
	for i := range n {
		ahead.Add(v, i, req.Packet)
	}

	ahead.Lookup(v, n, r.Signatures, func(int) (netip.Addr, uint64) { return req.Client, req.Rand })
	defer ahead.Release(n)

	for i := range n {
		ahead.PrefetchSignatures(i, r.Signatures)
		req.Asked = &ahead.Asked[i]
		got := other.Respond(v, nil, &req)
		other.Outcome.Cost = r.Outcome.Cost
		if !bytes.Equal(got, want) || other.Outcome != r.Outcome || !slices.Equal(other.Picks(), r.Picks()) {
			return fmt.Errorf("query %x\n ahead %x %+v %v\n alone %x %+v %v", req.Packet, got, other.Outcome, other.Picks(), want, r.Outcome, r.Picks())
		}
	}
	return nil
}

func TestFastPathMatchesResolve(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	l := newFixture(t)
	l.steer("mixed.example.test", "four", "out", "eu")
	l.steer("*.mix.example.test", "four", "us")
	l.put("example.test", "old.example.test", "DNAME wild.example.test.", "A 192.0.2.9")
	l.put("other.test", "to.other.test", "CNAME ns1.example.test.")

	for _, denial := range append([]zonesign.Denial{""}, denials...) {
		if denial != "" {
			l.sign("example.test", denial, dns.ECDSAP256SHA256, dns.ED25519)
		}

		l.publish()
		for _, z := range l.view.snapshot.Zones() {
			for key := range z.Owners.All {
				for i := range 60 {
					l.request.TCP = i%7 == 0
					l.request.Rand = random.Uint64()
					l.request.Keys = keys
					l.request.MaxUDP = uint16(random.IntN(2) * (60 + random.IntN(300)))
					l.request.SigningTime += 86400 / 4
					l.exchangeRaw(variedQuery(random, dnszone.NameOfKey(key).FQDN()))
				}
			}
		}
	}
}

// variedQuery returns a random query for name or a name below it, usually for addresses.
func variedQuery(random *rand.Rand, name string) *dns.Msg {
	oneIn := func(n int) bool { return random.IntN(n) == 0 }
	name = []string{name, name, strings.ToUpper(name), "x.y." + name}[random.IntN(4)]
	q := new(dns.Msg).SetQuestion(name, []uint16{dns.TypeA, dns.TypeA, dns.TypeA, dns.TypeAAAA, dns.TypeDS, dns.TypeANY}[random.IntN(6)])
	if oneIn(20) {
		q.Question[0].Qclass = dns.ClassCHAOS
	}
	if oneIn(4) {
		return q
	}

	opt := q.SetEdns0(1232, !oneIn(3)).IsEdns0()
	opt.SetCo(oneIn(2))
	if oneIn(20) {
		opt.SetVersion(1)
	}
	if oneIn(2) {
		opt.Option = append(opt.Option, &dns.EDNS0_SUBNET{Code: dns.EDNS0SUBNET, Family: 1, SourceNetmask: 24, Address: net.IPv4(byte(random.IntN(224)), 8, 8, 0)})
	}
	if oneIn(2) {
		opt.Option = append(opt.Option, &dns.EDNS0_COOKIE{Code: dns.EDNS0COOKIE, Cookie: "0123456789abcdef"})
	}

	return q
}

func TestNamesOfOneServiceKeepTheirOwnSignatures(t *testing.T) {
	l := newSignedFixture(t, zonesign.DenialNSEC)
	s := policy.Service{Name: dnszone.MustName("one.example.test"), TTL: fixedTTL(30), Steer: policy.Steering{Pool: "four"}}
	s.Names = []dnszone.Name{dnszone.MustName("two.example.test")}
	setInCopy(&l.state.Services, s.ID(), policy.Object[policy.Service]{Rev: 1, Spec: s})
	l.publish()

	for _, name := range []string{"one", "two", "one"} {
		if m := l.exchangeValidated(dnssecQuery(name+".example.test", dns.TypeA)); len(m.Answer) != 2 {
			t.Errorf("want an address and its signature:\n%v", m)
		}
	}
}

func TestAliasOfGlueEndsInAReferral(t *testing.T) {
	l := newFixture(t)
	l.state = stateOf(t, map[string]string{"other.test": otherZone + "to CNAME sub\nsub NS sub\nsub A 192.0.2.1\n"})
	if m := l.restarted().exchange(new(dns.Msg).SetQuestion("to.other.test.", dns.TypeA)); len(m.Answer) != 1 || len(m.Ns) != 1 {
		t.Errorf("want the CNAME and the delegation:\n%v", m)
	}
}
