package probes

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	"unsafe"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// testProber is a Prober with fake targets. It runs in a synctest bubble.
type testProber struct {
	*Prober
	t         *testing.T
	startedAt time.Time

	mu          sync.Mutex
	down        map[string]bool          // by check
	refused     map[string]bool          // by check
	slow        map[string]time.Duration // by check; the probe ends with its context at the latest
	starts      map[string][]time.Duration
	inFlight    int // probes running
	maxInFlight int
	samples     []string             // the status changes passed to OnSample
	errorText   string               // the error of failed probes
	expiry      map[string]time.Time // by check: when the certificate of a successful probe expires
}

func newTestProber(t *testing.T, cfg Config) *testProber {
	w := &testProber{
		t: t, startedAt: time.Now(), down: map[string]bool{}, refused: map[string]bool{}, slow: map[string]time.Duration{},
		starts: map[string][]time.Duration{}, errorText: "made up",
	}
	cfg.Kinds = map[string]Kind{"tcp": w.probe}
	cfg.Vantage, cfg.Boot = "v1", 42

	cfg.OnSample = func(check string, s policy.Sample, before, after policy.Opinion) {
		w.mu.Lock()
		defer w.mu.Unlock()
		if before.Status != after.Status {
			w.samples = append(w.samples, fmt.Sprintf("%v %s %v>%v", time.Duration(s.Started), check, before.Status, after.Status))
		}
	}

	var err error
	if w.Prober, err = New(cfg); err != nil {
		t.Fatal(err)
	}
	return w
}

// probe is the Kind of the fake targets.
func (w *testProber) probe(ctx context.Context, to Target) policy.Sample {
	id := to.Check.ID
	start := time.Now()

	w.mu.Lock()
	w.starts[id] = append(w.starts[id], start.Sub(w.startedAt))
	w.inFlight++
	w.maxInFlight = max(w.maxInFlight, w.inFlight)
	down := w.down[id]
	refused := w.refused[id]
	slow := w.slow[id]
	w.mu.Unlock()
	defer func() {
		w.mu.Lock()
		w.inFlight--
		w.mu.Unlock()
	}()

	if slow > 0 {
		select {
		case <-time.After(slow):
		case <-ctx.Done():
			down = true
		}
	}

	s := policy.Sample{OK: !down && !refused, Refused: refused, Took: units.Duration(time.Since(start))}
	if !s.OK {
		s.Error = w.errorText
	} else if end, ok := w.expiry[id]; ok {
		s.TLSExpiry = end.Unix()
	}
	return s
}

// set sets the entries for ids in w.down or w.refused.
func (w *testProber) set(which map[string]bool, to bool, ids ...string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, id := range ids {
		which[id] = to
	}
}

// run runs the Prober for d of fake time, and stops it.
func (w *testProber) run(d time.Duration) {
	w.t.Helper()
	stop := w.start()
	time.Sleep(d) // fake time
	stop()
}

func (w *testProber) start() (stop func()) {
	ctx, cancel := context.WithCancel(w.t.Context())
	done := make(chan error, 1)
	go func() { done <- w.Run(ctx) }()

	return func() {
		synctest.Wait()
		cancel()
		if err := <-done; err != nil {
			w.t.Errorf("Run: %v", err)
		}
	}
}

// makeChecks returns n checks with an interval of 1 s, a timeout of 500 ms, fall 3 and rise 2.
func makeChecks(n int) []policy.Check {
	list := make([]policy.Check, n)
	for i := range list {
		list[i] = policy.Check{ID: fmt.Sprintf("web/%05d@m", i), Revision: uint64(i + 1), Key: uint64(i + 1), Monitor: monitor.Monitor{
			TCP: &monitor.TCPCheck{Port: 1}, Interval: units.Duration(time.Second), Timeout: units.Duration(500 * time.Millisecond), Fall: 3, Rise: 2,
		}}
	}
	return list
}

// fixedRand returns a source of random numbers that always returns f.
func fixedRand(f float64) func() float64 { return func() float64 { return f } }

