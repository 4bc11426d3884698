package activity

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"

	"github.com/meridian-gtm/meridian/policy"
)

// cursorSize is the size of a saved cursor, which is padded so that it can be overwritten in place.
const cursorSize = 256

// A cursor identifies the last audit entry that a node has logged, and the state in which it found that entry.
type cursor struct {
	Seq   uint64 `json:"seq"`
	Hash  string `json:"hash"`
	Epoch uint64 `json:"epoch"`
	Index uint64 `json:"index"`
	Clock int64  `json:"clock"`
}

// loadCursor reads a cursor. If the file is missing or damaged, it returns the zero cursor: copies are better than a gap.
func loadCursor(path string) (c cursor) {
	data, err := os.ReadFile(path)
	if err != nil || json.Unmarshal(data, &c) != nil {
		return cursor{}
	}
	return c
}

// save overwrites the file without waiting for the disk, which is cheap enough to follow every line.
func (c cursor) save(path string) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}

	data, _ := json.Marshal(c) // these types always encode
	_, err = fmt.Fprintf(f, "%-*s\n", cursorSize-1, data)
	return errors.Join(err, f.Truncate(cursorSize), f.Close())
}

// isAfter reports whether s is a state that the node has been through before, and now replays. A cluster that has gone
// back also has an earlier index, but its clock runs on.
func (c cursor) isAfter(s *policy.State) bool {
	return s.Position().Before(policy.Position{Epoch: c.Epoch, Index: c.Index}) && s.Clock <= c.Clock
}
