package datadir

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/internal/atomicfile"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/nodeconfig"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/auditlog"
	"github.com/meridian-gtm/meridian/policy/backup"
	"github.com/meridian-gtm/meridian/policy/change"
)

const (
	backupCheckInterval = 10 * time.Second // between checks whether a backup is due
	backupRetry         = time.Minute      // after a failure
	fileTimeLayout      = "20060102T150405Z"
	fileSuffix          = ".backup"
)

// BackupScheduler writes backups on a schedule. Nothing else in the node waits for it.
type BackupScheduler struct {
	Config        nodeconfig.Backup
	Node, Version string
	State         func() *policy.State
	Unseal        func(name string, sealed []byte) ([]byte, error)
	Log           *slog.Logger
	Audit         func(auditlog.LocalEntry) error // writes to the node's own audit log, since scheduled backups would flood the cluster's

	mu          sync.Mutex
	newest      time.Time // time of the latest backup; zero if there is none
	err         error     // result of the last attempt
	lastAttempt time.Time
}

// Run writes backups until ctx is done.
func (s *BackupScheduler) Run(ctx context.Context) error {
	if s.Config.Dir == "" {
		return nil
	}
	return timing.Every(ctx, backupCheckInterval, func() { s.writeIfDue(time.Now()) })
}

// writeIfDue writes a backup if one is due, and deletes the oldest. The file names carry the schedule across restarts.
func (s *BackupScheduler) writeIfDue(now time.Time) {
	state := s.State()
	if state.Index == 0 || (s.LastError() != nil && now.Sub(s.lastAttempt) < backupRetry) {
		return
	}

	err := os.MkdirAll(s.Config.Dir, 0o700)
	var times []time.Time
	if err == nil {
		times, err = s.listBackups(now)
	}
	if n := len(times); err == nil && n > 0 && now.Sub(times[n-1]) < time.Duration(s.Config.Every) && !times[n-1].After(now) {
		s.recordAttempt(times[n-1], now, nil)
		return
	}
	if err == nil {
		err = s.write(state, now)
	}

	if err != nil {
		s.Log.Error("a backup could not be written; retrying", "dir", s.Config.Dir, "error", err)
		s.recordAttempt(time.Time{}, now, err)
		return
	}

	s.Log.Info("a backup was written", "file", s.path(now), "revision", state.Revision)
	s.recordAttempt(now, now, nil)
	for i := 0; i <= len(times)-s.Config.Keep; i++ {
		if err := os.Remove(s.path(times[i])); err != nil {
			s.Log.Warn("an old backup could not be removed", "error", err)
		}
	}
}

// path returns the file name of this node's backup taken at the given time.
func (s *BackupScheduler) path(at time.Time) string {
	return filepath.Join(s.Config.Dir, s.Node+"-"+at.UTC().Format(fileTimeLayout)+fileSuffix)
}

// listBackups returns the times of this node's existing backups, oldest first. Backups that a wrong clock dated in the
// future sort first, so they neither delay the next backup nor outlive it.
func (s *BackupScheduler) listBackups(now time.Time) (list []time.Time, err error) {
	files, err := os.ReadDir(s.Config.Dir)
	for _, f := range files {
		name, isOwn := strings.CutPrefix(f.Name(), s.Node+"-")
		if at, err := time.Parse(fileTimeLayout+fileSuffix, name); isOwn && err == nil {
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

// write writes a backup of state to a temporary file, and renames it once it is on disk.
func (s *BackupScheduler) write(state *policy.State, now time.Time) error {
	backupSpec := change.Backup{Node: s.Node, Version: s.Version, TakenAt: now, History: s.Config.History, Open: s.Unseal}
	if file := s.Config.PassphraseFile; file != "" {
		text, err := os.ReadFile(file)
		if err != nil {
			return fmt.Errorf("backup.passphraseFile: %w", err)
		}

		backupSpec.Passphrase = strings.TrimRight(string(text), "\r\n")
		backupSpec.Salt = RandomBytes(backup.SaltSize)
		if err := backup.CheckPassphrase(backupSpec.Passphrase); err != nil {
			return fmt.Errorf("backup.passphraseFile: %w", err)
		}
	}

	act := auditlog.LocalEntry{At: now.UTC(), Kind: auditlog.LocalBackup, Actor: "node/" + s.Node, Call: "schedule", Text: backupSpec.Describe(s.path(now))}
	if err := s.Audit(act); err != nil {
		s.Log.Error("a backup is in no audit log", "file", s.path(now), "error", err)
	}

	return atomicfile.Write(s.path(now), atomicfile.Options{Temp: s.Node + ".new", Durable: true}, func(f *os.File) error {
		_, err := backupSpec.Write(f, state)
		return err
	})
}

// recordAttempt stores the result of an attempt made at now.
func (s *BackupScheduler) recordAttempt(newest, now time.Time, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.err = err
	s.lastAttempt = now
	if err == nil {
		s.newest = newest
	}
}

// LastError returns the error of the last attempt, or nil.
func (s *BackupScheduler) LastError() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.err
}

// LatestUnix returns the time of the latest backup in Unix seconds, or 0 if there is none.
func (s *BackupScheduler) LatestUnix() float64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return float64(max(0, s.newest.Unix()))
}

// Warnings returns a warning if the last attempt failed.
func (s *BackupScheduler) Warnings() []string {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.err == nil {
		return nil
	}

	newest := "there is none"
	if !s.newest.IsZero() {
		newest = "the newest is from " + s.newest.UTC().Format(time.RFC3339)
	}
	return []string{fmt.Sprintf("cannot write backups to %s (%s): %v", s.Config.Dir, newest, s.err)}
}
