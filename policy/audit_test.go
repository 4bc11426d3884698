package policy

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/auditlog"
)

// A flood of refusals evicts no successful change. Beyond their quota they are only counted, and the next entry records
// the count.
func TestRefusalsEvictNoAuditEntries(t *testing.T) {
	s := NewState()
	for i := range 3 {
		s.Revision++
		s.AppendAudit(auditlog.Entry{Kind: "config.put", Revision: uint64(i + 1)})
	}

	for range auditlog.MaxEntries + 10 {
		s.AppendAudit(auditlog.Entry{Kind: "draft.close", Refused: strings.Repeat("ü", auditlog.MaxRefusalSize)})
	}

	if h := s.AuditHead; h.First != 1 || h.Since != 0 || h.Refused != auditlog.MaxRefusals || h.Missed != auditlog.MaxEntries+10-auditlog.MaxRefusals || s.Audit.Len() != 3+auditlog.MaxRefusals {
		t.Fatalf("%d entries, and the head %+v", s.Audit.Len(), *h)
	}

	s.AppendAudit(auditlog.Entry{Kind: "config.put", Revision: 4})
	r, _ := s.Audit.Get(auditlog.Key(s.AuditHead.Seq))
	if e, err := r.Decode(); err != nil || e.Missed != auditlog.MaxEntries+10-auditlog.MaxRefusals || s.AuditHead.Missed != 0 {
		t.Fatalf("%v: %+v", err, e)
	}

	// The chain has no gaps, and refusals are recorded again once old ones are evicted.
	before := ""
	for _, r := range s.Audit.All {
		if e, err := r.Check(before); err != nil || len(e.Refused) > auditlog.MaxRefusalSize+len("…") {
			t.Fatal(err, len(e.Refused))
		}
		before = r.Hash
	}

	for range auditlog.MaxEntries {
		s.AppendAudit(auditlog.Entry{Kind: "config.put", Revision: 5})
	}

	s.AppendAudit(auditlog.Entry{Kind: "draft.close", Refused: "no"})
	if h := s.AuditHead; h.Refused != 1 || h.Missed != 0 || s.Audit.Len() != auditlog.MaxEntries {
		t.Fatalf("%+v", *h)
	}
}
