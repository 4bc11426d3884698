package history

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"time"
)

// ring describes one resolution of a page: a circular buffer of cells of equal duration.
type ring struct {
	resolution time.Duration
	slots      int64 // cells per check
	blockSlots int64 // slots written together; within a block, each check's cells are adjacent
	start      int64 // its offset in the file
}

const (
	columns          = 64       // checks per page
	headerSize       = 32 << 10 // there are two copies, written alternately
	magic            = "MERIHST1"
	headerPrefixSize = 24 // magic, sequence, length, checksum
)

// rings lists a page's rings, finest first. A block of each ring spans a whole number of slots of the next.
var rings = func() [3]ring {
	list := [3]ring{{resolution: 10 * time.Second, slots: 720, blockSlots: 12}, {resolution: time.Minute, slots: 2880, blockSlots: 60}, {resolution: time.Hour, slots: 2160, blockSlots: 24}}
	at := int64(2 * headerSize)
	for i := range list {
		list[i].start = at
		at += list[i].slots * columns * cellSize
	}
	return list
}()

// span returns how far back the ring reaches.
func (r *ring) span() time.Duration { return time.Duration(r.slots) * r.resolution }

// slot returns the number of the slot that contains a time, counted from the Unix epoch.
func (r *ring) slot(at time.Time) int64 { return floorDiv(at.UnixNano(), int64(r.resolution)) }

// lap returns how many times the ring has wrapped around before a slot.
func (r *ring) lap(slot int64) int64 { return slot / r.slots }

// offset returns a block's position in the file.
func (r *ring) offset(block int64) int64 {
	return r.start + block%(r.slots/r.blockSlots)*r.blockSlots*columns*cellSize
}

func floorDiv(a, b int64) int64 {
	q := a / b
	if a%b < 0 {
		q--
	}
	return q
}

// page is a file that holds the history of up to 64 checks, one per column.
type page struct {
	file  *os.File
	names [columns]string // check IDs; "" marks a free column
	seq   uint64
	open  [len(rings)]openBlock
}

// openBlock buffers the block of a ring that is being written.
type openBlock struct {
	block int64 // -1: none
	data  []byte
	dirty bool
}

// pageHeader is the JSON header of a page. It holds the check ID of each column.
type pageHeader struct {
	Names []string `json:"names"`
}

var errDamaged = errors.New("this health history file is damaged: its header, which lists the recorded health checks, is unreadable, and so is the spare copy of the header")

// openPage opens or creates a page. It returns errDamaged if the file exists but has no valid header.
func openPage(path string) (*page, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}

	p := &page{file: f}
	for i := range p.open {
		p.open[i] = openBlock{block: -1, data: make([]byte, rings[i].blockSlots*columns*cellSize)}
	}

	info, err := f.Stat()
	if err == nil && info.Size() > 0 {
		err = p.readNames()
	}

	last := &rings[len(rings)-1]
	if size := last.start + last.slots*columns*cellSize; err == nil && info.Size() != size {
		err = f.Truncate(size) // sparse until it is written
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return p, nil
}

// readNames loads the check IDs from the newer valid copy of the header.
func (p *page) readNames() error {
	found := false
	buf := make([]byte, headerSize)
	for copy := range int64(2) {
		if _, err := p.file.ReadAt(buf, copy*headerSize); err != nil && !errors.Is(err, io.EOF) {
			return err
		}

		size := binary.LittleEndian.Uint32(buf[16:])
		seq := binary.LittleEndian.Uint64(buf[8:])
		if string(buf[:8]) != magic || size > headerSize-headerPrefixSize || (found && seq < p.seq) {
			continue
		}

		body := buf[headerPrefixSize : headerPrefixSize+size]
		var h pageHeader
		if crc32.ChecksumIEEE(body) != binary.LittleEndian.Uint32(buf[20:]) || json.Unmarshal(body, &h) != nil || len(h.Names) != columns {
			continue
		}

		p.names = [columns]string(h.Names)
		p.seq = seq
		found = true
	}

	if !found {
		return errDamaged
	}
	return nil
}

