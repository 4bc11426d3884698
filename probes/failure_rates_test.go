package probes

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// A brownout is a cluster of three real probers in a synctest bubble, with the real judging and steering. Its service
// fails over from pool a to b and c.
type brownout struct {
	state   *policy.State
	service policy.Service
	checks  []policy.Check
	rule    health.Rule
	probers []*Prober
	reports []policy.Report
	picks   []steer.Pick // nil after a new verdict

	mu     sync.Mutex
	luck   map[probeSource]*rand.Rand
	fails  func(vantage int, c *policy.Check) float64 // the chance that a probe fails
	hangs  bool                                       // failures are timeouts
	probes int
}

// A probeSource is a check at one vantage. Each has its own random numbers, because probes run in any order.
type probeSource struct {
	vantage int
	check   string
}

// brownoutTick is the period of reports and verdicts.
const brownoutTick = 200 * time.Millisecond

// runBrownout calls test with a cluster whose pools have been healthy for a while. The seed decides when probes are sent,
// and which of them fail. edit may change the monitor.
func runBrownout(t *testing.T, seed, servers int, edit func(*monitor.Monitor), test func(*brownout)) {
	synctest.Test(t, func(t *testing.T) {
		m := monitor.Monitor{
			Name: "m", TCP: &monitor.TCPCheck{Port: 80},
			Interval: units.Duration(5 * time.Second), Confirm: units.Duration(time.Second), MaxFailureRate: new(units.Percent(20)),
		}
		if edit != nil {
			edit(&m)
		}

		b := &brownout{state: policy.NewState(), luck: map[probeSource]*rand.Rand{}}
		b.configure(m, servers)
		b.fail(nil)

		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer cancel()

		seeds := rand.New(rand.NewPCG(uint64(seed), 1))
		newRand := func() *rand.Rand { return rand.New(rand.NewPCG(seeds.Uint64(), seeds.Uint64())) }
		for i := range b.rule.Assigned {
			for _, c := range b.checks {
				b.luck[probeSource{i, c.ID}] = newRand()
			}
		}

		for i, v := range b.rule.Assigned {
			probe := func(ctx context.Context, to Target) policy.Sample { return b.probe(ctx, i, &to.Check) }
			p, err := New(Config{Vantage: v.ID, Boot: seeds.Uint64(), Rand: newRand().Float64, Kinds: map[string]Kind{"tcp": probe}})
			if err != nil {
				t.Fatal(err)
			}
			p.SetChecks(health.Workload(b.checks, b.rule, v.ID, nil))
			b.probers, b.reports = append(b.probers, p), append(b.reports, p.Report())
			running.Go(func() { _ = p.Run(ctx) })
		}

		time.Sleep(105*time.Second + time.Duration(seed%25)*brownoutTick)
		b.until(brownoutTick, nil)
		test(b)
	})
}

func (b *brownout) configure(m monitor.Monitor, servers int) {
	s := b.state
	s.Feature = feature.Latest
	s.Monitors.Set("m", policy.Object[monitor.Monitor]{Spec: m})

	b.service.Name = dnszone.MustName("www.example.com")
	for i, name := range []string{"a", "b", "c"} {
		p := policy.Pool{Name: name, Region: name, Monitor: "m"}
		for j := range servers {
			p.Endpoints = append(p.Endpoints, policy.Endpoint{Name: fmt.Sprint("s", j), Address: netip.AddrFrom4([4]byte{192, 0, byte(i), byte(j)})})
		}
		s.Pools.Set(name, policy.Object[policy.Pool]{Spec: p})
		s.Members.Set(name, policy.Member{ID: name, Node: name, Region: name})
		b.service.Steer.Failover = append(b.service.Steer.Failover, policy.Branch{Pool: name})
	}

	s.Services.Set(b.service.ID(), policy.Object[policy.Service]{Spec: b.service})
	b.checks = s.Checks()
	b.rule = health.Rule{Assigned: health.Vantages(s), Of: make([][]int32, len(b.checks)), Reachable: true}
}

func (b *brownout) probeCount() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.probes
}

func (b *brownout) probe(ctx context.Context, vantage int, c *policy.Check) policy.Sample {
	b.mu.Lock()
	b.probes++
	failed, hangs := b.luck[probeSource{vantage, c.ID}].Float64() < b.fails(vantage, c), b.hangs
	b.mu.Unlock()

	if failed && hangs {
		<-ctx.Done()
	}
	return policy.Sample{OK: !failed, Cause: monitor.CauseContent}
}

// fail sets the failure rates by pool or by check.
func (b *brownout) fail(rates map[string]float64) {
	b.failBy(func(_ int, c *policy.Check) float64 { return rates[c.Pool()] + rates[c.ID] })
}

func (b *brownout) failBy(chance func(vantage int, c *policy.Check) float64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.fails = chance
}

// until runs the cluster until done reports true, and returns how long that took. It gives up after limit.
func (b *brownout) until(limit time.Duration, done func() bool) (took time.Duration, ok bool) {
	for ; took < limit; took += brownoutTick {
		if done != nil && done() {
			return took, true
		}
		time.Sleep(brownoutTick)
		synctest.Wait()
		b.judge()
	}
	return limit, false
}

