package window

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
)

// startNameserver starts a DNS server and returns its address. It answers every query with the record that answer
// returns, or not at all if that is "".
func startNameserver(t *testing.T, answer func() string) string {
	t.Helper()
	pc, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	srv := &dns.Server{PacketConn: pc, Handler: dns.HandlerFunc(func(w dns.ResponseWriter, q *dns.Msg) {
		text := answer()
		if text == "" {
			return
		}

		r := new(dns.Msg).SetReply(q)
		rr, err := dns.NewRR(q.Question[0].Name + " 30 IN " + text)
		if err != nil {
			t.Error(err)
			return
		}

		r.Answer = []dns.RR{rr}
		_ = w.WriteMsg(r)
	})}

	go func() { _ = srv.ActivateAndServe() }()
	t.Cleanup(func() { _ = srv.Shutdown() })
	return pc.LocalAddr().String()
}

// The prober counts each node's answers, and records the last that named the departed endpoint and the first that did
// not.
func TestAnswerProber(t *testing.T) {
	var gone atomic.Bool
	slow := startNameserver(t, func() string {
		if gone.Load() {
			return "A 192.0.2.2"
		}
		return "A 192.0.2.1"
	})
	s := allUp()
	s.Members.Set("1", policy.Member{ID: "1", Node: "slow", Cluster: "127.0.0.1:1", DNS: []string{slow}})
	s.Members.Set("2", policy.Member{ID: "2", Node: "host", Cluster: "127.0.0.1:1", DNS: []string{startNameserver(t, func() string { return "CNAME A.example.net." })}})
	s.Members.Set("3", policy.Member{ID: "3", Node: "mute", Cluster: "127.0.0.1:1", DNS: []string{startNameserver(t, func() string { return "" })}})
	o := NewAnswerProber("slow", func() *policy.State { return s }, timing.ClusterClock{})
	over := make(chan *answerWatch, 1)
	o.onDone = func(l *answerWatch) { over <- l }
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- o.Run(ctx) }()
	defer func() {
		cancel()
		<-done
	}()

	o.enqueue(&answerWatch{
		Service: "www.example.com", Endpoint: epA, Cause: policy.DepartureVerdict, By: "x", Decided: 7,
		names: []string{"192.0.2.1", "a.example.net"}, until: time.Now().Add(time.Hour),
	})
	saw := func(node string) policy.AnswerObservation {
		for _, v := range o.results() {
			if v.Node == node {
				return v.atTime(time.Now())
			}
		}
		return policy.AnswerObservation{}
	}
	nodetest.Eventually(t, "slow and host are seen", func() bool { return saw("slow").Answered > 1 && saw("host").Answered > 1 && saw("mute").Asked > 0 })
	if v := saw("slow"); v.Named.IsZero() || !v.Without.IsZero() || v.Observer != "slow" || v.Decided != 7 {
		t.Errorf("while it is named: %+v", v)
	}
	gone.Store(true)
	nodetest.Eventually(t, "it is gone", func() bool { return !saw("slow").Without.IsZero() })
	if v := saw("slow"); !v.Without.After(v.Named) {
		t.Errorf("when it is gone: %+v", v)
	}
	if v := saw("host"); v.Named.IsZero() || !v.Without.IsZero() {
		t.Errorf("a host name is not known again: %+v", v)
	}
	if v := saw("mute"); v.Answered != 0 || !v.Named.IsZero() {
		t.Errorf("who does not answer: %+v", v)
	}
	cancel()
	l := <-over
	if l.before != nil {
		t.Error("a snapshot is held on to")
	}
}
