package web

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

// rebootable returns those of a server's endpoints that a sidecar may drain for a reboot, and why it may not drain the first
// of the others. It leaves out those of the sidecar's fleet, which leave their pools instead.
func rebootable(state *policy.State, scopes policy.Scopes, endpoints []string) (ids []string, refusal error) {
	for _, id := range endpoints {
		for pool, e := range state.EndpointsNamed(id) {
			if policy.OwnerName(e.Owner) == policy.FleetOwner(scopes.Fleet()) {
				continue
			}

			if err := state.CheckReboot(scopes, pool, e); err != nil {
				refusal = cmp.Or(refusal, err)
			} else {
				ids = append(ids, id)
			}
		}
	}
	return ids, refusal
}

// rebootDrain returns the drain that has taken an endpoint out for a reboot, or nil.
func rebootDrain(state *policy.State, id string) *policy.Control {
	for pool, e := range state.EndpointsNamed(id) {
		return state.RebootDrain(pool, e)
	}
	return nil
}

// addReboot adds to a sidecar's orders what they say about reboots.
func addReboot(out *api.SidecarOrders, state *policy.State, scopes policy.Scopes) {
	ids, refusal := rebootable(state, scopes, out.Endpoints)
	out.MayReboot = ids != nil
	if refusal != nil {
		out.RebootProblem = refusal.Error()
	}

	out.Rebooting = slices.ContainsFunc(ids, func(id string) bool { return rebootDrain(state, id) != nil })
	if out.Rebooting {
		out.Next = min(out.Next, quickCheckIn.Seconds())
	}
}

// readReboot reads a request's body, and returns the endpoints that the caller may drain for a reboot. If it returns false, it
// has responded with an error.
func (s *server) readReboot(c *gin.Context) (in api.RebootingServer, ids []string, ok bool) {
	if !s.requireCurrent(c) {
		return in, nil, false
	}
	if _, err := readJSON(c, maxSmallBody, &in); err != nil {
		s.writeError(c, err)
		return in, nil, false
	}

	state := s.cfg.Node.State()
	endpoints, ok := s.sidecarEndpoints(c, state, in.Server)
	if !ok {
		return in, nil, false
	}

	ids, refusal := rebootable(state, callerOf(c).scopes, endpoints)
	if ids == nil && refusal != nil {
		s.writeError(c, refusal)
		return in, nil, false
	}
	return in, ids, true
}

// DrainForReboot drains a sidecar's server in each of its pools if necessary, and responds with the progress.
func (s *server) DrainForReboot(c *gin.Context) {
	_, ids, ok := s.readReboot(c)
	if !ok {
		return
	}

	for _, id := range ids {
		if drain, needed := drainForReboot(s.cfg.Node.State(), id); drain == nil && needed {
			if _, ok := s.proposeForFleet(c, change.PutControl{Target: id, Action: policy.Drain, Reboot: true}, "the server is rebooting"); !ok {
				return
			}
		}
	}

	state := s.cfg.Node.State()
	out := api.FleetDrain{Left: true, Text: "it is down, or in no pool that needs a drain"}
	for _, id := range ids {
		drain, needed := drainForReboot(state, id)
		if drain == nil && needed {
			s.writeError(c, behindError())
			return
		}

		if drain != nil {
			one := s.drainProgress(c.Request.Context(), state, *drain)
			out.MaxTTL = max(out.MaxTTL, one.MaxTTL)
			if out.Left {
				out.Left, out.Text = one.Left, one.Text
			}
		}
	}
	s.writeJSON(c, http.StatusOK, out)
}

// drainForReboot returns the drain that keeps clients from an endpoint, as if it covered no other, or else reports whether
// the endpoint needs one. An operator's drain will do, so that a whole drained pool can reboot at once.
func drainForReboot(state *policy.State, id string) (_ *policy.Control, needed bool) {
	for pool, e := range state.EndpointsNamed(id) {
		drain := cmp.Or(state.RebootDrain(pool, e), state.Controls.Ref(state.ActiveControls("").EffectOn(pool, e).Drained))
		if drain == nil {
			return nil, state.Health(pool, e, nil).Status != policy.Down
		}

		own := *drain
		own.Target, own.Also, own.Escaped = id, nil, nil
		return &own, false
	}
	return nil, false
}

// ReturnFromReboot lifts the drains for a reboot that are older than the caller, once the probes since its start have passed.
func (s *server) ReturnFromReboot(c *gin.Context) {
	in, ids, ok := s.readReboot(c)
	if !ok {
		return
	}

	uptime := time.Duration(min(in.Uptime, time.Duration(policy.RebootLife).Seconds()) * float64(time.Second))
	if uptime < 0 {
		s.writeError(c, apierr.Errorf(apierr.Invalid, "the uptime is negative"))
		return
	}

	out := api.FleetResult{Warnings: []string{}}
	startedAt, startClock := s.cfg.Now().Add(-uptime), s.stateClock()-int64(uptime)
	for _, id := range ids {
		drain := rebootDrain(s.cfg.Node.State(), id)
		if drain == nil || drain.CreatedAt >= startClock || !s.hasPassedSince(c.Request.Context(), id, startedAt) {
			continue
		}

		if _, ok := s.proposeForFleet(c, change.DeleteControl{ID: drain.ID}, "the server has started again, and passes its probes"); !ok {
			return
		}
		out.Changed = true
	}
	s.writeJSON(c, http.StatusOK, out)
}

// hasPassedSince reports whether an endpoint is up by probes that began after some time. Its verdicts alone may be from before
// a quick reboot. One without a monitor always passes.
func (s *server) hasPassedSince(ctx context.Context, endpoint string, since time.Time) bool {
	h, err := s.cfg.Node.Evidence(ctx, endpoint)
	if err != nil || (h.Measured != policy.Up && len(h.Checks) > 0) {
		return false
	}

	for _, check := range h.Checks {
		if check.Verdict.Status == policy.Up && check.Samples != nil && !mostPassed(check.Samples, since) {
			return false
		}
	}
	return true
}

// mostPassed reports whether at least half of the vantages that probe a check have a latest probe that passed, and began
// after some time.
func mostPassed(vantages []policy.VantageSamples, since time.Time) bool {
	probing, passed := 0, 0
	for _, v := range vantages {
		if len(v.Samples) == 0 || v.Samples[0].Refused {
			continue
		}

		probing++
		if v.Samples[0].OK && v.Samples[0].At.After(since) {
			passed++
		}
	}
	return passed > 0 && 2*passed >= probing
}
