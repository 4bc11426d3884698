package snapshot

import (
	"iter"
	"slices"
	"sync/atomic"
)

// List is a list in chunks, so that a copy with one other element shares the rest: what a flip costs does not follow how
// much there is. An element may be made as late as when somebody first asks for it. Its zero value is empty.
type List[T any] struct {
	chunks []*chunk[T]
	length int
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

// Len is how many elements there are.
func (l *List[T]) Len() int { return l.length }

// At is an element. It is made now if it has yet to be; when several ask at once one of theirs is taken.
func (l *List[T]) At(i int32) *T {
	c := l.chunks[i>>chunkBits]
	if v := c.made[i&inChunk].Load(); v != nil {
		return v
	}
	return c.fill(i)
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
	c := l.chunks[i>>chunkBits]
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

// Finish makes all that is not made yet, and lets go of what that takes. Not ok: more said to stop.
func (l *List[T]) Finish(more func() bool) (ok bool) {
	for n, c := range l.chunks {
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
	return true
}

// NewList makes a list of what at gives for 0 to n-1.
func NewList[T any](n int, at func(int32) *T) List[T] {
	l := List[T]{length: n, chunks: make([]*chunk[T], (n+inChunk)>>chunkBits)}
	for i := range n {
		if i&inChunk == 0 {
			l.chunks[i>>chunkBits] = new(chunk[T])
		}
		l.chunks[i>>chunkBits].made[i&inChunk].Store(at(int32(i)))
	}
	return l
}

// LaterList is a list of n elements that are made when they are asked for, given what last has of them.
func LaterList[T any](n int, last func(int32) *T, make func(i int32, last *T) *T) List[T] {
	l := NewList(n, func(int32) *T { return nil })
	for c, chunk := range l.chunks {
		todo := &todo[T]{make: make, last: new([1 << chunkBits]*T)}
		for i := c << chunkBits; i < min(n, (c+1)<<chunkBits); i++ {
			todo.last[i&inChunk] = last(int32(i))
		}
		chunk.todo.Store(todo)
	}
	return l
}

// Longer is a list with n more places, which With or Anew has to fill.
func (l List[T]) Longer(n int) List[T] {
	l.length += n
	l.chunks = slices.Clip(l.chunks)
	for len(l.chunks)<<chunkBits < l.length {
		l.chunks = append(l.chunks, new(chunk[T]))
	}
	return l
}

// Shorter is a list without its last place.
func (l List[T]) Shorter() List[T] {
	l.length--
	l = l.With([]int32{int32(l.length)}, func(int32) *T { return nil }) // copy the chunk: Finish must not mark the longer list done
	l.chunks = l.chunks[:(l.length+inChunk)>>chunkBits]
	return l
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

// AllAnew is Anew at all places.
func (l List[T]) AllAnew(make func(i int32, last *T) *T) List[T] {
	old := l.chunks
	l.chunks = append([]*chunk[T](nil), old...)
	for n, c := range old {
		if c.todo.Load() == nil {
			l.chunks[n] = new(chunk[T])
			l.chunks[n].todo.Store(&todo[T]{make: make, of: c})
			continue
		}
		l.chunks[n] = c.copy(make)
		clear(l.chunks[n].made[:])
	}
	return l
}

func (l List[T]) change(places []int32, make func(i int32, last *T) *T, at func(*chunk[T], int32)) List[T] {
	old := l.chunks
	l.chunks = append([]*chunk[T](nil), old...)
	last := int32(-1)
	for _, i := range places {
		if n := i >> chunkBits; n != last {
			last = n
			l.chunks[n] = old[n].copy(make)
		}
		at(l.chunks[i>>chunkBits], i)
	}
	return l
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

// Unshared lists the places of a list whose chunks it does not share with another.
func (l *List[T]) Unshared(other *List[T]) (places []int32) {
	for c := range l.chunks {
		if c < len(other.chunks) && l.chunks[c] == other.chunks[c] {
			continue
		}
		for i := c << chunkBits; i < min(l.length, (c+1)<<chunkBits); i++ {
			places = append(places, int32(i))
		}
	}
	return places
}
