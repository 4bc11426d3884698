package metrics

import (
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [Collector.ObserveSnapshot].
func (c *Collector) Published(snap *snapshot.Snapshot, at time.Time, failovers map[Failover]bool) {
	c.ObserveSnapshot(snap, at, failovers)
}

// Deprecated: Use [Collector.ObserveProbe].
func (c *Collector) Probed(check string, s policy.Sample, now time.Time) {
	c.ObserveProbe(check, s, now)
}
