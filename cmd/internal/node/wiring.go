package node

import (
	"context"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/leader"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/losses"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/membership"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/pathmtu"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/split"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/stops"
	"github.com/meridian-gtm/meridian/cmd/internal/node/drains/drills"
	"github.com/meridian-gtm/meridian/cmd/internal/node/drains/traffic"
	"github.com/meridian-gtm/meridian/cmd/internal/node/drains/window"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/hostnames"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"
	"github.com/meridian-gtm/meridian/cmd/internal/node/reports/incidents"
	"github.com/meridian-gtm/meridian/cmd/internal/node/reports/status"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/freshness"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/island"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/publish"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/stranded"
	"github.com/meridian-gtm/meridian/cmd/internal/node/telemetry/dnstap"
	"github.com/meridian-gtm/meridian/cmd/internal/node/telemetry/metrics"
	"github.com/meridian-gtm/meridian/cmd/internal/node/zones/delegation"
	"github.com/meridian-gtm/meridian/cmd/internal/node/zones/dnsreach"
	"github.com/meridian-gtm/meridian/cmd/internal/node/zones/dnssec"
	"github.com/meridian-gtm/meridian/cmd/internal/node/zones/transfers"
	"github.com/meridian-gtm/meridian/dnsserver/tsig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/probes"
	"github.com/meridian-gtm/meridian/raftstore"
)

// connect creates the components that open no files or sockets, and registers their handlers. The connect methods copy
// pointers and bind methods, so their order matters: a component that is created too late stays nil in its users.
func (n *Node) connect() {
	n.connectNotifier()
	n.connectCluster()
	n.connectKeys()
	n.connectReporting()
	n.connectStops()
	n.connectEdges()
	n.connectAlerting()
	n.connectZones()
	n.connectStatus()
	n.connectTelemetry()

	n.registerPeerHandlers()
	n.registerDNSHandlers()
}

// connectNotifier creates the notifier.
func (n *Node) connectNotifier() {
	n.notifier = alerts.NewNotifier(alerts.NotifierDeps{
		Config: n.cfg, Actor: n.actor(), State: n.State, Propose: n.Propose, Secret: n.secret, Yield: n.yield,
		APICert: n.files.API, Log: n.log, Registry: n.registry,
		Watcher:       func() *alerts.Watcher { return n.alerting },
		OriginAnswers: func() bool { return n.dnsReach.OriginAnswers() },
	})
}

// connectCluster creates the components that take part in Raft or propose changes. It needs the journal, the
// publisher, the cluster port, the prober and the notifier.
func (n *Node) connectCluster() {
	n.dnsReach = &dnsreach.Checker{
		State: n.State, Peers: n.peers, Dir: n.dir, Resolvers: n.cfg.Probing.Resolvers, Log: n.log, Clock: n.clock,
	}
	n.gate.Publisher = n.publisher
	n.members = membership.New(membership.Deps{
		Config: n.cfg, Token: n.opts.Token, Notify: n.opts.Notify, Terminal: n.opts.Terminal,
		CheckStopped: n.dnsReach.CheckStopped, Began: n.created, ID: &n.id, State: n.State, Dir: n.dir,
		Journal: n.journal, Port: n.port, Peers: n.peers, Publisher: &n.gate, Reports: n.vantage.Reports,
		Leaders: n.leaders, Log: n.log, Registry: n.registry, Validated: &n.validated,
		SavedAhead: raftstore.SavedClockAhead(n.dir.Path(datadir.RaftDir)), OnState: n.applyState,
		OnCommit: n.recordCommit, OnRestore: n.recorder.Tracker.NoteRestore, OnRemoved: n.vantage.UpdateProbes,
		Lead: n.lead, Memory: n.opts.Memory, Admit: n.admission.Admit, CheckMemory: n.admission.CheckJoin, Trust: n.trust,
		Answers: n.dnsReach.Answers, Reloaded: n.opts.Before != nil, Versions: n.versions,
		AskAround: func(ctx context.Context) { n.link.AskAround(ctx) },
	})

	n.connectIsland()
	n.connectLinks()
	n.losses = &losses.Watcher{
		Dir: n.dir, State: n.State, Clock: n.clock, Log: n.log,
		Current: func() bool { return n.freshness.Lag().For == 0 },
	}
	n.confirmer = &publish.Confirmer{
		State: n.State, Peers: n.peers, Publisher: n.publisher, Journal: n.journal, CatchingUp: n.members.CatchingUp,
	}
	n.hostnames = &hostnames.Service{
		Actor: n.actor(), State: n.State, Peers: n.peers, Resolver: n.resolver, Clock: n.clock,
	}
	n.beacons = &traffic.BeaconAggregator{
		Propose: n.Propose, State: n.State, Actor: n.actor(), Log: n.log, Clock: n.clock,
	}
	n.switcher = &leader.Switcher{Checks: n.vantage.Checks, Prober: n.vantage.Prober, CallOnce: n.notifier.CallOnce}
}

