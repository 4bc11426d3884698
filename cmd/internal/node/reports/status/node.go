package status

import (
	"errors"
	"fmt"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/island"
	"github.com/meridian-gtm/meridian/cmd/internal/node/telemetry/alarms"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

// Ready returns nil once the node serves DNS from a state, and therefore knows the API tokens. Otherwise it returns the
// reason.
func (svc *Service) Ready() error {
	at, _, err := svc.Publisher.Position()
	store := svc.Members.RaftStore()
	switch {
	case svc.Members.IsRemoved():
		return errors.New(svc.Members.Problem())
	case svc.Publisher.IsCorrupt():
		return errors.New("this node's copy of the cluster's data differed from the majority's, so the node is not ready; it will be ready again after it rejoins the cluster and fetches a correct copy")
	case svc.Stranded.Withholding():
		return errors.New("this node withholds its DNS answers, because " + svc.Stranded.Reason())
	case at.Index > 0 && svc.Config.Witness:
		return nil
	case at.Index > 0: // even with older answers: all nodes fail to compile together, and a load balancer would drop them all
		return svc.DNS.CheckSigning()
	case err != nil:
		return fmt.Errorf("the cluster's newest data cannot be compiled into DNS answers: %w", err)
	case store != nil && store.Held():
		return fmt.Errorf("this node is catching up with the others, and is at change %d; try again shortly, or use another node", store.ReplicatedPosition().Index)
	}

	return fmt.Errorf("this node has no data to serve yet: %s", svc.Members.Problem())
}

// reply returns this node's reply to a status request.
func (svc *Service) reply(req rpc.StatusRequest) rpc.StatusReply {
	reply := rpc.StatusReply{
		MemberStatus: svc.ownStatus(),
		At:           svc.Wall(),
		Sum:          svc.Members.StateHashAt(req.Sum),
		Able:         feature.Latest,
		RaisedIn:     svc.Upgrade.RaisedIn(svc.State(), time.Now()),
		Revision:     svc.State().Revision,
		DNSChecks:    svc.DNSReach.VoterResults(),
		PassphraseID: svc.Backups.PassphraseID(),
		Unattended:   svc.Config.Cluster.WaitForPeers,
		Leader:       svc.Leaders.LeaderLabel(),
		Withholding:  svc.Stranded.Withholding(),
		Stalled:      svc.Paths.Stalled(),
	}
	if !svc.Config.Edge {
		reply.Site = svc.Split.View()
	}
	if req.EdgeChecks {
		reply.DNSChecks = svc.DNSReach.Results()
	}
	if req.Expiring && svc.Stalls().Prober == nil {
		reply.Expiring = alarms.ExpiringForPeers(svc.Vantage.Prober.Certificates(), time.Now())
	}
	return reply
}

// maxWithheld keeps the status of a node small when it has found a mass failure in island mode.
const maxWithheld = 1000

// ownStatus returns this node's own status.
func (svc *Service) ownStatus() policy.MemberStatus {
	s := svc.State()
	at, _, _ := svc.Publisher.Position()
	m, _ := s.Members.Get(svc.ID())
	local := svc.Publisher.LocalInputs()
	withheld := local.Withheld()

	return policy.MemberStatus{
		Member: m, Reachable: true, Applied: s.Index, Published: at, Hash: fmt.Sprintf("%016x", s.Hash()),
		Version: svc.Version, Certificate: alarms.CertificateStatus(svc.Port.Identity(), time.Now()),
		Alarms: svc.localAlarms(time.Now()), Withheld: withheld[:min(len(withheld), maxWithheld)],
		Backups: svc.Backups.Status(),
	}
}

// Stalls returns what holds up the prober and the publisher. It never blocks.
func (svc *Service) Stalls() alarms.Stalls {
	return alarms.Stalls{
		Prober:    svc.Vantage.Prober.Stalled(alarms.StallLimit),
		Publisher: svc.Publisher.Stalled(alarms.StallLimit),
	}
}

// localAlarms returns this node's own problems. The cluster status prefixes each with the node's label.
func (svc *Service) localAlarms(now time.Time) (a policy.Alarms) {
	store := svc.Members.RaftStore()
	if store == nil || svc.Members.IsRemoved() {
		alarm.NotParticipating.Raise(&a, "not participating in the cluster: %s", svc.Members.Problem())
	} else if text := svc.raftProblem(); text != "" {
		if remedy, ok := svc.Members.Remedy(); ok {
			text += "; " + remedy
		}
		alarm.NotFollowing.Raise(&a, "cannot follow the cluster's changes: %s", text)
	} else if store.Status().Unsaved {
		alarm.RaftSnapshotUnsaved.Raise(&a, "cannot save a raft snapshot, so the log keeps growing; check the disk of %s", svc.Config.DataDir)
	}

	alarms.AddEdgeSetting(&a, svc.State().Members.Ref(svc.ID()), svc.EdgeSetting)
	svc.Members.AddDeletionAlarm(&a)
	svc.Members.AddRefusalAlarm(&a)
	svc.Versions.AddAlarm(&a)
	svc.Losses.AddAlarms(&a)
	if !svc.Config.Edge { // a removed edge calls the others in turn, and the voters report it
		alarms.AddRemovedCallers(svc.State(), svc.Clock.Now(svc.State()), svc.Port.RemovedCallers(), &a)
	}

	stalls := svc.Stalls()
	stalls.Add(&a)
	alarms.AddCrashLoop(&a, svc.Crashes)
	if _, _, err := svc.Journal.Durable(); err != nil {
		alarm.JournalUnwritable.Raise(&a, "the journal (this node's copy of the cluster's data on disk) cannot be written, so a restart while no other node is reachable would serve older data: %v", err)
	}
	if _, _, err := svc.Publisher.Position(); err != nil {
		alarm.CompileFailed.Raise(&a, "the cluster's newest data cannot be compiled into DNS answers, so this node serves older answers: %v", err)
	}
	if err := svc.DNS.CheckSigning(); err != nil && !svc.Config.Witness {
		alarm.SigningFailed.Raise(&a, "cannot sign answers, so validating resolvers get SERVFAIL from this node: %v", err)
	}

	svc.addBehindAlarm(&a) // after its possible causes, because the status shows only the first few alarms
	alarms.AddLowDisk(&a, svc.Config.DataDir)
	if store != nil {
		alarms.AddSlowDisk(&a, svc.Config.DataDir, store.SlowDisk())
	}
	svc.Files.AddAlarms(&a)
	if svc.Files.DNS != nil && svc.Files.DNS.Current() != nil {
		alarms.AddCertificateExpiry(&a, "dns.tls", svc.Files.DNS.Current().Leaf, now)
	}
	if svc.Files.API != nil && svc.Files.API.Current() != nil {
		alarms.AddCertificateExpiry(&a, "api.tls", svc.Files.API.Current().Leaf, now)
	}

	local := svc.Publisher.LocalInputs()
	if !svc.Config.Witness {
		island.AddWriterAlarms(&a, svc.State(), local.Writers)
	}
	if stalls.Prober == nil { // these ask the prober
		alarms.AddAbstention(&a, svc.Vantage.References.Abstaining(), len(find.Voters(svc.State(), svc.ID())) == 0)
		vantage.AddOwnAlarms(&a, svc.Vantage.Prober, svc.Vantage.References)
		vantage.AddUnprobedWarning(&a, svc.State(), svc.Vantage.Checks(svc.State()),
			svc.Vantage.Reports.LastOpinions(svc.ID()))
	}
	if s := svc.State(); len(find.Voters(s, svc.ID())) > 0 && !svc.Config.Edge {
		alarms.AddMissingReferences(&a, s, svc.Config.Cluster.Advertise, svc.Config.Probing.Reference)
	}

	for _, text := range svc.BreakGlass.Warnings() {
		alarm.BreakGlass.Raise(&a, "%s", text)
	}
	if snap := svc.Publisher.Snapshot(); snap != nil && len(svc.BreakGlass.Controls()) > 0 {
		alarms.AddBreakGlassOutage(&a, assess.Of(snap, svc.Clock.Now(snap.State)).SteeringOutages())
	}
	for _, text := range svc.Backups.Warnings() {
		alarm.Backup.Raise(&a, "%s", text)
	}
	for _, text := range svc.ACME.Warnings() {
		alarm.ACME.Raise(&a, "%s", text)
	}
	return a
}

// raftProblem returns why this node does not follow the log, or "". Raft is reopened again and again on a failed disk,
// which is no recovery while the node stays behind.
func (svc *Service) raftProblem() string {
	store := svc.Members.RaftStore()
	if store == nil {
		return svc.Members.Problem()
	}

	st := store.Status()
	if st.Problem == "" && svc.Freshness.Behind() > 0 {
		return st.DiskFault
	}
	return st.Problem
}

// addBehindAlarm raises an alarm if this node is behind.
func (svc *Service) addBehindAlarm(a *policy.Alarms) {
	d := svc.Freshness.Behind()
	if d == 0 || svc.Members.IsRemoved() {
		return
	}

	effect, cause := "its answers may lack drains and other changes", svc.Freshness.Explain()
	if svc.Config.Witness {
		effect = "what it reports may be out of date"
	} else if svc.Stranded.Withholding() {
		effect = "it withholds its DNS answers while other nodes give newer ones"
		cause = "it receives no changes; check its link to the leader"
	}

	intake := svc.Members.Intake()
	if intake.DiskFailed {
		cause = "its disk takes no changes; free some space, or repair the disk"
	} else if leader, ok := svc.Stranded.Stranded(); ok && !intake.Busy {
		cause = fmt.Sprintf("the leader, %s, does not reach it; check that its cluster port, %s, accepts connections", leader, svc.Config.Cluster.Advertise)
	}

	alarm.NodeBehind.Raise(a, "has been behind the cluster for %s, so %s: %s", units.Duration(d.Round(time.Second)).Brief(), effect, cause)
}
