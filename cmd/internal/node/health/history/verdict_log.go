package history

import (
	"encoding/json"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

const (
	maxVerdictLogBytes = 16 << 20
	maxVerdictChanges  = 1000 // the most that VerdictChanges returns
	maxQueue           = 1 << 14
)

// AddVerdictChange queues a verdict change for writing. It never blocks, and drops the change if the disk cannot keep up.
func (s *Store) AddVerdictChange(e policy.VerdictEvent) {
	select {
	case s.queue <- e:
	default:
	}
}

// writeVerdictChange appends e to the verdict log as a line of JSON. It logs a failure instead of returning it.
func (s *Store) writeVerdictChange(e policy.VerdictEvent) {
	line, err := json.Marshal(e)
	if err == nil {
		err = s.verdicts.append(append(line, '\n'))
	}
	if err != nil {
		s.mu.Lock()
		s.logWriteFailure(err)
		s.mu.Unlock()
	}
}

// VerdictChanges returns up to 1000 changes of a check's verdict between from and to on the state's clock, newest first.
func (s *Store) VerdictChanges(check string, from, to int64) ([]policy.VerdictEvent, error) {
	name, _ := json.Marshal(check) // a string always encodes
	var list []policy.VerdictEvent
	err := s.verdicts.grep(name, func(line []byte) {
		var e policy.VerdictEvent
		if json.Unmarshal(line, &e) != nil || e.Check != check || e.At.UnixNano() < from || e.At.UnixNano() > to {
			return // torn by a crash, about another check, or out of range
		}

		list = append(list, e)
		if len(list) > 2*maxVerdictChanges {
			list = slices.Delete(list, 0, maxVerdictChanges)
		}
	})

	slices.Reverse(list)
	return list[:min(len(list), maxVerdictChanges)], err
}
