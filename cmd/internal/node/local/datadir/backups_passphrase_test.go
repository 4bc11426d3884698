package datadir

import (
	"bytes"
	"context"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/backup"
)

func mustSeal(t *testing.T, d *Dir, name, value string) []byte {
	t.Helper()
	sealed, err := d.Seal(name, []byte(value))
	nodetest.Must(t, err)
	return sealed
}

// runAnew runs a new process's scheduler with the settings of b for a while.
func runAnew(t *testing.T, b *BackupScheduler, d time.Duration) *BackupScheduler {
	next := &BackupScheduler{Config: b.Config, Node: b.Node, State: b.State, Dir: b.Dir, Log: b.Log, Audit: b.Audit}
	ctx, cancel := context.WithTimeout(t.Context(), d)
	defer cancel()

	nodetest.Must(t, next.Run(ctx))
	return next
}

// checkNewest checks the number of backups, and that the newest is current and has the passphrase that is in the file.
func checkNewest(t *testing.T, b *BackupScheduler, files int, kind, want string) {
	t.Helper()
	status := b.Status()
	text := want
	if b.Config.PassphraseFile != "" {
		text, _ = readPassphrase(b.Config.PassphraseFile)
	}
	if n := len(backupFiles(t, b.Config.Dir)); n != files || !status.Current || status.Passphrase != kind || text != want {
		t.Fatalf("got %d backups, %+v and %q; want %d, a current one of the kind %s, and %q", n, status, text, files, kind, want)
	}

	data, err := os.ReadFile(status.File)
	nodetest.Must(t, err)
	h, err := backup.Check(bytes.NewReader(data))
	nodetest.Must(t, err)

	if key, err := h.Lock.DeriveKey(want); err != nil || key.Check() != h.KeyCheck {
		t.Errorf("%q does not open %s (%v)", want, status.File, err)
	}
}

func TestBackupsHaveTheClustersPassphrase(t *testing.T) {
	b := newTestBackupScheduler(t, nodeconfig.Backup{})
	b.writeIfDue(time.Now())
	checkNewest(t, b, 1, policy.PassphraseCluster, derivedPassphrase(b.Dir.Key()))
	if b.Dir.Has(PassphraseFile) {
		t.Error("the passphrase was written to a file that node.yaml does not name")
	}
}

func TestBackupsWithPassphraseSavedOnWindows(t *testing.T) {
	b := newTestBackupScheduler(t, nodeconfig.Backup{})
	b.Config.PassphraseFile = b.Dir.Path("own")
	nodetest.Must(t, b.Dir.Write("own", []byte("\ufeffwritten by hand \r\n  \r\n")))
	b.writeIfDue(time.Now())
	checkNewest(t, b, 1, policy.PassphraseOwn, "written by hand")
}

func TestBackupsFollowThePassphrase(t *testing.T) {
	b := newTestBackupScheduler(t, nodeconfig.Backup{})
	b.Config.PassphraseFile = b.Dir.Path(PassphraseFile)
	nodetest.Must(t, b.Dir.savePassphrase(derivedPassphrase(b.Dir.Key())))
	c := &b.State().Cluster

	synctest.Test(t, func(t *testing.T) {
		c.Passphrase = mustSeal(t, b.Dir, policy.PassphraseSealName, "the one that was set")
		checkNewest(t, runAnew(t, b, time.Second), 1, policy.PassphraseCluster, "the one that was set")

		old := b.Dir.Key()
		oldSecret := mustSeal(t, b.Dir, "probe", "value")
		b.Dir.SetKey(RandomBytes(KeySize))
		*c = policy.Cluster{
			CAKey:          mustSeal(t, b.Dir, AuthorityKeyName, "key"),
			OldKeys:        [][]byte{mustSeal(t, b.Dir, policy.OldKeySealName, string(old))},
			OldPassphrases: [][]byte{c.Passphrase},
			Rekey:          &policy.Rekey{Generation: 1, Step: policy.RekeySwitch},
		}

		if value, err := b.Dir.UnsealRetired(b.State(), "probe", oldSecret); string(value) != "value" {
			t.Errorf("UnsealRetired() = %q, %v; want the old secret", value, err)
		}
		if status := runAnew(t, b, time.Minute).Status(); status.Current {
			t.Errorf("during a rekey, got %+v, want no current backup", status)
		}

		c.Rekey.Step = policy.RekeyDone
		runAnew(t, b, time.Second)
		checkNewest(t, runAnew(t, b, time.Minute), 2, policy.PassphraseCluster, derivedPassphrase(b.Dir.Key()))

		nodetest.Must(t, b.Dir.savePassphrase("edited while it was off"))
		runAnew(t, b, time.Minute)
		checkNewest(t, runAnew(t, b, time.Minute), 3, policy.PassphraseOwn, "edited while it was off")
	})
}

func TestBackupsKeepHandWrittenPassphrase(t *testing.T) {
	b := newTestBackupScheduler(t, nodeconfig.Backup{Keep: 1})
	b.Config.PassphraseFile = b.Dir.Path(PassphraseFile)
	b.State().Cluster.Passphrase = mustSeal(t, b.Dir, policy.PassphraseSealName, "the one that was set")
	nodetest.Must(t, b.Dir.savePassphrase("written by hand"))

	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	b.writeIfDue(now)
	checkNewest(t, b, 1, policy.PassphraseOwn, "written by hand")

	nodetest.Must(t, b.Dir.Remove(PassphraseFile))
	b.writeIfDue(now.Add(time.Millisecond))
	b.writeIfDue(now.Add(time.Second))
	checkNewest(t, b, 1, policy.PassphraseCluster, "the one that was set")
}

func TestBackupsWarnOfRetiredPassphrase(t *testing.T) {
	b := newTestBackupScheduler(t, nodeconfig.Backup{})
	b.Config.PassphraseFile = b.Dir.Path("copy")
	b.State().Cluster.Passphrase = mustSeal(t, b.Dir, policy.PassphraseSealName, "the one that was set")
	nodetest.Must(t, b.Dir.Write("copy", []byte(derivedPassphrase(b.Dir.Key()))))

	b.writeIfDue(time.Now())
	if files := backupFiles(t, b.Config.Dir); len(files) != 1 || b.Warnings() == nil || b.Status().Passphrase != policy.PassphraseRetired {
		t.Errorf("got the backups %q and %+v, want one, and a warning", files, b.Status())
	}
}
