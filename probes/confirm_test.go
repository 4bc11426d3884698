package probes

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// confirmingChecks returns one check with interval 10s, timeout 1s, fall 3 and confirm 250ms.
func confirmingChecks() []policy.Check {
	c := makeChecks(1)
	m := &c[0].Monitor
	m.Interval = units.Duration(10 * time.Second)
	m.Timeout = units.Duration(time.Second)
	m.Confirm = units.Duration(250 * time.Millisecond)
	return c
}

func TestConfirmDoesNotWaitForTimeouts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, c := newTestProber(t, Config{Rand: fixedRand(0.1)}), confirmingChecks()
		w.SetChecks(c)
		stop := w.start()
		time.Sleep(2 * time.Second)

		w.mu.Lock()
		w.slow[c[0].ID] = time.Hour
		w.mu.Unlock()

		time.Sleep(11300 * time.Millisecond)
		if got := statuses(w.Report()); got != "d" {
			t.Errorf("status %s after three timeouts", got)
		}

		time.Sleep(10 * time.Second)
		stop()
		if want := []time.Duration{1000 * time.Millisecond, 11000 * time.Millisecond, 12000 * time.Millisecond, 12250 * time.Millisecond, 21000 * time.Millisecond}; !slices.Equal(w.starts[c[0].ID], want) {
			t.Errorf("probes at %v, want %v", w.starts[c[0].ID], want)
		}
	})
}

// The first probe after the suspicion hangs and the second passes. No third is sent, and the late failure does not count.
func TestConfirmStopsAtASuccess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, c := newTestProber(t, Config{Rand: fixedRand(0.1)}), confirmingChecks()
		slow := func(d time.Duration) {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.slow[c[0].ID] = d
		}

		w.SetChecks(c)
		stop := w.start()
		time.Sleep(2 * time.Second)
		slow(time.Hour)
		w.Suspect([]uint64{c[0].Key, 99})
		time.Sleep(100 * time.Millisecond)
		slow(0)
		time.Sleep(2 * time.Second) // probes that measure the failure rate come later
		stop()

		if want := []time.Duration{1000 * time.Millisecond, 2000 * time.Millisecond, 2250 * time.Millisecond}; !slices.Equal(w.starts[c[0].ID], want) {
			t.Errorf("probes at %v, want %v", w.starts[c[0].ID], want)
		}
		if o := w.Report().Opinions[0]; o.Status != policy.Up || o.Against != 0 {
			t.Errorf("the stale failure counted: %+v", o)
		}
	})
}

func TestScheduleFollowsANewPhase(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, c := newTestProber(t, Config{}), confirmingChecks()
		c[0].Phase = units.Duration(2 * time.Second)
		w.SetChecks(c)
		stop := w.start()
		time.Sleep(5 * time.Second)
		c[0].Phase = units.Duration(7 * time.Second)
		w.SetChecks(c)
		time.Sleep(25 * time.Second)
		stop()

		if want := []time.Duration{2000 * time.Millisecond, 12000 * time.Millisecond, 17000 * time.Millisecond, 27000 * time.Millisecond}; !slices.Equal(w.starts[c[0].ID], want) {
			t.Errorf("probes at %v, want %v", w.starts[c[0].ID], want)
		}
	})
}

func TestStandInProbesAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, c := newTestProber(t, Config{Rand: fixedRand(0.9)}), confirmingChecks()
		c[0].StandIn = true
		w.set(w.down, true, c[0].ID)
		w.SetChecks(c)
		w.run(time.Second)
		if got := statuses(w.Report()); got != "d" {
			t.Errorf("status %s after probes at %v", got, w.starts[c[0].ID])
		}
	})
}

func TestNewVantageConfirmsItsFirstFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, c := newTestProber(t, Config{Rand: fixedRand(0.1)}), confirmingChecks()
		w.set(w.down, true, c[0].ID)
		w.SetChecks(c)
		w.run(2 * time.Second)
		if got := statuses(w.Report()); got != "d" {
			t.Errorf("status %s after probes at %v", got, w.starts[c[0].ID])
		}
	})
}

