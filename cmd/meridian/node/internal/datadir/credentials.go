package datadir

import (
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"regexp"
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

// WritePassphrase generates PassphraseFile. It is derived from the cluster key, so one copy of it opens the backups of
// every node, including later ones, and it never travels in a join token. It does not reveal that key.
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
	return d.Write(PassphraseFile, []byte(hex.EncodeToString(passphrase)+"\n"))
}
