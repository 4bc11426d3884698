package tail

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

func TestJudge(t *testing.T) {
	at := func(before, after float64) func(int64) float64 {
		return func(t int64) float64 {
			if t < 0 {
				return before
			}
			return after
		}
	}
	log := func(name string, before, after float64) Series { return followed(name, -60, 60, at(before, after)) }

	unvouched := Series{Name: "192.0.2.1"}
	for t := int64(-600); t < 60; t++ {
		unvouched.Count(start+t, at(1000, 1)(t))
		unvouched.Compact(64)
	}

	quiet := []Series{log("192.0.2.1", 100, 0), log("192.0.2.2", 100, 0)}
	small := []Series{log("192.0.2.1", 5000, 0), log("192.0.2.2", 40, 0.6)}
	for _, c := range []struct {
		name         string
		series       []Series
		limit        Limit
		facts        Facts
		result, text string
	}{
		{"nothing", nil, DefaultLimit, Facts{}, Unknown, "traffic not measured"},
		{"quiet", quiet, DefaultLimit, Facts{}, Safe, "at 0%"},
		{"an endpoint without a source", quiet[:1], DefaultLimit, Facts{}, Unknown, "endpoint/web/b: no log or load"},
		{"a known log without data", append([]Series{{Name: "192.0.2.2", Source: "api"}}, quiet...), DefaultLimit, Facts{}, Unknown, "the log api is silent"},
		{"a log for one and a load for the other", []Series{quiet[0], loads("endpoint/web/b", -60, 60, at(9, 0))}, DefaultLimit, Facts{}, Safe, "at 0%"},
		{"a small endpoint stays", small, DefaultLimit, Facts{}, Unsafe, "at 1.5% of its rate before the drain (0.6 requests/s, was 40) at endpoint/web/b"},
		{"the user's share", small, Limit{Share: 0.02}, Facts{}, Safe, "at 1.5%"},
		{"a floor", small, Limit{Share: 0.01, Floor: 1}, Facts{}, Safe, "at 1.5%"},
		{"no heartbeats", []Series{unvouched, quiet[1]}, DefaultLimit, Facts{}, Unknown, "no heartbeats"},
		{"a fast clock", []Series{followed("192.0.2.1", -60, 200, at(100, 0)), quiet[1]}, DefaultLimit, Facts{}, Unknown, "2m20s ahead"},
		{"an obstacle", quiet, DefaultLimit, Facts{Obstacles: []string{"served"}}, Unsafe, "served"},
		{"a doubt", quiet, DefaultLimit, Facts{Doubts: []string{"ns3"}}, Unknown, "ns3"},
		{"a caveat", quiet, DefaultLimit, Facts{Caveats: []string{"gives way"}}, Quiet, "gives way"},
	} {
		q := Query{Start: start, Endpoints: twoEndpoints}
		v := Judge(q, Measure(q, c.series, start+60), c.limit, c.facts)
		if v.Result != c.result || !strings.Contains(v.Text, c.text) || len(v.Rows) < 2 {
			t.Errorf("%s: %s: %s, in %d rows", c.name, v.Result, v.Text, len(v.Rows))
		}
		if len(c.facts.Obstacles)+len(c.facts.Doubts) == 0 && !v.Left() && v.Rows[0].State(c.limit) == Gone {
			t.Errorf("%s: the first row does not stand in the way: %+v", c.name, v.Rows[0])
		}
	}
}

// The faults of a simulated source.
const (
	sound    = iota
	dies     // it never reports again
	lags     // its reports wait, and arrive together
	restarts // it misses some seconds
	resets   // the node that has its data restarts, and remembers only its name
	partial  // a log sends a few of its counts without heartbeats; load pull reports nothing
	faults
)

// A stream is some true traffic with the source that measures it. Times are seconds since the drain.
type stream struct {
	Series
	rate, stays     float64 // before the drain, and after it
	leaves, returns int64
	fault           int
	from, to        int64 // of the fault
	sent            int64
}

