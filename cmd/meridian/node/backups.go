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

func (b *Backup) defaults() {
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
	backupLook  = 10 * time.Second // between checks whether a backup is due
	backupRetry = time.Minute      // after a failure
	backupTime  = "20060102T150405Z"
	backupEnd   = ".backup"
)

// backups writes backups on a schedule. Nothing else in the node waits for it.
type backups struct {
	cfg           Backup
	node, version string
	state         func() *policy.State
	open          func(name string, sealed []byte) ([]byte, error)
	log           *slog.Logger
	audit         func(policy.Act) error // writes to the node's own audit log, since scheduled backups would flood the cluster's

	mu     sync.Mutex
	newest time.Time // time of the latest backup; zero if there is none
	err    error     // result of the last attempt
	tried  time.Time
}

// Run writes backups until ctx is done.
func (b *backups) Run(ctx context.Context) error {
	if b.cfg.Dir == "" {
		return nil
	}
	return every(ctx, backupLook, func() { b.look(time.Now()) })
}

// look writes a backup if one is due, and deletes the oldest. The file names carry the schedule across restarts.
func (b *backups) look(now time.Time) {
	s := b.state()
	if s.Index == 0 || b.failed() != nil && now.Sub(b.tried) < backupRetry {
		return
	}
	err := os.MkdirAll(b.cfg.Dir, 0o700)
	var times []time.Time
	if err == nil {
		times, err = b.times(now)
	}
	if n := len(times); err == nil && n > 0 && now.Sub(times[n-1]) < time.Duration(b.cfg.Every) && !times[n-1].After(now) {
		b.note(times[n-1], now, nil)
		return
	}
	if err == nil {
		err = b.write(s, now)
	}
	if err != nil {
		b.log.Error("a backup could not be written; retrying", "dir", b.cfg.Dir, "error", err)
		b.note(time.Time{}, now, err)
		return
	}
	b.log.Info("a backup was written", "file", b.path(now), "revision", s.Revision)
	b.note(now, now, nil)
	for i := 0; i <= len(times)-b.cfg.Keep; i++ {
		if err := os.Remove(b.path(times[i])); err != nil {
			b.log.Warn("an old backup could not be removed", "error", err)
		}
	}
}

func (b *backups) path(at time.Time) string {
	return filepath.Join(b.cfg.Dir, b.node+"-"+at.UTC().Format(backupTime)+backupEnd)
}

// times returns the times of this node's existing backups, oldest first. Backups that a wrong clock dated in the future
// sort first, so they neither delay the next backup nor outlive it.
func (b *backups) times(now time.Time) (list []time.Time, err error) {
	files, err := os.ReadDir(b.cfg.Dir)
	for _, f := range files {
		name, mine := strings.CutPrefix(f.Name(), b.node+"-")
		if at, err := time.Parse(backupTime+backupEnd, name); mine && err == nil {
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
func (b *backups) write(s *policy.State, now time.Time) error {
	how := change.Backup{Node: b.node, Version: b.version, TakenAt: now, History: b.cfg.History, Open: b.open}
	if file := b.cfg.PassphraseFile; file != "" {
		text, err := os.ReadFile(file)
		if err != nil {
			return fmt.Errorf("backup.passphraseFile: %w", err)
		}
		how.Passphrase, how.Salt = strings.TrimRight(string(text), "\r\n"), random(backup.SaltSize)
		if err := backup.CheckPassphrase(how.Passphrase); err != nil {
			return fmt.Errorf("backup.passphraseFile: %w", err)
		}
	}
	act := policy.Act{At: now.UTC(), Kind: policy.ActBackup, Actor: "node/" + b.node, Call: "schedule", Text: how.Describe(b.path(now))}
	if err := b.audit(act); err != nil {
		b.log.Error("a backup is in no audit log", "file", b.path(now), "error", err)
	}
	begun := filepath.Join(b.cfg.Dir, b.node+".new")
	f, err := os.OpenFile(begun, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	if _, err = how.Write(f, s); err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err == nil {
		err = os.Rename(begun, b.path(now))
	}
	if err != nil {
		return errors.Join(err, os.Remove(begun))
	}
	return syncDir(b.cfg.Dir)
}

// note stores the result of an attempt made at now.
func (b *backups) note(newest, now time.Time, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.err, b.tried = err, now; err == nil {
		b.newest = newest
	}
}

// failed returns the error of the last attempt, or nil.
func (b *backups) failed() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.err
}

// at returns the time of the latest backup in Unix seconds, or 0 if there is none.
func (b *backups) at() float64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return float64(max(0, b.newest.Unix()))
}

// warnings returns a warning if the last attempt failed.
func (b *backups) warnings() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.err == nil {
		return nil
	}
	newest := "there is none"
	if !b.newest.IsZero() {
		newest = "the newest is from " + b.newest.UTC().Format(time.RFC3339)
	}
	return []string{fmt.Sprintf("cannot write backups to %s (%s): %v", b.cfg.Dir, newest, b.err)}
}
