package auditlog

import (
	"encoding/json"

	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/statehash"
)

// Append adds an entry to records, evicts the oldest entries that exceed the limits, and returns the new head.
// last is the current head, or nil for an empty log, and revision is the current revision.
//
// It moves the evicted records of successful changes to k.Kept, unless that is nil.
func (k Keeper) Append(records *Table, last *Head, revision uint64, e Entry) *Head {
	var head Head
	if last != nil {
		head = *last
	} else {
		head.First, head.Since = 1, revision
		if e.Revision != 0 {
			head.Since = e.Revision - 1
		}
	}

	if e.Refused != "" {
		if head.Refused >= MaxRefusals {
			head.Missed++
			return &head
		}
		head.Refused++
		e.Refused = message.Truncate(e.Refused, MaxRefusalSize)
		e.Note = message.Truncate(e.Note, MaxRefusalSize)
	}

	e.Missed, head.Missed = head.Missed, 0
	head.Seq++
	e.Seq = head.Seq

	entry, err := json.Marshal(e)
	if err != nil {
		panic("auditlog: cannot encode an entry: " + err.Error()) // cannot happen: it holds only strings, numbers and valid JSON
	}

	r := Record{Seq: e.Seq, Hash: ChainHash(head.Hash, entry), Entry: entry, Note: e.Note}
	head.Hash = r.Hash
	head.Size += len(entry)
	records.Set(Key(e.Seq), r)

	for records.Len() > 1 && (records.Len() > MaxEntries || head.Size > MaxSize) {
		for key, old := range records.All {
			records.Delete(key)
			head.First = old.Seq + 1
			head.Base = old.Hash
			head.Size -= len(old.Entry)
			if e, err := old.Decode(); err == nil {
				head.Since = max(head.Since, e.Revision)
				if e.Refused != "" {
					head.Refused--
				} else if k.Kept != nil {
					k.keep(old, e)
				}
			}
			break
		}
	}

	if e.Omitted > 0 && e.Revision != 0 {
		head.Since = e.Revision // earlier revisions can no longer be restored
	}
	return &head
}

// StateHash returns an audit record's contribution to the state hash. It is not the hash of the audit chain.
func StateHash(key string, r Record) uint64 {
	return statehash.Bytes(key, []byte(Key(r.Seq)), []byte(r.Hash), r.Entry)
}
