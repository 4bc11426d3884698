package agent

import (
	"context"
	"fmt"
	"reflect"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/membership"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/trust"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/versions"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// ownRecord returns the agent's member record, as its configuration describes it.
func (a *Agent) ownRecord() policy.Member {
	m := policy.Member{
		Node: a.cfg.Node, Region: a.cfg.Region, Cluster: a.cfg.Cluster.Advertise, Feature: feature.Latest, Agent: true, Budget: a.cfg.Probing.Budget,
	}
	if id := a.id.Load(); id != nil {
		m.ID = *id
	}
	return m
}

// obtainIdentity loads the agent's identity, or obtains one by joining the cluster.
func (a *Agent) obtainIdentity(ctx context.Context) error {
	if err := a.repairIdentity(); err != nil {
		return err
	}

	id, err := a.dir.Read(datadir.NodeIDFile)
	if err != nil {
		return err
	}
	if id != nil {
		return a.loadIdentity(string(id))
	}
	if a.opts.Token == "" {
		return apierr.Errorf(apierr.Invalid, "joining needs a cluster token in MERIDIAN_TOKEN; an admin can create one with meridian token create %s --role agent --expires-in 1h", a.cfg.Node)
	}

	reserved, err := a.dir.ReserveID()
	if err != nil {
		return err
	}

	began := time.Now()
	err = membership.RetryJoin(ctx, a.trust.NodeAddrs, func(addr string) (final bool, err error) {
		if err = a.joinAt(ctx, addr, reserved); err == nil {
			return true, nil
		}
		err = fmt.Errorf("joining at %s: %w", addr, err)
		if membership.JoinFailedPermanently(err, began) {
			return true, err
		}
		a.log.Warn("this agent has not joined yet; retrying", "error", err)
		return false, err
	})
	if err != nil {
		return err
	}

	if err := versions.CheckStart(ctx, a.dir, a.cfg.Cluster); err != nil {
		return fmt.Errorf("%w; this agent remains a member until you run meridian cluster remove %s", err, a.cfg.Node)
	}
	versions.RecordStart(a.dir, a.log)
	return nil
}

// repairIdentity restores the agent's key and certificate from their copy, if they are damaged or half replaced.
func (a *Agent) repairIdentity() error {
	stored, damage := a.dir.LoadIdentity("")
	if stored != nil {
		_ = a.dir.CopyIdentity(stored) // earlier releases made none, and the agent can run without it
		return nil
	}

	copied := a.dir.CopiedIdentity()
	if copied == nil {
		return nil
	}

	a.log.Warn("the key or certificate of the cluster port was damaged; replacing the files", "error", damage)
	return a.dir.RepairIdentity(copied)
}

// isRemoved reports whether a node has reported this agent's removal.
func (a *Agent) isRemoved() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.removed
}

// logRefusal logs the remedy for an agent that cannot authenticate with any node. Unlike a node, it does not join again
// by itself, because it could not tell the cluster from somebody who has stolen its token's verifier.
func (a *Agent) logRefusal(context.Context) {
	a.log.Error("this agent and the nodes that it reaches do not accept each other's keys. "+
		"Start it with an empty data directory and a new token in MERIDIAN_TOKEN", "dataDir", a.cfg.DataDir)
}

// joinAt makes one attempt to join through the node at addr, and stores the certificate that it issues.
func (a *Agent) joinAt(ctx context.Context, addr, id string) error {
	key, csr, err := datadir.NewKeyAndRequest(id)
	if err != nil {
		return err
	}

	m := a.ownRecord()
	reply, err := peer.Join(ctx, addr, a.opts.Token, peer.JoinRequest{
		NodeID: id, NodeLabel: m.Node, Region: m.Region, ClusterAddr: m.Cluster, CSR: csr, Feature: m.Feature, Agent: true, Budget: m.Budget,
	})
	if err != nil {
		return err
	}
	if err := a.trust.Joined(id, key, reply); err != nil {
		return err
	}
	if err := a.loadIdentity(id); err != nil {
		return err
	}

	a.log.Info("this agent has joined the cluster", "cluster", reply.ClusterID, "at", addr)
	return a.dir.Remove(datadir.NextIDFile)
}

