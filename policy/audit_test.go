package policy

import (
	"strings"
	"testing"
)

// A flood of refusals evicts no successful change. Beyond their quota they are only counted, and the next entry records
// the count.
func TestRefusalsEvictNoAuditEntries(t *testing.T) {
	s := NewState()
	for i := range 3 {
		s.Revision++
		s.AppendAudit(AuditEntry{Kind: "config.put", Revision: uint64(i + 1)})
	}
	for range MaxAudit + 10 {
		s.AppendAudit(AuditEntry{Kind: "draft.close", Refused: strings.Repeat("ü", MaxAuditRefusal)})
	}
	if h := s.AuditHead; h.First != 1 || h.Since != 0 || h.Refused != MaxAuditRefused || h.Missed != MaxAudit+10-MaxAuditRefused || s.Audit.Len() != 3+MaxAuditRefused {
		t.Fatalf("%d entries, and the head %+v", s.Audit.Len(), *h)
	}
	s.AppendAudit(AuditEntry{Kind: "config.put", Revision: 4})
	r, _ := s.Audit.Get(AuditKey(s.AuditHead.Seq))
	if e, err := r.Decode(); err != nil || e.Missed != MaxAudit+10-MaxAuditRefused || s.AuditHead.Missed != 0 {
		t.Fatalf("%v: %+v", err, e)
	}
	// The chain has no gaps, and refusals are recorded again once old ones are evicted.
	before := ""
	for _, r := range s.Audit.All {
		if e, err := r.Check(before); err != nil || len(e.Refused) > MaxAuditRefusal+len("…") {
			t.Fatal(err, len(e.Refused))
		}
		before = r.Hash
	}
	for range MaxAudit {
		s.AppendAudit(AuditEntry{Kind: "config.put", Revision: 5})
	}
	s.AppendAudit(AuditEntry{Kind: "draft.close", Refused: "no"})
	if h := s.AuditHead; h.Refused != 1 || h.Missed != 0 || s.Audit.Len() != MaxAudit {
		t.Fatalf("%+v", *h)
	}
}