// statuses formats a report with one character per opinion: ? (unknown), u (up) or d (down).
func statuses(r policy.Report) string {
	var b strings.Builder
	for _, o := range r.Opinions {
		b.WriteByte("?ud"[o.Status])
	}
	return b.String()
}

func TestProbesKeepTheirInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestProber(t, Config{Rand: fixedRand(0.25)})
		c := makeChecks(1)
		w.slow[c[0].ID] = 300 * time.Millisecond // how long a probe takes does not move the next one
		w.SetChecks(c)
		w.run(4 * time.Second)

		const ms = time.Millisecond
		if want := []time.Duration{250 * ms, 1250 * ms, 2250 * ms, 3250 * ms}; !slices.Equal(w.starts[c[0].ID], want) {
			t.Errorf("probes at %v, want %v", w.starts[c[0].ID], want)
		}

		seen := w.Evidence(c[0].ID)
		if len(seen) != 4 || !seen[0].At.Equal(w.startedAt.Add(3250*ms)) || seen[0].Took != units.Duration(300*ms) {
			t.Errorf("the samples: %+v", seen)
		}
	})
}

func TestFallAndRise(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestProber(t, Config{Rand: fixedRand(0.5)})
		w.SetChecks(makeChecks(2))
		a := "web/00000@m"
		stop := w.start()
		time.Sleep(2 * time.Second)
		w.set(w.down, true, a)
		time.Sleep(3 * time.Second)
		synctest.Wait()

		if got := statuses(w.Report()); got != "du" {
			t.Errorf("after three failures: %s", got)
		}

		w.set(w.down, false, a)
		time.Sleep(3 * time.Second)
		stop()

		want := []string{
			"250ms web/00000@m unknown>up", "750ms web/00001@m unknown>up",
			"4.25s web/00000@m up>down", "6.25s web/00000@m down>up",
		}
		if !slices.Equal(w.samples, want) {
			t.Errorf("got %q, want %q", w.samples, want)
		}
	})
}

func TestTimeoutEndsProbe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestProber(t, Config{Rand: fixedRand(0)})
		c := makeChecks(1)
		w.slow[c[0].ID] = time.Hour
		w.SetChecks(c)
		w.run(2900 * time.Millisecond)

		if got := statuses(w.Report()); got != "d" {
			t.Errorf("after three timeouts: %s", got)
		}
		if took := w.Evidence(c[0].ID)[0].Took; took != c[0].Monitor.Timeout {
			t.Errorf("the probe took %v", took)
		}
	})
}

// A target that the Guard blocks is a configuration mistake, and must not look like an outage.
func TestRefusedIsUnknown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestProber(t, Config{Rand: fixedRand(0)})
		c := makeChecks(2)
		w.set(w.refused, true, c[0].ID)
		w.SetChecks(c)
		w.run(10 * time.Second)

		r := w.Report()
		if statuses(r) != "?u" || r.Opinions[0].Cause != monitor.CauseNotSent {
			t.Errorf("opinions = %+v, want the refused check unknown and not sent, and the other up", r.Opinions)
		}
		if sampled, ok := w.ReplyCounts(); sampled != 1 || ok != 1 {
			t.Errorf("%d sampled, %d ok; a refused probe was not made", sampled, ok)
		}
	})
}

// Ten thousand checks spread over the interval, and each is probed exactly once per interval (I-19).
func TestTenThousandChecksSpread(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := rand.New(rand.NewPCG(1, 2))
		w := newTestProber(t, Config{Rand: r.Float64})
		c := makeChecks(10_000)
		for i := range c {
			c[i].Monitor.Interval = units.Duration(10 * time.Second)
		}

		w.SetChecks(c)
		w.run(30*time.Second - 1)
		bucket := make([]int, 300) // of 100 ms
		for id, starts := range w.starts {
			if len(starts) != 3 {
				t.Fatalf("%s was probed at %v", id, starts)
			}
			for _, s := range starts {
				bucket[s/(100*time.Millisecond)]++
			}
		}

		if len(w.starts) != len(c) {
			t.Errorf("%d of %d checks were probed", len(w.starts), len(c))
		}
		if peak := slices.Max(bucket); peak > 103 { // each check has its own slot, so the peak is near the mean of 100
			t.Errorf("%d probes within 100 ms; steady is 100", peak)
		}
	})
}

