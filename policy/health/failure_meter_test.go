package health

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// meteredChecks returns the checks of a pool. Each has its own probe, unless shared is set.
func meteredChecks(servers int, shared bool) (checks []policy.Check) {
	for i := range servers {
		c := policy.Check{ID: fmt.Sprintf("web/s%d@m", i), Key: uint64(i), Revision: uint64(i)}
		if shared {
			c.Revision = 0
		}
		checks = append(checks, c)
	}
	return checks
}

// feedPattern gives all checks the same samples, a second apart: x for a failure and . for a success.
func feedPattern(m *FailureMeter, checks []policy.Check, pattern string) policy.FailureOpinion {
	for at, result := range pattern {
		for i := range checks {
			m.Add(i, &checks[i], &policy.Sample{OK: result == '.', Refused: result == '?', Started: int64(at) * int64(time.Second)})
		}
	}
	m.Assess()
	return m.Opinion(0)
}

func TestFailureMeter(t *testing.T) {
	for _, c := range []struct {
		name           string
		servers        int
		shared         bool
		pattern        string
		endpoint, pool policy.Reliability
	}{
		{"too few samples", 1, false, "...", policy.Unmeasured, policy.Unmeasured},
		{"healthy", 1, false, "............", policy.Reliable, policy.Reliable},
		{"servers are proven together", 5, false, "...", policy.Reliable, policy.Reliable},
		{"an outage", 5, false, "xxxxxxxx.", policy.Unmeasured, policy.Unmeasured},
		{"intermittent", 1, false, "x.xx.xx.x", policy.Unreliable, policy.Unreliable},
		{"servers give evidence together", 5, false, "x..x.xx", policy.Unreliable, policy.Unreliable},
		{"a shared probe counts once", 5, true, "x..x.xx", policy.Doubtful, policy.Doubtful},
		{"under five seconds", 50, false, "x.xxx", policy.Doubtful, policy.Doubtful},
		{"dead after a brownout", 1, false, "x.xx.xx.xxxxxxxxxx", policy.Unmeasured, policy.Unmeasured},
		{"a probe that was not sent", 1, false, "x.xx.xx.x?", policy.Unmeasured, policy.Unmeasured},
	} {
		var m FailureMeter
		checks := meteredChecks(c.servers, c.shared)
		m.SetChecks(checks)
		if o := feedPattern(&m, checks, c.pattern); o.Endpoint != c.endpoint || o.Pool != c.pool {
			t.Errorf("%s: %+v, want %v and %v", c.name, o, c.endpoint, c.pool)
		}
	}
}

func TestFewFlakyServersLeaveALargePoolReliable(t *testing.T) {
	for flaky, want := range map[int]policy.Reliability{30: policy.Reliable, 90: policy.Unreliable} {
		var m FailureMeter
		checks := meteredChecks(100, false)
		m.SetChecks(checks)

		for second := range 100 {
			for i := range checks {
				failed := i < flaky && second%4 == 0
				m.Add(i, &checks[i], &policy.Sample{OK: !failed, Started: int64(second) * int64(time.Second)})
			}
		}

		m.Assess()
		if o := m.Opinion(0); o.Endpoint != policy.Unreliable || o.Pool != want {
			t.Errorf("%d of 100 servers fail a quarter of their probes: %+v, want the pool to be %v", flaky, o, want)
		}
	}
}

// timesUnreliable returns how often two of three vantages came to find a pool, or any of its servers, unreliable at once.
// Each server is probed every second while it is in doubt, and otherwise every five.
func timesUnreliable(servers int, rate float64, span time.Duration, r *rand.Rand) (count int) {
	checks := meteredChecks(servers, false)
	var meters [3]FailureMeter
	for v := range meters {
		meters[v].SetChecks(checks)
	}

	was := false
	for second := range int(span / time.Second) {
		for v := range meters {
			m := &meters[v]
			for i := range checks {
				if (second+v+i)%5 == 0 || m.checks[i].wantsProbes() {
					m.Add(i, &checks[i], &policy.Sample{OK: r.Float64() >= rate, Started: int64(second) * int64(time.Second)})
				}
			}
			m.Assess()
		}

		is := false
		for i := range checks {
			votes := 0
			for v := range meters {
				if isUnreliable(meters[v].Opinion(i)) {
					votes++
				}
			}
			is = is || votes >= 2
		}
		if is && !was {
			count++
		}
		was = is
	}
	return count
}

// MERIDIAN_TRIALS=100 simulates a day of 100 pools of each size.
func TestNoiseMakesNoPoolUnreliable(t *testing.T) {
	day := 24 * time.Hour
	if testing.Short() {
		day = time.Hour
	}

	pools, err := strconv.Atoi(os.Getenv("MERIDIAN_TRIALS"))
	if err != nil {
		pools = 5
	}

	r := rand.New(rand.NewPCG(1, 2))
	for _, servers := range []int{1, 2, 5} {
		for range pools {
			if n := timesUnreliable(servers, 0.02, day, r); n > 0 {
				t.Errorf("%d servers that fail 2%% of their probes were unreliable %d times in %v", servers, n, day)
			}
		}
		t.Logf("%d servers: %d times in %v at 5%%, %d at 9%%", servers, timesUnreliable(servers, 0.05, day, r), day, timesUnreliable(servers, 0.09, day, r))
		if timesUnreliable(servers, 0.25, time.Hour, r) == 0 {
			t.Errorf("%d servers that fail 25%% of their probes were never unreliable", servers)
		}
	}

	if n := timesUnreliable(100, 0.05, 2*time.Hour, r); n > 0 {
		t.Errorf("100 servers that fail 5%% of their probes were unreliable %d times", n)
	}
}
