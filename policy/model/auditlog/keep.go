package auditlog

import (
	"encoding/json"
	"strings"
)

//go:generate go run ../../base/cowtree/gen

// Limits on the entries that are kept after their eviction from the log.
const (
	maxKept     = MaxEntries / 5 // entries
	maxKeptSize = 8 << 10        // bytes of one entry; a larger one loses its edits
)

// keyLength is the length of a result of Key.
const keyLength = 16

// A Keeper saves the records that the log evicts. Each pair of an actor and a kind of change is a writer, and room is made
// at the cost of the writer with the most entries. A busy program thus pushes out only its own.
type Keeper struct {
	// Kept holds the newest records of each writer. They form no chain, and a large one no longer matches its hash.
	Kept *Table
	// IsJob, unless it is nil, selects actors that all count as one.
	IsJob func(actor string) bool
}

// keep adds an evicted record, whose entry is e.
func (k Keeper) keep(r Record, e Entry) {
	if len(r.Entry) > maxKeptSize {
		e.Omitted += len(e.Edits)
		e.Edits = nil
		r.Entry, _ = json.Marshal(e) // it has been encoded before
	}

	k.Kept.Set(e.Actor+" "+e.Kind+" "+Key(r.Seq), r)
	if k.Kept.Len() > maxKept {
		k.Kept.Delete(k.oldestOfBusiest())
	}
}

// A tally describes one writer's kept records.
type tally struct {
	count int
	key   string // of the oldest record
	seq   uint64 // likewise
}

// oldestOfBusiest returns the key of the oldest record among the writers that have the most.
//
// Jobs are recognized here, and not in the keys, because a token's life is known only when it has ended.
func (k Keeper) oldestOfBusiest() string {
	var own, busiest tally
	var writer string
	var current *tally
	jobs := map[string]*tally{} // by kind

	for key, r := range k.Kept.Refs {
		if next := key[:max(0, len(key)-keyLength)]; next != writer || current == nil { // a writer's keys are adjacent
			writer = next
			own = tally{}
			current = &own

			if actor, kind, _ := strings.Cut(writer, " "); k.IsJob != nil && k.IsJob(actor) {
				if jobs[kind] == nil {
					jobs[kind] = &tally{}
				}
				current = jobs[kind]
			}
		}

		if current.count == 0 || r.Seq < current.seq {
			current.key, current.seq = key, r.Seq
		}

		current.count++
		if current.count > busiest.count || (current.count == busiest.count && current.seq < busiest.seq) {
			busiest = *current
		}
	}
	return busiest.key
}
