package web

import (
	"context"
	"net/http"
	"slices"

	"github.com/gin-gonic/gin"

	"errors"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/impact"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/internal/suggest"
)

// planResponse is the result of a dry run: an api.ConfigResult that encodes empty changes and effects instead of
// omitting them.
type planResponse struct {
	api.ConfigResult
	Changes  []api.Edit         `json:"changes"`
	Effects  []snapshot.Effect  `json:"effects"`
	Capacity *capacity.Forecast `json:"capacity,omitempty"`
}

// dryRun applies ch to a copy of the current state and returns the result.
func (s *server) dryRun(ch change.Change) (*policy.State, policy.Outcome, error) {
	return s.dryRunOn(s.cfg.Node.State(), ch)
}

// dryRunOn applies ch to a copy of state and returns the result. A rejected change is an error.
func (s *server) dryRunOn(state *policy.State, ch change.Change) (*policy.State, policy.Outcome, error) {
	ch.Request = ""
	if err := s.checkFits(ch); err != nil {
		return nil, policy.Outcome{}, err
	}

	next, out, err := s.cfg.Validated.Apply(state, state.Index+1, ch)
	if err == nil && out.Refused != nil {
		err = out.Refused
	}
	return next, out, err
}

// checkFits returns the error with which the leader would refuse a change for lack of memory, or nil.
func (s *server) checkFits(ch change.Change) error {
	if s.cfg.Fits == nil {
		return nil
	}
	return s.cfg.Fits(ch)
}

// applyDraft returns the state that publishing a draft would produce, whether or not it has been approved.
func (s *server) applyDraft(state *policy.State, v policy.Draft) (*policy.State, error) {
	if err := s.checkFits(change.Change{Actor: v.Author, Body: change.PublishDraft{ID: v.ID}}); err != nil {
		return nil, err
	}
	return s.cfg.Validated.ApplyDraft(state, v)
}

// dryRunForced is like dryRunOn, but if ch is rejected as unsafe, it tries forced instead and turns the rejection into a
// warning. A preview should not need force.
func (s *server) dryRunForced(state *policy.State, ch change.Change, forced change.Body) (*policy.State, policy.Outcome, error) {
	next, out, err := s.dryRunOn(state, ch)
	if unsafe, ok := errors.AsType[*apierr.Error](err); ok && unsafe.Kind == apierr.Unsafe {
		ch.Body = forced
		if next, out, err = s.dryRunOn(state, ch); err != nil {
			return next, out, unsafe
		}
		out.Warn(needsForceWarning(unsafe))
	}
	return next, out, err
}

// needsForceWarning returns the warning for a dry run that succeeded only with force.
func needsForceWarning(refusal *apierr.Error) message.Text {
	return message.Coded(message.NeedsForce, "%s", refusal.Message)
}

// writePlan responds with the preview of a change that turns state into next. rev is the response's revision and ETag.
func (s *server) writePlan(c *gin.Context, state, next *policy.State, out policy.Outcome, rev uint64, named ...policy.Service) {
	r, err := s.buildPlan(c.Request.Context(), state, next, out, rev, named...)
	if err != nil {
		s.writeError(c, err)
		return
	}
	setVersionHeaders(c, state, rev)
	s.writeJSON(c, http.StatusOK, r)
}

// A changePreview is what plans and drafts show of a change.
type changePreview struct {
	*snapshot.Preview
	before, after *snapshot.Snapshot
	diff          stateDiff
	capacity      *capacity.Forecast
	unprotected   []message.Text // these come before all other warnings
	lost          []string       // the warnings of lost names, which the change's outcome has too
	dangling      []string
	reduced       []string
	unsteered     []string // the change's outcome has some of these too
	warnings      []string // about the change, not about the configuration that results
}

// previewChange previews a change that turns state into next. Both sides are judged by the same health.
func (s *server) previewChange(ctx context.Context, state, next *policy.State) (p changePreview, err error) {
	if p.after, err = s.cfg.Node.Draft(next); err != nil {
		return p, err
	}
	if p.before, err = s.cfg.Node.Draft(state); err != nil { // not Snapshot, which may include a canary or a drill
		return p, err
	}
	if p.before, err = p.before.WithInputsOf(p.after, state); err != nil {
		return p, err
	}
	if p.Preview, err = p.after.Preview(p.before, s.demand(ctx, false)); err != nil {
		return p, err
	}

	p.diff = diffStates(state, next)
	p.capacity = s.changeForecast(p.Settled, next)
	p.unprotected = impact.LostProtection(state, next)
	p.lost, p.dangling = change.LossWarnings(state, next)
	p.reduced = append(p.after.LossWarnings(p.before), impact.ReducedNames(state, next)...)
	p.unsteered = p.after.NewUnsteeredWarnings(p.before)
	p.warnings = slices.Concat(loadWarnings(next, p.capacity), monitorWarnings(state, next), impact.PrivateAnswerWarnings(p.before.State, p.after.State),
		suggest.CertificateWarnings(state, next), suggest.LeftoverWarnings(state, next), truncationWarnings(p.diff.more, p.More))
	return p, nil
}

// warnFirst returns an outcome with more warnings before its own.
func warnFirst(out policy.Outcome, warnings []message.Text) policy.Outcome {
	own := out
	out.Warnings, out.Codes = nil, nil
	for _, w := range warnings {
		out.Warn(w)
	}

	out.AddWarningsFrom(&own)
	return out
}

// buildPlan returns the differences, effects on answers and warnings of a change that turns state into next. The
// named services get their warnings even if it leaves them alone.
func (s *server) buildPlan(ctx context.Context, state, next *policy.State, out policy.Outcome, rev uint64, named ...policy.Service) (planResponse, error) {
	p, err := s.previewChange(ctx, state, next)
	if err != nil {
		return planResponse{}, err
	}

	out = warnFirst(out, p.unprotected)
	for _, text := range p.reduced {
		out.Warn(message.Coded(message.NamesReduced, "%s", text))
	}
	for _, text := range p.dangling {
		out.Warn(message.Coded(message.DanglingRecords, "%s", text))
	}

	out.Warnings = appendNew(out.Warnings, p.unsteered)
	standing := suggest.RelevantWarnings(p.before.WithoutTTLWarnings(p.after.Warnings()), state, next, named)
	warnings := append([]string{}, slices.Concat(out.Warnings, standing, p.warnings)...)
	return planResponse{
		DryRun: true, Revision: rev, Index: state.Index, Notes: suggest.FailoverNotes(state, next),
		Warnings: warnings, WarningCodes: warningCodes(out), Sentences: s.warningSentences(next, out, warnings),
		More: p.diff.more, Deletes: &p.diff.deletes,
		Records: p.Records, Ttls: p.TTLs, Rechecked: p.Rechecked, DependsOn: p.DependsOn, Others: p.Others,
		Changes: p.diff.edits, Effects: append([]snapshot.Effect{}, p.Effects...), Capacity: p.capacity,
	}, nil
}
