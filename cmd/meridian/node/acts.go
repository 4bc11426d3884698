package node

import (
	"bufio"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
)

const (
	maxActs  = 1 << 20 // bytes; one rotated file is kept as well
	maxShown = 1000
)

// acts is a node's own audit log, for actions that never go through Raft. It uses two files of bounded size.
type acts struct {
	dir   string
	mutex sync.Mutex
}

// newActs returns the audit log in the directory dir.
func newActs(dir string) *acts { return &acts{dir: dir} }

// Note appends an entry, and returns once it is on disk.
func (a *acts) Note(act policy.Act) error {
	line, err := json.Marshal(act)
	if err != nil {
		return err
	}
	a.mutex.Lock()
	defer a.mutex.Unlock()
	path := filepath.Join(a.dir, actsFile)
	if st, err := os.Stat(path); err == nil && st.Size()+int64(len(line)) >= maxActs {
		if err := os.Rename(path, path+".old"); err != nil {
			return err
		}
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(append(line, '\n'))
	if err == nil {
		err = f.Sync()
	}
	if e := f.Close(); err == nil {
		err = e
	}
	return err
}

// Acts returns the latest entries, newest first. It skips lines that a crash has truncated.
func (a *acts) Acts() (list []policy.Act, err error) {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	for _, name := range []string{actsFile + ".old", actsFile} {
		f, err := os.Open(filepath.Join(a.dir, name))
		if os.IsNotExist(err) {
			continue
		}
		if err != nil {
			return nil, err
		}
		lines := bufio.NewScanner(io.LimitReader(f, 2*maxActs))
		lines.Buffer(nil, maxActs)
		for lines.Scan() {
			var act policy.Act
			if json.Unmarshal(lines.Bytes(), &act) == nil && !act.At.IsZero() {
				list = append(list, act)
			}
		}
		f.Close()
	}
	for i, j := 0, len(list)-1; i < j; i, j = i+1, j-1 {
		list[i], list[j] = list[j], list[i]
	}
	return list[:min(len(list), maxShown)], nil
}
