package sigcache

import "github.com/meridian-gtm/meridian/policy/base/prefetch"

// PrefetchSlot starts loading the first hash slot that Find will read for s into the CPU cache.
func (c *Cache) PrefetchSlot(s *Subject) {
	if slots := c.tableOf(s).shards[s.hash%numShards].slots.Load(); slots != nil {
		prefetch.Line(slots.at(s.hash, 0))
	}
}

// PrefetchEntry starts loading the entry for s into the CPU cache. Call it some time after PrefetchSlot.
func (c *Cache) PrefetchEntry(s *Subject) {
	slots := c.tableOf(s).shards[s.hash%numShards].slots.Load()
	for probe := uint32(0); slots != nil; probe++ {
		slot := slots.at(s.hash, probe)
		if e := slot.entry.Load(); e == nil || slot.hash == s.hash {
			prefetch.Lines(e, smallLines)
			return
		}
	}
}
