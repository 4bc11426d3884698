package node

import (
	"context"
	"fmt"
	"net"
	"os"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/crashloop"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/admission"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/leader"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/membership"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/trust"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/versions"
	"github.com/meridian-gtm/meridian/cmd/internal/node/drains/requests"
	"github.com/meridian-gtm/meridian/cmd/internal/node/drains/window"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/history"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/hostnames"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/acme"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/reload"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/restart"
	"github.com/meridian-gtm/meridian/cmd/internal/node/reports/activity"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/breakglass"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/publish"
	"github.com/meridian-gtm/meridian/cmd/internal/node/telemetry/events"
	"github.com/meridian-gtm/meridian/cmd/internal/node/telemetry/metrics"
	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/raftstore"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// New opens a node's data directory, sockets and geographic data. Nothing runs until Run, and an error leaves nothing
// open. A broken certificate or geolocation file is an error only for a node without a state, and in a graceful
// restart.
func New(cfg Config, opts Options) (*Node, error) { return open(cfg, opts, opts.Before != nil) }

// open implements New. If needFiles is set, a broken file is an error before the old process gives anything up.
func open(cfg Config, opts Options, needFiles bool) (_ *Node, err error) {
	n := newNode(cfg, opts) // not the result, which an error sets to nil before the listeners are closed
	defer func() {
		if err != nil {
			n.closeListeners()
			restart.CloseAll(opts.Sockets)
		}
	}()

	n.files = reload.Open(cfg, n.log, n.registry)
	n.files.Config = reload.WatchConfig(opts.ConfigFile, cfg, n.log)
	if err := n.files.Err(); err != nil && needFiles {
		return nil, err
	}

	n.oldProcess = restart.NewOldProcess(opts.Before, n.announceServing)
	if err := n.oldProcess.AwaitRelease(); err != nil {
		return nil, err
	}

	n.registry.MustRegister(opts.processCollectors()...)
	if err := n.openData(); err != nil {
		return nil, err
	}
	if err := n.openACME(); err != nil {
		return nil, err
	}
	if err := n.openDNS(); err != nil {
		return nil, err
	}

	n.openPublisher()
	if err := n.openListeners(); err != nil {
		return nil, err
	}
	if err := n.openProber(); err != nil {
		return nil, err
	}

	n.connect()
	n.evidence.Store = history.Open(n.dir.Path(datadir.HistoryDir), n.log)
	n.events.SaveVerdictChange = n.evidence.Store.AddVerdictChange

	if n.members.RemovalRecorded() {
		n.members.Withdraw()
	}
	return n, nil
}

// newNode returns a Node with the components that need no files or sockets. Their callbacks refer to components that
// New creates later.
func newNode(cfg Config, opts Options) *Node {
	n := &Node{
		cfg: cfg, opts: opts, log: opts.Log.With("node", cfg.Node), registry: prometheus.NewRegistry(),
		wall: time.Now, created: time.Now(), dir: datadir.New(cfg.DataDir), events: events.New(cfg.Node),
		resolver:     hostnames.NewResolver(cfg.Probing.Resolvers),
		upgradeTimer: leader.UpgradeTimer{Delay: time.Duration(cfg.Cluster.UpgradeAfter), Floor: feature.Previous},
	}

	n.activity = &activity.Filter{Log: n.log, Redactor: &activity.Redactor{State: n.State, Secret: n.dir.Secret}}
	n.servers = activity.NewServers(n.activity.Logger())

	n.clock.WallAhead = func() time.Duration { return n.members.ClockAhead() }
	n.vantage = &vantage.Vantage{
		ID: n.id.Get, Reports: vantage.NewReportTable(),
		State:    func() *policy.State { return n.publisher.ServedState() },
		Outdated: func() bool { return n.publisher.ServesFallback() },
		Removed:  func() bool { return n.members.IsRemoved() },
	}
	n.admission = &admission.Gate{Node: cfg.Node, Memory: opts.Memory, State: n.appliedState, Log: n.log}
	n.vantage.Reports.Clock = n.clock
	n.peers = &rpc.Client{
		Self: n.id.Get, Silence: n.vantage.Reports.Silence,
		Exchange: func(ctx context.Context, addr, name string, in, out any) error {
			return peer.Exchange(ctx, n.port, addr, name, in, out)
		},
	}

	n.requests = requests.New(n.peers, func() *snapshot.Snapshot { return n.publisher.Snapshot() }, n.events.Emit)
	n.requests.Clock = n.clock
	n.requests.Commit = n.commit
	n.leaders = membership.NewLeaderTracker(membership.LeaderDeps{
		State: n.State, ID: n.id.Get, Emit: n.events.Emit,
		OnElected: func(previous string, term uint64) { n.notifier.LeaderChanged(previous, term) },
		OnChange:  func(hasLeader bool) { n.recorder.Tracker.NoteLeader(hasLeader) },
	})
	return n
}

// openData opens the data directory and the journal.
func (n *Node) openData() (err error) {
	if err := os.MkdirAll(n.cfg.DataDir, 0o700); err != nil {
		return fmt.Errorf("cannot create the data directory: %w", err)
	}
	if err := n.dir.ApplyEnrollment(); err != nil {
		return err
	}
	if err := n.dir.ApplyRecovery(); err != nil {
		return err
	}

	if err := n.dir.LoadKey(); err != nil {
		n.log.Error("the cluster's key cannot be read; fetching it from another node", "error", err)
	}
	if identity, _ := n.dir.LoadIdentity(""); identity != nil && identity.Agent {
		return fmt.Errorf("%s is the data directory of an agent; give the node one of its own", n.cfg.DataDir)
	}

	versions.RecordStart(n.dir, n.log)
	if n.journal, err = datadir.OpenJournal(n.dir, n.log); err != nil {
		return err
	}

	n.edgeSetting = n.cfg.Edge
	n.cfg.Edge = membership.IsEdge(n.dir, n.journal.Initial, n.edgeSetting)

	// Only a node with a state starts in spite of a broken file.
	err = n.files.Err()
	if err != nil && n.journal.Initial == nil && !raftstore.HasRaftState(n.dir.Path(datadir.RaftDir)) {
		return err
	}
	return nil
}

// openACME gives the listeners that use ACME their first certificate. It needs the journal.
func (n *Node) openACME() (err error) {
	n.acme, err = n.files.OpenACME(n.cfg, acme.Node{
		Label: n.cfg.Node, Log: n.log, State: n.State, Propose: n.Propose, Seal: n.dir.Seal, Open: n.dir.Unseal,
		Clock: n.clock, Proxy: n.cfg.Proxy,
		Behind: func(ctx context.Context, zone dnszone.Name) []string {
			s := n.State()
			nodes := n.confirmer.NodesBehind(ctx, s.Index)
			return append(nodes, n.outgoing.SecondariesBehind(ctx, s, zone)...)
		},
	}, n.dir, n.journal.Initial, n.registry)
	return err
}

// openDNS opens the DNS sockets and creates the server. Without a certificate, DNS over TLS fails every handshake.
func (n *Node) openDNS() error {
	cfg := n.cfg.DNS
	cfg.Signing.Unseal = n.dir.Unseal
	if n.files.DNS != nil {
		cfg.TLS.Certificate = n.files.DNS.Current
	}

	var err error
	if n.cfg.Witness { // it still compiles the answers, for the API and for its duties as the leader
		n.sockets = &dnsserver.Sockets{}
		restart.CloseAll(n.opts.Sockets)
	} else if n.sockets, err = dnsserver.Listen(cfg, n.opts.Sockets...); err != nil {
		return fmt.Errorf("DNS: %w", err)
	}

	n.dns, err = dnsserver.New(cfg, n.sockets, n.log, n.registry)
	return err
}

// openPublisher creates the publisher, and gives it the stored state and the local inputs. It needs the journal and the
// DNS server.
func (n *Node) openPublisher() {
	n.cookieKeys = leader.CookieLoader{Unseal: n.dir.Unseal, SetKeys: n.dns.SetCookieKeys, Log: n.log}
	n.publisher = publish.New(n.cfg.Node, n.dns, n.events, n.log)
	n.publisher.UseValidationCache(&n.validated)
	n.publisher.UseHistory(n.journal)
	n.publisher.UseClock(n.clock)

	n.openRecorder()
	n.publisher.Resume(n.journal.Initial, n.oldProcess)
	n.publisher.OnSwap(n.recorder.RecordSwap)

	n.openBreakGlass()
	n.files.FollowGeo(n.publisher.SetGeo)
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
		Edge:    n.cfg.Edge,
		OnPublished: func(s *snapshot.Snapshot, at time.Time, failovers map[metrics.Failover]bool) {
			n.metrics.ObserveSnapshot(s, at, failovers)
			if !n.cfg.Witness {
				n.servers.Note(s)
			}
		},
	}
}

