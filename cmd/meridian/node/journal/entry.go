package journal

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// entry is a committed change with its Raft index.
type entry struct {
	index uint64
	data  []byte
}

// entryHeaderSize covers an entry's length, CRC-32C and index, all big-endian. The encoded change follows.
const entryHead = 4 + 4 + 8

// appendEntry appends the encoding of e to b.
func frame(b []byte, e entry) []byte {
	b = binary.BigEndian.AppendUint32(b, uint32(len(e.data)))
	body := binary.BigEndian.AppendUint64(make([]byte, 0, 8), e.index)
	sum := crc32.Update(crc32.Checksum(body, castagnoli), castagnoli, e.data)
	b = binary.BigEndian.AppendUint32(b, sum)
	b = append(b, body...)
	return append(b, e.data...)
}

// parseEntry decodes and verifies the first entry in b, and returns the remaining bytes.
func parse(b []byte) (entry, []byte, error) {
	if len(b) < entryHead {
		return entry{}, nil, io.ErrUnexpectedEOF
	}
	n := int(binary.BigEndian.Uint32(b))
	if n > len(b)-entryHead {
		return entry{}, nil, io.ErrUnexpectedEOF
	}
	if crc32.Checksum(b[8:entryHead+n], castagnoli) != binary.BigEndian.Uint32(b[4:]) {
		return entry{}, nil, errors.New("an entry fails its checksum")
	}
	return entry{binary.BigEndian.Uint64(b[8:]), b[entryHead : entryHead+n]}, b[entryHead+n:], nil
}

// highestIntactIndex returns the highest index of any intact entry in b. It skips over damaged bytes.
func furthest(b []byte) (index uint64) {
	for len(b) > 0 {
		e, rest, err := parse(b)
		if err != nil {
			b = b[1:]
			continue
		}
		index, b = max(index, e.index), rest
	}
	return index
}
