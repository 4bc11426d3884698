package snapshot

import (
	"iter"
	"sync/atomic"
)

// List is an immutable list whose elements can be built lazily, on first access. It is stored in chunks, and a modified
// copy shares the chunks that it does not change, so a small change stays cheap however long the list is. It is safe
// for concurrent use. The zero value is an empty list.
type List[T any] struct {
	chunks []atomic.Pointer[chunk[T]]
	length int
	// lazyChunk creates the chunks that [InvalidateAll] left nil. finishList clears it.
	lazyChunk *atomic.Pointer[func(n int) *chunk[T]]
}

const (
	chunkBits = 8
	chunkMask = 1<<chunkBits - 1
)

// A chunk holds 256 consecutive elements. Those that are not built yet are nil.
type chunk[T any] struct {
	elems   [1 << chunkBits]atomic.Pointer[T]
	builder atomic.Pointer[chunkBuilder[T]] // nil once all elements are built
}

// A chunkBuilder builds the missing elements of a chunk from their previous versions.
type chunkBuilder[T any] struct {
	last   *[1 << chunkBits]*T // previous version of each element; if nil, they are in source
	source *chunk[T]           // a fully built chunk
	build  func(i int32, last *T) *T
}

// previous returns the previous version of element i.
func (b *chunkBuilder[T]) previous(i int32) *T {
	if b.last == nil {
		return b.source.elems[i&chunkMask].Load()
	}
	return b.last[i&chunkMask]
}

// chunk returns chunk n, creating it if necessary.
func (l *List[T]) chunk(n int) *chunk[T] {
	if c := l.chunks[n].Load(); c != nil {
		return c
	}
	if later := l.lazyChunk.Load(); later != nil { // nil if a concurrent finishList has just created it
		l.chunks[n].CompareAndSwap(nil, (*later)(n))
	}
	return l.chunks[n].Load()
}

// Len returns the number of elements.
func (l *List[T]) Len() int { return l.length }

// At returns element i, building it if necessary. Concurrent callers may each build it, but all get the same result.
func (l *List[T]) At(i int32) *T {
	if c := l.chunks[i>>chunkBits].Load(); c != nil {
		if v := c.elems[i&chunkMask].Load(); v != nil {
			return v
		}
	}
	return l.chunk(int(i >> chunkBits)).buildElem(i)
}

// buildElem builds and returns element i.
func (c *chunk[T]) buildElem(i int32) *T {
	at := &c.elems[i&chunkMask]
	if builder := c.builder.Load(); builder != nil { // nil if a concurrent finishList has just built it
		at.CompareAndSwap(nil, builder.build(i, builder.previous(i)))
	}
	return at.Load()
}

// Last returns the most recently built version of element i, which may come from an earlier list. It does not build the
// element.
func (l *List[T]) Last(i int32) *T {
	c := l.chunk(int(i >> chunkBits))
	builder := c.builder.Load()
	if v := c.elems[i&chunkMask].Load(); v != nil || builder == nil {
		return v
	}
	return builder.previous(i)
}

// All iterates over the elements, building them as needed.
func (l *List[T]) All() iter.Seq2[int, *T] {
	return func(yield func(int, *T) bool) {
		for i := range l.length {
			if !yield(i, l.At(int32(i))) {
				return
			}
		}
	}
}

// indexes iterates over the indexes without building any element.
func (l *List[T]) indexes(yield func(int32) bool) {
	for i := range int32(l.length) {
		if !yield(i) {
			return
		}
	}
}

// Diff iterates over the indexes of l at which other does not hold the same pointer. It skips shared chunks, and
// builds the elements that it compares.
func (l *List[T]) Diff(other *List[T]) iter.Seq[int32] {
	return func(yield func(int32) bool) {
		for c := range l.chunks {
			if c < len(other.chunks) && l.chunk(c) == other.chunk(c) {
				continue
			}
			for i := int32(c << chunkBits); int(i) < min(l.length, (c+1)<<chunkBits); i++ {
				if (int(i) >= other.length || l.At(i) != other.At(i)) && !yield(i) {
					return
				}
			}
		}
	}
}
