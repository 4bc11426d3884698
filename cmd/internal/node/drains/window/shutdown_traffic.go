package window

import (
	"context"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/tail"
)

// WithTraffic marks the drains in a shutdown's report whose traffic has left. The counts that prove it may be only in this
// node's memory.
func (svc *Residual) WithTraffic(ctx context.Context, report policy.Shutdown) policy.Shutdown {
	ctx, cancel := context.WithTimeout(ctx, noWaitTimeout)
	defer cancel()

	measure := func(list []tail.Query) []*tail.Curve { return svc.Tails(ctx, list) }
	markTrafficLeft(svc.State(), report.Controls, time.Now().Unix()-svc.lagSeconds(), measure)
	return report
}

// markTrafficLeft sets TrafficLeft in the closed windows of drains, by ID. Servers often stop before their region's node,
// so it judges the last moment at which all of a drain's sources reported.
func markTrafficLeft(s *policy.State, windows map[string]policy.ShutdownWindow, now int64, measure func([]tail.Query) []*tail.Curve) {
	var drains []policy.Control
	var queries []tail.Query
	for id, c := range s.Controls.All {
		if w, ok := windows[id]; !ok || w.Closes > 0 || c.Action != policy.Drain {
			continue
		}
		if q, ok := s.TailOf(c); ok {
			drains = append(drains, c)
			queries = append(queries, q)
		}
	}
	if len(drains) == 0 {
		return
	}

	flowing := make([]bool, len(drains))
	for i, curve := range measure(queries) {
		v := tail.Judge(queries[i], curve, s.LimitOf(drains[i]), tail.Facts{})
		flowing[i] = v.Result == tail.Unsafe
		if age := longestSilence(v.Rows); age > 0 {
			queries[i].End = now - age
		}
	}

	for i, curve := range measure(queries) {
		v := tail.Judge(queries[i], curve, s.LimitOf(drains[i]), tail.Facts{})
		w := windows[drains[i].ID]
		w.TrafficLeft = v.Left() && !flowing[i]
		windows[drains[i].ID] = w
	}
}

// longestSilence returns the seconds since the first of some sources fell silent, or 0.
func longestSilence(rows []tail.Row) (age int64) {
	for _, r := range rows {
		if r.Silent && r.Age != nil {
			age = max(age, *r.Age)
		}
	}
	return age
}
