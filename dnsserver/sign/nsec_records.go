package sign

import (
	"crypto/sha1"
	"encoding/base32"
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

const maxLabel = 63

var base32Hex = base32.NewEncoding("0123456789abcdefghijklmnopqrstuv")

// appendBitmap sorts types and encodes them for an NSEC or NSEC3 record (RFC 4034 section 4.1.2).
func appendBitmap(b []byte, types []uint16) []byte {
	slices.Sort(types)
	block := -1 // where the current block starts: its number, its length, then its bits
	for _, typ := range types {
		number, index := byte(typ>>8), byte(typ)/8
		if block < 0 || b[block] != number {
			block, b = len(b), append(b, number, 0)
		}
		for ; b[block+1] <= index; b[block+1]++ {
			b = append(b, 0)
		}
		b[len(b)-1] |= 0x80 >> (typ % 8)
	}

	return b
}

// BitmapTypes returns the types for the NSEC or NSEC3 bitmap of a name that has the given types, whose slice it overwrites.
// cut reports whether the name is a delegation.
func BitmapTypes(denial zonesign.Denial, types []uint16, cut bool) []uint16 {
	listed := slices.DeleteFunc(types, func(typ uint16) bool {
		return dnszone.IsSignatureOrDenial(typ) || (cut && typ != dnszone.TypeNS && typ != dnszone.TypeDS)
	})
	if denial != zonesign.DenialNSEC3 {
		return append(listed, dnszone.TypeRRSIG, dnszone.TypeNSEC)
	}
	if len(listed) > 0 && (!cut || slices.Contains(listed, dnszone.TypeDS)) {
		return append(listed, dnszone.TypeRRSIG)
	}
	return listed
}

// AppendNSEC appends the RDATA of an NSEC record. It sorts types.
func AppendNSEC(b, next []byte, types []uint16) []byte {
	return appendBitmap(append(b, next...), types)
}

// AppendNSEC3 appends the RDATA of an NSEC3 record without salt, extra iterations or opt-out (RFC 9276). It sorts types.
func AppendNSEC3(b []byte, next Hash, types []uint16) []byte {
	b = append(b, 1, 0, 0, 0, 0, sha1.Size)
	return appendBitmap(append(b, next[:]...), types)
}

// Hash is the NSEC3 hash of a name.
type Hash [sha1.Size]byte

// HashName returns the NSEC3 hash of a name, without salt or extra iterations.
func HashName(name dnszone.Name) Hash { return HashWith([]byte(name), nil, 0) }

// HashWith returns the NSEC3 hash of a lower-case name with a salt and extra iterations (RFC 5155 section 5).
func HashWith(name, salt []byte, iterations int) Hash {
	var buf [2 * dnszone.MaxNameLength]byte
	hash := sha1.Sum(append(append(buf[:0], name...), salt...))
	for range iterations {
		hash = sha1.Sum(append(append(buf[:0], hash[:]...), salt...))
	}
	return hash
}

// Owner returns the owner name of the hash's NSEC3 record in zone.
func (h Hash) Owner(zone dnszone.Name) dnszone.Name { return dnszone.Name(h.AppendOwner(nil, zone)) }

// AppendOwner appends the result of Owner to b.
func (h Hash) AppendOwner(b []byte, zone dnszone.Name) []byte {
	b = append(b, byte(base32Hex.EncodedLen(len(h))))
	return append(base32Hex.AppendEncode(b, h[:]), zone...)
}

// AppendSuccessor appends the next possible name in canonical order: \000.NAME, unless that is too long (RFC 4471
// section 3.1.2).
func AppendSuccessor(b, name []byte, zone dnszone.Name) []byte {
	if len(name)+2 <= dnszone.MaxNameLength {
		return append(append(b, 1, 0), name...)
	}
	return AppendSibling(b, name, zone)
}

// AppendSibling appends the first possible name that sorts after name and all its descendants. After a zone's last
// name, it appends the apex.
func AppendSibling(b, name []byte, zone dnszone.Name) []byte {
	for len(name) > len(zone) {
		label, parent := name[1:1+name[0]], name[1+name[0]:]
		if len(label) < maxLabel && len(name) < dnszone.MaxNameLength {
			return appendChild(b, label, 0, parent)
		}

		for i, c := range slices.Backward(label) {
			if c == 'A'-1 { // capitals sort as lower case
				c = 'Z'
			}
			if c < 0xff {
				return appendChild(b, label[:i], c+1, parent)
			}
		}
		name = parent
	}

	return append(b, zone...)
}

// appendChild appends the name below parent whose label is prefix followed by the byte last.
func appendChild(b, prefix []byte, last byte, parent []byte) []byte {
	b = append(append(b, byte(len(prefix)+1)), prefix...)
	return append(append(b, last), parent...)
}
