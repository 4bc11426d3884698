package peer

import (
	"bufio"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"net"
	"strings"
	"sync"
)

// Nearly every message between idle nodes repeats an earlier one but for a few bytes, so connections are compressed with
// LZ77. DEFLATE would do the same with twenty times the memory for each connection, and its reader does not survive the
// expired deadlines with which net/http interrupts a read.
//
// Each direction is a series of runs. A run starts with a uvarint, which is twice its length, plus one for a copy. A
// literal run continues with its bytes, and a copy with a uvarint that says how far back it begins.
const (
	compressedSuffix = "+lz" // of the ALPN protocol

	windowSize = 16 << 10 // the longest run, and the furthest that a copy reaches back
	minCopy    = 4

	maxCompressed = 3 << 10 // longer writes are bulk data, which is not worth the time
	maxCandidates = 24      // earlier places that are compared for one copy
	hashBits      = 11
)

var errBadRun = errors.New("the other node sent compressed data that cannot be read")

// protocolOf returns a connection's ALPN protocol without compressedSuffix, and reports whether it had that.
func protocolOf(state tls.ConnectionState) (proto string, compressed bool) {
	return strings.CutSuffix(state.NegotiatedProtocol, compressedSuffix)
}

// withCompression returns conn, compressed if its handshake agreed on that.
func withCompression(conn *tls.Conn) net.Conn {
	if _, compressed := protocolOf(conn.ConnectionState()); compressed {
		return newCompressedConn(conn)
	}
	return conn
}

// compressedConn compresses both directions of a connection. It delays no write.
type compressedConn struct {
	net.Conn

	readMu  sync.Mutex
	decoder decoder

	writeMu sync.Mutex
	encoder encoder
	encoded []byte
}

func newCompressedConn(conn net.Conn) *compressedConn {
	return &compressedConn{Conn: conn, decoder: decoder{in: bufio.NewReader(conn)}}
}

// Read may be called again after a timeout.
func (c *compressedConn) Read(b []byte) (int, error) {
	c.readMu.Lock()
	defer c.readMu.Unlock()
	return c.decoder.Read(b)
}

// Write must not be called again after an error, as with TLS.
func (c *compressedConn) Write(b []byte) (written int, err error) {
	c.writeMu.Lock()
	defer c.writeMu.Unlock()

	for written < len(b) {
		piece := b[written:min(len(b), written+windowSize)]
		c.encoded = c.encoder.encode(c.encoded[:0], piece)
		if _, err := c.Conn.Write(c.encoded); err != nil {
			return written, err
		}
		written += len(piece)
	}
	return written, nil
}

// trim drops the part of history that no copy can reach, if there is enough of it.
func trim(history []byte) []byte {
	if len(history) < windowSize+windowSize/4 {
		return history
	}
	return append(history[:0], history[len(history)-windowSize:]...)
}

// encoder compresses one direction. Positions in the stream wrap around, which is harmless because every candidate for a
// copy is compared.
type encoder struct {
	history  []byte
	position uint16                // of the next byte to encode
	latest   [1 << hashBits]uint16 // by the hash of minCopy bytes: their last position
	previous [windowSize]uint16    // by position: the one before it with the same hash
}

// encode appends the runs for b, which has at most windowSize bytes, to out.
func (e *encoder) encode(out, b []byte) []byte {
	e.history = append(trim(e.history), b...)
	if len(b) > maxCompressed {
		e.position += uint16(len(b))
		return appendLiteral(out, b)
	}

	pending := len(e.history) - len(b) // the first byte that is in no run yet
	for at := pending; at < len(e.history); at, e.position = at+1, e.position+1 {
		if at+minCopy > len(e.history) {
			continue
		}

		hash := binary.LittleEndian.Uint32(e.history[at:]) * 2654435761 >> (32 - hashBits)
		e.previous[e.position%windowSize] = e.latest[hash]
		e.latest[hash] = e.position
		if at < pending {
			continue
		}

		if length, distance := e.longestCopy(at); length >= minCopy {
			out = appendLiteral(out, e.history[pending:at])
			out = binary.AppendUvarint(out, uint64(2*length+1))
			out = binary.AppendUvarint(out, uint64(distance))
			pending = at + length
		}
	}
	return appendLiteral(out, e.history[pending:])
}

// longestCopy returns the best copy for the bytes at e.position, which start at index at of the history.
func (e *encoder) longestCopy(at int) (length, distance int) {
	rest := e.history[at:]
	candidate, last := e.position, 0
	for range maxCandidates {
		candidate = e.previous[candidate%windowSize]
		back := int(e.position - candidate)
		if back <= last || back > min(at, windowSize) || length == len(rest) {
			break
		}
		last = back

		earlier := e.history[at-back:]
		if earlier[length] != rest[length] {
			continue
		}

		n := 0
		for n < len(rest) && earlier[n] == rest[n] {
			n++
		}
		if n > length {
			length, distance = n, back
		}
	}
	return length, distance
}

// appendLiteral appends a run that holds b, unless that is empty.
func appendLiteral(out, b []byte) []byte {
	if len(b) == 0 {
		return out
	}
	return append(binary.AppendUvarint(out, uint64(2*len(b))), b...)
}

// decoder decompresses one direction.
type decoder struct {
	in       *bufio.Reader
	history  []byte
	left     int // bytes of the current run
	distance int // of the current run, or 0 if it is literal
}

// Read returns bytes of one run.
func (d *decoder) Read(b []byte) (n int, err error) {
	if d.left == 0 {
		if err := d.startRun(); err != nil {
			return 0, err
		}
	}

	b = b[:min(len(b), d.left)]
	d.history = trim(d.history)
	if d.distance == 0 {
		n, err = d.in.Read(b)
	} else {
		n = copy(b, d.history[len(d.history)-d.distance:])
	}

	d.history = append(d.history, b[:n]...)
	d.left -= n
	return n, err
}

// startRun reads the start of a run. It consumes nothing if it fails.
func (d *decoder) startRun() error {
	head, end, err := d.peekNumber(0)
	if err != nil {
		return err
	}

	length, isCopy := head/2, head%2 == 1
	distance := 0
	if isCopy {
		if distance, end, err = d.peekNumber(end); err != nil {
			return err
		}
	}
	if length == 0 || length > windowSize || (isCopy && distance == 0) || distance > min(len(d.history), windowSize) {
		return errBadRun
	}

	d.left, d.distance = length, distance
	_, err = d.in.Discard(end)
	return err
}

// peekNumber returns the uvarint at an offset in the unread input, and the offset after it.
func (d *decoder) peekNumber(offset int) (value, end int, err error) {
	for end = offset + 1; end <= offset+binary.MaxVarintLen16; end++ {
		b, err := d.in.Peek(end)
		if err != nil {
			return 0, 0, err
		}
		if v, n := binary.Uvarint(b[offset:]); n > 0 {
			return int(v), end, nil
		}
	}
	return 0, 0, errBadRun
}
