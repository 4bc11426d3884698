package vantage

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// Probe probes an endpoint now and returns the result. vantage defaults to this node, and monitor to the endpoint's
// only one.
func (svc *Inspector) Probe(ctx context.Context, id, label, monitor string) (policy.ProbeResult, error) {
	s := svc.State()
	pool, e, err := find.Endpoint(s, id)
	if err != nil {
		return policy.ProbeResult{}, err
	}

	list := svc.Vantage.Checks(s)
	if list.Postponed {
		return policy.ProbeResult{}, ErrPostponed
	}

	c, err := selectCheck(list, policy.EndpointID(pool.Name, e.Name), monitor)
	if err != nil {
		return policy.ProbeResult{}, err
	}
	if c.Monitor.Signal != nil {
		return policy.ProbeResult{}, apierr.Errorf(apierr.Conflict, "monitor %s takes its status from the signal %s, which an outside system reports to Meridian, so there is nothing to probe; see meridian get signals", c.Monitor.Name, c.Monitor.Signal.Name)
	}

	m, err := find.Member(s, label, svc.ID())
	if err != nil {
		return policy.ProbeResult{}, err
	}

	var r policy.ProbeResult
	if m.ID == svc.ID() {
		r, err = svc.Vantage.Prober.ProbeNow(ctx, *c)
	} else {
		limit, cancel := context.WithTimeout(ctx, time.Duration(c.Monitor.Timeout+c.Monitor.MaxRoundTripCredit())+evidenceTimeout)
		defer cancel()
		r, err = svc.Peers.Ask(limit, m.Cluster, callProbe, ProbeRequest{Check: c.ID, Key: c.Key})
		if lost := new(peer.CallError); errors.As(err, &lost) {
			err = apierr.Errorf(apierr.Unavailable, "vantage %s %s", m.Node, unreachableText(lost.Err))
		}
	}

	r.Vantage = m.Node
	return r, err
}

// selectCheck returns an endpoint's check for the named monitor, or its only check if monitor is empty.
func selectCheck(list *CheckList, endpoint, monitor string) (*policy.Check, error) {
	var names []string
	for _, at := range list.ByEndpoint[endpoint] {
		c := &list.Checks[at]
		if c.Monitor.Name == monitor || (monitor == "" && len(list.ByEndpoint[endpoint]) == 1) {
			return c, nil
		}
		names = append(names, c.Monitor.Name)
	}

	switch {
	case len(names) == 0:
		return nil, apierr.Errorf(apierr.Conflict, "no monitor checks %s; give its pool a monitor", endpoint)
	case monitor == "":
		return nil, apierr.Errorf(apierr.Invalid, "%s has several monitors; name one of %s", endpoint, strings.Join(names, ", "))
	}
	return nil, apierr.Errorf(apierr.Invalid, "monitor %q does not check %s; it is checked by %s", monitor, endpoint, strings.Join(names, ", "))
}
