package journal

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"time"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// entry is a committed change with its Raft index.
type entry struct {
	index uint64
	data  []byte
	took  time.Duration // to apply; not stored
}

// entryHeaderSize covers an entry's length, CRC-32C and index, all big-endian. The encoded change follows.
const entryHeaderSize = 4 + 4 + 8

// appendEntry appends the encoding of e to b.
func appendEntry(b []byte, e entry) []byte {
	b = binary.BigEndian.AppendUint32(b, uint32(len(e.data)))
	body := binary.BigEndian.AppendUint64(make([]byte, 0, 8), e.index)
	sum := crc32.Update(crc32.Checksum(body, castagnoli), castagnoli, e.data)
	b = binary.BigEndian.AppendUint32(b, sum)
	b = append(b, body...)
	return append(b, e.data...)
}

// parseEntry decodes and verifies the first entry in b, and returns the remaining bytes.
func parseEntry(b []byte) (entry, []byte, error) {
	if len(b) < entryHeaderSize {
		return entry{}, nil, io.ErrUnexpectedEOF
	}

	n := int(binary.BigEndian.Uint32(b))
	if n > len(b)-entryHeaderSize {
		return entry{}, nil, io.ErrUnexpectedEOF
	}
	if crc32.Checksum(b[8:entryHeaderSize+n], castagnoli) != binary.BigEndian.Uint32(b[4:]) {
		return entry{}, nil, errors.New("an entry in the journal (this node's copy of the cluster's data on disk) fails its checksum")
	}
	return entry{index: binary.BigEndian.Uint64(b[8:]), data: b[entryHeaderSize : entryHeaderSize+n]}, b[entryHeaderSize+n:], nil
}

// highestIntactIndex returns the highest index of any intact entry in b. It skips over damaged bytes.
func highestIntactIndex(b []byte) (index uint64) {
	for len(b) > 0 {
		e, rest, err := parseEntry(b)
		if err != nil {
			b = b[1:]
			continue
		}
		index, b = max(index, e.index), rest
	}
	return index
}
