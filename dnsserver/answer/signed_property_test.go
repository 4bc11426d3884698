package answer

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"
	"pgregory.net/rapid"

	"github.com/meridian-gtm/meridian/dnsserver/sign"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

var randomZones = []string{"one.test.", "sub.one.test.", "two.test."}

// randomName draws a name in zone from a few labels, so that names often collide.
func randomName(t *rapid.T, zone string, least, most int) string {
	labels := rapid.SliceOfN(rapid.SampledFrom([]string{"a", "*", "b", "z", `\000`}), least, most).Draw(t, "labels")
	return strings.Join(append(labels, zone), ".")
}

// randomEdit puts an RRset or a service at a random name, or deletes its records.
func (f *fixture) randomEdit(t *rapid.T, zone string, steered bool) {
	name := randomName(t, zone, 1, 3)
	target := randomName(t, rapid.SampledFrom(randomZones).Draw(t, "target"), 0, 2)
	choices := []string{"A 192.0.2.1", "TXT x", "CNAME " + target, "MX 1 Mail." + target, "HTTPS 1 " + target, "", "NSEC stale. A"}
	if name[0] != '*' {
		choices = append(choices, "NS "+target, "NS "+target+"|DS 1 13 2 "+strings.Repeat("ab", 32), "DNAME "+target)
	}
	if f.state.Services.Has(dnszone.MustName(name).String()) {
		f.state.Services = f.state.Services.Copy()
		f.state.Services.Delete(dnszone.MustName(name).String())
	}

	if steered && rapid.IntRange(0, 3).Draw(t, "steer") == 0 {
		f.put(zone, name)
		f.steer(name, rapid.SliceOfNDistinct(rapid.SampledFrom([]string{"us", "four", "out"}), 1, 2, rapid.ID).Draw(t, "pools")...)
		return
	}
	f.put(zone, name, strings.FieldsFunc(rapid.SampledFrom(choices).Draw(t, "records"), func(r rune) bool { return r == '|' })...)
}

// presign replaces a zone with its signed form, as if it had been transferred from a primary.
func (f *fixture) presign(zone string) {
	key := keyOf(zone)
	signer, err := sign.Open(f.state.Signings.Ref(key), unsealPlain)
	f.must(err)
	plain, _ := f.state.Zones.Get(key)
	plain, signed := plain.Copy(), dnszone.New(plain.Name)
	for _, set := range f.state.ServedApex(plain) {
		f.must(plain.Set(plain.Name, set))
	}

	f.must(signer.SignZone(plain, time.Unix(now, 0), func(name dnszone.Name, set dnszone.RRset) bool {
		if o := signed.Owner(name); o != nil && o.Find(set.Type) != nil {
			set.Data = append(set.Data, o.Find(set.Type).Data...)
		}
		return signed.Set(name, set) == nil
	}))
	f.setSecondaryZone(signed)
}

// Random zones of every kind, edited at random, give valid DNSSEC answers to random questions.
func TestSignedAnswersValidate(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		l := newFixture(t, randomZones...)
		l.t = rt
		l.put("one.test.", "sub.one.test.", "NS ns.test.")

		var editable []string
		for _, zone := range randomZones {
			denial := rapid.SampledFrom(append(slices.Clone(denials), "")).Draw(rt, "denial")
			presigned := denial != "" && rapid.IntRange(0, 3).Draw(rt, "presigned") == 3
			for range rapid.IntRange(0, 12).Draw(rt, "names") {
				l.randomEdit(rt, zone, !presigned)
			}

			l.publish()
			if denial != "" {
				l.sign(zone, denial, dns.ECDSAP256SHA256)
			}

			if presigned {
				l.presign(zone)
			} else {
				editable = append(editable, zone)
			}
		}

		for range 3 {
			l.publish()
			fresh := l.restarted()
			for range 8 {
				l.checkRandomQuery(rt, fresh)
			}
			for _, zone := range editable {
				l.randomEdit(rt, zone, true)
			}
		}
	})
}

// checkRandomQuery validates the answer to a random query, and compares it with a restarted node's and with the answer
// without DO.
func (f *fixture) checkRandomQuery(t *rapid.T, fresh *fixture) {
	name := randomName(t, rapid.SampledFrom(randomZones).Draw(t, "zone"), 0, 4)
	if rapid.Bool().Draw(t, "capitals") {
		name = strings.ToUpper(name)
	}

	q := dnssecQuery(name, rapid.SampledFrom([]uint16{
		dns.TypeA, dns.TypeAAAA, dns.TypeTXT, dns.TypeMX, dns.TypeDS, dns.TypeCNAME, dns.TypeDNAME, dns.TypeNS, dns.TypeHTTPS,
		dns.TypeANY, dns.TypeNSEC, dns.TypeRRSIG, dns.TypeNSEC3, dns.TypeDNSKEY,
	}).Draw(t, "type"))
	q.IsEdns0().SetCo(rapid.Bool().Draw(t, "CO"))
	f.request.Rand = rapid.SampledFrom([]uint64{0, 1<<64 - 1}).Draw(t, "rand")
	fresh.request = f.request
	m := f.exchangeValidated(q)
	if !bytes.Equal(f.exchangeRaw(q), fresh.exchangeRaw(q)) {
		t.Fatalf("a node that has just started answers\n%v\nand not\n%v", fresh.exchange(q), m)
	}

	for _, rr := range m.Extra {
		if sig, ok := rr.(*dns.RRSIG); ok {
			_, err := f.validator().verify(sig.SignerName, m.Extra, sig.Hdr.Name, sig.TypeCovered)
			f.must(err)
		}
	}

	q.IsEdns0().SetDo(false)
	data := slices.DeleteFunc(slices.Clone(m.Answer), func(rr dns.RR) bool { return rr.Header().Rrtype == dns.TypeRRSIG })
	plain := f.exchange(q)
	if end := lastTarget(data); end != "" && chainEndsBefore(m, f.validator().zoneOf(end, q.Question[0].Qtype)) {
		plain.Answer, plain.Rcode = plain.Answer[:len(data)], m.Rcode
	}
	if (!dnszone.IsSignatureOrDenial(q.Question[0].Qtype) && !strings.EqualFold(formatRRs(plain.Answer), formatRRs(data))) ||
		strings.Contains(formatRRs(plain.Ns)+formatRRs(plain.Extra), "RRSIG") || (q.IsEdns0().Co() && plain.Rcode != m.Rcode) {
		t.Fatalf("without DO the answer is\n%v\nand with it\n%v", plain, m)
	}
}

// lastTarget returns the target of the CNAME that ends an answer, or "".
func lastTarget(answer []dns.RR) string {
	if len(answer) > 0 {
		if alias, ok := answer[len(answer)-1].(*dns.CNAME); ok {
			return strings.ToLower(alias.Target)
		}
	}
	return ""
}
