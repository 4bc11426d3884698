package node

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/internal/dnsaddr"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/alarms"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/dnsreach"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/dnssec"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/find"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/island"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/rpc"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/transfers"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/vantage"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/assess"
	"github.com/meridian-gtm/meridian/policy/feature"
	"github.com/meridian-gtm/meridian/policy/units"
)

// statusTimeout is how long a member whose reports still arrive may take to give its status. It allows for a few lost
// packets between continents.
const statusTimeout = 3 * time.Second

// Cluster asks every member for its status, and returns the cluster's status and problems as this node sees them.
func (n *Node) Cluster(ctx context.Context) policy.ClusterStatus { return n.clusterStatus(ctx, false) }

// BriefCluster is like Cluster, but without the alarms about missing members, outages, unreliable pools and
// nameservers, which the status report words by itself. It adds the expiring certificates that the other members have
// seen.
func (n *Node) BriefCluster(ctx context.Context) policy.ClusterStatus {
	return n.clusterStatus(ctx, true)
}

// clusterStatus implements Cluster and BriefCluster.
func (n *Node) clusterStatus(ctx context.Context, brief bool) policy.ClusterStatus {
	s := n.State()
	c := policy.ClusterStatus{Node: n.cfg.Node, ID: n.id.Get(), Role: "none", Applied: s.Index, Authority: alarms.AuthorityStatus(s.Cluster, time.Now())}
	if store := n.members.RaftStore(); store != nil && !n.members.IsRemoved() {
		st := store.Status()
		c.Role = st.Role
		c.Term = st.Term
		c.Commit = st.Commit
		c.Problem = st.Problem
		c.StateAge = units.Duration(n.stateAge())
		if m, ok := s.Members.Get(st.Leader); ok {
			c.Leader = m.Node
		}
	} else {
		c.Problem = n.members.Problem()
	}

	able, behind := s.SupportedFeatureLevel()
	var raisedIn *units.Duration
	ages, reached := n.vantage.Reports.Ages(), map[string]bool{}
	req := rpc.StatusRequest{Expiring: brief}
	if store := n.members.RaftStore(); store != nil {
		sum, _ := store.StableHash()
		req.Sum = sum.At
	}

	secondaries := make(chan []string, 1)
	go func() { secondaries <- n.outgoing.SecondaryProblems(ctx, s) }()
	var hashes []alarms.MemberHash

	localStatus := func(context.Context) (rpc.StatusReply, error) {
		reply := n.statusReply(rpc.StatusRequest{Sum: req.Sum})
		reply.At = time.Time{} // no need to compare this node's clock with itself
		return reply, nil
	}

	replies := rpc.Broadcast(ctx, n.peers, find.Vantages(s), statusTimeout, "status", req, localStatus)
	c.NoBackups = len(replies) > 0
	for _, r := range replies {
		c.NoBackups = c.NoBackups && (r.Agent || r.Value.NoBackups)

		st := r.Value.MemberStatus
		if !r.Value.At.IsZero() {
			st.Clock = rpc.ClockDifference(r.SentAt, r.ReceivedAt.Sub(r.SentAt), r.Value.At)
		}

		st.Member, st.LastHeard = r.Member, units.Duration(time.Since(n.started))
		st.DNSAddress = dnsaddr.Of(r.Member)
		if age, ok := ages[r.ID]; ok {
			st.LastHeard = age
		}

		for _, seen := range r.Value.Expiring {
			seen.SeenBy = r.Node
			c.Expiring = append(c.Expiring, seen)
		}

		reached[r.ID] = st.Reachable
		c.Members = append(c.Members, st)
		hashes = append(hashes, alarms.MemberHashOf(r.Member, r.Value))
		if st.Reachable && r.Value.Able < feature.Latest && !slices.Contains(behind, r.Node) { // it was just downgraded
			able, behind = min(able, s.Feature), append(behind, r.Node)
		}
		if r.Node == c.Leader {
			raisedIn = r.Value.RaisedIn
		}
	}

	if s.Cluster.ID != "" {
		c.Feature = &policy.FeatureStatus{Level: s.Feature, Able: able, Behind: behind, RaisedIn: raisedIn}
	}

	c.Spare = n.vantage.FailureTolerance(func(id string) bool { return reached[id] })
	alarmsOf := alarms.ForCluster
	if brief {
		alarmsOf = alarms.ForPresentMembers
	}

	c.Amiss = alarmsOf(c, time.Now())
	c.Notes = slices.Concat(n.vantage.DissentNotes(), n.vantage.Checks(s).LossNotes(s))
	if snap := n.publisher.Snapshot(); snap != nil {
		if note := snap.GeolocationNote(); note != "" {
			c.Notes = append(slices.Clip(c.Notes), note)
		}
	}

	if c.Leader != "" && c.Spare.Vantages >= 0 { // otherwise there is an alarm already
		n.vantage.AddFrozenAlarm(&c.Amiss)
		n.vantage.AddStalledAlarms(s, &c.Amiss)
	}

	if snap := n.publisher.Snapshot(); snap != nil && !brief {
		alarms.PrependFindings(&c.Amiss, assess.WithLogs(snap, n.clock.Now(), n.requests.Logs()))
		alarms.AddNameservers(s, &c.Amiss)
	}

	alarms.AddHashMismatches(hashes, &c.Amiss)
	dnsreach.AddAlarms(replies, &c.Amiss)
	n.members.AddSplitAlarms(&c.Amiss)
	alarms.AddSecondaryZones(s, &c.Amiss)
	transfers.AddExpiredSignatures(s, n.dns.SigningTime(), &c.Amiss)
	dnssec.AddAlarms(s, &c.Amiss)

	for _, text := range <-secondaries {
		c.Amiss.RaiseWarning("secondary-server", "%s", text)
	}

	alarms.AddUnresolvedHostnames(s, &c.Amiss)
	alarms.AddClusterClock(c.Members, n.members.ClockAhead(), &c.Amiss)
	for _, alarm := range c.Coded {
		if alarm.Severity == policy.SeverityNote {
			c.Notes = append(slices.Clip(c.Notes), alarm.Text)
		}
	}
	return c
}

