package publish

import (
	"context"
	"encoding/binary"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/telemetry/events"
	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// newTestPublisher returns a publisher whose server has no sockets, so that no worker holds a view.
func newTestPublisher(t *testing.T) *Publisher {
	t.Helper()
	server, err := dnsserver.New(dnsserver.Config{Listen: []string{"127.0.0.1:5300"}}, &dnsserver.Sockets{}, nodetest.DiscardLog(), nil)
	if err != nil {
		t.Fatal(err)
	}
	return New("ns1", server, events.New("ns1"), nodetest.DiscardLog())
}

// start runs the publisher until stop is called.
func (p *Publisher) start(t *testing.T) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- p.Run(ctx) }()

	return func() {
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	}
}

// uncompilable returns a copy of s that cannot be compiled, because its service has no pool.
func uncompilable(s *policy.State) *policy.State {
	s = s.Clone()
	s.Pools.Delete("web")
	return s
}

// inEpoch returns a copy of s in epoch n.
func inEpoch(s *policy.State, n uint64) *policy.State {
	s = s.Clone()
	s.Epoch = n
	return s
}

// The served position never goes back in (epoch, index, generation), whatever states arrive (I-02).
func TestPublisherOnlyGoesForward(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newTestPublisher(t)
		defer p.start(t)()

		s := nodetest.State(1)
		pos := func(e, i, g uint64) policy.Position { return policy.Position{Epoch: e, Index: i, Generation: g} }
		for n, c := range []struct {
			do   func()
			want policy.Position
		}{
			{func() { p.SetGeo(nil) }, pos(0, 0, 0)}, // nothing to publish yet
			{func() { p.SetState(nodetest.AtIndex(s, 5)) }, pos(0, 5, 1)},
			{func() { p.SetState(nodetest.AtIndex(s, 4)) }, pos(0, 5, 1)},
			{func() { p.SetState(nodetest.AtIndex(s, 5)) }, pos(0, 5, 1)},
			{func() { p.setDown(map[string]bool{"web/a@tcp": true}) }, pos(0, 5, 2)},
			{func() { p.SetState(nodetest.AtIndex(s, 6)) }, pos(0, 6, 2)},
			{func() { p.SetState(inEpoch(nodetest.AtIndex(s, 2), 1)) }, pos(1, 2, 2)}, // recovery begins at a lower index
			{func() { p.SetState(nodetest.AtIndex(s, 7)) }, pos(1, 2, 2)},             // a straggler of the old epoch
			{func() { p.setDown(nil) }, pos(1, 2, 3)},
		} {
			c.do()
			synctest.Wait()
			got, _, err := p.Position()
			if err != nil || got != c.want {
				t.Fatalf("step %d: at %v, %v; want %v", n, got, err, c.want)
			}
			if v := p.server.View(); (v != nil && v.Position() != c.want) || (v == nil && n > 0) {
				t.Fatalf("step %d: the server is not at what the publisher says", n)
			}
		}

		list := p.published
		for i := range list[1:] {
			if !list[i].position.Before(list[i+1].position) {
				t.Errorf("%v came after %v", list[i+1].position, list[i].position)
			}
		}
	})
}

// Of the states that arrive before a compilation, only the last is compiled.
func TestPublisherCoalesces(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newTestPublisher(t)
		s := nodetest.State(1)
		for i := range uint64(50) {
			p.SetState(nodetest.AtIndex(s, i+1))
			p.setDown(nil)
		}

		if p.LatestState().Index != 50 {
			t.Errorf("the newest is %d before it is published", p.LatestState().Index)
		}
		defer p.start(t)()

		synctest.Wait()
		if len(p.published) != 1 || p.published[0].position.Index != 50 || p.published[0].position.Generation != 50 {
			t.Errorf("published %v", p.published)
		}
	})
}

// A state that cannot be compiled leaves the last good view in place, and its error is reported (I-13).
func TestPublisherKeepsTheLastGoodView(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newTestPublisher(t)
		defer p.start(t)()

		s := nodetest.State(1)
		p.SetState(nodetest.AtIndex(s, 5))
		synctest.Wait()
		good := p.server.View()
		p.SetState(uncompilable(nodetest.AtIndex(s, 6)))
		synctest.Wait()

		got, _, err := p.Position()
		if p.server.View() != good || got.Index != 5 || err == nil || !strings.Contains(err.Error(), `there is no pool "web"`) {
			t.Fatalf("at %v, %v", got, err)
		}
		if p.LatestState().Index != 6 || p.Snapshot().Position.Index != 5 {
			t.Error("the newest state is what Raft has, the snapshot what is served")
		}

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := p.Wait(ctx, 6); err == nil || !strings.Contains(err.Error(), `there is no pool "web"`) {
			t.Errorf("waiting for it ends with %v, want the reason", err)
		}

		p.SetState(nodetest.AtIndex(s, 7))
		synctest.Wait()
		if got, _, err := p.Position(); got.Index != 7 || err != nil {
			t.Errorf("a good one after it: at %v, %v", got, err)
		}
	})
}

func TestPublisherWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newTestPublisher(t)
		defer p.start(t)()

		s := nodetest.State(1)
		ctx, cancel := context.WithCancel(t.Context())
		type result struct {
			on  time.Time
			err error
		}

		waits := func(ctx context.Context, index uint64) <-chan result {
			ch := make(chan result, 1)
			go func() {
				on, err := p.Wait(ctx, index)
				ch <- result{on, err}
			}()
			synctest.Wait()
			return ch
		}

		five, never := waits(t.Context(), 5), waits(ctx, 9)
		p.SetState(nodetest.AtIndex(s, 4))
		synctest.Wait()

		select {
		case r := <-five:
			t.Fatalf("index 4 is published, and the wait for 5 is over: %+v", r)
		default:
		}

		time.Sleep(time.Second)
		began := time.Now()
		p.SetState(nodetest.AtIndex(s, 6)) // 6 includes the change at 5
		if r := <-five; r.err != nil || !r.on.Equal(began) {
			t.Errorf("5 is served from %v, %v; want %v", r.on, r.err, began)
		}

		time.Sleep(time.Second)
		p.setDown(nil) // a new generation of the same index
		synctest.Wait()
		if r := <-waits(t.Context(), 6); r.err != nil || !r.on.Equal(began) {
			t.Errorf("6 is served from %v, %v; want the first time, %v", r.on, r.err, began)
		}

		cancel()
		if r := <-never; r.err != context.Canceled {
			t.Errorf("a wait that was given up ends with %v", r.err)
		}
	})
}

// The list of publication times is bounded, and its remaining entries are right.
func TestPublicationTimesAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newTestPublisher(t)
		defer p.start(t)()

		s := policy.NewState()
		for i := range uint64(maxPublications - 1) {
			p.published = append(p.published, timedPosition{policy.Position{Index: i + 1}, time.Now()})
		}
		defer p.start(t)()

		for i := range uint64(3) {
			time.Sleep(time.Second)
			p.SetState(nodetest.AtIndex(s, maxPublications+i))
			synctest.Wait()
		}

		if n := len(p.published); n > maxPublications || n < maxPublications/2 {
			t.Errorf("%d are kept", n)
		}

		on, err := p.Wait(t.Context(), maxPublications+2)
		if at, last, _ := p.Position(); err != nil || !on.Equal(last) || at.Index != maxPublications+2 {
			t.Errorf("the last: %v, %v", on, err)
		}
	})
}

// Events describe published states only.
func TestPublisherEmitsEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newTestPublisher(t)
		defer p.start(t)()

		s := nodetest.State(1)
		p.SetState(nodetest.AtIndex(s, 5))
		synctest.Wait()
		list, _ := p.events.Since(0)
		seen := list[len(list)-1].Seq
		bad := nodetest.WithVerdicts(uncompilable(nodetest.AtIndex(s, 6)), nil)
		bad.Verdicts.Set("web/a@tcp", policy.Verdict{Check: "web/a@tcp", Status: policy.Down})
		p.SetState(bad)
		synctest.Wait()

		list, _ = p.events.Since(seen)
		if len(list) != 0 {
			t.Errorf("events for a state that is not served: %v", list)
		}

		p.SetState(nodetest.WithVerdicts(nodetest.AtIndex(s, 7), map[string]policy.Status{"web/b@tcp": policy.Up}))
		synctest.Wait()
		list, _ = p.events.Since(seen)
		if len(list) != 1 || list[0].Object != "endpoint/web/b" || list[0].Index != 7 {
			t.Errorf("emitted %v", list)
		}
	})
}

// setDown replaces the node's local verdicts.
func (p *Publisher) setDown(down map[string]bool) {
	p.UpdateLocal(func(l *snapshot.Local) { l.Down = down })
}

