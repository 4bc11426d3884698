package raftstore

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"
)

// snapshotFiles is Raft's file snapshot store, with protection for the metadata. The library checksums a snapshot's
// state, but not its meta.json, which has the log index and the voters. snapshotFiles keeps a checksummed copy of that,
// and restores it if the two differ. Snapshots from earlier versions have no copy.
type snapshotFiles struct {
	*raft.FileSnapshotStore
	dir string
	log *raftLogger
}

// keepSnapshots is how many raft snapshots are retained, in case one is damaged.
const keepSnapshots = 3

func openSnapshots(dir string, log *raftLogger) (snapshotFiles, error) {
	files, err := raft.NewFileSnapshotStoreWithLogger(dir, keepSnapshots, log)
	return snapshotFiles{files, filepath.Join(dir, "snapshots"), log}, err
}

// metaPath returns the path of a raft snapshot's metadata.
func (f snapshotFiles) metaPath(id string) string { return filepath.Join(f.dir, id, "meta.json") }

// copyPath returns the path of the backup copy of a raft snapshot's metadata.
func (f snapshotFiles) copyPath(id string) string { return filepath.Join(f.dir, id, "meta.copy") }

// List repairs any damaged metadata from its copy, and returns the raft snapshots, newest first.
func (f snapshotFiles) List() ([]*raft.SnapshotMeta, error) {
	dirs, err := os.ReadDir(f.dir)
	if err != nil {
		return nil, err
	}

	for _, d := range dirs {
		kept, err := os.ReadFile(f.copyPath(d.Name()))
		if err != nil || len(kept) < 4 || binary.BigEndian.Uint32(kept) != crc32.Checksum(kept[4:], castagnoli) {
			continue
		}
		if meta, err := os.ReadFile(f.metaPath(d.Name())); err == nil && bytes.Equal(meta, kept[4:]) {
			continue
		}

		f.log.Warn("a raft snapshot was damaged; repaired it from its copy", "id", d.Name())
		if err := os.WriteFile(f.metaPath(d.Name()), kept[4:], 0o600); err != nil {
			return nil, err
		}
	}

	return f.FileSnapshotStore.List()
}

// Create starts a raft snapshot whose metadata is copied when it is closed.
func (f snapshotFiles) Create(v raft.SnapshotVersion, index, term uint64, c raft.Configuration, ci uint64, t raft.Transport) (raft.SnapshotSink, error) {
	sink, err := f.FileSnapshotStore.Create(v, index, term, c, ci, t)
	if err != nil {
		return nil, err
	}
	return metaCopyingSink{sink, f}, nil
}

// metaCopyingSink is a raft.SnapshotSink that writes the copy of meta.json on Close.
type metaCopyingSink struct {
	raft.SnapshotSink
	files snapshotFiles
}

// Close makes the raft snapshot durable, and copies its metadata. A failure to copy is only logged, because the
// snapshot is valid without it.
func (s metaCopyingSink) Close() error {
	if err := s.SnapshotSink.Close(); err != nil {
		return err
	}

	meta, err := os.ReadFile(s.files.metaPath(s.ID()))
	if err == nil {
		sum := binary.BigEndian.AppendUint32(nil, crc32.Checksum(meta, castagnoli))
		err = os.WriteFile(s.files.copyPath(s.ID()), append(sum, meta...), 0o600)
	}
	if err != nil {
		s.files.log.Warn("a raft snapshot has no backup copy of its metadata", "id", s.ID(), "error", err)
	}
	return nil
}