// statusReply returns this node's reply to a status request.
func (n *Node) statusReply(req rpc.StatusRequest) rpc.StatusReply {
	reply := rpc.StatusReply{
		MemberStatus: n.ownStatus(), At: n.wall(), Sum: n.members.StateHashAt(req.Sum), Able: feature.Latest, RaisedIn: n.upgradeTimer.RaisedIn(n.State(), time.Now()),
		DNSChecks: n.dnsReach.Results(), NoBackups: n.cfg.Backup.Dir == "",
	}
	if req.Expiring && n.stalls().Prober == nil {
		reply.Expiring = alarms.ExpiringForPeers(n.Certificates(), time.Now())
	}
	return reply
}

// maxWithheld keeps the status of a node small when it has found a mass failure in island mode.
const maxWithheld = 1000

// ownStatus returns this node's own status.
func (n *Node) ownStatus() policy.MemberStatus {
	s := n.State()
	at, _, _ := n.publisher.Position()
	m, _ := s.Members.Get(n.id.Get())
	local := n.publisher.LocalInputs()
	withheld := local.Withheld()
	return policy.MemberStatus{
		Member: m, Reachable: true, Applied: s.Index, Published: at, Hash: fmt.Sprintf("%016x", s.Hash()),
		Version: n.opts.Version, Certificate: alarms.CertificateStatus(n.port.Identity(), time.Now()), Amiss: n.localAlarms(time.Now()),
		Withheld: withheld[:min(len(withheld), maxWithheld)],
	}
}

// stalls returns what holds up the prober and the publisher. It never blocks.
func (n *Node) stalls() alarms.Stalls {
	return alarms.Stalls{Prober: n.vantage.Prober.Stalled(alarms.StallLimit), Publisher: n.publisher.Stalled(alarms.StallLimit)}
}

// localAlarms returns this node's own problems. The cluster status prefixes each with the node's label.
func (n *Node) localAlarms(now time.Time) (a policy.Alarms) {
	store := n.members.RaftStore()
	if store == nil || n.members.IsRemoved() {
		a.RaiseCritical("not-participating", "not participating in the cluster: %s", n.members.Problem())
	} else if st := store.Status(); st.Problem != "" {
		text := st.Problem
		if remedy, ok := n.members.Remedy(); ok {
			text += "; " + remedy
		}
		a.RaiseCritical("not-following", "cannot follow the cluster's changes: %s", text)
	} else if st.Unsaved {
		a.RaiseWarning("raft-snapshot-unsaved", "cannot save a raft snapshot, so the log keeps growing; check the disk of %s", n.cfg.DataDir)
	}

	stalls := n.stalls()
	stalls.Add(&a)
	alarms.AddCrashLoop(&a, n.crashes)
	if _, _, err := n.journal.Durable(); err != nil {
		a.RaiseCritical("journal-unwritable", "the journal (this node's copy of the cluster's data on disk) cannot be written, so a restart while no other node is reachable would serve older data: %v", err)
	}
	if _, _, err := n.publisher.Position(); err != nil {
		a.RaiseCritical("compile-failed", "the cluster's newest data cannot be compiled into DNS answers, so this node serves older answers: %v", err)
	}
	if err := n.dns.CheckSigning(); err != nil {
		a.RaiseCritical("signing-failed", "cannot sign answers, so validating resolvers get SERVFAIL from this node: %v", err)
	}

	n.addBehindAlarm(&a) // after its possible causes, because the status shows only the first few alarms
	alarms.AddLowDisk(&a, n.cfg.DataDir)
	n.files.AddAlarms(&a)
	if n.dnsCert != nil && n.dnsCert.Current() != nil {
		alarms.AddCertificateExpiry(&a, "dns.tls", n.dnsCert.Current().Leaf, now)
	}
	if n.apiCert != nil && n.apiCert.Current() != nil {
		alarms.AddCertificateExpiry(&a, "api.tls", n.apiCert.Current().Leaf, now)
	}

	local := n.publisher.LocalInputs()
	island.AddWriterAlarms(&a, n.State(), local.Writers)
	if stalls.Prober == nil { // these ask the prober
		alarms.AddAbstention(&a, n.vantage.References.Abstaining(), len(find.Nodes(n.State(), n.id.Get())) == 0)
		vantage.AddOwnAlarms(&a, n.vantage.Prober, n.vantage.References)
		vantage.AddUnprobedWarning(&a, n.State(), n.vantage.Checks(n.State()), n.vantage.Reports.LastOpinions(n.id.Get()))
	}
	if s := n.State(); len(find.Nodes(s, n.id.Get())) > 0 {
		alarms.AddMissingReferences(&a, s, n.cfg.Cluster.Advertise, n.cfg.Probing.Reference)
	}

	for _, text := range n.breakGlass.Warnings() {
		a.RaiseWarning("break-glass", "%s", text)
	}
	if snap := n.publisher.Snapshot(); snap != nil && len(n.breakGlass.Controls()) > 0 {
		alarms.AddBreakGlassOutage(&a, assess.Of(snap, n.clock.Now()).SteeringOutages())
	}
	for _, text := range n.backups.Warnings() {
		a.RaiseWarning("backup", "%s", text)
	}
	for _, text := range n.acmeWarnings() {
		a.RaiseWarning("acme", "%s", text)
	}
	return a
}