// Checks with long intervals all start within half a minute, and then spread out.
func TestLongIntervalsSpread(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := rand.New(rand.NewPCG(5, 6))
		w := newTestProber(t, Config{Rand: r.Float64})
		c := makeChecks(600)
		for i := range c {
			c[i].Monitor.Interval = units.Duration(10 * time.Minute)
		}

		w.SetChecks(c)
		w.run(41 * time.Minute)
		minutes := make([]int, 41)
		for id, starts := range w.starts {
			if starts[0] > maxFirstDelay {
				t.Errorf("%s starts after %v", id, starts[0])
			}
			for _, s := range starts {
				minutes[s/time.Minute]++
			}
		}

		if peak := slices.Max(minutes[12:]); peak > 66 { // steady is 60
			t.Errorf("%d probes in a minute: %v", peak, minutes)
		}
	})
}

// Two nodes do not probe in the same order.
func TestNodesProbeInDifferentOrders(t *testing.T) {
	first := func(boot uint64) string {
		p, err := New(Config{Boot: boot, Rand: fixedRand(0.5)})
		if err != nil {
			t.Fatal(err)
		}
		p.SetChecks(makeChecks(1000))
		return p.schedule[0].tasks[0].check.ID
	}
	if a, b := first(1), first(2); a == b {
		t.Errorf("both begin with %s", a)
	}
}

// Checks that probe a target in the same way share its samples, but each keeps its own fall and rise.
func TestSharedTargets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestProber(t, Config{Rand: fixedRand(0.5)})
		c := makeChecks(4)
		c[1].Revision, c[1].Monitor.Fall = c[0].Revision, 1
		c[2].Revision, c[2].Monitor.Interval = c[0].Revision, units.Duration(2*time.Second) // another interval needs its own job
		w.set(w.down, true, c[0].ID)
		w.SetChecks(c[:3])
		stop := w.start()
		time.Sleep(3 * time.Second)
		synctest.Wait()

		if len(w.jobs) != 2 || len(w.starts[c[0].ID]) != 3 || len(w.starts[c[1].ID]) != 0 || len(w.starts[c[2].ID]) != 2 {
			t.Errorf("%d targets, probes: %v", len(w.jobs), w.starts)
		}
		if got := statuses(w.Report()); got != "ddu" {
			t.Errorf("statuses = %q, want ddu: both checks of the shared target down, and the third up", got)
		}
		if a, b := w.Evidence(c[0].ID), w.Evidence(c[1].ID); len(a) != 3 || len(b) != 3 || a[0] != b[0] {
			t.Errorf("%v and %v", a, b)
		}

		// The job's first check is removed and another joins; the job continues.
		w.mu.Lock()
		clear(w.starts)
		w.mu.Unlock()

		c[3].Revision = c[0].Revision
		w.SetChecks([]policy.Check{c[1], c[3]})
		if got := statuses(w.Report()); got != "d?" {
			t.Errorf("right after: %s", got)
		}

		time.Sleep(2 * time.Second)
		stop()
		if got := statuses(w.Report()); got != "uu" || len(w.jobs) != 1 || len(w.starts[c[1].ID]) != 2 {
			t.Errorf("after: %s, %v", got, w.starts)
		}
	})
}

func TestRecentSamplesAreBounded(t *testing.T) {
	var r recentSamples
	for i := range 25 {
		r = r.add(policy.Sample{Started: int64(i), Error: strings.Repeat("x", 3)})
	}

	if len(r) != MaxRecentSamples || cap(r) != MaxRecentSamples || r[0].Started != 15 || r[9].Started != 24 {
		t.Errorf("%d samples (room for %d), from %d to %d", len(r), cap(r), r[0].Started, r[9].Started)
	}
	if unsafe.StringData(r[3].Error) != unsafe.StringData(r[9].Error) {
		t.Error("the same text is kept twice")
	}
}

