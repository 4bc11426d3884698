package node

import (
	"context"
	"net/netip"
	"time"

	dto "github.com/prometheus/client_model/go"

	"github.com/meridian-gtm/meridian/cmd/internal/node/telemetry/alarms"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/querystats"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// State returns this node's newest state.
func (n *Node) State() *policy.State { return n.publisher.LatestState() }

// Changed returns a channel that is closed when the state next changes.
func (n *Node) Changed() <-chan struct{} { return n.publisher.StateChanged() }

// Propose commits a change through Raft. Any node accepts changes, and forwards them to the leader.
func (n *Node) Propose(ctx context.Context, c change.Change) (policy.Outcome, error) {
	if err := change.CheckProposal(n.State(), c.Body); err != nil {
		return policy.Outcome{}, err
	}

	store := n.members.AwaitStore(ctx)
	if store == nil {
		return policy.Outcome{}, apierr.Errorf(apierr.Unavailable, "this node cannot take writes: %s", n.members.Problem())
	}
	if n.publisher.IsHeld() {
		return policy.Outcome{}, apierr.Errorf(apierr.Unavailable, "this node cannot accept writes until it has caught up; try again, or use another node")
	}
	if err := n.hostnames.ResolveNewNames(ctx, c, store.Propose); err != nil {
		return policy.Outcome{}, err
	}

	out, err := store.Propose(ctx, c)
	if err == nil && store.State().Index >= out.Index {
		n.publisher.AwaitState(ctx, out.Index)
	}
	return out, err
}

// SealJoinKey returns the sealed verifier for a token with which nodes may join.
func (n *Node) SealJoinKey(id, token string) ([]byte, error) {
	return n.dir.Seal("join/"+id, peer.JoinKey(token))
}

// Beacon records round-trip times that a client has measured. They are committed later, together with those of other
// clients.
func (n *Node) Beacon(client netip.Addr, rtts []feed.RTT) { n.beacons.Record(client, rtts) }

// Snapshot returns the snapshot from which queries are being answered.
func (n *Node) Snapshot() (*snapshot.Snapshot, error) {
	s := n.publisher.Snapshot()
	if s == nil {
		return nil, apierr.Errorf(apierr.Unavailable, "this node has no state yet (no zones or configuration to serve); it is still starting")
	}
	return s, nil
}

// Draft compiles a hypothetical state without publishing it.
func (n *Node) Draft(s *policy.State) (*snapshot.Snapshot, error) {
	n.publisher.AwaitConfig(alarms.StallLimit)
	return n.publisher.Draft(n.hostnames.WithResolutions(s))
}

// Events returns a channel of the events after the given sequence number, followed by new ones, until ctx is done.
func (n *Node) Events(ctx context.Context, after uint64) <-chan notification.Event {
	return n.events.Subscribe(ctx, after)
}

// LastChange returns when the state or the answers last changed, and a channel that is closed when they next do.
func (n *Node) LastChange() (time.Time, <-chan struct{}) { return n.events.LastChange() }

// Open decrypts a value that Seal encrypted under the same name.
func (n *Node) Open(name string, sealed []byte) ([]byte, error) { return n.dir.Unseal(name, sealed) }

// Seal encrypts a value with the cluster key.
func (n *Node) Seal(name string, value []byte) ([]byte, error) { return n.dir.Seal(name, value) }

// UnsealRetired decrypts a value with the cluster keys that rekeys have replaced in a state.
func (n *Node) UnsealRetired(s *policy.State, name string, sealed []byte) ([]byte, error) {
	return n.dir.UnsealRetired(s, name, sealed)
}

// Passphrases returns the cluster's backup passphrase in a state, and those that it has replaced.
func (n *Node) Passphrases(s *policy.State) (current string, retired []string, err error) {
	return n.dir.Passphrases(s)
}

// Ready returns nil once the node serves DNS from a state, and therefore knows the API tokens. Otherwise it returns the
// reason.
func (n *Node) Ready() error { return n.status.Ready() }

// Cluster asks every member for its status, and returns the cluster's status and problems as this node sees them.
func (n *Node) Cluster(ctx context.Context) policy.ClusterStatus { return n.status.Cluster(ctx) }

// BriefCluster is like Cluster, but without the alarms about missing members, outages, unreliable pools and
// nameservers, which the status report words by itself. It adds the expiring certificates that the other members have
// seen.
func (n *Node) BriefCluster(ctx context.Context) policy.ClusterStatus {
	return n.status.BriefCluster(ctx)
}

// Gather returns all of the node's metrics, as a scrape would.
func (n *Node) Gather() ([]*dto.MetricFamily, error) {
	return n.cfg.Metrics.LimitZones(n.registry).Gather()
}

// Expel permanently removes the member with the given label or ID. A node must be stopped first, or it would keep
// serving its last state.
func (n *Node) Expel(ctx context.Context, label string, c change.Change) (policy.Outcome, error) {
	return n.members.RemoveMember(ctx, label, false, c)
}

// ForceExpel is like Expel, but the node's DNS address may still answer.
func (n *Node) ForceExpel(ctx context.Context, label string, c change.Change) (policy.Outcome, error) {
	return n.members.RemoveMember(ctx, label, true, c)
}

// Evict is like Expel, but the node may still run. With force, it may be the last one that serves DNS.
func (n *Node) Evict(ctx context.Context, label string, force bool, c change.Change) (policy.Outcome, error) {
	return n.members.Evict(ctx, label, force, n.status.Following(ctx), c)
}

// CheckEviction returns the error with which Evict would refuse now.
func (n *Node) CheckEviction(ctx context.Context, label string, force bool) error {
	return n.members.CheckEviction(label, force, n.status.Following(ctx))
}

// StopConfirmation returns the change which states that some nodes are off, or an error if one of them is seen to run.
func (n *Node) StopConfirmation(ctx context.Context, names []string) (change.ConfirmStopped, error) {
	return n.stops.Confirmation(ctx, names)
}

// StepDown implements [web.LeaderMover].
func (n *Node) StepDown(ctx context.Context, from, to string) (previous, leader string, err error) {
	return n.members.StepDown(ctx, from, to)
}

// Settle waits up to two seconds for every reachable node to publish and journal the change at index, and returns each
// node's result. It waits only briefly for edges.
func (n *Node) Settle(ctx context.Context, index uint64) []policy.Publication {
	return n.confirmer.ConfirmWrite(ctx, index)
}

// Departures asks every node which endpoints recently left its answers, and merges the entries that stem from one
// decision.
func (n *Node) Departures(ctx context.Context) policy.Departures {
	return n.windows.LatestDepartures(ctx)
}

// WindowClosed reports whether, and since when, all of this node's answers with some endpoints or addresses have
// expired.
func (n *Node) WindowClosed(names []string) (since time.Time, closed bool) {
	return n.recorder.Tracker.ClosedSince(names)
}

// Observe records which clients were seen at endpoints, as reported by access logs.
func (n *Node) Observe(batch []policy.Observation) {
	n.residual.Observe(batch)
	n.requests.Observe(n.State(), batch)
	n.demand.Observe(batch)
}

// CheckIn records a sidecar's jobs, and the loads of its server's endpoints by their IDs.
func (n *Node) CheckIn(server string, jobs []assess.Job, loads map[string]float64) {
	n.requests.CheckIn(server, jobs, loads)
}

// LoggedRequests returns what the access logs of the whole cluster currently show. It calls no other node.
func (n *Node) LoggedRequests() assess.Logs { return n.requests.Logs() }

// Demand implements [web.DemandSource].
func (n *Node) Demand(ctx context.Context, week bool) *capacity.Demand {
	return n.demand.Merged(ctx, week)
}

// Residual asks every node which clients still came to drained targets in a period, and adds their locations.
func (n *Node) Residual(ctx context.Context, q policy.ResidualQuery) policy.Residuals {
	return n.residual.Find(ctx, q)
}

// Tails asks every node for its traffic data, and returns a curve for each query, or nil if there is no data.
func (n *Node) Tails(ctx context.Context, list []tail.Query) []*tail.Curve {
	return n.residual.Tails(ctx, list)
}

// Logs implements [web.LogSource].
func (n *Node) Logs(ctx context.Context) (series []tail.Series, missing []string) {
	return n.residual.Logs(ctx)
}

// Health returns the health of the endpoints that match accepts, ordered by pool. match sees everything but the
// vantages' reports. Health makes no calls to other members, except on an edge.
func (n *Node) Health(match func(*policy.EndpointHealth) bool) []policy.EndpointHealth {
	logs := n.requests.Logs()
	n.refreshVotes(context.Background())
	return n.evidence.Health(func(h *policy.EndpointHealth) bool {
		logs.MarkFailing(h)
		return match(h)
	})
}

// HealthOf is like Health for the endpoints with some IDs, and is much quicker in a large installation.
func (n *Node) HealthOf(ids []string) []policy.EndpointHealth {
	n.refreshVotes(context.Background())
	list, logs := n.evidence.HealthOf(ids), n.requests.Logs()
	for i := range list {
		logs.MarkFailing(&list[i])
	}
	return list
}

// Evidence returns an endpoint's health in full: the result of Health, the samples of every vantage that answers within
// a second, and the recent verdict changes that this node has seen.
func (n *Node) Evidence(ctx context.Context, id string) (policy.EndpointHealth, error) {
	n.refreshVotes(ctx)
	h, err := n.evidence.Evidence(ctx, id)
	n.requests.Logs().MarkFailing(&h)
	return h, err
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

// TryChecks has the nodes probe some checks of a state that is not stored, and returns a result for each.
func (n *Node) TryChecks(ctx context.Context, next *policy.State, checks []policy.Check) []policy.TrialResult {
	return n.evidence.Try(ctx, next, checks)
}

// Stats returns the query rates of every node, waiting at most a second, and counts of endpoints and services.
func (n *Node) Stats(ctx context.Context) querystats.Summary {
	return n.traffic.Stats(ctx)
}

// Sample turns query sampling on or off on every node, waiting at most a second, and returns the resulting status.
func (n *Node) Sample(ctx context.Context, r querystats.SampleRequest) querystats.QuerySample {
	return n.traffic.Sample(ctx, r)
}

// Queries returns the latest sampled queries of all nodes, newest first. It waits at most a second.
func (n *Node) Queries(ctx context.Context, limit int) querystats.QuerySample {
	return n.traffic.Queries(ctx, limit)
}

// Preflight runs every check of a drill plan, without starting the drill.
func (n *Node) Preflight(ctx context.Context, plan *policy.DrillPlan) []policy.DrillCheck {
	return n.PreflightRun(ctx, &policy.Drill{Plan: *plan})
}

// PreflightRun is like Preflight for a run that has not started, which may be a real one.
func (n *Node) PreflightRun(ctx context.Context, r *policy.Drill) []policy.DrillCheck {
	return n.drillEnv.Preflight(ctx, r)
}

// Delegation checks how a zone's parent delegates it, and whether the delegated servers serve it.
func (n *Node) Delegation(ctx context.Context, zone dnszone.Name, resolver netip.Addr) (dnszone.Delegation, error) {
	return n.delegations.Check(ctx, zone, resolver)
}

// Transfers returns the transfer status of some zones' secondaries, merged from all nodes.
func (n *Node) Transfers(ctx context.Context, s *policy.State, zones []dnszone.Name) []policy.TransferStatus {
	return n.outgoing.Transfers(ctx, s, zones)
}

// GenerateKey generates a DNSSEC key pair.
func (n *Node) GenerateKey(algorithm uint8, flags uint16) (pkcs8, record []byte, err error) {
	return n.signing.GenerateKey(algorithm, flags)
}

// SignedZone yields the records of a zone with their signatures at a given time.
func (n *Node) SignedZone(flat *dnszone.Zone, signing *zonesign.Signing, at time.Time, yield func(dnszone.Name, dnszone.RRset) bool) error {
	return n.signing.SignedZone(flat, signing, at, yield)
}

// ServersNeeding lists the delegated servers of a zone that are seen to sign only with keys that have the given tags.
func (n *Node) ServersNeeding(ctx context.Context, s *zonesign.Signing, tags []uint16) []string {
	return n.signing.ServersNeeding(ctx, s, tags)
}

// Window returns the TTL window of a change that removes endpoints from the answers, across all nodes and secondaries.
func (n *Node) Window(ctx context.Context, q policy.WindowQuery) policy.Window {
	return n.windows.Window(ctx, q)
}

// WindowOfWrite is like Window, but waits only briefly for edges.
func (n *Node) WindowOfWrite(ctx context.Context, q policy.WindowQuery) policy.Window {
	return n.windows.WindowOfWrite(ctx, q)
}

// Windows is like Window for several changes, but does not wait for nodes to publish them.
func (n *Node) Windows(ctx context.Context, list []policy.WindowQuery) []policy.Window {
	return n.windows.Windows(ctx, list, false)
}

// Certificates returns the certificates that endpoints presented to this node's probes.
func (n *Node) Certificates() []policy.SeenCertificate { return n.vantage.Prober.Certificates() }

// Notifications returns the delivery status of each receiver, as the leader knows it.
func (n *Node) Notifications(ctx context.Context) (notification.Notifications, error) {
	return n.alerting.Notifications(ctx)
}

// TestNotification has the leader send a test notification to a receiver.
func (n *Node) TestNotification(ctx context.Context, name string) (notification.Delivery, error) {
	return n.alerting.TestNotification(ctx, name)
}
