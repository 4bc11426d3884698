package change

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

// stateMagic starts an encoded state. Frames follow, each with a tag byte, a key and a value, the latter two prefixed
// with varint lengths. A zone has one frame for itself and one per RRset, so that a large zone is never in memory
// twice. The last frame holds the state hash, which ReadState checks.
const stateMagic = "MERIDIAN STATE 1\n"

// checksumTag is the tag of the frame before the last, from feature.Codes. It holds a CRC-32 of the earlier
// frames, because the state's hash leaves out explanations.
const checksumTag = '#'

// checksum adds a frame to a running CRC-32.
func checksum(crc uint32, tag byte, key string, value []byte) uint32 {
	return crc32.Update(crc32.Update(crc, crc32.IEEETable, append([]byte{tag}, key...)), crc32.IEEETable, value)
}

// Tags of the tables whose rows need more checks than the hash gives them.
const (
	stagedTag  = 'g'
	auditTag   = 'A'
	arrivalTag = '2'
)

// maxFrame is the largest length that a frame's key or value may claim.
const maxFrame = MaxStaged * 2

// tables lists the state's tables in encoding order: those of format 1 first, then the later ones.
var tables = func() []policy.Table {
	const first = "irmpTsfPVcvnxtkgqlyoSueAwNadhbDGLO"
	place := func(t policy.Table) int {
		if i := strings.IndexByte(first, t.Tag()); i >= 0 {
			return i
		}
		return len(first)
	}

	list := slices.Clone(policy.Tables)
	slices.SortStableFunc(list, func(a, b policy.Table) int { return cmp.Compare(place(a), place(b)) })
	return list
}()

// readRow decodes one row of a table into s.
func readRow(s *policy.State, t policy.Table, key string, value []byte, verify checks) error {
	if t.Tag() == arrivalTag && string(bytes.TrimSpace(value)) == "null" {
		return errors.New("the saved cluster state is damaged: its record of an incoming zone transfer has no zone")
	}
	if t.Tag() == auditTag {
		if r, ok := parsePlainRecord(value); ok && (!verify.audit || isCanonical(r.Entry)) {
			s.Audit.Set(key, r)
			return nil
		}
	}
	if err := t.Read(s, key, value); err != nil {
		return err
	}

	switch t.Tag() {
	case stagedTag:
		return checkStaged(s, key)
	case auditTag:
		if r, _ := s.Audit.Get(key); !isCanonical(r.Entry) {
			return errors.New("the saved cluster state is damaged: an audit entry is missing or reformatted (its JSON is not in the exact form that Meridian writes)")
		}
	}
	return nil
}

// checkStaged verifies the chunks of a staged write against their running hash, which is the only part of them that the
// state hash covers.
func checkStaged(s *policy.State, key string) error {
	got, _ := s.Staged.Get(key)
	want := policy.StagedWrite{ID: key}
	for _, c := range got.Chunks {
		want = want.Append(c, got.Clock)
	}
	if got.ID != key || got.Size != want.Size || got.Sum != want.Sum {
		return fmt.Errorf("the staged write %q does not have its own checksum", key)
	}
	return nil
}

// zoneHeader is the value of the frame that precedes a zone's RRsets.
type zoneHeader struct {
	Name dnszone.Name `json:"name"`
	ID   uint32       `json:"id"`
	Rev  uint64       `json:"rev"`
}

// WriteState writes the binary encoding of a whole state, as used in Raft snapshots, the journal and backups.
func WriteState(out io.Writer, s *policy.State) error {
	w := &frameWriter{w: bufio.NewWriterSize(out, 1<<16)}
	w.bytes([]byte(stateMagic))
	w.json('H', "header", s.Header)
	w.json('C', "cluster", s.Cluster)
	for _, t := range tables {
		t.Each(s, func(key string, v any) { w.json(t.Tag(), key, v) })
	}

	for _, z := range s.Zones.All {
		w.json('Z', z.Name.Key(), zoneHeader{z.Name, z.ID, z.Rev})
		for name, set := range z.Sets {
			w.frame('R', string(name), dnszone.AppendRRset(nil, set))
		}
	}

	if s.Feature >= feature.Codes {
		w.json(checksumTag, "checksum", w.crc)
	}

	w.json('E', "end", s.Hash())
	if w.err != nil {
		return w.err
	}
	return w.w.Flush()
}

// frameWriter writes the frames of an encoded state. It keeps a running checksum and the first error.
type frameWriter struct {
	w   *bufio.Writer
	err error
	crc uint32

	// Reused for each frame, because a large state has hundreds of thousands.
	header, record []byte
	value          bytes.Buffer
}

// bytes writes b unchanged, unless an earlier write has failed.
func (w *frameWriter) bytes(b []byte) {
	if w.err == nil {
		_, w.err = w.w.Write(b)
	}
}

// frame writes a tag and a length-prefixed key and value, and adds them to the checksum.
func (w *frameWriter) frame(tag byte, key string, value []byte) {
	w.crc = checksum(w.crc, tag, key, value)
	h := append(w.header[:0], tag)
	h = binary.AppendUvarint(h, uint64(len(key)))
	h = append(h, key...)
	w.header = binary.AppendUvarint(h, uint64(len(value)))
	w.bytes(w.header)
	w.bytes(value)
}

