package leader

import (
	"context"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// advanceCanaries ends canaries whose abort condition holds or whose time is up, and publishes the drafts that passed.
func (d *Duties) advanceCanaries(ctx context.Context) {
	s, now := d.State(), d.Clock()
	before := d.trials
	d.trials = map[string]*change.CanaryCache{}
	for _, v := range s.Drafts.All {
		t := before[v.ID]
		if t == nil {
			t = &change.CanaryCache{Validated: d.Validated}
		}

		body := t.NextCanaryChange(s, v, now)
		if v.Canary != nil && v.Canary.State == policy.CanaryRunning {
			d.trials[v.ID] = t
		}
		if body == nil {
			continue
		}

		err := d.Commit(ctx, body)
		if _, publish := body.(change.PublishDraft); publish && err != nil && ctx.Err() == nil {
			_ = d.Commit(ctx, change.EndCanary{ID: v.ID, Problem: "the canary passed, but publishing failed: " + err.Error()})
		}
	}
}
