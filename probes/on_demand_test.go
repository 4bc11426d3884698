package probes

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// An on-demand probe runs at once, affects no opinion, and is limited per endpoint and per node (S-17).
func TestOnDemandProbe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestProber(t, Config{Rand: fixedRand(0.5)})
		c := makeChecks(12)
		for i := range c {
			c[i].Endpoint, c[i].Monitor.Name = "endpoint/"+c[i].ID, "m"
		}

		w.SetChecks(c)
		w.set(w.down, true, c[0].ID)
		r, err := w.ProbeNow(t.Context(), c[0])
		if err != nil || r.Evidence.OK || r.Evidence.Error != "made up" || r.Monitor != "m" || r.Kind != "tcp" || r.Endpoint != c[0].Endpoint {
			t.Errorf("ProbeNow() = %+v, %v; want the made-up failure of tcp monitor m on %s", r, err, c[0].Endpoint)
		}
		if sampled, _ := w.ReplyCounts(); sampled != 0 || len(w.Evidence(c[0].ID)) != 0 || statuses(w.Report()) != "????????????" {
			t.Error("it counts")
		}
		if _, err := w.ProbeNow(t.Context(), c[0]); apierr.KindOf(err) != apierr.TooMany {
			t.Errorf("again at once: %v", err)
		}
		if _, err := w.ProbeNow(t.Context(), c[1]); err != nil {
			t.Errorf("another endpoint: %v", err)
		}

		time.Sleep(onDemandInterval)
		if _, err := w.ProbeNow(t.Context(), c[0]); err != nil {
			t.Errorf("a second later: %v", err)
		}

		time.Sleep(onDemandInterval)
		for i := range maxOnDemand { // fill the map before any probe reads it
			w.slow[c[i].ID] = 100 * time.Millisecond
		}

		for i := range maxOnDemand {
			go func() {
				if _, err := w.ProbeNow(t.Context(), c[i]); err != nil {
					t.Errorf("number %d: %v", i, err)
				}
			}()
		}

		synctest.Wait()
		if _, err := w.ProbeNow(t.Context(), c[11]); apierr.KindOf(err) != apierr.TooMany {
			t.Errorf("the eleventh at once: %v", err)
		}

		time.Sleep(time.Second)
		if _, err := w.ProbeNow(t.Context(), c[11]); err != nil {
			t.Errorf("when they are done: %v", err)
		}
		if len(w.onDemand.last) != 1 {
			t.Errorf("%d endpoints are remembered", len(w.onDemand.last))
		}
	})
}