func TestLongIntervalsStartSoon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestProber(t, Config{Rand: fixedRand(0.99)})
		c := makeChecks(1)
		c[0].Monitor.Interval = units.Duration(time.Hour)
		w.SetChecks(c)
		w.run(30 * time.Second)
		if statuses(w.Report()) != "u" {
			t.Error("half a minute and the new endpoint is still unknown")
		}
	})
}

func TestConcurrencyIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestProber(t, Config{Rand: fixedRand(0), Concurrency: 3})
		c := makeChecks(30)
		for _, c := range c {
			w.slow[c.ID] = 200 * time.Millisecond
		}

		w.SetChecks(c)
		w.run(10 * time.Second) // twice the capacity of three concurrent probes
		if w.maxInFlight != 3 {
			t.Errorf("%d probes at once", w.maxInFlight)
		}

		total, fewest := 0, 1000
		for _, c := range c {
			total += len(w.starts[c.ID])
			fewest = min(fewest, len(w.starts[c.ID]))
		}

		if total < 140 || total > 153 {
			t.Errorf("%d probes in 10 s; three at once of 200 ms make 150", total)
		}
		if fewest < 4 {
			t.Errorf("a check was probed %d times while others were five times: starved", fewest)
		}
	})
}

func TestSetChecks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestProber(t, Config{Rand: fixedRand(0.5)})
		c := makeChecks(4)
		w.SetChecks([]policy.Check{c[2], c[0], c[1], c[1]}) // unsorted, with a duplicate

		// A new address is probed at once, so its result must come later.
		w.slow[c[3].ID] = 10 * time.Millisecond
		stop := w.start()
		synctest.Sleep(time.Second)

		if got := statuses(w.Report()); got != "uuu" {
			t.Fatalf("before: %s", got)
		}

		// 0 stays with new rules, 1 is edited, 2 goes, 3 is new.
		c[0].Monitor.Fall = 1
		c[1].Revision, c[1].Key = 99, 99
		w.set(w.down, true, c[0].ID)
		w.SetChecks([]policy.Check{c[0], c[1], c[3]})
		synctest.Wait()

		r := w.Report()
		if got := statuses(r); got != "u??" || r.Opinions[1].Key != c[1].Key || r.Opinions[2].Key != c[3].Key {
			t.Errorf("right after: %s, %+v", got, r.Opinions)
		}
		if sampled, ok := w.ReplyCounts(); sampled != 1 || ok != 1 {
			t.Errorf("%d sampled, %d ok", sampled, ok)
		}

		time.Sleep(time.Second)
		stop()
		if got := statuses(w.Report()); got != "duu" {
			t.Errorf("a second later: %s", got)
		}
		if n := len(w.starts[c[2].ID]); n != 1 {
			t.Errorf("a check that is gone was probed %d times", n)
		}
	})
}

func TestNewAddressIsProbedAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestProber(t, Config{Rand: fixedRand(0.5)})
		c := makeChecks(3)
		w.SetChecks(c[:2])
		stop := w.start()
		time.Sleep(time.Second)

		// 0 gets a new address, 1 only another probe, and 2 is new.
		c[0].Host, c[0].Revision = "192.0.2.9", 98
		c[1].Revision = 99
		w.SetChecks(c)
		time.Sleep(100 * time.Millisecond)
		stop()
		if got := statuses(w.Report()); got != "u?u" {
			t.Errorf("after 0.1 s: %s", got)
		}
	})
}

// A probe that was running when its check changed does not count for the new check.
func TestChangeDuringAProbe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestProber(t, Config{Rand: fixedRand(0)})
		c := makeChecks(1)
		w.slow[c[0].ID] = 400 * time.Millisecond
		w.SetChecks(c)
		stop := w.start()
		time.Sleep(200 * time.Millisecond)
		w.Prober.mu.Lock()
		w.cfg.Rand = fixedRand(0.9)
		w.Prober.mu.Unlock()

		edited := slices.Clone(c)
		edited[0].Revision, edited[0].Key = 99, 99
		w.SetChecks(edited)
		time.Sleep(600 * time.Millisecond)
		stop()

		if got := w.Report().Opinions[0]; got.Status != policy.Unknown || got.Key != 99 {
			t.Errorf("the old probe's result went to the new check: %+v", got)
		}
		if len(w.samples) != 0 {
			t.Errorf("OnSample was called for it: %q", w.samples)
		}
	})
}

