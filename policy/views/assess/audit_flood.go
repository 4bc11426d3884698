package assess

import (
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

const (
	minAuditReach = 24 * time.Hour // a log that turns over faster is flooded
	floodParts    = 5              // the pace is that of the newest of so many parts of a full log
	floodSamples  = 100            // entries read to find the writer; fewer are no flood, however large they are
)

// An AuditFlood is a pace of changes at which the audit log, and so undo and rollback, reach back less than a day.
type AuditFlood struct {
	Reach time.Duration // how far back the log would reach
	Actor string        // who makes most of the changes, if anybody does
}

// FindAuditFlood reports whether the audit log is being flooded. It does so before the log is full. now is by the
// cluster's clock, as the entries are.
func FindAuditFlood(s *policy.State, now time.Time) (flood AuditFlood, found bool) {
	count, size := 0, 0
	var first auditlog.Record
	s.Audit.Descend(auditlog.Key(^uint64(0)), func(_ string, r auditlog.Record) bool {
		first = r
		count++
		size += len(r.Entry)
		found = count >= auditlog.MaxEntries/floodParts || (size >= auditlog.MaxSize/floodParts && count >= floodSamples)
		return !found
	})
	if !found {
		return flood, false
	}

	took := now.Sub(time.Unix(0, auditlog.WithoutEdits(first).Clock))
	if took >= minAuditReach/floodParts {
		return flood, false
	}

	flood.Reach = max(0, took) * floodParts
	entries := map[string]int{}
	for i := range floodSamples {
		r, _ := s.Audit.Get(auditlog.Key(first.Seq + uint64(i*count/floodSamples)))
		actor := auditlog.WithoutEdits(r).Actor
		entries[actor]++
		if entries[actor] > floodSamples*2/3 {
			flood.Actor = actor
		}
	}
	return flood, true
}