func (b *brownout) judge() {
	var reports []health.VantageReport
	for i, p := range b.probers {
		r := p.Report()
		suspected := health.Suspicions(&b.reports[i], &r)
		for _, other := range b.probers {
			if other != p {
				other.Suspect(suspected)
			}
		}
		b.reports[i] = r
		reports = append(reports, health.VantageReport{Vantage: r.Vantage, Opinions: r.Opinions})
	}

	for _, e := range health.Step(b.state, b.checks, reports, b.rule, time.Now().UnixNano()) {
		b.state.Verdicts.Set(e.Check, e.Verdict)
		b.picks = nil
	}
}

// share returns the share of the clients that the pool or endpoint with the given name or ID gets.
func (b *brownout) share(of string) (sum float64) {
	if b.picks == nil {
		b.picks = b.evaluate()
	}
	for _, p := range b.picks {
		if p.Pool.Name == of || p.Pool.Members[p.Member].ID == of {
			sum += p.Probability
		}
	}
	return sum
}

func (b *brownout) evaluate() []steer.Pick {
	tree, _ := steer.Build(&b.service, b.state.Feature, func(name string) *steer.Pool {
		spec := &b.state.Pools.Ref(name).Spec
		var answers []steer.Answers
		for i := range spec.Endpoints {
			answers = append(answers, steer.Answers{Sets: []dnszone.RRset{spec.Endpoints[i].AddressSet(policy.IPv4)}})
		}
		return steer.NewPool(b.state, spec, answers, steer.PoolInputs{})
	}, nil)

	return tree.Evaluate(policy.IPv4, steer.Class{}, nil).Picks
}

func (b *brownout) left() bool     { return b.share("a") == 0 }
func (b *brownout) returned() bool { return b.share("a") > 0 }

// unreliable reports whether any check is unreliable.
func (b *brownout) unreliable() bool { return len(b.state.PoolsInIncident()) > 0 }

func (b *brownout) poolIncident() policy.Incident {
	return b.state.PoolIncident(&b.state.Pools.Ref("a").Spec)
}

// verdicts describes the verdicts on the first server of each pool.
func (b *brownout) verdicts() (text string) {
	for _, pool := range []string{"a", "b", "c"} {
		v := b.state.Verdicts.Ref(pool + "/s0@m")
		text += fmt.Sprintf("%s is %v; ", pool, v.Status)
		if f := v.Failures; f != nil {
			text += fmt.Sprintf("%s at %d%%, settled %v; ", f.State, f.Rate, f.Settled)
		}
	}
	return text
}

// brownoutTrials returns how often to repeat a random test.
func brownoutTrials(usual int) int {
	if n, err := strconv.Atoi(os.Getenv("MERIDIAN_TRIALS")); err == nil {
		return n
	}
	if testing.Short() {
		return 1
	}
	return usual
}

func TestClientsLeaveABrownoutInTime(t *testing.T) {
	tier.LongWithRace(t, "mostly computes; make test runs it without the detector")
	for _, c := range []struct {
		servers int
		rate    float64
		hangs   bool
		bar     time.Duration
	}{
		{5, 0.5, false, 15 * time.Second}, {5, 0.3, false, 30 * time.Second}, {1, 0.5, false, 35 * time.Second}, {1, 0.3, false, 75 * time.Second},
		{5, 0.3, true, 40 * time.Second}, {1, 0.5, true, 45 * time.Second}, {5, 0.8, false, 30 * time.Second},
	} {
		t.Run(fmt.Sprintf("%d servers at %v, timeouts %v", c.servers, c.rate, c.hangs), func(t *testing.T) {
			var times []time.Duration
			returns := 0
			for seed := range brownoutTrials(20) {
				runBrownout(t, seed, c.servers, nil, func(b *brownout) {
					b.hangs = c.hangs
					b.fail(map[string]float64{"a": c.rate})
					took, _ := b.until(5*time.Minute, b.left)
					for {
						out, back := b.until(40*time.Second, b.returned)
						if !back {
							break
						}
						t.Logf("back after %v: %s", took+out, b.verdicts())
						in, _ := b.until(5*time.Minute, b.left)
						took += out + in
						returns++
					}
					times = append(times, took)
				})
			}

			// Twenty trials are a small sample, so allow for chance. MERIDIAN_TRIALS=400 gives exact figures.
			slices.Sort(times)
			t.Logf("median %v, p95 %v, %d returns", times[len(times)/2], times[len(times)*95/100], returns)
			if len(times) >= 20 && times[len(times)*7/10] > c.bar {
				t.Errorf("clients left for good after %v", times)
			}
		})
	}
}

