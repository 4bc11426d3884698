package change

import (
	"bytes"
	"encoding/json"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/backup"
)

// FuzzRestore replaces the value of one frame of a state, and restores a backup of the result. It rewrites the backup,
// so that its checksums are right and the damage reaches validation.
func FuzzRestore(f *testing.F) {
	full := backupState(fullState(f), false)
	var frames []stateFrame
	for _, table := range tables {
		table.Each(full, func(key string, v any) {
			value, _ := json.Marshal(v)
			frames = append(frames, stateFrame{table, key, value})
		})
	}

	for i, frame := range frames {
		f.Add(uint8(i), frame.value)
	}

	empty := policy.NewState()
	empty.Feature = full.Feature
	f.Fuzz(func(t *testing.T, at uint8, value []byte) {
		s, frame := full.Clone(), frames[int(at)%len(frames)]
		if frame.table.Read(s, frame.key, value) != nil {
			return
		}

		body, err := NewRestore(s, backup.Header{Feature: s.Feature})
		if err != nil {
			return
		}

		_, _, plain := ReadBackupWithin(bytes.NewReader(body.Data), s.Feature, nil)
		_, _, metered := ReadBackupWithin(bytes.NewReader(body.Data), s.Feature, func(int64) error { return nil })
		if (plain == nil) != (metered == nil) {
			t.Fatalf("the API reads %v, but Apply reads %v", metered, plain)
		}

		body.Controls = true
		if _, _, err := Apply(empty, 1, Change{Body: body}); err != nil {
			t.Fatal(err)
		}
	})
}

type stateFrame struct {
	table policy.Table
	key   string
	value []byte
}
