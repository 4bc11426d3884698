package web

import (
	"context"
	"net/netip"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/views/querystats"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// Node is the API's only access to the node that serves it. Its methods must be safe for concurrent use.
type Node interface {
	// State returns the state that this node has applied. The caller must not modify it.
	State() *policy.State

	// Changed returns a channel that is closed when the state next changes.
	Changed() <-chan struct{}

	// Propose appends a change to the replicated log, through the leader, and returns its outcome. It refuses a change
	// that some member could not apply (change.CheckProposal). If the state rejects the change, the refusal is both in the
	// outcome and the error. Any other error means that the change was not committed, or that its fate is unknown
	// (apierr.Unavailable). When Propose returns, this node's state has reached the outcome's index, unless ctx ended
	// first.
	Propose(ctx context.Context, c change.Change) (policy.Outcome, error)

	// Settle waits up to 2 seconds until every reachable node has published and journalled an index, and returns each
	// member's progress.
	Settle(ctx context.Context, index uint64) []policy.Publication

	// Window returns the TTL window of a change that removes endpoints from answers: each node's progress, and how long
	// resolvers may cache the endpoints. Like Settle, it waits for nodes that have yet to publish the change.
	Window(ctx context.Context, q policy.WindowQuery) policy.Window

	// Windows is like Window for several changes, but does not wait for publication.
	Windows(ctx context.Context, list []policy.WindowQuery) []policy.Window

	// Departures asks every node which endpoints recently left its answers. It waits at most a second.
	Departures(ctx context.Context) policy.Departures

	// Observe stores observations of clients connecting to endpoints, on this node only.
	Observe(batch []policy.Observation)

	// Residual asks every node which clients still connected to some endpoints after a given time. It waits at most a
	// second.
	Residual(ctx context.Context, q policy.ResidualQuery) policy.Residuals

	// Tails asks every node for its traffic data, and returns a curve for each query, or nil if there is no data. It waits
	// at most a second.
	Tails(ctx context.Context, list []tail.Query) []*tail.Curve

	// Snapshot returns the snapshot from which this node is answering queries.
	Snapshot() (*snapshot.Snapshot, error)

	// Draft compiles s, with this node's geolocation data, into the snapshot that the node would serve if s were
	// published.
	Draft(s *policy.State) (*snapshot.Snapshot, error)

	// Cluster returns this node's current view of the cluster.
	Cluster(ctx context.Context) policy.ClusterStatus

	// Expel permanently removes the stopped member whose node has the given label.
	Expel(ctx context.Context, label string, c change.Change) (policy.Outcome, error)

	// Stats asks every node for its traffic statistics. It waits at most a second.
	Stats(ctx context.Context) querystats.Summary

	// Health returns the health of the endpoints that take selects, ordered by pool. The values passed to take lack the
	// vantages' reports, and are valid only during the call. Health asks no other node.
	Health(take func(*policy.EndpointHealth) bool) []policy.EndpointHealth

	// Certificates returns the certificates that endpoints presented to this node's probes.
	Certificates() []policy.SeenCertificate

	// Evidence returns one endpoint's health in full detail. It asks the other vantages, and waits at most a second.
	Evidence(ctx context.Context, endpoint string) (policy.EndpointHealth, error)

	// Sample turns query sampling on or off on every node and returns the resulting settings. It waits at most a
	// second.
	Sample(ctx context.Context, r querystats.SampleRequest) querystats.QuerySample

	// Queries returns the sampled queries of every node, newest first. It waits at most a second.
	Queries(ctx context.Context, limit int) querystats.QuerySample

	// Delegation asks a zone's parent how it delegates the zone, and waits at most 5 seconds. A zero resolver means the
	// system's resolver.
	Delegation(ctx context.Context, zone dnszone.Name, resolver netip.Addr) (dnszone.Delegation, error)

	// History asks every node for its stored history of an endpoint's health. It waits at most two seconds.
	History(ctx context.Context, q policy.HistoryQuery) (policy.EndpointHistory, error)

	// Probe probes an endpoint once. An empty vantage means this node, and an empty monitor means the endpoint's only
	// monitor.
	Probe(ctx context.Context, endpoint, vantage, monitor string) (policy.ProbeResult, error)

	// Events returns a channel of the retained events after a sequence number, followed by new events as they happen.
	// The channel is closed when ctx ends or the reader falls too far behind.
	Events(ctx context.Context, after uint64) <-chan notification.Event

	// Seal encrypts a secret under the cluster's key.
	Seal(name string, value []byte) ([]byte, error)

	// Open decrypts a value that Seal encrypted under the same name.
	Open(name string, sealed []byte) ([]byte, error)

	// UnsealRetired decrypts a value with the cluster keys that rekeys have replaced in a state.
	UnsealRetired(s *policy.State, name string, sealed []byte) ([]byte, error)

	// Passphrases returns the cluster's backup passphrase in a state, and those that it has replaced.
	Passphrases(s *policy.State) (current string, retired []string, err error)

	// GenerateKey generates a DNSSEC key pair.
	GenerateKey(algorithm uint8, flags uint16) (pkcs8, record []byte, err error)

	// ServersNeeding returns the delegated servers of a zone that are seen to sign only with the keys that have the
	// given tags.
	ServersNeeding(ctx context.Context, s *zonesign.Signing, tags []uint16) []string

	// SignedZone yields the records of a zone with their signatures at a given time.
	SignedZone(flat *dnszone.Zone, signing *zonesign.Signing, at time.Time, yield func(dnszone.Name, dnszone.RRset) bool) error

	// SealJoinKey returns the encrypted verifier for a token with which nodes may join.
	SealJoinKey(id, token string) ([]byte, error)

	// Beacon adds a client's measurements to those that the node aggregates and later proposes.
	Beacon(client netip.Addr, rtts []feed.RTT)

	// Notifications returns the leader's status of each receiver, and its delivery log.
	Notifications(ctx context.Context) (notification.Notifications, error)

	// TestNotification makes the leader send a test notification to the named receiver.
	TestNotification(ctx context.Context, name string) (notification.Delivery, error)

	// Preflight runs the checks that precede a run of the drill plan.
	Preflight(ctx context.Context, plan *policy.DrillPlan) []policy.DrillCheck
	// Transfers asks every node for the status of the given zones' secondaries.
	Transfers(ctx context.Context, s *policy.State, zones []dnszone.Name) []policy.TransferStatus

	// Ready returns nil if the node has its state and is answering DNS queries, or else an error that names the missing
	// part.
	Ready() error
}
