package datadir

import (
	"errors"
	"os"

	"github.com/meridian-gtm/meridian/cmd/internal/host/atomicfile"
)

// A new node's first data is written to EnrollingDir, which is renamed to EnrolledDir when it is complete.
const (
	EnrolledDir  = "enrolled"
	EnrollingDir = "enrolled.new"
)

// ApplyEnrollment moves a new node's first data into place, if there is any. If it is interrupted, the next call
// continues.
func (d *Dir) ApplyEnrollment() error {
	enrolled := New(d.Path(EnrolledDir))
	if !d.Has(EnrolledDir) {
		return nil
	}

	for _, part := range []string{RaftDir, JournalDir, ClusterKeyFile, TokenFile, PassphraseFile, RosterFile, identityFile, TLSDir} {
		if !enrolled.Has(part) {
			continue
		}
		if err := d.Remove(part); err != nil { // a failed start leaves an empty journal
			return err
		}
		if err := os.Rename(enrolled.Path(part), d.Path(part)); err != nil {
			return err
		}
	}

	if err := atomicfile.SyncDir(d.rootPath); err != nil {
		return err
	}
	return os.RemoveAll(enrolled.rootPath)
}

// Has reports whether a file exists. If in doubt it reports true, so that using the file gives the error.
func (d *Dir) Has(name string) bool {
	_, err := os.Lstat(d.Path(name))
	return !errors.Is(err, os.ErrNotExist)
}
