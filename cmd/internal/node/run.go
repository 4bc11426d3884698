package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/leader"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/membership"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/rekey"
	"github.com/meridian-gtm/meridian/cmd/internal/node/drains/drills"
	"github.com/meridian-gtm/meridian/cmd/internal/node/drains/requests"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/hostnames"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/restart"
	"github.com/meridian-gtm/meridian/cmd/internal/node/reports/activity"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/freshness"
	"github.com/meridian-gtm/meridian/cmd/internal/node/telemetry/alarms"
	"github.com/meridian-gtm/meridian/cmd/internal/node/zones/transfers"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/raftstore"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// Run serves until ctx is done or a new process has replaced this one. It stops the API and Raft first, then the
// journal and publisher, and DNS last.
func (n *Node) Run(ctx context.Context) error {
	n.crashes.Begin()

	dnsCtx, cancelDNS := context.WithCancel(context.WithoutCancel(ctx))
	var dnsDone sync.WaitGroup
	dnsDone.Go(func() { _ = n.dns.Run(dnsCtx) }) // it never fails
	stopDNS := func() {
		cancelDNS()
		dnsDone.Wait()
	}
	defer stopDNS()

	outer, stopOuter := context.WithCancel(context.WithoutCancel(ctx))
	defer stopOuter()

	// The journal outlives everything that may still change the state.
	longLived, longLivedCtx := errgroup.WithContext(outer)
	longLived.Go(func() error { return n.journal.Run(longLivedCtx) })
	longLived.Go(func() error { return n.publisher.Run(longLivedCtx) })
	longLived.Go(func() error { return n.recorder.Store.Run(longLivedCtx) })
	longLived.Go(func() error { return n.traffic.Rates.Run(longLivedCtx) })
	longLived.Go(func() error { return n.traffic.Sampler.Run(longLivedCtx) })
	longLived.Go(func() error { return n.activity.Run(longLivedCtx) })
	longLived.Go(func() error { return n.servers.Run(longLivedCtx) })
	longLived.Go(func() error { return n.logAudit(longLivedCtx) })
	longLived.Go(func() error {
		n.runTelemetry(longLivedCtx)
		return nil
	})

	if n.journal.Initial != nil {
		n.applyState(n.journal.Initial)
	}

	work, workCtx := errgroup.WithContext(outer)
	work.Go(func() error { return n.awaitShutdown(ctx, workCtx) })

	portCtx, closePort := context.WithCancel(outer)
	defer closePort()

	raftStopped := make(chan struct{})
	context.AfterFunc(workCtx, func() {
		<-raftStopped // transferring leadership needs the cluster port
		closePort()
	})
	work.Go(func() error { return n.port.Run(portCtx) })
	work.Go(func() error { return n.apiListeners.Serve(workCtx, n.newAPIServer(), n.files.API) })
	work.Go(func() error { return n.acme.Run(workCtx) })
	work.Go(func() error { return n.files.Run(workCtx) })

	cleanStop := func() bool { return ctx.Err() != nil || errors.Is(context.Cause(workCtx), restart.ErrReplaced) }
	work.Go(func() error {
		n.crashes.Run(workCtx, cleanStop)
		return nil
	})
	work.Go(func() error { return n.crashes.Do(workCtx, n.vantage.Prober.Run) })
	work.Go(func() error { return n.vantage.References.Run(workCtx) })
	work.Go(func() error { return n.resolver.Run(workCtx) })
	work.Go(func() error { return n.incoming.RunRelay(workCtx) })
	work.Go(func() error { return n.incoming.RunExpiry(workCtx) })
	work.Go(func() error {
		timing.RunSteps(workCtx, n.steps())
		return nil
	})
	work.Go(func() error { return n.runReporter(workCtx) })
	work.Go(func() error { return alarms.LogStalls(workCtx, n.log, n.status.Stalls) })
	work.Go(func() error {
		n.alerting.Run(workCtx)
		return nil
	})
	work.Go(func() error { return n.members.RunMaintenance(workCtx) })
	work.Go(func() error { return n.signing.RunClock(workCtx) })
	work.Go(func() error { return n.trust.Run(workCtx) })
	work.Go(func() error { return n.keyring.Run(workCtx) })
	work.Go(func() error { return n.members.RunDiscovery(workCtx) })
	work.Go(func() error { return n.members.RunCopyCheck(workCtx) })
	if !n.cfg.Edge {
		work.Go(func() error { return n.dnsReach.Run(workCtx) })
		work.Go(func() error { return n.recorder.Watcher.Run(workCtx) })
		work.Go(func() error { return n.recorder.Prober.Run(workCtx) })
		work.Go(func() error { return n.paths.Run(workCtx) })
	}
	work.Go(func() error { return n.beacons.Run(workCtx) })
	work.Go(func() error { return n.outgoing.Run(workCtx) })
	work.Go(func() error { return n.evidence.RunHistory(workCtx) })
	work.Go(func() error { return n.incidents.Run(workCtx) })
	work.Go(func() error { return n.backups.Run(workCtx) })
	work.Go(func() error {
		defer close(raftStopped)
		return n.members.Run(workCtx)
	})
	work.Go(func() error {
		n.members.OpenGate(workCtx, &n.gate, n.island.Consult)
		return nil
	})
	work.Go(func() error { return n.members.RunCatchUp(workCtx, n.stranded.NoteStoredState) })
	work.Go(func() error {
		return n.members.NewWakeGuard(n.publisher.ServedIndex, n.stranded.SetWaking).Run(workCtx)
	})
	work.Go(func() error { return n.stranded.Run(workCtx) })
	work.Go(func() error { return n.members.RunHashChecks(workCtx) })
	work.Go(func() error { return n.losses.Run(workCtx) })
	work.Go(func() error { return n.stops.Run(workCtx) })
	work.Go(func() error { return n.awaitRestart(workCtx) })

	work.Go(func() error { // the long-lived group ends early only on failure, which stops the node
		select {
		case <-longLivedCtx.Done():
			return fmt.Errorf("this node is shutting down, because one of its essential background tasks failed: %w",
				context.Cause(longLivedCtx))
		case <-workCtx.Done():
			return nil
		}
	})

	err := work.Wait()
	replaced := errors.Is(err, restart.ErrReplaced)
	if ctx.Err() != nil || replaced {
		err = nil
	}

	stopOuter()
	if e := longLived.Wait(); e != nil && err == nil && ctx.Err() == nil {
		err = e
	}
	if replaced {
		return restart.LameDuck(ctx, n.newProcess, stopDNS, n.runAgain(), n.log)
	}
	if errors.Is(err, membership.ErrStartOver) {
		return restart.InProcess(ctx, stopDNS, n.runAgain(), n.log)
	}
	return err
}

