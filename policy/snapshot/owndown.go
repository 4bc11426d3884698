package snapshot

// OwnDown returns the checks that this node alone holds to be down. The caller must not modify the map.
func (s *Snapshot) OwnDown() map[string]bool { return s.local.Down }
