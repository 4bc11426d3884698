package tail

import (
	"strings"
	"testing"
)

const start = 1_000_000

var twoEndpoints = []Endpoint{
	{ID: "endpoint/web/a", Names: []string{"endpoint/web/a", "192.0.2.1"}, Loads: []string{"pool/web", "endpoint/web/a"}},
	{ID: "endpoint/web/b", Names: []string{"endpoint/web/b", "192.0.2.2"}, Loads: []string{"pool/web", "endpoint/web/b"}},
}

// steps is a drain from 200 requests a second: 60% have gone after 10 s, 95% after 20 s and all after 40 s.
func steps(t int64) float64 {
	switch {
	case t < 10:
		return 200
	case t < 20:
		return 80
	case t < 40:
		return 10
	}
	return 0
}

// followed returns a log with a heartbeat every second. Times are relative to the drain.
func followed(name string, from, to int64, rate func(int64) float64) Series {
	s := Series{Name: name}
	for t := from; t < to; t++ {
		s.Count(start+t, rate(t))
		s.Cover(start+t, start+t+1)
		s.Compact(256)
	}
	return s
}

// loads returns a load that is reported every 5 s.
func loads(name string, from, to int64, value func(int64) float64) Series {
	s := Series{Name: name, Load: true}
	for t := from; t < to; t += 5 {
		s.SetLoad(start+t+4, value(t), 15)
	}
	return s
}

