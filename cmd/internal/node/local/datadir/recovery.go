package datadir

import (
	"errors"
	"os"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/host/atomicfile"
)

// A recovery writes to RecoveringDir, and renames it to RecoveredDir when it is complete. Once applied, that holds the
// old data, and its name is KeptPrefix and the time.
const (
	RecoveredDir  = "recovered"
	RecoveringDir = "recovered.new"
	KeptPrefix    = "before-recovery-"
)

// ApplyRecovery swaps in the data that a recovery has written, if any, and keeps the old data aside. If it is
// interrupted, the next call continues.
func (d *Dir) ApplyRecovery() error {
	recovered := New(d.Path(RecoveredDir))
	if _, err := os.Stat(recovered.rootPath); errors.Is(err, os.ErrNotExist) {
		return nil
	}

	for _, part := range []string{RaftDir, identityFile, TLSDir, JournalDir} {
		if _, err := os.Stat(recovered.Path(part)); errors.Is(err, os.ErrNotExist) {
			continue // already moved
		}
		if err := os.Rename(d.Path(part), recovered.Path(part+".before")); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
		if err := os.Rename(recovered.Path(part), d.Path(part)); err != nil {
			return err
		}
	}

	if err := errors.Join(atomicfile.SyncDir(recovered.rootPath), atomicfile.SyncDir(d.rootPath)); err != nil {
		return err
	}
	return os.Rename(recovered.rootPath, d.Path(KeptPrefix+time.Now().UTC().Format("20060102T150405.000")))
}
