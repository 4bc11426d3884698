package setup

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/meridian-gtm/meridian/cmd/internal/host/atomicfile"
	"github.com/meridian-gtm/meridian/cmd/internal/host/localadmin"
)

const defaultConfigFile = localadmin.DefaultConfig

// packagedSums are the checksums of the node.yaml that the packages install: up to 0.6.0, and since.
var packagedSums = []string{"fd4c51fd00e2deba", "cb5bb6fc13189636"}

// origin says who last wrote a configuration file.
type origin int

const (
	missing origin = iota
	packaged
	generated
	edited
)

// originOf returns the origin of a file with the given text.
func originOf(text string) origin {
	_, body, _ := strings.Cut(text, "\n")
	switch {
	case text == "":
		return missing
	case slices.Contains(packagedSums, checksum(text)):
		return packaged
	case text == withHeader(body):
		return generated
	}
	return edited
}

func checksum(text string) string { return fmt.Sprintf("%.8x", sha256.Sum256([]byte(text))) }

const headerPrefix = "# Written by meridian init or join"

// withHeader prepends the line by which a later run knows that nobody has edited the file.
func withHeader(body string) string {
	return headerPrefix + ", which leave it alone once you edit it. Checksum: " + checksum(body) + "\n" + body
}

// checkWritable returns an error unless this user may create the file at path, and any missing directories.
func checkWritable(path string) error {
	dir := filepath.Dir(path)
	err := unix.Access(dir, unix.W_OK)
	if errors.Is(err, fs.ErrNotExist) && dir != path {
		return checkWritable(dir)
	}
	if err != nil {
		return fmt.Errorf("cannot write to %s: %w", dir, err)
	}
	return nil
}

// writeConfig replaces a configuration file, keeping its mode, and its owner as far as this user may. A new one is
// readable by everybody, because it holds no secret and the node may run as another user.
func writeConfig(path, text string) error {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}

	return atomicfile.Write(path, atomicfile.Options{Temp: ".node-*", Unique: true, Durable: true}, func(f *os.File) error {
		if _, err := f.WriteString(text); err != nil {
			return err
		}

		old, err := os.Stat(path)
		if err != nil {
			return f.Chmod(0o644)
		}

		if owner, ok := old.Sys().(*syscall.Stat_t); ok && os.Geteuid() == 0 {
			err = f.Chown(int(owner.Uid), int(owner.Gid))
		} else if ok {
			_ = f.Chown(-1, int(owner.Gid)) // allowed only to the group's members
		}
		return errors.Join(err, f.Chmod(old.Mode()))
	})
}
