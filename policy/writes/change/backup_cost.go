package change

import (
	"bufio"
	"bytes"
	"hash/maphash"
	"io"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// Estimates of what a node allocates, at its peak, to restore a backup.
const (
	frameCopies = 2   // per uncompressed byte
	objectCost  = 200 // per JSON object
	elementCost = 16  // per other JSON value
)

// meteredState is a reader of WriteState's output that charges for each frame's memory before ReadState can decode it.
type meteredState struct {
	in     *bufio.Reader
	charge func(bytes int64) error
	out    bytes.Buffer
	frames frameWriter
	cost   zonefile.Cost
	seed   maphash.Seed
	trees  map[uint64]bool
}

// newMeteredState wraps a reader of an encoded state, and calls charge with the memory cost of each frame.
func newMeteredState(in io.Reader, charge func(int64) error) io.Reader {
	m := &meteredState{in: bufio.NewReader(in), charge: charge, seed: maphash.MakeSeed(), trees: map[uint64]bool{}}
	m.frames.w = bufio.NewWriter(&m.out)
	return io.MultiReader(io.LimitReader(m.in, int64(len(stateMagic))), m)
}

// Read charges for each frame before it passes the frame on.
func (m *meteredState) Read(p []byte) (int, error) {
	if m.out.Len() == 0 {
		tag, key, value, err := readFrame(m.in)
		if err == nil {
			err = m.charge(m.costOf(tag, key, value))
		}
		if err != nil {
			return 0, err
		}
		m.frames.frame(tag, key, value)
		_ = m.frames.w.Flush() // a bytes.Buffer does not fail
	}

	return m.out.Read(p)
}

// costOf estimates the memory that decoding a frame takes, in bytes.
func (m *meteredState) costOf(tag byte, key string, value []byte) int64 {
	if name := dnszone.Name(key); tag == 'R' && name.Valid() {
		return m.cost.Of(name, len(value))
	}

	if head, tree, ok := bytes.Cut(value, []byte(`"steer":`)); ok && len(tree) >= policy.MinCachedTreeSize { // equal trees are stored once
		sum := maphash.Bytes(m.seed, tree[:bytes.LastIndexByte(tree, ']')+1])
		if m.trees[sum] {
			value = head
		}
		m.trees[sum] = true
	}
	return int64(objectCost*(1+bytes.Count(value, []byte("{"))+bytes.Count(value, []byte("null"))) + elementCost*bytes.Count(value, []byte(",")))
}

// chargedReader charges for the bytes that are read. It keeps the first error from charge, whether for bytes or for a
// frame.
type chargedReader struct {
	in     io.Reader
	charge func(bytes int64) error
	err    error
}

// take charges n bytes, unless an earlier charge failed, and returns the first error.
func (r *chargedReader) take(n int64) error {
	if r.err == nil {
		r.err = r.charge(n)
	}
	return r.err
}

// Read charges for the bytes that it reads, and fails if the charge is refused.
func (r *chargedReader) Read(p []byte) (int, error) {
	n, err := r.in.Read(p)
	if r.take(frameCopies*int64(n)) != nil {
		return 0, r.err
	}
	return n, err
}
