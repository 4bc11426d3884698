package node

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
)

// scheduled returns a scheduler that backs up a fixed state into a new directory.
func scheduled(t *testing.T, cfg Backup) *backups {
	cfg.Dir = filepath.Join(t.TempDir(), "new")
	node := Config{Node: "ns1", DataDir: "/d", Backup: cfg}
	must(t, node.Complete())
	s := stateWith(1)
	s.Feature = policy.FeatureLevel
	return &backups{cfg: node.Backup, node: "ns1", state: func() *policy.State { return s }, log: quiet(), audit: newActs(t.TempDir()).Note}
}

// files lists the files in dir, and checks that only their owner can read them.
func files(t *testing.T, dir string) (names []string) {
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
	b := scheduled(t, Backup{Every: policy.Duration(time.Hour), Keep: 2})
	synctest.Test(t, func(t *testing.T) {
		go func() { _ = b.Run(t.Context()) }()
		time.Sleep(time.Minute)
		others := filepath.Join(b.cfg.Dir, "ns1-b-20000101T000000Z.backup")
		if err := os.WriteFile(others, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		time.Sleep(150 * time.Minute)
		synctest.Wait()
	})
	got := files(t, b.cfg.Dir)
	if want := "ns1-20000101T010010Z.backup ns1-20000101T020010Z.backup ns1-b-20000101T000000Z.backup"; strings.Join(got, " ") != want {
		t.Fatalf("there are %q, want %s", got, want)
	}
	data, err := os.ReadFile(filepath.Join(b.cfg.Dir, got[1]))
	if err != nil {
		t.Fatal(err)
	}
	s, h, err := change.ReadBackup(bytes.NewReader(data), policy.FeatureLevel)
	if err != nil || h.Node != "ns1" || h.TakenAt.Hour() != 2 || s.Pools.Len() != 1 {
		t.Errorf("%+v, %v", h, err)
	}
	// A new process continues the schedule.
	next := scheduled(t, b.cfg)
	next.cfg.Dir = b.cfg.Dir
	next.look(h.TakenAt.Add(59 * time.Minute))
	if len(files(t, b.cfg.Dir)) != 3 || next.at() != float64(h.TakenAt.Unix()) {
		t.Errorf("after a restart there are %q", files(t, b.cfg.Dir))
	}
}

// A clock that was ahead for a while causes no missed backups once it is corrected.
func TestBackupsAfterWrongClock(t *testing.T) {
	b := scheduled(t, Backup{Every: policy.Duration(time.Hour), Keep: 3})
	now := time.Date(2026, 1, 2, 3, 0, 0, 0, time.UTC)
	for _, at := range []time.Duration{-time.Hour, 365 * 24 * time.Hour, 0, time.Minute, 2 * time.Minute, time.Hour} {
		b.look(now.Add(at))
	}
	if got := strings.Join(files(t, b.cfg.Dir), " "); got != "ns1-20260102T020000Z.backup ns1-20260102T030000Z.backup ns1-20260102T040000Z.backup" {
		t.Errorf("there are %s", got)
	}
}

// A failure is reported until a backup succeeds, and leaves no partial file.
func TestBackupsFail(t *testing.T) {
	b := scheduled(t, Backup{PassphraseFile: filepath.Join(t.TempDir(), "passphrase")})
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	b.look(now)
	if w := b.warnings(); !errors.Is(b.failed(), os.ErrNotExist) || len(w) != 1 || !strings.Contains(w[0], "cannot write backups to "+b.cfg.Dir+" (there is none): ") {
		t.Errorf("%q, %v", w, b.failed())
	}
	if err := os.WriteFile(b.cfg.PassphraseFile, []byte("correct horse battery\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	b.look(now.Add(backupRetry / 2))
	if b.failed() == nil {
		t.Error("it is tried again at once")
	}
	b.look(now.Add(backupRetry))
	if b.failed() != nil || b.warnings() != nil || len(files(t, b.cfg.Dir)) != 1 {
		t.Errorf("%v, and there are %q", b.failed(), files(t, b.cfg.Dir))
	}
	if err := os.RemoveAll(b.cfg.Dir); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(b.cfg.Dir, nil, 0o600); err != nil { // a file where the directory was
		t.Fatal(err)
	}
	b.look(now.Add(25 * time.Hour))
	if w := b.warnings(); len(w) != 1 || !strings.Contains(w[0], "the newest is from 2026-01-02T03:05:05Z") {
		t.Errorf("%q", w)
	}
}

func TestScheduledBackupsAreInTheNodesAuditLog(t *testing.T) {
	b, log := scheduled(t, Backup{}), newActs(t.TempDir())
	b.audit = log.Note
	b.look(time.Now())
	if list, err := log.Acts(); err != nil || len(list) != 1 || list[0].Kind != policy.ActBackup {
		t.Errorf("the log has %+v (%v)", list, err)
	}
}
