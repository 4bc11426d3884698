package answer

import (
	"testing"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/dnsserver/limit"
)

// S-01: an error sent to a spoofable address is no larger than the query, even if that drops the cookie. A client that
// sent a server cookie always gets one back.
func TestErrorsAreSmall(t *testing.T) {
	const client = "0102030405060708"
	for _, name := range []string{"example.org", "example.test"} {
		typ := dns.TypeA
		if name == "example.test" {
			typ = dns.TypeAXFR
		}

		for _, c := range []struct {
			what, options string
			tcp, cookie   bool
		}{
			{"plain", "", false, false},
			{"NSID", "00030000", false, false},
			{"client's cookie", cookieOption(client), false, false},
			{"client's cookie and NSID", cookieOption(client) + "00030000", false, false},
			{"client's cookie, TCP", cookieOption(client), true, true},
			{"bad server cookie", cookieOption(client + "00112233445566778899aabbccddeeff"), false, true},
			{"good server cookie", cookieOption(client + goodCookie(client, now)), false, true},
		} {
			r := newResponder()
			r.NSID = []byte("a name of a server")
			packet := message(0, 1, 0, 0, 1, question(name, typ), opt(0, 0, c.options))
			m, b := respond(t, r, packet, c.tcp)
			if m.Rcode != dns.RcodeRefused || (r.spoofable() && len(b) > len(packet)) || (cookieOf(m) != "") != c.cookie || r.Outcome.Class != limit.Error || r.Outcome.Zone != 0 {
				t.Errorf("%s, %s: %d bytes for %d\n%v", name, c.what, len(b), len(packet), m)
			}
		}
	}
}

// A slipped response has TC and a cookie, but no records.
func TestSlip(t *testing.T) {
	const client = "0102030405060708"
	r := newResponder()
	r.NSID = []byte("ns1")
	respond(t, r, message(0x0100, 1, 0, 0, 1, question("www.example.test", dns.TypeA), opt(0, 0x8000, cookieOption(client)+"00030000"+"0008 0007 0001 18 00 5b0a00")), false)

	m := new(dns.Msg)
	if err := m.Unpack(r.Slip(nil)); err != nil {
		t.Fatal(err)
	}

	o := m.IsEdns0()
	if !m.Truncated || !m.RecursionDesired || m.Rcode != 0 || len(m.Question) != 1 || len(m.Answer)+len(m.Ns) > 0 ||
		cookieOf(m) != client+goodCookie(client, now) || len(o.Option) != 2 || !o.Do() || !r.Outcome.Truncated {
		t.Errorf("slipped\n%v", m)
	}

	respond(t, r, message(0, 1, 0, 0, 0, soaQuestion), false)
	if err := m.Unpack(r.Slip(nil)); err != nil || !m.Truncated || m.IsEdns0() != nil || len(m.Answer) > 0 {
		t.Errorf("slipped\n%v", m)
	}
}

// Rate limiting groups all names of a zone together, by response class.
func TestRateLimitClass(t *testing.T) {
	r := newResponder()
	zone := func(name string, typ uint16) (limit.Class, uint64) {
		respond(t, r, message(0, 1, 0, 0, 0, question(name, typ)), false)
		return r.Outcome.Class, r.Outcome.Zone
	}
	_, apex := zone("EXAMPLE.test", dns.TypeSOA)
	for _, c := range []struct {
		name  string
		typ   uint16
		class limit.Class
	}{
		{"www.example.test", dns.TypeA, limit.Answer},
		{"a.wild.example.test", dns.TypeA, limit.Answer},
		{"b.wild.exAMPle.test", dns.TypeA, limit.Answer},
		{"ns1.example.test", dns.TypeMX, limit.NoData},
		{"no.such.example.test", dns.TypeA, limit.NXDomain},
		{"other.such.example.test", dns.TypeA, limit.NXDomain},
		{"www.cut.example.test", dns.TypeA, limit.Referral},
	} {
		if class, z := zone(c.name, c.typ); class != c.class || z != apex || z == 0 {
			t.Errorf("%s: class %d, want %d; zone %x, want %x", c.name, class, c.class, z, apex)
		}
	}

	for _, c := range []struct {
		name string
		typ  uint16
	}{{"www.example.org", dns.TypeA}, {"example.test", dns.TypeAXFR}, {"example.test", dns.TypeMAILA}} {
		if class, z := zone(c.name, c.typ); class != limit.Error || z != 0 {
			t.Errorf("%s: class %d, zone %x", c.name, class, z)
		}
	}

	r.Respond(steeredView(t), nil, &Request{Packet: message(0, 2, 0, 0, 0), Client: resolver})
	if r.Outcome.Class != limit.Error || r.Outcome.Zone != 0 {
		t.Errorf("malformed: %+v", r.Outcome)
	}
}
