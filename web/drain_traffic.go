package web

import (
	"context"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/web/api"
)

// measuredTraffic is the query for the traffic at a control's target, and its curve. That is nil if nothing has reported.
type measuredTraffic struct {
	query tail.Query
	curve *tail.Curve
}

// measureTraffic returns, by control ID, the traffic at the targets that are meant to lose all of it.
func (s *server) measureTraffic(ctx context.Context, state *policy.State, controls ...policy.Control) map[string]measuredTraffic {
	var ids []string
	var queries []tail.Query
	for _, v := range controls {
		if q, ok := state.TailOf(v); ok && !v.Local() {
			ids, queries = append(ids, v.ID), append(queries, q)
		}
	}

	if len(queries) == 0 {
		return nil
	}

	all := map[string]measuredTraffic{}
	for i, c := range s.cfg.Node.Tails(ctx, queries) {
		all[ids[i]] = measuredTraffic{queries[i], c}
	}
	return all
}

// renderTail converts the curve of the traffic that still reaches a drained target to its API form.
func renderTail(c *tail.Curve) *api.Tail {
	if c == nil {
		return nil
	}

	out := &api.Tail{
		State: c.State(), Text: c.String(), Source: c.Source, StartAt: time.Unix(c.Start, 0).UTC(), ThroughAt: time.Unix(c.Through, 0).UTC(),
		Before: c.Before, Rate: c.Rate, Problem: c.Problem, Gone50: c.Gone50, Gone90: c.Gone90, Gone99: c.Gone99, Points: []api.TailPoint{},
	}
	if share, known := c.Share(); known {
		out.Share = &share
	}

	for _, p := range c.Points {
		out.Points = append(out.Points, api.TailPoint{From: p.From, To: p.To, Share: p.Share})
	}
	return out
}
