package policy

import (
	"fmt"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/units"
)

// ClusterStatus is one node's current view of the cluster.
type ClusterStatus struct {
	Node     string            `json:"node"`
	ID       string            `json:"id"`
	Role     string            `json:"role"`             // leader, follower, candidate, or none while Raft is not running
	Leader   string            `json:"leader,omitempty"` // label of the leader's node
	Term     uint64            `json:"term"`
	Commit   uint64            `json:"commit"`
	Applied  uint64            `json:"applied"`
	Problem  string            `json:"problem,omitempty"` // why Raft is not running or not applying
	Alarms                     // this node's alarms, and those about other members
	Spare    *FailureTolerance `json:"spare,omitempty"`
	Notes    []string          `json:"notes,omitempty"` // risks that affect nothing yet
	StateAge units.Duration    `json:"stateAge"`        // for how long this node has been behind, or without a leader
	Members  []MemberStatus    `json:"members"`
	// Authority describes the certificate of the cluster's CA, which signs the members' certificates.
	Authority *NodeCertificate `json:"authority,omitempty"`
	Feature   *FeatureStatus   `json:"feature,omitempty"` // nil if this node has no state yet

	// Expiring lists servers' certificates that the other members' probes found about to expire.
	Expiring []SeenCertificate `json:"-"`
	// NeedsJoinToken is set if a node is deployed to join unattended, as under Helm.
	NeedsJoinToken bool `json:"-"`
	// UnderChart is set if this node is a pod of the Helm chart, so that advice must name its values.
	UnderChart bool `json:"-"`
	// OthersLeader is the label of the leader that other nodes follow, if this node has none.
	OthersLeader string `json:"-"`
	// Withholding is set while this node answers no DNS queries, because it misses changes that other nodes serve.
	Withholding bool `json:"-"`
}

// MemberStatus is a member as seen from the responding node.
type MemberStatus struct {
	Member
	Reachable bool           `json:"reachable"`
	Applied   uint64         `json:"applied,omitempty"`
	Published Position       `json:"published,omitzero"`
	Hash      string         `json:"hash,omitempty"` // state hash at Applied, for comparison (I-15)
	LastHeard units.Duration `json:"lastHeard"`      // time since its last report
	// The following fields are empty if the member has not replied.
	Alarms                       // as reported by that member
	Version     string           `json:"version,omitempty"` // of the binary it runs
	Clock       *ClockDifference `json:"clock,omitempty"`   // nil for the responding node
	Certificate *NodeCertificate `json:"certificate,omitempty"`
	Withheld    []string         `json:"withheld,omitempty"` // the targets that it alone keeps out of its answers

	// Silent is set if the member is unreachable, and has not been heard for long enough to be confirmed as stopped.
	Silent bool `json:"silent,omitempty"`
	// Stopped says who has stated that an unreachable node is off, and when.
	Stopped string `json:"stopped,omitempty"`
	// Backups is nil unless the member has said that it schedules backups.
	Backups *BackupStatus `json:"backups,omitempty"`
}

// MissesChanges reports whether the member says that it does not keep up with the cluster's log.
func (m *MemberStatus) MissesChanges() bool {
	return slices.ContainsFunc(m.Coded, func(a Alarm) bool { return a.Code == "not-following" || a.Code == "node-behind" })
}

// ClockDifference is how far a member's wall clock is ahead of the responding node's.
type ClockDifference struct {
	Difference  units.Duration `json:"difference"`  // negative if it is behind
	Uncertainty units.Duration `json:"uncertainty"` // half the round trip: the maximum error of Difference
	Off         bool           `json:"off"`         // the difference exceeds the allowed skew, even allowing for Uncertainty
}

// NodeCertificate describes the expiry of a certificate used on the cluster port.
type NodeCertificate struct {
	Expires time.Time `json:"expires"`
	Soon    bool      `json:"soon"` // it expires sooner than normal renewal would allow
}

// FeatureStatus is the API's view of the feature level in force and of its next raise.
type FeatureStatus struct {
	Level    int             `json:"level"`
	Able     int             `json:"able"`               // the highest level that every member can apply
	Behind   []string        `json:"behind,omitempty"`   // members that support less than the responding node
	RaisedIn *units.Duration `json:"raisedIn,omitempty"` // time until the leader raises Level to Able; nil if it will not, or if unknown

	Unrecorded []string `json:"unrecorded,omitempty"` // those in Behind that have been upgraded, and have yet to record it
}

// FailureTolerance counts how many more members the cluster can lose before it lacks a quorum. A negative number is how many
// members must come back.
type FailureTolerance struct {
	Voters   int `json:"voters"`   // Raft voters, before changes are blocked
	Vantages int `json:"vantages"` // nodes and agents that vote on health, before some verdict freezes
}

func (s FailureTolerance) String() string { return s.DescribeChanges() + "; " + s.DescribeVerdicts() }

// DescribeChanges describes how losing more voters affects changes.
func (s FailureTolerance) DescribeChanges() string {
	return describeTolerance(s.Voters, "voter", "changes are blocked")
}

// DescribeVerdicts describes how losing more vantages affects verdicts.
func (s FailureTolerance) DescribeVerdicts() string {
	return describeTolerance(s.Vantages, "probing node", "the cluster cannot vote on health")
}

// describeTolerance returns a sentence saying that n more members of a kind can be lost before the consequence follows.
func describeTolerance(n int, kind, consequence string) string {
	switch {
	case n < 0:
		return fmt.Sprintf("%s until %s can be reached", consequence, plural(-n, "more "+kind))
	case n == 0:
		return fmt.Sprintf("if one more %s is lost, %s", kind, consequence)
	}
	return fmt.Sprintf("can lose %s (beyond that, %s)", plural(n, "more "+kind), consequence)
}