// openBreakGlass loads the local drains and suspensions, and gives them to the publisher.
func (n *Node) openBreakGlass() {
	n.breakGlass = &breakglass.Controller{
		AuditLog: datadir.NewAuditLog(n.cfg.DataDir), Label: n.cfg.Node, Dir: n.dir, Log: n.log, Now: time.Now,
		Witness:  n.cfg.Witness,
		State:    n.publisher.ServedState,
		CaughtUp: func() bool { return n.freshness.Lag().For == 0 },
		Leader: func() string {
			if n.freshness.StateAge() > 0 {
				return ""
			}
			return n.leaders.LeaderLabel()
		},
		Publish: func(ctx context.Context, drains []policy.Control) error {
			suspended := n.breakGlass.Suspended()
			n.publisher.UpdateLocal(func(l *snapshot.Local) {
				l.Controls = drains
				l.Suspended = suspended
			})
			return n.publisher.SetControls(ctx, drains)
		},
	}

	n.breakGlass.Load()
	n.publisher.UpdateLocal(func(l *snapshot.Local) {
		l.Controls = n.breakGlass.Controls()
		l.Suspended = n.breakGlass.Suspended()
	})
}

// openListeners opens the API's sockets and the cluster port.
func (n *Node) openListeners() (err error) {
	if err := n.apiListeners.OpenTCP(n.cfg.API.Listen, n.cfg.API.Loopback); err != nil {
		return err
	}
	if n.clusterListener, err = net.Listen("tcp", n.cfg.Cluster.Listen); err != nil {
		return fmt.Errorf("cannot listen on the cluster port: %w; is another node running, or is cluster.listen wrong?", err)
	}

	if n.localToken, err = n.dir.LocalToken(); err != nil {
		n.log.Error("could not save the local token, so root needs an API token until the next start", "error", err)
	}
	n.apiListeners.OpenUnix(n.dir.Path(policy.SocketName), n.log)

	n.trust = &trust.Keeper{Dir: n.dir, Log: n.log}
	n.versions = &versions.Guard{
		ID: n.id.Get, State: n.State, Log: n.log,
		Ask: func(ctx context.Context, m policy.Member) (versions.Running, error) {
			return versions.Ask(ctx, n.port, m.ID, n.members.AddressOf(m.ID, m.Cluster))
		},
		Disconnect: func(id string) { n.port.Disconnect(id) },
	}
	n.port, err = peer.New(peer.Config{
		Listener: n.clusterListener, Logger: n.activity.Logger(), Verify: n.trust.Verify, Screen: n.versions.Screen,
		Refuse: func(id string) bool { return find.IsRemoved(n.State(), id) },
		Behind: func(id string) bool { return find.IsLeftBehind(n.State(), id) },
		Agent:  func(addr string) bool { return find.IsAgentAddr(n.State(), addr) },
	})
	return err
}

// openProber creates the prober, and the guard that pauses it in a crash loop. It needs the publisher.
func (n *Node) openProber() (err error) {
	n.crashes = crashloop.New(n.cfg.DataDir, n.log)
	if n.crashes.Paused() {
		n.publisher.EvaluateEagerly()
	}

	record := func(check string, s policy.Sample, _, _ policy.Opinion) {
		n.vantage.Edge.Record(check, s)
		n.evidence.RecordSample(check, s)
		n.metrics.ObserveProbe(check, s, time.Now())
	}

	v := n.vantage
	v.Postponed = func() bool { return n.crashes.Paused() && n.admission.HasManyChecks() }
	v.Prober, v.References, err = vantage.NewProber(
		n.cfg, n.crashes, n.secret, v.SteeredNames, v.Standbys, record, n.log, n.registry)
	return err
}

// closeListeners closes what a failed call of open has left open.
func (n *Node) closeListeners() {
	n.apiListeners.Close()
	if n.clusterListener != nil {
		n.clusterListener.Close()
	}
	if n.sockets != nil {
		n.sockets.Close()
	}
}
