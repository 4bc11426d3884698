package web

import (
	"net/http"
	"slices"
	"strings"
	"unicode"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/writes/backup"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

// errRetiredPassphrase rejects the use of a replaced passphrase for new backups.
var errRetiredPassphrase = apierr.Errorf(apierr.Invalid, "the cluster has replaced this passphrase, so others may know it, and it only opens old backups; use another one")

// ShowPassphrase returns the cluster's backup passphrase. The last surviving node must be able to show it, so the node's
// own log is the fallback for the audit entry.
func (s *server) ShowPassphrase(c *gin.Context) {
	state := s.cfg.Node.State()
	current, _, err := s.cfg.Node.Passphrases(state) // without it, nothing counts as shown
	var note change.Change
	if err == nil {
		note, err = s.newChange(c, "", "", nil)
	}
	if err == nil {
		note.Body = change.ShowPassphrase{OldKeys: len(state.Cluster.OldKeys)}
		err = s.auditRead(c, note, auditlog.LocalPassphrase)
	}
	if err == nil {
		current, _, err = s.cfg.Node.Passphrases(s.cfg.Node.State()) // a node that was behind has caught up with that entry
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	s.writeJSON(c, http.StatusOK, api.Passphrase{Passphrase: current})
}

// PutPassphrase changes the cluster's backup passphrase.
func (s *server) PutPassphrase(c *gin.Context, params api.PutPassphraseParams) {
	var in api.PassphraseWrite
	var ch change.Change
	_, err := readJSON(c, maxSmallBody, &in)
	if err == nil {
		ch, err = s.newChange(c, "", params.IdempotencyKey, nil) // a hash in the audit log would allow guessing
	}
	if err == nil {
		in.Passphrase = strings.TrimPrefix(in.Passphrase, backup.ByteOrderMark) // the CLI of 0.9.0 sends it
		ch.Body, err = s.passphraseChange(in.Passphrase)
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	out, ok := s.proposeOrAbort(c, ch)
	if !ok {
		return
	}

	written := s.awaitPublication(c, out)
	if current, _, _ := s.cfg.Node.Passphrases(s.cfg.Node.State()); out.Replayed && current != "" && current != in.Passphrase {
		s.writeError(c, apierr.Errorf(apierr.Conflict, "an earlier request had this Idempotency-Key, and this node has another passphrase; try again with a new key"))
		return
	}
	s.writeJSON(c, http.StatusOK, written)
}

// passphraseChange validates a new passphrase, and returns the change that sets it.
func (s *server) passphraseChange(text string) (change.Body, error) {
	if err := backup.CheckPassphrase(text); err != nil {
		return nil, err
	}

	// It must survive a file and an HTTP header. JSON turns invalid UTF-8 into the replacement character.
	unfit := func(r rune) bool { return unicode.IsControl(r) || r == unicode.ReplacementChar }
	if len(text) > policy.MaxPassword || text != strings.TrimSpace(text) || strings.ContainsFunc(text, unfit) {
		return nil, apierr.Errorf(apierr.Invalid, "the passphrase must be one line of UTF-8 text of at most %d bytes, without spaces at either end", policy.MaxPassword)
	}

	state := s.cfg.Node.State()
	current, retired, err := s.cfg.Node.Passphrases(state)
	if err != nil {
		return nil, err
	}
	if slices.Contains(retired, text) {
		return nil, errRetiredPassphrase
	}

	body := change.PutPassphrase{Sealed: state.Cluster.Passphrase, Generation: change.BackupRotations(state).Keys}
	if text != current {
		body.Sealed, err = s.cfg.Node.Seal(policy.PassphraseSealName, []byte(text))
	}
	return body, err
}
