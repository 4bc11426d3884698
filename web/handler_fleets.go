package web

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"regexp"
	"slices"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

// Package change decides what a fleet may do. These handlers only spare the log the requests that would change nothing.

// maxFleetAddresses limits the addresses of a server that registers itself.
const maxFleetAddresses = 8

// machineIdentity matches the identity of a machine, or the lack of one.
var machineIdentity = regexp.MustCompile(`^[\w.:-]{0,128}$`)

// RegisterServer adds a server to the caller's fleet, and lifts the fleet's drain of it.
func (s *server) RegisterServer(c *gin.Context) {
	in, ok := s.readFleetServer(c)
	if !ok {
		return
	}

	e, err := fleetEndpoint(in)
	if err != nil {
		s.writeError(c, err)
		return
	}

	body := change.PutEndpoint{Pool: in.Pool, Endpoint: e}
	if s.cfg.Node.State().Feature >= feature.Machines {
		body.Machine = in.Machine
	}
	if in.DryRun {
		s.previewRegistration(c, body)
		return
	}

	fleet, id := callerOf(c).scopes.Fleet(), policy.EndpointID(in.Pool, in.Name)
	changed := !isRegistered(s.cfg.Node.State(), fleet, body, s.stateTime())
	if changed {
		if _, ok := s.proposeForFleet(c, body, "the server has started"); !ok {
			return
		}
	}

	for _, drain := range s.cfg.Node.State().FleetDrains(fleet, id) {
		if _, ok := s.proposeForFleet(c, change.DeleteControl{ID: drain.ID}, "the server has started again"); !ok {
			return
		}
		changed = true
	}
	s.writeJSON(c, http.StatusOK, api.FleetResult{Changed: changed, Warnings: registrationWarnings(s.cfg.Node.State(), callerOf(c).scopes, id)})
}

// registrationWarnings returns what a sidecar is told about its endpoint. A change's own warnings would reveal more, such
// as who drained it and why.
func registrationWarnings(state *policy.State, scopes policy.Scopes, id string) []string {
	warnings := []string{}
	for pool, e := range state.EndpointsNamed(id) {
		if pool.MonitorsOf(e) == nil {
			warnings = append(warnings, "pool "+pool.Name+" has no monitor, so this server gets clients at once, and keeps them if it fails")
		}
		if c := state.Controls.Ref(state.ActiveControls("").EffectOn(pool, e).Drained); c != nil && c.Fleet == "" && !c.Reboot {
			warnings = append(warnings, id+" gets no clients until an operator runs meridian undrain "+c.ID)
		}

		for otherPool, other := range state.EndpointsNamed(cmp.Or(e.Addrs()...).String()) {
			if policy.OwnerName(other.Owner) != policy.OwnerName(e.Owner) && state.CheckReboot(scopes, otherPool, other) != nil {
				return append(warnings, "this server is also in a pool where it did not register, so a shutdown does not move its clients; drain its address first")
			}
		}
	}
	return warnings
}

// previewRegistration responds with what a registration would do.
func (s *server) previewRegistration(c *gin.Context, body change.PutEndpoint) {
	if !s.admit(c, planClass) {
		return
	}

	who, before := callerOf(c), s.cfg.Node.State()
	after, _, err := s.dryRun(change.Change{Actor: who.actor, Scopes: who.scopes, Body: body})
	if err != nil {
		s.writeError(c, err)
		return
	}

	warnings := registrationWarnings(after, who.scopes, policy.EndpointID(body.Pool, body.Endpoint.Name))
	s.writeJSON(c, http.StatusOK, api.FleetResult{Changed: after.Pools.Sum() != before.Pools.Sum(), Warnings: warnings})
}

// fleetEndpoint returns the endpoint that a request describes.
func fleetEndpoint(in api.FleetServer) (e policy.Endpoint, _ error) {
	var p apierr.Problems
	if n := len(in.Addresses); n < 1 || n > maxFleetAddresses {
		p.Add("/addresses", "give 1 to %d addresses, not %d", maxFleetAddresses, n)
		in.Addresses = nil
	}

	if !machineIdentity.MatchString(in.Machine) {
		p.Add("/machine", "an identity has at most 128 letters, digits and characters of . _ : -")
	}

	e.Name = in.Name
	for i, text := range in.Addresses {
		a, err := netip.ParseAddr(text)
		if err != nil {
			p.Add(fmt.Sprintf("/addresses/%d", i), "%q is not an IP address, such as 192.0.2.10", text)
		}
		e.Addresses = append(e.Addresses, a.Unmap())
	}

	if len(e.Addresses) == 1 {
		e.Address, e.Addresses = e.Addresses[0], nil
	}
	return e, p.Err("the server is not valid")
}

// isRegistered reports whether a fleet's registration would change nothing. now is by the cluster's clock.
func isRegistered(state *policy.State, fleet string, b change.PutEndpoint, now time.Time) bool {
	id := policy.EndpointID(b.Pool, b.Endpoint.Name)
	if r, _ := state.Registrations.Get(id); r.Machine != b.Machine {
		return false
	}

	for pool, stored := range state.EndpointsNamed(id) {
		returns := state.Feature >= feature.Machines && state.ServerIsGone(pool, stored, now.UnixNano())
		return !returns && policy.OwnerName(stored.Owner) == policy.FleetOwner(fleet) && slices.Equal(stored.Addrs(), b.Endpoint.Addrs())
	}
	return false
}

