package web

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

// controlRequest is the body of POST /controls: an api.ControlRequest decoded into policy types.
type controlRequest struct {
	Target    string           `json:"target"`
	Action    policy.Action    `json:"action"`
	Reason    string           `json:"reason"`
	ExpiresIn units.Duration   `json:"expiresIn"`
	StartsIn  units.Duration   `json:"startsIn"`
	Share     *int             `json:"share"`
	Ramp      *policy.RampPlan `json:"ramp"`
	Override  []string         `json:"override"`
	GiveWay   bool             `json:"giveWay"`
	Force     bool             `json:"force"`

	UntilBelow string  `json:"untilBelow"`
	Floor      float64 `json:"floor"`
}

// body returns the change that creates the control.
func (r *controlRequest) body() change.PutControl {
	return change.PutControl{
		Target: policy.CanonicalTarget(r.Target), Action: r.Action, ExpiresIn: r.ExpiresIn, StartsIn: r.StartsIn, Share: r.Share, Ramp: r.Ramp,
		GiveWay: r.GiveWay, UntilBelow: r.UntilBelow, Floor: r.Floor, Force: r.Force,
	}
}

// CreateControl creates a drain or another control, or previews it, and responds with its TTL window and warnings.
func (s *server) CreateControl(c *gin.Context, params api.CreateControlParams) {
	var in controlRequest
	data, err := readJSON(c, maxSmallBody, &in)
	if err == nil {
		err = validateReason(in.Reason)
	}
	if err == nil && callerOf(c).breakGlass && params.DryRun {
		err = apierr.Errorf(badRequest, "a break-glass drain does not support dry runs")
	}
	if err == nil && callerOf(c).breakGlass {
		s.drainLocally(c, localDrainID(params.IdempotencyKey, data), in)
		return
	}

	var ch change.Change
	if err == nil {
		ch, err = s.newChange(c, params.IfMatch, params.IdempotencyKey, sha256Sum(data))
	}
	if err == nil {
		ch.Override = append(ch.Override, in.Override...)
		err = checkOverride(c, ch.Override)
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	if s.cfg.Node.State().Feature < feature.Evidence { // an unfinished upgrade must not prevent a drain
		in.UntilBelow, in.Floor = "", 0
	}

	ch.Reason = cmp.Or(strings.TrimSpace(in.Reason), ch.Reason)
	ch.Body = in.body()
	if params.DryRun {
		ch.Clock = s.stateClock()
		if s.admit(c, assessClass) {
			s.previewControl(c, ch, in)
		}
		return
	}

	end := s.memory.controls.begin()
	defer end()

	out, ok := s.proposeOrAbort(c, ch)
	if !ok {
		return
	}

	// The next control can be committed while this one is assessed. The wait fails only if the client is gone, or the
	// node is stopping.
	if err := budgetOf(c).move(c.Request.Context(), assessClass); err != nil {
		s.writeError(c, apierr.Errorf(apierr.Unavailable, "%s was created, but the request was interrupted; see meridian get drains", out.Made))
		return
	}

	state := s.cfg.Node.State()
	if state.Index < out.Index {
		state = state.WithControls([]policy.Control{s.expectedControl(out.Made, ch, in)})
	}

	control, ok := state.Controls.Get(out.Made)
	if !ok {
		s.writeError(c, apierr.Errorf(apierr.Conflict, "the traffic override %s was created, but has since expired or been lifted, so it is no longer in effect (it was created at Raft index %d)", out.Made, out.Index))
		return
	}

	recordWarnings := make(chan []string, 1)
	go func() {
		recordWarnings <- slices.Concat(
			s.twinWarnings(state, control), staticWarnings(state, control), secondaryWarnings(state, control.ID),
			s.bypasses.of(state, control), unsteeredWarnings(state, control),
		)
	}()
	var overloads []string
	var wg sync.WaitGroup
	ctx := c.Request.Context()
	wg.Go(func() { overloads = s.controlLoadWarnings(ctx, state, control.ID) })
	overlap := make(chan policy.ControlOverlap, 1)
	go func() { overlap <- state.ControlOverlaps()[control.ID] }()
	w := s.newControlWindow(context.WithoutCancel(c.Request.Context()), state, control)
	var nodes []policy.Publication
	for i := range w.Nodes {
		nodes = append(nodes, w.Nodes[i].Publication)
	}

	// The control is published by now, so assessing it takes no CPU from that.
	outages, gaveWay := s.outageWarnings(state, control.ID)
	pages, unreliable := s.pageWarnings(state, control.ID), s.unreliableWarnings(state, control.ID)
	leftovers := s.leftoverWarnings(state, control.ID)

	wg.Wait()
	out.Warnings = slices.Concat(outages, waitingNote(state, control.ID, outages), pages, leftovers, overloads, out.Warnings, unreliable, <-recordWarnings, s.writerWarnings(state, control.ID))
	r := s.newWriteResult(c, out, nodes)
	v := s.renderControl(control, w)
	addOverlap(&v, state, <-overlap)
	c.Header("Location", basePath+"/controls/"+control.ID)

	s.writeJSON(c, http.StatusCreated, api.ControlCreated{
		Id: v.Id, Target: v.Target, Action: v.Action, Reason: v.Reason, Actor: v.Actor, ActorName: v.ActorName,
		CreatedAt: v.CreatedAt, StartsAt: v.StartsAt, ExpiresAt: v.ExpiresAt,
		Phase: api.ControlCreatedPhase(v.Phase), Problem: v.Problem, Override: v.Override, Window: v.Window, Handovers: s.controlHandovers(state, v.Id),
		Share: v.Share, Kept: v.Kept, Ramp: v.Ramp, Source: api.ControlCreatedSource(v.Source), Drill: v.Drill, Covers: v.Covers, Overrides: v.Overrides, OverriddenBy: v.OverriddenBy,
		GiveWay: v.GiveWay, Outages: outages, GaveWay: gaveWay,
		Revision: r.Revision, Index: r.Index, Warnings: r.Warnings, Nodes: r.Nodes, Unpublished: r.Unpublished, Replayed: r.Replayed,
	})
}

// ListControls responds with the cluster's controls and this node's break-glass drains, oldest first.
func (s *server) ListControls(c *gin.Context) {
	state := s.cfg.Node.State()
	if local, ok := s.cfg.Local.(suspender); ok && callerOf(c).breakGlass {
		state = local.ServedState()
	}

	controls := make([]policy.Control, 0, state.Controls.Len())
	for _, v := range state.Controls.All {
		controls = append(controls, v)
	}

	controls = append(controls, s.cfg.Local.Controls()...)
	slices.SortFunc(controls, func(a, b policy.Control) int {
		return cmp.Or(cmp.Compare(a.CreatedAt, b.CreatedAt), cmp.Compare(a.CreationIndex(), b.CreationIndex()))
	})
	list, overlaps := api.ControlList{Items: []api.Control{}}, s.controlOverlaps(state)
	windows := s.controlWindows(c.Request.Context(), state, controls)
	shared := sharedAddresses(state, controls...)
	traffic := s.measureTraffic(c.Request.Context(), state, controls...)
	off := switchedOffBy(state, downUnderDrains(state, poolsWithFailures(state)), controls, windows, traffic)
	labels := s.newLabeler(state)
	for i, v := range controls {
		a := s.renderControl(v, windows[i])
		a.Own = new(isOwnControl(state, callerOf(c), &v))
		a.SwitchedOff = off.renderOf(state, v.ID)
		s.addEffect(&a, &v)
		a.Handovers = s.controlHandovers(state, v.ID)
		addOverlap(&a, state, overlaps[v.ID])
		addLabel(&a, &v, state, labels)
		a.Covers.SharedWith = shared[v.ID]
		s.addOutages(&a, state)
		s.addTraffic(c.Request.Context(), &a, state, v, windows[i], traffic, off, state.LimitOf(v))
		list.Items = append(list.Items, a)
	}

	setVersionHeaders(c, state, state.Revision)
	s.writeJSON(c, http.StatusOK, list)
}

// ListTargets responds with the targets that a control can have.
func (s *server) ListTargets(c *gin.Context) {
	state := s.cfg.Node.State()
	setVersionHeaders(c, state, state.ConfigRevision)
	s.writeJSON(c, http.StatusOK, api.TargetList{Items: append([]string{}, state.Config().Targets()...)})
}

// ListEndedDrains responds with the drains that ended after their last endpoint was deleted.
func (s *server) ListEndedDrains(c *gin.Context) {
	state := s.cfg.Node.State()
	list := api.EndedDrainList{Items: []api.EndedDrain{}}
	for id, d := range state.EmptiedDrains.Refs {
		if state.Controls.Has(id) {
			continue
		}

		item := api.EndedDrain{Id: id, Target: d.Target, AwaitsMachine: d.AwaitsMachine()}
		if item.AwaitsMachine {
			item.Own = new(isOwnControl(state, callerOf(c), d.Ended))
		}
		list.Items = append(list.Items, item)
	}

	setVersionHeaders(c, state, state.Revision)
	s.writeJSON(c, http.StatusOK, list)
}

// GetControl responds with a control and its TTL window, for which it asks every node.
func (s *server) GetControl(c *gin.Context, _ string) {
	id := c.Param("id")
	state := s.cfg.Node.State()
	if v, ok := s.localControl(id); ok {
		setVersionHeaders(c, state, state.Revision)
		a := s.renderControl(v, policy.Window{})
		addOverlap(&a, state, s.controlOverlaps(state)[id])
		addLabel(&a, &v, state, s.newLabeler(state))
		s.addOutages(&a, state)
		s.writeJSON(c, http.StatusOK, a)
		return
	}

	v, ok := state.Controls.Get(id)
	if !ok {
		s.writeError(c, apierr.Errorf(apierr.NotFound, "there is no drain or other override %q; it may have expired or been lifted", id))
		return
	}

	w := s.controlWindow(c.Request.Context(), state, v)
	setVersionHeaders(c, state, state.Revision)
	a := s.renderControl(v, w)
	a.Handovers = s.controlHandovers(state, v.ID)
	addOverlap(&a, state, s.controlOverlaps(state)[id])
	addLabel(&a, &v, state, s.newLabeler(state))
	a.Covers.SharedWith = sharedAddresses(state, v)[id]
	s.addOutages(&a, state)
	s.addEffect(&a, &v)

	ctx := c.Request.Context()
	s.addTraffic(ctx, &a, state, v, w, s.measureTraffic(ctx, state, v), s.findSwitchedOff(ctx, state, v), state.LimitOf(v))
	s.writeJSON(c, http.StatusOK, a)
}

// controlOverlaps returns, by control ID, the endpoints that each control covers and the controls that it overlaps. It
// includes this node's break-glass drains.
func (s *server) controlOverlaps(state *policy.State) map[string]policy.ControlOverlap {
	return state.WithControls(s.cfg.Local.Controls()).ControlOverlaps()
}

// DeleteControl lifts a control, at once or gradually.
func (s *server) DeleteControl(c *gin.Context, id string, params api.DeleteControlParams) {
	if v, ok := s.localControl(id); ok {
		s.liftLocally(c, v)
		return
	}
	if callerOf(c).breakGlass {
		s.suspendLocally(c, id, params)
		return
	}

	ch, err := s.newChange(c, params.IfMatch, params.IdempotencyKey, nil)
	if err != nil {
		s.writeError(c, err)
		return
	}

	b := change.DeleteControl{ID: c.Param("id")}
	if params.Over != "" {
		if err := b.Over.UnmarshalText([]byte(params.Over)); err != nil || b.Over <= 0 {
			s.writeError(c, apierr.Errorf(apierr.Invalid, "the parameter \"over\" must be a positive duration, such as 10m or 600, not %q", params.Over))
			return
		}
	}

	ch.Body = b
	s.proposeAndRespond(c, http.StatusOK, ch)
}

// ListWindows responds with the endpoints that recently left answers, and their TTL windows.
func (s *server) ListWindows(c *gin.Context) {
	f, ok := s.readListFilter(c)
	if !ok {
		return
	}

	d := s.cfg.Node.Departures(c.Request.Context())
	now := s.cfg.Now()
	items, more := firstMatches(d.Items, f.limit, func(v *policy.Departure) bool {
		return !f.open || v.ClosesAt.After(now) || len(v.Secondaries.Zones()) > 0
	})

	list := api.DepartureList{Items: make([]api.Departure, 0, len(items)), More: more, Missing: append([]string{}, d.Missing...)}
	for _, v := range items {
		out := api.Departure{
			Service: v.Service, Endpoint: v.Endpoint, Cause: v.Cause, By: v.By, Index: v.Index,
			DecidedAt: apiTime(v.DecidedAt), CommittedAt: apiTime(v.CommittedAt), PublishedAt: apiTime(v.PublishedAt),
			MaxTTL: int(v.MaxTTL), ClosesAt: apiTime(v.ClosesAt), LastAnswerAt: apiTime(v.LastAnswer), Nodes: make([]api.NodeDeparture, 0, len(v.Nodes)),
		}

		out.Unconfirmed, out.AwaitedZones = d.Unconfirmed(&v), v.Secondaries.Zones()
		for _, n := range v.Nodes {
			out.Nodes = append(out.Nodes, api.NodeDeparture{
				Node: n.Node, Index: n.Index, PublishedAt: apiTime(n.PublishedAt), MaxTTL: int(n.MaxTTL), ClosesAt: apiTime(n.ClosesAt), LastAnswerAt: apiTime(n.LastAnswer),
				Stopped: n.Stopped,
			})
		}
		list.Items = append(list.Items, out)
	}
	s.writeJSON(c, http.StatusOK, list)
}
