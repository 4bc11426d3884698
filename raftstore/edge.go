package raftstore

// isEdge reports whether the server with an ID is an edge, which stays a nonvoter.
func (s *Store) isEdge(id string) bool {
	m := s.State().Members.Ref(id)
	return m != nil && m.Edge
}
