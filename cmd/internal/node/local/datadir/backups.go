package datadir

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/host"
	"github.com/meridian-gtm/meridian/cmd/internal/host/atomicfile"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/writes/backup"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

const (
	backupCheckInterval = 10 * time.Second // between checks whether a backup is due
	followInterval      = time.Second      // between checks for a new key or passphrase
	backupRetry         = time.Minute      // after a failure
	fileTimeLayout      = "20060102T150405Z"
	fileSuffix          = ".backup"
	diskReserve         = 64 << 20 // bytes that backups leave free
)

var diskSpace = host.DiskSpace // tests replace it

// BackupScheduler writes backups on a schedule, after each change of the key or the passphrase, and after a restore.
// Nothing else in the node waits for it.
type BackupScheduler struct {
	Config        nodeconfig.Backup
	Node, Version string
	State         func() *policy.State
	Dir           *Dir
	Log           *slog.Logger
	Audit         func(auditlog.LocalEntry) error // writes to the node's own audit log, since scheduled backups would flood the cluster's

	// Only Run's goroutine writes these, so it reads them without the lock.
	mu          sync.Mutex
	passphrase  passphrase
	newest      time.Time        // time of the latest backup; zero if there is none
	rotations   backup.Rotations // of the latest backup
	sealedWith  string           // its passphrase
	err         error            // result of the last attempt
	inherited   backup.Header    // of an earlier process's latest backup, until checkInherited has seen it
	lastAttempt time.Time
	attempted   backup.Rotations // of the state at the last attempt

	// Only Run's goroutine uses these.
	restored bool   // there has been a restore since the latest backup
	searched uint64 // the revision up to which restored is known
}

// Run writes backups, and keeps the generated passphrase file current, until ctx is done.
func (s *BackupScheduler) Run(ctx context.Context) error {
	next := time.Now().Add(backupCheckInterval) // gives a node that was off the time to catch up
	var once sync.Once

	step := func() {
		state, now := s.State(), time.Now()
		if state.Index == 0 {
			return
		}

		once.Do(func() { s.loadNewest(state.Cluster.ID, now) })
		s.followPassphrase(state) // also without a schedule, because scripts may read the generated file
		s.followRestores(state)
		if s.Config.Scheduled() && (!now.Before(next) || s.restored || s.outdated(state)) {
			next = now.Add(backupCheckInterval)
			s.writeIfDue(now)
		}
	}

	step()
	return timing.Every(ctx, followInterval, step)
}

// loadNewest notes the latest backup of the cluster that an earlier process has written.
func (s *BackupScheduler) loadNewest(cluster string, now time.Time) {
	times, _ := s.listBackups(now) // the first attempt reports the error
	newest, h := s.findNewest(cluster, times, now)

	s.mu.Lock()
	defer s.mu.Unlock()

	s.newest = newest
	s.rotations = h.Rotations
	s.inherited = h
	s.searched = h.Revision
}

// findNewest returns the last of the times, up to now, that has a backup of the cluster, or zero values.
func (s *BackupScheduler) findNewest(cluster string, times []time.Time, now time.Time) (time.Time, backup.Header) {
	for _, at := range slices.Backward(times) {
		if h, ok := s.readHeader(cluster, at); ok && !at.After(now) {
			return at, h
		}
	}
	return time.Time{}, backup.Header{}
}

// readHeader returns the header of the file for a time, and reports whether that is a backup of the cluster. The directory
// may hold the last backups of a lost cluster whose nodes had the same names.
func (s *BackupScheduler) readHeader(cluster string, at time.Time) (h backup.Header, ok bool) {
	f, err := os.Open(s.path(at))
	if err != nil {
		return h, false
	}
	defer f.Close()

	h, err = backup.ReadHeader(f)
	return h, err == nil && h.Cluster == cluster
}

// followRestores notes whether the audit log has a restore that the latest backup lacks.
func (s *BackupScheduler) followRestores(state *policy.State) {
	if s.newest.IsZero() || state.Revision <= s.searched {
		return
	}

	state.Audit.Descend(auditlog.Key(math.MaxUint64), func(_ string, r auditlog.Record) bool {
		entry, err := r.Decode()
		if err != nil || entry.Revision == 0 {
			return true
		}

		later := entry.Revision > s.searched
		if later && entry.Kind == change.KindOf(change.Restore{}) {
			s.restored = true
		}
		return later
	})
	s.searched = state.Revision
}

// settled reports whether the key and the passphrase for a state's backups are known, and not about to change.
func (s *BackupScheduler) settled(state *policy.State) bool {
	return !state.Cluster.Rekey.Running() && s.passphrase.kind != "" && s.passphrase.kind != policy.PassphraseUnknown
}

// outdated reports whether the key or the passphrase has changed since the latest backup.
func (s *BackupScheduler) outdated(state *policy.State) bool {
	return s.settled(state) && (s.rotations != change.BackupRotations(state) || s.sealedWith != s.passphrase.text)
}

