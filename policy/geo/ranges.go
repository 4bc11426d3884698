package geo

import "math/bits"

// ranges is runs4 for the classes that queries look up: a few octets more for each run, and two or three places in memory to
// look at in place of six. The addresses of a /16 are in as many cells as there are runs, a power of 2. A cell in one run has the
// result; any other leads to its runs.
type ranges struct {
	nets  [1 << 16]uint32 // by /16: where its cells begin, and in the last 5 bits how many bits of the address tell them apart
	cells []uint32        // as found, or several and where in runs the first is
	runs  []rangeFrom     // those of a cell, and the one after
}

// rangeFrom is a run, from its first address on.
type rangeFrom struct {
	start uint32
	class uint16
	last  bool // of a cell; it is there for its start
}

const several = 1 << 31

// found is a result as cells have it: a class, and the length of the widest prefix.
func found(class uint16, length int) uint32 { return uint32(class)<<8 | uint32(length) }

func newRanges(r *runs4[uint16]) *ranges {
	t := new(ranges)
	run := 0 // the one that the address which we are at is in
	reach := func(address uint32) int {
		for run+1 < len(r.starts) && r.starts[run+1] <= address {
			run++
		}
		return run
	}
	for net := range uint32(1 << 16) {
		from, end := reach(net<<16), 0
		for end = from; end+1 < len(r.starts) && r.starts[end+1] <= net<<16|0xffff; end++ {
		}
		width := bits.Len(uint(end - from)) // of none 0
		t.nets[net] = uint32(len(t.cells))<<5 | uint32(width)
		for cell := range uint32(1) << width {
			first := net<<16 | cell<<(16-width)
			last := first | (1<<(16-width) - 1)
			i := reach(first)
			if i+1 == len(r.starts) || r.starts[i+1] > last {
				t.cells = append(t.cells, found(r.values[i], r.around(i, first)))
				continue
			}
			t.cells = append(t.cells, several|uint32(len(t.runs)))
			for ; i < len(r.starts) && r.starts[i] <= last; i++ {
				t.runs = append(t.runs, rangeFrom{start: r.starts[i], class: r.values[i]})
			}
			next := rangeFrom{last: true} // 0 is after the last address
			if i < len(r.starts) {
				next.start = r.starts[i]
			}
			t.runs = append(t.runs, next)
		}
	}
	t.cells, t.runs = append([]uint32(nil), t.cells...), append([]rangeFrom(nil), t.runs...)
	return t
}

// cell is the cell of x.
func (t *ranges) cell(x uint32) *uint32 {
	net := t.nets[x>>16]
	return &t.cells[net>>5+x<<16>>(32-net&31)]
}

// lookup is the class at x and the length of the widest prefix around x that has it.
func (t *ranges) lookup(x uint32) (class uint16, length int) {
	cell := *t.cell(x)
	if cell&several == 0 {
		return uint16(cell >> 8), int(cell & 0xff)
	}
	run := t.runs[cell&^several:]
	for !run[1].last && run[1].start <= x {
		run = run[1:]
	}
	return run[0].class, between(x, run[0].start, run[1].start)
}

// between is the length of the widest prefix around x that begins no earlier than start and ends before next. 0 as start is the first
// address, and as next the one after the last.
func between(x, start, next uint32) (length int) {
	if start > 0 {
		length = bits.LeadingZeros32(x^(start-1)) + 1
	}
	if next > 0 {
		length = max(length, bits.LeadingZeros32(x^next)+1)
	}
	return length
}

func (t *ranges) bytes() int { return 4*len(t.nets) + 4*len(t.cells) + 8*len(t.runs) }
