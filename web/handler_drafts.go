package web

import (
	"context"
	"net/http"
	"slices"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/impact"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
	"github.com/meridian-gtm/meridian/web/api"
)

// draftRequest is the body that creates or replaces a draft: an api.DraftWrite decoded into policy types.
type draftRequest struct {
	Title    string             `json:"title"`
	Changes  []changeItem       `json:"changes"`
	Rollback *uint64            `json:"rollback"`
	Undo     *uint64            `json:"undo"`
	Force    bool               `json:"force"`
	RollKeys *draftRoll         `json:"rollKeys"`
	Unsign   *change.UnsignZone `json:"unsign"`
}

// draftRoll is a draft's request for a DNSSEC key rollover: an api.DraftRoll decoded into policy types.
type draftRoll struct {
	Zone    dnszone.Name     `json:"zone"`
	Request rollover.Request `json:"request"`
}

// CreateDraft stores a proposed change for review.
func (s *server) CreateDraft(c *gin.Context, params api.CreateDraftParams) {
	s.putDraft(c, "", http.StatusCreated, "", params.IdempotencyKey)
}

// PutDraft replaces the change that a draft holds.
func (s *server) PutDraft(c *gin.Context, id api.DraftPath, params api.PutDraftParams) {
	s.putDraft(c, id, http.StatusOK, params.IfMatch, params.IdempotencyKey)
}

// putDraft replaces the draft id, or creates one if id is empty.
func (s *server) putDraft(c *gin.Context, id string, status int, ifMatch, key string) {
	var in draftRequest
	data, err := readJSON(c, policy.MaxDraftSize, &in)
	var body []byte
	if err == nil && (in.RollKeys != nil || in.Unsign != nil) {
		body, err = s.encodeSigningDraft(in)
	} else if err == nil {
		body, err = s.encodeDraftBody(c, &in, data)
	}

	var ch change.Change
	if err == nil {
		ch, err = s.newChange(c, ifMatch, key, sha256Sum(data))
	}
	if err != nil {
		s.writeError(c, err)
		return
	}
	if len(body) > policy.MaxDraftSize { // $GENERATE can make a small request large
		s.writeError(c, apierr.Errorf(apierr.Invalid, "the draft is too large (%d bytes); the limit is %s: make the change in parts, or without a draft", len(body), formatSize(policy.MaxDraftSize)))
		return
	}

	ch.Body = change.PutDraft{ID: id, Title: in.Title, Body: body}
	before := s.cfg.Node.State()
	out, err := s.propose(c, ch)
	if in.Undo != nil {
		err = stripBatchDetails(err)
	}
	if err != nil {
		s.writeError(c, document.Locate(data, "", changesRequest{Changes: in.Changes}.relocateProblems(err, before)))
		return
	}

	w := s.awaitPublication(c, out)
	if id == "" {
		c.Header("Location", basePath+"/drafts/"+out.Made)
	}
	s.writeJSON(c, status, api.DraftWritten{Id: out.Made, Index: w.Index, Replayed: w.Replayed})
}

// encodeSigningDraft returns the encoded change of a draft that rolls a zone's keys or unsigns it.
func (s *server) encodeSigningDraft(in draftRequest) ([]byte, error) {
	switch {
	case in.Changes != nil || in.Rollback != nil || in.Undo != nil || in.Force || (in.RollKeys != nil && in.Unsign != nil):
		return nil, apierr.Errorf(apierr.Invalid, `a draft that rolls DNSSEC keys ("rollKeys") or turns off signing ("unsign") can have no other field but "title"; put other changes in a separate draft`)
	case in.Unsign != nil && in.Unsign.Zone != "":
		return change.EncodeBody(*in.Unsign)
	case in.RollKeys == nil || in.RollKeys.Zone == "":
		return nil, apierr.Errorf(apierr.Invalid, `"rollKeys" and "unsign" each need a zone; give its name in their field "zone"`)
	}

	roll, err := s.newRollover(s.cfg.Node.State(), in.RollKeys.Zone, in.RollKeys.Request)
	if err != nil {
		return nil, err
	}
	return change.EncodeBody(roll)
}

