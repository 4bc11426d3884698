package cowtree

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [Tree.Descend].
func (t *Tree[V]) Down(start string, yield func(key string, v V) bool) {
	values(&t.core, descending, start, yield)
}

// Deprecated: Use [Tree.Ascend].
func (t *Tree[V]) From(start string, yield func(key string, v V) bool) {
	values(&t.core, ascending, start, yield)
}