// json writes a frame whose value is v encoded as JSON.
func (w *frameWriter) json(tag byte, key string, v any) {
	if r, ok := v.(auditlog.Record); ok && isPlainRecord(r) {
		w.record = append(appendRecordStart(w.record[:0], r), r.Entry...)
		w.frame(tag, key, append(w.record, '}'))
		return
	}

	w.value.Reset()
	if err := json.NewEncoder(&w.value).Encode(v); err != nil && w.err == nil {
		w.err = err
	}
	w.frame(tag, key, bytes.TrimSuffix(w.value.Bytes(), []byte("\n")))
}

// ReadState decodes the output of WriteState, up to its last frame, and verifies the state hash.
func ReadState(in io.Reader) (*policy.State, error) {
	return readState(in, checks{sums: true, audit: true})
}

// ReadOwnState is like ReadState, for data that this node wrote itself. It detects damage just as well, but does not look
// for forged audit entries, which takes most of the time if there are many.
func ReadOwnState(in io.Reader) (*policy.State, error) { return readState(in, checks{sums: true}) }

// checks selects what readState verifies.
type checks struct {
	sums  bool // the hash and the checksum; only a fuzzer, which cannot forge them, should go without
	audit bool // the JSON of audit entries
}

// readState implements ReadState.
func readState(in io.Reader, verify checks) (*policy.State, error) {
	r := bufio.NewReaderSize(in, 1<<16)
	magic := make([]byte, len(stateMagic))
	if _, err := io.ReadFull(r, magic); err != nil || string(magic) != stateMagic {
		return nil, apierr.Errorf(apierr.Unsupported, "this data is not a saved Meridian cluster state, or a later version of Meridian wrote it in a format that this version cannot read")
	}

	s := policy.NewState()
	var zone *dnszone.Zone
	var fill *dnszone.Filler
	closeZone := func() {
		if zone != nil {
			fill.Finish()
			s.Zones.Set(zone.Name.Key(), zone)
			zone = nil
		}
	}

	var crc uint32
	summed := false
	for {
		tag, key, value, err := readFrame(r)
		if err != nil {
			return nil, fmt.Errorf("the state is cut off or damaged: %w", err)
		}

		before := crc
		crc = checksum(crc, tag, key, value)
		switch tag {
		case checksumTag:
			summed = string(value) == fmt.Sprint(before)
		case 'H':
			err = json.Unmarshal(value, &s.Header)
		case 'C':
			err = json.Unmarshal(value, &s.Cluster)
		case 'Z':
			closeZone()
			var h zoneHeader
			if err = json.Unmarshal(value, &h); err == nil {
				zone = dnszone.New(h.Name)
				zone.ID, zone.Rev = h.ID, h.Rev
				fill = zone.Fill()
			}
		case 'R':
			var set dnszone.RRset
			if set, err = dnszone.ParseRRset(value); err == nil && zone == nil {
				err = fmt.Errorf("records before their zone")
			}
			if err == nil && !dnszone.Name(key).Valid() {
				err = fmt.Errorf("a malformed name")
			}
			if err == nil {
				err = fill.Set(dnszone.Name(key), set)
			}
		case 'E':
			closeZone()
			var hash uint64
			if err := json.Unmarshal(value, &hash); err != nil || (verify.sums && hash != s.Hash()) {
				return nil, fmt.Errorf("the state is damaged: its hash is %x, not %x", s.Hash(), hash)
			}
			if verify.sums && !summed && s.Feature >= feature.Codes {
				return nil, errors.New("the saved cluster state is damaged: its checksum does not match its content")
			}
			return s, nil
		default:
			i := slices.IndexFunc(tables, func(t policy.Table) bool { return t.Tag() == tag })
			if i < 0 {
				return nil, apierr.Errorf(apierr.Unsupported, "the saved cluster state has a table %q that this version does not know; upgrade this node", tag)
			}
			err = readRow(s, tables[i], key, value, verify)
		}

		if err != nil {
			return nil, fmt.Errorf("the state is damaged at %q: %w", key, err)
		}
	}
}

// readFrame reads one frame of an encoded state.
func readFrame(r *bufio.Reader) (tag byte, key string, value []byte, err error) {
	if tag, err = r.ReadByte(); err != nil {
		return
	}

	var parts [2][]byte
	for i := range parts {
		n, err := binary.ReadUvarint(r)
		if err != nil {
			return tag, "", nil, err
		}
		if n > maxFrame {
			return tag, "", nil, fmt.Errorf("a frame of %d octets", n)
		}

		if n <= 1<<20 {
			parts[i] = make([]byte, n)
			_, err = io.ReadFull(r, parts[i])
		} else { // allocate only for the data that really arrives
			parts[i], err = io.ReadAll(io.LimitReader(r, int64(n)))
			if err == nil && uint64(len(parts[i])) < n {
				err = io.ErrUnexpectedEOF
			}
		}

		if err != nil {
			return tag, "", nil, err
		}
	}

	return tag, string(parts[0]), parts[1], nil
}
