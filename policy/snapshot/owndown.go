package snapshot

// OwnDown returns the checks that only this node considers down, in island mode. The caller must not modify the map.
func (s *Snapshot) OwnDown() map[string]bool { return s.local.Down }
