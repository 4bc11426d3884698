package web

import (
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/message"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/policy/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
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
	err = change.Audit(state, func(_ policy.AuditRecord, e policy.AuditEntry, after map[string]json.RawMessage) bool {
		switch {
		case e.Revision == 0 || params.Before != 0 && e.Revision >= params.Before:
		case len(page.Items) == limit:
			page.Next = page.Items[limit-1].Revision
			return false
		default:
			page.Items = append(page.Items, s.renderRevision(state, e, after))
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
func (s *server) renderRevision(state *policy.State, e policy.AuditEntry, after map[string]json.RawMessage) api.Revision {
	summary := s.summarizeEntry(state, e, after)
	return api.Revision{
		Revision: e.Revision, At: time.Unix(0, e.Clock).UTC(), Actor: e.Actor, ActorName: s.actorName(e.Actor), Kind: e.Kind, Object: e.Object,
		Reason: summary.reason, Objects: max(len(e.Edits), e.Omitted), Rollback: e.Omitted == 0, Seq: e.Seq,
		Undo:       e.Revision > oldestRevision(state) && slices.ContainsFunc(e.Edits, change.Undoable),
		ObjectName: summary.objectName, Action: summary.action, Target: summary.target, Scheduled: summary.scheduled, Practice: summary.practice,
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
	to, err := change.At(state, diff.To)
	var from *policy.State
	if err == nil {
		from, err = change.At(state, diff.From)
	}
	if err == nil {
		err = change.Audit(state, func(_ policy.AuditRecord, e policy.AuditEntry, after map[string]json.RawMessage) bool {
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
	at, err := change.At(s.cfg.Node.State(), rev)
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
		next, out, err := s.dryRunForced(ch, change.Rollback{Revision: rev, Force: true})
		if err != nil {
			s.writeError(c, err)
			return
		}
		s.writePlan(c, state, next, out, state.Revision)
		return
	}
	if out, ok := s.proposeOrAbort(c, ch, 0); ok {
		r := s.awaitPublication(c, out)
		r.Warnings = append(r.Warnings, s.snapshotWarnings()...)
		s.writeJSON(c, http.StatusOK, r)
	}
}

// dryRunForced is like dryRun, but if ch is rejected as unsafe, it tries forced instead and turns the rejection into a
// warning. A preview should not need force.
func (s *server) dryRunForced(ch change.Change, forced change.Body) (*policy.State, policy.Outcome, error) {
	next, out, err := s.dryRun(ch)
	if unsafe := new(policy.Error); errors.As(err, &unsafe) && unsafe.Kind == policy.Unsafe {
		ch.Body = forced
		if next, out, err = s.dryRun(ch); err != nil {
			return next, out, unsafe
		}
		out.Warn(needsForceWarning(unsafe))
	}
	return next, out, err
}

// needsForceWarning returns the warning for a dry run that succeeded only with force.
func needsForceWarning(refusal *policy.Error) message.Text {
	return message.Coded(message.NeedsForce, "%s", refusal.Message)
}

// writePlan responds with the preview of a change that turns state into next. rev is the response's revision and ETag.
func (s *server) writePlan(c *gin.Context, state, next *policy.State, out policy.Outcome, rev uint64) {
	r, err := s.buildPlan(state, next, out, rev)
	if err != nil {
		s.writeError(c, err)
		return
	}
	setVersionHeaders(c, state, rev)
	s.writeJSON(c, http.StatusOK, r)
}

// buildPlan returns the differences, effects on answers and warnings of a change that turns state into next.
func (s *server) buildPlan(state, next *policy.State, out policy.Outcome, rev uint64) (planResponse, error) {
	draft, err := s.cfg.Node.Draft(next)
	if err != nil {
		return planResponse{}, err
	}
	r := planResponse{ConfigResult: api.ConfigResult{
		DryRun: true, Revision: rev, Index: state.Index,
		Warnings: append(append([]string{}, out.Warnings...), draft.Warnings()...), WarningCodes: warningCodes(out),
	}, Effects: []snapshot.Effect{}}
	now, err := s.cfg.Node.Draft(state) // not Snapshot, which may include a canary or a drill
	if err != nil {
		return planResponse{}, err
	}
	effects, more := draft.EffectsFrom(now)
	r.Effects = append(r.Effects, effects...)
	d := diffStates(state, next)
	r.Changes, r.More, r.Records, r.Deletes = d.edits, d.more, d.records, &d.deletes
	r.Warnings = append(r.Warnings, slices.Concat(dependentWarnings(state, next), truncationWarnings(d.more, more))...)
	return r, nil
}

// zoneNames returns the names of the zones in any of the states, without duplicates.
func zoneNames(states ...*policy.State) (names []policy.Name) {
	seen := map[policy.Name]bool{}
	for _, s := range states {
		for _, z := range s.Zones.All {
			if !seen[z.Name] {
				seen[z.Name] = true
				names = append(names, z.Name)
			}
		}
	}
	return names
}

// rrsetEdit describes the change of an RRset from old to now, either of which may be nil.
func rrsetEdit(zone string, owner policy.Name, old, now *policy.RRset) api.Edit {
	e := api.Edit{Op: document.Change, Object: zone}
	set := now
	switch {
	case old == nil:
		e.Op = document.Add
	case now == nil:
		e.Op, set = document.Remove, old
	}
	e.Field = owner.String() + " " + zonefile.TypeString(set.Type)
	e.Old, e.New = formatRRset(owner, old), formatRRset(owner, now)
	return e
}

func renderEdits(edits []document.Edit) []api.Edit {
	list := make([]api.Edit, 0, len(edits))
	for _, e := range edits {
		list = append(list, api.Edit{Op: api.EditOp(e.Op), Object: e.Object, Field: e.Field, Old: e.Old, New: e.New})
	}
	return list
}

// formatRRset formats an RRset on one line: its TTL in seconds, then its records separated by " | ".
func formatRRset(owner policy.Name, set *policy.RRset) string {
	if set == nil {
		return ""
	}
	resp, err := renderRRset(owner, *set)
	if err != nil {
		return "records that cannot be shown as text"
	}
	return strconv.FormatUint(uint64(set.TTL), 10) + " " + strings.Join(resp.Records, " | ")
}
