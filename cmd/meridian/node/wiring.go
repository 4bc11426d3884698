package node

import (
	"context"
	"encoding/json"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/agent"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/datadir"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/delegation"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/dnsreach"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/dnssec"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/drills"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/events"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/freshness"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/hostnames"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/incidents"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/island"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/leader"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/membership"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/nodeconfig"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/publish"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/requests"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/rpc"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/traffic"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/transfers"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/vantage"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/window"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/metrics"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/update"
	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/auditlog"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/probes"
	"github.com/meridian-gtm/meridian/raftstore"
)

// newNode returns a Node with the components that need no files or sockets. Their callbacks refer to components that
// New creates later.
func newNode(cfg Config, opts Options) *Node {
	n := &Node{
		cfg: cfg, opts: opts, log: opts.Log.With("node", cfg.Node), registry: prometheus.NewRegistry(), wall: time.Now, created: time.Now(),
		dir: datadir.New(cfg.DataDir), events: events.New(cfg.Node), resolver: hostnames.NewResolver(cfg.Probing.Resolvers),
		upgradeTimer: leader.UpgradeTimer{Delay: time.Duration(cfg.Cluster.UpgradeAfter)},
	}

	n.clock.WallAhead = func() time.Duration { return n.members.ClockAhead() }
	n.vantage = &vantage.Vantage{
		ID: n.id.Get, Reports: vantage.NewReportTable(),
		State:    func() *policy.State { return n.publisher.ServedState() },
		Outdated: func() bool { return n.publisher.ServesFallback() },
		Removed:  func() bool { return n.members.IsRemoved() },
	}
	n.vantage.Reports.Clock = n.clock
	n.peers = &rpc.Client{
		Self: n.id.Get, Silence: n.vantage.Reports.Silence,
		Call: func(ctx context.Context, addr, name string, in, out any) error {
			return rpc.CallJSON(ctx, n.port, addr, name, in, out)
		},
	}

	n.requests = requests.New(n.peers, func() *snapshot.Snapshot { return n.publisher.Snapshot() }, n.events.Emit)
	n.requests.Clock = n.clock
	n.leaders = membership.NewLeaderTracker(membership.LeaderDeps{
		State: n.State, ID: n.id.Get, Emit: n.events.Emit,
		OnElected: func(previous string, term uint64) { n.notifier.LeaderChanged(previous, term) },
		OnChange:  func(hasLeader bool) { n.recorder.Tracker.NoteLeader(hasLeader) },
	})
	return n
}

// openRecorder creates the parts that track TTL windows, and loads the saved windows. It needs the journal.
func (n *Node) openRecorder() {
	n.started = time.Now()
	tracker := window.NewTracker(time.Now)
	n.recorder = &window.Recorder{
		Tracker: tracker,
		Store:   window.NewStore(tracker, n.cfg.DataDir, window.MachineClock, n.log),
		Watcher: window.NewWatcher(n.Window, n.events.Emit),
		Prober:  window.NewAnswerProber(n.cfg.Node, n.State, n.clock),
		Initial: n.journal.Initial,
		OnPublished: func(s *snapshot.Snapshot, at time.Time, failovers map[metrics.Failover]bool) {
			n.telemetry.metrics.ObserveSnapshot(s, at, failovers)
		},
	}
}

// connectCluster creates the components that take part in Raft or propose changes. It needs the journal, the
// publisher, the cluster port, the prober and the notifier. The connect functions copy pointers and bind methods, so a
// component that is created too late stays nil in its users.
func (n *Node) connectCluster() {
	n.dnsReach = &dnsreach.Checker{State: n.State, Peers: n.peers, Dir: n.dir, Resolvers: n.cfg.Probing.Resolvers, Log: n.log, Clock: n.clock}
	n.gate.Publisher = n.publisher
	n.members = membership.New(membership.Deps{
		Config: n.cfg, Token: n.opts.Token, Notify: n.opts.Notify, Terminal: n.opts.Terminal, CheckStopped: n.dnsReach.CheckStopped,
		Began: n.created, ID: &n.id, State: n.State, Dir: n.dir, Journal: n.journal, Port: n.port, Peers: n.peers,
		Publisher: &n.gate, Reports: n.vantage.Reports, Leaders: n.leaders, Log: n.log, Registry: n.registry, Validated: &n.validated,
		SavedAhead: raftstore.SavedClockAhead(n.dir.Path(datadir.RaftDir)),
		OnState:    n.applyState, OnCommit: n.recordCommit, OnRestore: n.recorder.Tracker.NoteRestore, OnRemoved: n.vantage.UpdateProbes, Lead: n.lead,
	})

	n.connectIsland()
	n.confirmer = &publish.Confirmer{State: n.State, Peers: n.peers, Publisher: n.publisher, Journal: n.journal, CatchingUp: n.members.CatchingUp}
	n.hostnames = &hostnames.Service{Actor: n.actor(), State: n.State, Peers: n.peers, Resolver: n.resolver, Clock: n.clock}
	n.beacons = &traffic.BeaconAggregator{Propose: n.Propose, State: n.State, Actor: n.actor(), Log: n.log, Clock: n.clock}
	n.switcher = &leader.Switcher{Checks: n.vantage.Checks, Prober: n.vantage.Prober, CallOnce: n.notifier.CallOnce}
}

