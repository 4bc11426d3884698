package datadir

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

// The local audit log is bounded, keeps the newest entries, and tolerates a truncated line.
func TestAuditLogRotation(t *testing.T) {
	a := NewAuditLog(t.TempDir())
	for i := range 6000 {
		if i%1000 != 0 { // bypass fsync, which is slow
			line := fmt.Sprintf(`{"at":"2026-01-02T03:04:05Z","kind":"refused","call":"GET /%d","text":"%s"}`+"\n",
				i, strings.Repeat("x", 400))
			f, err := os.OpenFile(filepath.Join(a.directory, AuditFile), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
			if err != nil {
				t.Fatal(err)
			}
			f.WriteString(line)
			f.Close()
			continue
		}

		if err := a.Note(auditlog.LocalEntry{At: time.Unix(int64(i), 0), Kind: auditlog.LocalRefused, Call: fmt.Sprintf("GET /%d", i)}); err != nil {
			t.Fatal(err)
		}
	}

	f, err := os.OpenFile(filepath.Join(a.directory, AuditFile), os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		t.Fatal(err)
	}

	f.WriteString(`{"at":"2026-`)
	f.Close()
	list, err := a.Acts()
	if err != nil || len(list) != maxAuditEntries || list[0].Call != "GET /5999" {
		t.Fatalf("Acts returned %d entries and error %v, want %d with GET /5999 first", len(list), err, maxAuditEntries)
	}

	files, _ := filepath.Glob(filepath.Join(a.directory, "*"))
	if len(files) != 2 {
		t.Errorf("after rotation the directory has the files %q, want two", files)
	}
	if err := a.Note(auditlog.LocalEntry{At: time.Unix(1, 0), Kind: auditlog.LocalBreakGlass, Call: "POST /controls"}); err != nil {
		t.Fatal(err)
	}
}

// A hanging disk holds up no caller, and gets the entries when it is back.
func TestAuditLogOnHangingDisk(t *testing.T) {
	a := NewAuditLog(t.TempDir())
	entry := auditlog.LocalEntry{At: time.Unix(1, 0), Kind: auditlog.LocalBreakGlass}

	a.mutex.Lock() // as a write that hangs does
	for range 3 {
		if err := a.Note(entry); err != errAuditLate {
			t.Errorf("Note returned %v, want %v", err, errAuditLate)
		}
	}
	a.mutex.Unlock()

	nodetest.Eventually(t, "no entry is overdue", func() bool { return a.overdue.Load() == 0 })
	if list, err := a.Acts(); err != nil || len(list) != 3 {
		t.Errorf("Acts returned %d entries and error %v, want 3", len(list), err)
	}
}