// writeIfDue writes a backup if one is due, and deletes the oldest. The file names carry the schedule across restarts.
func (s *BackupScheduler) writeIfDue(now time.Time) {
	state := s.State()
	rotations := change.BackupRotations(state)
	if state.Index == 0 || (s.err != nil && now.Sub(s.lastAttempt) < backupRetry && s.attempted == rotations) {
		return
	}

	s.attempted = rotations
	s.followPassphrase(state)
	s.followRestores(state)
	s.checkInherited()

	interval := time.Duration(s.Config.Every)
	if s.restored || s.outdated(state) {
		interval = time.Second // the resolution of the file names
	}

	err := os.MkdirAll(s.Config.Dir, 0o700)
	var times []time.Time
	if err == nil {
		times, err = s.listBackups(now)
	}
	if newest, _ := s.findNewest(state.Cluster.ID, times, now); err == nil && now.Sub(newest) < interval {
		s.recordAttempt(newest, now, nil)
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
	s.recordSealing(rotations)
	s.rotate(state.Cluster.ID, times)
	s.restored, s.searched = false, state.Revision
}

// rotate deletes those of the cluster's earlier backups that a new one replaces.
func (s *BackupScheduler) rotate(cluster string, earlier []time.Time) {
	earlier = slices.DeleteFunc(earlier, func(at time.Time) bool {
		_, ok := s.readHeader(cluster, at)
		return !ok
	})

	surplus := earlier[:max(0, len(earlier)+1-s.Config.Keep)]
	if s.restored { // whoever tries one backup after another must not lose them, so restores share one extra file
		surplus = earlier[min(len(earlier), s.Config.Keep):]
	}

	for _, at := range surplus {
		if err := os.Remove(s.path(at)); err != nil {
			s.Log.Warn("an old backup could not be removed", "error", err)
		}
	}
}

// path returns the file name of this node's backup taken at the given time.
func (s *BackupScheduler) path(at time.Time) string {
	return filepath.Join(s.Config.Dir, s.Node+"-"+at.UTC().Format(fileTimeLayout)+fileSuffix)
}

// listBackups returns the times of the backups with this node's name, oldest first. Those that a wrong clock dated in the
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
	if err := s.passphrase.err; err != nil {
		return err
	}
	if err := checkRoom(s.Config.Dir); err != nil {
		return err
	}

	backupSpec := change.Backup{
		Node: s.Node, Version: s.Version, TakenAt: now, History: s.Config.History,
		Passphrase: s.passphrase.text, OfCluster: s.passphrase.kind == policy.PassphraseCluster,
		Salt: RandomBytes(backup.SaltSize), Open: s.Dir.Unseal,
	}

	act := auditlog.LocalEntry{At: now.UTC(), Kind: auditlog.LocalBackup, Actor: "node/" + s.Node, Call: "schedule", Text: backupSpec.Describe(s.path(now))}
	if err := s.Audit(act); err != nil {
		s.Log.Error("a backup is in no audit log", "file", s.path(now), "error", err)
	}

	return atomicfile.Write(s.path(now), atomicfile.Options{Temp: s.Node + ".new", Durable: true}, func(f *os.File) error {
		_, err := backupSpec.Write(f, state)
		return cmp.Or(err, checkRoom(s.Config.Dir))
	})
}

// checkRoom returns an error if the disk that holds dir is so full that a backup would take space that Raft may need.
func checkRoom(dir string) error {
	if left, of := diskSpace(dir); left < min(diskReserve, of/10) {
		return fmt.Errorf("its disk has only %d MiB left; free up space", left>>20)
	}
	return nil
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

// recordSealing stores what the latest backup is sealed with.
func (s *BackupScheduler) recordSealing(rotations backup.Rotations) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.rotations = rotations
	s.sealedWith = s.passphrase.text
}

// Status describes the backups, or returns nil if none are scheduled. It does not wait for the disk.
func (s *BackupScheduler) Status() *policy.BackupStatus {
	if !s.Config.Scheduled() {
		return nil
	}

	state := s.State()

	s.mu.Lock()
	defer s.mu.Unlock()

	status := &policy.BackupStatus{Passphrase: cmp.Or(s.passphrase.kind, policy.PassphraseUnknown), PassphraseFile: s.Config.PassphraseFile}
	if !s.newest.IsZero() {
		status.File = s.path(s.newest)
		status.TakenAt = s.newest.UTC().Truncate(time.Second)
		status.Current = s.settled(state) && !s.outdated(state)
		status.Generation = s.rotations.Keys
	}
	return status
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

// Warnings returns a warning if the last attempt failed, or the passphrase is a retired one.
func (s *BackupScheduler) Warnings() []string {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.err == nil && s.passphrase.kind == policy.PassphraseRetired && s.Config.Scheduled() {
		return []string{s.Config.PassphraseFile + " holds a passphrase that the cluster has replaced, so others may be able to open this node's backups; put the new one there"}
	}
	if s.err == nil {
		return nil
	}

	newest := "there is none"
	if !s.newest.IsZero() {
		newest = "the newest is from " + s.newest.UTC().Format(time.RFC3339)
	}
	return []string{fmt.Sprintf("cannot write backups to %s (%s): %v", s.Config.Dir, newest, s.err)}
}
