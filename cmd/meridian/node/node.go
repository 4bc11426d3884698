package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/metrics"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"golang.org/x/sync/errgroup"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/acme"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/crashloop"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/history"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/notify"
	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/probes"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// Options holds the settings of a node or agent that do not come from its configuration file.
type Options struct {
	Token   string // MERIDIAN_TOKEN: the admin token at bootstrap (random if empty), or the join token
	Version string // of the binary
	Memory  int64  // bytes that the process may use; 0 if unknown
	Log     *slog.Logger
	Notify  func(line string) // shows the operator the admin token at the first start
	// Terminal reports that Notify writes to a terminal. Otherwise it gets only the path of the token's file.
	Terminal bool

	Sockets    []*os.File               // DNS sockets that are already open
	Before     io.ReadWriteCloser       // connection to the process that this one replaces, or nil
	Answers    func(sockets []*os.File) // called once when this process serves DNS; may be nil
	Succession Succession               // graceful restarts are off if its Start is nil
}

// TuneProcess sets up the scheduling of a process that runs one node. Call it between New and Run.
func TuneProcess() { dnsserver.TuneProcess() }

// Node is a cluster member that serves DNS, probes and stores the state. It creates its components, connects them,
// and starts and stops them. Its exported methods are the backend of the REST API.
type Node struct {
	cfg      Config
	opts     Options
	log      *slog.Logger
	registry *prometheus.Registry
	started  time.Time
	wall     func() time.Time // time.Now, except in tests

	// Files and listeners.
	dir             *dataDir
	journal         *nodeJournal
	sockets         *dnsserver.Sockets
	apiListener     net.Listener
	unixListener    net.Listener // the API's Unix socket; nil if it could not be opened
	clusterListener net.Listener
	watchers        []*fileWatcher // reload certificates and geographic data
	apiCert         *certificate   // nil without TLS
	dnsCert         *certificate   // nil without TLS
	acme            *acme.Manager
	oldProcess      *oldProcess
	newProcess      io.ReadWriteCloser // connection to the process that replaces this one

	// The cluster.
	id           ownID
	port         *peer.Port
	peers        *rpcClient
	members      *manager
	leaders      *leaderTracker
	upgradeTimer upgradeTimer

	// Serving.
	dns        *dnsserver.Server
	publisher  *publisher
	confirmer  *confirmer
	cookieKeys keyLoader
	signing    *signingService
	outgoing   *outgoing
	incoming   *incoming
	breakGlass *breakGlass

	// Health and measurements.
	vantage   *nodeVantage
	crashes   *crashloop.Guard
	resolver  *hostResolver
	hostnames *hostnameService
	beacons   *aggregator
	switcher  *switcher
	drillEnv  *clusterEnv

	// Reporting to operators.
	events      *eventLog
	evidence    *evidenceService
	recorder    *windowRecorder
	windows     *windowService
	residual    *residualService
	traffic     *trafficService
	delegations *delegationChecker
	notifier    *notify.Notifier
	backups     *backupScheduler
	telemetry   telemetry
}

