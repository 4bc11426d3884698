// Package atomicfile replaces files as a whole, by writing a temporary file and renaming it, so that a reader or a
// crash never sees a partial one. It knows nothing of their content. Start with [Write].
package atomicfile

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
)

// Options adjusts how a file is replaced.
type Options struct {
	// Temp is the name of the temporary file, in the destination's directory. The default is the destination's name
	// with the suffix ".new".
	Temp string
	// Unique makes Temp a pattern for [os.CreateTemp], for files that several processes may write at once.
	Unique bool
	// Durable syncs the file and its directory, so that the new content survives a crash of the machine.
	Durable bool
}

// Write replaces the file at path with what fill writes to f, which is also readable with Unique. The mode is 0600. If
// anything fails before the rename, Write removes the temporary file and leaves the old content in place.
func Write(path string, opts Options, fill func(f *os.File) error) error {
	f, err := opts.create(path)
	if err != nil {
		return err
	}
	if err = fill(f); err == nil && opts.Durable {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		_ = os.Remove(f.Name()) // the first error matters more
		return err
	}
	if opts.Durable {
		return SyncDir(filepath.Dir(path))
	}

	return nil
}

// WriteBytes is like [Write], for content that is already in memory.
func WriteBytes(path string, opts Options, data []byte) error {
	return Write(path, opts, func(f *os.File) error {
		_, err := f.Write(data)
		return err
	})
}

// create opens the temporary file for the destination path.
func (o Options) create(path string) (*os.File, error) {
	dir, name := filepath.Dir(path), cmp.Or(o.Temp, filepath.Base(path)+".new")
	if o.Unique {
		return os.CreateTemp(dir, name)
	}
	return os.OpenFile(filepath.Join(dir, name), os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
}

// SyncDir makes the names in a directory survive a crash of the machine.
func SyncDir(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}
