package window

import (
	"context"
	"encoding/json"
	"math"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/find"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/rpc"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/timing"
	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/tail"
)

const (
	loadInterval             = 500 * time.Millisecond // between looks at the state's loads
	observationPruneInterval = time.Minute
)

// Run records the history of the reported loads until ctx is done.
func (svc *Residual) Run(ctx context.Context) error {
	var index uint64
	pruned := time.Now()
	return timing.Every(ctx, loadInterval, func() {
		if s := svc.State(); s.Index != index {
			index = s.Index
			svc.rates.addLoads(s)
		}
		if time.Since(pruned) >= observationPruneInterval {
			pruned = time.Now()
			svc.rates.prune(pruned)
		}
	})
}

// handleSeries answers another node's seriesQuery.
func (svc *Residual) handleSeries(_ context.Context, _ string, body []byte) ([]byte, error) {
	var q seriesQuery
	if err := json.Unmarshal(body, &q); err != nil {
		return nil, apierr.Errorf(apierr.Invalid, "cannot read the request: %v", err)
	}
	return json.Marshal(svc.rates.find(q))
}

// Tails asks every node for its traffic data, and returns a curve for each query, or nil if there is no data.
func (svc *Residual) Tails(ctx context.Context, list []tail.Query) (curves []*tail.Curve) {
	q := seriesQuery{Logs: map[string]bool{}, Loads: map[string]bool{}, Since: math.MaxInt64}
	for _, one := range list {
		q.Since = min(q.Since, one.Start-tail.Lookback)
		for _, e := range one.Endpoints {
			for _, name := range e.Names {
				q.Logs[name] = true
			}
			for _, name := range e.Loads {
				q.Loads[name] = true
			}
		}
	}

	remote := q
	if svc.Started.Unix() < q.Since { // loads are replicated, so this node has seen them all
		remote.Loads = nil
	}

	var all []tail.Series
	var missing []string
	index := map[seriesKey]int{}
	for _, r := range rpc.Broadcast(ctx, svc.Peers, find.Nodes(svc.State(), ""), time.Second, "series", remote, func(context.Context) ([]tail.Series, error) { return svc.rates.find(q), nil }) {
		if r.Err != nil {
			missing = append(missing, r.Node)
		}

		for _, s := range r.Value {
			k := seriesKey{s.Name, s.Source, s.Load}
			if i, ok := index[k]; ok {
				all[i].Merge(s)
			} else {
				index[k], all = len(all), append(all, s)
			}
		}
	}

	for _, one := range list {
		c := tail.Measure(one, all, time.Now().Unix())
		if c != nil && c.Source == tail.Requests && c.Problem == "" && len(missing) > 0 {
			c.Problem = "cannot reach " + strings.Join(missing, ", ") + ", which may have more logs"
		}
		curves = append(curves, c)
	}
	return curves
}
