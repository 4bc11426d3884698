package snapshot

// Geographies returns the number of distinct divisions of clients into classes that the services use.
//
// Deprecated: The number is an implementation detail, and has no replacement.
func (s *Snapshot) Geographies() int { return len(s.classifiers) }

// Unshared returns the indexes of l that lie in chunks that l does not share with other.
//
// Deprecated: Use [List.Unlike], which yields only the elements that differ.
func (l *List[T]) Unshared(other *List[T]) (indexes []int32) {
	for c := range l.chunks {
		if c < len(other.chunks) && l.chunk(c) == other.chunk(c) {
			continue
		}
		for i := c << chunkBits; i < min(l.length, (c+1)<<chunkBits); i++ {
			indexes = append(indexes, int32(i))
		}
	}
	return indexes
}