func TestIntervalChangeKeepsTheTrack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestProber(t, Config{Rand: fixedRand(0.5)})
		c := makeChecks(1)
		c[0].Monitor.Interval = units.Duration(time.Hour)
		w.SetChecks(c)
		stop := w.start()
		time.Sleep(time.Minute)
		synctest.Wait()
		c[0].Monitor.Interval = units.Duration(200 * time.Millisecond)
		w.SetChecks(c)

		if statuses(w.Report()) != "u" {
			t.Error("the track was lost with the interval")
		}

		time.Sleep(time.Second)
		stop()
		if n := len(w.starts[c[0].ID]); n != 6 {
			t.Errorf("%d probes, want one and then five in the second after", n)
		}
	})
}

// Probes that were missed while the Prober was stopped are not sent in a burst.
func TestRunStartsWithoutABurst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := rand.New(rand.NewPCG(3, 4))
		w := newTestProber(t, Config{Rand: r.Float64})
		w.SetChecks(makeChecks(1000))
		time.Sleep(time.Minute)

		for range 2 {
			clear(w.starts)
			w.startedAt = time.Now()
			w.run(time.Second)

			early := 0
			for id, starts := range w.starts {
				if len(starts) != 1 {
					t.Fatalf("%s was probed at %v, want one probe in the first second", id, starts)
				}
				if starts[0] < 100*time.Millisecond {
					early++
				}
			}

			if len(w.starts) != 1000 || early > 200 {
				t.Errorf("%d of 1000 probed, %d of them in the first tenth", len(w.starts), early)
			}
			time.Sleep(time.Minute)
		}
	})
}

// A delayed schedule skips probes and keeps its phase.
func TestLateProbesAreSkipped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestProber(t, Config{Rand: fixedRand(0.25)})
		w.SetChecks(makeChecks(1))
		due, _ := w.takeDue(w.startedAt.Add(7 * time.Second)) // turns at 0.25, 1.25, ... 6.25 s
		if len(due) != 1 {
			t.Fatalf("%d probes at once for one check", len(due))
		}

		due[0].job.running = false
		due, wait := w.takeDue(w.startedAt.Add(7 * time.Second))
		if len(due) != 0 || wait != 250*time.Millisecond {
			t.Errorf("%d more at once, and the next in %v", len(due), wait)
		}
	})
}

func TestChangedCoalesces(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestProber(t, Config{Rand: fixedRand(0.5)})
		w.SetChecks(makeChecks(20))
		fired := func() bool {
			synctest.Wait()
			select {
			case <-w.Changed():
				return true
			default:
				return false
			}
		}
		if fired() {
			t.Error("before anything happened")
		}

		stop := w.start()
		defer stop()

		time.Sleep(time.Second)
		if !fired() || fired() {
			t.Error("twenty opinions changed: it should fire, once")
		}

		time.Sleep(5 * time.Second)
		if fired() {
			t.Error("nothing changed and it fired")
		}

		w.set(w.down, true, "web/00003@m")
		time.Sleep(2 * time.Second)
		if fired() {
			t.Error("two failures are no change")
		}

		time.Sleep(time.Second)
		if !fired() {
			t.Error("the third failure did not fire")
		}
	})
}

