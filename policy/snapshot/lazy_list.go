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
	// lazyChunk creates the chunks that [List.InvalidateAll] left nil. Finish clears it.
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
	if later := l.lazyChunk.Load(); later != nil { // nil if a concurrent Finish has just created it
		l.chunks[n].CompareAndSwap(nil, (*later)(n))
	}
	return l.chunks[n].Load()
}

// resized returns a list of length n with its own chunk table. It shares l's chunks, and any additional ones are empty.
func (l *List[T]) resized(n int) List[T] {
	next := List[T]{length: n, chunks: make([]atomic.Pointer[chunk[T]], (n+chunkMask)>>chunkBits)}
	for c := range next.chunks {
		if c < len(l.chunks) {
			next.chunks[c].Store(l.chunk(c))
		} else {
			next.chunks[c].Store(new(chunk[T]))
		}
	}
	return next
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
	if builder := c.builder.Load(); builder != nil { // nil if a concurrent Finish has just built it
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

// Finish builds all remaining elements and releases their previous versions. It calls more periodically, and stops and
// returns false if more does.
func (l *List[T]) Finish(more func() bool) (ok bool) {
	for n := range l.chunks {
		c := l.chunk(n)
		if c.builder.Load() == nil {
			continue
		}

		for i := n << chunkBits; i < min(l.length, (n+1)<<chunkBits); i++ {
			l.At(int32(i))
			if i&15 == 0 && !more() {
				return false
			}
		}
		c.builder.Store(nil)
	}

	if l.lazyChunk != nil {
		l.lazyChunk.Store(nil)
	}
	return true
}

// NewList returns a list of the elements at(0) to at(n-1).
func NewList[T any](n int, at func(int32) *T) List[T] {
	l := new(List[T]).resized(n)
	for i := range n {
		l.chunk(i >> chunkBits).elems[i&chunkMask].Store(at(int32(i)))
	}
	return l
}

// NewLazyList returns a list of n elements, in which element i is built on first access by build(i, last(i)). last is
// called immediately.
func NewLazyList[T any](n int, last func(int32) *T, build func(i int32, last *T) *T) List[T] {
	l := new(List[T]).resized(n)
	for c := range l.chunks {
		builder := &chunkBuilder[T]{build: build, last: new([1 << chunkBits]*T)}
		for i := c << chunkBits; i < min(n, (c+1)<<chunkBits); i++ {
			builder.last[i&chunkMask] = last(int32(i))
		}
		l.chunk(c).builder.Store(builder)
	}
	return l
}

// Grow returns a copy of l with n more elements, which the caller must set with [List.With] or [List.Invalidate].
func (l List[T]) Grow(n int) List[T] { return l.resized(l.length + n) }

// DropLast returns a copy of l without its last element.
func (l List[T]) DropLast() List[T] {
	l = l.With([]int32{int32(l.length - 1)}, func(int32) *T { return nil }) // copy the chunk: Finish must not mark the longer list done
	return l.resized(l.length - 1)
}

// With returns a copy of l in which the element at each of the sorted indexes is at(i). The copy shares all other
// chunks.
func (l List[T]) With(indexes []int32, at func(int32) *T) List[T] {
	return l.edit(indexes, nil, func(c *chunk[T], i int32) { c.elems[i&chunkMask].Store(at(i)) })
}

// Invalidate returns a copy of l in which the elements at the sorted indexes are rebuilt on first access. The rebuild starts
// from last(i), or from the old element if last is nil. The copy shares all other chunks. In the affected chunks, build
// also replaces the function of any element that is still unbuilt.
func (l List[T]) Invalidate(indexes []int32, last func(int32) *T, build func(i int32, last *T) *T) List[T] {
	return l.edit(indexes, build, func(c *chunk[T], i int32) {
		c.elems[i&chunkMask].Store(nil)
		if last != nil {
			c.builder.Load().last[i&chunkMask] = last(i)
		}
	})
}

// InvalidateAll is like [List.Invalidate] for every index. Even the chunks are created only on first access.
func (l List[T]) InvalidateAll(build func(i int32, last *T) *T) List[T] {
	old := l.resized(l.length) // create all of l's chunks, so that creating a new one does not recurse
	later := func(n int) *chunk[T] { return old.chunk(n).invalidated(build) }
	l.chunks = make([]atomic.Pointer[chunk[T]], len(l.chunks))
	l.lazyChunk = new(atomic.Pointer[func(int) *chunk[T]])
	l.lazyChunk.Store(&later)
	return l
}

// edit returns a copy of l with private copies of the chunks that hold the sorted indexes, and calls at for each index.
func (l List[T]) edit(indexes []int32, build func(i int32, last *T) *T, at func(*chunk[T], int32)) List[T] {
	l = l.resized(l.length)
	last := -1
	for _, i := range indexes {
		if n := int(i >> chunkBits); n != last {
			last = n
			l.chunks[n].Store(l.chunk(n).copy(build))
		}
		at(l.chunk(last), i)
	}
	return l
}

// invalidated returns a chunk whose elements are all built lazily from those of c.
func (c *chunk[T]) invalidated(build func(i int32, last *T) *T) *chunk[T] {
	if c.builder.Load() == nil {
		next := new(chunk[T])
		next.builder.Store(&chunkBuilder[T]{build: build, source: c})
		return next
	}
	next := c.copy(build)
	clear(next.elems[:])
	return next
}

// copy returns a private copy of c. Missing elements are built by build, or by c's own builder if build is nil.
func (c *chunk[T]) copy(build func(i int32, last *T) *T) *chunk[T] {
	next, oldBuilder := new(chunk[T]), c.builder.Load() // load the builder first: if it is nil, all elements are present
	var builder *chunkBuilder[T]
	if build != nil {
		builder = &chunkBuilder[T]{build: build, last: new([1 << chunkBits]*T)}
	}

	for i := range c.elems {
		v := c.elems[i].Load()
		next.elems[i].Store(v)
		if builder == nil {
			continue
		}

		builder.last[i] = v
		if v == nil && oldBuilder != nil {
			builder.last[i] = oldBuilder.previous(int32(i))
		}
	}

	if builder == nil {
		builder = oldBuilder
	}

	next.builder.Store(builder)
	return next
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
