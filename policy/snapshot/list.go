package snapshot

import (
	"iter"
	"sync/atomic"
)

// List is a list in chunks, so that a copy with one other element shares the rest: what a flip costs does not follow how
// much there is. An element may be made as late as when somebody first asks for it. Its zero value is empty.
type List[T any] struct {
	chunks []atomic.Pointer[chunk[T]]
	length int
	// later makes the chunks that AllAnew has left nil. Finish drops it.
	later *atomic.Pointer[func(n int) *chunk[T]]
}

const (
	chunkBits = 8
	inChunk   = 1<<chunkBits - 1
)

type chunk[T any] struct {
	made [1 << chunkBits]atomic.Pointer[T]
	todo atomic.Pointer[todo[T]] // nil: all are made
}

// todo makes the elements of a chunk that are not made yet.
type todo[T any] struct {
	last *[1 << chunkBits]*T // what each place had before; nil: what of has
	of   *chunk[T]           // all of it is made
	make func(i int32, last *T) *T
}

func (t *todo[T]) before(i int32) *T {
	if t.last == nil {
		return t.of.made[i&inChunk].Load()
	}
	return t.last[i&inChunk]
}

// chunk is the nth chunk. It is made now if it has yet to be.
func (l *List[T]) chunk(n int) *chunk[T] {
	if c := l.chunks[n].Load(); c != nil {
		return c
	}
	if later := l.later.Load(); later != nil { // else it was made a moment ago
		l.chunks[n].CompareAndSwap(nil, (*later)(n))
	}
	return l.chunks[n].Load()
}

// resized is a list of n places whose chunks may be replaced. It shares those that l has; further ones are empty.
func (l *List[T]) resized(n int) List[T] {
	next := List[T]{length: n, chunks: make([]atomic.Pointer[chunk[T]], (n+inChunk)>>chunkBits)}
	for c := range next.chunks {
		if c < len(l.chunks) {
			next.chunks[c].Store(l.chunk(c))
		} else {
			next.chunks[c].Store(new(chunk[T]))
		}
	}
	return next
}

// Len is how many elements there are.
func (l *List[T]) Len() int { return l.length }

// At is an element. It is made now if it has yet to be; when several ask at once one of theirs is taken.
func (l *List[T]) At(i int32) *T {
	if c := l.chunks[i>>chunkBits].Load(); c != nil {
		if v := c.made[i&inChunk].Load(); v != nil {
			return v
		}
	}
	return l.chunk(int(i >> chunkBits)).fill(i)
}

func (c *chunk[T]) fill(i int32) *T {
	at := &c.made[i&inChunk]
	if todo := c.todo.Load(); todo != nil { // else it was made a moment ago
		at.CompareAndSwap(nil, todo.make(i, todo.before(i)))
	}
	return at.Load()
}

// Last is an element as it was last made, be it for a list before. It makes none.
func (l *List[T]) Last(i int32) *T {
	c := l.chunk(int(i >> chunkBits))
	todo := c.todo.Load()
	if v := c.made[i&inChunk].Load(); v != nil || todo == nil {
		return v
	}
	return todo.before(i)
}

// All goes through the elements.
func (l *List[T]) All() iter.Seq2[int, *T] {
	return func(yield func(int, *T) bool) {
		for i := range l.length {
			if !yield(i, l.At(int32(i))) {
				return
			}
		}
	}
}

// places goes through the places, and makes no element.
func (l *List[T]) places(yield func(int32) bool) {
	for i := range int32(l.length) {
		if !yield(i) {
			return
		}
	}
}

// Finish makes all that is not made yet, and lets go of what that takes. Not ok: more said to stop.
func (l *List[T]) Finish(more func() bool) (ok bool) {
	for n := range l.chunks {
		c := l.chunk(n)
		if c.todo.Load() == nil {
			continue
		}
		for i := n << chunkBits; i < min(l.length, (n+1)<<chunkBits); i++ {
			if l.At(int32(i)); i&15 == 0 && !more() {
				return false
			}
		}
		c.todo.Store(nil)
	}
	if l.later != nil {
		l.later.Store(nil)
	}
	return true
}