// connectIsland creates the components that notice when this node is behind, and then decide health for it. It needs
// the journal, the publisher and the membership manager.
func (n *Node) connectIsland() {
	grace := time.Duration(n.cfg.Cluster.Grace)
	n.freshness = freshness.NewTracker(freshness.Deps{
		Grace: grace, Peers: n.peers, Others: n.members.OtherVoters, Log: n.log,
		Leader: n.leaders.LeaderID, Leaderless: n.leaders.Leaderless,
		Stopped: n.members.ApplyStopped, Served: n.publisher.ServedPosition,
		Applied: func() policy.Position { return n.State().Position() },
	})

	n.island = island.NewWatcher(island.Deps{
		Grace: grace, Edge: n.cfg.Edge, State: n.publisher.ServedState, Lag: n.freshness.Lag, Clock: n.clock,
		Others: n.members.OtherVoters, Peers: n.peers, Dir: n.dir,
		Vantage: n.vantage, Publisher: n.publisher, Emit: n.events.Emit, Log: n.log,
	})
	n.island.Load(n.journal.Initial)
}

// connectLinks creates the components that notice when the links to other nodes work only in part. It needs the
// membership manager, and the checker of DNS addresses.
func (n *Node) connectLinks() {
	n.paths = &pathmtu.Checker{Others: n.replicationPaths, Sender: n.port.Apart()}
	n.split = &split.Watcher{
		ID: n.id.Get, State: n.State, Snapshot: n.publisher.Snapshot, Opinions: n.vantage.OwnOpinions,
		Silence: n.vantage.Reports.Silence, Dir: n.dir, Log: n.log,
	}
	n.split.Load()

	n.stranded = &stranded.Guard{
		Grace: time.Duration(n.cfg.Cluster.Grace), State: n.State, Peers: n.peers, Intake: n.members.Intake,
		Answers: n.dnsReach.Answers, Withhold: n.dns.SetWithheld, Log: n.log,
		Behind: func() bool { return n.freshness.Lag().For > 0 && !n.members.IsRemoved() },
		Led:    func() bool { return n.leaders.LeaderID() != "" },
	}
}

// connectReporting creates the components that answer operators' questions. It needs the DNS server, the publisher,
// the recorder, the notifier, and the components of connectCluster.
func (n *Node) connectReporting() {
	served := n.publisher.Snapshot
	n.evidence = &vantage.Inspector{
		Node: n.cfg.Node, ID: n.id.Get, State: n.State, Peers: n.peers, Vantage: n.vantage,
		Snapshot: served, Local: n.publisher.LocalInputs, RecentChanges: n.events.RecentChanges, Clock: n.clock,
	}
	n.windows = &window.Service{
		State: n.State, Peers: n.peers, Recorder: n.recorder, DNS: n.dns, Publisher: n.publisher,
		ConfirmLocal: n.confirmer.ConfirmLocal, Leaderless: n.freshness.StateAge, Started: n.started,
		Clock: n.clock,
	}
	n.residual = &window.Residual{State: n.State, Peers: n.peers, Snapshot: served, Started: n.started, Clock: n.clock, Log: n.log}
	n.residual.BaselinePath = n.dir.Path(datadir.BaselineFile)

	n.traffic = traffic.NewQueries(traffic.QueryDeps{
		Node: n.cfg.Node, ID: n.id.Get, State: n.State, Peers: n.peers, DNS: n.dns, Snapshot: served,
		Logs: n.requests.Logs, Log: n.log,
	}, n.started)
	n.drillEnv = &drills.ClusterEnv{
		Windows: n.windows, State: n.State, Snapshot: served, Status: n.Cluster, Compile: n.Draft, Settle: n.confirmer.Confirm,
		Clock: n.clock, Evidence: n.Evidence, FindResidual: n.Residual, Tails: n.Tails,
		CallWebhook: n.notifier.CallUntilDone, PatroniChecks: n.switcher.PreflightPatroni, Logs: n.requests.Logs,
		OutageAbstainer: n.vantage.OutageAbstainer,
	}

	n.incidents = incidents.New(incidents.Deps{
		Node: n.cfg.Node, Dir: n.dir.Path(datadir.HistoryDir), Log: n.log, Peers: n.peers, State: n.State,
		Snapshot: served, Yield: n.yield, Clock: n.clock, Onset: n.failureOnset,
		Departures: n.drillEnv.Departures, Logs: n.requests.Logs,
		Current: func() bool { return n.freshness.Lag().For == 0 },
		CutOff:  func() bool { return n.freshness.Behind() > 0 && !n.cfg.Witness }, // no client gets a witness's view
	})
	n.recorder.Tracker.OnRemovals = n.incidents.NoteSwap

	n.backups = &datadir.BackupScheduler{
		Config: n.cfg.Backup, Node: n.cfg.Node, Version: n.opts.Version, State: n.State, Dir: n.dir,
		Log:   n.log,
		Audit: func(a auditlog.LocalEntry) error { return n.breakGlass.Note(a) },
	}
}