func TestMeasure(t *testing.T) {
	steady := func(int64) float64 { return 200 }
	every := func(period int64, n float64) func(int64) float64 {
		return func(t int64) float64 {
			if t%period == 0 {
				return n
			}
			return 0
		}
	}

	summed := Series{Name: "192.0.2.1"} // one count a minute, without heartbeats
	for i, n := range []float64{6000, 6000, 6000, 120} {
		summed.Count(start-121+60*int64(i), n)
	}

	restarted := followed("192.0.2.1", -60, 5, steady)
	restarted.Cover(start+59, start+60)
	const milestones = "50% gone: after 10s, 90% gone: after 20s, 99% gone: after 40s"
	for _, c := range []struct {
		name        string
		endpoints   int
		series      []Series
		now         int64
		state, text string
	}{
		{"no data", 1, nil, 60, Unknown, "traffic not measured"},
		{"another endpoint's log", 1, []Series{followed("192.0.2.2", -60, 60, steps)}, 60, Unknown, "traffic not measured"},
		{"gone", 1, []Series{followed("192.0.2.1", -60, 60, steps)}, 60, Gone, "at 0% of its rate before the drain (0 requests/s, was 200) " + milestones},
		{"gone for hours", 1, []Series{followed("192.0.2.1", -3000, 3000, steps)}, 3000, Gone, milestones},
		{"leaving", 1, []Series{followed("192.0.2.1", -60, 30, steps)}, 30, Flowing, "at 5% of its rate before the drain (10 requests/s, was 200) 50% gone: after 10s, 90% gone: after 20s, 99% gone: not reached"},
		{"log ends", 1, []Series{followed("192.0.2.1", -60, 5, steady)}, 60, Unknown, "no fresh data for endpoint/web/a"},
		{"log ends when quiet", 1, []Series{followed("192.0.2.1", -60, 60, steps)}, 90, Unknown, milestones},
		{"log resumes after a gap", 1, []Series{restarted}, 60, Unknown, "does not cover the last 5s"},
		{"one of two logs, quiet", 2, []Series{followed("192.0.2.1", -60, 60, steps)}, 60, Unknown, "no fresh data for endpoint/web/b"},
		{"one of two logs, busy", 2, []Series{followed("192.0.2.1", -60, 60, steady)}, 60, Flowing, "no fresh data for endpoint/web/b"},
		{"two logs", 2, []Series{followed("192.0.2.1", -60, 60, steps), followed("endpoint/web/b", -60, 60, steady)}, 60, Flowing, "at 50%"},
		{"between bursts", 1, []Series{followed("192.0.2.1", -60, 29, every(10, 2000))}, 29, Flowing, "traffic is at"},
		{"between rare requests", 1, []Series{followed("192.0.2.1", -120, 29, every(15, 1))}, 29, Flowing, "traffic is at"},
		{"counts per minute", 1, []Series{summed}, 70, Flowing, "at 2% of its rate before the drain (2 requests/s, was 100)"},
		{"log starts late, busy", 1, []Series{followed("192.0.2.1", 5, 60, steady)}, 60, Flowing, "none was measured before"},
		{"log starts late, quiet", 1, []Series{followed("192.0.2.1", 45, 90, steps)}, 90, Gone, "no traffic arrives"},
		{"loads", 2, []Series{loads("pool/web", -60, 60, steps)}, 60, Gone, "(a load of 0, was 200) " + milestones},
		{"a load counts once", 2, []Series{loads("pool/web", -60, 60, steady), loads("endpoint/web/a", -60, 60, steady)}, 60, Flowing, "was 200)"},
		{"loads stop", 2, []Series{loads("pool/web", -60, 60, steps)}, 90, Unknown, "no fresh data"},
		{"a zero from before the drain", 1, []Series{loads("pool/web", -60, 0, func(int64) float64 { return 0 })}, 5, Unknown, "no fresh data"},
		{"a quiet log, but the load remains", 1, []Series{followed("192.0.2.1", -60, 60, steps), loads("pool/web", -60, 60, steady)}, 60, Flowing, "a load of 200"},
		{"a quiet log and a load from before", 1, []Series{followed("192.0.2.1", -60, 60, steps), loads("pool/web", -60, 0, steady)}, 60, Unknown, "the load of pool/web has been silent for 1m0s"},
		{"a quiet log and no load left", 1, []Series{followed("192.0.2.1", -60, 60, steps), loads("pool/web", -60, 60, steps)}, 60, Gone, "0 requests/s"},
		{"loads do not replace a log that ended", 1, []Series{followed("192.0.2.1", -60, 5, steady), loads("pool/web", -60, 60, steps)}, 60, Unknown, "log has been silent"},
	} {
		curve := Measure(Query{Start: start, Endpoints: twoEndpoints[:c.endpoints]}, c.series, start+c.now)
		text := curve.String()
		if curve != nil {
			text += " " + curve.Milestones()
			if len(curve.Points) > maxPoints {
				t.Errorf("%s: %d points", c.name, len(curve.Points))
			}
		}

		if curve.State() != c.state || curve.Below(0.01) != (c.state == Gone) || !strings.Contains(text, c.text) {
			t.Errorf("%s: %s: %s\nwant %s: %s", c.name, curve.State(), text, c.state, c.text)
		}
	}
}

func TestTrafficHasLeftOnlyWhenAllSourcesSaySo(t *testing.T) {
	late := func(t int64) float64 { return steps(t - 20) }
	for name, rates := range map[string][2]func(int64) float64{Load: {steps, late}, Requests: {late, steps}} {
		at := func(second int64) *Curve {
			series := []Series{followed("192.0.2.1", -60, second, rates[0]), loads("pool/web", -60, second, rates[1])}
			return Measure(Query{Start: start, Endpoints: twoEndpoints[:1]}, series, start+second)
		}
		if c := at(35); c.Below(0.1) || c.Source != name { // one source is at 5%, and the other at 40%
			t.Errorf("the %s lag, but: %v", name, c)
		}
		if c := at(55); !c.Below(0.1) || c.Below(0.01) {
			t.Errorf("the %s are at 5%%, but: %v", name, c)
		}
		if got, want := at(90).Milestones(), "50% gone: after 30s, 90% gone: after 40s, 99% gone: after 1m0s"; got != want {
			t.Errorf("the %s lag: %s, want %s", name, got, want)
		}
	}
}