// connectReporting creates the components that answer operators' questions. It needs the DNS server, the publisher, the
// recorder and the notifier, and the confirmer and switcher from connectCluster.
func (n *Node) connectReporting() {
	served := n.publisher.Snapshot
	n.evidence = &vantage.Inspector{
		Node: n.cfg.Node, ID: n.id.Get, State: n.State, Peers: n.peers, Vantage: n.vantage,
		Snapshot: served, Local: n.publisher.LocalInputs, RecentChanges: n.events.RecentChanges, Clock: n.clock,
	}
	n.windows = &window.Service{
		State: n.State, Peers: n.peers, Recorder: n.recorder, DNS: n.dns, Publisher: n.publisher,
		ConfirmLocal: n.confirmer.ConfirmLocal, Leaderless: n.stateAge, Started: n.started, ClockAhead: n.members.ClockAhead,
	}
	n.residual = &window.Residual{State: n.State, Peers: n.peers, Snapshot: served, Started: n.started, Clock: n.clock}
	n.traffic = traffic.NewQueries(traffic.QueryDeps{
		Node: n.cfg.Node, ID: n.id.Get, State: n.State, Peers: n.peers, DNS: n.dns, Snapshot: served, Logs: n.requests.Logs, Log: n.log,
	}, n.started)
	n.drillEnv = &drills.ClusterEnv{
		Windows: n.windows, State: n.State, Snapshot: served, Status: n.Cluster, Compile: n.Draft, Settle: n.Settle, ClockAhead: n.members.ClockAhead,
		Evidence: n.Evidence, FindResidual: n.Residual, Tails: n.Tails, CallWebhook: n.notifier.Call, PatroniChecks: n.switcher.PreflightPatroni,
		Logs: n.requests.Logs,
	}
	n.incidents = incidents.New(incidents.Deps{
		Node: n.cfg.Node, Dir: n.dir.Path(datadir.HistoryDir), Log: n.log, Peers: n.peers, State: n.State, Snapshot: served, Yield: n.yield,
		ClockAhead: n.members.ClockAhead,
		Onset:      n.drillEnv.FailureOnset,
		Departures: n.drillEnv.Departures,
		Logs:       n.requests.Logs,
		Current:    func() bool { return n.freshness.Lag().For == 0 },
		CutOff:     func() bool { return n.freshness.Behind() > 0 },
	})
	n.recorder.Tracker.OnRemovals = n.incidents.NoteSwap
	n.backups = &datadir.BackupScheduler{
		Config: n.cfg.Backup, Node: n.cfg.Node, Version: n.opts.Version, State: n.State, Unseal: n.dir.Unseal, Log: n.log,
		Audit: func(a auditlog.LocalEntry) error { return n.breakGlass.Note(a) },
	}
}

// connectZones creates the components that deal with other nameservers. It needs the DNS server, the publisher, the
// cluster port and the crash guard, and the membership manager from connectCluster.
func (n *Node) connectZones() {
	guard := probes.Guard{Allow: n.cfg.Probing.Allow, Own: nodeconfig.OwnPorts(n.cfg)}
	wall := func() time.Time { return n.wall() }
	n.outgoing = transfers.NewOutgoing(transfers.OutgoingDeps{
		Node: n.cfg.Node, State: n.State, Changed: n.Changed, AwaitPublished: n.publisher.Wait, Peers: n.peers,
		DNS: n.dns, Unseal: n.dir.Unseal, TSIGKey: n.tsigKey, Guard: guard, OnSerial: n.recorder.Tracker.NoteSerial, Log: n.log,
	}, n.port, n.registry)
	n.incoming = &transfers.Incoming{
		ID: n.id.Get, State: n.State, Peers: n.peers, Leaders: n.leaders, AddressOf: n.members.AddressOf, SetLocal: n.publisher.UpdateLocal, Wall: wall,
		TSIGKey: n.tsigKey, Secret: n.secret, Guard: guard, Crashes: n.crashes, Memory: n.opts.Memory, Log: n.log, Clock: n.clock,
	}
	n.incoming.Register(n.port, n.registry)
	n.signing = &dnssec.Service{
		Config: n.cfg, State: n.State, Peers: n.peers, Others: n.members.OtherNodes, Keys: n.dir, DNS: n.dns, Wall: wall,
		Settle: n.Settle, SecondariesBehind: n.outgoing.SecondariesBehind, QueryFailed: n.resolver.Failures.Inc, Log: n.log,
		SavedAhead: n.members.SavedAhead,
	}
	n.delegations = &delegation.Checker{
		State: n.State, Guard: guard, Listen: n.cfg.DNS.Listen, Resolvers: n.cfg.Probing.Resolvers, QueryFailed: n.resolver.Failures.Inc,
	}
}

