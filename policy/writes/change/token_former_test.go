package change

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// addAndRevoke creates a token and revokes it at once.
func (cl *testCluster) addAndRevoke(id, name string) {
	cl.accept(PutToken{ID: id, Name: name, Hash: make([]byte, 32), Role: policy.RoleViewer})
	cl.accept(DeleteToken{ID: id})
}

func TestFormerTokensKeepTheirNames(t *testing.T) {
	cl := startCluster(t).withLevel(feature.JobTokens - 1)
	cl.addAndRevoke("0000000a", "before")
	mustEqual(t, "the former tokens below the level", cl.s.FormerTokens.Len(), 0)

	cl.withLevel(feature.JobTokens)
	cl.addAndRevoke("0000000b", "after")

	restored := freshCluster(t)
	restored.acceptChange(Change{Clock: cl.s.Clock, Body: restoreOf(t, cl.s, Backup{})})
	for _, s := range []*policy.State{cl.s, restored.s} {
		mustEqual(t, "the name", wording.Actor(s, "0000000a"), "before")
		mustEqual(t, "the name", wording.Actor(s, "0000000b"), "after")
		mustEqual(t, "a token that was soon revoked is a job's", s.IsJobToken("0000000b"), true)
	}
}

func TestUnusedNamesAreForgotten(t *testing.T) {
	cl := startCluster(t).withLevel(feature.JobTokens)
	cl.s = cl.s.Clone()
	cl.s.FormerTokens.Set("person", policy.FormerToken{Name: "anna", GoneAt: -10_000})
	for i := 1; cl.s.FormerTokens.Len() < maxUnusedNames+pruneNamesEvery-1; i++ {
		cl.s.FormerTokens.Set(fmt.Sprint("job", i), policy.FormerToken{Name: "ci", GoneAt: int64(i - 10_000), Job: true})
	}

	cl.s.Switches.Set("freeze", policy.Switch{Actor: "job1"})
	cl.s.AppendAudit(auditlog.Entry{Actor: "job2", Kind: "token.put", Object: "token/job3"})
	cl.addAndRevoke("0000000a", "latest")

	for id, want := range map[string]bool{"person": true, "job1": true, "job2": true, "job3": true, "job4": false, "0000000a": true} {
		mustEqual(t, id+" is remembered", cl.s.FormerTokens.Has(id), want)
	}
	mustEqual(t, "the former tokens", cl.s.FormerTokens.Len(), maxUnusedNames)
}

func TestJobTokensAreOneWriter(t *testing.T) {
	const changes = 50 // of a person with a token

	for level, want := range map[int]int{feature.JobTokens - 1: 0, feature.JobTokens: changes} {
		s := policy.NewState()
		s.Feature = level
		s.Tokens.Set("anna", policy.Token{CreatedAt: 1, ExpiresAt: 1 + int64(24*time.Hour)})
		for range changes {
			s.AppendAudit(auditlog.Entry{Actor: "anna", Kind: "config.put"})
		}

		for i := range 2200 {
			id, token := fmt.Sprintf("%08x", i), policy.Token{CreatedAt: 1, ExpiresAt: int64(time.Hour)}
			switch i % 3 { // the third is forgotten
			case 0:
				s.Tokens.Set(id, token)
			case 1:
				s.FormerTokens.Set(id, token.Former(int64(30*24*time.Hour)))
			}
			s.AppendAudit(auditlog.Entry{Actor: id, Kind: "config.put"})
		}
		for range auditlog.MaxEntries {
			s.AppendAudit(auditlog.Entry{Actor: "tsig/dhcp", Kind: "zone.update"})
		}

		got := 0
		for _, r := range s.AuditKept.All {
			if e, _ := r.Decode(); e.Actor == "anna" {
				got++
			}
		}
		mustEqual(t, fmt.Sprint("the person's kept entries at level ", level), got, want)
	}
}

func TestUndoOfExpiredRevision(t *testing.T) {
	s := startCluster(t).withLevel(feature.Latest).s.Clone()
	s.AuditHead = &auditlog.Head{Since: s.Revision}

	if _, err := stateWithoutRevision(s, 1); err == nil || !strings.HasPrefix(err.Error(), "cannot undo revision 1") {
		t.Errorf("got %v, want a refusal to undo", err)
	}
}
