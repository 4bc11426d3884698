// Package auditlog defines the entries of the audit log, and the hash chain that shows whether one was altered. It knows
// nothing of the changes that they describe: package change writes them. Start reading at [Entry] and [Keeper.Append].
package auditlog

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// Limits on the audit log in State. Older entries are evicted; a [Keeper] saves some of them.
const (
	MaxEntries   = 10_000   // entries
	MaxSize      = 64 << 20 // bytes of all entries; the newest is always kept
	MaxEditsSize = 24 << 20 // bytes of one entry's edits; a larger change is logged without them, and cannot be rolled back

	// Any writer can cause unlimited refusals, which must not evict the entries of successful changes.
	MaxRefusals    = MaxEntries / 5 // refusals kept; further ones are only counted
	MaxRefusalSize = 2 << 10        // bytes of a refusal's explanation
)

// Head summarizes the audit log: its newest entry, its oldest retained entry, and its size.
type Head struct {
	Seq   uint64 `json:"seq"`             // sequence number of the newest entry
	Hash  string `json:"hash"`            // hash of the newest entry
	First uint64 `json:"first"`           // sequence number of the oldest retained entry
	Base  string `json:"base,omitempty"`  // hash of the entry before First; "" when there was none
	Since uint64 `json:"since,omitempty"` // the earliest revision that a rollback can reach
	Size  int    `json:"size,omitempty"`  // bytes of the retained entries

	Refused int `json:"refused,omitempty"` // refusals among the retained entries
	Missed  int `json:"missed,omitempty"`  // unrecorded refusals since the newest entry
}

// Record is an audit entry in stored form. Entry holds exactly the bytes that Hash covers.
type Record struct {
	Seq   uint64          `json:"seq"`
	Hash  string          `json:"hash"` // ChainHash of the previous record's hash and Entry
	Entry json.RawMessage `json:"entry"`
	Note  string          `json:"note,omitempty"` // explains a refusal, from feature.Codes; no hash covers it
}

// ChainHash returns the hash of an audit entry, given the previous entry's hash. It is the hexadecimal SHA-256 of the
// previous hash (in hexadecimal), a line feed and the entry's bytes (S-20).
func ChainHash(before string, entry []byte) string {
	h := sha256.New()
	h.Write([]byte(before))
	h.Write([]byte{'\n'})
	h.Write(entry)
	return hex.EncodeToString(h.Sum(nil))
}

// Entry records what one change did, who made it and why.
type Entry struct {
	Seq      uint64   `json:"seq"`
	Index    uint64   `json:"index"`              // of the change in the Raft log
	Clock    int64    `json:"clock"`              // state clock, in nanoseconds; close to Unix time
	Actor    string   `json:"actor,omitempty"`    // a token ID, a user, or a node for the leader's own changes
	From     string   `json:"from,omitempty"`     // the caller's address
	Request  string   `json:"request,omitempty"`  // request ID
	Kind     string   `json:"kind"`               // of the change, such as "config.put"
	Object   string   `json:"object,omitempty"`   // the object changed, if there is just one
	Reason   string   `json:"reason,omitempty"`   // given by the caller
	Override []string `json:"override,omitempty"` // names of the safety rules that the change was allowed to break
	Forced   bool     `json:"forced,omitempty"`   // it drained with force, from feature.ForcedDrains
	Revision uint64   `json:"revision,omitempty"` // the revision created; 0 if none
	Undoes   uint64   `json:"undoes,omitempty"`   // the revision that it undid, from feature.Undos
	Refused  string   `json:"refused,omitempty"`  // why nothing changed; from feature.Codes, only the kind and the broken rules
	Code     string   `json:"code,omitempty"`     // the kind of refusal, from feature.Codes
	Note     string   `json:"-"`                  // Record.Note
	Down     []string `json:"down,omitempty"`     // the endpoints that were down when it removed them or changed their probes, or a monitor for most of its own
	Edits    []Edit   `json:"edits,omitempty"`
	Omitted  int      `json:"omitted,omitempty"` // number of edits that were too large to keep
	Missed   int      `json:"missed,omitempty"`  // number of preceding refusals that were over the limit and have no entry
}

// Edit records the change of one object. It holds the old value and only a hash of the new one, which can be found
// in State or in the next entry that changed the object.
type Edit struct {
	Object string          `json:"object"`           // "service/www.example.com", "zone/example.com", "rrset/www.example.com/1" (the type's number)
	Zone   string          `json:"zone,omitempty"`   // only for an RRset
	Before json.RawMessage `json:"before,omitempty"` // absent if the object was created
	After  string          `json:"after,omitempty"`  // Sum of the new value; absent if the object was deleted
	// Position is the index in its pool from which an endpoint was deleted.
	Position int `json:"position,omitempty"`
}

// Endpoint returns the pool and name of the edited object if it is a single endpoint, such as "endpoint/web/a".
func (e Edit) Endpoint() (pool, name string, ok bool) {
	rest, ok := strings.CutPrefix(e.Object, "endpoint/")
	if !ok {
		return "", "", false
	}
	return strings.Cut(rest, "/")
}

// Whole returns the ID of the edited object, or for a single endpoint that of its pool.
func (e Edit) Whole() string {
	if pool, _, ok := e.Endpoint(); ok {
		return "pool/" + pool
	}
	return e.Object
}

// ID returns a key that is unique among an entry's edits. It includes the zone, because a name can have records in two
// zones.
func (e Edit) ID() string {
	if e.Zone == "" {
		return e.Object
	}
	return e.Object + " in " + e.Zone
}

// Sum returns the first 16 bytes of the SHA-256 of an object's JSON, in hexadecimal, or "" for nil.
func Sum(object json.RawMessage) string {
	if object == nil {
		return ""
	}
	sum := sha256.Sum256(object)
	return hex.EncodeToString(sum[:16])
}

// Key returns the key in State.Audit for a sequence number.
func Key(seq uint64) string { return fmt.Sprintf("%016x", seq) }

// Decode parses the record's entry.
func (r Record) Decode() (e Entry, err error) {
	err = json.Unmarshal(r.Entry, &e)
	e.Note = r.Note
	return e, err
}

// Refusal returns the explanation of a refusal, or "" if the change was made.
func (e Entry) Refusal() string {
	if e.Refused == "" {
		return ""
	}
	return cmp.Or(e.Note, e.Refused)
}

// Check verifies that the record follows the one whose hash is before ("" for the first record), and returns its entry.
func (r Record) Check(before string) (Entry, error) {
	e, err := r.Decode()
	switch {
	case ChainHash(before, r.Entry) != r.Hash:
		return e, apierr.Errorf(apierr.Conflict, "entry %d was altered: its hash does not match", r.Seq)
	case err != nil || e.Seq != r.Seq:
		return e, apierr.Errorf(apierr.Conflict, "entry %d was altered: it claims to be entry %d", r.Seq, e.Seq)
	}
	return e, nil
}

// Line is one line of an audit export.
type Line struct {
	Record
	Prev  string                     `json:"prev"`            // the previous record's hash
	After map[string]json.RawMessage `json:"after,omitempty"` // the objects' new values by Edit.ID, where known
}
