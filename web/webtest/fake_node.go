// Package webtest provides an in-memory [Node] for tests of the API and its
// clients. It applies real changes to a real state and compiles real snapshots,
// but has no Raft, DNS server or probes. Only tests may import it. Start at
// fake_node.go; state_fixtures.go has the sample data.
package webtest

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/views/querystats"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// Token is the secret of the admin token that New creates.
const Token = "test-token-with-256-random-bits"

// Passphrase is the cluster's backup passphrase.
const Passphrase = "test-passphrase-with-160-random-bits"

// Start is the time at which the cluster's clock starts. Each change advances it by a second.
var Start = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

// Node implements web.Node as ns1, the leader of a simulated cluster of three.
type Node struct {
	mu          sync.Mutex
	state       *policy.State
	outage      error
	unreachable map[string]bool
	events      []notification.Event
	dropped     uint64 // number of events that are no longer replayed
	newEvent    chan struct{}
	changed     chan struct{} // closed when the state changes
	applied     int           // changes that were neither rejected nor retries
	beacons     []string
	lastWindows map[string]policy.NodeWindow // each member's last window for each change, from when it was reachable
	observed    []policy.Observation
	sampling    querystats.SampleRequest
	sampled     uint64
	now         func() time.Time

	Canary *policy.State // if set, Snapshot compiles this instead of the state
}

// New returns a node whose cluster has been bootstrapped.
func New() *Node {
	n := &Node{state: policy.NewState(), unreachable: map[string]bool{}, newEvent: make(chan struct{}), changed: make(chan struct{}), lastWindows: map[string]policy.NodeWindow{}, now: time.Now}
	hash := sha256.Sum256([]byte(Token))
	n.mustApply(change.InitCluster{
		Cluster: policy.Cluster{ID: "test"}, Member: newMember(1),
		Token: policy.Token{ID: "testtoke", Name: "bootstrap", Hash: hash[:], Role: "admin"},
	})
	n.mustApply(change.PutMember{Member: newMember(2)})
	n.mustApply(change.PutMember{Member: newMember(3)})
	n.state = n.state.Clone()
	n.state.Feature = feature.Latest // set directly, so that tests need not count the leader's log entry
	n.state.Cluster.PassphraseShown = true
	return n
}

// newMember returns voter number i, from 1 to 3, of the fake cluster.
func newMember(i int) policy.Member {
	return policy.Member{
		ID: fmt.Sprintf("id-%d", i), Node: fmt.Sprintf("ns%d", i), Region: []string{"", "us-east", "eu-central", "ap-southeast"}[i],
		Cluster: fmt.Sprintf("192.0.2.%d:7300", i), API: fmt.Sprintf("192.0.2.%d:8080", i), DNS: []string{fmt.Sprintf("192.0.2.%d:53", i)},
		Feature: feature.Latest, Voter: true,
	}
}

// mustApply applies a change and panics if that fails.
func (n *Node) mustApply(b change.Body) {
	if _, err := n.Propose(context.Background(), change.Change{Body: b}); err != nil {
		panic(err)
	}
}

// Apply applies a change as if another client had made it.
func (n *Node) Apply(c change.Change) (policy.Outcome, error) {
	return n.Propose(context.Background(), c)
}

// FailWrites makes every write fail with err. A nil err ends the failures.
func (n *Node) FailWrites(err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.outage = err
}

// SetUnreachable makes a member unreachable if cut is true, and reachable otherwise.
func (n *Node) SetUnreachable(node string, cut bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.unreachable[node] = cut
}

// SetFeature sets the cluster's feature level, to simulate a cluster before an upgrade.
func (n *Node) SetFeature(level int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.state = n.state.Clone()
	n.state.Feature = level
}