// awaitShutdown returns ctx's error once ctx is done and the node has reported what it last served, which needs the work
// to go on. It returns nil if the work ends first.
func (n *Node) awaitShutdown(ctx, work context.Context) error {
	select {
	case <-ctx.Done():
		n.stops.ReportShutdown(work)
		return ctx.Err()
	case <-work.Done():
		return nil
	}
}

// logAudit passes the audit log's entries to Options.Audit until ctx is done.
func (n *Node) logAudit(ctx context.Context) error {
	if n.opts.Audit == nil {
		return nil
	}

	audit := activity.Audit{
		State: n.State, Changed: n.Changed, File: n.dir.Path(datadir.AuditCursorFile), Redactor: n.activity.Redactor,
		Out: n.opts.Audit.WithAttrs([]slog.Attr{slog.String("node", n.cfg.Node)}), Log: n.log,
	}
	return audit.Run(ctx)
}

// runTelemetry keeps the census and the history of loads, and sends dnstap samples, until ctx is done.
func (n *Node) runTelemetry(ctx context.Context) {
	var census sync.WaitGroup
	defer census.Wait()

	census.Go(func() { n.demand.Run(ctx) })
	census.Go(func() { _ = n.residual.Run(ctx) }) // it never fails
	if n.dnstap != nil {
		n.dnstap.Run(ctx)
	}
}

