package harness

import (
	be "encoding/binary"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"
)

// WWWQuery returns a query for www.example.com A with the given EDNS client subnet.
func WWWQuery(client string) *dns.Msg {
	q := new(dns.Msg).SetQuestion("www.example.com.", dns.TypeA)
	q.RecursionDesired = false
	q.SetEdns0(1232, false)
	ip, prefix, _ := net.ParseCIDR(client)
	bits, _ := prefix.Mask.Size()
	q.IsEdns0().Option = append(q.IsEdns0().Option, &dns.EDNS0_SUBNET{Code: dns.EDNS0SUBNET, Family: 1, SourceNetmask: uint8(bits), Address: ip.To4()})
	return q
}

// AnswerAddresses returns the addresses of the A records in the answer section.
func AnswerAddresses(m *dns.Msg) []string {
	var list []string
	for _, rr := range m.Answer {
		if a, ok := rr.(*dns.A); ok {
			list = append(list, a.A.String())
		}
	}
	return list
}

// QueryWWW queries node i once for www.example.com on behalf of a client subnet, and returns the addresses.
func (c *Cluster) QueryWWW(i int, client string) ([]string, error) {
	a, _, err := (&dns.Client{Timeout: 2 * time.Second}).Exchange(WWWQuery(client), c.Nodes[i].DNSAddr)
	if err != nil {
		return nil, err
	}
	if a.Rcode != dns.RcodeSuccess {
		return nil, fmt.Errorf("rcode %s", dns.RcodeToString[a.Rcode])
	}
	return AnswerAddresses(a), nil
}

// PackQuery returns a non-recursive query in wire format.
func PackQuery(t *testing.T, name string, typ uint16, edns bool) []byte {
	t.Helper()
	q := new(dns.Msg).SetQuestion(name, typ)
	q.RecursionDesired = false
	if edns {
		q.SetEdns0(1232, false)
	}

	b, err := q.Pack()
	if err != nil {
		t.Fatalf("packing a query for %s: %v", name, err)
	}
	return b
}

// AwaitAddress waits until the server at addr answers an A query for ready. name identifies the server in errors.
func AwaitAddress(t *testing.T, name, addr, ready string) {
	t.Helper()
	Eventually(t, 120*time.Second, name+" answers", func() error {
		a, _, err := new(dns.Client).Exchange(new(dns.Msg).SetQuestion(ready+".", dns.TypeA), addr)
		if err == nil && len(a.Answer) != 1 {
			err = fmt.Errorf("it answers %v", a)
		}
		return err
	})
}

// AwaitResponse waits until a node's response to an A query, as text, contains want.
func (c *Cluster) AwaitResponse(node int, name, want string) {
	c.T.Helper()
	Eventually(c.T, time.Minute, name+" gives "+want, func() error {
		m, err := dns.Exchange(new(dns.Msg).SetQuestion(name+".", dns.TypeA).SetEdns0(1232, true), c.Nodes[node].DNSAddr)
		if err == nil && !strings.Contains(m.String(), want) {
			err = fmt.Errorf("the response is %v", m)
		}
		return err
	})
}

// QueryWindow is the most queries that are outstanding at one server.
const QueryWindow = 64

// ExchangeAllTCP pipelines the packets over one TCP connection, and returns the responses in the same order. It
// overwrites each packet's ID with its index.
func ExchangeAllTCP(addr string, packets [][]byte) ([][]byte, error) {
	conn, err := net.DialTimeout("tcp", addr, 5*time.Second)
	if err != nil {
		return nil, err
	}
	defer conn.Close()

	out := make([][]byte, len(packets))
	for start := 0; start < len(packets); start += QueryWindow {
		n := min(QueryWindow, len(packets)-start)
		_ = conn.SetDeadline(time.Now().Add(10 * time.Second))
		var all []byte
		for i := range n {
			p := packets[start+i]
			be.BigEndian.PutUint16(p, uint16(start+i))
			all = append(be.BigEndian.AppendUint16(all, uint16(len(p))), p...)
		}

		if _, err := conn.Write(all); err != nil {
			return nil, err
		}

		c := &dns.Conn{Conn: conn}
		for range n {
			m, err := c.ReadMsgHeader(nil)
			if err != nil {
				return nil, err
			}
			out[int(be.BigEndian.Uint16(m)-uint16(start))+start] = m
		}
	}

	return out, nil
}
