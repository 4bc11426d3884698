package assess

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"sort"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/auditlog"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/impact"
)

// A revision is an audit entry whose edits are decoded on demand.
type revision struct {
	auditlog.Entry
	before map[string]json.RawMessage // see earlierValues

	writesEndpoints *bool // it has edits of single endpoints; nil until that is needed
	routine         bool  // it only added or deleted one endpoint; set by poolWithout
}

// editStart begins the JSON of each edit in an audit entry.
const editStart = `{"object":"`

// find returns the audit entry of a revision, or another if the log does not have it.
func (x *Suspects) find(number uint64) *revision {
	if x.revisions[number] == nil {
		i := sort.Search(x.state.Audit.Len(), func(i int) bool { return x.revisionUpTo(i).Revision >= number })
		x.revisions[number] = &revision{Entry: x.revisionUpTo(min(i, x.state.Audit.Len()-1))}
	}
	return x.revisions[number]
}

// revisionUpTo returns the last entry that made a revision, up to position i of the audit log, without its edits.
func (x *Suspects) revisionUpTo(i int) (e auditlog.Entry) {
	for ; i >= 0 && e.Revision == 0; i-- {
		e = withoutEdits(auditRecord(x.state, i))
	}
	return e
}

// auditRecord returns the record at position i of the audit log.
func auditRecord(s *policy.State, i int) auditlog.Record {
	record, _ := s.Audit.Get(auditlog.Key(s.AuditHead.First + uint64(i)))
	return record
}

// withoutEdits decodes a record apart from its edits, which can take megabytes. An unreadable one gives the zero entry.
func withoutEdits(record auditlog.Record) auditlog.Entry {
	if head, _, ok := bytes.Cut(record.Entry, []byte(`,"edits":`)); ok {
		record.Entry = append(slices.Clip(head), '}')
	}

	e, _ := record.Decode()
	return e
}

// earlierValues returns, by object, the values that a record's edits replaced, and nil for each RRset that they created.
// It skips other new objects without decoding them, because every status may read a first import of thousands.
func earlierValues(record auditlog.Record) map[string]json.RawMessage {
	values := map[string]json.RawMessage{}
	for rest := record.Entry; ; {
		at := bytes.Index(rest, []byte(editStart))
		if at < 0 {
			return values
		}

		// The order of the fields is fixed, because entries are hashed. An RRset has its zone here, and so is decoded.
		if _, after, _ := bytes.Cut(rest[at+len(editStart):], []byte(`"`)); bytes.HasPrefix(after, []byte(`,"after":`)) {
			rest = after
			continue
		}

		var edit auditlog.Edit
		d := json.NewDecoder(bytes.NewReader(rest[at:]))
		if d.Decode(&edit) != nil {
			return values
		}
		values[edit.Object] = edit.Before
		rest = rest[at+int(d.InputOffset()):]
	}
}

// maxCutSearch is the number of bytes of the audit log after which one assessment stops looking for the starts of cuts.
const maxCutSearch = 4 << 20

// cutDates finds out when delegations and DNAMEs were created.
type cutDates struct {
	known map[dnszone.Name]int64
	read  int // bytes
}

// of returns the state's clock when a cut was created, or 0 if the newest part of the audit log does not say.
func (d *cutDates) of(s *policy.State, zone dnszone.Name, cut impact.Override) int64 {
	if at, ok := d.known[cut.At]; ok {
		return at
	}

	// An edit that creates its object has no earlier value.
	created := fmt.Appendf(nil, `rrset/%s/%d","zone":"%s","after"`, cut.At, cut.Type, zone)
	d.known[cut.At] = 0
	for i := s.Audit.Len() - 1; i >= 0 && d.read < maxCutSearch; i-- {
		record := auditRecord(s, i)
		d.read += len(record.Entry)
		if bytes.Contains(record.Entry, created) {
			d.known[cut.At] = withoutEdits(record).Clock
			break
		}
	}
	return d.known[cut.At]
}