func TestReport(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		abstaining := false
		w := newTestProber(t, Config{Rand: fixedRand(0.5), Abstaining: func() bool { return abstaining }})
		w.SetChecks(makeChecks(5))
		a := w.Report()
		w.run(time.Second)
		abstaining = true

		b := w.Report()
		if a.Vantage != "v1" || a.Boot != 42 || a.Seq+1 != b.Seq || a.Abstaining || !b.Abstaining {
			t.Errorf("%+v then %+v", a, b)
		}
		if len(a.Opinions) != 5 || len(b.Opinions) != 5 || statuses(a) != "?????" || statuses(b) != "uuuuu" {
			t.Errorf("%s then %s: the table is whole, whatever is known", statuses(a), statuses(b))
		}
		if !slices.IsSortedFunc(b.Opinions, func(x, y policy.Opinion) int { return cmp.Compare(x.Key, y.Key) }) {
			t.Error("opinions out of order")
		}
	})
}

func TestMassFailureIsLoggedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		w := newTestProber(t, Config{Rand: fixedRand(0.5), Log: slog.New(slog.NewTextHandler(&out, nil))})
		c := makeChecks(10)
		w.SetChecks(c)
		stop := w.start()
		time.Sleep(3 * time.Second)

		for _, c := range c[:6] {
			w.set(w.down, true, c.ID)
		}

		time.Sleep(5 * time.Second)
		for _, c := range c[:6] {
			w.set(w.down, false, c.ID)
		}

		time.Sleep(5 * time.Second)
		stop()
		if strings.Count(out.String(), "most targets fail from here") != 1 || strings.Count(out.String(), "answer again") != 1 {
			t.Errorf("the log:\n%s", out.String())
		}
	})
}

func TestMetrics(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		registry := prometheus.NewPedanticRegistry()
		w := newTestProber(t, Config{Rand: fixedRand(0.5), Registry: registry})
		c := makeChecks(3)
		w.set(w.down, true, c[0].ID)
		w.set(w.refused, true, c[1].ID)
		w.SetChecks(c)
		w.run(4 * time.Second)
		got := map[string]float64{}

		families, err := registry.Gather()
		if err != nil {
			t.Fatal(err)
		}

		for _, f := range families {
			for _, m := range f.Metric {
				name := f.GetName()
				for _, l := range m.Label {
					name += " " + l.GetValue()
				}
				got[name] = m.GetCounter().GetValue() + m.GetGauge().GetValue() + float64(m.GetHistogram().GetSampleCount())
			}
		}

		for name, want := range map[string]float64{
			"meridian_probe_samples_total tcp ok": 4, "meridian_probe_samples_total tcp failed": 4, "meridian_probe_samples_total tcp refused": 4,
			"meridian_probe_duration_seconds tcp": 8, "meridian_probe_opinions up": 1, "meridian_probe_opinions down": 1, "meridian_probe_opinions unknown": 1,
			"meridian_probe_late_total": 0, "meridian_probe_running": 0, "meridian_probe_targets": 3, "meridian_probe_abstaining": 0,
		} {
			if v, ok := got[name]; !ok || v != want {
				t.Errorf("%s is %v, want %v", name, v, want)
			}
		}

		if _, err := New(Config{Registry: registry}); err == nil {
			t.Error("two probers in one registry")
		}
	})
}

func BenchmarkSchedule(b *testing.B) {
	p, err := New(Config{})
	if err != nil {
		b.Fatal(err)
	}

	p.SetChecks(makeChecks(10_000))
	now := time.Now()
	b.ReportAllocs()

	for b.Loop() { // a second of ten thousand checks, in ticks of 10 ms
		for range 100 {
			now = now.Add(10 * time.Millisecond)
			due, _ := p.takeDue(now)
			for _, d := range due {
				d.job.running = false
			}
		}
	}
}

func BenchmarkReport(b *testing.B) {
	p, err := New(Config{})
	if err != nil {
		b.Fatal(err)
	}
	p.SetChecks(makeChecks(10_000))
	b.ReportAllocs()
	for b.Loop() {
		p.Report()
	}
}

