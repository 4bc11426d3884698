package datadir

import (
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"os"
	"regexp"
	"strings"
	"syscall"

	"github.com/meridian-gtm/meridian/cmd/meridian/internal/atomicfile"
)

var localTokenPattern = regexp.MustCompile(`^(merlocal_[0-9a-f]{64})\n$`)

// LocalToken returns the token that proves access to the directory, replacing it if it is missing or damaged. It lasts
// across restarts, so that a waiting command survives one.
func (d *Dir) LocalToken() (string, error) {
	text, _ := d.Read(LocalTokenFile) // an unreadable one is replaced too
	if match := localTokenPattern.FindSubmatch(text); match != nil {
		return string(match[1]), nil
	}

	token := "merlocal_" + hex.EncodeToString(RandomBytes(32))
	if err := d.Write(LocalTokenFile, []byte(token+"\n")); err != nil {
		return "", err
	}
	return token, nil
}

// AdminToken returns the cluster's first token, or "" if the directory does not have it. It follows no link
// out of the directory, because the caller may be root.
func (d *Dir) AdminToken() (string, error) {
	root, err := os.OpenRoot(d.Root())
	if err != nil {
		return "", err
	}
	defer root.Close()

	token, err := root.ReadFile(TokenFile)
	if errors.Is(err, os.ErrNotExist) {
		return "", nil
	}
	return strings.TrimSpace(string(token)), err
}

// WritePassphrase generates PassphraseFile. It is derived from the cluster key, so one copy of it opens the backups of
// every node, including later ones, and it never travels in a join token. It does not reveal that key.
//
// The caller may be root, so the file gets the directory's owner, and no link is followed to write it.
func (d *Dir) WritePassphrase() error {
	if err := d.LoadKey(); err != nil {
		return err
	}
	if len(d.Key()) == 0 {
		return errors.New("there is no cluster key from which to derive the backups' passphrase")
	}

	passphrase, err := hkdf.Key(sha256.New, d.Key(), nil, "meridian backup passphrase", 20)
	if err != nil {
		return err
	}

	dir, err := os.Stat(d.Root())
	if err != nil {
		return err
	}

	return atomicfile.Write(d.Path(PassphraseFile), atomicfile.Options{Unique: true, Durable: true}, func(f *os.File) error {
		_, err := f.WriteString(hex.EncodeToString(passphrase) + "\n")
		if owner, ok := dir.Sys().(*syscall.Stat_t); ok && err == nil && os.Geteuid() == 0 {
			err = f.Chown(int(owner.Uid), int(owner.Gid))
		}
		return err
	})
}
