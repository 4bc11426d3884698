package raftstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"io/fs"
	"os"
	"syscall"
)

// bbolt memory-maps its file and trusts it. Opening a truncated or damaged file faults or panics in one of bbolt's own
// goroutines, where nothing can recover. The process, and DNS with it, would then crash at every start. This file
// therefore validates the structure beforehand, with plain reads: the meta pages, the length, and every page that the
// buckets reach. Opening reads the same pages again to find the free ones, so the check costs no extra disk time.

const (
	boltMagic      = 0xED0CDAED
	boltVersion    = 2
	boltPageHeader = 16
	boltBranch     = 0x01
	boltLeaf       = 0x02
	boltBucket     = 0x01 // flag of a leaf element
	boltMaxDepth   = 64
)

// validateBoltFile returns an error if a bbolt file is structurally damaged. It skips a file that is missing, or locked
// by another process.
func validateBoltFile(path string) error {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()

	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_SH|syscall.LOCK_NB); err != nil {
		return nil // bbolt will report it
	}

	info, err := f.Stat()
	if err != nil || info.Size() == 0 {
		return err
	}

	w := boltWalker{f: f, size: uint64(info.Size())}
	err = w.readMeta()
	if err == nil {
		err = w.validatePage(w.root, 0, keyRange{})
	}
	if err != nil {
		return fmt.Errorf("%w: %s is damaged: %w", errLogLost, path, err)
	}
	return nil
}

// boltWalker traverses the pages of a bbolt file to validate them.
type boltWalker struct {
	f        io.ReaderAt
	size     uint64 // of the file
	pageSize uint64
	root     uint64 // page of the root bucket
	limit    uint64 // page IDs in use are below this
	seen     map[uint64]bool
}

// readMeta reads the newer of the two valid meta pages, as bbolt does, and checks the file's length.
func (w *boltWalker) readMeta() error {
	found, newest := false, uint64(0)
	try := func(at uint64) {
		b := make([]byte, boltPageHeader+64)
		if _, err := w.f.ReadAt(b, int64(at)); err != nil {
			return
		}

		b = b[boltPageHeader:]
		le := binary.LittleEndian
		sum := fnv.New64a()
		_, _ = sum.Write(b[:56])

		size := uint64(le.Uint32(b[8:]))
		if le.Uint32(b) != boltMagic || le.Uint32(b[4:]) != boltVersion || le.Uint64(b[56:]) != sum.Sum64() || size < 512 || size > 1<<20 {
			return
		}
		if txid := le.Uint64(b[48:]); !found || txid > newest {
			found, newest = true, txid
			w.pageSize = size
			w.root = le.Uint64(b[16:])
			w.limit = le.Uint64(b[40:])
		}
	}

	try(0)
	if found {
		try(w.pageSize)
	} else {
		for at := uint64(1024); at <= 1024<<14 && !found; at <<= 1 {
			try(at)
		}
	}

	switch {
	case !found:
		return errors.New("neither of the database file's two meta pages (headers) is valid")
	case w.limit > w.size/w.pageSize:
		return fmt.Errorf("the database file is cut short at %d bytes; it should hold %d pages of %d bytes", w.size, w.limit, w.pageSize)
	}

	w.seen = map[uint64]bool{}
	return nil
}

// keyRange is the range that the keys of a page must lie in. A nil bound is open.
type keyRange struct{ from, below []byte }

