package policy

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/internal/statehash"
)

// Limits on the audit log in State. Older entries are evicted, and survive only in exports.
const (
	MaxAudit      = 10_000   // entries
	MaxAuditSize  = 64 << 20 // bytes of all entries; the newest is always kept
	MaxAuditEdits = 24 << 20 // bytes of one entry's edits; a larger change is logged without them, and cannot be rolled back

	// Any writer can cause unlimited refusals, which must not evict the entries of successful changes.
	MaxAuditRefused = MaxAudit / 5 // refusals kept; further ones are only counted
	MaxAuditRefusal = 2 << 10      // bytes of a refusal's explanation
)

// AuditHead summarizes the audit log: its newest entry, its oldest retained entry, and its size.
type AuditHead struct {
	Seq   uint64 `json:"seq"`             // sequence number of the newest entry
	Hash  string `json:"hash"`            // hash of the newest entry
	First uint64 `json:"first"`           // sequence number of the oldest retained entry
	Base  string `json:"base,omitempty"`  // hash of the entry before First; "" when there was none
	Since uint64 `json:"since,omitempty"` // the earliest revision that a rollback can reach
	Size  int    `json:"size,omitempty"`  // bytes of the retained entries

	Refused int `json:"refused,omitempty"` // refusals among the retained entries
	Missed  int `json:"missed,omitempty"`  // unrecorded refusals since the newest entry
}

