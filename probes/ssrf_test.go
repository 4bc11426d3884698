package probes

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// fakeResolver answers each lookup of a name with the next of its address lists, and then repeats the last one.
type fakeResolver struct {
	mu      sync.Mutex
	table   map[string][][]netip.Addr
	lookups map[string]int // look-ups of A records by name
}

func (n *fakeResolver) resolver() *net.Resolver {
	return &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		ours, theirs := net.Pipe() // a stream, so messages have a length prefix
		go func() {
			defer ours.Close()
			for n.answer(ours) == nil {
			}
		}()
		return theirs, nil
	}}
}

func (n *fakeResolver) answer(c net.Conn) error {
	var size [2]byte
	if _, err := io.ReadFull(c, size[:]); err != nil {
		return err
	}

	query := make([]byte, binary.BigEndian.Uint16(size[:]))
	if _, err := io.ReadFull(c, query); err != nil {
		return err
	}

	var m dnsmessage.Message
	if err := m.Unpack(query); err != nil {
		return err
	}

	m.Response = true
	m.RecursionAvailable = true
	m.Additionals = nil
	q := m.Questions[0]
	lists, ok := n.table[q.Name.String()]
	if !ok {
		m.RCode = dnsmessage.RCodeNameError
	}

	n.mu.Lock()
	turn := min(n.lookups[q.Name.String()], len(lists)-1)
	if ok && q.Type == dnsmessage.TypeA {
		n.lookups[q.Name.String()]++
		for _, a := range lists[turn] {
			m.Answers = append(m.Answers, dnsmessage.Resource{
				Header: dnsmessage.ResourceHeader{Name: q.Name, Type: q.Type, Class: q.Class}, Body: &dnsmessage.AResource{A: a.As4()},
			})
		}
	}
	n.mu.Unlock()

	reply, err := m.AppendPack(make([]byte, 2, 512))
	if err != nil {
		return err
	}

	binary.BigEndian.PutUint16(reply, uint16(len(reply)-2))
	_, err = c.Write(reply)
	return err
}

func parseAddrs(list ...string) []netip.Addr {
	var out []netip.Addr
	for _, a := range list {
		out = append(out, netip.MustParseAddr(a))
	}
	return out
}

// No spelling of a target reaches loopback unless the node's operator allows it (S-16).
func TestNoProbeReachesLoopback(t *testing.T) {
	hits := new(atomic.Int32)
	at := serveHTTP(t, func(http.ResponseWriter, *http.Request) { hits.Add(1) })
	n := &fakeResolver{lookups: map[string]int{}, table: map[string][][]netip.Addr{
		"loop.test.":  {parseAddrs("127.0.0.1")},
		"mixed.test.": {parseAddrs("127.0.0.1", "127.0.0.2")},
	}}
	for _, m := range []monitor.Monitor{defaultHTTPMonitor, {HTTPS: &monitor.HTTPCheck{Insecure: true}}, {TCP: &monitor.TCPCheck{}}} {
		for _, c := range []struct {
			host    string
			refused bool // otherwise any failure will do
		}{
			{"127.0.0.1", true}, {"127.1.2.3", true}, {"0.0.0.0", true}, {"::1", true}, {"::", true},
			{"::ffff:127.0.0.1", true}, {"::ffff:7f00:1", true}, {"64:ff9b::7f00:1", true}, {"2002:7f00:1::1", true}, {"::127.0.0.1", true},
			{"loop.test", true}, {"mixed.test", true},
			{"localhost", true}, // from the hosts file
			{"2130706433", false}, {"0x7f000001", false}, {"0x7f.1", false}, {"017700000001", false}, {"0177.0.0.1", false}, {"127.1", false},
			{"127.0.0.1.", false}, {"[::1]", false}, {"127.0.0.1@192.0.2.1", false}, {"127.0.0.1#x", false}, {"127.0.0.1%00", false},
		} {
			to := newTarget(t, at, m)
			to.Guard = Guard{}
			to.Check.Host, to.Resolver = c.host, n.resolver()
			if s := probeOnce(t, to); s.OK || s.Error == "" || (c.refused && !s.Refused) {
				t.Errorf("%s of %s: %+v", kindOf(m), c.host, s)
			}
		}
	}

	if hits.Load() != 0 {
		t.Errorf("%d requests got through", hits.Load())
	}
}

func TestGuardErrorGivesAdvice(t *testing.T) {
	to := newTarget(t, closedAddr(t), defaultHTTPMonitor)
	to.Guard = Guard{}
	if s := probeOnce(t, to); s.Error != "refused: 127.0.0.1 is loopback; add it to probing.allow in the node's configuration" {
		t.Errorf("error = %q, want a refusal that says to add 127.0.0.1 to probing.allow", s.Error)
	}
}

// A name that resolves first to an allowed address and later to a forbidden one is looked up once per probe, and the
// Guard checks that answer.
func TestRebinding(t *testing.T) {
	hits := new(atomic.Int32)
	at := serveHTTP(t, func(http.ResponseWriter, *http.Request) { hits.Add(1) })
	n := &fakeResolver{lookups: map[string]int{}, table: map[string][][]netip.Addr{"rebind.test.": {parseAddrs("127.0.0.2"), parseAddrs("127.0.0.1")}}}
	to := newTarget(t, at, defaultHTTPMonitor)
	to.Guard = Guard{Allow: []netip.Prefix{netip.MustParsePrefix("127.0.0.2/32")}} // where nothing listens
	to.Check.Host, to.Resolver = "rebind.test", n.resolver()

	if s := probeOnce(t, to); s.OK || s.Refused {
		t.Errorf("while the address was allowed: %+v", s)
	}

	n.mu.Lock()
	first := n.lookups["rebind.test."]
	n.mu.Unlock()
	if first != 1 {
		t.Errorf("%d look-ups in one probe", first)
	}

	to.Check.Monitor.Timeout = units.Duration(20 * time.Second)
	if s := probeOnce(t, to); !s.Refused {
		t.Errorf("after it turned to a forbidden one: %+v", s)
	}
	if hits.Load() != 0 {
		t.Errorf("%d requests got through", hits.Load())
	}
}

// If only some addresses of a name are allowed, the result depends on those.
func TestOneAllowedAddressIsEnough(t *testing.T) {
	at := serveHTTP(t, func(http.ResponseWriter, *http.Request) {})
	n := &fakeResolver{lookups: map[string]int{}, table: map[string][][]netip.Addr{"two.test.": {parseAddrs("127.0.0.2", "127.0.0.1")}}}
	one := Guard{Allow: []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}}
	to := newTarget(t, at, defaultHTTPMonitor)
	to.Guard = one
	to.Check.Host, to.Resolver = "two.test", n.resolver()
	wantOK(t, probeOnce(t, to))

	to = newTarget(t, closedAddr(t), defaultHTTPMonitor)
	to.Guard = one
	to.Check.Host, to.Resolver = "two.test", n.resolver()
	wantError(t, probeOnce(t, to), "cannot connect to two.test: some of its addresses do not respond, and this node is not allowed to probe the others")

	to.Check.Host = "missing.test"
	wantError(t, probeOnce(t, to), "no address for missing.test")
}

func TestRefusalNamesTheSetting(t *testing.T) {
	err := Guard{Setting: "notifications.allow"}.Check(netip.MustParseAddrPort("127.0.0.1:443"))
	if err == nil || !strings.Contains(err.Error(), "add it to notifications.allow") {
		t.Errorf("got %v, want a refusal that names notifications.allow", err)
	}
}
