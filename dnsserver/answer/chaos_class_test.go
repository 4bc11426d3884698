package answer

import (
	"testing"

	"github.com/miekg/dns"
)

// D-29: queries of class CH are refused unless a text is configured.
func TestChaos(t *testing.T) {
	ask := func(c Chaos, name string, typ, class uint16) *dns.Msg {
		r := newResponder()
		r.Chaos = c
		q := question(name, typ)
		q[len(q)-1] = byte(class)
		m, _ := respond(t, r, message(0, 1, 0, 0, 1, q, opt(0, 0, "")), true)
		return m
	}

	all := Chaos{Version: "Meridian", ID: "ns1.us-east"}
	for _, c := range []struct {
		name       string
		typ, class uint16
		chaos      Chaos
		want       string
	}{
		{"version.bind", dns.TypeTXT, 3, all, "Meridian"},
		{"VERSION.Server", dns.TypeTXT, 3, all, "Meridian"},
		{"id.server", dns.TypeTXT, 3, all, "ns1.us-east"},
		{"hostname.bind", dns.TypeANY, 3, all, "ns1.us-east"},
		{"version.bind", dns.TypeTXT, 3, Chaos{}, ""},
		{"version.bind", dns.TypeTXT, 3, Chaos{ID: "x"}, ""},
		{"id.server", dns.TypeTXT, 3, Chaos{Version: "x"}, ""},
		{"version.bind", dns.TypeA, 3, all, ""},
		{"x.version.bind", dns.TypeTXT, 3, all, ""},
		{"version.bind", dns.TypeTXT, 1, all, ""},
		{"version.bind", dns.TypeTXT, 4, all, ""},
		{"version.bind", dns.TypeTXT, 255, all, ""},
	} {
		m := ask(c.chaos, c.name, c.typ, c.class)
		if c.want == "" {
			if m.Rcode != dns.RcodeRefused || len(m.Answer) > 0 || m.Authoritative {
				t.Errorf("%s type %d class %d: answered\n%v", c.name, c.typ, c.class, m)
			}
			continue
		}

		txt, ok := new(dns.TXT), false
		if len(m.Answer) == 1 {
			txt, ok = m.Answer[0].(*dns.TXT)
		}
		if !ok || m.Rcode != 0 || !m.Authoritative || txt.Hdr.Class != 3 || txt.Hdr.Ttl != 0 || len(txt.Txt) != 1 || txt.Txt[0] != c.want {
			t.Errorf("%s: answered\n%v", c.name, m)
		}
	}
}