func TestMeasureStopsAtTheEnd(t *testing.T) {
	log := followed("192.0.2.1", -60, 90, func(t int64) float64 { return steps(t % 60) })
	c := Measure(Query{Start: start, End: start + 60, Endpoints: twoEndpoints[:1]}, []Series{log}, start+90)
	if got, want := c.Sparkline(6), "█▄▁▁__"; c.State() != Gone || got != want {
		t.Errorf("%v: %s, want %s", c, got, want)
	}
}

// A drill that waits for the traffic to leave can end in the same second as the load report that it was waiting for.
func TestLoadInTheLastSecond(t *testing.T) {
	for _, tc := range []struct {
		name           string
		previous, last float64
		lastAt         int64
		gone           bool
	}{
		{name: "it shows that the traffic left", previous: 20, last: 0, lastAt: 60, gone: true},
		{name: "it includes returning traffic", previous: 0, last: 20, lastAt: 60, gone: true},
		{name: "it came after the end", previous: 20, last: 0, lastAt: 61},
	} {
		t.Run(tc.name, func(t *testing.T) {
			load := Series{Name: "pool/web", Load: true}
			load.SetLoad(start-10, 200, MaxSilence)
			load.SetLoad(start+50, tc.previous, MaxSilence)
			load.SetLoad(start+tc.lastAt, tc.last, MaxSilence)

			c := Measure(Query{Start: start, End: start + 60, Endpoints: twoEndpoints[:1]}, []Series{load}, start+90)
			if c.Below(0.01) != tc.gone || (c.Gone99 != nil) != tc.gone {
				t.Errorf("%v, %s; want gone = %v", c, c.Milestones(), tc.gone)
			}
		})
	}
}

// A log's count for the final second may be incomplete, so it must not lower the rate.
func TestRequestsInTheLastSecond(t *testing.T) {
	log := followed("192.0.2.1", -60, 60, func(int64) float64 { return 200 })
	log.Cover(start+60, start+61)

	c := Measure(Query{Start: start, End: start + 60, Endpoints: twoEndpoints[:1]}, []Series{log}, start+61)
	if got := *c.Rows[0].Rate; got != 200 {
		t.Errorf("rate = %v, want 200", got)
	}
}

func TestMerge(t *testing.T) {
	log := followed("192.0.2.1", 15, 60, steps) // the follower changed nodes
	log.Merge(followed("192.0.2.1", -60, 15, steps))
	load := loads("pool/web", 15, 60, steps) // this node restarted
	load.Merge(loads("pool/web", -60, 50, steps))

	for _, s := range []Series{log, load} {
		c := Measure(Query{Start: start, Endpoints: twoEndpoints[:1]}, []Series{s}, start+60)
		if c.State() != Gone || *c.Before != 200 || *c.Gone50 != 10 || *c.Gone90 != 20 {
			t.Errorf("%s: Measure() = %v; %s; want gone from a rate of 200, by half at 10s and by 90%% at 20s",
				s.Name, c, c.Milestones())
		}
	}
}

func TestCompactIsBoundedDespiteGaps(t *testing.T) {
	var s Series
	for i := range int64(1000) {
		s.Cover(start+2*i, start+2*i+1)
		s.Compact(64)
		if len(s.Samples) > 64 {
			t.Fatalf("%d samples", len(s.Samples))
		}
	}
}

func TestParseShare(t *testing.T) {
	for text, want := range map[string]float64{"1%": 0.01, "0.5%": 0.005, "1": 0, "0%": 0, "100%": 0, "-1%": 0, "NaN%": 0, "0x1p0%": 0, "%": 0} {
		if got, ok := ParseShare(text); ok != (want > 0) || (ok && got != want) {
			t.Errorf("ParseShare(%q) = %v, %v; want %v, %v", text, got, ok, want, want > 0)
		}
	}
}
