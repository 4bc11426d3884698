package web

import (
	"context"
	"encoding/base32"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

// Local provides the operations that a node performs without its cluster: break-glass access and the local audit log.
type Local interface {
	// Node returns the node's label.
	Node() string
	// Is reports whether token is the node's break-glass token.
	Is(token string) bool
	// Controls returns the break-glass drains, which apply only on this node.
	Controls() []policy.Control
	// Drain creates a break-glass drain while the node is behind. The usual safety rules apply to it. If c has
	// the ID of a drain that is in force, Drain returns that one.
	Drain(ctx context.Context, c policy.Control, lasts units.Duration) (policy.Control, error)
	// Lift ends a break-glass drain.
	Lift(ctx context.Context, id string) error
	// Note appends an entry to the local audit log, on the node's disk.
	Note(auditlog.LocalEntry) error
	// Acts returns the latest entries of the local audit log, newest first.
	Acts() ([]auditlog.LocalEntry, error)
}

// suspender is implemented by a [Local] that can take the cluster's drains out of force on its node.
type suspender interface {
	// CanSuspend reports whether the node is behind.
	CanSuspend() bool
	// Suspend suspends a drain until the node catches up, or until the returned time.
	Suspend(ctx context.Context, id string) (until time.Time, err error)
	// ServedState returns the state that the node answers from, which is not the newest if that does not compile.
	ServedState() *policy.State
	// TokenFile returns the path of the break-glass token.
	TokenFile() string
}

// noLocal implements Local for a node without break-glass access or a local audit log.
type noLocal struct{}

func (noLocal) Node() string               { return "" }
func (noLocal) Is(string) bool             { return false }
func (noLocal) Controls() []policy.Control { return nil }
func (noLocal) Drain(_ context.Context, c policy.Control, _ units.Duration) (policy.Control, error) {
	return c, apierr.Errorf(apierr.Unsupported, "cannot make an emergency drain: break-glass access is not available on this node")
}
func (noLocal) Lift(_ context.Context, id string) error {
	return apierr.Errorf(apierr.NotFound, "there is no drain or other override %q", id)
}
func (noLocal) Note(auditlog.LocalEntry) error       { return nil }
func (noLocal) Acts() ([]auditlog.LocalEntry, error) { return nil, nil }

// auditBreakGlass records a use of the break-glass token. A failure is only logged, because a full disk must not block
// the action.
func (s *server) auditBreakGlass(c *gin.Context, text string) {
	s.auditLocally(c, auditlog.LocalBreakGlass, text)
}

// localDrainID derives the ID of a break-glass drain from its request, so that a retry creates no second one. It
// returns "" if the request has no Idempotency-Key.
func localDrainID(key string, body []byte) string {
	if key == "" {
		return ""
	}

	sum := sha256Sum(append([]byte(key+"\x00"), body...))
	return policy.LocalID(base32.StdEncoding.EncodeToString(sum)[:8])
}

// drainLocally handles CreateControl for the break-glass token, by creating a drain on this node only. id may be empty.
func (s *server) drainLocally(c *gin.Context, id string, in controlRequest) {
	if in.Action != policy.Drain || in.StartsIn != 0 || in.Share != nil || in.Ramp != nil {
		s.writeError(c, apierr.Errorf(apierr.Invalid, "the break-glass token can only create immediate drains, with no delay and no gradual steps; use an operator token for anything else"))
		return
	}

	s.auditBreakGlass(c, "drain of "+in.Target+": "+in.Reason)
	made, err := s.cfg.Local.Drain(c.Request.Context(), policy.Control{ID: id, Target: in.Target, Reason: in.Reason, GiveWay: in.GiveWay, Actor: c.GetString(actorKey)}, in.ExpiresIn)
	if err != nil {
		s.auditBreakGlass(c, "refused: "+err.Error())
		s.writeError(c, err)
		return
	}

	v := s.renderControl(made, policy.Window{})
	state := s.cfg.Node.State()
	s.addOutages(&v, state)
	c.Header("Location", basePath+"/controls/"+made.ID)

	s.writeJSON(c, http.StatusCreated, api.ControlCreated{
		Id: v.Id, Target: v.Target, Action: v.Action, Reason: v.Reason, Actor: v.Actor, CreatedAt: v.CreatedAt, ExpiresAt: v.ExpiresAt, Local: true,
		Phase: api.ControlCreatedPhase(v.Phase), Window: v.Window, Revision: state.Revision, Index: state.Index,
		GiveWay: v.GiveWay, Outages: v.Outages, GaveWay: v.GaveWay,
		Warnings: append([]string{"this drain applies only on this node and expires automatically"}, v.Outages...), Nodes: []api.Publication{}, Unpublished: []string{},
	})
}

// breakGlassAdvice says how to make an immediate drain without a leader. It returns "" while there is a leader, and for any
// other change: a break-glass drain would move clients sooner than was asked. A sidecar cannot follow the advice.
func (s *server) breakGlassAdvice(ch change.Change) string {
	b, ok := ch.Body.(change.PutControl)
	if !ok || b.Action != policy.Drain || b.StartsIn != 0 || b.Ramp != nil || b.GiveWay || b.Reboot || ch.Scopes.Fleet() != "" {
		return ""
	}

	local, hasToken := s.cfg.Local.(suspender)
	if !hasToken || s.cfg.Leaderless == nil || s.cfg.Leaderless() == 0 {
		return ""
	}

	lasts := "24h" // the previous release has a shorter default
	if b.ExpiresIn > 0 && time.Duration(b.ExpiresIn) < 24*time.Hour {
		lasts = b.ExpiresIn.String()
	}

	return fmt.Sprintf("If no node has a leader within a minute, run `meridian drain %s --reason TEXT --for %s --break-glass --token-file %s` as root on every node that still answers; "+
		"see /docs/operate/emergencies#break-glass-drains", wording.ShellQuote(b.Target), lasts, wording.ShellQuote(local.TokenFile()))
}

// localControl returns the break-glass drain with the given ID.
func (s *server) localControl(id string) (policy.Control, bool) {
	for _, v := range s.cfg.Local.Controls() {
		if v.ID == id {
			return v, true
		}
	}
	return policy.Control{}, false
}

// liftLocally handles DeleteControl for a break-glass drain. Any caller that may lift controls within its scopes can
// use it.
func (s *server) liftLocally(c *gin.Context, v policy.Control) {
	for _, object := range s.cfg.Node.State().ObjectsInTarget(v.Target) {
		if !s.requireScope(c, object) {
			return
		}
	}

	s.auditBreakGlass(c, "lift of "+v.ID+", the drain of "+v.Target)
	if err := s.cfg.Local.Lift(c.Request.Context(), v.ID); err != nil {
		s.writeError(c, err)
		return
	}

	state := s.cfg.Node.State()
	s.writeJSON(c, http.StatusOK, api.WriteResult{Revision: state.Revision, Index: state.Index, Warnings: []string{}, Nodes: []api.Publication{}, Unpublished: []string{}})
}

// suspendLocally handles DeleteControl of one of the cluster's controls for the break-glass token.
func (s *server) suspendLocally(c *gin.Context, id string, params api.DeleteControlParams) {
	local, ok := s.cfg.Local.(suspender)
	if !ok || !local.CanSuspend() {
		s.writeError(c, apierr.Errorf(forbidden, "the break-glass (emergency) token cannot undo %s while this node is up to date; use an operator token instead", id))
		return
	}
	if params.Over != "" {
		s.writeError(c, apierr.Errorf(apierr.Invalid, `the break-glass token can only suspend a drain at once; leave out "over" (--over)`))
		return
	}

	state := local.ServedState()
	until, err := local.Suspend(c.Request.Context(), id)
	if err != nil {
		s.auditBreakGlass(c, "suspension of "+id+" failed: "+err.Error())
		s.writeError(c, err)
		return
	}

	drain, _ := state.Controls.Get(id)
	s.auditBreakGlass(c, "suspension of "+id+", the drain of "+drain.Target)
	warning := fmt.Sprintf("the drain is suspended only on this node, and applies again when the node catches up, or at %s", until.UTC().Format(time.RFC3339))
	s.writeJSON(c, http.StatusOK, api.WriteResult{Revision: state.Revision, Index: state.Index, Warnings: []string{warning}, Nodes: []api.Publication{}, Unpublished: []string{}})
}

// offerSuspensions replaces a report's commands that lift a drain with ones that work on a node that is behind. While
// there is a leader, an ordinary lift is better unless clients are suffering.
func (s *server) offerSuspensions(report *api.StatusReport) {
	local, ok := s.cfg.Local.(suspender)
	if !ok || !local.CanSuspend() {
		return
	}

	offer := func(command *string, urgent bool) {
		if (urgent || report.Cluster.Leader == "") && strings.HasPrefix(*command, "meridian undrain ") {
			*command += " --break-glass --token-file " + wording.ShellQuote(local.TokenFile())
		}
	}
	for i := range report.Problems {
		offer(&report.Problems[i].Command, report.Problems[i].Tone == "down")
	}
	for i := range report.Work {
		offer(&report.Work[i].Command, false)
	}
}
