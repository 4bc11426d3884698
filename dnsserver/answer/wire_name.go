package answer

import (
	"encoding/binary"
	"math/bits"
	"math/rand/v2"

	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// wireName holds a name in wire format and lower case. Each of its ancestors is a suffix of it.
type wireName struct {
	length int
	labels int
	buf    [dnszone.MaxNameLength + 9]byte // padded for 8-byte access
}

// Name hashes are seeded with per-process secrets, so that an attacker cannot cause collisions.
var (
	hashSeed   = rand.Uint64()
	hashFactor = rand.Uint64() | 1
)

// eachByte, multiplied by a byte, repeats that byte in all eight positions of a word.
const eachByte = 0x0101010101010101

// lowerWord converts eight bytes to lower case. Label lengths are never letters, so they are unchanged.
func lowerWord(w uint64) uint64 {
	low := w & (0x7f * eachByte)
	letters := (low + (0x80-'A')*eachByte) &^ (low + (0x80-'Z'-1)*eachByte) &^ w & (0x80 * eachByte)
	return w | letters>>2
}

// set stores a complete, uncompressed wire-format name in lower case.
func (w *wireName) set(name []byte) {
	w.length, w.labels = len(name), 0
	copy(w.buf[:], name)
	for i := 0; i < len(name); i += 8 {
		binary.LittleEndian.PutUint64(w.buf[i:], lowerWord(binary.LittleEndian.Uint64(w.buf[i:])))
	}
	for i := 0; name[i] != 0; i += 1 + int(name[i]) {
		w.labels++
	}
}

// suffix returns the ancestor that begins at byte offset at. Offset 0 gives the name itself.
func (w *wireName) suffix(at int) []byte { return w.buf[at:w.length] }

// hash returns the hash of the ancestor that begins at byte offset at.
func (w *wireName) hash(at int) uint64 {
	hash := hashSeed
	for ; at+8 <= w.length; at += 8 {
		hash = hashWord(hash, binary.LittleEndian.Uint64(w.buf[at:]))
	}
	return hashWord(hash, binary.LittleEndian.Uint64(w.buf[at:])&(1<<(8*(w.length-at))-1))
}

// hashWord mixes eight more bytes into a hash.
func hashWord(hash, word uint64) uint64 {
	high, low := bits.Mul64(hash^word, hashFactor)
	return high ^ low
}

// parse parses a packet, and lowercases and hashes its name in one pass. If there is no question, the name keeps its
// previous value.
func (a *BatchQuery) parse(packet []byte) {
	a.entry = nil
	a.steered = nil
	a.subject = nil

	a.verdict = a.query.Parse(packet)
	if len(a.query.Name) == 0 {
		return
	}

	w := &a.name
	w.length, w.labels = len(a.query.Name), int(a.query.Labels)
	packet = packet[wire.HeaderLen:cap(packet)]
	if w.length+8 > len(packet) { // workers' buffers have spare capacity after the name
		w.set(packet[:w.length])
		a.hash = w.hash(0)
		return
	}

	hash, i := hashSeed, 0
	for ; i+8 <= w.length; i += 8 {
		word := lowerWord(binary.LittleEndian.Uint64(packet[i:]))
		binary.LittleEndian.PutUint64(w.buf[i:], word)
		hash = hashWord(hash, word)
	}

	word := lowerWord(binary.LittleEndian.Uint64(packet[i:]))
	binary.LittleEndian.PutUint64(w.buf[i:], word)
	a.hash = hashWord(hash, word&(1<<(8*(w.length-i))-1))
}

// setKey stores the name that has the given sort key.
func (w *wireName) setKey(key string) {
	w.length, w.labels = 0, 0
	for end := len(key); end > 0; {
		start := end - 1
		for start > 0 && key[start-1] != 0 {
			start--
		}

		head := w.length
		w.length++
		for i := start; i < end-1; i++ {
			c := key[i]
			if c == 1 { // an escape
				i++
				c = key[i] - 1
			}
			w.buf[w.length] = c
			w.length++
		}

		w.buf[head] = byte(w.length - head - 1)
		w.labels++
		end = start
	}

	w.buf[w.length] = 0
	w.length++
}