// encodeDraftBody returns the encoded change of a draft that holds a batch, a rollback or an undo.
func (s *server) encodeDraftBody(c *gin.Context, in *draftRequest, data []byte) ([]byte, error) {
	state := s.cfg.Node.State()
	if in.Undo != nil && in.Rollback == nil && in.Changes == nil {
		batch, err := s.cfg.Validated.Inverse(state, *in.Undo, in.Force)
		if err != nil {
			return nil, err
		}
		return change.Encode(change.Change{Body: batch, Undoes: *in.Undo})
	}

	if in.Undo != nil || (in.Rollback == nil) == (in.Changes == nil) {
		return nil, apierr.Errorf(apierr.Invalid, "a draft needs exactly one of the fields \"changes\", \"rollback\" and \"undo\"")
	}
	if in.Rollback != nil {
		return change.EncodeBody(change.Rollback{Revision: *in.Rollback, Force: in.Force})
	}

	var p apierr.Problems
	if in.Force {
		p.Add("/force", `the draft's top-level field "force" applies only to "rollback" and "undo"; in a draft with "changes", set "force" on each item of that list instead`)
	}

	batch, found := s.newChangesReader(c, state).read(changesRequest{Changes: in.Changes})
	p = append(p, found...)
	if err := document.Locate(data, "", p.Err("the changes are not valid")); err != nil {
		return nil, err
	}
	return change.EncodeBody(batch)
}

// ListDrafts responds with the matching drafts, newest first.
func (s *server) ListDrafts(c *gin.Context) {
	f, ok := s.readListFilter(c)
	if !ok {
		return
	}

	state := s.cfg.Node.State()
	list := api.DraftList{Items: []api.Draft{}}
	closed := 0
	for _, v := range state.Drafts.All {
		list.Items = append(list.Items, s.renderDraft(v))
		if v.Closed != "" {
			closed++
		}
	}

	list.Full = !f.open && closed >= policy.MaxClosedDrafts
	slices.SortFunc(list.Items, func(a, b api.Draft) int { return b.CreatedAt.Compare(a.CreatedAt) })
	list.Items, list.More = firstMatches(list.Items, f.limit, func(v *api.Draft) bool { return !f.open || v.State == "open" })

	setVersionHeaders(c, state, state.Revision)
	s.writeJSON(c, http.StatusOK, list)
}

// draftResponse is the response of GetDraft. It encodes as an api.DraftShown.
type draftResponse struct {
	api.DraftShown
	Effects []snapshot.Effect `json:"effects"`
}

// GetDraft responds with a draft and a preview of publishing it now.
func (s *server) GetDraft(c *gin.Context, id api.DraftPath) {
	state := s.cfg.Node.State()
	v, ok := state.Drafts.Get(id)
	if !ok {
		s.writeError(c, apierr.Errorf(apierr.NotFound, "there is no draft %q", id))
		return
	}

	resp := draftResponse{Draft: s.renderDraft(v), Changes: []api.Edit{}, Warnings: []string{}, Effects: []snapshot.Effect{}}
	if v.Closed == "" {
		b := budgetOf(c)
		if err := b.grow(b.lease.Share, int64(len(v.Body))*draftCost); err != nil {
			s.writeError(c, err)
			return
		}

		resp.Conditions = s.canaryConditions(state, v)
		next, _, err := s.dryRunOn(state, change.Change{Actor: v.Author, Person: v.Person, Body: change.PublishDraft{ID: id}})
		if err == nil {
			resp.Fits = true
		} else if p, known := problemOf(err); known {
			resp.Problem, resp.Code = s.display(p.Detail), p.Code
			next, _ = s.applyDraft(state, v) // preview it as if it had been approved
		}

		if next != nil {
			err = s.addDraftPreview(c.Request.Context(), &resp, state, next)
			if err != nil {
				s.writeError(c, err)
				return
			}
		}
	}

	setVersionHeaders(c, state, v.Version)
	s.writeJSON(c, http.StatusOK, resp)
}

// addDraftPreview adds to resp the differences between state and next, the state after the draft, and their effects on
// answers and health.
func (s *server) addDraftPreview(ctx context.Context, resp *draftResponse, state, next *policy.State) error {
	p, err := s.previewChange(ctx, state, next)
	if err != nil {
		return err
	}

	resp.Changes = append(p.diff.edits, signingEdits(state, next)...)
	resp.More = p.diff.more
	resp.Records = p.Records
	resp.Ttls = p.TTLs
	resp.Rechecked = p.Rechecked
	resp.DependsOn = p.DependsOn
	resp.Others = p.Others
	resp.Effects = append(resp.Effects, p.Effects...)
	for _, w := range p.unprotected {
		resp.Warnings = append(resp.Warnings, w.String())
	}
	resp.Warnings = append(resp.Warnings, slices.Concat(p.lost, p.reduced, p.dangling, p.unsteered, p.warnings, change.OverrideWarnings(state, next), change.ProbeNameWarnings(state, next))...)
	resp.Warnings = append(resp.Warnings, impact.EmptyAnswerWarnings(state, next)...)
	resp.Health = compareHealth(p.before, p.after)
	return nil
}

// maxDraftHealth limits the services whose health is compared with and without a draft.
const maxDraftHealth = 100

