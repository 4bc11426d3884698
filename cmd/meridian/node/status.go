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

// What is pointed out to an operator.
const (
	// maxClockDifference is what a machine that keeps time is far within, and what a round trip around the world does not
	// hide. Beyond it what two nodes tell is in the wrong order, though times are shown to the second.
	maxClockDifference = 500 * time.Millisecond
	// certificateSoon is what a member's certificate has left when it has not been renewed for three months, though it was tried.
	certificateSoon = 30 * 24 * time.Hour
	// authoritySoon is when certificates begin to outlast the authority that signs them.
	authoritySoon = peer.NodeLifetime
)

// toldStatus is what a member says of itself to the node that asks.
type toldStatus struct {
	policy.MemberStatus
	At       time.Time        `json:"at"`                 // its wall clock, when it answers; an earlier version does not say
	Sum      *holding         `json:"sum,omitempty"`      // what it had where it was asked for that; nil if it does not know, or is of an earlier version
	Able     int              `json:"able"`               // the feature level of the version that runs; an earlier version does not say
	RaisedIn *policy.Duration `json:"raisedIn,omitempty"` // when it would raise the level in force, if it leads
}

// standing is what this node says of itself to the others.
func (n *Node) standing() policy.MemberStatus {
	s := n.State()
	at, _, _ := n.publisher.position()
	m, _ := s.Members.Get(n.id())
	return policy.MemberStatus{
		Member: m, Reachable: true, Applied: s.Index, Published: at, Hash: fmt.Sprintf("%016x", s.Hash()),
		Version: n.opts.Version, Certificate: certificateOf(n.port.Identity(), time.Now()), Amiss: n.ailments(time.Now()),
	}
}

// told is that for a node that asks.
func (n *Node) told(ask statusRequest) toldStatus {
	return toldStatus{
		MemberStatus: n.standing(), At: n.wall(), Sum: n.holds(ask.Sum), Able: policy.FeatureLevel, RaisedIn: n.upgrade.raisedIn(n.State(), time.Now()),
	}
}

// certificateOf is when an identity runs out; nil before there is one.
func certificateOf(id *peer.Identity, now time.Time) *policy.NodeCertificate {
	if id == nil {
		return nil
	}
	return &policy.NodeCertificate{Expires: id.Expires().UTC(), Soon: id.Expires().Sub(now) < certificateSoon}
}

// authorityOf is when the cluster's authority runs out; nil before there is one.
func authorityOf(c policy.Cluster, now time.Time) *policy.NodeCertificate {
	ca, err := x509.ParseCertificate(c.CA)
	if err != nil {
		return nil
	}
	return &policy.NodeCertificate{Expires: ca.NotAfter.UTC(), Soon: ca.NotAfter.Sub(now) < authoritySoon}
}

// clockDifference is by how much the clock that said at, in the answer to a call that began then and took so long, is
// ahead. It was read somewhere in between: so the middle is at most half of that off.
func clockDifference(began time.Time, took time.Duration, at time.Time) *policy.ClockDifference {
	ahead := at.Sub(began.Add(took / 2).Round(0)) // Round leaves out the monotonic clock
	return &policy.ClockDifference{
		Difference: policy.Duration(ahead), Uncertainty: policy.Duration(took / 2), Off: ahead.Abs()-took/2 > maxClockDifference,
	}
}

// Cluster is the cluster as this node sees it now.
func (n *Node) Cluster(ctx context.Context) policy.ClusterStatus {
	s := n.State()
	c := policy.ClusterStatus{Node: n.cfg.Node, ID: n.id(), Role: "none", Applied: s.Index, Authority: authorityOf(s.Cluster, time.Now())}
	if store := n.store.Load(); store != nil && !n.expelled() {
		st := store.Status()
		c.Role, c.Term, c.Commit, c.Problem = st.Role, st.Term, st.Commit, st.Problem
		c.StateAge = policy.Duration(n.leaderless())
		if m, ok := s.Members.Get(st.Leader); ok {
			c.Leader = m.Node
		}
	} else {
		c.Problem = n.problem()
	}
	able, behind := s.Able()
	var raisedIn *policy.Duration
	ages, reached := n.hearing.ages(), map[string]bool{}
	var ask statusRequest
	if store := n.store.Load(); store != nil {
		sum, _ := store.Settled()
		ask.Sum = sum.At
	}
	var views []standpoint
	here := func(context.Context) (toldStatus, error) {
		told := n.told(ask)
		told.At = time.Time{} // there is nothing to compare its clock with
		return told, nil
	}
	for _, r := range askAll(ctx, n, vantagesOf(s), time.Second, "status", ask, here) {
		st := r.said.MemberStatus
		if !r.said.At.IsZero() {
			st.Clock = clockDifference(r.asked, r.got.Sub(r.asked), r.said.At)
		}
		st.Member, st.LastHeard = r.Member, policy.Duration(time.Since(n.traffic.began))
		if age, ok := ages[r.ID]; ok {
			st.LastHeard = age
		}
		reached[r.ID] = st.Reachable
		c.Members = append(c.Members, st)
		views = append(views, standpointOf(r.Member, r.said))
		if st.Reachable && r.said.Able < policy.FeatureLevel && !slices.Contains(behind, r.Node) { // it has gone back to an earlier version just now
			able, behind = min(able, s.Feature), append(behind, r.Node)
		}
		if r.Node == c.Leader {
			raisedIn = r.said.RaisedIn
		}
	}
	if s.Cluster.ID != "" {
		c.Feature = &policy.FeatureStatus{Level: s.Feature, Able: able, Behind: behind, RaisedIn: raisedIn}
	}
	c.Spare = n.spare(func(id string) bool { return reached[id] })
	c.Amiss, c.Notes = amiss(c, time.Now()), n.checks.of(s).lossNotes(s)
	if c.Leader != "" && c.Spare.Vantages >= 0 { // otherwise amiss has raised the alarm
		n.stalled(s, &c.Amiss)
	}
	_, local := n.publisher.given()
	outagesFirst(&c.Amiss, safety.Outages(s.WithControls(local.Controls), local.Down), max(s.Clock, time.Now().UnixNano()))
	disagreements(views, &c.Amiss)
	n.met.amiss(&c.Amiss)
	troubledZones(s, &c.Amiss)
	unresolved(s, &c.Amiss)
	return c
}