// runReporter sends this node's opinions to the other nodes until ctx is done.
func (n *Node) runReporter(ctx context.Context) error {
	r := vantage.Reporter{
		BytesSent: vantage.NewBytesCounter(n.registry), Recipients: n.reportRecipients,
		Changed: n.vantage.Prober.Changed(), DeliverLocal: n.vantage.AddReport,
		Blocked: func() bool { return n.vantage.Prober.Blocked(alarms.StallLimit) },
		Current: n.vantage.OwnReport,
		Send: func(ctx context.Context, addr string, call vantage.ReportCall, body []byte) error {
			_, err := peer.Ask(ctx, n.port, addr, call, body)
			n.members.CheckRemoved(err, addr)
			return err
		},
	}
	return r.Run(ctx)
}

// tickInterval is the period of the node's steps.
const tickInterval = 100 * time.Millisecond

// steps returns the tasks that update what changes with time alone: the leader, local drains and island mode.
func (n *Node) steps() []timing.Step {
	tick := func(ctx context.Context) {
		n.members.RefreshLeader()
		n.breakGlass.RemoveExpired(ctx)

		n.upgradeTimer.Update(n.State(), time.Now())
		n.vantage.UpdateProbes()
		n.island.Update()
	}

	recheck := func(ctx context.Context) {
		n.yield(ctx)
		n.vantage.Recheck(ctx)
	}

	freeze := func(context.Context) {
		hasLeader := n.leaders.Leaderless() == 0
		n.publisher.SetFrozen(n.vantage.UpdateFrozen(hasLeader))
	}

	steps := []timing.Step{
		{Interval: freshness.Interval, Do: n.freshness.Poll},
		{Interval: tickInterval, Do: tick},
		{Interval: tickInterval, Do: n.island.Save},
		{Interval: tickInterval, Do: recheck},
		{Interval: time.Second, Do: n.island.Poll},
		{Interval: time.Second, Do: func(context.Context) { n.admission.Usage() }},
		{Interval: requests.Interval, Do: n.requests.Poll},
	}
	if n.cfg.Edge {
		return append(steps, n.link.Steps()...)
	}

	steps = append(steps, n.split.Steps()...)
	return append(steps,
		timing.Step{Interval: time.Second, Do: freeze},
		timing.Step{Interval: time.Second, Do: func(context.Context) { n.vantage.UpdateDissent() }},
		timing.Step{Interval: requests.RecordInterval, Do: n.requests.Record},
	)
}

// applyState passes a new state to the components that depend on it.
func (n *Node) applyState(s *policy.State) {
	if s.Index == 0 {
		return // this node has no state yet
	}

	n.publisher.SetState(s)
	s = n.State()
	n.dns.SetHandOff(transfers.NeedsHandOff(s))
	n.cookieKeys.Load(s.Cluster.Cookies)
	n.vantage.UpdateProbes()
	if !n.cfg.Edge {
		// The ID does not identify this node's record before the identity is loaded, or during a rejoin.
		others := slices.DeleteFunc(find.Voters(s, n.id.Get()), func(m policy.Member) bool { return m.Cluster == n.cfg.Cluster.Advertise })
		n.vantage.References.SetPeers(n.cfg.Region, others)
	}
}

// recordCommit passes the state after a commit to the components that must see every version of a zone.
func (n *Node) recordCommit(s *policy.State) {
	n.recorder.Tracker.NoteCommit(s)
	n.outgoing.RecordState(s)
}