// New opens a node's data directory, sockets and geographic data. Nothing runs until Run, and an error leaves nothing
// open.
func New(cfg Config, opts Options) (_ *Node, err error) {
	n := newNode(cfg, opts) // not the result, which an error sets to nil before the listeners are closed
	defer func() {
		if err != nil {
			n.closeListeners()
			closeAll(opts.Sockets)
		}
	}()
	n.oldProcess = newOldProcess(opts.Before, n.announceServing)
	if err := n.oldProcess.awaitRelease(); err != nil {
		return nil, err
	}
	n.registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	if err := os.MkdirAll(cfg.DataDir, 0o700); err != nil {
		return nil, fmt.Errorf("the data directory: %w", err)
	}
	if err := n.dir.applyRecovery(); err != nil {
		return nil, err
	}
	if err := n.dir.loadKey(); err != nil {
		n.log.Error("the cluster's key cannot be read; fetching it from another node", "error", err)
	}
	if identity, _ := n.dir.loadIdentity(""); identity != nil && identity.Agent {
		return nil, fmt.Errorf("%s is the data directory of an agent; give the node one of its own", cfg.DataDir)
	}
	if n.journal, err = openJournal(n.dir, n.log); err != nil {
		return nil, err
	}
	if err := n.openACME(); err != nil {
		return nil, err
	}
	if err := n.openDNS(); err != nil {
		return nil, err
	}
	n.cookieKeys = keyLoader{unseal: n.dir.unseal, setKeys: n.dns.SetCookieKeys, log: n.log}
	n.publisher = newPublisher(cfg.Node, n.dns, n.events, n.log)
	n.openRecorder()
	n.publisher.resume(n.journal.initial, n.oldProcess)
	n.publisher.onSwap(n.recorder.recordSwap)
	n.breakGlass = &breakGlass{
		auditLog: newAuditLog(cfg.DataDir), label: cfg.Node, dir: n.dir, log: n.log, now: time.Now, state: n.State, leader: n.leaders.leaderLabel, publish: n.publisher.setControls,
	}
	n.breakGlass.load()
	n.publisher.updateLocal(func(l *snapshot.Local) { l.Controls = n.breakGlass.Controls() })
	files, err := openGeo(cfg.Geo, n.publisher.setGeo, n.log)
	if err != nil {
		return nil, err
	}
	n.watchers = append(n.watchers, files...)
	if t := cfg.API.TLS; t != nil {
		var w *fileWatcher
		if n.apiCert, w, err = openCertificate("api.tls", "api", t.Cert, t.Key, n.log, n.registry); err != nil {
			return nil, err
		}
		n.watchers = append(n.watchers, w)
	}
	if n.apiListener, err = net.Listen("tcp", cfg.API.Listen); err != nil {
		return nil, fmt.Errorf("the API: %w; is another node running, or api.listen wrong?", err)
	}
	if n.clusterListener, err = net.Listen("tcp", cfg.Cluster.Listen); err != nil {
		return nil, fmt.Errorf("the cluster port: %w; is another node running, or cluster.listen wrong?", err)
	}
	n.unixListener = n.openSocket()
	if n.port, err = peer.New(peer.Config{
		Listener: n.clusterListener, Logger: n.log,
		Refuse: func(id string) bool { return isRemoved(n.State(), id) },
		Behind: func(id string) bool { return isLeftBehind(n.State(), id) },
		Agent:  func(addr string) bool { return isAgentAddr(n.State(), addr) },
	}); err != nil {
		return nil, err
	}
	n.crashes = crashloop.New(cfg.DataDir, n.log)
	v := n.vantage
	if v.prober, v.references, err = newProber(cfg, n.crashes, n.secret, v.steeredNames, v.standbys, n.recordSample, n.log, n.registry); err != nil {
		return nil, err
	}
	n.notifier = n.newNotifier()
	n.connectCluster()
	n.connectReporting()
	n.connectZones()
	n.registerPeerHandlers()
	n.registerDNSHandlers()
	n.registerMetrics()
	n.evidence.store = history.Open(n.dir.path(historyDir), n.log)
	n.events.saveVerdictChange = n.evidence.store.Edge
	if n.members.removalRecorded() {
		n.members.withdraw()
	}
	return n, nil
}

// newNode returns a Node with the components that need no files or sockets. Their callbacks refer to components that
// New creates later.
func newNode(cfg Config, opts Options) *Node {
	n := &Node{
		cfg: cfg, opts: opts, log: opts.Log.With("node", cfg.Node), registry: prometheus.NewRegistry(), wall: time.Now,
		dir: newDataDir(cfg.DataDir), events: newEventLog(cfg.Node), resolver: newHostResolver(cfg.Probing.Resolvers),
		upgradeTimer: upgradeTimer{delay: time.Duration(cfg.Cluster.UpgradeAfter)},
	}
	n.vantage = &nodeVantage{state: n.State, id: n.id.get, removed: func() bool { return n.members.isRemoved() }, reports: newReportTable()}
	n.peers = &rpcClient{
		self: n.id.get, silence: n.vantage.reports.silence,
		call: func(ctx context.Context, addr, name string, in, out any) error {
			return callJSON(ctx, n.port, addr, name, in, out)
		},
	}
	n.leaders = newLeaderTracker(leaderConfig{
		state: n.State, id: n.id.get, emit: n.events.emit,
		onElected: func(previous string, term uint64) { n.notifier.Leads(previous, term) },
		onChange:  func(hasLeader bool) { n.recorder.tracker.noteLeader(hasLeader) },
	})
	return n
}

// openRecorder creates the parts that track TTL windows, and loads the saved windows.
func (n *Node) openRecorder() {
	n.started = time.Now()
	tracker := newTracker(time.Now)
	n.recorder = &windowRecorder{
		tracker: tracker,
		store:   newWindowStore(tracker, n.cfg.DataDir, machineClock, n.log),
		watcher: newWindowWatcher(n.Window, n.events.emit),
		prober:  newAnswerProber(n.cfg.Node, n.State),
		initial: n.journal.initial,
		onPublished: func(s *snapshot.Snapshot, at time.Time, failovers map[metrics.Failover]bool) {
			n.telemetry.metrics.Published(s, at, failovers)
		},
	}
}

