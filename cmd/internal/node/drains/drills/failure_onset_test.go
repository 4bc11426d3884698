package drills

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

func TestFirstFailure(t *testing.T) {
	at := func(s int64) time.Time { return time.Unix(s, 0) }
	failing := func(since int64) []policy.SampleView {
		return []policy.SampleView{{At: at(120), FailingSince: at(since)}}
	}
	for name, c := range map[string]struct {
		vantages [][]policy.SampleView
		want     int64
	}{
		"older than the samples":     {[][]policy.SampleView{failing(41), failing(40), failing(42)}, 40},
		"one vantage failed earlier": {[][]policy.SampleView{failing(1), failing(41)}, 41},
		"nobody saw it begin":        {[][]policy.SampleView{{{At: at(99)}, {At: at(98)}}}, 0},
		"the samples show it":        {[][]policy.SampleView{{{At: at(99)}, {At: at(98)}, {At: at(97), OK: true}}}, 98},
		"a later failure":            {[][]policy.SampleView{failing(110)}, 0},
	} {
		var vantages []policy.VantageSamples
		for _, samples := range c.vantages {
			vantages = append(vantages, policy.VantageSamples{Samples: samples})
		}
		if got := onset(vantages, time.Second, at(100).UnixNano()); got != at(c.want).UnixNano() {
			t.Errorf("%s: got %v, want second %d", name, time.Duration(got), c.want)
		}
	}
}

func TestFailedSince(t *testing.T) {
	at := func(s int64) time.Time { return time.Unix(s, 0) }
	samples := []policy.SampleView{{At: at(9)}, {At: at(8)}, {At: at(7), Refused: true}, {At: at(6)}, {At: at(5), OK: true}, {At: at(4)}}
	if got := failedSince(samples, at(8).UnixNano()); got != at(6).UnixNano() {
		t.Errorf("it is %v", time.Unix(0, got).Unix())
	}
	if got := failedSince(samples[4:], at(8).UnixNano()); got != 0 {
		t.Errorf("of one that did not fail it is %v", got)
	}
}