// actor returns the name under which this node's own changes appear in the audit log.
func (n *Node) actor() string { return "node/" + n.cfg.Node }

// registerPeerHandlers registers the handlers for calls from other members. It must follow connectCluster and
// connectReporting.
func (n *Node) registerPeerHandlers() {
	// Agents may make these calls too.
	assignments := &agent.Assigner{State: n.State, Vantage: n.vantage, Secret: n.secret, Log: n.log}
	n.port.HandleForAgents("report", n.vantage.HandleReport)
	n.port.HandleForAgents(vantage.CallUpdate, n.vantage.HandleUpdate)
	n.port.HandleForAgents("announce", n.members.HandleAnnounce)
	n.port.HandleForAgents(membership.CallHolder, n.members.HandleHolder)
	n.port.HandleForAgents("assignment", assignments.HandleAssignment)
	n.port.HandleForAgents("renew", n.members.HandleRenewAgent)

	n.port.Handle(freshness.Call, rpc.JSONHandler(n.freshness.Exchange))
	n.port.Handle(island.Call, rpc.JSONHandler(n.island.Exchange))
	n.port.Handle(incidents.Call, rpc.JSONHandler(n.incidents.Local))
	n.port.Handle(incidents.CallPages, rpc.JSONHandler(n.incidents.Pages))
	n.port.Handle(incidents.CallStates, rpc.JSONHandler(n.incidents.States))
	n.port.Handle(requests.Call, rpc.JSONHandler(n.requests.Local))
	n.port.Handle("settle", n.confirmer.HandleConfirm)
	n.port.Handle(dnsreach.CallAnswers, n.dnsReach.HandleAnswers)
	n.port.Handle("can-sign", func(context.Context, string, []byte) ([]byte, error) {
		return json.Marshal(n.dns.CheckSigning() == nil)
	})
	n.port.Handle("evidence", func(_ context.Context, _ string, body []byte) ([]byte, error) {
		return vantage.HandleEvidence(n.vantage.Prober, body)
	})
	n.port.Handle("resolve", func(ctx context.Context, _ string, body []byte) ([]byte, error) {
		return n.resolver.HandleResolve(ctx, body)
	})
	n.port.Handle("probe", func(ctx context.Context, _ string, body []byte) ([]byte, error) {
		return vantage.HandleProbe(ctx, n.vantage.Prober, n.vantage.Checks(n.State()).Get, body)
	})
	n.port.Handle("status", func(_ context.Context, _ string, body []byte) ([]byte, error) {
		var req rpc.StatusRequest
		if err := json.Unmarshal(body, &req); err != nil {
			return nil, apierr.Errorf(apierr.Invalid, "cannot read the request: %v", err)
		}
		return json.Marshal(n.statusReply(req))
	})
	n.port.Handle(callLocalStatus, n.handleLocalStatus)
	membership.ServeInstance(n.port, n.members.Instance)
	n.registerNotifierHandlers()
	n.windows.RegisterHandlers(n.port)
	n.residual.RegisterHandlers(n.port)
	n.evidence.RegisterHandlers(n.port)
	n.traffic.RegisterHandlers(n.port)
}

// registerDNSHandlers gives the DNS server its handlers for updates, NOTIFY and transfers. It must follow connectZones.
func (n *Node) registerDNSHandlers() {
	updates := update.New(n, n.log, n.registry)
	n.dns.Handle(dnsserver.Handlers{
		Keys:     n.tsigKey,
		Notify:   n.incoming.HandleNotify,
		Rejected: updates.RecordBadSignature,
		Transfer: n.outgoing.Serve,
		Update:   updates.Handle,
	})
}
