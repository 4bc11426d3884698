package answer

import (
	"encoding/hex"
	"fmt"
	"testing"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/dnsserver/cookie"
)

// goodCookie returns, in hexadecimal, the valid server cookie for the test resolver's client cookie at a given time.
func goodCookie(client string, at uint32) string {
	own, err := hex.DecodeString(client)
	if err != nil {
		panic(err)
	}
	var reply [cookie.Size]byte
	keys.Answer(&reply, own, resolver, at)
	return hex.EncodeToString(reply[cookie.ClientSize:])
}

// cookieOption returns a COOKIE option in hexadecimal.
func cookieOption(data string) string { return fmt.Sprintf("000a%04x%s", len(data)/2, data) }

// respond answers a packet with r, so that the caller can inspect r.Outcome.
func respond(t *testing.T, r *Responder, packet []byte, tcp bool) (*dns.Msg, []byte) {
	t.Helper()
	b := r.Respond(steeredView(t), nil, &Request{Packet: packet, Client: resolver, TCP: tcp, Keys: keys, Now: now})
	m := new(dns.Msg)
	if err := m.Unpack(b); err != nil {
		t.Fatalf("unpacking the response: %v: %x", err, b)
	}
	return m, b
}

func cookieOf(m *dns.Msg) string {
	if o := m.IsEdns0(); o != nil {
		for _, o := range o.Option {
			if c, ok := o.(*dns.EDNS0_COOKIE); ok {
				return c.Cookie
			}
		}
	}
	return ""
}

// D-61: a query gets the same answer, with a valid cookie, whether or not its own server cookie is valid.
func TestCookies(t *testing.T) {
	const client = "0102030405060708"
	fresh := client + goodCookie(client, now)
	for _, c := range []struct {
		what, data string
		verified   bool
		reply      string // "" means FORMERR
	}{
		{"client's alone", client, false, fresh},
		{"good", fresh, true, fresh},
		{"half an hour old", client + goodCookie(client, now-1800), true, client + goodCookie(client, now-1800)},
		{"older", client + goodCookie(client, now-1801), true, fresh},
		{"an hour old", client + goodCookie(client, now-3600), true, fresh},
		{"too old", client + goodCookie(client, now-3601), false, fresh},
		{"of a server five minutes ahead", client + goodCookie(client, now+300), true, client + goodCookie(client, now+300)},
		{"from the future", client + goodCookie(client, now+301), false, fresh},
		{"another client's", client + goodCookie("1102030405060708", now), false, fresh},
		{"of the least length", client + "0011223344556677", false, fresh},
		{"of the greatest length", fresh + "00112233445566778899aabbccddeeff", false, fresh},
		{"empty", "", false, ""},
		{"7 bytes", "01020304050607", false, ""},
		{"9 bytes", client + "01", false, ""},
		{"15 bytes", client + "01020304050607", false, ""},
		{"41 bytes", fresh + "00112233445566778899aabbccddeeff00", false, ""},
	} {
		for _, tcp := range []bool{false, true} {
			r := newResponder()
			m, _ := respond(t, r, message(0, 1, 0, 0, 1, soaQuestion, opt(0, 0, cookieOption(c.data))), tcp)
			rcode := dns.RcodeSuccess
			if c.reply == "" {
				rcode = dns.RcodeFormatError
			}
			if m.Rcode != rcode || (len(m.Answer) == 1) != (rcode == 0) || cookieOf(m) != c.reply || r.Outcome.Verified != c.verified {
				t.Errorf("%s, TCP %v: verified %v, answered\n%v", c.what, tcp, r.Outcome.Verified, m)
			}
		}
	}

	// All but the first option are ignored, even malformed ones (RFC 7873 section 5.2).
	m, _ := respond(t, newResponder(), message(0, 1, 0, 0, 1, soaQuestion, opt(0, 0, cookieOption(client)+cookieOption("01"))), false)
	if m.Rcode != 0 || cookieOf(m) != fresh {
		t.Errorf("with a second option: %v", m)
	}

	// No cookie state leaks into the next query.
	r := newResponder()
	respond(t, r, message(0, 1, 0, 0, 1, soaQuestion, opt(0, 0, cookieOption(fresh))), false)
	for _, packet := range [][]byte{message(0, 1, 0, 0, 1, soaQuestion, opt(0, 0, "")), message(0, 1, 0, 0, 0, soaQuestion)} {
		if m, _ := respond(t, r, packet, false); cookieOf(m) != "" || r.Outcome.Verified {
			t.Errorf("without a cookie: verified %v\n%v", r.Outcome.Verified, m)
		}
	}
}

// D-23: a query without a question only requests or checks a cookie.
func TestCookieOnly(t *testing.T) {
	const client = "0102030405060708"
	fresh := client + goodCookie(client, now)
	for _, c := range []struct {
		what, data string
		rcode      int
	}{
		{"client's alone", client, dns.RcodeSuccess},
		{"good", fresh, dns.RcodeSuccess},
		{"bad", client + goodCookie(client, now-3601), dns.RcodeBadCookie},
		{"short", client + "0011223344556677", dns.RcodeBadCookie},
	} {
		for _, tcp := range []bool{false, true} {
			m, b := respond(t, newResponder(), message(0, 0, 0, 0, 1, opt(0, 0, cookieOption(c.data))), tcp)
			if m.Rcode != c.rcode || len(m.Question)+len(m.Answer)+len(m.Ns) > 0 || cookieOf(m) != fresh || m.Authoritative || len(b) != 12+11+28 {
				t.Errorf("%s, TCP %v: answered\n%v", c.what, tcp, m)
			}
		}
	}
}