// connectCluster creates the components that take part in Raft or propose changes.
func (n *Node) connectCluster() {
	n.members = newManager(managerConfig{
		config: n.cfg, token: n.opts.Token, notify: n.opts.Notify, terminal: n.opts.Terminal,
		id: &n.id, state: n.State, dir: n.dir, journal: n.journal, port: n.port, peers: n.peers,
		publisher: n.publisher, reports: n.vantage.reports, leaders: n.leaders, log: n.log, registry: n.registry,
		onState: n.applyState, onCommit: func(s *policy.State) { n.outgoing.Saw(s) }, onRemoved: n.vantage.updateProbes, lead: n.lead,
	})
	n.confirmer = &confirmer{state: n.State, peers: n.peers, publisher: n.publisher, journal: n.journal, catchingUp: n.members.catchingUp}
	n.hostnames = &hostnameService{actor: n.actor(), state: n.State, peers: n.peers, resolver: n.resolver}
	n.beacons = &aggregator{propose: n.Propose, state: n.State, actor: n.actor(), log: n.log}
	n.switcher = &switcher{checks: n.vantage.checks, prober: n.vantage.prober, callOnce: n.notifier.Once}
}

// connectReporting creates the components that answer operators' questions. It must follow connectCluster.
func (n *Node) connectReporting() {
	served := n.publisher.snapshot
	n.evidence = &evidenceService{
		node: n.cfg.Node, id: n.id.get, state: n.State, peers: n.peers, vantage: n.vantage,
		snapshot: served, local: n.publisher.localInputs, recentChanges: n.events.recentChanges,
	}
	n.windows = &windowService{
		state: n.State, peers: n.peers, recorder: n.recorder, dns: n.dns, publisher: n.publisher,
		settleLocal: n.confirmer.settleLocal, leaderless: n.leaders.leaderless, started: n.started,
	}
	n.residual = &residualService{state: n.State, peers: n.peers, snapshot: served}
	n.traffic = newTrafficService(trafficConfig{node: n.cfg.Node, id: n.id.get, state: n.State, peers: n.peers, dns: n.dns, snapshot: served, log: n.log}, n.started)
	n.drillEnv = &clusterEnv{
		drillWindows: n.windows, state: n.State, snapshot: served, status: n.Cluster, compile: n.Draft, settle: n.Settle,
		evidence: n.Evidence, findResidual: n.Residual, callWebhook: n.notifier.Call, patroniChecks: n.switcher.preflightPatroni,
	}
	n.backups = &backupScheduler{
		config: n.cfg.Backup, node: n.cfg.Node, version: n.opts.Version, state: n.State, unseal: n.dir.unseal, log: n.log,
		audit: func(a policy.Act) error { return n.breakGlass.Note(a) },
	}
}

// connectZones creates the components that deal with other nameservers. It must follow connectCluster.
func (n *Node) connectZones() {
	guard := probes.Guard{Allow: n.cfg.Probing.Allow, Own: ownPorts(n.cfg)}
	wall := func() time.Time { return n.wall() }
	n.outgoing = newOutgoing(outgoingConfig{
		node: n.cfg.Node, state: n.State, changed: n.Changed, awaitPublished: n.publisher.wait, peers: n.peers,
		dns: n.dns, unseal: n.dir.unseal, tsigKey: n.tsigKey, guard: guard, log: n.log,
	}, n.port, n.registry)
	n.incoming = &incoming{
		id: n.id.get, state: n.State, peers: n.peers, leaders: n.leaders, addressOf: n.members.addressOf, setLocal: n.publisher.updateLocal, wall: wall,
		tsigKey: n.tsigKey, secret: n.secret, guard: guard, crashes: n.crashes, memory: n.opts.Memory, log: n.log,
	}
	n.incoming.register(n.port, n.registry)
	n.signing = &signingService{
		config: n.cfg, state: n.State, peers: n.peers, others: n.members.otherNodes, keys: n.dir, dns: n.dns, wall: wall,
		settle: n.Settle, secondariesBehind: n.outgoing.secondariesBehind, queryFailed: n.resolver.failures.Inc, log: n.log,
	}
	n.delegations = &delegationChecker{state: n.State, guard: guard, queryFailed: n.resolver.failures.Inc}
}