// DrainServer drains a server of the caller's fleet if necessary, and responds with the drain's progress.
func (s *server) DrainServer(c *gin.Context) {
	in, ok := s.readFleetServer(c)
	if !ok {
		return
	}

	fleet, id := callerOf(c).scopes.Fleet(), policy.EndpointID(in.Pool, in.Name)
	if s.cfg.Node.State().FleetDrains(fleet, id) == nil {
		if err := s.drainLeaving(c, id, in.Force == nil || *in.Force); err != nil {
			s.writeError(c, err)
			return
		}
	}

	state := s.cfg.Node.State()
	drains := state.FleetDrains(fleet, id)
	if drains == nil {
		s.writeError(c, behindError())
		return
	}

	s.writeJSON(c, http.StatusOK, s.drainProgress(c.Request.Context(), state, *drains[0]))
}

// drainLeaving drains a server that leaves the caller's fleet. It uses force only if that is needed, so that the audit log
// and the history do not single out every shutdown.
func (s *server) drainLeaving(c *gin.Context, id string, mayForce bool) error {
	propose := func(force bool) error {
		ch, err := s.fleetChange(c, change.PutControl{Target: id, Action: policy.Drain, Force: force}, "the server is leaving")
		if err == nil {
			_, err = s.propose(c, ch)
		}
		return err
	}

	err := propose(false)
	if refusal, ok := errors.AsType[*apierr.Error](err); ok && refusal.Code == message.NeedsForce && mayForce {
		return propose(true)
	}
	return err
}

// drainProgress returns whether the clients of a server that is about to stop have left.
func (s *server) drainProgress(ctx context.Context, state *policy.State, drain policy.Control) api.FleetDrain {
	judged, w := s.judgeDrain(ctx, state, drain, state.LimitOf(drain))
	out := api.FleetDrain{Text: "cached answers have yet to expire", MaxTTL: int(w.MaxTTL)}
	switch closed := w.State == policy.WindowDrained; {
	case closed && judged.Tail == nil:
		out.Left, out.Text = true, "cached answers have expired, and its traffic is not measured"
	case closed && judged.Verdict != nil && len(judged.Verdict.ServedThrough) > 0: // waiting cannot help
		out.Left, out.Text = true, "cached answers have expired, but other pools still send clients to its address"
	case judged.Verdict != nil && (closed || w.ClosedWhereReachable):
		verdict := tail.Verdict{Result: judged.Verdict.Result}
		out.Left, out.Text = verdict.Left(), judged.Verdict.Text
	}
	return out
}

// RemoveServer deletes a server that the caller's fleet has drained.
func (s *server) RemoveServer(c *gin.Context) {
	in, ok := s.readFleetServer(c)
	if !ok {
		return
	}

	if _, ok := s.proposeForFleet(c, change.DeleteEndpoint{Pool: in.Pool, Name: in.Name}, "the server has left"); ok {
		s.writeJSON(c, http.StatusOK, api.FleetResult{Changed: true, Warnings: []string{}})
	}
}

// requireCurrent reports whether this node's state is current, and responds with an error if not. The routes that change
// something for a sidecar answer from that state.
func (s *server) requireCurrent(c *gin.Context) bool {
	behind := s.cfg.Behind != nil && s.cfg.Behind() > 0
	if behind {
		s.writeError(c, apierr.Errorf(apierr.Unavailable, "this node is behind the cluster, or has no leader; use another node"))
	}
	return !behind
}

// readFleetServer reads a request's body, and checks that its pool is within the caller's scopes. If it returns false, it
// has responded with an error.
func (s *server) readFleetServer(c *gin.Context) (in api.FleetServer, ok bool) {
	if !s.requireCurrent(c) {
		return in, false
	}

	_, err := readJSON(c, maxSmallBody, &in)
	if err == nil {
		var p apierr.Problems
		if err := apierr.CheckLabel(in.Pool); err != nil {
			p.Add("/pool", "%v", err)
		}
		if err := apierr.CheckLabel(in.Name); err != nil {
			p.Add("/name", "%v", err)
		}
		if in.DryRun && routeOf(c) != "POST /sidecar/register" {
			p.Add("/dryRun", "only a registration has a dry run")
		}
		err = p.Err("the server is not valid")
	}

	if err != nil {
		s.writeError(c, err)
		return in, false
	}
	return in, s.requireScope(c, "pool/"+in.Pool)
}

// fleetChange returns a sidecar's change. It can be repeated, and so needs no Idempotency-Key.
func (s *server) fleetChange(c *gin.Context, body change.Body, reason string) (change.Change, error) {
	ch, err := s.newChange(c, "", "", nil)
	ch.Body, ch.Reason, ch.Override = body, reason, nil
	return ch, err
}

// proposeForFleet is like proposeOrAbort for a sidecar's change.
func (s *server) proposeForFleet(c *gin.Context, body change.Body, reason string) (policy.Outcome, bool) {
	ch, err := s.fleetChange(c, body, reason)
	if err != nil {
		s.writeError(c, err)
		return policy.Outcome{}, false
	}
	return s.proposeOrAbort(c, ch)
}
