package web

import (
	"bufio"
	"cmp"
	"crypto/rand"
	"net/http"
	"slices"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/writes/backup"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

// mediaBinary is the media type of backups.
const mediaBinary = "application/octet-stream"

// auditRead records that the caller is about to read something secret. That must also work without a leader, or below
// the note's feature level, so the node's own log is the fallback.
func (s *server) auditRead(c *gin.Context, note change.Change, localKind string) error {
	note.Override = nil
	_, err := s.propose(c, note)
	if apierr.KindOf(err) == unauthenticated {
		return err
	}
	if err != nil {
		s.auditLocally(c, localKind, cmp.Or(note.Reason, "no reason was given"))
	}
	return nil
}

// CreateBackup streams a backup of this node's state, compressing it on the way.
func (s *server) CreateBackup(c *gin.Context, params api.CreateBackupParams) {
	b := change.Backup{
		Node: s.cfg.Local.Node(), Version: s.cfg.Version, TakenAt: s.cfg.Now(), History: params.History,
		Passphrase: params.XPassphrase, OfCluster: params.XPassphrase == "", Salt: make([]byte, backup.SaltSize), Open: s.cfg.Node.Open,
	}
	rand.Read(b.Salt) // never fails (crypto/rand, Go 1.24)

	state := s.cfg.Node.State()
	if (!b.OfCluster || state.Cluster.Passphrase != nil) && !s.admit(c, keyClass) { // a derived one costs nothing
		return
	}

	note, err := s.newChange(c, "", "", nil)
	if err == nil && !b.OfCluster {
		err = s.checkOwnPassphrase(state, b.Passphrase)
	}
	if err == nil {
		note.Body, note.Reason = change.NoteBackup{Node: b.Node}, b.Describe(note.Reason)
		err = s.auditRead(c, note, auditlog.LocalBackup)
	}

	state = s.cfg.Node.State() // with that audit entry
	if err == nil && b.OfCluster {
		b.Passphrase, _, err = s.cfg.Node.Passphrases(state)
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	setVersionHeaders(c, state, state.Revision)
	c.Header("Content-Type", mediaBinary)
	c.Status(http.StatusOK)
	w := bufio.NewWriterSize(c.Writer, 64<<10)

	h, err := b.Write(w, state)
	if err == nil {
		err = w.Flush()
	}

	switch {
	case err != nil && !c.Writer.Written():
		s.writeError(c, apierr.Errorf(apierr.Conflict, "cannot create the backup: %v", err))
	case err != nil:
		s.cfg.Log.Warn("backup download was interrupted", "actor", c.GetString(actorKey), "peer", c.Request.RemoteAddr, "error", err)
		panic(http.ErrAbortHandler) // a truncated backup must not look complete
	default:
		s.cfg.Log.Info("a backup was taken", "actor", c.GetString(actorKey), "peer", c.Request.RemoteAddr, "revision", h.Revision, "history", h.History, "passphrase", !b.OfCluster)
	}
}

// checkOwnPassphrase returns an error if a passphrase is unfit for a new backup.
func (s *server) checkOwnPassphrase(state *policy.State, text string) error {
	if _, retired, _ := s.cfg.Node.Passphrases(state); slices.Contains(retired, text) { // without the key, Write fails
		return errRetiredPassphrase
	}
	return backup.CheckPassphrase(text)
}