// actor returns the name under which this node's own changes appear in the audit log.
func (n *Node) actor() string { return "node/" + n.cfg.Node }

// openDNS opens the DNS sockets and the certificate for DNS over TLS, and creates the server.
func (n *Node) openDNS() error {
	cfg := n.cfg.DNS
	cfg.Signing.Unseal = n.dir.unseal
	var err error
	if n.cfg.ACMEForDNS() {
		cfg.TLS.Certificate = n.dnsCert.current
	} else if t := cfg.TLS; len(t.Listen) > 0 {
		var w *fileWatcher
		if n.dnsCert, w, err = openCertificate("dns.tls", "dns", t.Cert, t.Key, n.log, n.registry); err != nil {
			return err
		}
		n.watchers = append(n.watchers, w)
		cfg.TLS.Certificate = n.dnsCert.current
	}
	if n.sockets, err = dnsserver.Listen(cfg, n.opts.Sockets...); err != nil {
		return fmt.Errorf("DNS: %w", err)
	}
	n.dns, err = dnsserver.New(cfg, n.sockets, n.log, n.registry)
	return err
}

// newProber creates the prober and the reference-target checker of a node or agent. standbys and onSample may be nil.
func newProber(cfg Config, crashes *crashloop.Guard, secret func(name string) (string, error), steered func() *policy.SteeredNames, standbys func() []policy.Check, reply func(check string, s policy.Sample, before, after policy.Opinion), log *slog.Logger, registry *prometheus.Registry) (prober *probes.Prober, references *probes.References, err error) {
	registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "meridian_node_crash_loop", Help: "1 while probes and incoming transfers are paused because the process kept crashing soon after it started.",
	}, func() float64 {
		if crashes.Paused() {
			return 1
		}
		return 0
	}))
	references, err = probes.NewReferences(probes.ReferencesConfig{
		Targets: cfg.Probing.Reference, Log: log, Answers: func() (int, int) { return prober.Answers() },
		Standbys: func(ctx context.Context) bool { return standbys != nil && prober.AnyReplies(ctx, standbys()) },
	})
	if err != nil {
		return nil, nil, err
	}
	prober, err = probes.New(probes.Config{
		Vantage: cfg.Node, Guard: probes.Guard{Allow: cfg.Probing.Allow, Own: ownPorts(cfg)}, Exec: cfg.Probing.Exec, Secret: secret, Steered: steered, OnSample: reply, Paused: crashes.Err,
		Abstaining: references.Abstaining, Unanswered: references.TryStandbys, ExtraRate: cfg.Probing.Budget,
		Resolver: proberResolver(cfg.Probing.Resolvers), Log: log, Registry: registry,
	})
	return prober, references, err
}

// ownPorts returns the addresses of a member's own listeners, which no probe may reach (S-16).
func ownPorts(c Config) []netip.AddrPort {
	var list []netip.AddrPort
	for _, l := range slices.Concat([]string{c.API.Listen, c.Cluster.Listen}, c.DNS.Listen, c.DNS.TLS.Listen) {
		host, port, err := net.SplitHostPort(l)
		if err != nil {
			continue
		}
		number, err := strconv.ParseUint(port, 10, 16)
		if err != nil {
			continue
		}
		ip, err := netip.ParseAddr(host)
		if err != nil {
			ip = netip.IPv6Unspecified()
		}
		list = append(list, netip.AddrPortFrom(ip, uint16(number)))
	}
	return list
}

// secret returns the unsealed value of one of the cluster's secrets.
func (n *Node) secret(name string) (string, error) {
	s, ok := n.State().Secrets.Get(name)
	if !ok {
		return "", fmt.Errorf("there is no secret %q", name)
	}
	v, err := n.dir.unseal(name, s.Sealed)
	return string(v), err
}

// isRemoved reports whether a member was removed, so that its connections are refused.
func isRemoved(s *policy.State, id string) bool { return s.Removed.Has(id) }

func (n *Node) closeListeners() {
	for _, l := range []net.Listener{n.apiListener, n.unixListener, n.clusterListener} {
		if l != nil {
			l.Close()
		}
	}
	if n.sockets != nil {
		n.sockets.Close()
	}
}

