package web

import (
	"cmp"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/internal/status"
)

// endpointDetails is an endpoint's health with its addresses, the cause of its failure and its drain. It encodes as an
// api.EndpointHealth.
type endpointDetails struct {
	policy.EndpointHealth
	Addresses    []string  `json:"addresses,omitempty"`
	Cause        string    `json:"cause,omitempty"`
	DrainedSince time.Time `json:"drainedSince,omitzero"`
	DrainReason  string    `json:"drainReason,omitempty"`

	Label *api.StateLabel `json:"label,omitempty"`

	Requests      *api.LoggedRequests `json:"requests,omitempty"`
	DegradedSince time.Time           `json:"degradedSince,omitzero"`
}

// An endpointFinder looks up the configuration of endpoints in one state. It is quickest if they are asked for pool by
// pool.
type endpointFinder struct {
	state  *policy.State
	logs   assess.Logs
	labels *status.Labeler
	pool   string
	byName map[string]*policy.Endpoint
}

// newEndpointFinder returns a finder for the node's state, with its break-glass drains.
func (s *server) newEndpointFinder() *endpointFinder {
	state := s.cfg.Node.State().WithControls(s.cfg.Local.Controls())
	return &endpointFinder{state: state, logs: s.loggedRequests(), labels: status.NewLabeler(state, nil)}
}

// addresses returns an endpoint's addresses, or its hostname followed by the addresses that it resolves to.
func (f *endpointFinder) addresses(h *policy.EndpointHealth) []string {
	if f.pool != h.Pool {
		f.pool = h.Pool
		f.byName = map[string]*policy.Endpoint{}
		if o := f.state.Pools.Ref(h.Pool); o != nil {
			for i := range o.Spec.Endpoints {
				f.byName[o.Spec.Endpoints[i].Name] = &o.Spec.Endpoints[i]
			}
		}
	}

	_, name := policy.SplitEndpointID(h.Endpoint)
	e := f.byName[name]
	if e == nil {
		return nil
	}

	list := snapshot.EndpointAddresses(e)
	if h.Resolved != nil {
		for _, a := range h.Resolved.Addresses {
			list = append(list, a.String())
		}
	}
	return list
}

// details completes an endpoint's health for the API.
func (f *endpointFinder) details(h policy.EndpointHealth) endpointDetails {
	d := endpointDetails{EndpointHealth: h, Addresses: f.addresses(&h), Label: f.labels.Endpoint(&h)}
	cause, text := status.Cause(&h)
	d.Cause = text
	if sample := status.LatestFailure(&h); sample != nil && (text == "" || cause == sample.Cause) {
		d.Cause = sample.Error
	}

	logged := f.logs.Endpoints[h.Endpoint]
	d.Requests = renderRequests(logged.Requests, logged.FailingSince != 0)
	d.DegradedSince = degradedSince(&h, logged)

	if c := drainOf(f.state, &h); c != nil {
		d.DrainedSince, d.DrainReason = clockTime(c.Since()), c.Reason
	}
	return d
}

// degradedSince returns when a degraded endpoint began to fail its requests or lost an address, or else the zero time.
func degradedSince(h *policy.EndpointHealth, logged assess.Logged) time.Time {
	if h.State != string(assess.StateDegraded) {
		return time.Time{}
	}

	since := clockTime(logged.FailingSince)
	for _, a := range h.AddressHealth {
		if a.Status == policy.Down && (since.IsZero() || a.Since.Before(since)) {
			since = a.Since
		}
	}
	return since
}

// stateSince returns when an endpoint entered its state, or the zero time if that is unknown. An unreliable one may have
// gone down and up many times since. One that is down and drained has been so since the later of the two.
func stateSince(state *policy.State, h *policy.EndpointHealth) time.Time {
	drain := drainOf(state, h)
	switch {
	case drain != nil && h.Measured == policy.Down && h.Since.After(clockTime(drain.Since())):
		return h.Since
	case drain != nil:
		return clockTime(drain.Since())
	case h.Effective != h.Measured.String(): // h.Since dates the measured status
		return forcedSince(state, h)
	}

	for i := range h.Checks {
		if failures := h.Checks[i].Verdict.Failures; h.State == "degraded" && failures.Unreliable() {
			return clockTime(cmp.Or(failures.Began, failures.Since))
		}
	}
	return h.Since
}

// forcedSince returns when an endpoint's simulated outage or forced state began, or the zero time if it has none.
func forcedSince(state *policy.State, h *policy.EndpointHealth) time.Time {
	for _, id := range h.Controls {
		if c := state.Controls.Ref(id); c != nil && (c.Action == policy.ForceDown || c.Action == policy.ForceUp) {
			return clockTime(c.Since())
		}
	}
	return time.Time{}
}

// drainOf returns the control that has drained an endpoint, or nil if it is not drained.
func drainOf(state *policy.State, h *policy.EndpointHealth) *policy.Control {
	if h.State != "drained" {
		return nil
	}

	for _, id := range h.Controls {
		if c := state.Controls.Ref(id); c != nil && (c.Action == policy.Drain || c.Action == policy.Share) {
			return c
		}
	}
	return nil
}