// connectStops lets TTL windows close without a direct reply from every node. It must follow connectReporting.
func (n *Node) connectStops() {
	n.stops = &stops.Service{
		Actor: n.actor(), State: n.State, Peers: n.peers, Clock: n.clock, Log: n.log, Ages: n.vantage.Reports.Ages,
		Edge: n.cfg.Edge, Leaderless: n.leaders.Leaderless, Propose: n.Propose, Settle: n.Settle,
		LastServed: func(ctx context.Context) policy.Shutdown {
			return n.residual.WithTraffic(ctx, n.windows.LastServed(ctx))
		},
		CheckStopped: n.dnsReach.CheckStopped, Served: func() uint64 { return n.publisher.ServedPosition().Index },
	}
	n.windows.Stops, n.residual.Stops = n.stops.Of, n.stops.Of

	n.peers.Leader = func() policy.Member {
		m, _ := n.State().Members.Get(n.leaders.LeaderID())
		return m
	}
}

// connectAlerting creates the component that feeds the notifier. It needs the membership manager from connectCluster.
func (n *Node) connectAlerting() {
	n.alerting = &alerts.Watcher{
		Notifier: n.notifier, State: n.State, Changed: n.Changed, Initial: n.journal.Initial, Dir: n.dir, Log: n.log,
		Publisher: n.publisher, Peers: n.peers, Vantage: n.vantage, Leaders: n.leaders,
		Grace: time.Duration(n.cfg.Cluster.Grace), Members: n.members, Cluster: n.BriefCluster, Logs: n.requests.Logs,
		Clock: n.clock, Certificates: n.Certificates, VoterLacksLeader: n.island.VoterLacksLeader, Stranded: n.stranded,
		ProberStalled: func() bool { return n.status.Stalls().Prober != nil },
		Answers:       n.dnsReach.Answers,
		RaftLeader:    n.members.RaftLeader,
		Edge:          n.cfg.Edge,
	}
}

// connectZones creates the components that deal with other nameservers. It needs the DNS server, the publisher, the
// cluster port and the crash guard, and the components of connectCluster and connectReporting.
func (n *Node) connectZones() {
	guard := probes.Guard{Allow: n.cfg.Probing.Allow, Own: nodeconfig.OwnPorts(n.cfg)}
	wall := func() time.Time { return n.wall() }

	n.outgoing = transfers.NewOutgoing(transfers.OutgoingDeps{
		Node: n.cfg.Node, State: n.State, Changed: n.Changed, AwaitPublished: n.publisher.Wait, Peers: n.peers,
		DNS: n.dns, Unseal: n.dir.Unseal, TSIGKey: n.tsigKey, Guard: guard, OnSerial: n.recorder.Tracker.NoteSerial,
		Log: n.log, NoNotify: n.cfg.Witness || n.cfg.Edge,
	}, n.port, n.registry)
	n.incoming = &transfers.Incoming{
		ID: n.id.Get, State: n.State, Peers: n.peers, Leaders: n.leaders, AddressOf: n.members.AddressOf,
		SetLocal: n.publisher.UpdateLocal, Wall: wall, TSIGKey: n.tsigKey, Secret: n.secret, Guard: guard,
		Crashes: n.crashes, Memory: n.opts.Memory, Log: n.log, Clock: n.clock,
	}
	n.incoming.Register(n.port, n.registry)

	n.signing = &dnssec.Service{
		Config: n.cfg, State: n.State, Peers: n.peers, Others: n.members.OtherVoters, Keys: n.dir, DNS: n.dns,
		Wall: wall, Settle: n.confirmer.Confirm, SecondariesBehind: n.outgoing.SecondariesBehind,
		QueryFailed: n.resolver.Failures.Inc, Log: n.log, SavedAhead: n.members.SavedAhead,
	}
	n.delegations = &delegation.Checker{
		State: n.State, Guard: guard, Listen: n.cfg.DNS.Listen, Resolvers: n.cfg.Probing.Resolvers,
		QueryFailed: n.resolver.Failures.Inc,
	}
	n.entryPoints = &delegation.Watcher{Checker: n.delegations, Peers: n.peers, Commit: n.commit, Log: n.log}
	n.drillEnv.Recheck = n.entryPoints.Recheck
}

