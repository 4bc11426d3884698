package agent

import (
	"context"
	"fmt"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// assignedAddrs returns the cluster addresses in the last assignment.
func (a *Agent) assignedAddrs() (addrs []string) {
	if t := a.assignment.Load(); t != nil {
		for _, m := range t.Nodes {
			addrs = append(addrs, m.Cluster)
		}
	}
	return addrs
}

// pollAssignment asks the next node for the agent's assignment, in the background. It skips a node that has not
// answered the last request, so a hung node delays nothing.
func (a *Agent) pollAssignment(ctx context.Context) {
	addrs := a.trust.NodeAddrs()
	a.turn++
	addr := addrs[a.turn%len(addrs)]

	a.mu.Lock()
	defer a.mu.Unlock()

	if a.inFlight[addr] || a.removed {
		return
	}

	a.inFlight[addr] = true
	req := rpc.AssignmentRequest{}
	if t := a.assignment.Load(); t != nil {
		req.Have = t.Digest
	}

	a.requests.Go(func() {
		limit, cancel := context.WithTimeout(ctx, assignmentTimeout)
		defer cancel()

		next, err := peer.Ask(limit, a.port, addr, rpc.CallAssignment, req)

		a.mu.Lock()
		defer a.mu.Unlock()

		delete(a.inFlight, addr)
		if ctx.Err() == nil {
			a.applyAssignment(addr, next, err)
		}
	})
}

// applyAssignment applies a node's response to an assignment request. It ignores assignments older than the current
// one, because nodes may lag.
func (a *Agent) applyAssignment(addr string, next rpc.Assignment, err error) {
	old := a.assignment.Load()
	switch {
	case a.removed: // a lagging node must not revive the agent
		return
	case apierr.KindOf(err) == apierr.Conflict: // the agent is no longer a member
		a.removed = true
		a.log.Error("this agent was removed from the cluster and has stopped probing. To add it back, start it with an empty data directory and MERIDIAN_TOKEN", "said by", addr)
		a.assignment.Store(nil)
		a.prober.SetChecks(nil)
		a.prober.SimulateOutage(nil)
		return
	case err != nil:
		if time.Since(a.lastContact) > warnNoAssignmentAfter {
			a.lastContact = time.Now()
			a.logIfInvalid()
			a.log.Warn("no probe assignment received recently; check whether this agent was removed (meridian cluster status). "+
				"If the nodes have moved, list their new addresses in cluster.join, and restart it", "last asked", addr, "error", err)
		}
		return
	}

	a.lastContact = time.Now()
	if next.Same || (old != nil && next.At.Before(old.At)) {
		return
	}
	if old == nil || old.Digest != next.Digest {
		a.log.Info("probe assignment", "checks", len(next.Checks), "nodes", len(next.Nodes), "index", next.At.Index)
	}

	a.assignment.Store(&next)
	a.prober.SetChecks(next.Checks)
	a.prober.SimulateOutage(next.Outage)
	a.references.SetPeers(a.cfg.Region, next.Nodes)
}

// secret returns the value of a secret in the current assignment.
func (a *Agent) secret(name string) (string, error) {
	if t := a.assignment.Load(); t != nil {
		if v, ok := t.Secrets[name]; ok {
			return v, nil
		}
	}
	return "", fmt.Errorf("there is no secret %q", name)
}

// findCheck returns the assigned check with the given ID, or nil.
func (a *Agent) findCheck(id string) *policy.Check {
	if t := a.assignment.Load(); t != nil {
		for i := range t.Checks {
			if t.Checks[i].ID == id {
				return &t.Checks[i]
			}
		}
	}
	return nil
}

// steeredNames returns the steered names in the current assignment, or nil.
func (a *Agent) steeredNames() *policy.SteeredNames {
	if task := a.assignment.Load(); task != nil {
		return task.Steered
	}
	return nil
}
