package node

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/probes"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// probeRequest asks a vantage to run a check once. Key identifies the check's revision.
type probeRequest struct {
	Check string `json:"check"`
	Key   uint64 `json:"key"`
}

// Probe probes an endpoint now and returns the result. vantage defaults to this node, and monitor to the endpoint's
// only one.
func (svc *evidenceService) Probe(ctx context.Context, id, label, monitor string) (policy.ProbeResult, error) {
	s := svc.state()
	pool, e, err := endpointByID(s, id)
	if err != nil {
		return policy.ProbeResult{}, err
	}
	c, err := selectCheck(svc.vantage.checks(s), policy.EndpointID(pool.Name, e.Name), monitor)
	if err != nil {
		return policy.ProbeResult{}, err
	}
	if c.Monitor.Signal != nil {
		return policy.ProbeResult{}, policy.Errorf(policy.Conflict, "monitor %s follows the signal %s, so there is nothing to probe; see meridian get signals", c.Monitor.Name, c.Monitor.Signal.Name)
	}
	m, err := memberByLabel(s, label, svc.id())
	if err != nil {
		return policy.ProbeResult{}, err
	}
	var r policy.ProbeResult
	if m.ID == svc.id() {
		r, err = svc.vantage.prober.Now(ctx, *c)
	} else {
		limit, cancel := context.WithTimeout(ctx, time.Duration(c.Monitor.Timeout)+evidenceTimeout)
		defer cancel()
		err = svc.peers.call(limit, m.Cluster, "probe", probeRequest{c.ID, c.Key}, &r)
		if lost := new(peer.CallError); errors.As(err, &lost) {
			err = policy.Errorf(policy.Unavailable, "vantage %s %s", m.Node, unreachableText(lost.Err))
		}
	}
	r.Vantage = m.Node
	return r, err
}

// selectCheck returns an endpoint's check for the named monitor, or its only check if monitor is empty.
func selectCheck(list *checkList, endpoint, monitor string) (*policy.Check, error) {
	var names []string
	for _, at := range list.byEndpoint[endpoint] {
		c := &list.checks[at]
		if c.Monitor.Name == monitor || monitor == "" && len(list.byEndpoint[endpoint]) == 1 {
			return c, nil
		}
		names = append(names, c.Monitor.Name)
	}
	switch {
	case len(names) == 0:
		return nil, policy.Errorf(policy.Conflict, "no monitor checks %s; give its pool a monitor", endpoint)
	case monitor == "":
		return nil, policy.Errorf(policy.Invalid, "%s has several monitors; name one of %s", endpoint, strings.Join(names, ", "))
	}
	return nil, policy.Errorf(policy.Invalid, "monitor %q does not check %s; it is checked by %s", monitor, endpoint, strings.Join(names, ", "))
}

// memberByLabel returns the member with the given label or, if label is empty, the one whose ID is own.
func memberByLabel(s *policy.State, label, own string) (policy.Member, error) {
	var labels []string
	for id, m := range s.Members.All {
		if label == "" && id == own || label != "" && m.Node == label {
			return m, nil
		}
		labels = append(labels, m.Node)
	}
	slices.Sort(labels)
	if label == "" {
		return policy.Member{}, policy.Errorf(policy.Unavailable, "this node has not joined its cluster yet")
	}
	return policy.Member{}, policy.Errorf(policy.Invalid, "there is no vantage %q; there are %s", label, strings.Join(labels, ", "))
}

// handleProbe serves another node's request for an immediate probe. It looks the check up in the vantage's own list, so
// a caller cannot choose an arbitrary target.
func handleProbe(ctx context.Context, p *probes.Prober, find func(check string) *policy.Check, body []byte) ([]byte, error) {
	var req probeRequest
	if err := json.Unmarshal(body, &req); err != nil {
		return nil, policy.Errorf(policy.Invalid, "cannot read the request: %v", err)
	}
	c := find(req.Check)
	if c == nil || c.Key != req.Key {
		return nil, policy.Errorf(policy.Conflict, "the vantage has not received the latest version of this check; try again in a moment")
	}
	r, err := p.Now(ctx, *c)
	if err != nil {
		return nil, err
	}
	return json.Marshal(r)
}
