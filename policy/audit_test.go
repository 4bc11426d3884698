package policy

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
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
		t.Fatalf("Decode() = %+v, %v; want the next entry to take over the count of missed refusals", e, err)
	}

	// The chain has no gaps, and refusals are recorded again once old ones are evicted.
	before := ""
	for _, r := range s.Audit.All {
		if e, err := r.Check(before); err != nil || len(e.Refused) > auditlog.MaxRefusalSize+len("…") {
			t.Fatalf("Check() = %v with a refusal of %d bytes, want an unbroken chain and a refusal cut to %d",
				err, len(e.Refused), auditlog.MaxRefusalSize)
		}
		before = r.Hash
	}

	for range auditlog.MaxEntries {
		s.AppendAudit(auditlog.Entry{Kind: "config.put", Revision: 5})
	}

	s.AppendAudit(auditlog.Entry{Kind: "draft.close", Refused: "no"})
	if h := s.AuditHead; h.Refused != 1 || h.Missed != 0 || s.Audit.Len() != auditlog.MaxEntries {
		t.Fatalf("head = %+v with %d entries, want 1 refusal and none missed in a full log", *h, s.Audit.Len())
	}
}

// keptEntries returns the kept entries of an actor and a kind of change.
func keptEntries(t *testing.T, s *State, actor, kind string) (list []auditlog.Entry) {
	t.Helper()
	for _, r := range s.AuditKept.All {
		e, err := r.Decode()
		if err != nil {
			t.Fatal(err)
		}
		if e.Actor == actor && e.Kind == kind {
			list = append(list, e)
		}
	}
	return list
}

// floodedState returns a state at a level in which a few changes were followed by more than the log and the kept entries
// can hold.
func floodedState(level int) *State {
	s := NewState()
	s.Feature = level
	for range 300 {
		s.AppendAudit(auditlog.Entry{Actor: "user/anna", Kind: "config.put"})
	}
	s.AppendAudit(auditlog.Entry{Actor: "user/anna", Kind: "zone.put", Edits: make([]auditlog.Edit, 1000)})
	s.AppendAudit(auditlog.Entry{Actor: "user/anna", Kind: "draft.close", Refused: "no"})
	s.AppendAudit(auditlog.Entry{Actor: "token", Kind: "control.put"})

	for range auditlog.MaxEntries/2 + 1000 {
		s.AppendAudit(auditlog.Entry{Actor: "tsig/dhcp", Kind: "zone.update"})
		s.AppendAudit(auditlog.Entry{Actor: "token", Kind: "endpoint.put"})
	}
	return s
}

func TestBusyWritersPushOutOnlyTheirOwnEntries(t *testing.T) {
	s := floodedState(feature.KeptEntries)
	for _, c := range []struct {
		actor, kind string
		want        int
	}{
		{"user/anna", "config.put", 300},
		{"user/anna", "zone.put", 1},
		{"user/anna", "draft.close", 0},
		{"token", "control.put", 1},
		{"token", "endpoint.put", 849},
		{"tsig/dhcp", "zone.update", 849},
	} {
		if got := len(keptEntries(t, s, c.actor, c.kind)); got != c.want {
			t.Fatalf("%s by %s: got %d kept entries, want %d", c.kind, c.actor, got, c.want)
		}
	}

	if e := keptEntries(t, s, "user/anna", "zone.put")[0]; e.Omitted != 1000 || e.Edits != nil {
		t.Errorf("a large entry has %d edits and omits %d, want 0 and 1000", len(e.Edits), e.Omitted)
	}
	if got, want := keptEntries(t, s, "token", "endpoint.put")[848].Seq, s.AuditHead.First-1; got != want {
		t.Errorf("the newest kept entry is %d, want %d", got, want)
	}
	if got := floodedState(feature.KeptEntries - 1).AuditKept.Len(); got != 0 {
		t.Errorf("got %d kept entries below the level, want none, as on an older node", got)
	}
}
