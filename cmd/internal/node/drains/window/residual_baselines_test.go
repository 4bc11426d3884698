package window

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/tail"
)

func TestUsualRateSurvivesARestart(t *testing.T) {
	const start = 1_000_000
	s := twoServers()
	drain := policy.Control{ID: "c1", Target: "endpoint/web/a", Action: policy.Drain, CreatedAt: start * int64(time.Second)}
	s.Controls.Set(drain.ID, drain)

	path := filepath.Join(t.TempDir(), "baselines.json")
	report := func(svc *Residual, from, to int64, rate float64) {
		svc.rates.update(seriesKey{name: "192.0.2.1", source: "log"}, func(log *storedSeries) {
			for at := from; at < to; at++ {
				log.Samples = append(log.Samples, tail.Sample{From: at, To: at + 1, Total: rate, Exact: true})
			}
			log.Expires = to + 10
		})
	}

	first := &Residual{BaselinePath: path}
	report(first, start-100, start, 1000)
	report(first, start, start+20, 500)
	if err := first.saveBaselines(s); err != nil {
		t.Fatal(err)
	}

	second := &Residual{BaselinePath: path}
	if err := second.loadBaselines(); err != nil {
		t.Fatal(err)
	}
	report(second, start+40, start+100, 1) // a scanner

	q, _ := s.TailOf(drain)
	curve := tail.Measure(q, second.rates.find(seriesFor([]tail.Query{q})), start+100)
	if v := tail.Judge(q, curve, tail.DefaultLimit, tail.Facts{}); v.Result != tail.Safe {
		t.Errorf("got the verdict %s (%s), want it to be safe", v.Result, v.Text)
	}

	third := &Residual{BaselinePath: path}
	if err := third.loadBaselines(); err != nil {
		t.Fatal(err)
	}
	if logs := third.rates.follow(s); len(logs) > 0 {
		t.Errorf("the file brings back %v, which the state has forgotten", logs)
	}

	if err := second.saveBaselines(twoServers()); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("looking for the file after the drain: got %v, want it to be gone", err)
	}
}
