package datadir

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/host"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/writes/backup"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// newTestBackupScheduler returns a scheduler that backs up a fixed state into a new directory.
func newTestBackupScheduler(t *testing.T, cfg nodeconfig.Backup) *BackupScheduler {
	cfg.Dir = filepath.Join(t.TempDir(), "new")
	node := nodeconfig.Config{Node: "ns1", DataDir: "/d", Backup: cfg}
	nodetest.Must(t, node.Complete())
	s := nodetest.State(1)
	s.Feature = feature.Latest

	dir := New(t.TempDir())
	dir.SetKey(RandomBytes(KeySize))
	s.Cluster.CAKey = mustSeal(t, dir, AuthorityKeyName, "key")
	return &BackupScheduler{Dir: dir, Config: node.Backup, Node: "ns1", State: func() *policy.State { return s }, Log: nodetest.DiscardLog(), Audit: NewAuditLog(t.TempDir()).Note}
}

// backupFiles lists the files in dir, and checks that only their owner can read them.
func backupFiles(t *testing.T, dir string) (names []string) {
	t.Helper()
	list, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}

	for _, f := range list {
		names = append(names, f.Name())
		if i, err := f.Info(); err != nil || i.Mode().Perm() != 0o600 {
			t.Errorf("%s has the mode %v (%v)", f.Name(), i.Mode(), err)
		}
	}
	return names
}

