package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/raftstore"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// settleTimeout is how long a write waits for the reachable nodes to publish it.
const settleTimeout = 2 * time.Second

// storeStartTimeout is how long a write waits for Raft to start.
const storeStartTimeout = 10 * time.Second

// State returns this node's newest state.
func (n *Node) State() *policy.State { return n.publisher.latestState() }

// Changed returns a channel that is closed when the state next changes.
func (n *Node) Changed() <-chan struct{} { return n.publisher.stateChanged() }

// Propose commits a change through Raft. Any node accepts changes, and forwards them to the leader.
func (n *Node) Propose(ctx context.Context, c change.Change) (policy.Outcome, error) {
	if err := change.Proposable(n.State(), c.Body); err != nil {
		return policy.Outcome{}, err
	}
	store := n.members.awaitStore(ctx)
	if store == nil {
		return policy.Outcome{}, policy.Errorf(policy.Unavailable, "this node cannot take writes: %s", n.members.problem())
	}
	if n.publisher.isHeld() {
		return policy.Outcome{}, policy.Errorf(policy.Unavailable, "this node cannot accept writes until it has caught up; try again, or use another node")
	}
	if err := n.hostnames.resolveNewNames(ctx, c, store.Propose); err != nil {
		return policy.Outcome{}, err
	}
	out, err := store.Propose(ctx, c)
	if err == nil && !store.Held() {
		n.awaitIndex(ctx, out.Index)
	}
	return out, err
}

// awaitStore returns the Raft store, waiting for it to start, or nil if it is not running. A restarted node is ready as
// soon as it serves its journal, which can be before Raft has opened its files.
func (member *manager) awaitStore(ctx context.Context) *raftstore.Store {
	ctx, cancel := context.WithTimeout(ctx, storeStartTimeout)
	defer cancel()
	for member.store.Load() == nil && member.problemText.Load() == nil && ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-time.After(progressPoll):
		}
	}
	return member.store.Load()
}

// awaitIndex waits until State has reached index. Another goroutine copies states from the store, so State can lag a
// proposal that has returned.
func (n *Node) awaitIndex(ctx context.Context, index uint64) {
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	for moved := n.Changed(); n.State().Index < index; moved = n.Changed() {
		select {
		case <-moved:
		case <-ctx.Done():
			return
		}
	}
}

// SealJoinKey returns the sealed verifier for a token with which nodes may join.
func (n *Node) SealJoinKey(id, token string) ([]byte, error) {
	return n.dir.Seal("join/"+id, peer.JoinKey(token))
}

// Beacon records round-trip times that a client has measured. They are committed later, together with those of other
// clients.
func (n *Node) Beacon(client netip.Addr, rtts []policy.RTT) { n.beacons.record(client, rtts) }

// problem returns the reason that Raft is not running on this node.
func (member *manager) problem() string {
	if p := member.problemText.Load(); p != nil {
		return *p
	}
	return "it is still starting; try again"
}

// settleRequest asks a node to confirm that it has published and journalled the change at Index.
type settleRequest struct {
	Index uint64 `json:"index"`
}

// confirmer waits until nodes have published a change and written it to their journals.
type confirmer struct {
	state     func() *policy.State
	peers     *rpcClient
	publisher *publisher
	journal   interface {
		Wait(ctx context.Context, index uint64) (time.Time, error)
	}
	catchingUp func() bool // reports whether this node is not following the log
}

// Settle waits up to two seconds for every reachable node to publish and journal the change at index, and returns each
// node's result.
func (c *confirmer) Settle(ctx context.Context, index uint64) []policy.Publication {
	local := func(ctx context.Context) (policy.Publication, error) { return c.settleLocal(ctx, index), nil }
	replies := broadcast(ctx, c.peers, nodeMembers(c.state(), ""), settleTimeout, "settle", settleRequest{index}, local)
	list := make([]policy.Publication, len(replies))
	for i, r := range replies {
		if list[i] = r.value; r.err != nil {
			list[i] = policy.Publication{Error: r.err.Error()}
		}
		list[i].Node, list[i].ID = r.Node, r.ID
	}
	return list
}

// settleLocal waits until this node has published and journalled the change at index.
func (c *confirmer) settleLocal(ctx context.Context, index uint64) policy.Publication {
	p := policy.Publication{Reachable: true}
	if c.catchingUp() { // writes do not wait for such a node
		p.Error = "it is behind the others and catching up"
		return p
	}
	var err error
	if p.PublishedAt, err = c.publisher.wait(ctx, index); err != nil {
		p.Error = fmt.Sprintf("not published yet: %v", err)
		return p
	}
	if p.JournalledAt, err = c.journal.Wait(ctx, index); err != nil {
		p.Error = fmt.Sprintf("published, but not on its disk yet: %v", err)
	}
	return p
}