// SetOlderVersion makes the named members support only the previous feature level if the flag is true, and the current one
// otherwise.
func (n *Node) SetOlderVersion(older bool, labels ...string) {
	n.mu.Lock()
	defer n.mu.Unlock()

	n.state = n.state.Clone()
	for id, m := range n.state.Members.All {
		if slices.Contains(labels, m.Node) {
			m.Feature = feature.Latest
			if older {
				m.Feature--
			}
			n.state.Members.Set(id, m)
		}
	}
}

// Applied returns the number of changes that were neither rejected nor retries.
func (n *Node) Applied() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.applied
}

// Beacon records a client's measurements for [Node.Beacons].
func (n *Node) Beacon(client netip.Addr, rtts []feed.RTT) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, r := range rtts {
		n.beacons = append(n.beacons, fmt.Sprintf("%s %s %v", client, r.Region, r.Ms))
	}
}

// Beacons returns the recorded measurements, each as the client's address, the region and milliseconds.
func (n *Node) Beacons() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.beacons)
}

// State returns the current state.
func (n *Node) State() *policy.State {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.state
}

// SetState replaces the node's state with s, without applying a change or waking waiters.
func (n *Node) SetState(s *policy.State) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.state = s
}

// Changed returns a channel that is closed when the next change is applied.
func (n *Node) Changed() <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.changed
}

// Propose applies a change at once, unless [Node.FailWrites] has set an error.
func (n *Node) Propose(_ context.Context, c change.Change) (policy.Outcome, error) {
	n.mu.Lock()
	defer n.mu.Unlock()

	if err := change.CheckProposal(n.state, c.Body); err != nil {
		return policy.Outcome{}, err
	}
	if n.outage != nil {
		return policy.Outcome{}, n.outage
	}

	index := n.state.Index + 1
	c.Clock = Start.Add(time.Duration(index) * time.Second).UnixNano()
	data, err := change.Encode(c) // round trip, as through the Raft log
	if err == nil {
		c, err = change.Decode(data)
	}
	if err != nil {
		return policy.Outcome{}, apierr.Errorf(apierr.Invalid, "%v", err)
	}

	next, out, err := change.Apply(n.state, index, c)
	if err != nil {
		return out, err
	}

	n.state = next
	close(n.changed)
	n.changed = make(chan struct{})

	if out.Refused == nil && !out.Replayed {
		n.applied++
		n.emit(notification.Event{Type: "change", Index: index, Object: out.Made, Text: change.KindOf(c.Body)})
	}
	if out.Refused != nil {
		return out, out.Refused
	}
	return out, nil
}

// Settle reports that every reachable member published the index 10 ms after it was committed.
func (n *Node) Settle(_ context.Context, index uint64) []policy.Publication {
	n.mu.Lock()
	defer n.mu.Unlock()

	var list []policy.Publication
	for _, m := range n.state.Members.All {
		p := policy.Publication{Node: m.Node, ID: m.ID, Reachable: true}
		if n.unreachable[m.Node] {
			p.Reachable, p.Error = false, "no route to host"
		} else {
			p.PublishedAt = Start.Add(time.Duration(index)*time.Second + 10*time.Millisecond)
			p.JournalledAt = p.PublishedAt.Add(20 * time.Millisecond)
		}
		list = append(list, p)
	}

	return list
}

// snapshotCache holds the last snapshot of each configuration, for all nodes in the process. As on a real node, the
// next compilation reuses it: computing the client classes again would take most of a test's time.
var snapshotCache sync.Map

// sampleSnapshot is what a new configuration is compiled from. It holds the sample data in a cluster from [New], so that
// all configurations share one estimate of the population, and variants of [Document] also share its client classes.
var sampleSnapshot = sync.OnceValues(func() (*snapshot.Snapshot, error) {
	table, err := geo.Embedded()
	if err != nil {
		return nil, err
	}

	zone, _, err := zonefile.Parse(strings.NewReader(Zone), "", "", zonefile.Limits{})
	if err != nil {
		return nil, err
	}

	config, err := document.Decode([]byte(Document), "")
	if err != nil {
		return nil, err
	}

	n := New()
	n.mustApply(change.PutZone{Zone: zone})
	n.mustApply(change.PutConfig{Config: *config})
	return snapshot.Compile(nil, n.State(), snapshot.Local{Geo: table})
})

