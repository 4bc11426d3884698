package snapshot

import "sync/atomic"

// These are functions, because every package that can reach a Snapshot would compile methods of List again.

// NewList returns a list of the elements at(0) to at(n-1).
func NewList[T any](n int, at func(int32) *T) List[T] {
	l := resized(new(List[T]), n)
	for i := range n {
		l.chunk(i >> chunkBits).elems[i&chunkMask].Store(at(int32(i)))
	}
	return l
}

// NewLazyList returns a list of n elements, in which element i is built on first access by build(i, last(i)). last is
// called immediately.
func NewLazyList[T any](n int, last func(int32) *T, build func(i int32, last *T) *T) List[T] {
	l := resized(new(List[T]), n)
	for c := range l.chunks {
		builder := &chunkBuilder[T]{build: build, last: new([1 << chunkBits]*T)}
		for i := c << chunkBits; i < min(n, (c+1)<<chunkBits); i++ {
			builder.last[i&chunkMask] = last(int32(i))
		}
		l.chunk(c).builder.Store(builder)
	}
	return l
}

// resized returns a list of length n with its own chunk table. It shares l's chunks, and any additional ones are empty.
func resized[T any](l *List[T], n int) List[T] {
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

// finishList builds all remaining elements of l and releases their previous versions. It calls more periodically, and stops and
// returns false if more does.
func finishList[T any](l *List[T], more func() bool) (ok bool) {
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

// grown returns a copy of l with n more elements, which the caller must set with withElements or invalidate.
func grown[T any](l List[T], n int) List[T] { return resized(&l, l.length+n) }

// withoutLast returns a copy of l without its last element.
func withoutLast[T any](l List[T]) List[T] {
	l = withElements(l, []int32{int32(l.length - 1)}, func(int32) *T { return nil }) // copy the chunk: finishList must not mark the longer list done
	return resized(&l, l.length-1)
}

// withElements returns a copy of l in which the element at each of the sorted indexes is at(i). The copy shares all other
// chunks.
func withElements[T any](l List[T], indexes []int32, at func(int32) *T) List[T] {
	return editChunks(l, indexes, nil, func(c *chunk[T], i int32) { c.elems[i&chunkMask].Store(at(i)) })
}

// invalidate returns a copy of l in which the elements at the sorted indexes are rebuilt on first access. The rebuild starts
// from last(i), or from the old element if last is nil. The copy shares all other chunks. In the affected chunks, build
// also replaces the function of any element that is still unbuilt.
func invalidate[T any](l List[T], indexes []int32, last func(int32) *T, build func(i int32, last *T) *T) List[T] {
	return editChunks(l, indexes, build, func(c *chunk[T], i int32) {
		c.elems[i&chunkMask].Store(nil)
		if last != nil {
			c.builder.Load().last[i&chunkMask] = last(i)
		}
	})
}

// InvalidateAll is like invalidate for every index. Even the chunks are created only on first access.
func InvalidateAll[T any](l List[T], build func(i int32, last *T) *T) List[T] {
	old := resized(&l, l.length) // create all of l's chunks, so that creating a new one does not recurse
	later := func(n int) *chunk[T] { return invalidatedChunk(old.chunk(n), build) }
	l.chunks = make([]atomic.Pointer[chunk[T]], len(l.chunks))
	l.lazyChunk = new(atomic.Pointer[func(int) *chunk[T]])
	l.lazyChunk.Store(&later)
	return l
}

// editChunks returns a copy of l with private copies of the chunks that hold the sorted indexes, and calls at for each index.
func editChunks[T any](l List[T], indexes []int32, build func(i int32, last *T) *T, at func(*chunk[T], int32)) List[T] {
	l = resized(&l, l.length)
	last := -1
	for _, i := range indexes {
		if n := int(i >> chunkBits); n != last {
			last = n
			l.chunks[n].Store(copyChunk(l.chunk(n), build))
		}
		at(l.chunk(last), i)
	}
	return l
}

// invalidatedChunk returns a chunk whose elements are all built lazily from those of c.
func invalidatedChunk[T any](c *chunk[T], build func(i int32, last *T) *T) *chunk[T] {
	if c.builder.Load() == nil {
		next := new(chunk[T])
		next.builder.Store(&chunkBuilder[T]{build: build, source: c})
		return next
	}
	next := copyChunk(c, build)
	clear(next.elems[:])
	return next
}

// copyChunk returns a private copy of c. Missing elements are built by build, or by c's own builder if build is nil.
func copyChunk[T any](c *chunk[T], build func(i int32, last *T) *T) *chunk[T] {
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
