package auditlog

import (
	"encoding/json"

	"github.com/meridian-gtm/meridian/policy/cowtree"
)

// Limits on the entries that are kept after their eviction from the log.
const (
	maxKept     = MaxEntries / 5 // entries
	maxKeptSize = 8 << 10        // bytes of one entry; a larger one loses its edits
)

// keyLength is the length of a result of Key.
const keyLength = 16

// keep adds an evicted record, whose entry is e, to kept. Each pair of an actor and a kind of change is a writer, and
// room is made at the cost of the writer with the most entries. A busy program thus pushes out only its own.
func keep(kept *cowtree.Tree[Record], r Record, e Entry) {
	if len(r.Entry) > maxKeptSize {
		e.Omitted += len(e.Edits)
		e.Edits = nil
		r.Entry, _ = json.Marshal(e) // it has been encoded before
	}

	kept.Set(e.Actor+" "+e.Kind+" "+Key(r.Seq), r)
	if kept.Len() > maxKept {
		kept.Delete(oldestOfBusiest(kept))
	}
}

// A writerRun describes one writer's kept records, which are adjacent.
type writerRun struct {
	writer string
	count  int
	key    string // of the oldest record
	seq    uint64 // likewise
}

// oldestOfBusiest returns the key of the oldest record among the writers that have the most.
func oldestOfBusiest(kept *cowtree.Tree[Record]) string {
	var run, busiest writerRun
	for key, r := range kept.Refs {
		if writer := key[:max(0, len(key)-keyLength)]; writer != run.writer || run.count == 0 {
			run = writerRun{writer: writer, key: key, seq: r.Seq}
		}

		run.count++
		if run.count > busiest.count || (run.count == busiest.count && run.seq < busiest.seq) {
			busiest = run
		}
	}
	return busiest.key
}
