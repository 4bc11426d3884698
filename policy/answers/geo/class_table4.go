package geo

import (
	"iter"
	"math/bits"
)

// classTable4 is the IPv4 lookup table that queries use to find a class. Compared with runs4 it takes a few more bytes
// per run, and needs two or three memory reads instead of six. Each /16 is split into about as many cells as it has
// runs, rounded to a power of 2. A cell that lies within one run holds the result, and any other points to its runs.
type classTable4 struct {
	nets  [1 << 16]uint32 // by /16: index of its first cell << 5 | number of address bits that select the cell
	cells []uint32        // a packResult value, or multiRun | index of the cell's first run
	runs  []cellRun       // each cell's runs, followed by a sentinel
}

// cellRun is the first address and the class of a run that overlaps a cell.
type cellRun struct {
	start    uint32
	class    uint16
	sentinel bool // sentinel after a cell's runs; only start is valid
}

// multiRun flags a cell that spans several runs.
const multiRun = 1 << 31

// packResult encodes a class and the length of its widest prefix as a cell value.
func packResult(class uint16, length int) uint32 { return uint32(class)<<8 | uint32(length) }

func newClassTable4(r *runs4[uint16]) *classTable4 {
	cells, runs := 0, 0 // counted first, because growing the slices would leave five times their size in garbage
	for c := range cellsOf(r) {
		cells++
		if c.end-c.run > 1 {
			runs += c.end - c.run + 1
		}
	}

	t := &classTable4{cells: make([]uint32, 0, cells), runs: make([]cellRun, 0, runs)}
	for c := range cellsOf(r) {
		if c.first&0xffff == 0 {
			t.nets[c.first>>16] = uint32(len(t.cells))<<5 | uint32(c.width)
		}
		if c.end-c.run == 1 {
			t.cells = append(t.cells, packResult(r.values[c.run], r.prefixLen(c.run, c.first)))
			continue
		}

		t.cells = append(t.cells, multiRun|uint32(len(t.runs)))
		for i := c.run; i < c.end; i++ {
			t.runs = append(t.runs, cellRun{start: r.starts[i], class: r.values[i]})
		}

		next := cellRun{sentinel: true} // a start of 0 stands for the end of the address space
		if c.end < len(r.starts) {
			next.start = r.starts[c.end]
		}
		t.runs = append(t.runs, next)
	}

	return t
}

// cellExtent describes one cell of a classTable4.
type cellExtent struct {
	first    uint32 // its first address
	width    int    // the number of address bits that select it within its /16
	run, end int    // the indexes of its first run, and of the one after its last
}

// cellsOf iterates over the cells for some runs, in order of address.
func cellsOf(r *runs4[uint16]) iter.Seq[cellExtent] {
	runAt := func(address uint32, from int) int {
		for from+1 < len(r.starts) && r.starts[from+1] <= address {
			from++
		}
		return from
	}

	return func(yield func(cellExtent) bool) {
		run := 0
		for net := range uint32(1 << 16) {
			run = runAt(net<<16, run)
			width := bits.Len(uint(runAt(net<<16|0xffff, run) - run)) // 0 if the /16 is one run
			for cell := range uint32(1) << width {
				first := net<<16 | cell<<(16-width)
				run = runAt(first, run)
				if !yield(cellExtent{first, width, run, runAt(first|(1<<(16-width)-1), run) + 1}) {
					return
				}
			}
		}
	}
}

// cell returns the cell that contains x.
func (t *classTable4) cell(x uint32) *uint32 {
	net := t.nets[x>>16]
	return &t.cells[net>>5+x<<16>>(32-net&31)]
}

// lookup returns the class of x and the length of the widest prefix around x that has that class.
func (t *classTable4) lookup(x uint32) (class uint16, length int) {
	cell := *t.cell(x)
	if cell&multiRun == 0 {
		return uint16(cell >> 8), int(cell & 0xff)
	}
	run := t.runs[cell&^multiRun:]
	for !run[1].sentinel && run[1].start <= x {
		run = run[1:]
	}
	return run[0].class, widestPrefix(x, run[0].start, run[1].start)
}

// widestPrefix returns the length of the widest prefix around x that lies within [start, next). A next of 0 stands for
// the end of the address space.
func widestPrefix(x, start, next uint32) (length int) {
	if start > 0 {
		length = bits.LeadingZeros32(x^(start-1)) + 1
	}
	if next > 0 {
		length = max(length, bits.LeadingZeros32(x^next)+1)
	}
	return length
}

// bytes returns the table's memory use in bytes.
func (t *classTable4) bytes() int { return 4*len(t.nets) + 4*len(t.cells) + 8*len(t.runs) }