// A single node counts the failures of its only endpoint if anything proves that its network works.
func TestSingleNodeFailsOver(t *testing.T) {
	timeout := policy.Sample{Cause: monitor.CauseTimeout}
	for _, c := range []struct {
		name       string
		failure    policy.Sample
		standby    bool // it replies
		references []string
		want       string
	}{
		{name: "404", failure: policy.Sample{Cause: monitor.CauseStatus, Detail: 404}, want: "d"},
		{name: "refusal", failure: policy.Sample{Cause: monitor.CauseRefused}, want: "d"},
		{name: "bad certificate", failure: policy.Sample{Cause: monitor.CauseCertificate}, want: "d"},
		{name: "accepts and hangs", failure: policy.Sample{Cause: monitor.CauseTimeout, Phases: policy.ProbeTimings{Connect: 1}}, want: "d"},
		{name: "timeout, standby replies", failure: timeout, standby: true, want: "d"},
		{name: "timeout, standby silent", failure: timeout, want: "?"},
		{name: "no route", failure: policy.Sample{Cause: monitor.CauseUnreachable}, want: "?"},
		{name: "references decide alone", failure: policy.Sample{Cause: monitor.CauseRefused}, standby: true, references: []string{"tcp://192.0.2.7:443"}, want: "?"},
	} {
		synctest.Test(t, func(t *testing.T) {
			var p *Prober
			var failing atomic.Bool
			r := newReferences(t, &fakeNetwork{tries: map[string]int{}}, ReferencesConfig{
				Targets: c.references, Answers: func() (int, int) { return p.ReplyCounts() },
				Standbys: func(context.Context) bool {
					if !failing.Load() {
						t.Errorf("%s: the standby was tried at rest", c.name)
					}
					time.Sleep(900 * time.Millisecond)
					return c.standby
				},
			})

			p, _ = New(Config{Rand: fixedRand(0.1), Abstaining: r.Abstaining, Unanswered: r.TryStandbys, Kinds: map[string]Kind{
				"tcp": func(context.Context, Target) policy.Sample {
					if failing.Load() {
						return c.failure
					}
					return policy.Sample{OK: true}
				},
			}})

			p.SetChecks(confirmingChecks())
			go func() { _ = p.Run(t.Context()) }()
			withRunning(t, r, func() {
				time.Sleep(5 * time.Second)
				failing.Store(true)
				for range 100 {
					time.Sleep(100 * time.Millisecond)
					if c.want == "?" && statuses(p.Report()) == "d" {
						t.Fatalf("%s: it voted down", c.name)
					}
				}

				if got := p.Report(); statuses(got) != c.want || got.Abstaining != (c.want == "?") {
					t.Errorf("%s: status %s, abstaining %v", c.name, statuses(got), got.Abstaining)
				}
			})
		})
	}
}

func TestAnyRepliesOverTCP(t *testing.T) {
	loopback := Guard{Allow: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}}
	listening := serveTCP(t, func(net.Conn) {})
	for _, c := range []struct {
		name, address string
		guard         Guard
		want          bool
	}{{"listening", listening, loopback, true}, {"refusing", closedAddr(t), loopback, true}, {"not allowed", listening, Guard{}, false}} {
		p, err := New(Config{Guard: c.guard})
		if err != nil {
			t.Fatal(err)
		}

		host, text, _ := net.SplitHostPort(c.address)
		port, _ := strconv.Atoi(text)
		standby := policy.Check{Host: host, Monitor: monitor.Monitor{HTTPS: &monitor.HTTPCheck{Port: port}}}
		if got := p.AnyReplies(t.Context(), []policy.Check{standby}); got != c.want {
			t.Errorf("%s: AnyReplies() = %v, want %v", c.name, got, c.want)
		}
	}
}
