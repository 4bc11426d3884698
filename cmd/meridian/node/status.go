package node

import (
	"context"
	"crypto/x509"
	"fmt"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/safety"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

const (
	// maxClockDifference is the clock difference that causes a warning. A synchronized machine is well within it, and a
	// round trip around the world does not hide it. Beyond it, events of two nodes appear out of order even when shown
	// to the second.
	maxClockDifference = 500 * time.Millisecond
	// certificateWarning is the remaining lifetime of a member's certificate after three months of failed renewals.
	certificateWarning = 30 * 24 * time.Hour
	// authorityWarning is the authority's remaining lifetime at which new certificates begin to outlast it.
	authorityWarning = peer.NodeLifetime
)

// statusReply is a member's reply to a status request. Earlier releases send only the MemberStatus.
type statusReply struct {
	policy.MemberStatus
	At       time.Time        `json:"at"`                 // the member's wall clock
	Sum      *stateHash       `json:"sum,omitempty"`      // its state hash at the requested position; nil if unknown
	Able     int              `json:"able"`               // the highest feature level that it supports
	RaisedIn *policy.Duration `json:"raisedIn,omitempty"` // when it would raise the feature level, if it were the leader
}

// ownStatus returns this node's own status.
func (n *Node) ownStatus() policy.MemberStatus {
	s := n.State()
	at, _, _ := n.publisher.position()
	m, _ := s.Members.Get(n.id.get())
	return policy.MemberStatus{
		Member: m, Reachable: true, Applied: s.Index, Published: at, Hash: fmt.Sprintf("%016x", s.Hash()),
		Version: n.opts.Version, Certificate: certificateStatus(n.port.Identity(), time.Now()), Amiss: n.localAlarms(time.Now()),
	}
}

// statusReply returns this node's reply to a status request.
func (n *Node) statusReply(req statusRequest) statusReply {
	return statusReply{
		MemberStatus: n.ownStatus(), At: n.wall(), Sum: n.members.stateHashAt(req.Sum), Able: policy.FeatureLevel, RaisedIn: n.upgradeTimer.raisedIn(n.State(), time.Now()),
	}
}

// certificateStatus returns the expiry status of a member's certificate, or nil if id is nil.
func certificateStatus(id *peer.Identity, now time.Time) *policy.NodeCertificate {
	if id == nil {
		return nil
	}
	return &policy.NodeCertificate{Expires: id.Expires().UTC(), Soon: id.Expires().Sub(now) < certificateWarning}
}

// authorityStatus returns the expiry status of the cluster's certificate authority, or nil if there is none yet.
func authorityStatus(c policy.Cluster, now time.Time) *policy.NodeCertificate {
	ca, err := x509.ParseCertificate(c.CA)
	if err != nil {
		return nil
	}
	return &policy.NodeCertificate{Expires: ca.NotAfter.UTC(), Soon: ca.NotAfter.Sub(now) < authorityWarning}
}

// clockDifference estimates how far another member's clock is ahead, given that it read at during a call with the given
// start and duration. It assumes the middle of the call, so the error is at most half the duration.
func clockDifference(began time.Time, took time.Duration, at time.Time) *policy.ClockDifference {
	ahead := at.Sub(began.Add(took / 2).Round(0)) // Round strips the monotonic reading
	return &policy.ClockDifference{
		Difference: policy.Duration(ahead), Uncertainty: policy.Duration(took / 2), Off: ahead.Abs()-took/2 > maxClockDifference,
	}
}

// Cluster asks every member for its status, and returns the cluster's status and problems as this node sees them.
func (n *Node) Cluster(ctx context.Context) policy.ClusterStatus {
	s := n.State()
	c := policy.ClusterStatus{Node: n.cfg.Node, ID: n.id.get(), Role: "none", Applied: s.Index, Authority: authorityStatus(s.Cluster, time.Now())}
	if store := n.members.raftStore(); store != nil && !n.members.isRemoved() {
		st := store.Status()
		c.Role, c.Term, c.Commit, c.Problem = st.Role, st.Term, st.Commit, st.Problem
		c.StateAge = policy.Duration(n.leaders.leaderless())
		if m, ok := s.Members.Get(st.Leader); ok {
			c.Leader = m.Node
		}
	} else {
		c.Problem = n.members.problem()
	}
	able, behind := s.Able()
	var raisedIn *policy.Duration
	ages, reached := n.vantage.reports.ages(), map[string]bool{}
	var req statusRequest
	if store := n.members.raftStore(); store != nil {
		sum, _ := store.Settled()
		req.Sum = sum.At
	}
	var hashes []memberHash
	localStatus := func(context.Context) (statusReply, error) {
		reply := n.statusReply(req)
		reply.At = time.Time{} // no need to compare this node's clock with itself
		return reply, nil
	}
	for _, r := range broadcast(ctx, n.peers, vantageMembers(s), time.Second, "status", req, localStatus) {
		st := r.value.MemberStatus
		if !r.value.At.IsZero() {
			st.Clock = clockDifference(r.sentAt, r.receivedAt.Sub(r.sentAt), r.value.At)
		}
		st.Member, st.LastHeard = r.Member, policy.Duration(time.Since(n.started))
		if age, ok := ages[r.ID]; ok {
			st.LastHeard = age
		}
		reached[r.ID] = st.Reachable
		c.Members = append(c.Members, st)
		hashes = append(hashes, memberHashOf(r.Member, r.value))
		if st.Reachable && r.value.Able < policy.FeatureLevel && !slices.Contains(behind, r.Node) { // it was just downgraded
			able, behind = min(able, s.Feature), append(behind, r.Node)
		}
		if r.Node == c.Leader {
			raisedIn = r.value.RaisedIn
		}
	}
	if s.Cluster.ID != "" {
		c.Feature = &policy.FeatureStatus{Level: s.Feature, Able: able, Behind: behind, RaisedIn: raisedIn}
	}
	c.Spare = n.vantage.failureTolerance(func(id string) bool { return reached[id] })
	c.Amiss, c.Notes = forCluster(c, time.Now()), n.vantage.checks(s).lossNotes(s)
	if c.Leader != "" && c.Spare.Vantages >= 0 { // otherwise there is an alarm already
		n.vantage.addStalledAlarms(s, &c.Amiss)
	}
	local := n.publisher.localInputs()
	prependOutages(&c.Amiss, safety.Outages(s.WithControls(local.Controls), local.Down), max(s.Clock, time.Now().UnixNano()))
	addHashMismatches(hashes, &c.Amiss)
	n.members.addSplitAlarms(&c.Amiss)
	addSecondaryZones(s, &c.Amiss)
	addUnresolvedHostnames(s, &c.Amiss)
	return c
}