func TestBackupsBySchedule(t *testing.T) {
	b := newTestBackupScheduler(t, nodeconfig.Backup{Every: units.Duration(time.Hour), Keep: 2})
	synctest.Test(t, func(t *testing.T) {
		go func() { _ = b.Run(t.Context()) }()
		time.Sleep(time.Minute)
		others := filepath.Join(b.Config.Dir, "ns1-b-20000101T000000Z.backup")
		if err := os.WriteFile(others, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		time.Sleep(150 * time.Minute)
		synctest.Wait()
	})

	got := backupFiles(t, b.Config.Dir)
	if want := "ns1-20000101T010010Z.backup ns1-20000101T020010Z.backup ns1-b-20000101T000000Z.backup"; strings.Join(got, " ") != want {
		t.Fatalf("there are %q, want %s", got, want)
	}

	data, err := os.ReadFile(filepath.Join(b.Config.Dir, got[1]))
	if err != nil {
		t.Fatal(err)
	}

	s, h, err := change.ReadBackupWithin(bytes.NewReader(data), feature.Latest, nil)
	if err != nil || h.Node != "ns1" || h.TakenAt.Hour() != 2 || s.Pools.Len() != 1 {
		t.Errorf("ReadBackupWithin() gave the header %+v, %v; want ns1's backup from hour 2, with one pool", h, err)
	}

	// A new process continues the schedule.
	next := newTestBackupScheduler(t, b.Config)
	next.Config.Dir = b.Config.Dir
	next.writeIfDue(h.TakenAt.Add(59 * time.Minute))
	if len(backupFiles(t, b.Config.Dir)) != 3 || next.LatestUnix() != float64(h.TakenAt.Unix()) {
		t.Errorf("after a restart there are %q", backupFiles(t, b.Config.Dir))
	}
}

// A clock that was ahead for a while causes no missed backups once it is corrected.
func TestBackupsAfterWrongClock(t *testing.T) {
	b := newTestBackupScheduler(t, nodeconfig.Backup{Every: units.Duration(time.Hour), Keep: 3})
	now := time.Date(2026, 1, 2, 3, 0, 0, 0, time.UTC)
	for _, at := range []time.Duration{-time.Hour, 365 * 24 * time.Hour, 0, time.Minute, 2 * time.Minute, time.Hour} {
		b.writeIfDue(now.Add(at))
	}
	if got := strings.Join(backupFiles(t, b.Config.Dir), " "); got != "ns1-20260102T020000Z.backup ns1-20260102T030000Z.backup ns1-20260102T040000Z.backup" {
		t.Errorf("there are %s", got)
	}
}

// A failure is reported until a backup succeeds, and leaves no partial file.
func TestBackupsFail(t *testing.T) {
	b := newTestBackupScheduler(t, nodeconfig.Backup{PassphraseFile: filepath.Join(t.TempDir(), "passphrase")})
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	b.writeIfDue(now)
	if w := b.Warnings(); !errors.Is(b.LastError(), os.ErrNotExist) || len(w) != 1 || !strings.Contains(w[0], "cannot write backups to "+b.Config.Dir+" (there is none): ") {
		t.Errorf("warnings = %q, last error = %v; want ErrNotExist, and one warning that there is no backup",
			w, b.LastError())
	}
	if err := os.WriteFile(b.Config.PassphraseFile, []byte("correct horse battery\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	b.writeIfDue(now.Add(backupRetry / 2))
	if b.LastError() == nil {
		t.Error("it is tried again at once")
	}

	b.writeIfDue(now.Add(backupRetry))
	if b.LastError() != nil || b.Warnings() != nil || len(backupFiles(t, b.Config.Dir)) != 1 {
		t.Errorf("%v, and there are %q", b.LastError(), backupFiles(t, b.Config.Dir))
	}
	if err := os.RemoveAll(b.Config.Dir); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(b.Config.Dir, nil, 0o600); err != nil { // a file where the directory was
		t.Fatal(err)
	}

	b.writeIfDue(now.Add(25 * time.Hour))
	if w := b.Warnings(); len(w) != 1 || !strings.Contains(w[0], "the newest is from 2026-01-02T03:05:05Z") {
		t.Errorf("warnings = %q, want one that gives the time of the newest backup", w)
	}
}

func TestBackupsLeaveRoomOnTheDisk(t *testing.T) {
	b := newTestBackupScheduler(t, nodeconfig.Backup{Keep: 1})
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	b.writeIfDue(now)

	t.Cleanup(func() { diskSpace = host.DiskSpace })
	diskSpace = func(dir string) (left, of uint64) { // the new file takes the disk below the reserve
		files, _ := os.ReadDir(dir)
		return diskReserve + 1 - uint64(len(files)), 1 << 40
	}

	b.writeIfDue(now.Add(25 * time.Hour))
	files := backupFiles(t, b.Config.Dir)
	if w := b.Warnings(); len(files) != 1 || files[0] != "ns1-20260102T030405Z.backup" || len(w) != 1 || !strings.Contains(w[0], "MiB left") {
		t.Errorf("got the files %q and the warnings %q, want only the first backup, and a warning", files, w)
	}
}

func TestScheduledBackupsAreInTheNodesAuditLog(t *testing.T) {
	b, log := newTestBackupScheduler(t, nodeconfig.Backup{}), NewAuditLog(t.TempDir())
	b.Audit = log.Note
	b.writeIfDue(time.Now())
	if list, err := log.Acts(); err != nil || len(list) != 1 || list[0].Kind != auditlog.LocalBackup {
		t.Errorf("the log has %+v (%v)", list, err)
	}
}

// A lost cluster's backups on shared storage neither stand in for the new cluster's, nor are they deleted.
func TestBackupsOfAnotherCluster(t *testing.T) {
	b := newTestBackupScheduler(t, nodeconfig.Backup{Keep: 1})
	synctest.Test(t, func(t *testing.T) {
		runAnew(t, b, time.Minute)
		b.State().Cluster.ID = "new"
		if status := runAnew(t, b, time.Second).Status(); status.File != "" || status.Current {
			t.Errorf("the new cluster reports %+v, want no backup", status)
		}

		runAnew(t, b, time.Minute)
		b.writeIfDue(time.Now().Add(24 * time.Hour))
	})

	if got := strings.Join(backupFiles(t, b.Config.Dir), " "); got != "ns1-20000101T000010Z.backup ns1-20000102T000201Z.backup" {
		t.Errorf("there are %s, want the lost cluster's backup and the new one's second", got)
	}
}

// A restore is backed up at once, without displacing the backups that its operator may still want to try.
func TestBackupsAfterRestore(t *testing.T) {
	b := newTestBackupScheduler(t, nodeconfig.Backup{Keep: 1})
	state := b.State()
	state.Pools.Delete("web")
	state.Services.Delete("www.example.com")
	b.State = func() *policy.State { return state }

	apply := func(body change.Body) {
		next, out, err := change.Apply(state, state.Index+1, change.Change{Actor: "anna", Body: body})
		if err != nil || out.Refused != nil {
			t.Fatalf("applying %s: error %v, refusal %v; want neither", change.KindOf(body), err, out.Refused)
		}
		state = next
	}
	edit := change.PutObject{Config: policy.Config{Regions: []policy.Region{{Name: "sa"}}}}
	restore, err := change.NewRestore(state, backup.Header{Feature: state.Feature})
	nodetest.Must(t, err)

	check := func(want string) {
		t.Helper()
		got := strings.NewReplacer("ns1-200001", "", "Z.backup", "").Replace(strings.Join(backupFiles(t, b.Config.Dir), " "))
		if got != want {
			t.Errorf("there are backups from %s, want %s", got, want)
		}
	}

	synctest.Test(t, func(t *testing.T) {
		runAnew(t, b, time.Minute)
		apply(edit)
		running := runAnew(t, b, time.Minute)
		check("01T000010")

		apply(restore)
		running.writeIfDue(time.Now())
		running.writeIfDue(time.Now().Add(time.Second))
		check("01T000010 01T000200")

		runAnew(t, b, time.Minute)
		apply(edit)
		apply(restore) // while the node is off
		apply(edit)
		running = runAnew(t, b, time.Minute)
		check("01T000010 01T000300")

		running.writeIfDue(time.Now().Add(24 * time.Hour))
		check("02T000400")
	})
}