// Draft compiles a state with the embedded geolocation data.
func (n *Node) Draft(state *policy.State) (*snapshot.Snapshot, error) {
	table, err := geo.Embedded()
	if err != nil {
		return nil, err
	}

	before, err := sampleSnapshot()
	if err != nil {
		return nil, err
	}

	config := [...]uint64{state.Regions.Sum(), state.Places.Sum(), state.Pools.Sum(), state.Templates.Sum(), state.Services.Sum(), state.SafetyRules.Sum(), state.Monitors.Sum(), state.Latencies.Sum()}
	if prev, ok := snapshotCache.Load(config); ok {
		before = prev.(*snapshot.Snapshot)
	}

	next, err := snapshot.Compile(before, state, snapshot.Local{Geo: table})
	if err == nil {
		snapshotCache.Store(config, next)
	}
	return next, err
}

// Snapshot compiles n.Canary if it is set, and otherwise the state.
func (n *Node) Snapshot() (*snapshot.Snapshot, error) {
	if n.Canary != nil {
		return n.Draft(n.Canary)
	}
	return n.Draft(n.State())
}

// Expel removes a member, which must be unreachable.
func (n *Node) Expel(ctx context.Context, label string, c change.Change) (policy.Outcome, error) {
	for id, m := range n.State().Members.All {
		if m.Node == label {
			n.mu.Lock()
			if !n.unreachable[label] {
				n.mu.Unlock()
				return policy.Outcome{}, apierr.Errorf(apierr.Conflict, "%s is alive: stop it first", label)
			}
			n.mu.Unlock()
			c.Body = change.DeleteMember{ID: id}
			return n.Propose(ctx, c)
		}
	}

	return policy.Outcome{}, apierr.Errorf(apierr.NotFound, "there is no member %q", label)
}

// StopConfirmation returns the change which states that some nodes are off, without checking them.
func (n *Node) StopConfirmation(_ context.Context, names []string) (body change.ConfirmStopped, err error) {
	for id, m := range n.State().Members.All {
		if slices.Contains(names, m.Node) {
			body.Nodes = append(body.Nodes, change.StoppedNode{ID: id, Node: m.Node})
		}
	}
	return body, nil
}

// StepDown reports that the lead has moved from ns1 to the given node, or to ns2. The fake's status does not change.
func (n *Node) StepDown(_ context.Context, _, to string) (previous, leader string, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()

	to = cmp.Or(to, "ns2")
	if n.unreachable[to] {
		return "", "", apierr.Errorf(apierr.Conflict, "the leader keeps the lead: %s cannot be reached", to)
	}
	return "ns1", to, nil
}

// Cluster returns the status of the members. Unreachable ones were last heard from 9 seconds ago.
func (n *Node) Cluster(context.Context) policy.ClusterStatus {
	n.mu.Lock()
	defer n.mu.Unlock()

	s := n.state
	c := policy.ClusterStatus{Node: "ns1", ID: "id-1", Role: "leader", Leader: "ns1", Term: 2, Commit: s.Index, Applied: s.Index, Feature: &policy.FeatureStatus{Level: s.Feature}}
	c.Feature.Able, c.Feature.Behind = s.SupportedFeatureLevel()
	if c.Feature.Able > s.Feature {
		c.Feature.RaisedIn = new(units.Duration(24 * time.Hour))
	}

	for _, m := range s.Members.All {
		st := policy.MemberStatus{Member: m, LastHeard: units.Duration(9 * time.Second), Silent: n.unreachable[m.Node]}
		st.DNSAddress = cmp.Or(m.DNSAddress, cmp.Or(m.DNS...))
		if !n.unreachable[m.Node] {
			st.Reachable = true
			st.Applied = s.Index
			st.LastHeard = units.Duration(40 * time.Millisecond)
			st.Published = policy.Position{Epoch: s.Epoch, Index: s.Index}
			st.Hash = fmt.Sprintf("%016x", s.Hash())
			st.Version = "v0.7.0"
			if m.Feature == feature.Latest-1 { // see SetOlderVersion
				st.Version = "v0.6.0"
			}
			st.Certificate = &policy.NodeCertificate{Expires: time.Date(2027, 1, 2, 3, 4, 5, 0, time.UTC)}
			if m.Node != "ns1" {
				st.Clock = &policy.ClockDifference{Difference: units.Duration(-1200 * time.Microsecond), Uncertainty: units.Duration(400 * time.Microsecond)}
			}
		}
		c.Members = append(c.Members, st)
	}

	return c
}

