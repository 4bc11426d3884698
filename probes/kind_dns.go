package probes

import (
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// probeDNS sends one query and checks the response's rcode and answers.
func probeDNS(ctx context.Context, t *Target) error {
	c := t.Check.Monitor.DNS
	q := new(dns.Msg)
	q.SetQuestion(dns.Fqdn(t.expandService(c.Name)), dns.StringToType[c.Type])
	q.RecursionDesired = c.Recursion
	if c.Protocol == "udp" {
		q.SetEdns0(1232, false)
	}

	want, err := parseExpectedAnswers(q.Question[0], c.Answers)
	if err != nil {
		return err
	}

	conn, err := t.dialTo(ctx, c.Protocol, t.Check.Host, t.port(c.Port))
	if err != nil {
		return err
	}
	defer conn.Close()
	defer closeOnDone(ctx, conn)()

	resp, err := t.exchangeDNS(conn, q)
	if err != nil {
		return err
	}
	return checkDNSResponse(resp, c, want)
}

// exchangeDNS sends a query and waits for its response. Over UDP it ignores datagrams that do not match the query.
func (t *Target) exchangeDNS(conn net.Conn, q *dns.Msg) (*dns.Msg, error) {
	d := &dns.Conn{Conn: conn, UDPSize: 1232}
	if err := d.WriteMsg(q); err != nil {
		return nil, sanitizeError(err, monitor.CauseProtocol, "the query cannot be encoded")
	}

	sent := time.Now()
	_, isUDP := conn.(*net.UDPConn)
	for strays := 0; ; strays++ {
		var resp *dns.Msg
		raw, err := d.ReadMsgHeader(nil)
		if err == nil {
			resp, err = unpackResponse(raw, q.Question[0].Qtype)
		}
		if t.Trace.FirstByte == 0 {
			t.Trace.FirstByte = time.Since(sent)
		}
		if err == nil && resp.Response && resp.Id == q.Id && len(resp.Question) == 1 && sameQuestion(resp.Question[0], q.Question[0]) {
			t.Trace.Status = dns.RcodeToString[resp.Rcode]
			return resp, nil
		}

		mismatch := err == nil || sanitizeError(err, monitor.CauseProtocol, notDNSText).Error() == notDNSText
		switch {
		case mismatch && isUDP && strays < maxStrayDatagrams:
		case mismatch:
			return nil, fail(monitor.CauseProtocol, 0, notDNSText)
		default:
			return nil, sanitizeError(err, monitor.CauseProtocol, notDNSText)
		}
	}
}

// maxStrayDatagrams is how many datagrams that do not match the query are ignored.
const maxStrayDatagrams = 100

// unpackResponse is like Msg.Unpack, but keeps only the question, the rcode and the answers of one type.
// Name compression lets other records, such as HIP, expand a thousandfold.
func unpackResponse(raw []byte, qtype uint16) (*dns.Msg, error) {
	count := func(section int) int { return int(binary.BigEndian.Uint16(raw[4+2*section:])) }
	off := skipName(raw, 12) + 4
	if off > len(raw) || count(0) != 1 {
		return nil, dns.ErrBuf
	}

	m := new(dns.Msg)
	if err := m.Unpack(append(append(raw[:6:6], make([]byte, 6)...), raw[12:off]...)); err != nil {
		return nil, err
	}

	for i := 0; i < count(1)+count(2)+count(3) && off < len(raw); i++ {
		fixed := skipName(raw, off) // type, class, TTL and length
		if fixed+10 > len(raw) {
			return nil, dns.ErrBuf
		}

		switch rrtype := binary.BigEndian.Uint16(raw[fixed:]); {
		case rrtype == dns.TypeOPT:
			m.Rcode |= int(raw[fixed+4]) << 4
		case rrtype == qtype && i < count(1):
			rr, _, err := dns.UnpackRR(raw, off)
			if err != nil {
				return nil, err
			}
			m.Answer = append(m.Answer, rr)
		}

		off = fixed + 10 + int(binary.BigEndian.Uint16(raw[fixed+8:]))
		if off > len(raw) {
			return nil, dns.ErrBuf
		}
	}

	return m, nil
}

// skipName returns the offset after the name at off, which may be past the end of raw.
func skipName(raw []byte, off int) int {
	for off < len(raw) && raw[off] != 0 {
		if raw[off] >= 0xc0 {
			return off + 2
		}
		off += 1 + int(raw[off])
	}
	return off + 1
}

const notDNSText = "the response is not DNS, or does not match the query"

func sameQuestion(a, b dns.Question) bool {
	return strings.EqualFold(a.Name, b.Name) && a.Qtype == b.Qtype && a.Qclass == b.Qclass
}

// parseExpectedAnswers parses a monitor's expected answers as record data of the question's name and type.
func parseExpectedAnswers(q dns.Question, answers []string) ([]dns.RR, error) {
	var list []dns.RR
	for i, a := range answers {
		rr, err := dns.NewRR(q.Name + " 0 IN " + dns.TypeToString[q.Qtype] + " " + a)
		if err != nil || rr == nil {
			return nil, notSent(`not probed: entry %d in the DNS monitor's "answers" list is not valid data for a record of type %s`, i+1, dns.TypeToString[q.Qtype])
		}
		list = append(list, rr)
	}
	return list, nil
}

// checkDNSResponse returns an error unless resp has an expected rcode and, if want is not empty, one of its records.
func checkDNSResponse(resp *dns.Msg, c *monitor.DNSCheck, want []dns.RR) error {
	code, ok := dns.RcodeToString[resp.Rcode]
	if !ok {
		code = fmt.Sprintf("code %d", resp.Rcode)
	}
	if !slices.Contains(c.RCode, code) {
		return fail(monitor.CauseContent, 0, "%s, expected %s", code, strings.Join(c.RCode, " or "))
	}
	if len(want) == 0 {
		return nil
	}

	count := 0
	for _, rr := range resp.Answer {
		if rr.Header().Rrtype != dns.StringToType[c.Type] {
			continue // such as a CNAME record
		}

		count++
		for _, w := range want {
			*w.Header() = *rr.Header() // compare only the record data
			if dns.IsDuplicate(w, rr) {
				return nil
			}
		}
	}

	if resp.Truncated {
		return fail(monitor.CauseContent, 0, "the response is truncated; use protocol: tcp in the monitor")
	}
	return fail(monitor.CauseContent, 0, "none of the %d %s records in the response matches the monitor's expected answers", count, c.Type)
}