// A client that does not read its response delays only the confirmation of later views. They are served at once, and
// confirmed in order.
func TestPublisherPassesSlowReaders(t *testing.T) {
	cfg := dnsserver.Config{Listen: []string{"127.0.0.1:0"}, TCP: dnsserver.TCPConfig{WriteTimeout: units.Duration(time.Minute)}}
	sockets, err := dnsserver.Listen(cfg)
	if err != nil {
		t.Fatal(err)
	}
	log := slog.New(slog.DiscardHandler)
	server, err := dnsserver.New(cfg, sockets, log, nil)
	if err != nil {
		t.Fatal(err)
	}
	ev := events.New("ns1")
	p := New("ns1", server, ev, log)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 2)
	go func() { done <- server.Run(ctx) }()
	go func() { done <- p.Run(ctx) }()
	defer func() {
		cancel()
		for range 2 {
			if err := <-done; err != nil {
				t.Error(err)
			}
		}
	}()
	published := func() uint64 {
		at, _, _ := p.Position()
		return at.Index
	}
	served := func() uint64 { return p.Snapshot().Position.Index }

	p.SetState(nodetest.StateWithZone(t, 1))
	nodetest.Eventually(t, "the first view is published", func() bool { return published() == 1 })
	conn, err := net.Dial("tcp", sockets.Addrs()[0].String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	packet, _ := new(dns.Msg).SetQuestion("huge.example.test.", dns.TypeTXT).Pack()
	query := append(binary.BigEndian.AppendUint16(nil, uint16(len(packet))), packet...)
	conn.SetWriteDeadline(time.Now().Add(time.Second))
	for err == nil { // until the buffers are full of unread responses
		_, err = conn.Write(query)
	}
	for i := uint64(2); i <= 5; i++ {
		p.SetState(nodetest.StateWithZone(t, i))
		nodetest.Eventually(t, "the next view is served", func() bool { return served() == i && server.View().Position().Index == i })
	}
	if n := published(); n != 1 {
		t.Errorf("index %d counts as published with answers of the first on their way", n)
	}
	if list, _ := ev.Since(0); len(list) != 2 { // the first view's zone and configuration
		t.Errorf("%d events are emitted too early", len(list)-2)
	}
	wait, stop := context.WithTimeout(ctx, 10*time.Millisecond)
	defer stop()
	if _, err := p.Wait(wait, 2); err == nil {
		t.Error("the wait for index 2 is over too early")
	}
	go io.Copy(io.Discard, conn)
	if _, err := p.Wait(ctx, 5); err != nil {
		t.Fatal(err)
	}
	p.mu.Lock()
	var order []uint64
	for _, v := range p.published {
		order = append(order, v.position.Index)
	}
	p.mu.Unlock()
	if len(order) != 5 || order[0] != 1 || order[4] != 5 || order[2] != 3 {
		t.Errorf("published in the order %v", order)
	}
	var reply []uint64
	nodetest.Eventually(t, "all events are emitted", func() bool {
		reply = nil
		list, _ := ev.Since(0)
		for _, e := range list {
			if e.Type == "config" {
				reply = append(reply, e.Index)
			}
		}
		return len(reply) == 5
	})
	for i, index := range reply {
		if index != uint64(i+1) {
			t.Errorf("emitted in the order %v", reply)
			break
		}
	}
}

// startServing runs a publisher and its server, and returns a function that asks for the address of a name.
func startServing(t *testing.T) (p *Publisher, ask func(name string) (*dns.Msg, error)) {
	cfg := dnsserver.Config{Listen: []string{"127.0.0.1:0"}}
	sockets, err := dnsserver.Listen(cfg)
	nodetest.Must(t, err)
	server, err := dnsserver.New(cfg, sockets, nodetest.DiscardLog(), nil)
	nodetest.Must(t, err)

	p = New("ns1", server, events.New("ns1"), nodetest.DiscardLog())
	nodetest.RunInBackground(t, server)
	nodetest.RunInBackground(t, p)

	client := &dns.Client{Timeout: 100 * time.Millisecond}
	return p, func(name string) (*dns.Msg, error) {
		m, _, err := client.Exchange(new(dns.Msg).SetQuestion(name, dns.TypeA), sockets.Addrs()[0].String())
		return m, err
	}
}

func TestSilencedNodeAnswersOnceItIsCutOff(t *testing.T) {
	p, ask := startServing(t)
	answers := func() bool {
		_, err := ask("ns1.example.test.")
		return err == nil
	}

	p.SetState(nodetest.StateWithZone(t, 10))
	nodetest.Eventually(t, "it answers", answers)

	s := nodetest.StateWithZone(t, 11)
	s.Drills.Set("d1", policy.Drill{ID: "d1", Silent: []string{"ns1"}, ExpiresAt: time.Now().Add(time.Hour).UnixNano()})
	p.SetState(s)
	nodetest.Eventually(t, "it is silent", func() bool { return !answers() })

	p.UpdateLocal(func(l *snapshot.Local) { l.Unsilenced = true })
	nodetest.Eventually(t, "it answers again", answers)
}