// AuditRecord is an audit entry in stored form. Entry holds exactly the bytes that Hash covers.
type AuditRecord struct {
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

// AuditEntry records what one change did, who made it and why.
type AuditEntry struct {
	Seq      uint64      `json:"seq"`
	Index    uint64      `json:"index"`              // of the change in the Raft log
	Clock    int64       `json:"clock"`              // state clock, in nanoseconds; close to Unix time
	Actor    string      `json:"actor,omitempty"`    // a token ID, a user, or a node for the leader's own changes
	From     string      `json:"from,omitempty"`     // the caller's address
	Request  string      `json:"request,omitempty"`  // request ID
	Kind     string      `json:"kind"`               // of the change, such as "config.put"
	Object   string      `json:"object,omitempty"`   // the object changed, if there is just one
	Reason   string      `json:"reason,omitempty"`   // given by the caller
	Override []string    `json:"override,omitempty"` // names of the safety rules that the change was allowed to break
	Revision uint64      `json:"revision,omitempty"` // the revision created; 0 if none
	Refused  string      `json:"refused,omitempty"`  // why nothing changed; from feature.Codes, only the kind and the broken rules
	Code     string      `json:"code,omitempty"`     // the kind of refusal, from feature.Codes
	Note     string      `json:"-"`                  // AuditRecord.Note
	Edits    []AuditEdit `json:"edits,omitempty"`
	Omitted  int         `json:"omitted,omitempty"` // number of edits that were too large to keep
	Missed   int         `json:"missed,omitempty"`  // number of preceding refusals that were over the limit and have no entry
}

// AuditEdit records the change of one object. It holds the old value and only a hash of the new one, which can be found
// in State or in the next entry that changed the object.
type AuditEdit struct {
	Object string          `json:"object"`           // "service/www.example.com", "zone/example.com", "rrset/www.example.com/1" (the type's number)
	Zone   string          `json:"zone,omitempty"`   // only for an dnszone.RRset
	Before json.RawMessage `json:"before,omitempty"` // absent if the object was created
	After  string          `json:"after,omitempty"`  // AuditSum of the new value; absent if the object was deleted
}

// ID returns a key that is unique among an entry's edits. It includes the zone, because a name can have records in two
// zones.
func (e AuditEdit) ID() string {
	if e.Zone == "" {
		return e.Object
	}
	return e.Object + " in " + e.Zone
}

// AuditSum returns the first 16 bytes of the SHA-256 of an object's JSON, in hexadecimal, or "" for nil.
func AuditSum(object json.RawMessage) string {
	if object == nil {
		return ""
	}
	sum := sha256.Sum256(object)
	return hex.EncodeToString(sum[:16])
}

// AuditKey returns the key in State.Audit for a sequence number.
func AuditKey(seq uint64) string { return fmt.Sprintf("%016x", seq) }

// Decode parses the record's entry.
func (r AuditRecord) Decode() (e AuditEntry, err error) {
	err = json.Unmarshal(r.Entry, &e)
	e.Note = r.Note
	return e, err
}

// Refusal returns the explanation of a refusal, or "" if the change was made.
func (e AuditEntry) Refusal() string {
	if e.Refused == "" {
		return ""
	}
	return cmp.Or(e.Note, e.Refused)
}

// clipRefusal truncates an explanation to MaxAuditRefusal bytes.
func clipRefusal(text string) string {
	if len(text) > MaxAuditRefusal {
		return strings.ToValidUTF8(text[:MaxAuditRefusal], "") + "…"
	}
	return text
}

// AppendAudit appends an entry to the audit log, and evicts the oldest entries that exceed the limits.
func (s *State) AppendAudit(e AuditEntry) {
	var head AuditHead
	if s.AuditHead != nil {
		head = *s.AuditHead
	} else {
		head.First, head.Since = 1, s.Revision
		if e.Revision != 0 {
			head.Since = e.Revision - 1
		}
	}
	if e.Refused != "" {
		if head.Refused >= MaxAuditRefused {
			head.Missed++
			s.AuditHead = &head
			return
		}
		head.Refused++
		e.Refused, e.Note = clipRefusal(e.Refused), clipRefusal(e.Note)
	}
	e.Missed, head.Missed = head.Missed, 0
	head.Seq++
	e.Seq = head.Seq
	entry, err := json.Marshal(e)
	if err != nil {
		panic("policy: an entry of the audit that cannot be encoded: " + err.Error()) // cannot happen: it holds only strings, numbers and valid JSON
	}
	r := AuditRecord{Seq: e.Seq, Hash: ChainHash(head.Hash, entry), Entry: entry, Note: e.Note}
	head.Hash = r.Hash
	head.Size += len(entry)
	s.Audit.Set(AuditKey(e.Seq), r)
	for s.Audit.Len() > 1 && (s.Audit.Len() > MaxAudit || head.Size > MaxAuditSize) {
		for key, old := range s.Audit.All {
			s.Audit.Delete(key)
			head.First, head.Base, head.Size = old.Seq+1, old.Hash, head.Size-len(old.Entry)
			if e, err := old.Decode(); err == nil {
				head.Since = max(head.Since, e.Revision)
				if e.Refused != "" {
					head.Refused--
				}
			}
			break
		}
	}
	if e.Omitted > 0 && e.Revision != 0 {
		head.Since = e.Revision // earlier revisions can no longer be restored
	}
	s.AuditHead = &head
}

// hashAudit returns an audit record's contribution to the state hash. It is not the hash of the audit chain.
func hashAudit(key string, r AuditRecord) uint64 {
	return statehash.Bytes(key, []byte(AuditKey(r.Seq)), []byte(r.Hash), r.Entry)
}

// Check verifies that the record follows the one whose hash is before ("" for the first record), and returns its entry.
func (r AuditRecord) Check(before string) (AuditEntry, error) {
	e, err := r.Decode()
	switch {
	case ChainHash(before, r.Entry) != r.Hash:
		return e, apierr.Errorf(apierr.Conflict, "entry %d was altered: its hash does not match", r.Seq)
	case err != nil || e.Seq != r.Seq:
		return e, apierr.Errorf(apierr.Conflict, "entry %d was altered: it claims to be entry %d", r.Seq, e.Seq)
	}
	return e, nil
}

// AuditLine is one line of an audit export.
type AuditLine struct {
	AuditRecord
	Prev  string                     `json:"prev"`            // the previous record's hash
	After map[string]json.RawMessage `json:"after,omitempty"` // the objects' new values by AuditEdit.ID, where known
}

// LocalAuditEntry is an entry in a node's local, unreplicated audit log: a refused call, a break-glass action or a backup.
type LocalAuditEntry struct {
	At     time.Time `json:"at"`
	Kind   string    `json:"kind"`            // LocalAuditRefused, LocalAuditBreakGlass or LocalAuditBackup
	Actor  string    `json:"actor,omitempty"` // "" if the caller was not identified
	Call   string    `json:"call"`            // method and path
	Peer   string    `json:"peer,omitempty"`  // the caller's address
	Text   string    `json:"text,omitempty"`
	Missed int       `json:"missed,omitempty"` // number of preceding refusals that were over the limit and not recorded
}

// The kinds of local audit entry.
const (
	LocalAuditRefused    = "refused"
	LocalAuditBreakGlass = "break-glass"
	LocalAuditBackup     = "backup"
)
