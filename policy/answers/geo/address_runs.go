package geo

import (
	"math/bits"
	"slices"
	"sync"
)

// A runIndex narrows the search for a run by the top 64 bits of the address, called the key. It uses the first 16 bits,
// and then as many more as leave four to eight runs for each entry, because most of the address space is empty and a few
// 16-bit prefixes are dense. A finer index takes more memory and is no faster.
type runIndex struct {
	offset []uint32 // start in fine of each 16-bit prefix's entries, whose number is a power of 2
	fine   []uint32 // the run that contains each entry's first address, followed by the last run
}

// singleRunIndex returns the index shared by all address spaces that are one run.
var singleRunIndex = sync.OnceValue(func() runIndex { return buildIndex(1, nil) })

// newIndex returns the index of n runs. begins returns the smallest key whose first address is at or after the start of
// run i.
func newIndex(n int, begins func(i int) uint64) runIndex {
	if n == 1 {
		return singleRunIndex()
	}
	return buildIndex(n, begins)
}

// buildIndex is newIndex without the shortcut for a single run.
func buildIndex(n int, begins func(i int) uint64) runIndex {
	x := runIndex{offset: make([]uint32, 1<<16+1), fine: make([]uint32, 0, 1<<16+1)}
	next := func(run int) (key uint64, ok bool) {
		if run+1 == n {
			return 0, false
		}
		return begins(run + 1), true
	}

	run := 0
	key, more := next(run)
	for p := range uint64(1 << 16) {
		x.offset[p] = uint32(len(x.fine))
		end := p<<48 | (1<<48 - 1)
		if !more || key > end { // the common case: the prefix lies within one run
			x.fine = append(x.fine, uint32(run))
			continue
		}

		for more && key <= p<<48 {
			run++
			key, more = next(run)
		}

		last := run // the last run that begins before the next prefix
		for last+1 < n && begins(last+1) <= end {
			last++
		}

		width := max(bits.Len(uint(last-run))-3, 0)
		for q := range uint64(1) << width {
			for more && key <= p<<48|q<<(48-width) {
				run++
				key, more = next(run)
			}
			x.fine = append(x.fine, uint32(run))
		}
	}

	x.offset[1<<16] = uint32(len(x.fine))
	x.fine = slices.Clip(append(x.fine, uint32(n-1)))
	return x
}

// bounds returns the first and last run that can contain an address with the given key.
func (x *runIndex) bounds(key uint64) (low, high int) {
	p := key >> 48
	first := x.offset[p]
	width := bits.Len32(x.offset[p+1]-first) - 1
	entry := first + uint32(key<<16>>(64-width))
	return int(x.fine[entry]), int(x.fine[entry+1])
}

// bytes returns the index's memory use in bytes.
func (x *runIndex) bytes() int { return 4 * (len(x.offset) + len(x.fine)) }

// runs4 stores the IPv4 address space as runs: run i has values[i] from starts[i] up to the address before starts[i+1].
// The first start is 0, and adjacent runs have different values.
type runs4[V uint16 | uint32] struct {
	starts []uint32
	values []V
	index  runIndex
}

// reserve allocates capacity for n runs.
func (r *runs4[V]) reserve(n int) { r.starts, r.values = make([]uint32, 0, n), make([]V, 0, n) }

// append adds a run that begins at start, which must be above all earlier starts. It extends the last run if the value
// is the same.
func (r *runs4[V]) append(start uint32, v V) {
	if n := len(r.values); n == 0 || r.values[n-1] != v {
		r.starts = append(r.starts, start)
		r.values = append(r.values, v)
	}
}

// finish builds the search index. Call it after the last append.
func (r *runs4[V]) finish() {
	r.starts, r.values = slices.Clone(r.starts), slices.Clone(r.values) // release spare capacity
	r.index = newIndex(len(r.starts), func(i int) uint64 { return uint64(r.starts[i]) << 32 })
}

// lookup returns the value at x and the length of the widest prefix around x that lies within its run.
func (r *runs4[V]) lookup(x uint32) (v V, length int) {
	low, high := r.index.bounds(uint64(x) << 32)
	for low < high { // find the last run that begins at or before x
		middle := int(uint(low+high+1) >> 1)
		if r.starts[middle] <= x {
			low = middle
		} else {
			high = middle - 1
		}
	}
	return r.values[low], r.prefixLen(low, x)
}

// prefixLen returns the length of the widest prefix around x that lies within run i.
func (r *runs4[V]) prefixLen(i int, x uint32) int {
	next := uint32(0)
	if i+1 < len(r.starts) {
		next = r.starts[i+1]
	}
	return widestPrefix(x, r.starts[i], next)
}

