package status

import (
	"context"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/host"
	"github.com/meridian-gtm/meridian/cmd/internal/host/dnsclient"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/pathmtu"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/split"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/stops"
	"github.com/meridian-gtm/meridian/cmd/internal/node/telemetry/alarms"
	"github.com/meridian-gtm/meridian/cmd/internal/node/zones/dnssec"
	"github.com/meridian-gtm/meridian/cmd/internal/node/zones/transfers"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

// statusTimeout is how long a member whose reports still arrive may take to give its status. It allows for a few lost
// packets between continents.
const statusTimeout = 3 * time.Second

// edgeStatusTimeout is the same for an edge. It allows for a new connection between continents.
const edgeStatusTimeout = 1500 * time.Millisecond

// siteTimeout is how long a voter's view may take to arrive through the leader.
const siteTimeout = 1500 * time.Millisecond

// Cluster asks every member for its status, and returns the cluster's status and problems as this node sees them.
func (svc *Service) Cluster(ctx context.Context) policy.ClusterStatus { return svc.cluster(ctx, false) }

// BriefCluster is like Cluster, but without the alarms about missing members, outages, unreliable pools and
// nameservers, which the status report words by itself. It adds the expiring certificates that the other members have
// seen.
func (svc *Service) BriefCluster(ctx context.Context) policy.ClusterStatus {
	return svc.cluster(ctx, true)
}

// Following asks the nodes for their status, and returns the IDs of those that answer and follow a leader.
func (svc *Service) Following(ctx context.Context) (ids []string) {
	s := svc.State()
	for _, r := range svc.ask(ctx, s, false).replies {
		if leaderOfOthers("", []rpc.Reply[rpc.StatusReply]{r}) != "" && !r.Value.MissesChanges() {
			ids = append(ids, r.ID)
		}
	}
	return ids
}

// Splits returns the alarms about regions that have lost each other. A drain waits for it, so it takes at most half a second.
func (svc *Service) Splits(ctx context.Context) []policy.Alarm {
	return svc.inquiry.Alarms(ctx, svc.State(), svc.Leaders.LeaderLabel(), svc.viewOf)
}

// viewOf returns a voter's view, or nil. It asks through the leader at once if this node does not hear the voter, and the
// leader does not call one that it does not hear either.
func (svc *Service) viewOf(ctx context.Context, m policy.Member) *rpc.SiteView {
	own := func(context.Context) (*rpc.SiteView, error) { return svc.Split.View(), nil }
	return rpc.Gather(ctx, svc.Peers, []policy.Member{m}, rpc.SilentAfter, callSite, struct{}{}, own)[0].Value
}

// A survey holds what other servers have said for one cluster status.
type survey struct {
	ages        map[string]units.Duration // of the members' latest reports, by ID
	replies     []rpc.Reply[rpc.StatusReply]
	secondaries <-chan []string // receives the problems of the secondaries
}

// cluster implements Cluster and BriefCluster.
func (svc *Service) cluster(ctx context.Context, brief bool) policy.ClusterStatus {
	s := svc.State()
	c := svc.raftStatus(s)
	svc.RefreshVotes(ctx)
	found := svc.ask(ctx, s, brief)

	c.Withholding = svc.Stranded.Withholding()
	if c.Leader == "" {
		c.OthersLeader = leaderOfOthers(c.Node, found.replies)
	}

	svc.addMembers(&c, found)
	c.Feature = featureStatus(s, c.Leader, found.replies)
	svc.addAlarms(&c, s, found, brief)
	return c
}

// raftStatus returns the part of the cluster's status that describes this node's place in Raft.
func (svc *Service) raftStatus(s *policy.State) policy.ClusterStatus {
	c := policy.ClusterStatus{
		Node: svc.Config.Node, ID: svc.ID(), Role: "none", Applied: s.Index,
		Authority: alarms.AuthorityStatus(s.Cluster, time.Now()), UnderChart: host.UnderChart(),
	}

	store := svc.Members.RaftStore()
	if store == nil || svc.Members.IsRemoved() {
		c.Problem = svc.Members.Problem()
		return c
	}

	st := store.Status()
	c.Role = st.Role
	c.Term = st.Term
	c.Commit = st.Commit
	c.Problem = svc.raftProblem()
	c.StateAge = units.Duration(svc.Freshness.StateAge())
	if m, ok := s.Members.Get(st.Leader); ok {
		c.Leader = m.Node
	}
	return c
}

// ask asks the members and the secondaries at the same time. It waits only for the members.
func (svc *Service) ask(ctx context.Context, s *policy.State, expiring bool) survey {
	ages := svc.Vantage.Reports.Ages()
	req := rpc.StatusRequest{Expiring: expiring, EdgeChecks: true}
	if store := svc.Members.RaftStore(); store != nil {
		sum, _ := store.StableHash()
		req.Sum = sum.At
	}

	secondaries := make(chan []string, 1)
	go func() { secondaries <- svc.Outgoing.SecondaryProblems(ctx, s) }()

	own := func(context.Context) (rpc.StatusReply, error) {
		reply := svc.reply(rpc.StatusRequest{Sum: req.Sum, EdgeChecks: true})
		reply.At = time.Time{} // no need to compare this node's clock with itself
		return reply, nil
	}

	peers := svc.Peers.WaitingForEdges(edgeStatusTimeout)
	if svc.Config.Edge && svc.Leaders.Leaderless() > 0 { // no voter may be telling it which edges run
		peers = peers.CallingAll()
	}

	replies := rpc.Broadcast(ctx, peers, find.Members(s), statusTimeout, rpc.CallStatus, req, own)
	svc.addDistantViews(ctx, replies)
	return survey{ages: ages, replies: replies, secondaries: secondaries}
}

// addDistantViews asks through the leader for the views of the voters that it hears, but that have not replied to this node.
// Otherwise the side of a split that works would not see that the other fails.
func (svc *Service) addDistantViews(ctx context.Context, replies []rpc.Reply[rpc.StatusReply]) {
	distant := split.Distant(svc.Leaders.LeaderLabel(), replies)
	if len(distant) == 0 {
		return
	}

	own := func(context.Context) (*rpc.SiteView, error) { return svc.Split.View(), nil }
	for _, view := range rpc.Gather(ctx, svc.Peers, distant, siteTimeout, callSite, struct{}{}, own) {
		at := slices.IndexFunc(replies, func(r rpc.Reply[rpc.StatusReply]) bool { return r.ID == view.ID })
		replies[at].Value.Site = view.Value
	}
}

// addMembers adds each member's status, and how many members the cluster can lose.
func (svc *Service) addMembers(c *policy.ClusterStatus, found survey) {
	reached := map[string]bool{}
	for _, r := range found.replies {
		c.NeedsJoinToken = c.NeedsJoinToken || (!r.Agent && r.Value.Unattended)

		st := r.Value.MemberStatus
		if !r.Value.At.IsZero() {
			st.Clock = rpc.ClockDifference(r.SentAt, r.ReceivedAt.Sub(r.SentAt), r.Value.At)
		}

		st.Member = r.Member
		st.DNSAddress = dnsclient.AddressOf(r.Member)
		st.LastHeard = units.Duration(time.Since(svc.Started))
		if age, ok := found.ages[r.ID]; ok {
			st.LastHeard = age
		}

		st.Silent = !st.Reachable && time.Duration(st.LastHeard) > rpc.SilentAfter
		if stop, _ := svc.State().Stops.Get(r.ID); stop.Confirmed != nil && !st.Reachable {
			st.Stopped = stops.ConfirmationText(svc.State(), &stop)
		}

		for _, seen := range r.Value.Expiring {
			seen.SeenBy = r.Node
			c.Expiring = append(c.Expiring, seen)
		}

		reached[r.ID] = st.Reachable
		c.Members = append(c.Members, st)
	}

	c.Spare = svc.Vantage.FailureTolerance(func(id string) bool { return reached[id] })
}

// featureStatus returns the cluster's feature level and the members that hold it back, or nil if there is no cluster
// yet. leader is the leader's label.
func featureStatus(s *policy.State, leader string, replies []rpc.Reply[rpc.StatusReply]) *policy.FeatureStatus {
	if s.Cluster.ID == "" {
		return nil
	}

	f := &policy.FeatureStatus{Level: s.Feature}
	f.Able, f.Behind = s.SupportedFeatureLevel()
	for _, r := range replies {
		justDowngraded := r.Value.Reachable && r.Value.Able < feature.Latest && !slices.Contains(f.Behind, r.Node)
		if justDowngraded {
			f.Able = min(f.Able, s.Feature)
			f.Behind = append(f.Behind, r.Node)
		}
		if r.Value.Reachable && r.Value.Able >= feature.Latest && slices.Contains(f.Behind, r.Node) {
			f.Unrecorded = append(f.Unrecorded, r.Node)
		}
		if r.Node == leader {
			f.RaisedIn = r.Value.RaisedIn
		}
	}
	return f
}

// leaderOfOthers returns the label of a leader that another node follows, or "". self is this node's label.
func leaderOfOthers(self string, replies []rpc.Reply[rpc.StatusReply]) string {
	for _, r := range replies {
		if leader := r.Value.Leader; r.Node != self && leader != "" && leader != self {
			return leader
		}
	}
	return ""
}

// withholding returns the labels of the nodes that give no DNS answers on purpose. Such a node may be able to call
// this one, but not to be called.
func (svc *Service) withholding(replies []rpc.Reply[rpc.StatusReply]) (labels []string) {
	for _, r := range replies {
		if r.Value.Withholding || svc.DNSReach.IsExcused(r.ID) {
			labels = append(labels, r.Node)
		}
	}
	return labels
}

// addAlarms adds the alarms and notes to a status that is otherwise complete.
func (svc *Service) addAlarms(c *policy.ClusterStatus, s *policy.State, found survey, brief bool) {
	if svc.Members.IsRemoved() { // the others refuse it, so it knows nothing about them
		alarm.NodeRemoved.Raise(&c.Alarms, "%s: %s", c.Node, c.Problem)
		return
	}

	if brief {
		c.Alarms = alarms.ForPresentMembers(*c, time.Now())
	} else {
		c.Alarms = alarms.ForCluster(*c, c.OthersLeader, time.Now())
	}

	c.Notes = slices.Concat(svc.Vantage.DissentNotes(), svc.Vantage.Checks(s).LossNotes(s), passphraseNotes(s, found.replies))
	if snap := svc.Publisher.Snapshot(); snap != nil {
		if note := snap.GeolocationNote(); note != "" {
			c.Notes = append(slices.Clip(c.Notes), note)
		}
	}

	if c.Leader != "" && c.Spare.Vantages >= 0 { // otherwise there is an alarm already
		svc.Vantage.AddFrozenAlarm(&c.Alarms)
		svc.Vantage.AddStalledAlarms(s, &c.Alarms)
	}

	if snap := svc.Publisher.Snapshot(); snap != nil && !brief {
		alarms.PrependFindings(&c.Alarms, assess.WithLogs(snap, svc.Clock.Now(snap.State), svc.Logs()))
		alarms.AddNameservers(s, &c.Alarms)
	}

	var hashes []alarms.MemberHash
	for _, r := range found.replies {
		hashes = append(hashes, alarms.MemberHashOf(r.Member, r.Value))
	}

	alarms.AddHashMismatches(hashes, &c.Alarms)
	var dns policy.Alarms
	svc.DNSReach.AddAlarms(found.replies, &dns)
	alarms.AddNameserverAlarms(c, dns.Coded, svc.withholding(found.replies), time.Now())
	split.AddAlarms(s, c.Leader, found.replies, &c.Alarms)
	pathmtu.AddAlarm(found.replies, svc.Peers.Silence, &c.Alarms)
	svc.Members.AddSplitAlarms(&c.Alarms)
	alarms.AddRekey(s, svc.Clock.Now(s), c.Members, &c.Alarms)
	svc.Admission.AddAlarm(&c.Alarms)
	alarms.AddSecondaryZones(s, &c.Alarms)
	transfers.AddExpiredSignatures(s, svc.DNS.SigningTime(), &c.Alarms)
	dnssec.AddAlarms(s, &c.Alarms)

	for _, text := range <-found.secondaries {
		alarm.SecondaryServer.Raise(&c.Alarms, "%s", text)
	}

	alarms.AddUnresolvedHostnames(s, &c.Alarms)
	alarms.AddClusterClock(c.Members, svc.Members.ClockAhead(), &c.Alarms)
	for _, a := range c.Coded {
		if a.Severity == policy.SeverityNote {
			c.Notes = append(slices.Clip(c.Notes), a.Text)
		}
	}
}
