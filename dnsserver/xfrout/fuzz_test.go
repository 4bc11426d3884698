package xfrout

import (
	"io"
	"net"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/dnsserver/tsig"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// oneReplyConn is a fake connection to a secondary that returns one reply.
type oneReplyConn struct {
	net.Conn
	reply []byte
}

func (d *oneReplyConn) Write(p []byte) (int, error) { return len(p), nil }
func (d *oneReplyConn) SetDeadline(time.Time) error { return nil }

func (d *oneReplyConn) Read(p []byte) (int, error) {
	n := copy(p, d.reply)
	d.reply = nil
	if n == 0 {
		return 0, io.EOF
	}
	return n, nil
}

// FuzzReply parses arbitrary replies to NOTIFY and SOA queries.
func FuzzReply(f *testing.F) {
	key := &tsig.Key{Name: dnszone.MustName("key"), Algorithm: "hmac-sha256", Secrets: [][]byte{[]byte("secret")}}
	query := new(dns.Msg).SetQuestion("example.org.", dns.TypeSOA)
	query.Id = 1

	for _, rcode := range []int{dns.RcodeSuccess, dns.RcodeNotAuth} {
		m := new(dns.Msg).SetRcode(query, rcode).SetEdns0(1232, false)
		m.Authoritative, m.Compress = true, true
		m.Answer = []dns.RR{&dns.SOA{Hdr: dns.RR_Header{Name: "example.org.", Rrtype: dns.TypeSOA, Class: dns.ClassINET}, Ns: ".", Mbox: ".", Serial: 7}}

		packed, err := m.Pack()
		if err != nil {
			f.Fatal(err)
		}

		f.Add(packed)
		packed, _ = tsig.Sign(packed, key, time.Unix(0, 0))
		f.Add(packed)
	}

	f.Fuzz(func(t *testing.T, reply []byte) {
		for _, key := range []*tsig.Key{nil, key} {
			response, err := roundTrip(&oneReplyConn{reply: reply}, query, key)
			if err != nil {
				continue
			}
			if _, err := serialIn(response); err == nil && key != nil {
				t.Error("took a serial without a valid signature")
			}
		}
	})
}
