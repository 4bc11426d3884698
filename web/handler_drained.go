package web

import (
	"context"
	"net/http"
	"net/netip"
	"slices"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/web/api"
)

// GetDrained tells a server whether to close its clients' connections.
func (s *server) GetDrained(c *gin.Context, params api.GetDrainedParams) {
	state := s.cfg.Node.State()
	name, effects := policy.ObservableName(params.Endpoint), state.ActiveControls("")
	endpoints := s.endpointsByHost(state)[name]
	if !s.requireSidecarScope(c, params.Endpoint, endpoints) {
		return
	}

	var drains []string // one for each endpoint; "" if it is not drained
	for _, id := range endpoints {
		for pool, e := range state.EndpointsNamed(id) {
			drains = append(drains, effects.EffectOn(pool, e).Drained)
		}
	}

	if len(drains) == 0 {
		s.writeError(c, unknownEndpoint(params.Endpoint))
		return
	}

	slices.Sort(drains)
	status := s.drainStatus(c.Request.Context(), state, endpoints, slices.Compact(drains))
	out := api.DrainStatus{Drained: status == "drained", State: status}
	if node, ok := s.cfg.Node.(windowTracker); ok {
		closing, _ := s.shouldClose(node, name, endpoints)
		out.Close = &closing
	}
	s.writeJSON(c, http.StatusOK, out)
}

// unknownEndpoint returns the error for a name that no endpoint has.
func unknownEndpoint(name string) error {
	return apierr.Errorf(apierr.NotFound, "no endpoint has the ID, address or host name %q; an ID looks like endpoint/POOL/NAME", name).WithCode(message.UnknownEndpoint)
}

// windowTracker is implemented by a [Node] that knows how long resolvers may cache its own answers.
type windowTracker interface {
	// WindowClosed reports whether, and since when, all of the node's answers with some endpoints or addresses
	// have expired.
	WindowClosed(names []string) (since time.Time, closed bool)
}

// shouldClose returns the DrainStatus.Close of the server with a name and some endpoints, and how long its sidecar can
// wait before it asks again. It asks no other node.
func (s *server) shouldClose(node windowTracker, name string, endpoints []string) (closing bool, next time.Duration) {
	snap, err := s.cfg.Node.Snapshot()
	if err != nil {
		return false, quickCheckIn
	}

	a := assess.WithLogs(snap, s.stateClock(), s.loggedRequests())
	addr, err := netip.ParseAddr(name)
	isAddress := err == nil

	// The windows cost more to find, and most servers are in the answers.
	ttl, served := a.ServedTTL(endpoints)
	left := !served && a.ShouldClose(endpoints)
	failedAlone := isAddress && a.FailedAlone(addr, endpoints)
	switch {
	case left || failedAlone:
	case served: // a TTL window would have to close first
		return false, min(max(time.Duration(ttl)*time.Second, quickCheckIn), slowCheckIn)
	case a.Impaired(endpoints): // its clients may get a place to go at any time
		return false, quickCheckIn
	default:
		return false, slowCheckIn
	}

	expiresAt, closing := node.WindowClosed(endpoints)
	if isAddress {
		var expired bool
		expiresAt, expired = node.WindowClosed([]string{name})
		closing = expired && ((left && closing) || failedAlone) && !snap.AnswersWith(addr)
	}

	if wait := expiresAt.Sub(s.cfg.Now()) + windowMargin; !closing && wait > 0 {
		return false, min(wait, slowCheckIn)
	}
	return closing, quickCheckIn
}

// drainStatus returns the DrainStatus.State of a server whose endpoints have the given drains. Closing connections
// before the TTL window ends would bring the clients straight back, and during an outage would leave them with nothing.
func (s *server) drainStatus(ctx context.Context, state *policy.State, endpoints, ids []string) string {
	var controls []policy.Control
	for _, id := range ids {
		v, ok := state.Controls.Get(id)
		if !ok {
			return "serving"
		}
		controls = append(controls, v)
	}

	if !s.closedHere(ctx, state, endpoints, controls) {
		return "draining"
	}

	for _, id := range ids {
		v := api.Control{Id: id}
		s.addOutages(&v, state)
		if len(v.Outages) > 0 {
			return "needed"
		}
	}
	return "drained"
}

// closedHere reports whether this node's part of the TTL window of some drained endpoints has closed. Other nodes and
// secondaries are not waited for, because they have often failed with the region.
func (s *server) closedHere(ctx context.Context, state *policy.State, endpoints []string, drains []policy.Control) bool {
	if node, ok := s.cfg.Node.(windowTracker); ok {
		_, closed := node.WindowClosed(endpoints)
		return closed
	}

	open := func(w policy.Window) bool { return w.State != policy.WindowDrained && !w.ClosedWhereReachable }
	return !slices.ContainsFunc(s.controlWindows(ctx, state, drains), open)
}
