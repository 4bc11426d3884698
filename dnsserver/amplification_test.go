package dnsserver

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/dnsserver/answer"
)

// largeRecords adds a DKIM key, which fits into 512 bytes, and an HTTPS record whose optional addresses are large.
var largeRecords = `mail._domainkey IN TXT "` + strings.Repeat("A", 255) + `" "` + strings.Repeat("A", 155) + `"
svc IN HTTPS 1 big.example.test.
`

// offlineClient puts queries to a worker from any address, without sockets. The worker's clock stands still.
type offlineClient struct {
	t    *testing.T
	w    *worker
	view *answer.View
	buf  []byte
}

func newOfflineClient(t *testing.T, r RateLimit) *offlineClient {
	return &offlineClient{t, newTestWorker(t, r), viewAt(t, exampleZone+largeRecords, 1), make([]byte, 0, 4096)}
}

func (c *offlineClient) pack(q *dns.Msg) []byte {
	return packQueries(c.t, 1, func(int) *dns.Msg { return q })[0]
}

func (c *offlineClient) ask(from netip.Addr, q *dns.Msg) *dns.Msg {
	c.t.Helper()
	m := new(dns.Msg)
	if err := m.Unpack(c.w.respond(c.view, c.buf, c.pack(q), from)); err != nil {
		c.t.Fatal(err)
	}
	return m
}

// flood sends 20,000 queries for a large answer in each of some seconds, and returns the bytes of the responses that are
// larger than their queries.
func (c *offlineClient) flood(seconds int, from func(i int) netip.Addr) (bytes int) {
	const perSecond = 20_000
	packet := c.pack(largeQuery())
	for i := range seconds * perSecond {
		c.w.now += int64(time.Second / perSecond)
		if n := len(c.w.respond(c.view, c.buf, packet, from(i))); n > len(packet) {
			bytes += n
		}
	}
	return bytes
}

func largeQuery() *dns.Msg { return query("big.example.test", dns.TypeA).SetEdns0(1232, false) }

// nthNetwork returns an address in the i-th IPv4 /24.
func nthNetwork(i int) netip.Addr { return netip.AddrFrom4([4]byte{10, byte(i >> 8), byte(i), 1}) }

var bystander = netip.MustParseAddr("192.0.2.1")

func TestResponseThatFitsGoesByUDP(t *testing.T) {
	c := newOfflineClient(t, RateLimit{})
	for what, test := range map[string]struct {
		q       *dns.Msg
		answers int // 0 if truncated
	}{
		"a DKIM key":                {query("mail._domainkey.example.test", dns.TypeTXT).SetEdns0(1232, false), 1},
		"a DKIM key without EDNS":   {query("mail._domainkey.example.test", dns.TypeTXT), 1},
		"40 addresses":              {largeQuery(), 40},
		"more than the buffer":      {query("big.example.test", dns.TypeA).SetEdns0(600, false), 0},
		"more than 512 and no EDNS": {query("big.example.test", dns.TypeA), 0},
	} {
		if m := c.ask(bystander, test.q); len(m.Answer) != test.answers || m.Truncated != (test.answers == 0) {
			t.Errorf("%s: %d answers, truncated %v; want %d", what, len(m.Answer), m.Truncated, test.answers)
		}
	}
}