func TestDeadPoolLeavesAmongUnreliableOnes(t *testing.T) {
	for _, servers := range []int{1, 5} {
		runBrownout(t, 0, servers, nil, func(b *brownout) {
			b.fail(map[string]float64{"a": 0.5, "b": 0.5, "c": 0.5})
			b.until(time.Minute, nil)
			b.fail(map[string]float64{"a": 1, "b": 0.5, "c": 0.5})
			dead := func() bool {
				v := b.state.Verdicts.Ref("a/s0@m")
				return v.Status == policy.Down && (v.Failures == nil || !v.Failures.Flaky) && b.left()
			}
			if _, ok := b.until(30*time.Second, dead); !ok {
				t.Errorf("%d servers: %s", servers, b.verdicts())
			}
		})
	}
}

func TestWhatIsNotABrownout(t *testing.T) {
	for _, servers := range []int{1, 2, 20} {
		for _, outage := range []time.Duration{2 * time.Second, 4 * time.Second, 12 * time.Second, 2 * time.Minute} {
			runBrownout(t, servers, servers, nil, func(b *brownout) {
				b.hangs = outage == 12*time.Second
				b.fail(map[string]float64{"a": 1})
				_, during := b.until(outage, b.unreliable)
				b.fail(nil)
				if _, after := b.until(30*time.Second, b.unreliable); during || after || !b.returned() {
					t.Errorf("%d servers are not back after an outage of %v", servers, outage)
				}
			})
		}
	}

	runBrownout(t, 0, 5, nil, func(b *brownout) {
		b.failBy(func(vantage int, _ *policy.Check) float64 { return []float64{0.5, 0.01, 0.01}[vantage] })
		if _, ok := b.until(5*time.Minute, b.unreliable); ok {
			t.Error("one bad vantage made a pool unreliable")
		}
	})

	runBrownout(t, 0, 5, nil, func(b *brownout) {
		b.fail(map[string]float64{"a/s0@m": 1, "a/s1@m": 1, "a/s2@m": 0.6})
		_, pool := b.until(3*time.Minute, func() bool { return b.poolIncident().Unreliable() })
		if pool || b.share("a") < 0.99 || b.share("endpoint/a/s2") != 0 {
			t.Errorf("with two dead servers and a flaky one, the pool has %v of the clients and the flaky server %v", b.share("a"), b.share("endpoint/a/s2"))
		}
	})
}

func TestNoExtraProbesAtRest(t *testing.T) {
	runBrownout(t, 0, 5, nil, func(b *brownout) {
		b.fail(map[string]float64{"a": 0.5})
		b.until(time.Minute, nil)
		b.fail(nil)
		b.until(2*time.Minute, nil)

		before := b.probeCount()
		b.until(time.Minute, nil)
		if got, want := b.probeCount()-before, 3*15*12; got != want {
			t.Errorf("%d probes in a minute, want %d", got, want)
		}
	})
}

func TestPoolReturnsAfterAWaitThatGrows(t *testing.T) {
	ramp := func(m *monitor.Monitor) { m.Ramp = units.Duration(20 * time.Second) }
	runBrownout(t, 0, 5, ramp, func(b *brownout) {
		var began int64
		for _, wait := range []time.Duration{time.Minute, 2 * time.Minute} {
			b.fail(map[string]float64{"a": 0.4})
			b.until(2*time.Minute, func() bool { return b.poolIncident().Unreliable() && b.left() })
			b.until(10*time.Second, nil)
			if began == 0 {
				began = b.poolIncident().Began
			}

			b.fail(nil)
			took, _ := b.until(10*time.Minute, b.returned)
			if took < wait || took > wait+time.Minute || b.share("a") > 0.2 || b.poolIncident().Began != began {
				t.Errorf("back with %v of the clients after %v, want a ramp after %v: %+v", b.share("a"), took, wait, b.poolIncident().FailureVerdict)
			}
			if _, ok := b.until(30*time.Second, func() bool { return b.share("a") > 0.999 }); !ok {
				t.Errorf("the pool has %v of the clients after its ramp, want all: %s", b.share("a"), b.verdicts())
			}
		}

		b.until(6*time.Minute, nil)
		for _, v := range b.state.Verdicts.Refs {
			if v.Failures != nil {
				t.Errorf("%s keeps %+v", v.Check, v.Failures)
			}
		}
	})
}

func TestPoolReturnsIfItsReplacementsBecomeAsBad(t *testing.T) {
	runBrownout(t, 0, 5, nil, func(b *brownout) {
		b.fail(map[string]float64{"a": 0.5})
		b.until(time.Minute, nil)
		b.fail(map[string]float64{"a": 0.5, "b": 0.5, "c": 0.5})
		if _, ok := b.until(time.Minute, b.returned); !ok {
			t.Error("the clients stayed away")
		}
	})
}

func TestBrownoutIsFoundWithBothKeysOff(t *testing.T) {
	plain := func(m *monitor.Monitor) {
		m.MaxFailureRate, m.Confirm = nil, 0
		m.MaxFailureRateOff, m.ConfirmOff = true, true
	}
	runBrownout(t, 0, 5, plain, func(b *brownout) {
		b.fail(map[string]float64{"a": 0.3})
		if _, ok := b.until(5*time.Minute, func() bool { return b.poolIncident().Unreliable() }); !ok || b.poolIncident().Avoided {
			t.Errorf("the pool's incident is %+v", b.poolIncident())
		}
	})
}