// assignColumns gives columns to checks and writes the header. It wipes the columns first, so that no check inherits
// another's history.
func (p *page) assignColumns(checks map[int]string) error {
	names := p.names
	for col, check := range checks {
		names[col] = check
	}

	body, err := json.Marshal(pageHeader{names[:]})
	if err == nil && len(body) > headerSize-headerPrefixSize {
		err = fmt.Errorf("cannot add more health checks to this history file: the list of their names would take %d bytes, which does not fit in the file's header", len(body))
	}

	for col := range checks {
		if err == nil {
			err = p.wipe(col)
		}
	}

	if err != nil {
		return err
	}

	buf := make([]byte, headerPrefixSize, headerPrefixSize+len(body))
	copy(buf, magic)
	binary.LittleEndian.PutUint64(buf[8:], p.seq+1)
	binary.LittleEndian.PutUint32(buf[16:], uint32(len(body)))
	binary.LittleEndian.PutUint32(buf[20:], crc32.ChecksumIEEE(body))

	if _, err := p.file.WriteAt(append(buf, body...), int64((p.seq+1)%2)*headerSize); err != nil {
		return err
	}

	p.names, p.seq = names, p.seq+1
	return nil
}

// wipe erases all cells of a column.
func (p *page) wipe(col int) error {
	if p.names[col] == "" {
		return nil // an unused column is already empty
	}

	for i := range rings {
		r := &rings[i]
		empty := make([]byte, r.blockSlots*cellSize)
		for b := range r.slots / r.blockSlots {
			if _, err := p.file.WriteAt(empty, r.offset(b)+int64(col)*r.blockSlots*cellSize); err != nil {
				return err
			}
		}

		if o := &p.open[i]; o.block >= 0 {
			clear(o.data[int64(col)*r.blockSlots*cellSize:][:r.blockSlots*cellSize])
		}
	}

	return nil
}

// cellBytes returns the buffered bytes of a cell. If the cell is in another block, it flushes the open block and loads
// that one.
func (p *page) cellBytes(level, col int, slot int64) ([]byte, error) {
	r, o := &rings[level], &p.open[level]
	if b := floorDiv(slot, r.blockSlots); o.block != b {
		if err := p.flush(level); err != nil {
			return nil, err
		}
		o.block = -1
		if _, err := p.file.ReadAt(o.data, r.offset(b)); err != nil {
			return nil, err
		}
		o.block = b
	}

	return o.data[(int64(col)*r.blockSlots+slot%r.blockSlots)*cellSize:][:cellSize], nil
}

// put stores a cell in the open block of the ring at level.
func (p *page) put(level, col int, slot int64, c Cell) error {
	to, err := p.cellBytes(level, col, slot)
	if err == nil {
		c.encode(to, rings[level].lap(slot))
		p.open[level].dirty = true
	}
	return err
}

// flush writes a ring's open block if it has changed.
func (p *page) flush(level int) error {
	o := &p.open[level]
	if !o.dirty {
		return nil
	}
	o.dirty = false // no retry on failure; the next block may succeed
	_, err := p.file.WriteAt(o.data, rings[level].offset(o.block))
	return err
}

// rollUp recomputes the cell of the next coarser ring that contains a slot, by merging the cells of the ring at level.
func (p *page) rollUp(level, col int, slot int64) error {
	fine, coarse := &rings[level], &rings[level+1]
	n := int64(coarse.resolution / fine.resolution)
	into := floorDiv(slot, n)
	var m cellMerger
	for s := into * n; s < (into+1)*n; s++ {
		from, err := p.cellBytes(level, col, s)
		if err != nil {
			return err
		}
		m.add(decodeCell(from, fine.lap(s)))
	}

	return p.put(level+1, col, into, m.result())
}

// read returns a column's cells for the slots from through to, inclusive.
func (p *page) read(level, col int, from, to int64) ([]Cell, error) {
	r, o := &rings[level], &p.open[level]
	cells := make([]Cell, 0, to-from+1)
	buf := make([]byte, r.blockSlots*cellSize)
	for s := from; s <= to; {
		b := floorDiv(s, r.blockSlots)
		part := buf
		if o.block == b {
			part = o.data[int64(col)*r.blockSlots*cellSize:][:len(buf)]
		} else if _, err := p.file.ReadAt(buf, r.offset(b)+int64(col)*r.blockSlots*cellSize); err != nil {
			return nil, err
		}

		for ; s <= to && floorDiv(s, r.blockSlots) == b; s++ {
			cells = append(cells, decodeCell(part[s%r.blockSlots*cellSize:], r.lap(s)))
		}
	}

	return cells, nil
}
