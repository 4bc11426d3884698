package probes

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// Certificates reports the last certificate seen, even after failed probes, until its sample is dropped.
func TestCertificates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestProber(t, Config{Rand: fixedRand(0)})
		c := makeChecks(3)
		for i := range c {
			c[i].Endpoint, c[i].Monitor.Name = "endpoint/"+c[i].ID, "m"
		}

		end := w.startedAt.Add(720 * time.Hour).Truncate(time.Second).UTC()
		w.expiry = map[string]time.Time{c[0].ID: end, c[2].ID: end.Add(time.Hour)}
		w.SetChecks(c)
		stop := w.start()
		time.Sleep(1500 * time.Millisecond)
		synctest.Wait()
		seen := w.Certificates()
		want := []policy.SeenCertificate{
			{Check: c[0].ID, Endpoint: c[0].Endpoint, Monitor: "m", Expires: end, Seen: w.startedAt.Add(time.Second).UTC()},
			{Check: c[2].ID, Endpoint: c[2].Endpoint, Monitor: "m", Expires: end.Add(time.Hour), Seen: w.startedAt.Add(666666666).UTC()}, // probes begin spread over the interval
		}
		if !slices.Equal(seen, want) {
			t.Errorf("%+v, want %+v", seen, want)
		}

		w.set(w.down, true, c[0].ID)
		time.Sleep(5 * time.Second)
		synctest.Wait()
		seen = w.Certificates()
		if len(seen) != 2 || seen[0].Seen != want[0].Seen {
			t.Errorf("while it is down: %+v", seen)
		}

		time.Sleep(MaxRecentSamples * time.Second)
		synctest.Wait()
		seen = w.Certificates()
		if len(seen) != 1 || seen[0].Check != c[2].ID {
			t.Errorf("when nobody remembers it: %+v", seen)
		}
		stop()
	})
}

func TestFailingSinceOutlivesSamples(t *testing.T) {
	for firstOK, want := range map[bool]int64{true: 2, false: 0} {
		r := recentSamples{}.add(policy.Sample{OK: firstOK, Started: 1})
		for i := range int64(3 * MaxRecentSamples) {
			r = r.add(policy.Sample{Started: 2 + i})
		}
		if s, _ := r.last(); s.FailingSince != want {
			t.Errorf("first sample OK %v: failing since %d, want %d", firstOK, s.FailingSince, want)
		}
	}
}
