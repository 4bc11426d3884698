package window

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

const (
	rememberTimeout = 5 * time.Second
	maxRemembered   = 500 // logs in one change
)

// id returns the ID of the series' source.
func (k seriesKey) id() string { return feed.Source{Target: k.name, Log: k.source, Load: k.load}.ID() }

// sourcesKey changes whenever reconcile may have something to do.
type sourcesKey struct {
	sources, pools uint64
	loads, created int
}

// follow records the new loads in s, drops the series whose sources s has forgotten, and returns the logs that it has yet
// to remember. It ignores a state that is older than an earlier one.
func (r *rateStore) follow(s *policy.State) []feed.Source {
	r.mu.Lock()
	defer r.mu.Unlock()

	if s.Position().Before(r.position) {
		return nil
	}

	r.position = s.Position()
	if sum := s.Loads.Sum(); sum != r.loadsSum {
		r.loadsSum = sum
		r.addLoads(s)
	}

	key := sourcesKey{s.Sources.Sum(), s.Pools.Sum(), s.Loads.Len(), r.created}
	if s.Feature >= feature.Evidence && key != r.reconciled {
		r.reconciled = key
		r.reconcile(s)
	}
	return r.unremembered
}

// reconcile compares the series with the sources that s knows. The caller must hold r.mu.
func (r *rateStore) reconcile(s *policy.State) {
	var logs []feed.Source
	for k, stored := range r.series {
		switch _, known := s.KnownSource(k.id()); {
		case known:
			stored.remembered = true
		case k.load || stored.remembered:
			delete(r.series, k)
		default:
			logs = append(logs, feed.Source{Target: k.name, Log: k.source})
		}
	}

	if len(logs) > 0 {
		endpoints := s.EndpointsByName()
		logs = slices.DeleteFunc(logs, func(log feed.Source) bool { return endpoints[log.Target] == nil })
	}
	r.unremembered = logs
}

// rememberLogs commits the names of the logs that report to this node, until ctx is done. Their counts are only in
// memory, and a log that fell silent must still be missed after a restart.
func (svc *Residual) rememberLogs(ctx context.Context) {
	_ = timing.Every(ctx, loadInterval, func() {
		s := svc.State()
		logs := svc.rates.follow(s)
		if len(logs) == 0 || s.Sources.Len() >= feed.MaxSources {
			return
		}

		ctx, cancel := context.WithTimeout(ctx, rememberTimeout)
		defer cancel()
		_ = svc.Commit(ctx, change.RememberLogs{Logs: logs[:min(len(logs), maxRemembered)]}) // the next round tries again
	})
}

// withSilent adds an empty series for each known source that q selects and that no node has data from.
func withSilent(all []tail.Series, s *policy.State, q seriesQuery) []tail.Series {
	found := map[seriesKey]bool{}
	for i := range all {
		found[seriesKey{all[i].Name, all[i].Source, all[i].Load}] = true
	}

	for source := range s.KnownSources {
		if k := (seriesKey{source.Target, source.Log, source.Load}); q.selects(k) && !found[k] {
			all = append(all, tail.Series{Name: k.name, Source: k.source, Load: k.load})
		}
	}
	return all
}

// Logs asks every node for the end of each log's series, and also returns the nodes that did not answer.
func (svc *Residual) Logs(ctx context.Context) (series []tail.Series, missing []string) {
	return svc.gather(ctx, seriesQuery{AllLogs: true, Since: math.MaxInt64})
}
