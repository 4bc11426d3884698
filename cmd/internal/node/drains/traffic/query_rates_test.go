package traffic

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/views/querystats"
)

// Current rates cover ten seconds, and the history ten minutes and no more.
func TestTrafficRates(t *testing.T) {
	var totals dnsserver.Totals
	now := time.Now()
	tr := newRateHistory(func() dnsserver.Totals { return totals }, now)
	if s := tr.stats(now.Add(time.Second)); s.Queries != 0 || len(s.History) != 0 || s.Uptime != units.Duration(time.Second) || s.Age != units.Duration(time.Second) {
		t.Errorf("at first: %+v", s)
	}

	for range 200 { // 100 queries a second, of which 10 are refused
		now = now.Add(readInterval)
		totals.UDP = totals.UDP + 500
		totals.NoError = totals.NoError + 450
		totals.Refused = totals.Refused + 50
		tr.read(now)
	}

	now = now.Add(readInterval)
	totals.TCP = 1000
	totals.NXDomain = 900
	totals.Dropped = 100
	tr.read(now)

	s := tr.stats(now)
	if s.Queries != 150 || s.ByTransport.UDP != 50 || s.ByTransport.TCP != 100 || s.Answers.NXDomain != 90 || s.Answers.Refused != 5 || s.Dropped != 10 {
		t.Errorf("the last 10 s: %+v", s)
	}
	if len(s.History) != 120 || s.History[0].Queries != 100 || s.History[0].Refused != 10 || s.History[119].Queries != 200 || s.History[119].NXDomain != 180 {
		t.Errorf("%d intervals: %+v … %+v", len(s.History), s.History[0], s.History[119])
	}
}

// Another node's times are converted to the asking node's clock.
func TestTrafficOfANodeWithAnotherClock(t *testing.T) {
	wrong := time.Date(1980, 1, 1, 0, 0, 0, 0, time.UTC)
	tr := newRateHistory(func() dnsserver.Totals { return dnsserver.Totals{} }, wrong)
	tr.read(wrong.Add(readInterval))

	text, err := json.Marshal(tr.stats(wrong.Add(readInterval + time.Second)))
	if err != nil {
		t.Fatal(err)
	}

	var s querystats.NodeStats
	if err := json.Unmarshal(text, &s); err != nil {
		t.Fatal(err)
	}

	now := time.Now()
	toLocalClock(&s, now)
	if at := s.History[0].Until; !at.Equal(now.Add(-time.Second)) {
		t.Errorf("the sample of a second ago is of %v, and it is %v", at, now)
	}
}
