package answer

import (
	"encoding/binary"
	"math/bits"
	"math/rand/v2"

	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy"
)

// wireName is a name as a packet has it, in lower case, which makes it that of each ancestor too: they are its ends.
type wireName struct {
	length int
	labels int
	buf    [policy.MaxName + 9]byte // room for whole words
}

// Hashes of names begin with a secret of this process, so that nobody can have many names in one place.
var (
	sumSeed   = rand.Uint64()
	sumFactor = rand.Uint64() | 1
)

const eachOctet = 0x0101010101010101

// lowerWord is eight octets in lower case. Lengths of labels are no letters.
func lowerWord(w uint64) uint64 {
	low := w & (0x7f * eachOctet)
	letters := (low + (0x80-'A')*eachOctet) &^ (low + (0x80-'Z'-1)*eachOctet) &^ w & (0x80 * eachOctet)
	return w | letters>>2
}

// set takes a name, which is whole.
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

// from is the ancestor that begins at an octet.
func (w *wireName) from(at int) []byte { return w.buf[at:w.length] }

// sum is the hash of the ancestor that begins at an octet.
func (w *wireName) sum(at int) uint64 {
	sum := sumSeed
	for ; at+8 <= w.length; at += 8 {
		sum = sumWord(sum, binary.LittleEndian.Uint64(w.buf[at:]))
	}
	return sumWord(sum, binary.LittleEndian.Uint64(w.buf[at:])&(1<<(8*(w.length-at))-1))
}

func sumWord(sum, word uint64) uint64 {
	high, low := bits.Mul64(sum^word, sumFactor)
	return high ^ low
}

// read takes in a packet. Where there is no question the name is that of one before.
func (a *Asked) read(packet []byte) {
	a.seat, a.steered, a.subject = nil, nil, nil
	if a.verdict = a.query.Parse(packet); len(a.query.Name) == 0 {
		return
	}
	w := &a.name
	w.length, w.labels = len(a.query.Name), int(a.query.Labels)
	if packet = packet[wire.HeaderLen:cap(packet)]; w.length+8 > len(packet) { // workers have room behind it
		w.set(packet[:w.length])
		a.sum = w.sum(0)
		return
	}
	sum, i := sumSeed, 0
	for ; i+8 <= w.length; i += 8 {
		word := lowerWord(binary.LittleEndian.Uint64(packet[i:]))
		binary.LittleEndian.PutUint64(w.buf[i:], word)
		sum = sumWord(sum, word)
	}
	word := lowerWord(binary.LittleEndian.Uint64(packet[i:]))
	binary.LittleEndian.PutUint64(w.buf[i:], word)
	a.sum = sumWord(sum, word&(1<<(8*(w.length-i))-1))
}

// setKey takes a name by its sort key.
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
