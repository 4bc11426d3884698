package released

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// A question is a query on behalf of a client.
type question struct {
	name   string
	typ    uint16
	client string // the address of an IPv4 /24, or "" for none
}

func (q question) String() string {
	return strings.TrimSpace(q.name + " " + dns.TypeToString[q.typ] + " " + q.client)
}

func parseQuestion(text string) question {
	f := append(strings.Fields(text), "")
	return question{f[0], dns.StringToType[f[1]], f[2]}
}

// exchange asks the node over TCP, with the DO bit.
func (n *node) exchange(q question) (*dns.Msg, error) {
	m := new(dns.Msg).SetQuestion(q.name, q.typ).SetEdns0(1232, true)
	if q.client != "" {
		opt := m.IsEdns0()
		opt.Option = append(opt.Option, &dns.EDNS0_SUBNET{Code: dns.EDNS0SUBNET, Family: 1, SourceNetmask: 24, Address: net.ParseIP(q.client)})
	}

	reply, _, err := (&dns.Client{Net: "tcp", Timeout: patience}).Exchange(m, n.DNSAddr)
	return reply, err
}

// answer returns the node's response as sorted lines. A signature changes with time, so its line only names the RRset and
// the key. It must be valid now under one of keys.
func (n *node) answer(q question, keys []*dns.DNSKEY) []string {
	n.t.Helper()
	m, err := n.exchange(q)
	if err != nil {
		n.t.Fatalf("%v: %v", q, err)
	}

	lines := []string{fmt.Sprintf("%s, authoritative: %t", dns.RcodeToString[m.Rcode], m.Authoritative)}
	for section, records := range map[string][]dns.RR{"answer": m.Answer, "authority": m.Ns} {
		for _, rr := range records {
			text := rr.String()
			if sig, ok := rr.(*dns.RRSIG); ok {
				text = fmt.Sprintf("%s %s is signed by key %d", sig.Hdr.Name, dns.TypeToString[sig.TypeCovered], sig.KeyTag)
				if !isValid(sig, records, keys) {
					n.t.Errorf("%v: this signature is not valid under the recorded keys: %v", q, sig)
				}
			}
			lines = append(lines, section+": "+strings.Join(strings.Fields(text), " "))
		}
	}

	slices.Sort(lines)
	return lines
}

// isValid reports whether a signature of an RRset among records is current, and made by one of keys.
func isValid(sig *dns.RRSIG, records []dns.RR, keys []*dns.DNSKEY) bool {
	rrset := slices.DeleteFunc(slices.Clone(records), func(rr dns.RR) bool {
		return rr.Header().Name != sig.Hdr.Name || rr.Header().Rrtype != sig.TypeCovered
	})
	return sig.ValidityPeriod(time.Now()) && slices.ContainsFunc(keys, func(k *dns.DNSKEY) bool { return sig.Verify(k, rrset) == nil })
}

// update adds a TXT record to a part's unsigned zone, by a dynamic update with the part's TSIG key. The response must be
// signed with that key too.
func (n *node) update(part, secret, label string) {
	n.t.Helper()
	zone, key := part+".example.org.", part+"."
	rr, err := dns.NewRR(label + "." + zone + " 60 TXT updated")
	must(n.t, err)

	m := new(dns.Msg).SetUpdate(zone)
	m.Insert([]dns.RR{rr})
	m.SetTsig(key, dns.HmacSHA256, 300, time.Now().Unix())

	client := dns.Client{Net: "tcp", Timeout: patience, TsigSecret: map[string]string{key: secret}}
	reply, _, err := client.Exchange(m, n.DNSAddr)
	if err != nil || reply.Rcode != dns.RcodeSuccess || reply.IsTsig() == nil {
		n.t.Fatalf("an update with the TSIG key %s gives the error %v and this response, want a signed NOERROR:\n%v", key, err, reply)
	}
}

// serveDNS serves UDP and TCP on a free port of host until the test ends, and returns the address.
func serveDNS(t *testing.T, host string, handler dns.HandlerFunc) string {
	t.Helper()
	addr := harness.FreeAddr(t, host)
	udp, err := net.ListenPacket("udp", addr)
	must(t, err)
	t.Cleanup(func() { udp.Close() })

	tcp, err := net.Listen("tcp", addr)
	must(t, err)
	t.Cleanup(func() { tcp.Close() })

	go dns.ActivateAndServe(nil, udp, handler)
	go dns.ActivateAndServe(tcp, nil, handler)
	return addr
}

// refuse answers REFUSED. As a node's resolver, it keeps the node's lookups of delegations on this machine.
func refuse(w dns.ResponseWriter, query *dns.Msg) {
	_ = w.WriteMsg(new(dns.Msg).SetRcode(query, dns.RcodeRefused)) // the node retries
}