func (s *stream) truth(t int64) float64 {
	if t < s.leaves || t >= s.returns {
		return s.rate
	}
	return s.stays
}

// report delivers what the source sends at the end of second t.
func (s *stream) report(t int64) {
	fault := sound
	if t >= s.from && (t < s.to || s.fault == dies) {
		fault = s.fault
	}
	if fault == resets && t == s.from {
		s.Samples = nil
	}
	if fault == lags {
		return
	}

	for ; s.sent <= t; s.sent++ {
		switch {
		case fault == dies || fault == restarts:
		case s.Load && fault != partial && s.sent == t && t%5 == 0:
			s.SetLoad(start+t, s.truth(t), 15)
		case s.Load:
		case fault == partial:
			s.Count(start+s.sent, s.truth(s.sent)/1000)
		default:
			s.Count(start+s.sent, s.truth(s.sent))
			s.Cover(start+s.sent, start+s.sent+1)
		}
	}
	s.Compact(128)
}

// TestSafeIsNeverFalse drains endpoints whose true traffic is known, while their sources fail at random.
func TestSafeIsNeverFalse(t *testing.T) {
	const (
		begin, end = -120, 120
		blind      = 20 // seconds for which a report counts as fresh, and so may miss traffic that returns
		delay      = 6  // seconds in which sound sources show that traffic has left
	)

	runs := uint64(1000)
	if testing.Short() {
		runs = 100
	}

	var safeRuns, soundRuns uint64
	for seed := range runs {
		r := rand.New(rand.NewPCG(seed, 0))
		q := Query{Start: start, Endpoints: twoEndpoints}
		var streams []*stream
		allSound, left := true, int64(0)
		for _, e := range q.Endpoints {
			for n := range 1 + r.IntN(3) {
				s := &stream{rate: float64(20 + r.IntN(1<<r.IntN(14))), leaves: r.Int64N(40), returns: end, sent: begin}
				s.Name, s.Source = e.Names[r.IntN(2)], fmt.Sprint("log", n)
				if n == 0 && r.IntN(2) == 0 {
					s.Series = Series{Name: e.ID, Load: true}
				}

				switch r.IntN(10) {
				case 0:
					s.stays = s.rate * (0.015 + r.Float64())
				case 1:
					s.returns = 40 + r.Int64N(40)
				}
				if r.IntN(3) == 0 {
					s.fault = 1 + r.IntN(faults-1)
					s.from = begin + 10 + r.Int64N(end-begin)
					s.to = s.from + 1 + r.Int64N(150)
				}

				allSound = allSound && s.fault == sound && s.stays == 0 && s.returns == end
				left = max(left, s.leaves)
				streams = append(streams, s)
			}
		}

		wasSafe := false
		for now := int64(begin); now < end; now++ {
			var all []Series
			for _, s := range streams {
				s.report(now)
				all = append(all, s.Series)
			}
			if now < 0 || (now%7 != int64(seed%7) && now != left+delay) {
				continue
			}

			v := Judge(q, &Curve{Rows: measureRows(q, all, start+now+1)}, DefaultLimit, Facts{})
			wasSafe = wasSafe || v.Result == Safe
			if allSound && now >= left+delay && v.Result != Safe {
				t.Fatalf("seed %d: %d s after the traffic left: %s", seed, now-left, v.Text)
			}

			for _, s := range streams {
				unseen := now >= s.returns && now < s.returns+blind && s.stays == 0
				if v.Result == Safe && s.truth(now) >= s.rate*SafeShare && !unseen {
					t.Fatalf("seed %d: safe at %d s, but %s %s with fault %d has %v of %v", seed, now, s.Name, s.Source, s.fault, s.truth(now), s.rate)
				}
			}
		}

		if wasSafe {
			safeRuns++
		}
		if allSound {
			soundRuns++
		}
	}

	t.Logf("%d runs were safe at some time, and %d had no fault", safeRuns, soundRuns)
	if soundRuns < runs/20 || safeRuns < 2*soundRuns {
		t.Error("too few runs reach the verdict")
	}
}
