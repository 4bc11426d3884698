package window

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/host/atomicfile"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/tail"
)

// A drain's usual rate comes from the logs' counts before it began, and only the node that received those has them. So that
// node keeps them in a file while the drain lasts. Loads need no file, because every node records them.

// lateCounts is how long after a drain's start its last counts may arrive.
const lateCounts = 15 * time.Second

// keepBaselines loads the file, and then saves it whenever that is due, until ctx is done.
func (svc *Residual) keepBaselines(ctx context.Context) {
	if err := svc.loadBaselines(); err != nil {
		svc.Log.Warn("cannot read the usual rates of drained servers, so their traffic must stop altogether", "file", svc.BaselinePath, "error", err)
	}

	file := baselineFile{controls: svc.State().Controls.Sum()}
	_ = timing.Every(ctx, loadInterval, func() { // it never fails
		if s := svc.State(); file.isDue(s, time.Now()) {
			if err := svc.saveBaselines(s); err != nil {
				svc.Log.Warn("cannot save the usual rates of drained servers", "file", svc.BaselinePath, "error", err)
			}
		}
	})
}

// baselineFile records when the file was saved.
type baselineFile struct {
	controls uint64    // the checksum of the controls when it was last saved
	again    time.Time // when to save it once more; zero if there is no need
}

// isDue reports whether the file must be saved now: when the controls have changed, and again after lateCounts.
func (f *baselineFile) isDue(s *policy.State, now time.Time) bool {
	switch {
	case s.Controls.Sum() != f.controls:
		f.controls, f.again = s.Controls.Sum(), now.Add(lateCounts)
	case !f.again.IsZero() && now.After(f.again):
		f.again = time.Time{}
	default:
		return false
	}
	return true
}

// baselines returns the samples that give the usual rates of the drains in a state. lag is the number of seconds by which the
// state's clock is behind those of the logs.
func (r *rateStore) baselines(s *policy.State, lag int64) (all []tail.Series) {
	r.mu.Lock()
	empty := len(r.series) == 0
	r.mu.Unlock()
	if empty {
		return nil
	}

	starts, logs := map[string][]int64{}, map[string]bool{}
	for _, c := range s.Controls.All {
		q, _ := s.TailOf(c)
		for _, e := range q.Endpoints {
			for _, name := range e.Names {
				starts[name], logs[name] = append(starts[name], q.StartOf(e)+lag), true
			}
		}
	}

	for _, series := range r.find(seriesQuery{Logs: logs}) {
		series.Samples = slices.DeleteFunc(series.Samples, func(one tail.Sample) bool {
			return !slices.ContainsFunc(starts[series.Name], one.InBaseline)
		})

		if len(series.Samples) > 0 {
			series.Expires = series.End()
			all = append(all, series)
		}
	}
	return all
}

// saveBaselines writes the file, or deletes it if it would be empty.
func (svc *Residual) saveBaselines(s *policy.State) error {
	all := svc.rates.baselines(s, svc.lagSeconds())
	if len(all) == 0 {
		return ignoreMissing(os.Remove(svc.BaselinePath))
	}

	data, err := json.Marshal(all)
	if err != nil {
		return err
	}
	return atomicfile.WriteBytes(svc.BaselinePath, atomicfile.Options{}, data)
}

// loadBaselines adds the samples in the file to the series.
func (svc *Residual) loadBaselines() error {
	data, err := os.ReadFile(svc.BaselinePath)
	if err != nil {
		return ignoreMissing(err)
	}

	var all []tail.Series
	if err := json.Unmarshal(data, &all); err != nil {
		return err
	}

	svc.rates.mu.Lock()
	defer svc.rates.mu.Unlock()

	for _, saved := range all {
		if !slices.ContainsFunc(saved.Samples, func(one tail.Sample) bool { return one.To <= one.From }) {
			svc.rates.update(seriesKey{name: saved.Name, source: saved.Source}, func(s *storedSeries) {
				s.Merge(saved)
				s.remembered = true // so it is dropped if the source has been forgotten since
			})
		}
	}
	return nil
}

func ignoreMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
