package window

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"strconv"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/host/atomicfile"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// checksumLineLength is the length of the file's first line, which has the checksum of the JSON that follows.
const checksumLineLength = 9

// fileContents is the JSON content of the file, which follows the checksum line.
type fileContents struct {
	Boot      string        `json:"boot,omitempty"`
	Clock     time.Duration `json:"clock"` // time since boot, in nanoseconds
	Wall      time.Time     `json:"wall"`
	Epoch     uint64        `json:"epoch"`
	Index     uint64        `json:"index"` // of the published state
	Departed  []fileEntry   `json:"departed,omitempty"`
	Hosts     []hostEntry   `json:"hosts,omitempty"` // nil in the files of releases up to 0.6.0
	DroppedTo time.Duration `json:"droppedToGo,omitempty"`
	Dropped   uint32        `json:"droppedTTL,omitempty"`
}

// fileEntry is one departure in the file.
type fileEntry struct {
	Service  string        `json:"service"`
	Endpoint string        `json:"endpoint"`
	Cause    string        `json:"cause,omitempty"`
	By       string        `json:"by,omitempty"`
	Hosts    []string      `json:"hosts,omitempty"`
	Index    uint64        `json:"index"`
	Decided  int64         `json:"decided,omitempty"`
	Applied  time.Duration `json:"applied,omitempty"` // like the next three, an age in nanoseconds; 0 if unknown
	Left     time.Duration `json:"left"`
	Last     time.Duration `json:"last,omitempty"`
	Returned time.Duration `json:"returned,omitempty"`
	TTL      uint32        `json:"ttl"`
	ToGo     time.Duration `json:"toGo"` // negative if the window has closed
	Stays    bool          `json:"stays,omitempty"`
	SavedTo  uint64        `json:"savedTo,omitempty"`

	WindowTTL uint32        `json:"windowTTL,omitempty"` // if other answers with its addresses last longer
	Longer    time.Duration `json:"longer,omitempty"`    // by how much
}

// hostEntry is one entry of the hostLog in the file.
type hostEntry struct {
	Host      string        `json:"host,omitempty"`
	Endpoint  string        `json:"endpoint,omitempty"`
	Record    dnszone.Name  `json:"record,omitempty"`
	Zone      dnszone.Name  `json:"zone,omitempty"`
	Secondary bool          `json:"secondary,omitempty"`
	TTL       uint32        `json:"ttl"`
	ToGo      time.Duration `json:"toGo,omitempty"`
	Awaits    dnszone.Name  `json:"awaits,omitempty"` // the zone whose secondaries have yet to reach Serial
	Serial    uint32        `json:"serial,omitempty"`
	Index     uint64        `json:"index,omitempty"` // as in withdrawal
}

// writeFile replaces the file, and returns the number of bytes that it wrote.
func writeFile(path string, opts atomicfile.Options, r fileContents) (size int64, err error) {
	err = atomicfile.Write(path, opts, func(f *os.File) error {
		sum, body := crc32.NewIEEE(), io.NewOffsetWriter(f, checksumLineLength)
		w := bufio.NewWriterSize(io.MultiWriter(body, sum), 64<<10)
		r.encode(w)
		err := w.Flush()
		if err == nil {
			_, err = io.WriteString(body, "\n")
		}

		size, _ = body.Seek(0, io.SeekCurrent) // fails only for a negative position
		if err != nil {
			return err
		}

		_, err = fmt.Fprintf(f, "%08x\n", sum.Sum32())
		return err
	})
	return size, err
}

// encode writes r as JSON, one entry at a time, because a lost region has megabytes of them. w keeps the first error.
func (r fileContents) encode(w *bufio.Writer) {
	departed, hosts := r.Departed, r.Hosts
	r.Departed, r.Hosts = nil, nil // so that head omits them
	head, _ := json.Marshal(r)     // numbers and strings always encode
	w.Write(head[:len(head)-1])

	encodeList(w, "departed", departed)
	if hosts != nil {
		encodeList(w, "hosts", hosts)
	}
	w.WriteByte('}')
}

// encodeList adds a list to the JSON object that is being written to w.
func encodeList[E any](w *bufio.Writer, key string, list []E) {
	fmt.Fprintf(w, ",%q:[", key)
	enc := json.NewEncoder(w)
	for i := range list {
		if i > 0 {
			w.WriteByte(',')
		}
		_ = enc.Encode(&list[i])
	}
	w.WriteByte(']')
}

// decodeFile verifies the file's checksum and decodes it.
func decodeFile(data []byte) (r fileContents, err error) {
	if len(data) < checksumLineLength+1 {
		return r, errors.New("it is truncated")
	}
	sum, err := strconv.ParseUint(string(data[:checksumLineLength-1]), 16, 32)
	body := data[checksumLineLength : len(data)-1]
	if err != nil || crc32.ChecksumIEEE(body) != uint32(sum) {
		return r, errors.New("the file fails its checksum, so it is damaged")
	}
	return r, json.Unmarshal(body, &r)
}
