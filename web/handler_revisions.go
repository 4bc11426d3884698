package web

import (
	"cmp"
	"encoding/json"
	"net/http"
	"slices"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/internal/auditedits"
)

// ListRevisions responds with a page of revisions, newest first.
func (s *server) ListRevisions(c *gin.Context, params api.ListRevisionsParams) {
	limit, err := pageLimit(params.Limit, 50)
	if err != nil {
		s.writeError(c, err)
		return
	}

	state := s.cfg.Node.State()
	page := api.RevisionPage{Items: []api.Revision{}, Current: state.Revision, Oldest: oldestRevision(state)}
	err = change.Audit(state, func(_ auditlog.Record, e auditlog.Entry, after map[string]json.RawMessage) bool {
		switch {
		case e.Revision == 0 || (params.Before != 0 && e.Revision >= params.Before):
		case len(page.Items) == limit:
			page.Next = page.Items[limit-1].Revision
			return false
		default:
			page.Items = append(page.Items, s.renderRevision(state, e, after))
		}

		if e.Seq == state.AuditHead.First && e.Seq > 1 {
			page.BeginsAt = clockTime(e.Clock)
		}
		return true
	})
	if err != nil {
		s.writeError(c, err)
		return
	}

	setVersionHeaders(c, state, state.Revision)
	s.writeJSON(c, http.StatusOK, page)
}

// oldestRevision returns the earliest revision that a rollback can reach.
func oldestRevision(state *policy.State) uint64 {
	if state.AuditHead == nil {
		return state.Revision
	}
	return state.AuditHead.Since
}

// renderRevision converts the audit entry that created a revision to its API form.
func (s *server) renderRevision(state *policy.State, e auditlog.Entry, after map[string]json.RawMessage) api.Revision {
	routine := routineOf(state, e, after)
	e, after = auditedits.ByPool(e, after)
	summary := s.summarizeEntry(state, e, after)
	return api.Revision{
		Revision: e.Revision, At: time.Unix(0, e.Clock).UTC(), Actor: e.Actor, ActorName: s.actorName(e.Actor), Kind: e.Kind, Object: e.Object,
		Reason: cmp.Or(summary.reason, summary.runReason), Objects: max(len(e.Edits), e.Omitted), Rollback: e.Omitted == 0, Seq: e.Seq,
		Undo:       e.Revision > oldestRevision(state) && slices.ContainsFunc(e.Edits, change.Undoable),
		ObjectName: summary.objectName, Action: summary.action, Target: summary.target, Scheduled: summary.scheduled, Practice: summary.practice,
		Summary: cmp.Or(summary.run, auditedits.Summarize(e, after)), Routine: routine,
	}
}

// GetRevision responds with the changes of one revision, or the differences between two.
func (s *server) GetRevision(c *gin.Context, rev api.RevisionPath, params api.GetRevisionParams) {
	state := s.cfg.Node.State()
	diff := api.RevisionDiff{From: max(rev, 1) - 1, To: rev, Changes: []api.Edit{}}
	if params.From != nil {
		diff.From = *params.From
	}
	if diff.From > diff.To {
		diff.From, diff.To = diff.To, diff.From
	}

	if oldest := oldestRevision(state); state.AuditHead != nil && diff.From < oldest && diff.To <= state.Revision {
		s.writeError(c, apierr.Errorf(apierr.NotFound, "cannot compare with revision %d; the oldest available is %d (older changes have expired, or one was too large to keep)", diff.From, oldest))
		return
	}

	to, err := change.AtRevision(state, diff.To)
	var from *policy.State
	if err == nil {
		from, err = change.AtRevision(state, diff.From)
	}

	if err == nil {
		err = change.Audit(state, func(_ auditlog.Record, e auditlog.Entry, after map[string]json.RawMessage) bool {
			if e.Revision == rev {
				diff.Revision = s.renderRevision(state, e, after)
			}
			return e.Revision == 0 || e.Revision > rev
		})
	}

	if err != nil {
		s.writeError(c, err)
		return
	}

	d := diffStates(from, to)
	diff.Changes, diff.More = d.edits, d.more
	setVersionHeaders(c, state, state.Revision)
	s.writeJSON(c, http.StatusOK, diff)
}

// GetRevisionConfig responds with the configuration document as it was at a revision.
func (s *server) GetRevisionConfig(c *gin.Context, rev api.RevisionPath) {
	at, err := change.AtRevision(s.cfg.Node.State(), rev)
	if err != nil {
		s.writeError(c, err)
		return
	}
	s.writeConfig(c, at)
}

// Rollback restores the configuration and zones of an earlier revision, or previews doing so.
func (s *server) Rollback(c *gin.Context, rev api.RevisionPath, params api.RollbackParams) {
	ch, err := s.newChange(c, params.IfMatch, params.IdempotencyKey, nil)
	if err != nil {
		s.writeError(c, err)
		return
	}

	ch.Body = change.Rollback{Revision: rev, Force: params.Force}
	if params.DryRun {
		state := s.cfg.Node.State()
		next, out, err := s.dryRunForced(state, ch, change.Rollback{Revision: rev, Force: true})
		if err != nil {
			s.writeError(c, err)
			return
		}
		s.writePlan(c, state, next, out, state.Revision)
		return
	}

	if out, ok := s.proposeOrAbort(c, ch); ok {
		r := s.awaitPublication(c, out)
		r.Warnings = append(r.Warnings, s.snapshotWarnings(c)...)
		s.writeJSON(c, http.StatusOK, r)
	}
}
