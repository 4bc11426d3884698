package datadir

import (
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/meridian-gtm/meridian/cmd/internal/host/atomicfile"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/backup"
)

// derive returns a text that depends on a cluster key and a purpose, and reveals neither.
func derive(key []byte, purpose string) string {
	derived, _ := hkdf.Key(sha256.New, key, nil, purpose, 20) // fails only for other lengths
	return hex.EncodeToString(derived)
}

// derivedPassphrase returns the passphrase of a cluster in which none has been set. Every node can compute it, so it
// never travels in a join token.
func derivedPassphrase(key []byte) string { return derive(key, "meridian backup passphrase") }

// Passphrases returns the backups' passphrase in a state, and those that it has replaced, roughly the newest first.
func (d *Dir) Passphrases(s *policy.State) (current string, retired []string, err error) {
	key := d.KeyFor(s.Cluster.CAKey)
	if key == nil {
		return "", nil, apierr.Errorf(apierr.Unavailable, "this node has not fetched the cluster key yet, so it does not know the backup passphrase; try again, or use another node")
	}

	current = derivedPassphrase(key)
	for _, k := range append(d.OldKeys(s), key) {
		retired = append(retired, derivedPassphrase(k))
	}

	keys := WithKey(key, d.OldKeys(s)...) // a node that joins during a rekey has no spare key
	for _, sealed := range s.Cluster.OldPassphrases {
		if text, err := keys.Unseal(policy.PassphraseSealName, sealed); err == nil {
			retired = append(retired, strings.TrimPrefix(string(text), backup.ByteOrderMark))
		}
	}

	if s.Cluster.Passphrase != nil {
		text, err := keys.Unseal(policy.PassphraseSealName, s.Cluster.Passphrase)
		if err != nil {
			return "", nil, err
		}
		current = strings.TrimPrefix(string(text), backup.ByteOrderMark)
	}

	slices.Reverse(retired)
	return current, slices.DeleteFunc(retired, func(text string) bool { return text == current }), nil
}

// UnsealRetired decrypts a value with the cluster keys that rekeys have replaced.
func (d *Dir) UnsealRetired(s *policy.State, name string, sealed []byte) ([]byte, error) {
	return WithKey(nil, d.OldKeys(s)...).Unseal(name, sealed)
}

// WritePassphrase generates PassphraseFile from the cluster key. If the cluster has set another passphrase, the running
// node corrects the file before it writes a backup.
func (d *Dir) WritePassphrase() error {
	if err := d.LoadKey(); err != nil {
		return err
	}
	if len(d.Key()) == 0 {
		return errors.New("there is no cluster key from which to derive the backups' passphrase")
	}
	return d.savePassphrase(derivedPassphrase(d.Key()))
}

// savePassphrase replaces PassphraseFile. The caller may be root, so the file gets the directory's owner, and no link is
// followed to write it.
func (d *Dir) savePassphrase(text string) error {
	dir, err := os.Stat(d.Root())
	if err != nil {
		return err
	}

	return atomicfile.Write(d.Path(PassphraseFile), atomicfile.Options{Unique: true, Durable: true}, func(f *os.File) error {
		_, err := f.WriteString(text + "\n")
		if owner, ok := dir.Sys().(*syscall.Stat_t); ok && err == nil && os.Geteuid() == 0 {
			err = f.Chown(int(owner.Uid), int(owner.Gid))
		}
		return err
	})
}
