package node

import (
	"context"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
)

// advanceCanaries ends canaries whose abort condition holds or whose time is up, and publishes the drafts that passed.
func (d *duties) advanceCanaries(ctx context.Context) {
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
		err := d.commit(ctx, body)
		if _, publish := body.(change.PublishDraft); publish && err != nil && ctx.Err() == nil {
			_ = d.commit(ctx, change.EndCanary{ID: v.ID, Problem: "the canary passed, but publishing failed: " + err.Error()})
		}
	}
}

// auditHeadInterval is the shortest interval between log lines with the head of the audit log.
const auditHeadInterval = int64(time.Hour)

// logAuditHead logs the hash at the head of the audit log if it has changed. The process log is kept elsewhere, so
// truncating the audit log cannot go unnoticed (S-20).
func (d *duties) logAuditHead() {
	h, now := d.state().AuditHead, d.clock()
	if h == nil || h.Hash == d.auditHead || d.auditHeadAt != 0 && now-d.auditHeadAt < auditHeadInterval {
		return
	}
	d.auditHead, d.auditHeadAt = h.Hash, now
	d.log.Info("the head of the audit", "seq", h.Seq, "hash", h.Hash)
}
