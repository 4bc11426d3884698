package datadir

import (
	"bufio"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

const (
	maxAuditBytes   = 1 << 20 // bytes; one rotated file is kept as well
	maxAuditEntries = auditlog.MaxLocalEntries

	auditTimeout    = time.Second // for one entry to reach the disk
	maxOverdueNotes = 100         // entries that wait in memory for a hanging disk
)

var (
	errAuditLate    = errors.New("the disk is slow or hangs; the entry will be written once it responds")
	errAuditDropped = errors.New("the disk hangs, and too many entries are waiting for it")
)

// AuditLog is a node's own audit log, for actions that never go through Raft. It uses two files of bounded size.
type AuditLog struct {
	directory string
	mutex     sync.Mutex   // held while the files are in use
	overdue   atomic.Int32 // entries that Note has stopped waiting for
}

// NewAuditLog returns the audit log in the directory dir.
func NewAuditLog(dir string) *AuditLog { return &AuditLog{directory: dir} }

// Note appends an entry, and returns once it is on disk. A break-glass drain comes after its entry, so Note waits only
// for a second, and not at all while an earlier entry is overdue.
func (l *AuditLog) Note(act auditlog.LocalEntry) error {
	overdue := l.overdue.Load()
	if overdue >= maxOverdueNotes {
		return errAuditDropped
	}

	written := make(chan error, 1)
	go func() { written <- l.write(act) }()

	if overdue == 0 {
		select {
		case err := <-written:
			return err
		case <-time.After(auditTimeout):
		}
	}

	l.overdue.Add(1)
	go func() {
		<-written
		l.overdue.Add(-1)
	}()
	return errAuditLate
}

// write appends an entry and syncs it.
func (l *AuditLog) write(act auditlog.LocalEntry) error {
	conn, err := json.Marshal(act)
	if err != nil {
		return err
	}

	l.mutex.Lock()
	defer l.mutex.Unlock()

	path := filepath.Join(l.directory, AuditFile)
	if st, err := os.Stat(path); err == nil && st.Size()+int64(len(conn)) >= maxAuditBytes {
		if err := os.Rename(path, path+".old"); err != nil {
			return err
		}
	}

	f, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}

	_, err = f.Write(append(conn, '\n'))
	if err == nil {
		err = f.Sync()
	}
	if e := f.Close(); err == nil {
		err = e
	}
	return err
}

// Acts returns the latest entries, newest first. It skips lines that a crash has truncated.
func (l *AuditLog) Acts() (list []auditlog.LocalEntry, err error) {
	l.mutex.Lock()
	defer l.mutex.Unlock()

	for _, name := range []string{AuditFile + ".old", AuditFile} {
		f, err := os.Open(filepath.Join(l.directory, name))
		if os.IsNotExist(err) {
			continue
		}
		if err != nil {
			return nil, err
		}

		lines := bufio.NewScanner(io.LimitReader(f, 2*maxAuditBytes))
		lines.Buffer(nil, maxAuditBytes)
		for lines.Scan() {
			var act auditlog.LocalEntry
			if json.Unmarshal(lines.Bytes(), &act) == nil && !act.At.IsZero() {
				list = append(list, act)
			}
		}
		f.Close()
	}

	for i, j := 0, len(list)-1; i < j; i, j = i+1, j-1 {
		list[i], list[j] = list[j], list[i]
	}
	return list[:min(len(list), maxAuditEntries)], nil
}