// A state marked as corrupt is never served again, whatever else changes, and the next view reuses nothing from it.
func TestCorruptStateIsNotServed(t *testing.T) {
	p, ask := startServing(t)
	req := func() string {
		m, err := ask("www.example.test.")
		if err != nil || len(m.Answer) == 0 {
			return ""
		}
		return m.Answer[0].(*dns.A).A.String()
	}

	state := func(index uint64, pool string) *policy.State { // the revision is the same for either pool
		s := nodetest.StateWithZone(t, index)
		for i, name := range []string{"a", "b"} {
			s.Pools.Set(name, policy.Object[policy.Pool]{Rev: 1, Spec: policy.Pool{Name: name, Endpoints: []policy.Endpoint{{Name: "x", Address: netip.AddrFrom4([4]byte{192, 0, 2, byte(i + 1)})}}}})
		}
		svc := policy.Service{Name: dnszone.MustName("www.example.test"), Steer: policy.Steering{Pool: pool}}
		s.Services.Set(svc.ID(), policy.Object[policy.Service]{Rev: 1, Spec: svc})
		return s
	}

	p.SetState(state(10, "a"))
	nodetest.Eventually(t, "it answers", func() bool { return req() == "192.0.2.1" })
	p.MarkCorrupt()
	nodetest.Eventually(t, "it is silent", func() bool { return req() == "" })
	p.UpdateLocal(func(*snapshot.Local) {})
	p.SetState(state(9, "a"))
	p.Release()

	if got := req(); got != "" || !p.IsCorrupt() {
		t.Errorf("it answers %s", got)
	}

	p.SetState(state(11, "b"))
	got := ""
	nodetest.Eventually(t, "it answers again", func() bool {
		got = req()
		return got != ""
	})

	if got != "192.0.2.2" || p.IsCorrupt() {
		t.Errorf("it answers %s", got)
	}
}

// A verdict reaches the answers of a canary node without the draft being applied again.
func TestVerdictReachesCanary(t *testing.T) {
	s, id := nodetest.StateWithCanary(t, false)
	s = s.Clone()
	v, _ := s.Drafts.Get(id)
	v.Canary.EndsAt = time.Now().Add(time.Hour).UnixNano()
	s.Drafts.Set(id, v)
	s.Pools.Set("p", policy.Object[policy.Pool]{Spec: policy.Pool{Name: "p", Monitor: "web", Endpoints: []policy.Endpoint{{Name: "a", Region: "sa", Address: netip.MustParseAddr("192.0.2.1")}}}})
	s.Monitors.Set("web", policy.Object[monitor.Monitor]{Spec: monitor.Monitor{Name: "web", TCP: &monitor.TCPCheck{Port: 80}}})
	cfg := dnsserver.Config{Listen: []string{"127.0.0.1:0"}}

	sockets, err := dnsserver.Listen(cfg)
	if err != nil {
		t.Fatal(err)
	}

	server, err := dnsserver.New(cfg, sockets, slog.New(slog.DiscardHandler), nil)
	if err != nil {
		t.Fatal(err)
	}

	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- server.Run(ctx) }()
	defer func() {
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	}()

	p := New("ns1", server, events.New("ns1"), slog.New(slog.DiscardHandler))
	served := func() *policy.State {
		p.publish(t.Context(), s, snapshot.Local{})
		return p.Snapshot().State
	}

	first := served()
	if !first.Regions.Has("sa") {
		t.Fatal("the draft is not in use")
	}

	s, _, err = change.Apply(s, s.Index+1, change.Change{Body: change.RecordVerdicts{Edges: []policy.VerdictChange{{Check: "p/a@web", Status: policy.Down}}}})
	if err != nil {
		t.Fatal(err)
	}

	second := served()
	if v, _ := second.Verdicts.Get("p/a@web"); v.Status != policy.Down || second.Regions != first.Regions {
		t.Fatalf("the verdict is %+v, and the draft was applied again: %v", v, second.Regions != first.Regions)
	}

	s, _, err = change.Apply(s, s.Index+1, change.Change{Body: change.EndCanary{ID: id}})
	if err != nil {
		t.Fatal(err)
	}
	if served().Regions.Has("sa") {
		t.Fatal("the draft is in use after its end")
	}
}

// A draft before the first snapshot would build its own copy of every table, at the peak of a start.
func TestAwaitConfigWaitsForTheFirstSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newTestPublisher(t)
		p.SetState(nodetest.State(1))

		served := make(chan bool, 1)
		go func() {
			p.AwaitConfig(time.Minute)
			served <- p.Snapshot() != nil
		}()
		synctest.Wait()

		defer p.start(t)()
		if !<-served {
			t.Error("AwaitConfig returned without a snapshot")
		}
	})
}
