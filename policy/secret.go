package policy

import (
	"strings"
	"time"
)

// Secret is a stored credential. The node that receives it seals it, and only nodes that use it unseal it. The state
// machine never does.
type Secret struct {
	Name   string `json:"name"`
	Sealed []byte `json:"sealed"` // nonce and XChaCha20-Poly1305 ciphertext under the cluster's key, with the name as associated data
	// Binding limits its uses; nil means no limit. From FeatureGrants. It is never modified, only replaced.
	Binding *SecretBinding `json:"binding,omitempty"`
}

// SecretBinding limits how a secret may be used. An empty list sets no limit.
type SecretBinding struct {
	Uses         []string `json:"uses,omitempty"`
	Destinations []string `json:"destinations,omitempty"` // networks, hosts or URLs
}

// Cluster holds the cluster's identity, written at bootstrap, and its cluster-wide keys and login settings.
type Cluster struct {
	ID    string `json:"id"`              // random, checked on every connection between nodes
	CA    []byte `json:"ca,omitempty"`    // certificate of the cluster's authority, DER
	CAKey []byte `json:"caKey,omitempty"` // its private key, sealed like a Secret named "cluster-ca"
	// JoinKeys holds sealed verifiers of the tokens that a joining node may use, by token ID.
	JoinKeys map[string][]byte `json:"joinKeys,omitempty"`
	// Cookies holds the DNS cookie keys, and is nil before the first. It is never modified, only replaced.
	Cookies *Cookies `json:"cookies,omitempty"`
	// OIDC holds the OpenID Connect settings, and is nil if there are none. It is never modified, only replaced.
	OIDC *OIDC `json:"oidc,omitempty"`
}

// Member is a node or an agent of the cluster. Both are vantages; an agent is nothing more.
type Member struct {
	ID      string   `json:"id"`   // random Raft server ID
	Node    string   `json:"node"` // label from the node's configuration
	Region  string   `json:"region,omitempty"`
	Cluster string   `json:"cluster"` // address of the cluster port
	API     string   `json:"api,omitempty"`
	DNS     []string `json:"dns,omitempty"`
	Feature int      `json:"feature"` // highest feature level the node can apply
	Voter   bool     `json:"voter"`
	Agent   bool     `json:"agent,omitempty"`  // it only probes: no DNS, no API, no part in Raft
	Budget  int      `json:"budget,omitempty"` // maximum probes a second; 0 for no limit
	// Absent marks an agent that has been silent for too long. It counts in no quorum until it reports again. From
	// FeatureRestore.
	Absent bool `json:"absent,omitempty"`
}

// Check validates the description that a member gives of itself.
func (m Member) Check() error {
	if err := CheckLabel(m.Node); err != nil {
		return Errorf(Invalid, "the member's label: %v", err)
	}
	if m.Region != "" {
		if err := CheckLabel(m.Region); err != nil {
			return Errorf(Invalid, "the member's region: %v", err)
		}
	}
	for _, addr := range append([]string{m.Cluster, m.API}, m.DNS...) {
		if len(addr) > 300 || strings.ContainsFunc(addr, func(r rune) bool { return r <= ' ' || r > '~' }) {
			return Errorf(Invalid, "the member's address %.40q is not valid", addr)
		}
	}
	if m.Agent && !strings.Contains(m.Cluster, ":") {
		return Errorf(Invalid, "the agent's cluster port %q is not a valid address and port", m.Cluster)
	}
	if m.Absent && !m.Agent {
		return Errorf(Invalid, "node %s cannot be absent: only agents are left out of the count of votes", m.Node)
	}
	if len(m.DNS) > 100 || m.Budget < 0 {
		return Errorf(Invalid, "the member has %d addresses for DNS and a budget of %d", len(m.DNS), m.Budget)
	}
	return nil
}

// ClusterStatus is one node's current view of the cluster.
type ClusterStatus struct {
	Node     string         `json:"node"`
	ID       string         `json:"id"`
	Role     string         `json:"role"`             // leader, follower, candidate, or none while Raft is not running
	Leader   string         `json:"leader,omitempty"` // label of the leader's node
	Term     uint64         `json:"term"`
	Commit   uint64         `json:"commit"`
	Applied  uint64         `json:"applied"`
	Problem  string         `json:"problem,omitempty"` // why Raft is not running or not applying
	Amiss                   // this node's alarms, and those about other members
	Spare    *Spare         `json:"spare,omitempty"` // nil from older versions
	Notes    []string       `json:"notes,omitempty"` // risks that affect nothing yet
	StateAge Duration       `json:"stateAge"`        // time since this node last heard from a leader
	Members  []MemberStatus `json:"members"`
	// Authority describes the certificate of the cluster's CA, which signs the members' certificates.
	Authority *NodeCertificate `json:"authority,omitempty"`
	Feature   *FeatureStatus   `json:"feature,omitempty"` // nil if this node has no state yet
}

// MemberStatus is a member as seen from the responding node.
type MemberStatus struct {
	Member
	Reachable bool     `json:"reachable"`
	Applied   uint64   `json:"applied,omitempty"`
	Published Position `json:"published,omitzero"`
	Hash      string   `json:"hash,omitempty"` // state hash at Applied, for comparison (I-15)
	LastHeard Duration `json:"lastHeard"`      // time since its last report
	// Members that run older versions leave the following fields empty.
	Amiss                        // as reported by that member
	Version     string           `json:"version,omitempty"` // of the binary it runs
	Clock       *ClockDifference `json:"clock,omitempty"`   // nil for the responding node
	Certificate *NodeCertificate `json:"certificate,omitempty"`
}

// ClockDifference is how far a member's wall clock is ahead of the responding node's.
type ClockDifference struct {
	Difference  Duration `json:"difference"`  // negative if it is behind
	Uncertainty Duration `json:"uncertainty"` // half the round trip: the maximum error of Difference
	Off         bool     `json:"off"`         // the difference exceeds the allowed skew, even allowing for Uncertainty
}

// NodeCertificate describes the expiry of a certificate used on the cluster port.
type NodeCertificate struct {
	Expires time.Time `json:"expires"`
	Soon    bool      `json:"soon"` // it expires sooner than normal renewal would allow
}

// Position orders the states and views that a node publishes. A node never replaces a later one with an earlier one.
type Position struct {
	Epoch      uint64 `json:"epoch"`
	Index      uint64 `json:"index"`
	Generation uint64 `json:"generation"`
}

// Position returns the state's place in the order of changes.
func (s *State) Position() Position { return Position{Epoch: s.Epoch, Index: s.Index} }

// Before reports whether p is older than q.
func (p Position) Before(q Position) bool {
	if p.Epoch != q.Epoch {
		return p.Epoch < q.Epoch
	}
	if p.Index != q.Index {
		return p.Index < q.Index
	}
	return p.Generation < q.Generation
}