// Run serves until ctx is done or a new process has replaced this one. It stops the API and Raft first, then the
// journal and publisher, and DNS last.
func (n *Node) Run(ctx context.Context) error {
	answering, stopAnswers := context.WithCancel(context.WithoutCancel(ctx))
	var answers sync.WaitGroup
	answers.Go(func() { _ = n.dns.Run(answering) }) // it never fails
	endAnswers := func() {
		stopAnswers()
		answers.Wait()
	}
	defer endAnswers()
	outer, stopOuter := context.WithCancel(context.WithoutCancel(ctx))
	defer stopOuter()
	// The journal outlives everything that may still change the state.
	lasting, lastingCtx := errgroup.WithContext(outer)
	lasting.Go(func() error { return n.journal.Run(lastingCtx) })
	lasting.Go(func() error { return n.publisher.Run(lastingCtx) })
	lasting.Go(func() error { return n.recorder.store.Run(lastingCtx) })
	lasting.Go(func() error { return n.traffic.rates.Run(lastingCtx) })
	lasting.Go(func() error { return n.traffic.sampler.Run(lastingCtx) })
	lasting.Go(func() error { return n.telemetry.Run(lastingCtx) })
	if n.journal.initial != nil {
		n.applyState(n.journal.initial)
	}
	work, workCtx := errgroup.WithContext(ctx)
	reachable, unreachable := context.WithCancel(outer)
	defer unreachable()
	parted := make(chan struct{})
	context.AfterFunc(workCtx, func() {
		<-parted // transferring leadership needs the cluster port
		unreachable()
	})
	work.Go(func() error { return n.port.Run(reachable) })
	work.Go(func() error { return n.serveAPI(workCtx) })
	work.Go(func() error { return n.runACME(workCtx) })
	for _, w := range n.watchers {
		work.Go(func() error { return w.Run(workCtx) })
	}
	work.Go(func() error { n.crashes.Run(workCtx); return nil })
	work.Go(func() error { return n.crashes.Do(workCtx, n.vantage.prober.Run) })
	work.Go(func() error { return n.vantage.references.Run(workCtx) })
	work.Go(func() error { return n.resolver.Run(workCtx) })
	work.Go(func() error { return n.incoming.runRelay(workCtx) })
	work.Go(func() error { return n.incoming.runExpiry(workCtx) })
	work.Go(func() error { return n.runTicks(workCtx) })
	work.Go(func() error { return n.runReporter(workCtx) })
	work.Go(func() error { return n.members.runMaintenance(workCtx) })
	work.Go(func() error { return n.signing.runClock(workCtx) })
	work.Go(func() error { return n.members.runDiscovery(workCtx) })
	work.Go(func() error { return n.beacons.Run(workCtx) })
	work.Go(func() error { return n.outgoing.Run(workCtx) })
	work.Go(func() error { return n.recorder.watcher.Run(workCtx) })
	work.Go(func() error { return n.recorder.prober.Run(workCtx) })
	work.Go(func() error { return n.evidence.runHistory(workCtx) })
	work.Go(func() error { return n.backups.Run(workCtx) })
	work.Go(func() error {
		defer close(parted)
		return n.members.run(workCtx)
	})
	work.Go(func() error { return n.members.runCatchUp(workCtx) })
	work.Go(func() error { return n.members.runHashChecks(workCtx) })
	work.Go(func() error { return n.awaitRestart(workCtx) })
	work.Go(func() error { // the long-lived group ends early only on failure, which stops the node
		select {
		case <-lastingCtx.Done():
			return errors.New("the journal or the publisher has stopped")
		case <-workCtx.Done():
			return nil
		}
	})
	err := work.Wait()
	succeeded := errors.Is(err, errReplaced)
	if ctx.Err() != nil || succeeded {
		err = nil
	}
	stopOuter()
	if e := lasting.Wait(); e != nil && err == nil && ctx.Err() == nil {
		err = e
	}
	if succeeded {
		return n.lameDuck(ctx, endAnswers)
	}
	return err
}

// applyState passes a new state to the components that depend on it.
func (n *Node) applyState(s *policy.State) {
	if s.Index == 0 {
		return // this node has no state yet
	}
	before := n.State()
	n.publisher.setState(s)
	n.dns.SetHandOff(needsHandOff(n.State()))
	if s = n.State(); s != before {
		n.notifier.Saw(before, s)
	}
	n.cookieKeys.load(s.Cluster.Cookies)
	n.vantage.updateProbes()
	var others []string
	for _, m := range nodeMembers(s, n.id.get()) {
		others = append(others, m.Cluster)
	}
	n.vantage.references.SetTargets(others)
}

// otherNodes returns the other nodes, with the addresses at which they were last found.
func (m *manager) otherNodes() []policy.Member {
	list := nodeMembers(m.state(), m.id.get())
	for i, member := range list {
		list[i].Cluster = m.addressOf(member.ID, member.Cluster)
	}
	return list
}
