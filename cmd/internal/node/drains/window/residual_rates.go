package window

import (
	"slices"
	"sort"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/model/tail"
)

// Limits of a rateStore. A sample takes 32 bytes.
const (
	maxSeries        = 2 * feed.MaxLoads // beyond this, only loads and dropped logs get one, and the state limits those
	maxSamples       = 1 << 20           // in all series
	maxSeriesSamples = 1024
)

// seriesKey identifies a series by destination, source, and whether it holds reported loads.
type seriesKey struct {
	name, source string
	load         bool
}

// rateStore keeps the recent traffic of endpoints and load targets over time. It has no clients in it, so that a flood
// of networks cannot push out the time before a drain.
type rateStore struct {
	mu      sync.Mutex
	series  map[seriesKey]*storedSeries
	created int // how many series there have been

	position     policy.Position // of the last state that was followed
	loadsSum     uint64
	reconciled   sourcesKey
	unremembered []feed.Source // the logs that the state lacks; never modified, only replaced
}

// storedSeries is a series with what the node knows of its source.
type storedSeries struct {
	tail.Series
	loadAt     int64 // state clock of the last recorded load
	remembered bool  // the state has had the source, so its absence means that it was forgotten
}

// update calls change on a series, which it creates if necessary. The caller must hold r.mu.
func (r *rateStore) update(k seriesKey, change func(*storedSeries)) {
	s := r.series[k]
	if s == nil {
		if r.series == nil {
			r.series = map[seriesKey]*storedSeries{}
		}
		s = &storedSeries{Name: k.name, Source: k.source, Load: k.load}
		r.series[k] = s
		r.created++
	}

	change(s)
	s.Compact(r.samplesEach())
}

// samplesEach returns how many samples each series may keep. There must be at least one series.
func (r *rateStore) samplesEach() int { return min(maxSamples/len(r.series), maxSeriesSamples) }

// addObservations records the observations that name an endpoint. If there is no room for the log of an endpoint in
// state, it counts towards that endpoint's [tail.Dropped], so that the loss is noticed.
func (r *rateStore) addObservations(state *policy.State, batch []policy.Observation) {
	batch = slices.SortedStableFunc(slices.Values(batch), func(a, b policy.Observation) int { return a.At.Compare(b.At) })
	endpoints := sync.OnceValue(state.EndpointsByName)

	r.mu.Lock()
	defer r.mu.Unlock()

	for _, o := range batch {
		k := seriesKey{name: o.Endpoint, source: o.Source}
		dropped := seriesKey{name: o.Endpoint, source: tail.Dropped}
		switch {
		case o.Endpoint == "":
		case r.series[k] != nil || len(r.series) < maxSeries:
			r.update(k, func(s *storedSeries) { o.AddTo(&s.Series) })
		case r.series[dropped] != nil || endpoints()[o.Endpoint] != nil:
			r.update(dropped, func(s *storedSeries) { s.Count(o.At.Unix(), float64(o.Count)) })
		}
	}
}

// addLoads records the loads in state that are new. The caller must hold r.mu.
func (r *rateStore) addLoads(state *policy.State) {
	for target, l := range state.Loads.All {
		r.update(seriesKey{name: target, load: true}, func(s *storedSeries) {
			if s.loadAt != l.At {
				s.loadAt = l.At
				s.SetLoad(l.At/int64(time.Second), l.Value, int64(l.MaxAge)/int64(time.Second))
			}
		})
	}
}

// prune drops the series that ended long before now, and shrinks the others to their share of the memory.
func (r *rateStore) prune(now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()

	oldest := now.Add(-time.Duration(policy.ObservationRetention))
	for k, s := range r.series {
		if s.End() < oldest.Unix() {
			delete(r.series, k)
		} else {
			s.Compact(r.samplesEach())
		}
	}
}

// seriesQuery selects series by name, and their samples by time.
type seriesQuery struct {
	Logs  map[string]bool `json:"logs"`
	Loads map[string]bool `json:"loads"`
	Since int64           `json:"since"` // Unix seconds

	AllLogs bool `json:"allLogs,omitempty"`
}

// selects reports whether q asks for a series.
func (q *seriesQuery) selects(k seriesKey) bool {
	if k.load {
		return q.Loads[k.name]
	}
	return q.AllLogs || q.Logs[k.name]
}

// find returns copies of the series that q selects. Each has at least its last sample, which shows when it fell silent.
func (r *rateStore) find(q seriesQuery) (found []tail.Series) {
	r.mu.Lock()
	defer r.mu.Unlock()

	for k, s := range r.series {
		if !q.selects(k) || len(s.Samples) == 0 {
			continue
		}

		first := sort.Search(len(s.Samples)-1, func(i int) bool { return s.Samples[i].To > q.Since })
		part := s.Series
		part.Samples = slices.Clone(s.Samples[first:])
		found = append(found, part)
	}

	return found
}

// addSources adds to found the logs that have reported on q's targets, even if only with heartbeats.
func (r *rateStore) addSources(found logSources, q policy.ResidualQuery) {
	names := map[string]bool{}
	for _, name := range q.Names {
		names[name] = true
	}

	for _, s := range r.find(seriesQuery{Logs: names}) {
		found.Naming[s.Source] = true
		if slices.ContainsFunc(s.Samples, func(one tail.Sample) bool {
			return one.Exact && one.To > q.Since.Unix()+1 && (q.Until.IsZero() || one.From < q.Until.Unix())
		}) {
			found.Current[s.Source] = true
		}
	}
}
