package web

import (
	"slices"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/backup"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// retiredWarning is the warning about a backup whose key or passphrase the cluster has replaced.
const retiredWarning = "the backup's key or passphrase has been replaced; whoever has the old one could have forged this file, and knows its secrets; " +
	"restore only a copy that they could not reach, and then replace the secrets that come back"

var errWrongPassphrase = apierr.Errorf(apierr.Invalid, "wrong passphrase for this backup; nothing was changed")

// A backupOpener decrypts the credentials and keys of one backup.
type backupOpener struct {
	open     func(name string, sealed []byte) ([]byte, error)
	unlocked bool // open uses the backup's passphrase
	retired  bool // the backup is sealed with a key or passphrase that the cluster has replaced
	warnings []string
}

// openBackup finds the key of a backup. passphrase is the caller's, or "".
func (s *server) openBackup(c *gin.Context, state, from *policy.State, h backup.Header, passphrase string) (o backupOpener, err error) {
	if h.Lock != nil {
		o, err = s.unlockBackup(c, state, from, h, passphrase)
	} else {
		o = s.openWithClusterKeys(state, from)
	}

	if h.Lock == nil && passphrase != "" {
		o.warnings = append(o.warnings, "the backup has no passphrase, so yours was not used; only the cluster that wrote it can decrypt its secrets")
	}

	o.retired = o.retired || (h.Cluster == state.Cluster.ID && h.Rotations.Keys < state.Cluster.Generation())
	return o, err
}

// openWithClusterKeys returns the opener for a backup without a passphrase, as releases up to 0.9.0 wrote it.
// One from the middle of a rekey needs two keys.
func (s *server) openWithClusterKeys(state, from *policy.State) backupOpener {
	keys := s.cfg.Node
	if len(state.Cluster.OldKeys) == 0 {
		return backupOpener{open: s.cfg.Node.Open}
	}

	o := backupOpener{open: func(name string, sealed []byte) ([]byte, error) {
		if value, err := s.cfg.Node.Open(name, sealed); err == nil {
			return value, nil
		}
		return keys.UnsealRetired(state, name, sealed)
	}}

	for name, sealed := range sealedValues(from) {
		if _, err := keys.UnsealRetired(state, name, sealed); err == nil {
			o.retired = true
			break
		}
	}
	return o
}

// unlockBackup returns the opener for a backup with a passphrase. It also tries the cluster's present and retired
// passphrases, unless the caller has given one that is not the cluster's: a test of a wrong passphrase must fail.
func (s *server) unlockBackup(c *gin.Context, state, from *policy.State, h backup.Header, given string) (backupOpener, error) {
	current, retired, _ := s.cfg.Node.Passphrases(state) // without them, the right passphrase still works
	var candidates []string
	if given != "" {
		candidates = backup.Spellings(given)
	}
	if h.Cluster == state.Cluster.ID && current != "" && (given == "" || given == current) {
		candidates = nil
		for _, text := range append([]string{current}, retired...) {
			candidates = append(candidates, backup.Spellings(text)...)
		}
	}

	if len(candidates) > 0 {
		if err := budgetOf(c).charge(int64(h.Lock.Memory) << 10); err != nil { // to derive one key at a time
			return backupOpener{}, err
		}
	}

	for _, text := range candidates {
		if err := c.Request.Context().Err(); err != nil {
			return backupOpener{}, err
		}

		key, err := h.Lock.DeriveKey(text)
		if err != nil {
			return backupOpener{}, err
		}

		text = strings.TrimPrefix(text, backup.ByteOrderMark)
		o := backupOpener{open: key.Open, unlocked: true, retired: slices.Contains(retired, text)}
		switch fits, known := keyFits(key, from, h); {
		case !known && given == "":
			return backupOpener{open: s.cfg.Node.Open}, nil
		case !known:
			o.warnings = []string{"the passphrase was not checked, because this backup from an earlier version has nothing encrypted; test a new backup"}
		case !fits:
			continue
		case o.retired && (given == "" || given == current):
			o.warnings = []string{"the backup has an earlier passphrase, which this cluster has kept; the present one does not open it on another cluster"}
		}
		return o, nil
	}

	if given != "" {
		return backupOpener{}, errWrongPassphrase
	}
	return backupOpener{open: s.cfg.Node.Open}, nil
}

// keyFits reports whether key is that of a backup. known is false if the backup has nothing to try it on.
func keyFits(key *backup.Key, from *policy.State, h backup.Header) (fits, known bool) {
	if h.KeyCheck != "" {
		return h.KeyCheck == key.Check(), true
	}

	values := sealedValues(from)
	for name, sealed := range values {
		if _, err := key.Open(name, sealed); err == nil {
			return true, true
		}
	}
	return false, len(values) > 0
}

// sealedValues returns a backup's credentials and keys, by the names that they are sealed under.
func sealedValues(from *policy.State) map[string][]byte {
	values := map[string][]byte{}
	change.NextReseal(from, func(name string, sealed []byte) []byte {
		values[name] = sealed
		return nil
	})
	return values
}
