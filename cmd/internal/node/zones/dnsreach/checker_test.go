package dnsreach

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
)

// startPeer returns the checker of ns1, the member ns2, and a switch for whether the server at its address serves the
// zone. The zone's NS record points to one of ns2's listeners.
func startPeer(t *testing.T) (*Checker, policy.Member, *atomic.Bool) {
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	nodetest.Must(t, err)
	t.Cleanup(func() { conn.Close() })

	serves := new(atomic.Bool)
	go dns.ActivateAndServe(nil, conn, dns.HandlerFunc(func(w dns.ResponseWriter, q *dns.Msg) {
		response := new(dns.Msg).SetReply(q)
		response.Authoritative = serves.Load()
		_ = w.WriteMsg(response)
	}))

	addr := conn.LocalAddr().String()
	peer := policy.Member{ID: "m2", Node: "ns2", Cluster: addr, DNSAddress: addr, DNS: []string{addr, "192.0.2.53:53"}}
	s := nodetest.StateWithZone(t, 1)
	s.Members.Set("m1", policy.Member{ID: "m1", Node: "ns1"})
	s.Members.Set("m2", peer)

	return &Checker{
		State: func() *policy.State { return s }, Dir: datadir.New(t.TempDir()), Resolvers: []string{addr}, Log: nodetest.DiscardLog(),
		Peers: &rpc.Client{
			Self:     func() string { return "m1" },
			Silence:  func(string) time.Duration { return 0 },
			Exchange: func(context.Context, string, string, any, any) error { return errors.New("unreachable") },
		},
	}, peer, serves
}

// severityOf returns the severities of the alarms about target, given each observer's checks.
func severityOf(c *Checker, target policy.Member, observers ...map[string]rpc.DNSCheck) (all policy.Severity) {
	replies := []rpc.Reply[rpc.StatusReply]{{Member: target}}
	replies[0].Value.Published.Index, replies[0].Value.Reachable = 1, true
	for _, checks := range observers {
		observer := rpc.Reply[rpc.StatusReply]{DNSAddress: "192.0.2.1:53", Value: replies[0].Value}
		observer.Value.DNSChecks = checks
		replies = append(replies, observer)
	}

	var a policy.Alarms
	c.AddAlarms(replies, &a)
	for _, alarm := range a.Coded {
		all += alarm.Severity
	}
	return all
}

func TestSilentAddressIsReported(t *testing.T) {
	c, peer, serves := startPeer(t)
	expect := func(when string, checks int, want policy.Severity) {
		t.Helper()
		for range checks {
			c.checkAll(t.Context())
		}
		if got := severityOf(c, peer, c.Results()); got != want {
			t.Errorf("%s: the severity is %q, want %q", when, got, want)
		}
	}

	expect("never answered", failAfter, policy.SeverityNote)
	serves.Store(true)
	expect("answering", 1, "")

	serves.Store(false)
	expect("briefly silent", failAfter-1, "")
	answered := c.Results()
	expect("silent", 1, policy.SeverityCritical)
	if got := severityOf(c, peer, c.Results(), answered); got != policy.SeverityWarning {
		t.Errorf("silent for one of two peers: the severity is %q, want a warning", got)
	}

	if got := severityOf(c, peer, c.Results(), nil); got != policy.SeverityWarning {
		t.Errorf("another peer has just started: the severity is %q, want a warning", got)
	}

	var a policy.Alarms
	c.AddAlarms([]rpc.Reply[rpc.StatusReply]{{Member: peer}, {Value: rpc.StatusReply{DNSChecks: c.Results()}}}, &a)
	if len(a.Critical) != 1 {
		t.Errorf("its cluster port is closed too: got %+v, want a critical alarm", a)
	}

	c = &Checker{State: c.State, Peers: c.Peers, Dir: c.Dir, Log: c.Log}
	c.loadAnswered()
	expect("after the observer's restart", failAfter, policy.SeverityCritical)

	c.Excuse(peer.ID)
	expect("withholding its answers", 0, "")
	c.excused.Store(peer.ID, time.Now().Add(-checkInterval))
	expect("no longer withholding them", 0, policy.SeverityCritical)

	c.Peers.Silence = func(string) time.Duration { return time.Minute }
	expect("stopped altogether", 1, "")
}

func TestCheckStopped(t *testing.T) {
	c, peer, serves := startPeer(t)
	if err := c.CheckStopped(t.Context(), peer); err != nil {
		t.Errorf("a server without the zone blocks the removal: %v", err)
	}

	serves.Store(true)
	if err := c.CheckStopped(t.Context(), peer); err == nil || !strings.Contains(err.Error(), "example.test NS ns1.example.test") {
		t.Errorf("got %v, want a refusal that names the NS record", err)
	}

	successor := policy.Member{ID: "m3", Node: "ns3", DNSAddress: peer.DNSAddress}
	if err := c.CheckStopped(t.Context(), peer, successor); err != nil {
		t.Errorf("a joining node's address blocks the removal: %v", err)
	}

	c.State().Members.Set(successor.ID, successor)
	if err := c.CheckStopped(t.Context(), peer); err != nil {
		t.Errorf("another member's address blocks the removal: %v", err)
	}
}

func TestAnswers(t *testing.T) {
	c, peer, serves := startPeer(t)
	serves.Store(true)
	if !c.Answers(t.Context(), peer) {
		t.Error("a nameserver does not count")
	}
	if c.Answers(t.Context(), policy.Member{ID: "m3"}) {
		t.Error("a node without DNS counts")
	}

	c.State().Members.Set("m1", policy.Member{ID: "m1", DNSAddress: peer.DNSAddress})
	if c.Answers(t.Context(), peer) {
		t.Error("this node's own address counts")
	}
}

func TestOriginAnswers(t *testing.T) {
	c, old, serves := startPeer(t)
	expect := func(when string, want bool) {
		t.Helper()
		if c.checkOrigin(t.Context()); c.OriginAnswers() != want {
			t.Errorf("%s: OriginAnswers() = %t, want %t", when, !want, want)
		}
	}

	s := c.State()
	s.Members.Delete(old.ID)
	serves.Store(true)
	expect("without inherited pages", false)

	s.Incidents.Set("duty", []string{"pool/us", "no-leader#of-old\ncritical\n" + `{"origin":["` + old.DNSAddress + `"]}`})
	expect("while the old cluster runs", true)

	serves.Store(false)
	expect("once a server without the zones has its address", false)

	serves.Store(true)
	s.Members.Set("m1", policy.Member{ID: "m1", DNSAddress: old.DNSAddress})
	expect("once this cluster has its address", false)
}