// loadIdentity reads the certificate for id from the data directory and starts using it.
func (a *Agent) loadIdentity(id string) error {
	identity, err := a.dir.LoadIdentity(id)
	if err != nil {
		return err
	}
	if identity == nil || !identity.Agent {
		return apierr.Errorf(apierr.Conflict, "%s is not the data directory of an agent; give this one an empty directory, and set MERIDIAN_TOKEN so that it can join", a.cfg.DataDir)
	}

	a.id.Store(&id)
	a.port.SetIdentity(identity)
	a.logIfInvalid()
	return nil
}

// logIfInvalid logs the remedy if the agent's certificate has expired, or is from a clock that was far ahead. Renewing
// it takes a valid one.
func (a *Agent) logIfInvalid() {
	switch id := a.port.Identity(); {
	case id == nil:
	case time.Until(id.Certificate.Leaf.NotBefore) > 24*time.Hour:
		a.log.Error("this agent's certificate is dated more than a day ahead, so the nodes reject it. "+
			"If the clock is right, start the agent with an empty data directory and MERIDIAN_TOKEN", "from", id.Certificate.Leaf.NotBefore, "dataDir", a.cfg.DataDir)
	case time.Now().After(id.Expires()):
		a.log.Error("this agent's certificate has expired, and the nodes reject it from a day later. "+
			"If the clock is right, start the agent with an empty data directory and MERIDIAN_TOKEN", "expired", id.Expires(), "dataDir", a.cfg.DataDir)
	}
}

// runMaintenance maintains the agent's membership until ctx is done, or its data directory turns out to be a copy.
func (a *Agent) runMaintenance(ctx context.Context) error {
	for {
		timing.Sleep(ctx, membership.MaintenanceInterval)
		if ctx.Err() != nil {
			return nil
		}

		t := a.assignment.Load()
		if t == nil {
			continue
		}

		if t.Self.Cluster != a.cfg.Cluster.Advertise {
			if err := membership.CheckAgentCopy(ctx, a.port, a.trust.NodeAddrs(), a.instance, a.cfg.DataDir); err != nil {
				return err
			}
		}
		a.maintainMembership(ctx, t)
	}
}

// maintainMembership announces changes in the agent's member record, and renews its certificate when that is due.
func (a *Agent) maintainMembership(ctx context.Context, t *rpc.Assignment) {
	m := a.ownRecord()
	m.Absent = t.Self.Absent
	if !reflect.DeepEqual(m, t.Self) { // only the leader decides absence
		a.tryEachNode(ctx, "sending this agent's details to the cluster", func(ctx context.Context, addr string) error {
			_, err := peer.Ask(ctx, a.port, addr, membership.CallAnnounce, m)
			return err
		})
	}

	if time.Until(a.port.Identity().Expires()) <= membership.RenewWhenLeft {
		a.tryEachNode(ctx, "renewing this agent's certificate", a.renewCertificate)
	}
}

// tryEachNode calls do for one node after another until it succeeds. operation describes the action in the log.
func (a *Agent) tryEachNode(ctx context.Context, operation string, do func(ctx context.Context, addr string) error) {
	var err error
	for _, addr := range a.trust.NodeAddrs() {
		limit, cancel := context.WithTimeout(ctx, 5*time.Second)
		err = do(limit, addr)
		cancel()
		if err == nil || ctx.Err() != nil {
			return
		}
	}
	a.log.Warn(operation+"; retrying", "error", err)
}

// renewCertificate has the node at addr issue a new certificate, and starts using it.
func (a *Agent) renewCertificate(ctx context.Context, addr string) error {
	return a.trust.Renew(func(csr []byte) (trust.Certificate, error) {
		cert, err := peer.Ask(ctx, a.port, addr, membership.CallRenew, csr)
		return trust.Certificate{CA: a.port.Identity().Authority, Leaf: cert}, err
	})
}