// compareHealth returns the endpoint health of each service that a draft changes, with and without the draft.
func compareHealth(now, draft *snapshot.Snapshot) (list []api.DraftHealth) {
	before, after := assess.Of(now, 0), assess.Of(draft, 0)
	for _, id := range draft.ChangedServices(now) {
		if len(list) == maxDraftHealth {
			break
		}

		all, up, n := after.CountsOf(id)
		h := api.DraftHealth{Service: id, DraftEndpoints: all, DraftUp: up, DraftDown: n.Down, DraftUnknown: n.Unknown}
		h.Endpoints, h.Up, _ = before.CountsOf(id)
		list = append(list, h)
	}

	return list
}

// canaryConditions evaluates the abort conditions of a draft's running canary.
func (s *server) canaryConditions(state *policy.State, v policy.Draft) (list []api.ConditionState) {
	if v.Canary == nil || v.Canary.State != policy.CanaryRunning {
		return nil
	}

	for _, text := range v.Canary.AbortWhen {
		problem, err := state.Condition(text, state.Clock)
		if err != nil {
			problem = err.Error()
		}
		list = append(list, api.ConditionState{Condition: text, Problem: s.display(problem)})
	}
	return list
}

// WithdrawDraft closes a draft without publishing it.
func (s *server) WithdrawDraft(c *gin.Context, id api.DraftPath, params api.WithdrawDraftParams) {
	s.proposeBody(c, "", params.IdempotencyKey, sha256Sum(nil), change.CloseDraft{ID: id})
}

// PublishDraft applies the change that a draft holds.
func (s *server) PublishDraft(c *gin.Context, id api.DraftPath, params api.PublishDraftParams) {
	s.proposeBody(c, params.IfMatch, params.IdempotencyKey, sha256Sum(nil), change.PublishDraft{ID: id})
}

// EndCanary stops serving a draft on its canary nodes.
func (s *server) EndCanary(c *gin.Context, id api.DraftPath, params api.EndCanaryParams) {
	s.proposeBody(c, "", params.IdempotencyKey, sha256Sum(nil), change.EndCanary{ID: id})
}

// ReviewDraft approves or rejects a draft.
func (s *server) ReviewDraft(c *gin.Context, id api.DraftPath, params api.ReviewDraftParams) {
	var in struct {
		Verdict string `json:"verdict"`
		Comment string `json:"comment"`
	}
	data, err := readJSON(c, maxSmallBody, &in)
	if err == nil && in.Verdict != "approve" && in.Verdict != "reject" {
		err = apierr.Errorf(apierr.Invalid, `the field "verdict" must be approve or reject, not %q`, in.Verdict)
	}
	if err != nil {
		s.writeError(c, err)
		return
	}
	s.proposeBody(c, params.IfMatch, params.IdempotencyKey, sha256Sum(data), change.ReviewDraft{ID: id, Approve: in.Verdict == "approve", Comment: in.Comment})
}

// StartCanary starts serving a draft on some nodes.
func (s *server) StartCanary(c *gin.Context, id api.DraftPath, params api.StartCanaryParams) {
	var in struct {
		Nodes     []string       `json:"nodes"`
		For       units.Duration `json:"for"`
		Hold      bool           `json:"hold"`
		AbortWhen []string       `json:"abortWhen"`
	}

	data, err := readJSON(c, maxSmallBody, &in)
	if err != nil {
		s.writeError(c, err)
		return
	}
	s.proposeBody(c, params.IfMatch, params.IdempotencyKey, sha256Sum(data), change.StartCanary{ID: id, Nodes: in.Nodes, For: in.For, Hold: in.Hold, AbortWhen: in.AbortWhen})
}

func (s *server) renderDraft(v policy.Draft) api.Draft {
	resp := api.Draft{
		Id: v.ID, Title: v.Title, Author: v.Author, AuthorName: s.actorName(v.Author), CreatedAt: clockTime(v.CreatedAt), Base: v.Base, Version: v.Version, State: "open",
		ClosedAt: clockTime(v.ClosedAt), Revision: v.Revision, Reviews: []api.Review{},
	}
	if v.Closed != "" {
		resp.State = api.DraftState(v.Closed)
	}

	for _, r := range v.Reviews {
		resp.Reviews = append(resp.Reviews, api.Review{Actor: r.Actor, ActorName: s.actorName(r.Actor), At: clockTime(r.At), Approve: r.Approve, Comment: r.Comment})
	}

	if k := v.Canary; k != nil {
		resp.Canary = &api.Canary{
			Nodes: k.Nodes, Actor: k.Actor, ActorName: s.actorName(k.Actor),
			StartedAt: clockTime(k.StartedAt), EndsAt: clockTime(k.EndsAt), Hold: k.Hold, AbortWhen: k.AbortWhen,
			State: api.CanaryState(k.State), Problem: s.display(k.Problem), Code: k.Why.GetCode(),
		}
	}
	return resp
}
