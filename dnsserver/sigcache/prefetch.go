package sigcache

import "github.com/meridian-gtm/meridian/policy/prefetch"

// PrefetchSlot starts to load the first place in memory that Find will read.
func (c *Cache) PrefetchSlot(s *Subject) {
	if slots := c.tableOf(s).shards[s.sum%shards].slots.Load(); slots != nil {
		prefetch.Line(slots.at(s.sum, 0))
	}
}

// PrefetchEntry follows PrefetchSlot, after some other work, and starts to load the rest.
func (c *Cache) PrefetchEntry(s *Subject) {
	slots := c.tableOf(s).shards[s.sum%shards].slots.Load()
	for probe := uint32(0); slots != nil; probe++ {
		slot := slots.at(s.sum, probe)
		if e := slot.entry.Load(); e == nil || slot.sum == s.sum {
			prefetch.Lines(e, smallLines)
			return
		}
	}
}
