package node

import (
	"context"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
)

// canaries ends canaries whose abort condition holds or whose time is up, and publishes the drafts that passed.
func (d *duties) canaries(ctx context.Context) {
	s, now := d.state(), d.clock()
	before := d.trials
	d.trials = map[string]*change.Trial{}
	for _, v := range s.Drafts.All {
		t := before[v.ID]
		if t == nil {
			t = &change.Trial{}
		}
		body := t.Canary(s, v, now)
		if v.Canary != nil && v.Canary.State == policy.CanaryRunning {
			d.trials[v.ID] = t
		}
		if body == nil {
			continue
		}
		err := d.ask(ctx, body)
		if _, publish := body.(change.PublishDraft); publish && err != nil && ctx.Err() == nil {
			_ = d.ask(ctx, change.EndCanary{ID: v.ID, Problem: "the canary passed, but publishing failed: " + err.Error()})
		}
	}
}

// headEvery is the shortest interval between log lines with the head of the audit log.
const headEvery = int64(time.Hour)

// tellHead logs the hash at the head of the audit log if it has changed. The process log is kept elsewhere, so
// truncating the audit log cannot go unnoticed (S-20).
func (d *duties) tellHead() {
	h, now := d.state().AuditHead, d.clock()
	if h == nil || h.Hash == d.head || d.headAt != 0 && now-d.headAt < headEvery {
		return
	}
	d.head, d.headAt = h.Hash, now
	d.log.Info("the head of the audit", "seq", h.Seq, "hash", h.Hash)
}
