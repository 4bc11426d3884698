package datadir

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/backup"
)

// A passphrase is what a node would seal its next backup with.
type passphrase struct {
	text string
	kind string // such as policy.PassphraseOwn
	err  error  // why no backup can be written
}

// followPassphrase brings the generated file up to date with a state, and notes the passphrase for that state's backups.
func (s *BackupScheduler) followPassphrase(state *policy.State) {
	p := s.resolvePassphrase(state)

	s.mu.Lock()
	defer s.mu.Unlock()

	s.passphrase = p
	s.sealedWith = cmp.Or(s.sealedWith, p.text) // after a restart, until checkInherited knows better
}

// checkInherited finds out whether a hand-written passphrase has changed while the node was off. For the cluster's, the
// backup's rotations tell that at no cost.
func (s *BackupScheduler) checkInherited() {
	h := s.inherited
	s.inherited = backup.Header{}
	if h.Lock == nil || h.KeyCheck == "" || s.passphrase.kind != policy.PassphraseOwn {
		return
	}

	if key, err := h.Lock.DeriveKey(s.passphrase.text); err == nil && key.Check() == h.KeyCheck {
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.sealedWith = "?" // too short to be a passphrase
}

// resolvePassphrase updates the generated file, and then reads the configured one, if there is one.
func (s *BackupScheduler) resolvePassphrase(state *policy.State) passphrase {
	current, retired, err := s.Dir.Passphrases(state)
	if err != nil {
		return passphrase{kind: policy.PassphraseUnknown, err: err}
	}

	saveErr := s.updateGenerated(current, retired)
	file := s.Config.PassphraseFile
	if file == "" {
		return passphrase{text: current, kind: policy.PassphraseCluster}
	}

	text, err := readPassphrase(file)
	if err = cmp.Or(err, backup.CheckPassphrase(text)); err != nil {
		return passphrase{kind: policy.PassphraseUnknown, err: fmt.Errorf("backup.passphraseFile: %w", err)}
	}

	switch {
	case text == current:
		return passphrase{text: text, kind: policy.PassphraseCluster}
	case slices.Contains(retired, text):
		if file != s.Dir.Path(PassphraseFile) { // somebody has put it there, so it keeps working
			saveErr = nil
		}
		return passphrase{text: text, kind: policy.PassphraseRetired, err: saveErr}
	}
	return passphrase{text: text, kind: policy.PassphraseOwn}
}

// updateGenerated writes the current passphrase to PassphraseFile if that holds a retired one, or is needed and missing.
// Anything else in the file is somebody's choice, and stays.
func (s *BackupScheduler) updateGenerated(current string, retired []string) error {
	file := s.Dir.Path(PassphraseFile)
	text, err := readPassphrase(file)
	missing := errors.Is(err, os.ErrNotExist) && filepath.Clean(s.Config.PassphraseFile) == file
	if missing {
		_, err = os.Lstat(file) // a link to a file that is not mounted yet is a choice too
		missing = err != nil
	}
	if !missing && !slices.Contains(retired, text) {
		return nil
	}

	if err := s.Dir.savePassphrase(current); err != nil {
		return err
	}

	s.Log.Info("the backup passphrase was updated; keep a copy away from the nodes", "file", file)
	return nil
}

// readPassphrase returns the passphrase in a file. A restore sends it in an HTTP header, which loses spaces at its ends.
func readPassphrase(file string) (string, error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return "", err
	}

	text, err := backup.ParsePassphrase(data)
	return strings.Trim(text, " "), err
}

// PassphraseID returns a text that is equal on nodes with the same hand-written passphrase, or "" if this node has none.
// Without the cluster key, it is no help in guessing the passphrase.
func (s *BackupScheduler) PassphraseID() string {
	key := s.Dir.KeyFor(s.State().Cluster.CAKey)

	s.mu.Lock()
	defer s.mu.Unlock()

	if key == nil || s.passphrase.kind != policy.PassphraseOwn {
		return ""
	}
	return derive(key, "meridian passphrase ID "+s.passphrase.text)[:8]
}
