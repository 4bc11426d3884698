package datadir

import (
	"bufio"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"sync"

	"github.com/meridian-gtm/meridian/policy/auditlog"
)

const (
	maxAuditBytes   = 1 << 20 // bytes; one rotated file is kept as well
	maxAuditEntries = 1000
)

// AuditLog is a node's own audit log, for actions that never go through Raft. It uses two files of bounded size.
type AuditLog struct {
	directory string
	mutex     sync.Mutex
}

// NewAuditLog returns the audit log in the directory dir.
func NewAuditLog(dir string) *AuditLog { return &AuditLog{directory: dir} }

// Note appends an entry, and returns once it is on disk.
func (l *AuditLog) Note(act auditlog.LocalEntry) error {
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
