package dnsserver

import (
	"crypto/tls"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/dnsserver/tsig"
	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// Request is a dynamic update, NOTIFY, transfer request or TSIG-signed query that was handed to a [Handler]. It is
// valid until the handler returns. Responses are signed if the request was.
type Request struct {
	Msg    *dns.Msg     // has one question, and no TSIG record
	Packet []byte       // the message as it arrived
	Name   dnszone.Name // the question's name
	Client netip.Addr
	TCP    bool                 // with or without TLS
	TLS    *tls.ConnectionState // nil without TLS
	View   *answer.View         // current when the request arrived

	Key     dnszone.Name // name of the TSIG key that signed the request, or ""
	MAC     []byte       // the TSIG signature's MAC
	Expires time.Time    // when the signature stops being accepted

	transport transport
	udpSize   uint16 // the server's largest UDP response
	session   *tsig.Session
	write     func(msg []byte) error
	tally     tally
	answered  bool
	aborted   bool
}

// Response returns a new response with the header, the question, and an OPT record if the request had one.
func (r *Request) Response(rcode int) *dns.Msg {
	m := new(dns.Msg).SetRcode(r.Msg, rcode)
	m.Compress = true
	m.Authoritative = rcode == dns.RcodeSuccess && m.Opcode != dns.OpcodeUpdate
	if opt := r.Msg.IsEdns0(); opt != nil {
		m.SetEdns0(r.udpSize, opt.Do())
	}
	return m
}

// Reply sends a response without records.
func (r *Request) Reply(rcode int) error { return r.Send(r.Response(rcode)) }

// maxReason is the longest text of an extended error, in bytes.
const maxReason = 200

// Fail is like Reply, but adds a reason as an extended DNS error (RFC 8914). It omits the reason if the client's
// address may be spoofed, so that the response is no larger than the request.
func (r *Request) Fail(rcode int, why string) error {
	m := r.Response(rcode)
	if opt := m.IsEdns0(); opt != nil && (r.TCP || r.Key != "") {
		reason := &dns.EDNS0_EDE{ExtraText: strings.ToValidUTF8(why[:min(len(why), maxReason)], "")}
		if rcode == dns.RcodeRefused {
			reason.InfoCode = dns.ExtendedErrorCodeProhibited
		}
		opt.Option = append(opt.Option, reason)
	}
	return r.Send(m)
}

// MaxResponseSize returns the size of the largest message that can be sent to the client, less any TSIG overhead.
func (r *Request) MaxResponseSize() int {
	size := wire.MinUDP
	if r.TCP {
		size = wire.MaxTCP
	} else if opt := r.Msg.IsEdns0(); opt != nil {
		size = max(size, int(min(opt.UDPSize(), r.udpSize)))
	}
	return size - r.session.Overhead()
}

// Send packs and sends a message.
func (r *Request) Send(m *dns.Msg) error {
	msg, err := m.Pack()
	if err != nil {
		return err
	}
	return r.SendPacked(msg)
}

// SendPacked sends a packed message, which it neither modifies nor retains. A response over TCP may consist of many
// messages. Over UDP, a message larger than [Request.MaxResponseSize] is replaced by a truncated one.
func (r *Request) SendPacked(msg []byte) (err error) {
	if len(msg) > r.MaxResponseSize() {
		if r.TCP {
			r.Abort()
			return fmt.Errorf("a DNS message of %d bytes is too large to send", len(msg))
		}

		short := r.Response(int(msg[3] & 0xf))
		short.Truncated = true
		if msg, err = short.Pack(); err != nil {
			return err
		}
		r.tally.truncated++
	}

	if !r.answered {
		r.answered = true
		r.tally.responses[msg[3]&0xf]++
	}
	if err = r.write(r.session.Sign(msg, time.Now())); err != nil {
		r.tally.unsent++
		r.Abort()
	}
	return err
}

// Abort closes the connection when the handler returns, so that the client does not wait for the rest of a response.
func (r *Request) Abort() { r.aborted = true }
