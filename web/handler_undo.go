package web

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

// UndoRevision reverses one revision and keeps later ones.
func (s *server) UndoRevision(c *gin.Context, rev api.RevisionPath, params api.UndoRevisionParams) {
	ch, err := s.newChange(c, params.IfMatch, params.IdempotencyKey, nil)
	if err != nil {
		s.writeError(c, err)
		return
	}

	ch.Reason = strings.TrimSuffix(fmt.Sprintf("undo revision %d: %s", rev, ch.Reason), ": ")
	ch.Undoes = rev
	if params.DryRun {
		s.planUndo(c, ch, rev, params.Force)
		return
	}

	before := s.cfg.Node.State()
	out, err := s.proposeUndo(c, ch, rev, params.Force)
	if err != nil {
		s.writeError(c, stripBatchDetails(err))
		return
	}

	r := s.awaitPublication(c, out)
	r.Warnings = append(r.Warnings, tieWarnings(before, s.cfg.Node.State())...)
	r.Warnings = append(r.Warnings, s.snapshotWarnings(c)...)
	s.writeJSON(c, http.StatusOK, r)
}

// proposeUndo proposes the batch that reverses a revision.
func (s *server) proposeUndo(c *gin.Context, ch change.Change, rev uint64, force bool) (out policy.Outcome, err error) {
	state := s.cfg.Node.State()
	if state.Requests.Has(ch.Request) { // a retry gets the stored outcome, whatever its body
		ch.Body = change.Batch{}
	} else if ch.Body, err = s.cfg.Validated.Inverse(state, rev, force); err != nil {
		return out, err
	}

	return s.propose(c, ch)
}

// planUndo responds to a dry run. If the undo needs force, that is only a warning.
func (s *server) planUndo(c *gin.Context, ch change.Change, rev uint64, force bool) {
	if !s.admit(c, planClass) {
		return
	}

	state := s.cfg.Node.State()
	attempt := func(force bool) (next *policy.State, out policy.Outcome, err error) {
		if ch.Body, err = s.cfg.Validated.Inverse(state, rev, force); err == nil {
			next, out, err = s.dryRunOn(state, ch)
		}
		return next, out, stripBatchDetails(err)
	}

	next, out, err := attempt(force)
	if unsafe, ok := errors.AsType[*apierr.Error](err); ok && !force && unsafe.Kind == apierr.Unsafe {
		next, out, err = attempt(true)
		out.Warn(needsForceWarning(unsafe))
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	for _, text := range tieWarnings(state, next) {
		out.Warn(message.Sprintf("%s", text))
	}
	s.writePlan(c, state, next, out, state.Revision)
}

// tieWarnings warns that an undo brings back exclusive pools, but not the verdicts that chose their servers.
func tieWarnings(old, next *policy.State) []string {
	pools := assess.MayTie(old, next)
	if len(pools) == 0 {
		return nil
	}

	subject := "pool " + pools[0]
	if more := len(pools) - 1; more > 0 {
		subject += fmt.Sprintf(" (and %d more)", more)
	}
	return []string{subject + " comes back without an active server: if several pass its exclusive monitor, all stay down. " + assess.TieRemedy}
}

// stripBatchDetails removes from err the references to parts of a batch that the caller did not write.
func stripBatchDetails(err error) error {
	refusal, ok := errors.AsType[*apierr.Error](err)
	if !ok {
		return err
	}

	stripped := &apierr.Error{Kind: refusal.Kind, Code: refusal.Code, Message: cmp.Or(refusal.Cause, message.LegacyCause(refusal.Message))}
	stripped.Sentence = refusal.Sentence
	for _, p := range refusal.Problems {
		if p.Message != stripped.Message {
			p.Pointer = ""
			stripped.Problems = append(stripped.Problems, p)
		}
	}
	return stripped
}
