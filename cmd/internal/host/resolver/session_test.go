package resolver

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/miekg/dns"
)

func TestAliases(t *testing.T) {
	alias := func(from, to string) dns.RR {
		return &dns.CNAME{Hdr: dns.RR_Header{Name: from, Rrtype: dns.TypeCNAME, Class: dns.ClassINET, Ttl: 60}, Target: to}
	}

	for _, last := range []string{"backup.example.net", "lb.example.net"} { // the second is a loop
		synctest.Test(t, func(t *testing.T) {
			chain := []dns.RR{alias("www.gtm.example.net.", last+"."), alias(question.Name, "WWW.gtm.example.net.")}
			f := New([]string{"first"})
			f.exchange = func(_ context.Context, _, _ string, q dns.Question) (*dns.Msg, error) {
				if q == question && last+"." == question.Name {
					return respond(q, dns.RcodeServerFailure), nil
				}

				m := respond(q, dns.RcodeSuccess)
				m.Answer = slices.DeleteFunc(slices.Clone(chain), func(rr dns.RR) bool {
					return q.Qtype == dns.TypeCNAME && rr.Header().Name != q.Name
				})
				return m, nil
			}

			f.NewSession().resolve("udp", question)
			synctest.Wait() // for the diagnosis of a failure

			s := f.NewSession()
			s.resolve("udp", question)
			if got, want := s.Aliases(t.Context(), "LB.example.net"), []string{"www.gtm.example.net", last}; !slices.Equal(got, want) {
				t.Errorf("Aliases = %q, want %q", got, want)
			}
		})
	}
}
