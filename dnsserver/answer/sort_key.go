package answer

import (
	"unsafe"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// maxKey is the length of the longest sort key: escaping at most doubles a name's length.
const maxKey = 2 * dnszone.MaxNameLength

// sortKey holds the sort key of a name and the offsets at which its labels end. The key of the ancestor at depth d is
// the first ends[d] bytes.
type sortKey struct {
	buf    [maxKey + 2]byte // 2 bytes for a wildcard label
	ends   [129]uint16
	labels int // number of labels
}

// set makes k the sort key of a wire-format name.
func (k *sortKey) set(name []byte) {
	b := dnszone.AppendKey(k.buf[:0], name)
	k.labels = 0
	for i, c := range b {
		if c == 0 { // zero bytes within labels are escaped
			k.labels++
			k.ends[k.labels] = uint16(i + 1)
		}
	}
}

// ancestor returns the key of the ancestor at a depth: 0 is the root, and k.labels is the name itself.
func (k *sortKey) ancestor(depth int) []byte { return k.buf[:k.ends[depth]] }

// ancestorString is like ancestor, but returns a string that aliases k's buffer. Use it only for lookups; it is valid
// until k changes.
func (k *sortKey) ancestorString(depth int) string {
	return unsafe.String(&k.buf[0], int(k.ends[depth]))
}

// wildcard returns the key of the wildcard below the ancestor at a depth. It overwrites the deeper labels, which are
// not needed once they are known not to exist.
func (k *sortKey) wildcard(depth int) string {
	end := int(k.ends[depth])
	k.buf[end], k.buf[end+1] = '*', 0
	return unsafe.String(&k.buf[0], end+2)
}

// ancestor returns the last n labels of a wire-format name that has k labels.
func ancestor(name []byte, k, n int) []byte {
	for ; k > n; k-- {
		name = name[1+int(name[0]):]
	}
	return name
}

// sameName reports whether two wire-format names are equal, ignoring case.
func sameName(a, b []byte) bool {
	if len(a) != len(b) {
		return false
	}
	for i, x := range a {
		if y := b[i]; x != y && (x|0x20 != y|0x20 || x|0x20 < 'a' || x|0x20 > 'z') {
			return false
		}
	}
	return true
}
