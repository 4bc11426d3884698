package vantage

import (
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/probes"
)

// trackOf returns the track after some samples. A capital letter is a failure at a current address, a small one at the
// same address after it has expired, and "+" is a success.
func trackOf(samples string, m monitor.Monitor) (track health.Track) {
	for _, c := range samples {
		s := policy.Sample{OK: c == '+', Lookup: policy.ProbeLookup{Named: true}}
		switch {
		case c >= 'a':
			s.Refused, s.Lookup.Expired, s.Lookup.Cause = true, true, monitor.CauseTimeout
			s.Lookup.FailedAt[1] = uint16(c - 'a' + 'A')
		case c >= 'A':
			s.Lookup.FailedAt[2] = uint16(c)
		}
		track = track.Next(s, m)
	}
	return track
}

func TestFailuresAtExpiredAddresses(t *testing.T) {
	s := nodetest.State(3)
	list := new(CheckCache).Get(s)
	check := list.Checks[0]
	prober, err := probes.New(probes.Config{})
	nodetest.Must(t, err)

	for name, c := range map[string]struct {
		own, other string
		abstains   bool
		want       policy.Status
	}{
		"the same address":           {own: "+aaa", other: "+AAA", want: policy.Down},
		"it expires during the run":  {own: "+AAa", other: "+AAA", want: policy.Down},
		"it expires when it is down": {own: "+AAAa", other: "+AAA", want: policy.Down},
		"the resolver confirms it":   {own: "+aaA", other: "+", want: policy.Down},
		"the resolver gives another": {own: "+aaaB", other: "+"},
		"the name has moved":         {own: "+aaa", other: "+BBB"},
		"it works for the other":     {own: "+aaa", other: "+"},
		"it recovers for the other":  {own: "+aaa", other: "+AAA+"},
		"too few failures":           {own: "+aaa+aa", other: "+AAA"},
		"too few for the other":      {own: "+aaa", other: "+AA"},
		"neither has a resolver":     {own: "+aaa", other: "+aaa"},
		"the other abstains":         {own: "+aaa", other: "+AAA", abstains: true},
	} {
		table := NewReportTable()
		send := func(id, samples string, abstains bool) {
			r := (&Vantage{Prober: prober, ID: func() string { return id }}).OwnReport()
			r.Abstaining = abstains
			r.Opinions = []policy.Opinion{trackOf(samples, check.Monitor).Opinion(check)}

			body, err := r.MarshalBinary()
			nodetest.Must(t, err)
			nodetest.Must(t, r.UnmarshalBinary(body))
			table.Add(r)
		}

		send("m1", c.own, false)
		send("m2", "AAA", false)
		table.Opinions(s, list) // a vote must not outlast its support
		send("m2", c.other, c.abstains)

		votes := map[string]policy.Status{}
		for _, r := range table.Opinions(s, list) {
			votes[r.Vantage] = r.Opinions[0].Status
		}
		if votes["m1"] != c.want {
			t.Errorf("%s: the vote is %v, want %v", name, votes["m1"], c.want)
		}
	}
}

func TestDamagedLookups(t *testing.T) {
	lookup := policy.ProbeLookup{Named: true, Expired: true, FailedAt: [4]uint16{1, 2, 3, 4}, Cause: monitor.CauseStatus, Detail: 503}
	r := policy.Report{Lookups: true, Opinions: []policy.Opinion{{Key: 1}, {Key: 2, Lookup: lookup}}}
	body, err := r.MarshalBinary()
	nodetest.Must(t, err)
	nodetest.Must(t, r.UnmarshalBinary(body))
	if got := r.Opinions[1].Lookup; got != lookup {
		t.Errorf("got %+v, want %+v", got, lookup)
	}

	for n := range body {
		if r.UnmarshalBinary(body[:n]) == nil {
			t.Errorf("the first %d bytes were accepted", n)
		}
	}

	const header, numberAndIndex = 23, 8
	for i := header; i < header+numberAndIndex; i++ {
		body[i] ^= 0xff
		if r.UnmarshalBinary(body) == nil {
			t.Errorf("damage to byte %d was accepted", i)
		}
		body[i] ^= 0xff
	}
}
