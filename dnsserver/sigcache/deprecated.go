package sigcache

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [Cache.HasSpareCapacity].
func (c *Cache) Roomy() bool { return c.HasSpareCapacity() }

// Deprecated: Use [Cache.FindAndBookmark].
func (c *Cache) Mark(b *Bookmark, s *Subject, now int64) (Signatures, bool) {
	return c.FindAndBookmark(b, s, now)
}

// Deprecated: Use [Cache.SignatureCount].
func (c *Cache) Signed() uint64 { return c.SignatureCount() }

// Deprecated: Use [Cache.CheckKeys].
func (c *Cache) Check(k *Keys, now int64) error { return c.CheckKeys(k, now) }

// Deprecated: Use [Subject.ReleaseKeys].
func (s *Subject) Forget() { s.ReleaseKeys() }