// connectStatus creates the component that reports on the others. It must follow connectCluster, connectReporting and
// connectZones.
func (n *Node) connectStatus() {
	n.status = &status.Service{
		Config: n.cfg, Version: n.opts.Version, Memory: n.opts.Memory, Started: n.started, Clock: n.clock, ID: n.id.Get,
		State: n.State, Logs: n.requests.Logs, Journal: n.journal, Backups: n.backups, Files: n.files, ACME: n.acme,
		Port: n.port, Peers: n.peers, Members: n.members, Leaders: n.leaders, Freshness: n.freshness,
		Upgrade: &n.upgradeTimer, DNS: n.dns, DNSReach: n.dnsReach, Publisher: n.publisher, Outgoing: n.outgoing,
		BreakGlass: n.breakGlass, Vantage: n.vantage, Crashes: n.crashes, Losses: n.losses, Admission: n.admission,
		Stranded: n.stranded, Paths: n.paths, Split: n.split, EdgeSetting: n.edgeSetting, RefreshVotes: n.refreshVotes,
		Versions: n.versions, Wall: func() time.Time { return n.wall() },
	}
}

// connectTelemetry creates the census and the exporters for steering metrics and dnstap, and registers the metrics of
// the components that do not register their own. It must follow connectReporting and connectStatus.
func (n *Node) connectTelemetry() {
	n.status.RegisterMetrics(n.registry)
	n.registry.MustRegister(n.resolver.Failures, n.evidence.Collector(), dnssec.NewCollector(n.State))

	n.metrics = metrics.New(n.cfg.Metrics, metrics.Sources{
		DNS: n.dns, Windows: n.recorder.Tracker.OpenWindows, Certificates: n.Certificates, Logs: n.requests.Logs,
		Demand: func() *capacity.Demand { return n.demand.Recent() },
	})
	n.registry.MustRegister(n.metrics)

	n.demand = &traffic.Demand{
		Disabled: n.cfg.Census.Disabled, State: n.State, Compile: n.Draft, Peers: n.peers, DNS: n.dns, Dir: n.dir,
		Log: n.log, Yield: n.yield, Clock: n.clock, Edge: n.cfg.Edge,
		Leading: func() bool { return n.leaders.LeaderID() == n.id.Get() },
		Commit:  n.commit,
	}
	n.registry.MustRegister(n.demand)
	n.drillEnv.Demand = n.demand.Merged
	n.drillEnv.WithObserved = n.demand.WithObserved
	n.residual.Commit = n.demand.Commit

	if n.cfg.Dnstap != nil {
		n.dnstap = dnstap.New(*n.cfg.Dnstap, n.dns, n.cfg.Node, n.opts.Version, n.log)
		n.registry.MustRegister(n.dnstap)
	}
}

// actor returns the name under which this node's own changes appear in the audit log.
func (n *Node) actor() string { return "node/" + n.cfg.Node }

// commit proposes a change in this node's name.
func (n *Node) commit(ctx context.Context, b change.Body) error {
	_, err := n.Propose(ctx, change.Change{Actor: n.actor(), Body: b})
	return err
}

// appliedState returns the newest state that this node has applied. State may not include the last commit yet.
func (n *Node) appliedState() *policy.State {
	if store := n.members.RaftStore(); store != nil {
		return store.State()
	}
	return n.State()
}

// yield lets a burst of verdicts go first. Components that are created before the publisher can take it as a function.
func (n *Node) yield(ctx context.Context) { n.publisher.Yield(ctx) }

// secret returns the unsealed value of one of the cluster's secrets.
func (n *Node) secret(name string) (string, error) { return n.dir.Secret(n.State(), name) }

// tsigKey returns a TSIG key with its secrets, or nil if it does not exist or cannot be unsealed.
func (n *Node) tsigKey(name dnszone.Name) *tsig.Key {
	return transfers.UnsealKey(n.State(), name, n.dir.Unseal)
}
