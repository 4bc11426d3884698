package assess

import (
	"encoding/json"
	"fmt"
	"sort"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/writes/impact"
)

// A revision is an audit entry whose edits are decoded on demand.
type revision struct {
	auditlog.Entry
	before map[string]json.RawMessage // see auditlog.EarlierValues

	writesEndpoints *bool // it has edits of single endpoints; nil until that is needed
	routine         bool  // it only added or deleted one endpoint; set by poolWithout
}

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
		e = auditlog.WithoutEdits(auditRecord(x.state, i))
	}
	return e
}

// Limits on the search for an edit behind harmless ones.
const (
	maxHistoryBytes = 4 << 20 // of the audit log
	maxHarmless     = 8       // edits of one object
)

// writeBefore returns the last revision before another that wrote an object, or 0 if the newest part of the audit log has
// none. A write of an endpoint counts for its pool.
func (x *Suspects) writeBefore(id string, number uint64) uint64 {
	if x.history == nil {
		x.history = map[string][]int{}
		for i, read := x.state.Audit.Len()-1, 0; i >= 0 && read < maxHistoryBytes; i-- {
			record := auditRecord(x.state, i)
			read += len(record.Entry)
			for object := range auditlog.ScanObjects(record) {
				whole := auditlog.Edit{Object: object}.Whole()
				x.history[whole] = append(x.history[whole], i)
			}
		}
	}

	for _, i := range x.history[id] {
		if found := x.revisionOf(auditRecord(x.state, i)); found != 0 && found < number {
			return found
		}
	}
	return 0
}

// auditRecord returns the record at position i of the audit log.
func auditRecord(s *policy.State, i int) auditlog.Record {
	record, _ := s.Audit.Get(auditlog.Key(s.AuditHead.First + uint64(i)))
	return record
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

	id := fmt.Sprintf("rrset/%s/%d", cut.At, cut.Type)
	d.known[cut.At] = 0
	for i := s.Audit.Len() - 1; i >= 0 && d.read < maxCutSearch; i-- {
		record := auditRecord(s, i)
		d.read += len(record.Entry)
		if auditlog.CreatesRRset(record, zone.String(), id) {
			d.known[cut.At] = auditlog.WithoutEdits(record).Clock
			break
		}
	}
	return d.known[cut.At]
}