// A report has the same size whether targets are healthy, half or all fail with long errors, or the vantage abstains
//
func TestReportSizeIsConstant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var abstaining atomic.Bool
		w := newTestProber(t, Config{Rand: fixedRand(0.5), Abstaining: abstaining.Load})
		w.errorText = strings.Repeat("a long story ", 50)
		c := makeChecks(100)
		w.SetChecks(c)

		size := func() int {
			r := w.Report()
			b, err := r.MarshalBinary()
			if err != nil {
				t.Fatal(err)
			}
			return len(b)
		}

		fresh := size()
		stop := w.start()
		defer stop()

		check := func(what, want string) {
			time.Sleep(5 * time.Second)
			synctest.Wait()
			if n := strings.Count(statuses(w.Report()), "d"); fmt.Sprint(n) != want {
				t.Errorf("%s: %d down, want %s", what, n, want)
			}
			if n := size(); n != fresh {
				t.Errorf("%s: %d bytes, and %d before anything was known", what, n, fresh)
			}
		}

		check("all up", "0")
		for i := range 50 {
			w.set(w.down, true, c[i].ID)
		}

		check("half down", "50")
		for i := range c {
			w.set(w.down, true, c[i].ID)
		}

		check("all down", "100")
		abstaining.Store(true)
		check("abstaining", "0") // all opinions are unknown
		for i := range c {
			w.set(w.refused, true, c[i].ID)
		}
		check("all refused", "0")
	})
}

// When a cut-off vantage regains its network, its opinions stay unknown until it has probed again (I-07, I-08). If it
// voted on the failures from the outage, all targets would go down at that moment.
func TestCutOffVantageDiscardsOpinions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p *Prober
		w := newTestProber(t, Config{Rand: fixedRand(0.5), Abstaining: func() bool {
			n, ok := p.ReplyCounts()
			return n > 0 && ok == 0
		}})
		p = w.Prober
		c := makeChecks(4)
		c[0].Monitor.Interval /= 10 // it goes down before the others reveal the network outage
		last := len(c) - 1
		interval := time.Duration(c[last].Monitor.Interval)
		w.SetChecks(c)
		defer w.start()()

		watch := func(during time.Duration, want string) {
			t.Helper()
			for range during / (interval / 20) {
				time.Sleep(interval / 20)
				synctest.Wait()
				if r := w.Report(); !r.Abstaining && strings.Contains(statuses(r), "d") {
					t.Fatalf("a vote of %s", statuses(r))
				}
			}

			if got := statuses(w.Report()); got != want {
				t.Fatalf("after %v: %s, want %s", during, got, want)
			}
		}

		watch(2*interval, "uuuu")
		w.set(w.down, true, c[1].ID)
		time.Sleep(4 * interval)
		synctest.Wait()
		if got := statuses(w.Report()); got != "uduu" {
			t.Fatalf("one is down: %s", got)
		}

		w.set(w.down, false, c[1].ID)
		time.Sleep(3 * interval)
		for i := range c {
			w.set(w.down, true, c[i].ID)
		}

		time.Sleep(2 * interval) // the fast check goes down before the outage is recognized
		synctest.Wait()
		watch(8*interval, "????")
		if !w.Report().Abstaining {
			t.Fatal("it does not abstain")
		}

		for i := range c[:last] {
			w.set(w.down, false, c[i].ID)
		}

		watch(interval, "uuu?")
		time.Sleep(2 * interval) // the last check has failed three more times
		synctest.Wait()
		if got := statuses(w.Report()); got != "uuud" {
			t.Errorf("after the cut: %s", got)
		}
	})
}

// An inverted monitor's success does not prove that the vantage has a network.
func TestReplyCountsOfInvertedMonitors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestProber(t, Config{Rand: fixedRand(0.5)})
		c := makeChecks(2)
		c[0].Monitor.Invert = true
		w.SetChecks(c)
		defer w.start()()

		for _, step := range []struct{ down, sampled, ok int }{{0, 2, 2}, {1, 1, 1}, {2, 1, 0}, {0, 2, 2}} {
			for i := range c {
				w.set(w.down, i < step.down, c[i].ID)
			}
			time.Sleep(2 * time.Second)
			synctest.Wait()
			if sampled, ok := w.ReplyCounts(); sampled != step.sampled || ok != step.ok {
				t.Errorf("with %d down: %d sampled and %d answered, want %d and %d", step.down, sampled, ok, step.sampled, step.ok)
			}
		}
	})
}