// SealJoinKey obscures the token with Seal.
func (n *Node) SealJoinKey(id, token string) ([]byte, error) {
	return n.Seal("join/"+id, []byte(token))
}

// Seal obscures value without encrypting it: the result records name, and hides value from a plain search.
func (n *Node) Seal(name string, value []byte) ([]byte, error) {
	sealed := []byte("sealed for " + name + ":")
	for _, b := range value {
		sealed = append(sealed, ^b)
	}
	return sealed, nil
}

// Open reverses Seal. It fails if the value was sealed under another name.
func (n *Node) Open(name string, sealed []byte) ([]byte, error) {
	rest, ok := bytes.CutPrefix(sealed, []byte("sealed for "+name+":"))
	if !ok {
		return nil, fmt.Errorf("it was not sealed for %s", name)
	}
	value := make([]byte, 0, len(rest))
	for _, b := range rest {
		value = append(value, ^b)
	}
	return value, nil
}

// UnsealRetired fails, because the cluster has replaced no key.
func (n *Node) UnsealRetired(_ *policy.State, name string, _ []byte) ([]byte, error) {
	return nil, fmt.Errorf("no retired key opens %s", name)
}

// Passphrases returns [Passphrase], which has replaced no other.
func (n *Node) Passphrases(*policy.State) (current string, retired []string, err error) {
	return Passphrase, nil, nil
}

// Notifications reports one successful delivery to each receiver.
func (n *Node) Notifications(context.Context) (notification.Notifications, error) {
	out := notification.Notifications{Node: "ns1", Receivers: []notification.ReceiverStatus{}, Deliveries: []notification.Delivery{}}
	for name, o := range n.State().Receivers.All {
		out.Receivers = append(out.Receivers, notification.ReceiverStatus{Name: name, Kind: o.Spec.Kind(), LastSuccess: Start})
		out.Deliveries = append(out.Deliveries, notification.Delivery{ID: "d1", Receiver: name, At: Start, Status: notification.Delivered, Attempts: 1, Notices: 1, Text: "pool web-eu is down", Code: 200})
	}
	return out, nil
}

// Preflight runs the checks of a drill plan that need only the state.
func (n *Node) Preflight(_ context.Context, plan *policy.DrillPlan) []policy.DrillCheck {
	return drill.PreflightRun(n.State(), &policy.Drill{Plan: *plan}, time.Now().UnixNano())
}

// TestNotification returns a failed delivery.
func (n *Node) TestNotification(_ context.Context, name string) (notification.Delivery, error) {
	if !n.State().Receivers.Has(name) {
		return notification.Delivery{}, apierr.Errorf(apierr.NotFound, "there is no notification %q", name)
	}
	return notification.Delivery{ID: "t1", Receiver: name, At: Start, Status: notification.Failed, Attempts: 1, Notices: 1, Text: "a test", Error: "connection refused", Test: true}, nil
}

// Ready always returns nil.
func (n *Node) Ready() error { return nil }