// handleSettle serves another node's request to confirm a change.
func (c *confirmer) handleSettle(ctx context.Context, _ string, body []byte) ([]byte, error) {
	var req settleRequest
	if err := json.Unmarshal(body, &req); err != nil {
		return nil, policy.Errorf(policy.Invalid, "cannot read the request: %v", err)
	}
	ctx, cancel := context.WithTimeout(ctx, settleTimeout-100*time.Millisecond)
	defer cancel()
	return json.Marshal(c.settleLocal(ctx, req.Index))
}

// registerPeerHandlers registers the handlers for calls from other members.
func (n *Node) registerPeerHandlers() {
	// Agents may make these calls too.
	assignments := &assigner{state: n.State, vantage: n.vantage, secret: n.secret, log: n.log}
	n.port.HandleAll("report", n.vantage.handleReport)
	n.port.HandleAll("announce", n.members.handleAnnounce)
	n.port.HandleAll("assignment", assignments.handleAssignment)
	n.port.HandleAll("renew", n.members.handleRenewAgent)

	n.port.Handle("settle", n.confirmer.handleSettle)
	n.port.Handle("can-sign", func(context.Context, string, []byte) ([]byte, error) { return json.Marshal(n.dns.CanSign() == nil) })
	n.port.Handle("evidence", func(_ context.Context, _ string, body []byte) ([]byte, error) {
		return handleEvidence(n.vantage.prober, body)
	})
	n.port.Handle("resolve", func(ctx context.Context, _ string, body []byte) ([]byte, error) {
		return n.resolver.handleResolve(ctx, body)
	})
	n.port.Handle("probe", func(ctx context.Context, _ string, body []byte) ([]byte, error) {
		return handleProbe(ctx, n.vantage.prober, n.vantage.checks(n.State()).get, body)
	})
	n.port.Handle("status", func(_ context.Context, _ string, body []byte) ([]byte, error) {
		var req statusRequest
		if err := json.Unmarshal(body, &req); err != nil {
			return nil, policy.Errorf(policy.Invalid, "cannot read the request: %v", err)
		}
		return json.Marshal(n.statusReply(req))
	})
	n.registerNotifierHandlers()
	n.windows.registerHandlers(n.port)
	n.residual.registerHandlers(n.port)
	n.evidence.registerHandlers(n.port)
	n.traffic.registerHandlers(n.port)
}

// decodeReport decodes and records a report, which must be the sender's own.
func (v *nodeVantage) decodeReport(from string, body []byte) ([]byte, error) {
	var r policy.Report
	if err := r.UnmarshalBinary(body); err != nil {
		return nil, err
	}
	if r.Vantage != from {
		return nil, policy.Errorf(policy.Invalid, "a report of vantage %s from node %s", r.Vantage, from)
	}
	v.addReport(r)
	return nil, nil
}

// Snapshot returns the snapshot from which queries are being answered.
func (n *Node) Snapshot() (*snapshot.Snapshot, error) {
	s := n.publisher.snapshot()
	if s == nil {
		return nil, policy.Errorf(policy.Unavailable, "this node has no state yet; it is still starting")
	}
	return s, nil
}

// Draft compiles a hypothetical state without publishing it.
func (n *Node) Draft(s *policy.State) (*snapshot.Snapshot, error) {
	local := n.publisher.localInputs()
	return snapshot.Compile(n.publisher.snapshot(), n.hostnames.withResolutions(s), local)
}

// Events returns a channel of the events after the given sequence number, followed by new ones, until ctx is done.
func (n *Node) Events(ctx context.Context, after uint64) <-chan policy.Event {
	return n.events.subscribe(ctx, after)
}

// Open decrypts a value that Seal encrypted under the same name.
func (n *Node) Open(name string, sealed []byte) ([]byte, error) { return n.dir.unseal(name, sealed) }

// Seal encrypts a value with the cluster key.
func (n *Node) Seal(name string, value []byte) ([]byte, error) { return n.dir.Seal(name, value) }

// Ready returns nil once the node serves DNS from a state, and therefore knows the API tokens. Otherwise it returns the
// reason.
func (n *Node) Ready() error {
	at, _, err := n.publisher.position()
	store := n.members.raftStore()
	switch {
	case n.members.isRemoved():
		return errors.New(n.members.problem())
	case n.publisher.isCorrupt():
		return errors.New("this node's state differed from the majority's; it will answer again after it rejoins and catches up")
	case err != nil:
		return fmt.Errorf("the newest state cannot be compiled: %w", err)
	case at.Index > 0:
		return n.dns.CanSign()
	case store != nil && store.Held():
		return fmt.Errorf("this node is catching up with the others, and is at change %d", store.Reached().Index)
	}
	return fmt.Errorf("no state is published yet: %s", n.members.problem())
}