// validatePage validates a page of a bucket's tree, and all pages below it.
func (w *boltWalker) validatePage(id uint64, depth int, in keyRange) error {
	if id < 2 || id >= w.limit || w.seen[id] || depth > boltMaxDepth {
		return fmt.Errorf("it has an invalid reference to page %d (the file has %d pages; the reference is at B-tree depth %d)", id, w.limit, depth)
	}

	w.seen[id] = true
	head := make([]byte, boltPageHeader)
	if _, err := w.f.ReadAt(head, int64(id*w.pageSize)); err != nil {
		return err
	}

	overflow := uint64(binary.LittleEndian.Uint32(head[12:]))
	if binary.LittleEndian.Uint64(head) != id || id+overflow >= w.limit {
		return fmt.Errorf("page %d of the database file has a broken header", id)
	}

	for i := id + 1; i <= id+overflow; i++ {
		if w.seen[i] {
			return fmt.Errorf("page %d is used twice in the database file", i)
		}
		w.seen[i] = true
	}

	b := make([]byte, (1+overflow)*w.pageSize)
	if _, err := w.f.ReadAt(b, int64(id*w.pageSize)); err != nil {
		return err
	}
	return w.validateElements(b, depth, id, in)
}

// validateElements validates the elements of a branch or leaf page, which may be an inline bucket.
func (w *boltWalker) validateElements(b []byte, depth int, id uint64, in keyRange) error {
	le := binary.LittleEndian
	flags, count := le.Uint16(b[8:]), uint64(le.Uint16(b[10:]))
	if (flags != boltBranch && flags != boltLeaf) || boltPageHeader+16*count > uint64(len(b)) || (flags == boltBranch && count == 0) {
		return fmt.Errorf("page %d of the database file is not a valid B-tree branch or leaf page (flags %#x, %d entries)", id, flags, count)
	}

	key := func(i uint64) []byte { // nil if the element is out of bounds
		at := boltPageHeader + 16*i
		pos, size := uint64(le.Uint32(b[at:])), uint64(le.Uint32(b[at+4:]))
		if flags == boltLeaf {
			pos, size = uint64(le.Uint32(b[at+4:])), uint64(le.Uint32(b[at+8:]))
		}
		if at+pos+size > uint64(len(b)) {
			return nil
		}
		return b[at+pos : at+pos+size]
	}

	for i := range count {
		at := boltPageHeader + 16*i
		e := b[at:]
		pos := uint64(le.Uint32(e))
		keySize := uint64(le.Uint32(e[4:]))
		valueSize := uint64(0)

		if flags == boltLeaf {
			pos = uint64(le.Uint32(e[4:]))
			keySize = uint64(le.Uint32(e[8:]))
			valueSize = uint64(le.Uint32(e[12:]))
		}
		if at+pos+keySize+valueSize > uint64(len(b)) || pos < 16 {
			return fmt.Errorf("entry %d of page %d in the database file points outside that page's data", i, id)
		}

		k := key(i)
		if (i > 0 && bytes.Compare(k, key(i-1)) <= 0) || bytes.Compare(k, in.from) < 0 || (in.below != nil && bytes.Compare(k, in.below) >= 0) {
			return fmt.Errorf("the keys of page %d are out of order in the database file", id)
		}

		var err error
		if flags == boltBranch {
			below := in.below
			if i+1 < count {
				below = key(i + 1)
			}
			err = w.validatePage(le.Uint64(e[8:]), depth+1, keyRange{k, below})
		} else if le.Uint32(e)&boltBucket != 0 {
			err = w.validateBucket(b[at+pos+keySize:at+pos+keySize+valueSize], depth, id)
		}

		if err != nil {
			return err
		}
	}

	return nil
}

// validateBucket validates the nested bucket in a leaf element's value.
func (w *boltWalker) validateBucket(value []byte, depth int, id uint64) error {
	if len(value) < 16 {
		return fmt.Errorf("page %d of the database file holds a truncated bucket (BoltDB table) header", id)
	}
	if root := binary.LittleEndian.Uint64(value); root != 0 {
		return w.validatePage(root, depth+1, keyRange{})
	}
	if len(value) < 16+boltPageHeader || depth > boltMaxDepth {
		return fmt.Errorf("page %d of the database file holds an inline bucket (BoltDB table) that is truncated or nested too deeply", id)
	}
	return w.validateElements(value[16:], depth+1, id, keyRange{})
}
