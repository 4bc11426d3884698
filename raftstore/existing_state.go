package raftstore

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"
)

// errLogLost means that Raft's log or votes are lost, so the node must not vote under its ID again.
var errLogLost = errors.New("this node could vote twice in one election, so it may not vote in leader elections under its old id: its Raft log is lost or damaged")

// HasRaftState reports whether dir holds the node's Raft log and votes, damaged or not. If it does not, the node may have
// voted and forgotten for whom, and must not vote under its ID again. For a single-node cluster, which has made
// no promises to others, a raft snapshot is enough.
func HasRaftState(dir string) bool {
	info, err := os.Stat(filepath.Join(dir, logFileName))
	if (err == nil && info.Size() > 0) || (err != nil && !errors.Is(err, fs.ErrNotExist)) {
		return true
	}
	if _, err := os.Stat(filepath.Join(dir, "snapshots")); err != nil { // opening the store would create it
		return false
	}

	snaps, err := raft.NewFileSnapshotStore(dir, keepSnapshots, io.Discard)
	if err != nil {
		return false
	}

	list, err := snaps.List()
	return err == nil && len(list) > 0 && len(list[0].Configuration.Servers) == 1
}
