package peer

import (
	"bufio"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"net"
	"slices"
	"strings"
	"sync"

	"github.com/klauspost/compress/s2"
)

// Nearly every message between idle nodes repeats an earlier one but for a few bytes. So each is sent as an S2 block,
// after its length as a uvarint, with earlier messages as the dictionary. A DEFLATE stream would take far more memory
// for each connection, and its reader does not survive the expired deadlines with which net/http interrupts a read.
const (
	compressedSuffix = "+s2" // of the ALPN protocol

	maxBlock       = 16 << 10 // bytes before compression
	dictionarySize = 8 << 10
)

// maxFrame is the size of the longest block after compression, with its length.
var maxFrame = binary.MaxVarintLen16 + s2.MaxEncodedLen(maxBlock)

var errBadBlock = errors.New("the other node sent compressed data that cannot be read")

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

	readMu   sync.Mutex
	in       *bufio.Reader
	received dictionary
	decoded  []byte // the last block
	unread   []byte // the rest of it

	writeMu        sync.Mutex
	sent           dictionary
	encoded, frame []byte
}

func newCompressedConn(conn net.Conn) *compressedConn {
	return &compressedConn{Conn: conn, in: bufio.NewReaderSize(conn, maxFrame), received: newDictionary(), sent: newDictionary()}
}

// Write must not be called again after an error, as with TLS.
func (c *compressedConn) Write(b []byte) (written int, err error) {
	c.writeMu.Lock()
	defer c.writeMu.Unlock()

	for block := range slices.Chunk(b, maxBlock) {
		//lint:ignore SA1019 S2's successor, MinLZ, has no dictionaries. ALPN lets a later release choose another format.
		c.encoded = c.sent.Encode(c.encoded, block)
		c.sent.add(block)

		c.frame = append(binary.AppendUvarint(c.frame[:0], uint64(len(c.encoded))), c.encoded...)
		if _, err := c.Conn.Write(c.frame); err != nil {
			return written, err
		}
		written += len(block)
	}
	return written, nil
}

// Read may be called again after a timeout.
func (c *compressedConn) Read(b []byte) (int, error) {
	c.readMu.Lock()
	defer c.readMu.Unlock()

	if len(c.unread) == 0 {
		if err := c.readBlock(); err != nil {
			return 0, err
		}
	}

	n := copy(b, c.unread)
	c.unread = c.unread[n:]
	return n, nil
}

// readBlock decodes the next block into c.unread. It consumes nothing if it fails.
func (c *compressedConn) readBlock() error {
	head, err := c.in.Peek(binary.MaxVarintLen16) // no frame is shorter
	if err != nil {
		return err
	}

	size, start := binary.Uvarint(head)
	if start <= 0 || start+int(size) > maxFrame {
		return errBadBlock
	}

	frame, err := c.in.Peek(start + int(size))
	if err != nil {
		return err
	}
	if n, err := s2.DecodedLen(frame[start:]); err != nil || n == 0 || n > maxBlock {
		return errBadBlock
	}
	if c.decoded, err = c.received.Decode(c.decoded, frame[start:]); err != nil {
		return errBadBlock
	}

	c.received.add(c.decoded)
	c.unread = c.decoded
	_, err = c.in.Discard(len(frame))
	return err
}

// A dictionary holds earlier blocks of one direction. Both ends must change it in the same way.
type dictionary struct {
	*s2.Dict
	size  int    // of its contents
	newer []byte // the blocks since then
}

func newDictionary() dictionary {
	return dictionary{Dict: s2.MakeDict(make([]byte, s2.MinDictSize), nil), size: s2.MinDictSize}
}

// add records a block, unless it is bulk data. Indexing new contents costs time and memory, so they replace the old ones
// only when there is twice as much, or dictionarySize.
func (d *dictionary) add(block []byte) {
	if len(block) > dictionarySize/4 {
		return
	}

	d.newer = append(d.newer, block...)
	if len(d.newer) >= min(2*d.size, dictionarySize) {
		*d = dictionary{Dict: s2.MakeDict(d.newer, nil), size: len(d.newer)}
	}
}
