package conformance

import (
	"bytes"
	be "encoding/binary"
	"encoding/hex"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// rawMessage builds a DNS message from its flags, its four section counts and its body. It validates nothing.
func rawMessage(flags uint16, qd, an, ns, ar int, parts ...[]byte) []byte {
	b := []byte{0, 0}
	for _, v := range []uint16{flags, uint16(qd), uint16(an), uint16(ns), uint16(ar)} {
		b = be.BigEndian.AppendUint16(b, v)
	}
	return append(b, bytes.Join(parts, nil)...)
}

// rawQuestion returns a question section entry in wire format.
func rawQuestion(name string, typ, class uint16) []byte {
	b := make([]byte, 300)
	n, err := dns.PackDomainName(name, b, 0, nil, false)
	if err != nil {
		panic(err)
	}
	return be.BigEndian.AppendUint16(be.BigEndian.AppendUint16(b[:n], typ), class)
}

// rawOPT returns an OPT record with a version, flags, and options given in hexadecimal.
func rawOPT(version uint8, flags uint16, options string) []byte {
	data, err := hex.DecodeString(strings.ReplaceAll(options, " ", ""))
	if err != nil {
		panic(err)
	}
	b := be.BigEndian.AppendUint16([]byte{0, 0, 41, 4, 208, 0, version}, flags)
	return append(be.BigEndian.AppendUint16(b, uint16(len(data))), data...)
}

var messageZone = harness.ZoneText{Name: "msg.test", Text: `$TTL 300
@ SOA ns hostmaster 1 3600 600 86400 60
@ NS ns
@ TXT "here"
ns A 192.0.2.53
`}

var (
	questionSOA = rawQuestion("msg.test.", dns.TypeSOA, 1)
	questionA   = rawQuestion("ns.msg.test.", dns.TypeA, 1)
)

// messageCases covers D-01 to D-38. BIND, NSD and Knot DNS get the same messages. Where they disagree, or Meridian
// differs from them, own is Meridian's response and why is the reason. docs/reference/guarantees.md lists the same differences.
var messageCases = []struct {
	id     string
	packet []byte
	own    string
	why    string
}{
	{"D-01 SOA", rawMessage(0, 1, 0, 0, 0, questionSOA), "", ""},
	{"D-02 type 1000", rawMessage(0, 1, 0, 0, 0, rawQuestion("msg.test.", 1000, 1)), "", ""},
	{"D-03 CD", rawMessage(0x10, 1, 0, 0, 0, questionSOA), "", ""},
	{"D-04 AD", rawMessage(0x20, 1, 0, 0, 0, questionSOA), "", ""},
	{"D-05 Z", rawMessage(0x40, 1, 0, 0, 0, questionSOA), "", ""},
	{"D-06 RD", rawMessage(0x100, 1, 0, 0, 0, questionSOA), "", ""},
	{"D-07 opcode 15", rawMessage(15<<11, 0, 0, 0, 0), "", ""},
	{"D-09 EDNS", rawMessage(0, 1, 0, 0, 1, questionSOA, rawOPT(0, 0, "")), "", ""},
	{"D-10 EDNS 1", rawMessage(0, 1, 0, 0, 1, questionSOA, rawOPT(1, 0, "")), "", ""},
	{"D-11 unknown option", rawMessage(0, 1, 0, 0, 1, questionSOA, rawOPT(0, 0, "0064 0000")), "", ""},
	{"D-12 unknown EDNS flag", rawMessage(0, 1, 0, 0, 1, questionSOA, rawOPT(0, 0x40, "")), "", ""},
	{"D-13 EDNS 1, unknown flag", rawMessage(0, 1, 0, 0, 1, questionSOA, rawOPT(1, 0x40, "")), "", ""},
	{"D-14 EDNS 1, unknown option", rawMessage(0, 1, 0, 0, 1, questionSOA, rawOPT(1, 0, "0064 0000")), "", ""},
	{"D-16 DO", rawMessage(0, 1, 0, 0, 1, questionSOA, rawOPT(0, 0x8000, "")), "", ""},
	{"D-17 EDNS 1, DO", rawMessage(0, 1, 0, 0, 1, questionSOA, rawOPT(1, 0x8000, "")), "", ""},
	{"D-20 a response", rawMessage(0x8000, 1, 0, 0, 0, questionSOA), "", ""},
	{"D-20 11 bytes", make([]byte, 11), "", ""},
	{"D-21 a question promised", rawMessage(0, 1, 0, 0, 0), "", ""},
	{"D-22 two questions", rawMessage(0, 2, 0, 0, 0, questionSOA, questionA), "", ""},
	{"D-23 no question", rawMessage(0, 0, 0, 0, 0), "", ""},
	{"D-24 two OPTs", rawMessage(0, 1, 0, 0, 2, questionSOA, rawOPT(0, 0, ""), rawOPT(0, 0, "")), "", ""},
	{"D-24 OPT with a name", rawMessage(0, 1, 0, 0, 1, questionSOA, []byte("\x01a"), rawOPT(0, 0, "")), "", ""},
	{"D-24 option beyond RDLENGTH", rawMessage(0, 1, 0, 0, 1, questionSOA, rawOPT(0, 0, "0064 0010 01")), "", ""},
	{"D-25 pointer to itself", rawMessage(0, 1, 0, 0, 0, []byte{0xc0, 12, 0, 1, 0, 1}), "", ""},
	{"D-25 label type 01", rawMessage(0, 1, 0, 0, 0, []byte{0x41, 'a', 0, 0, 1, 0, 1}), "", ""},
	{"D-25 name of 257 bytes", rawMessage(0, 1, 0, 0, 0, bytes.Repeat([]byte("\x01a"), 128), []byte{0, 0, 1, 0, 1}), "", ""},
	{"D-25 name cut off", rawMessage(0, 1, 0, 0, 0, []byte("\x03msg\x04te")), "", ""},
	{"D-26 bytes after the message", rawMessage(0, 1, 0, 0, 0, questionSOA, []byte("after")), "", ""},
	{"D-27 NOTIFY", rawMessage(4<<11, 1, 0, 0, 0, questionSOA), "REFUSED", "no two agree; a primary takes no NOTIFY"},
	{"D-28 UPDATE", rawMessage(5<<11, 1, 0, 0, 0, questionSOA), "REFUSED", "no two agree"},
	{"D-28 STATUS", rawMessage(2<<11, 1, 0, 0, 0, questionSOA), "", ""},
	{"D-28 IQUERY", rawMessage(1<<11, 0, 0, 0, 0), "", ""},
	{"D-28 DSO", rawMessage(6<<11, 0, 0, 0, 0), "", ""},
	{"D-29 class CH", rawMessage(0, 1, 0, 0, 0, rawQuestion("other.name.", dns.TypeTXT, 3)), "", ""},
	{"D-29 class HS", rawMessage(0, 1, 0, 0, 0, rawQuestion("msg.test.", dns.TypeTXT, 4)), "", ""},
	{"D-29 class ANY", rawMessage(0, 1, 0, 0, 0, rawQuestion("msg.test.", dns.TypeSOA, 255)), "REFUSED", "no two agree"},
	{"D-29 class NONE", rawMessage(0, 1, 0, 0, 0, rawQuestion("msg.test.", dns.TypeSOA, 254)), "", ""},
	{"D-29 class 0", rawMessage(0, 1, 0, 0, 0, rawQuestion("msg.test.", dns.TypeSOA, 0)), "", ""},
	{"D-30 TC and an RCODE", rawMessage(0x020f, 1, 0, 0, 0, questionSOA), "", ""},
	{"D-30 AA and RA", rawMessage(0x0480, 1, 0, 0, 0, questionSOA), "", ""},
	{"D-31 OPT", rawMessage(0, 1, 0, 0, 0, rawQuestion("msg.test.", 41, 1)), "FORMERR", "as BIND: a meta type is no question"},
	{"D-31 TSIG", rawMessage(0, 1, 0, 0, 0, rawQuestion("msg.test.", 250, 1)), "FORMERR", "as BIND: a meta type is no question"},
	{"D-31 TKEY", rawMessage(0, 1, 0, 0, 0, rawQuestion("msg.test.", 249, 1)), "FORMERR", "as BIND: a meta type is no question"},
	{"D-31 NXNAME", rawMessage(0, 1, 0, 0, 0, rawQuestion("msg.test.", 128, 1)), "FORMERR", "as BIND (RFC 9824 section 3.5)"},
	{"D-31 MAILA", rawMessage(0, 1, 0, 0, 0, rawQuestion("msg.test.", dns.TypeMAILA, 1)), "NOTIMP", "as BIND: obsolete"},
	{"D-31 MAILB", rawMessage(0, 1, 0, 0, 0, rawQuestion("msg.test.", dns.TypeMAILB, 1)), "NOTIMP", "as BIND: obsolete"},
	{"D-31 type 0", rawMessage(0, 1, 0, 0, 0, rawQuestion("msg.test.", 0, 1)), "", ""},
	{"D-31 type 65535", rawMessage(0, 1, 0, 0, 0, rawQuestion("msg.test.", 65535, 1)), "", ""},
	{"D-34 elsewhere", rawMessage(0, 1, 0, 0, 0, rawQuestion("www.example.org.", dns.TypeA, 1)), "", ""},
	{"D-34 elsewhere, EDNS", rawMessage(0, 1, 0, 0, 1, rawQuestion("www.example.org.", dns.TypeA, 1), rawOPT(0, 0, "")), "", ""},
	{"D-34 the root", rawMessage(0, 1, 0, 0, 0, rawQuestion(".", dns.TypeNS, 1)), "", ""},
	{"D-36 AXFR over UDP", rawMessage(0, 1, 0, 0, 0, rawQuestion("msg.test.", dns.TypeAXFR, 1)), "REFUSED", "as BIND: it is not only UDP that has none"},
	{"D-37 ANY", rawMessage(0, 1, 0, 0, 0, rawQuestion("msg.test.", dns.TypeANY, 1)), "", ""},
	{"D-38 NXDOMAIN", rawMessage(0, 1, 0, 0, 0, rawQuestion("none.msg.test.", dns.TypeA, 1)), "", ""},
	{"record in the answer section", rawMessage(0, 1, 1, 0, 0, questionSOA, []byte{0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, 1, 2, 3, 4}), "", ""},
	{"record in the authority section", rawMessage(0, 1, 0, 1, 0, questionSOA, []byte{0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, 1, 2, 3, 4}), "", ""},
	{"record in the additional section", rawMessage(0, 1, 0, 0, 1, questionSOA, []byte{0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, 1, 2, 3, 4}), "", ""},
	{"EDNS size 0", rawMessage(0, 1, 0, 0, 1, questionSOA, []byte{0, 0, 41, 0, 0, 0, 0, 0, 0, 0, 0}), "", ""},
	{"EDNS option of no bytes cut off", rawMessage(0, 1, 0, 0, 1, questionSOA, rawOPT(0, 0, "0064")), "", ""},
}

// describeResponse returns the RCODE, flags, counts and EDNS fields of a response as text for comparison.
func describeResponse(b []byte) string {
	if b == nil {
		return "no response"
	}
	if len(b) == 12 { // an error counts the same with or without the question
		return dns.RcodeToString[int(b[3]&15)]
	}

	m := new(dns.Msg)
	if err := m.Unpack(b); err != nil {
		return "does not parse: " + err.Error()
	}

	text := dns.RcodeToString[m.Rcode]
	for _, f := range []struct {
		set  bool
		name string
	}{{m.Authoritative, "aa"}, {m.Truncated, "tc"}, {m.RecursionDesired, "rd"}, {m.RecursionAvailable, "ra"}, {m.Zero, "z"}, {m.AuthenticatedData, "ad"}, {m.CheckingDisabled, "cd"}} {
		if f.set {
			text += " " + f.name
		}
	}

	if m.Rcode == dns.RcodeSuccess || len(m.Answer)+len(m.Ns) > 0 {
		text += fmt.Sprintf(", %d/%d/%d", len(m.Question), len(m.Answer), len(m.Ns))
	}

	if o := m.IsEdns0(); o != nil {
		text += fmt.Sprintf(", EDNS %d", o.Version())
		if o.Do() {
			text += " do"
		}
		if flags := o.Hdr.Ttl & 0x7fff; flags != 0 {
			text += fmt.Sprintf(" flags %x", flags)
		}

		for _, option := range o.Option {
			if option.Option() != dns.EDNS0EDE {
				text += fmt.Sprintf(" option %d", option.Option())
			}
		}
	}

	return text
}

func TestMessages(t *testing.T) {
	peers := startReferenceServers(t, []harness.ZoneText{messageZone})
	c := harness.StartSingleNode(t)
	c.Must(c.PutZone(messageZone))

	servers := append([]nameserver{{"meridian", c.Nodes[0].DNSAddr}}, peers...)
	for _, m := range messageCases {
		got := make([]string, len(servers))
		conforms := func(timeout time.Duration) bool {
			count := map[string]int{}
			for i, s := range servers {
				got[i] = describeResponse(exchangeRaw(t, s.addr, m.packet, timeout))
				if i > 0 {
					count[got[i]]++
				}
			}
			agree := count[got[0]] >= 2
			return (agree && m.own == "") || (!agree && got[0] == m.own)
		}

		// On a busy machine a late response looks like none, so a missing one gets a longer wait.
		if conforms(400*time.Millisecond) || (slices.Contains(got, describeResponse(nil)) && conforms(5*time.Second)) {
			continue
		}
		t.Errorf("%s (expected of Meridian alone: %q %s)\n  meridian %s\n  named    %s\n  nsd      %s\n  knotd    %s", m.id, m.own, m.why, got[0], got[1], got[2], got[3])
	}
}

// exchangeRaw sends a packet over UDP, twice at most, and returns the response, or nil if none comes.
func exchangeRaw(t *testing.T, addr string, packet []byte, timeout time.Duration) []byte {
	t.Helper()
	conn, err := net.Dial("udp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()

	buf := make([]byte, 4096)
	for range 2 {
		if _, err := conn.Write(packet); err != nil {
			t.Fatal(err)
		}
		_ = conn.SetReadDeadline(time.Now().Add(timeout))
		if n, err := conn.Read(buf); err == nil {
			return buf[:n]
		}
	}

	return nil
}
