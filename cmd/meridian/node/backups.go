package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/backup"
	"github.com/meridian-gtm/meridian/policy/change"
)

// Backup configures the node's scheduled backups of the state.
type Backup struct {
	Dir     string          `json:"dir"`
	Every   policy.Duration `json:"every,omitempty"`   // default 24h; 1m to 720h
	Keep    int             `json:"keep,omitempty"`    // how many of this node's backups to keep; default 7, 1 to 1000
	History bool            `json:"history,omitempty"` // include the audit log
	// PassphraseFile holds the passphrase that seals the credentials in a backup. Without it, only the cluster key
	// unseals them.
	PassphraseFile string `json:"passphraseFile,omitempty"`
}

func (b *Backup) setDefaults() {
	if b.Dir == "" {
		return
	}
	if b.Every == 0 {
		b.Every = policy.Duration(24 * time.Hour)
	}
	if b.Keep == 0 {
		b.Keep = 7
	}
}

func (b *Backup) validate(p *policy.Problems) {
	if *b == (Backup{}) {
		return
	}
	if b.Dir == "" {
		p.Add("/backup/dir", "backups need a directory (dir: /var/backups/meridian)")
		return
	}
	if e := time.Duration(b.Every); e < time.Minute || e > 30*24*time.Hour {
		p.Add("/backup/every", "every must be between 1m and 720h, not %v", b.Every)
	}
	if b.Keep < 1 || b.Keep > 1000 {
		p.Add("/backup/keep", "the number of backups must be between 1 and 1000, not %d", b.Keep)
	}
}

const (
	backupCheckInterval = 10 * time.Second // between checks whether a backup is due
	backupRetry         = time.Minute      // after a failure
	fileTimeLayout      = "20060102T150405Z"
	fileSuffix          = ".backup"
)

// backupScheduler writes backups on a schedule. Nothing else in the node waits for it.
type backupScheduler struct {
	config        Backup
	node, version string
	state         func() *policy.State
	unseal        func(name string, sealed []byte) ([]byte, error)
	log           *slog.Logger
	audit         func(policy.Act) error // writes to the node's own audit log, since scheduled backups would flood the cluster's

	mu          sync.Mutex
	newest      time.Time // time of the latest backup; zero if there is none
	err         error     // result of the last attempt
	lastAttempt time.Time
}

// Run writes backups until ctx is done.
func (state *backupScheduler) Run(ctx context.Context) error {
	if state.config.Dir == "" {
		return nil
	}
	return every(ctx, backupCheckInterval, func() { state.writeIfDue(time.Now()) })
}

// writeIfDue writes a backup if one is due, and deletes the oldest. The file names carry the schedule across restarts.
func (s *backupScheduler) writeIfDue(now time.Time) {
	state := s.state()
	if state.Index == 0 || s.lastError() != nil && now.Sub(s.lastAttempt) < backupRetry {
		return
	}
	err := os.MkdirAll(s.config.Dir, 0o700)
	var times []time.Time
	if err == nil {
		times, err = s.listBackups(now)
	}
	if n := len(times); err == nil && n > 0 && now.Sub(times[n-1]) < time.Duration(s.config.Every) && !times[n-1].After(now) {
		s.recordAttempt(times[n-1], now, nil)
		return
	}
	if err == nil {
		err = s.write(state, now)
	}
	if err != nil {
		s.log.Error("a backup could not be written; retrying", "dir", s.config.Dir, "error", err)
		s.recordAttempt(time.Time{}, now, err)
		return
	}
	s.log.Info("a backup was written", "file", s.path(now), "revision", state.Revision)
	s.recordAttempt(now, now, nil)
	for i := 0; i <= len(times)-s.config.Keep; i++ {
		if err := os.Remove(s.path(times[i])); err != nil {
			s.log.Warn("an old backup could not be removed", "error", err)
		}
	}
}

func (state *backupScheduler) path(at time.Time) string {
	return filepath.Join(state.config.Dir, state.node+"-"+at.UTC().Format(fileTimeLayout)+fileSuffix)
}

// listBackups returns the times of this node's existing backups, oldest first. Backups that a wrong clock dated in the future
// sort first, so they neither delay the next backup nor outlive it.
func (state *backupScheduler) listBackups(now time.Time) (list []time.Time, err error) {
	files, err := os.ReadDir(state.config.Dir)
	for _, f := range files {
		name, mine := strings.CutPrefix(f.Name(), state.node+"-")
		if at, err := time.Parse(fileTimeLayout+fileSuffix, name); mine && err == nil {
			list = append(list, at)
		}
	}
	slices.SortFunc(list, func(x, y time.Time) int {
		if x.After(now) != y.After(now) {
			return y.Compare(x)
		}
		return x.Compare(y)
	})
	return list, err
}

// write writes a backup of s to a temporary file, and renames it once it is on disk.
func (s *backupScheduler) write(state *policy.State, now time.Time) error {
	how := change.Backup{Node: s.node, Version: s.version, TakenAt: now, History: s.config.History, Open: s.unseal}
	if file := s.config.PassphraseFile; file != "" {
		text, err := os.ReadFile(file)
		if err != nil {
			return fmt.Errorf("backup.passphraseFile: %w", err)
		}
		how.Passphrase, how.Salt = strings.TrimRight(string(text), "\r\n"), randomBytes(backup.SaltSize)
		if err := backup.CheckPassphrase(how.Passphrase); err != nil {
			return fmt.Errorf("backup.passphraseFile: %w", err)
		}
	}
	act := policy.Act{At: now.UTC(), Kind: policy.ActBackup, Actor: "node/" + s.node, Call: "schedule", Text: how.Describe(s.path(now))}
	if err := s.audit(act); err != nil {
		s.log.Error("a backup is in no audit log", "file", s.path(now), "error", err)
	}
	begun := filepath.Join(s.config.Dir, s.node+".new")
	f, err := os.OpenFile(begun, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	if _, err = how.Write(f, state); err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err == nil {
		err = os.Rename(begun, s.path(now))
	}
	if err != nil {
		return errors.Join(err, os.Remove(begun))
	}
	return syncDir(s.config.Dir)
}

// recordAttempt stores the result of an attempt made at now.
func (state *backupScheduler) recordAttempt(newest, now time.Time, err error) {
	state.mu.Lock()
	defer state.mu.Unlock()
	if state.err, state.lastAttempt = err, now; err == nil {
		state.newest = newest
	}
}

// lastError returns the error of the last attempt, or nil.
func (state *backupScheduler) lastError() error {
	state.mu.Lock()
	defer state.mu.Unlock()
	return state.err
}

// latestUnix returns the time of the latest backup in Unix seconds, or 0 if there is none.
func (state *backupScheduler) latestUnix() float64 {
	state.mu.Lock()
	defer state.mu.Unlock()
	return float64(max(0, state.newest.Unix()))
}

// warnings returns a warning if the last attempt failed.
func (state *backupScheduler) warnings() []string {
	state.mu.Lock()
	defer state.mu.Unlock()
	if state.err == nil {
		return nil
	}
	newest := "there is none"
	if !state.newest.IsZero() {
		newest = "the newest is from " + state.newest.UTC().Format(time.RFC3339)
	}
	return []string{fmt.Sprintf("cannot write backups to %s (%s): %v", state.config.Dir, newest, state.err)}
}