// bytes returns the memory use of the runs and their index, in bytes.
func (r *runs4[V]) bytes() int {
	var v V
	return 4*len(r.starts) + bits.Len64(uint64(^v))/8*len(r.values) + r.index.bytes()
}

// uniform reports whether the whole address space is one run, and returns its value.
func (r *runs4[V]) uniform() (v V, ok bool) { return r.values[0], len(r.values) == 1 }

// zip merges two lists of runs. It calls visit, in address order, for each range in which both lists have a constant
// value. Both lists must begin at the first address.
func zip[A any](less func(a, b A) bool, aStarts []A, a []uint32, bStarts []A, b []uint32, visit func(start A, a, b uint32)) {
	j := 0
	for i, start := range aStarts {
		if j+1 < len(bStarts) && !less(start, bStarts[j+1]) { // the starts are equal: an earlier one was visited below
			j++
		}
		visit(start, a[i], b[j])
		for j+1 < len(bStarts) && (i+1 == len(aStarts) || less(bStarts[j+1], aStarts[i+1])) {
			j++
			visit(bStarts[j], a[i], b[j])
		}
	}
}

// zip4 walks two sets of IPv4 runs together, and calls visit with both values wherever a run of either starts.
func zip4(a, b *runs4[uint32], visit func(start, a, b uint32)) {
	zip(func(a, b uint32) bool { return a < b }, a.starts, a.values, b.starts, b.values, visit)
}

// zip6 is like zip4, for IPv6.
func zip6(a, b *runs6[uint32], visit func(start uint128, a, b uint32)) {
	zip(uint128.less, a.starts, a.values, b.starts, b.values, visit)
}

// runs6 is runs4 for IPv6.
type runs6[V uint16 | uint32] struct {
	starts []uint128
	values []V
	index  runIndex
}

// reserve empties r and allocates capacity for n runs.
func (r *runs6[V]) reserve(n int) { r.starts, r.values = make([]uint128, 0, n), make([]V, 0, n) }

// append starts a run at start, unless the previous run has the same value.
func (r *runs6[V]) append(start uint128, v V) {
	if n := len(r.values); n == 0 || r.values[n-1] != v {
		r.starts = append(r.starts, start)
		r.values = append(r.values, v)
	}
}

// finish builds the index. Call it after the last append and before lookup.
func (r *runs6[V]) finish() {
	r.starts, r.values = slices.Clone(r.starts), slices.Clone(r.values) // release spare capacity
	r.index = newIndex(len(r.starts), func(i int) uint64 {
		if start := r.starts[i]; start.lo == 0 || start.hi == ^uint64(0) {
			return start.hi
		} else {
			return start.hi + 1
		}
	})
}

// lookup returns the value for address x, and the length of the shortest prefix of x that lies within its run.
func (r *runs6[V]) lookup(x uint128) (v V, length int) {
	low, high := r.index.bounds(x.hi)
	for low < high {
		middle := int(uint(low+high+1) >> 1)
		if r.starts[middle].lessOrEqual(x) {
			low = middle
		} else {
			high = middle - 1
		}
	}

	if low > 0 {
		length = x.commonPrefixLen(r.starts[low].previous()) + 1
	}
	if low+1 < len(r.starts) {
		length = max(length, x.commonPrefixLen(r.starts[low+1])+1)
	}
	return r.values[low], length
}

// bytes returns the memory use of the runs and their index, in bytes.
func (r *runs6[V]) bytes() int {
	var v V
	return 16*len(r.starts) + bits.Len64(uint64(^v))/8*len(r.values) + r.index.bytes()
}

// overwrite returns a copy of r with the value v throughout the spans, which must be sorted and not adjacent.
func (r *runs6[V]) overwrite(spans []span, v V) runs6[V] {
	out := runs6[V]{starts: make([]uint128, 0, len(r.starts)+2*len(spans)), values: make([]V, 0, len(r.starts)+2*len(spans))}
	for i, start := range r.starts {
		end := maxUint128
		if i+1 < len(r.starts) {
			end = r.starts[i+1].previous()
		}

		covered := false // whether a span covers the rest of the run
		for len(spans) > 0 && spans[0].first.lessOrEqual(end) && !covered {
			s := spans[0]
			if start.less(s.first) {
				out.append(start, r.values[i])
			}
			if start.lessOrEqual(s.first) {
				out.append(s.first, v)
			}
			if end.less(s.last) {
				covered = true
				continue
			}

			spans = spans[1:]
			start, covered = s.last.next(), s.last == end
		}

		if !covered {
			out.append(start, r.values[i])
		}
	}

	return out
}
