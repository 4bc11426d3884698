package web

import (
	"bufio"
	"crypto/rand"
	"net/http"
	"slices"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/writes/backup"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

// mediaBinary is the media type of backups.
const mediaBinary = "application/octet-stream"

// auditBackup records a download before it starts. A backup must also work without a leader, so the node's own log is
// the fallback.
func (s *server) auditBackup(c *gin.Context, b change.Backup) error {
	note, err := s.newChange(c, "", "", nil)
	if err != nil {
		return err
	}

	note.Body = change.NoteBackup{Node: b.Node}
	note.Override = nil
	note.Reason = b.Describe(note.Reason)

	if _, err := s.propose(c, note); err != nil {
		s.auditLocally(c, auditlog.LocalBackup, note.Reason)
	}
	return nil
}

// CreateBackup streams a backup of this node's state, compressing it on the way.
func (s *server) CreateBackup(c *gin.Context, params api.CreateBackupParams) {
	b := change.Backup{Node: s.cfg.Local.Node(), Version: s.cfg.Version, TakenAt: s.cfg.Now(), History: params.History, Passphrase: params.XPassphrase, Open: s.cfg.Node.Open}
	if b.Passphrase != "" {
		if err := backup.CheckPassphrase(b.Passphrase); err != nil {
			s.writeError(c, err)
			return
		}
		if !s.admit(c, keyClass) {
			return
		}

		if _, retired, _ := s.passphrases(s.cfg.Node.State()); slices.Contains(retired, b.Passphrase) { // without the key, Write fails
			s.writeError(c, errRetiredPassphrase)
			return
		}

		b.Salt = make([]byte, backup.SaltSize)
		rand.Read(b.Salt) // never fails (crypto/rand, Go 1.24)
	}

	if err := s.auditBackup(c, b); err != nil {
		s.writeError(c, err)
		return
	}

	state := s.cfg.Node.State()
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
		s.cfg.Log.Info("a backup was taken", "actor", c.GetString(actorKey), "peer", c.Request.RemoteAddr, "revision", h.Revision, "history", h.History, "passphrase", h.Lock != nil)
	}
}