// NewList makes a list of what at gives for 0 to n-1.
func NewList[T any](n int, at func(int32) *T) List[T] {
	l := new(List[T]).resized(n)
	for i := range n {
		l.chunk(i >> chunkBits).made[i&inChunk].Store(at(int32(i)))
	}
	return l
}

// LaterList is a list of n elements that are made when they are asked for, given what last has of them.
func LaterList[T any](n int, last func(int32) *T, make func(i int32, last *T) *T) List[T] {
	l := new(List[T]).resized(n)
	for c := range l.chunks {
		todo := &todo[T]{make: make, last: new([1 << chunkBits]*T)}
		for i := c << chunkBits; i < min(n, (c+1)<<chunkBits); i++ {
			todo.last[i&inChunk] = last(int32(i))
		}
		l.chunk(c).todo.Store(todo)
	}
	return l
}

// Longer is a list with n more places, which With or Anew has to fill.
func (l List[T]) Longer(n int) List[T] { return l.resized(l.length + n) }

// Shorter is a list without its last place.
func (l List[T]) Shorter() List[T] {
	l = l.With([]int32{int32(l.length - 1)}, func(int32) *T { return nil }) // copy the chunk: Finish must not mark the longer list done
	return l.resized(l.length - 1)
}

// With is a list with other elements at some places, which are in order. It shares all other chunks.
func (l List[T]) With(places []int32, at func(int32) *T) List[T] {
	return l.change(places, nil, func(c *chunk[T], i int32) { c.made[i&inChunk].Store(at(i)) })
}

// Anew is a list in which the elements at some places, which are in order, are made when they are asked for: of what last
// gives, or with nil of what they were before. It shares all other chunks.
func (l List[T]) Anew(places []int32, last func(int32) *T, make func(i int32, last *T) *T) List[T] {
	return l.change(places, make, func(c *chunk[T], i int32) {
		if c.made[i&inChunk].Store(nil); last != nil {
			c.todo.Load().last[i&inChunk] = last(i)
		}
	})
}

// AllAnew is Anew at all places. Even the chunks are made only when they are asked for.
func (l List[T]) AllAnew(again func(i int32, last *T) *T) List[T] {
	old := l.resized(l.length) // with all its chunks, so that making one does not recurse
	later := func(n int) *chunk[T] { return old.chunk(n).emptied(again) }
	l.chunks, l.later = make([]atomic.Pointer[chunk[T]], len(l.chunks)), new(atomic.Pointer[func(int) *chunk[T]])
	l.later.Store(&later)
	return l
}

func (l List[T]) change(places []int32, make func(i int32, last *T) *T, at func(*chunk[T], int32)) List[T] {
	l = l.resized(l.length)
	last := -1
	for _, i := range places {
		if n := int(i >> chunkBits); n != last {
			last = n
			l.chunks[n].Store(l.chunk(n).copy(make))
		}
		at(l.chunk(last), i)
	}
	return l
}

// emptied is a chunk whose elements are all to be made from those of c.
func (c *chunk[T]) emptied(make func(i int32, last *T) *T) *chunk[T] {
	if c.todo.Load() == nil {
		next := new(chunk[T])
		next.todo.Store(&todo[T]{make: make, of: c})
		return next
	}
	next := c.copy(make)
	clear(next.made[:])
	return next
}

// copy is a chunk of its own. With make nil, what is not made yet is made as in the other.
func (c *chunk[T]) copy(make func(i int32, last *T) *T) *chunk[T] {
	next, before := new(chunk[T]), c.todo.Load() // looked at ahead of the elements: where it is nil, all of them are there
	var later *todo[T]
	if make != nil {
		later = &todo[T]{make: make, last: new([1 << chunkBits]*T)}
	}
	for i := range c.made {
		v := c.made[i].Load()
		next.made[i].Store(v)
		if later == nil {
			continue
		}
		if later.last[i] = v; v == nil && before != nil {
			later.last[i] = before.before(int32(i))
		}
	}
	if later == nil {
		later = before
	}
	next.todo.Store(later)
	return next
}

// Unlike goes through the places of a list at which another does not have the very same element.
// It makes the elements that it compares.
func (l *List[T]) Unlike(other *List[T]) iter.Seq[int32] {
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
