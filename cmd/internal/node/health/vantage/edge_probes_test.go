package vantage

import (
	"fmt"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/policy"
)

func TestWhichFailuresOfAnEdgeCount(t *testing.T) {
	s := nodetest.State(3)
	list := new(CheckCache).Get(s)

	// A capital letter is a probe of that endpoint that passes, and a small one a probe that fails.
	for probes, want := range map[string]string{
		"ABCa":      "",
		"ABCaB":     "a",
		"abc":       "",
		"ABCabcB":   "", // the edge's own network was down
		"ABCabcBaB": "a",
		"ABCaBbc":   "a",
	} {
		var e EdgeProbes
		e.update(s, list, func([]policy.Check) {})

		statuses := make([]policy.Status, 3)
		for at, letter := range probes {
			name, ok := strings.ToLower(string(letter)), letter < 'a'
			e.Record("web/"+name+"@tcp", policy.Sample{OK: ok, Started: int64(at + 1)})
			statuses[name[0]-'a'] = map[bool]policy.Status{true: policy.Up, false: policy.Down}[ok]
		}

		opinions, got := nodetest.Report(s, "edge", 1, statuses...).Opinions, ""
		e.withhold(opinions)
		for i, o := range opinions {
			if o.Status == policy.Down {
				got += string(rune('a' + i))
			}
		}

		if got != want {
			t.Errorf("after the probes %s, %q are down, want %q", probes, got, want)
		}
	}
}

func TestEdgesShareTheVotersProbeRate(t *testing.T) {
	for edges, want := range map[int]int{1: 1, 5: 1, 6: 2, 100: 20} {
		s := nodetest.State(5)
		for i := range edges {
			s.Members.Set(fmt.Sprint("e", i), policy.Member{ID: fmt.Sprint("e", i), Edge: true})
		}

		own := s.Checks()[0].Monitor.Interval
		if got := sparseChecks(s.Checks(), probeStretch(s))[0].Monitor.Interval; int(got/own) != want {
			t.Errorf("with %d edges, the interval is %v, want %d times %v", edges, got, want, own)
		}
	}
}