// lead runs all of the leader's duties until ctx is done.
func (n *Node) lead(ctx context.Context, store *raftstore.Store) {
	term := &leader.Term{Actor: n.actor(), State: store.State, Clock: store.Clock, Propose: store.Propose, Log: n.log}
	var duties sync.WaitGroup
	defer duties.Wait()

	duties.Go(func() { n.incoming.RunRefresh(ctx, term) })
	duties.Go(func() {
		runner := drills.NewRunner(term, n.drillEnv)
		runner.Incidents = n.incidents
		runner.Run(ctx)
	})
	duties.Go(func() { transfers.RaiseSerials(ctx, term, n.dns.SigningTime, n.yield) })
	duties.Go(func() { n.entryPoints.Run(ctx) })
	duties.Go(func() { n.signing.RunRollovers(ctx, term) })
	duties.Go(func() {
		duty := rekey.Duty{Term: term, Dir: n.dir, Silence: n.vantage.Reports.Silence}
		duty.Run(ctx)
	})
	duties.Go(func() { leader.RunShedding(ctx, term, n.publisher.Snapshot) })
	duties.Go(func() {
		_ = timing.Every(ctx, hostnames.ResolveInterval, func() { n.hostnames.CommitResolutions(ctx, term) })
	})
	duties.Go(func() { leader.RunHandovers(ctx, term, n.switcher.Switchover) })
	duties.Go(func() { n.notifier.RunDelivery(ctx, n.Changed) })
	n.newDuties(term).Run(ctx)
}

// newDuties returns the leader's basic duties for a term.
func (n *Node) newDuties(term *leader.Term) *leader.Duties {
	roller := &leader.CookieRoller{Term: term, Seal: n.dir.Seal}
	return &leader.Duties{
		Term: term, Reports: n.vantage.Reports, Checks: n.vantage.Checks, Promote: n.members.ReconcileVoters,
		Upgrade: &n.upgradeTimer, RollCookies: roller.Roll, Validated: &n.validated, Published: n.publisher.Snapshot,
		Adoptable: n.island.Adoptable, ReplaceFailing: n.hostnames.ReplaceFailing, Windows: n.Windows,
		Promotions: n.island.Promotions,
		HandOver: func(ctx context.Context, id string) error {
			_, _, err := n.members.StepDown(ctx, n.id.Get(), id)
			return err
		},
	}
}

// announceServing passes the DNS sockets to Options.Answers, to signal that this process serves DNS.
func (n *Node) announceServing() {
	if n.opts.Answers == nil {
		return
	}

	sockets, err := n.sockets.Files()
	if err != nil {
		n.log.Warn("could not keep the DNS sockets for the next process", "error", err)
	}
	n.opts.Answers(sockets)
	restart.CloseAll(sockets)
}

// awaitRestart returns restart.ErrReplaced when a new process asks to take over, or nil when ctx is done.
func (n *Node) awaitRestart(ctx context.Context) error {
	succession := n.opts.Succession.Requiring(func() int { return n.State().Feature })
	n.newProcess = restart.AwaitNewProcess(ctx, succession, n.oldProcess, n.sockets.Files, n.log)
	if n.newProcess != nil {
		return restart.ErrReplaced
	}
	return nil
}

// runAgain returns a function that runs a new Node in this process, which takes over through before as a new process
// would. The function does not refer to n, so that its state can be freed.
func (n *Node) runAgain() func(ctx context.Context, before io.ReadWriteCloser) error {
	cfg, opts, sockets := n.cfg, n.opts, n.sockets
	cfg.Edge = n.edgeSetting

	return func(ctx context.Context, before io.ReadWriteCloser) (err error) {
		opts.Before = before
		if opts.Sockets, err = sockets.Files(); err != nil {
			return err
		}

		next, err := open(cfg, opts, false) // a broken file must not keep the node from coming back
		if err != nil {
			return err
		}
		return next.Run(ctx)
	}
}
