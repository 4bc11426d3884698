package web

import (
	"cmp"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

// signalPut is the body of a PUT of a signal: an api.SignalPut decoded into policy types.
type signalPut struct {
	Status policy.Status  `json:"status"`
	MaxAge units.Duration `json:"maxAge"`
	Reason string         `json:"reason"`
}

func (s *server) ListSignals(c *gin.Context) {
	state, now := s.cfg.Node.State(), s.stateTime()
	list := api.SignalList{Items: make([]api.Signal, 0, state.Signals.Len())}
	for _, v := range state.Signals.All {
		list.Items = append(list.Items, s.renderSignal(v, now))
	}
	c.Header("X-Index", strconv.FormatUint(state.Index, 10))
	s.writeJSON(c, http.StatusOK, list)
}

func (s *server) GetSignal(c *gin.Context, _ string) {
	state, name := s.cfg.Node.State(), c.Param("name")
	v, ok := state.Signals.Get(name)
	if !ok {
		s.writeError(c, apierr.Errorf(apierr.NotFound, "there is no signal %q (an externally reported health status); it was never set, or was deleted", name))
		return
	}
	c.Header("X-Index", strconv.FormatUint(state.Index, 10))
	s.writeJSON(c, http.StatusOK, s.renderSignal(v, s.stateTime()))
}

func (s *server) PutSignal(c *gin.Context, _ string, params api.PutSignalParams) {
	var in signalPut
	data, err := readJSON(c, maxSmallBody, &in)
	name := c.Param("name")
	if wrong := apierr.CheckLabel(name); err == nil && wrong != nil {
		err = apierr.Errorf(apierr.Invalid, "%v", wrong)
	}

	var ch change.Change
	if err == nil {
		ch, err = s.newChange(c, "", params.IdempotencyKey, sha256Sum(data))
	}

	var out policy.Outcome
	if err == nil {
		ch.Reason = strings.TrimSpace(in.Reason)
		ch.Body = change.PutSignal{Name: name, Status: in.Status, MaxAge: in.MaxAge}
		out, err = s.propose(c, ch)
	}
	if err != nil {
		s.writeError(c, document.Locate(data, "", err))
		return
	}

	w := s.awaitPublication(c, out)
	state := s.cfg.Node.State()
	v, ok := state.Signals.Get(name)
	if state.Index < out.Index {
		v = policy.Signal{At: s.stateClock(), MaxAge: cmp.Or(in.MaxAge, policy.DefaultSignalAge)}
	} else if !ok {
		s.writeError(c, apierr.Errorf(apierr.Conflict, "health signal %s was set, but another request has since deleted it; set it again if you still need it (it was set at Raft index %d)", name, out.Index))
		return
	}

	s.writeJSON(c, http.StatusOK, api.SignalWritten{
		Revision: w.Revision, Index: w.Index, Warnings: w.Warnings, Nodes: w.Nodes, Unpublished: w.Unpublished, Replayed: w.Replayed,
		StaleAt: time.Unix(0, v.StaleAt()).UTC(),
	})
}

func (s *server) DeleteSignal(c *gin.Context, _ string, params api.DeleteSignalParams) {
	s.proposeBody(c, "", params.IdempotencyKey, nil, change.DeleteSignal{Name: c.Param("name")})
}

func (s *server) renderSignal(v policy.Signal, now time.Time) api.Signal {
	return api.Signal{
		Name: v.Name, Status: api.SignalStatus(v.Status.String()), Reason: v.Reason, Actor: v.Actor, ActorName: s.actorName(v.Actor),
		At:     time.Unix(0, v.At).UTC(),
		MaxAge: v.MaxAge.String(), StaleAt: time.Unix(0, v.StaleAt()).UTC(), Stale: v.Stale || now.UnixNano() >= v.StaleAt(), Age: formatAge(v.At, now),
	}
}