// Expel permanently removes the member with the given label or ID. A node must be stopped first, or it would keep
// serving its last state.
func (n *Node) Expel(ctx context.Context, label string, c change.Change) (policy.Outcome, error) {
	return n.members.RemoveMember(ctx, label, c)
}

// Settle waits up to two seconds for every reachable node to publish and journal the change at index, and returns each
// node's result.
func (n *Node) Settle(ctx context.Context, index uint64) []policy.Publication {
	return n.confirmer.Settle(ctx, index)
}

// Departures asks every node which endpoints recently left its answers, and merges the entries that stem from one
// decision.
func (n *Node) Departures(ctx context.Context) policy.Departures {
	return n.windows.Departures(ctx)
}

// Observe records which clients were seen at endpoints, as reported by access logs.
func (n *Node) Observe(batch []policy.Observation) {
	n.residual.Observe(batch)
}

// Residual asks every node which clients still came to drained targets in a period, and adds their locations.
func (n *Node) Residual(ctx context.Context, q policy.ResidualQuery) policy.Residuals {
	return n.residual.Find(ctx, q)
}

// Health returns the health of the endpoints that match accepts, ordered by pool. match sees everything but the
// vantages' reports. Health makes no calls to other members.
func (n *Node) Health(match func(*policy.EndpointHealth) bool) []policy.EndpointHealth {
	return n.evidence.Health(match)
}

// Evidence returns an endpoint's health in full: the result of Health, the samples of every vantage that answers within
// a second, and the recent verdict changes that this node has seen.
func (n *Node) Evidence(ctx context.Context, id string) (policy.EndpointHealth, error) {
	return n.evidence.Evidence(ctx, id)
}

// History asks every node for its history of an endpoint's checks, waiting at most two seconds, and merges the replies.
func (n *Node) History(ctx context.Context, q policy.HistoryQuery) (policy.EndpointHistory, error) {
	return n.evidence.History(ctx, q)
}

// Probe probes an endpoint now and returns the result. vantage defaults to this node, and monitor to the endpoint's
// only one.
func (n *Node) Probe(ctx context.Context, id, vantage, monitor string) (policy.ProbeResult, error) {
	return n.evidence.Probe(ctx, id, vantage, monitor)
}

// Stats returns the query rates of every node, waiting at most a second, and counts of endpoints and services.
func (n *Node) Stats(ctx context.Context) policy.Stats {
	return n.traffic.Stats(ctx)
}

// Sample turns query sampling on or off on every node, waiting at most a second, and returns the resulting status.
func (n *Node) Sample(ctx context.Context, r policy.SampleRequest) policy.QuerySample {
	return n.traffic.Sample(ctx, r)
}

// Queries returns the latest sampled queries of all nodes, newest first. It waits at most a second.
func (n *Node) Queries(ctx context.Context, limit int) policy.QuerySample {
	return n.traffic.Queries(ctx, limit)
}

// Preflight runs every check of a drill plan, without starting the drill.
func (n *Node) Preflight(ctx context.Context, plan *policy.DrillPlan) []policy.DrillCheck {
	return n.drillEnv.Preflight(ctx, plan)
}

// Delegation checks how a zone's parent delegates it, and whether the delegated servers serve it.
func (n *Node) Delegation(ctx context.Context, zone policy.Name, resolver netip.Addr) (policy.Delegation, error) {
	return n.delegations.Check(ctx, zone, resolver)
}

// Transfers returns the transfer status of some zones' secondaries, merged from all nodes.
func (n *Node) Transfers(ctx context.Context, s *policy.State, zones []policy.Name) []policy.TransferStatus {
	return n.outgoing.Transfers(ctx, s, zones)
}

// GenerateKey generates a DNSSEC key pair.
func (n *Node) GenerateKey(algorithm uint8, flags uint16) (pkcs8, record []byte, err error) {
	return n.signing.GenerateKey(algorithm, flags)
}

// SignedZone yields the records of a zone with their signatures at a given time.
func (n *Node) SignedZone(flat *policy.Zone, signing *policy.Signing, at time.Time, yield func(policy.Name, policy.RRset) bool) error {
	return n.signing.SignedZone(flat, signing, at, yield)
}

// ServersNeeding lists the delegated servers of a zone that are seen to sign only with keys that have the given tags.
func (n *Node) ServersNeeding(ctx context.Context, s *policy.Signing, tags []uint16) []string {
	return n.signing.ServersNeeding(ctx, s, tags)
}