// S-02: a flood gets what its budget allows, which is the seconds that it lasts and one of burst, and no more.
func TestFloodOfLargeResponsesIsBounded(t *testing.T) {
	const seconds = 3
	oneVictim := func(i int) netip.Addr { return netip.AddrFrom4([4]byte{10, 0, 0, byte(i)}) }
	oneSite := func(i int) netip.Addr { return netip.AddrFrom16([16]byte{0x20, 0x01, 0x0d, 0xb8, 6: byte(i)}) }
	for what, test := range map[string]struct {
		limits    RateLimit
		from      func(i int) netip.Addr
		perSecond int
		spares    bool // other networks still get large responses
	}{
		"one victim":                     {RateLimit{}, oneVictim, 250_000, true},
		"one victim, no other limit":     {RateLimit{ResponsesPerSecond: new(0)}, oneVictim, 250_000, true},
		"one victim, the former key":     {RateLimit{SignedBytesPerSecond: new(10_000)}, oneVictim, 10_000, true},
		"one victim, that key lifted":    {RateLimit{SignedBytesPerSecond: new(0)}, oneVictim, 250_000, true},
		"many networks, that key raised": {RateLimit{SignedBytesPerSecond: new(100_000_000)}, nthNetwork, 5_000_000, false},
		"many networks":                  {RateLimit{}, nthNetwork, 5_000_000, false},
		"the networks of one /48":        {RateLimit{}, oneSite, 5_000_000, false},
		"only the node's budget":         {RateLimit{BytesPerSecond: new(0), NodeBytesPerSecond: new(70_000)}, nthNetwork, 70_000, false},
	} {
		c := newOfflineClient(t, test.limits)
		if got, least := c.flood(seconds, test.from), seconds*test.perSecond; got < least || got > least+test.perSecond {
			t.Errorf("%s: %d bytes in %d s, want %d a second and at most that as a burst", what, got, seconds, test.perSecond)
		}

		if m := c.ask(bystander, largeQuery()); m.Truncated == test.spares {
			t.Errorf("%s: a large response to another network: truncated %v", what, m.Truncated)
		}
		if m := c.ask(bystander, query("www.example.test", dns.TypeA)); len(m.Answer) != 1 {
			t.Errorf("%s: a small response is limited:\n%v", what, m)
		}

		c.w.now += int64(time.Second)
		if c.ask(test.from(0), largeQuery()).Truncated {
			t.Errorf("%s: large responses are still truncated a second after the flood", what)
		}
	}
}

func TestOptionalRecordsGiveWayBeyondTheBudget(t *testing.T) {
	c := newOfflineClient(t, RateLimit{})
	q := query("svc.example.test", dns.TypeHTTPS).SetEdns0(1232, false)
	if m := c.ask(bystander, q); len(m.Extra) != 41 {
		t.Errorf("within the budget: %d additional records, want 40 addresses and OPT", len(m.Extra))
	}

	c.flood(1, nthNetwork)
	if m := c.ask(bystander, q); m.Truncated || len(m.Answer) != 1 || len(m.Extra) != 1 {
		t.Errorf("beyond the budget: want the answer alone, got\n%v", m)
	}

	packet := c.pack(q)
	if n := testing.AllocsPerRun(100, func() { c.w.respond(c.view, c.buf, packet, bystander) }); n != 0 {
		t.Errorf("%v allocations a query", n)
	}
}

func TestByteBudgetSettings(t *testing.T) {
	for what, test := range map[string]struct {
		limits        RateLimit
		network, node int
	}{
		"lowered":    {RateLimit{BytesPerSecond: new(2000)}, 2000, 5_000_000},
		"raised":     {RateLimit{BytesPerSecond: new(100_000_000)}, 100_000_000, 2_000_000_000},
		"lifted":     {RateLimit{BytesPerSecond: new(0)}, 0, 0},
		"both names": {RateLimit{SignedBytesPerSecond: new(3000), BytesPerSecond: new(3000), NodeBytesPerSecond: new(0)}, 3000, 0},
	} {
		c := Config{RateLimit: test.limits}.WithDefaults()
		if r, err := c.RateLimit, c.Validate(); err != nil || *r.BytesPerSecond != test.network || *r.NodeBytesPerSecond != test.node {
			t.Errorf("%s: budgets of %d and %d, error %v; want %d and %d", what, *r.BytesPerSecond, *r.NodeBytesPerSecond, err, test.network, test.node)
		}
	}

	for want, limits := range map[string]RateLimit{
		"/bytesPerSecond":       {BytesPerSecond: new(1)},
		"/signedBytesPerSecond": {SignedBytesPerSecond: new(-1)},
		"/nodeBytesPerSecond":   {NodeBytesPerSecond: new(1)},
	} {
		if err := (Config{RateLimit: limits}).Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Validate() = %v, want an error with %q", err, want)
		}
	}
}
