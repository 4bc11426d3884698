package dnsserver

import (
	"errors"
	"maps"
	"net/netip"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

const meteredService = "app.example.test"

// meteredView returns a view with one service in the regions us and eu, and the given number of endpoints per answer.
func meteredView(t testing.TB, answers int) *answer.View {
	t.Helper()
	state, zone := policy.NewState(), parseZone(t, exampleZone+"alias IN CNAME app\n")
	state.Zones.Set(zone.Name.Key(), zone)
	state.Pools.Set("web", policy.Object[policy.Pool]{Spec: policy.Pool{Name: "web", Endpoints: []policy.Endpoint{
		{Name: "a", Region: "us", Address: netip.MustParseAddr("192.0.2.1")},
		{Name: "b", Region: "eu", Address: netip.MustParseAddr("192.0.2.2")},
	}}})
	state.Services.Set(meteredService, policy.Object[policy.Service]{Spec: policy.Service{
		Name: dnszone.MustName(meteredService), Answers: answers, Steer: policy.Steering{Pool: "web"},
	}})

	snap, err := snapshot.Compile(nil, state, snapshot.Local{})
	if err != nil {
		t.Fatal(err)
	}
	return answer.NewView(nil, snap)
}

// queryFunc returns a function that makes w answer the same query on each call.
func queryFunc(t testing.TB, w *worker, v *answer.View, name string, typ uint16) func() []byte {
	t.Helper()
	packet, err := query(name, typ).Pack()
	if err != nil {
		t.Fatal(err)
	}
	w.refresh()
	buf, client := make([]byte, 0, 4096), netip.MustParseAddr("127.0.0.1")
	return func() []byte { return w.respond(v, buf, packet, client) }
}

func TestServiceCountsMatchTheAnswers(t *testing.T) {
	w := newTestWorker(t, RateLimit{})
	single := meteredView(t, 1)
	double := meteredView(t, 2)
	w.server.CountServices(single.Snapshot(), []int32{0})
	want := map[string]uint64{}
	regions := map[string]string{"192.0.2.1": "us", "192.0.2.2": "eu"}
	for _, view := range []*answer.View{single, double, single} { // queries see each view before the meter does
		for range 20 {
			for _, name := range []string{meteredService, "alias.example.test"} {
				var m dns.Msg
				if err := m.Unpack(queryFunc(t, w, view, name, dns.TypeA)()); err != nil {
					t.Fatal(err)
				}
				for _, rr := range m.Answer {
					if a, ok := rr.(*dns.A); ok {
						want[regions[a.A.String()]]++
					}
				}
			}

			queryFunc(t, w, view, meteredService, dns.TypeAAAA)()
			queryFunc(t, w, view, "www.example.test", dns.TypeA)()
			w = w.server.newWorker(udp)
		}
		w.server.CountServices(view.Snapshot(), []int32{0})
	}

	if queries, answers := w.server.ServiceCounts(meteredService); queries != 180 || !maps.Equal(answers, want) {
		t.Errorf("got %d queries and %v, want 180 and %v", queries, answers, want)
	}
}

func TestSignedAnswersAreCounted(t *testing.T) {
	noKey := Config{}
	noKey.Signing.Unseal = func(string, []byte) ([]byte, error) { return nil, errors.New("damaged") }
	for want, config := range []Config{noKey, {}} {
		s := serveSignedZone(t, config, zonesign.DenialCompact)
		state := meteredView(t, 1).Snapshot().State
		state.Index, state.Signings = 1, s.View().Snapshot().State.Signings

		snap, err := snapshot.Compile(nil, state, snapshot.Local{})
		if err != nil {
			t.Fatal(err)
		}

		s.Publish(answer.NewView(nil, snap))
		s.CountServices(snap, []int32{0})
		client := dns.Client{Net: "tcp", Timeout: time.Minute}
		if _, _, err := client.Exchange(new(dns.Msg).SetQuestion(meteredService+".", dns.TypeA).SetEdns0(1232, true), s.Addrs()[0].String()); err != nil {
			t.Fatal(err)
		}
		if queries, answers := s.ServiceCounts(meteredService); queries != 1 || answers["us"]+answers["eu"] != uint64(want) {
			t.Errorf("got %d queries and %v, want 1 query and %d answers", queries, answers, want)
		}
	}
}

func TestTapSamplesEndpointsEvenly(t *testing.T) {
	w := newTestWorker(t, RateLimit{})
	tap := w.server.StartTap(10)
	ask := queryFunc(t, w, meteredView(t, 1), meteredService, dns.TypeA)
	for range 10_000 {
		ask()
	}

	var sets [2]int
	tap.Drain(func(s *TapSample) { sets[s.Pick.Set]++ })
	if min(sets[0], sets[1]) < 340 || max(sets[0], sets[1]) > 660 { // seven standard deviations
		t.Errorf("sampled %v, want about 500 of each", sets)
	}
}

func TestMeterAndTapNeitherAllocateNorBlock(t *testing.T) {
	w, view := newTestWorker(t, RateLimit{}), meteredView(t, 1)
	w.server.CountServices(view.Snapshot(), []int32{0})
	tap := w.server.StartTap(1)

	ask := queryFunc(t, w, view, meteredService, dns.TypeA)
	for range 2 { // with free slots, then without; AllocsPerRun adds a run of its own
		if n := testing.AllocsPerRun(tapSlots-1, func() { ask() }); n != 0 {
			t.Errorf("%v allocations a query", n)
		}
	}

	if tap.Dropped() != tapSlots {
		t.Errorf("dropped %d samples, want %d", tap.Dropped(), tapSlots)
	}
}

func BenchmarkObserve(b *testing.B) {
	w, view := newTestWorker(b, RateLimit{}), meteredView(b, 1)
	run := func(b *testing.B) {
		ask := queryFunc(b, w, view, meteredService, dns.TypeA)
		for b.Loop() {
			ask()
		}
	}

	b.Run("off", run)
	w.server.CountServices(view.Snapshot(), []int32{0})
	b.Run("counted", run)
	w.server.StartTap(100)
	b.Run("counted, collector stuck", run)
}
