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
	keeper    *keeper
	journal   *nodeJournal
	sockets   *dnsserver.Sockets
	api       net.Listener
	socket    net.Listener // the API's Unix socket; nil if it could not be opened
	cluster   net.Listener
	watched   []*watched   // reload certificates and geographic data
	apiCert   *certificate // nil without TLS
	dnsCert   *certificate // nil without TLS
	acme      *acme.Manager
	before    *predecessor
	successor io.ReadWriteCloser // connection to the process that replaces this one

	// The cluster.
	id      ownID
	port    *peer.Port
	peers   *rpcClient
	members *manager
	leaders *leaderTracker
	upgrade upgrade

	// Serving.
	dns       *dnsserver.Server
	publisher *publisher
	confirmer *confirmer
	cookies   cookieJar
	signing   *signingService
	outgoing  *outgoing
	fetching  *fetching
	glass     *breakGlass

	// Health and measurements.
	vantage   *nodeVantage
	crashes   *crashloop.Guard
	lookups   *lookups
	hostnames *hostnameService
	beacons   *beacons
	switcher  *switcher
	drillEnv  *clusterEnv

	// Reporting to operators.
	events      *events
	evidence    *evidenceService
	recorder    *windowRecorder
	windows     *windowService
	residual    *residualService
	traffic     *trafficService
	delegations *delegationChecker
	notifier    *notify.Notifier
	backups     *backups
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
	n.before = newPredecessor(opts.Before, n.answers)
	if err := n.before.leaves(); err != nil {
		return nil, err
	}
	n.registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	if err := os.MkdirAll(cfg.DataDir, 0o700); err != nil {
		return nil, fmt.Errorf("the data directory: %w", err)
	}
	if err := n.keeper.takeOver(); err != nil {
		return nil, err
	}
	if err := n.keeper.load(); err != nil {
		n.log.Error("the cluster's key cannot be read; fetching it from another node", "error", err)
	}
	if identity, _ := n.keeper.identity(""); identity != nil && identity.Agent {
		return nil, fmt.Errorf("%s is the data directory of an agent; give the node one of its own", cfg.DataDir)
	}
	if n.journal, err = openJournal(n.keeper, n.log); err != nil {
		return nil, err
	}
	if err := n.openACME(); err != nil {
		return nil, err
	}
	if err := n.openDNS(); err != nil {
		return nil, err
	}
	n.cookies = cookieJar{open: n.keeper.open, set: n.dns.SetCookieKeys, log: n.log}
	n.publisher = newPublisher(cfg.Node, n.dns, n.events, n.log)
	n.openRecorder()
	n.publisher.resume(n.journal.journalled, n.before)
	n.publisher.onSwap(n.recorder.sawLeave)
	n.glass = &breakGlass{
		acts: newActs(cfg.DataDir), label: cfg.Node, keeper: n.keeper, log: n.log, now: time.Now, state: n.State, leader: n.leaders.leaderLabel, publish: n.publisher.setControls,
	}
	n.glass.load()
	n.publisher.change(func(l *snapshot.Local) { l.Controls = n.glass.Controls() })
	files, err := openGeo(cfg.Geo, n.publisher.setGeo, n.log)
	if err != nil {
		return nil, err
	}
	n.watched = append(n.watched, files...)
	if t := cfg.API.TLS; t != nil {
		var w *watched
		if n.apiCert, w, err = openCertificate("api.tls", "api", t.Cert, t.Key, n.log, n.registry); err != nil {
			return nil, err
		}
		n.watched = append(n.watched, w)
	}
	if n.api, err = net.Listen("tcp", cfg.API.Listen); err != nil {
		return nil, fmt.Errorf("the API: %w; is another node running, or api.listen wrong?", err)
	}
	if n.cluster, err = net.Listen("tcp", cfg.Cluster.Listen); err != nil {
		return nil, fmt.Errorf("the cluster port: %w; is another node running, or cluster.listen wrong?", err)
	}
	n.socket = n.openSocket()
	if n.port, err = peer.New(peer.Config{
		Listener: n.cluster, Logger: n.log,
		Refuse: func(id string) bool { return isRemoved(n.State(), id) },
		Behind: func(id string) bool { return behind(n.State(), id) },
		Agent:  func(addr string) bool { return agentAt(n.State(), addr) },
	}); err != nil {
		return nil, err
	}
	n.crashes = crashloop.New(cfg.DataDir, n.log)
	v := n.vantage
	if v.prober, v.references, err = openVantage(cfg, n.crashes, n.secret, v.steeredNames, v.standbys, n.probed, n.log, n.registry); err != nil {
		return nil, err
	}
	n.notifier = n.newNotifier()
	n.connectCluster()
	n.connectReporting()
	n.connectZones()
	n.answerPeers()
	n.handleDNS()
	n.registerMetrics()
	n.evidence.past = history.Open(n.keeper.path(historyDir), n.log)
	n.events.keep = n.evidence.past.Edge
	if n.members.wasExpelled() {
		n.members.withdraw()
	}
	return n, nil
}

// newNode returns a Node with the components that need no files or sockets. Their callbacks refer to components that
// New creates later.
func newNode(cfg Config, opts Options) *Node {
	n := &Node{
		cfg: cfg, opts: opts, log: opts.Log.With("node", cfg.Node), registry: prometheus.NewRegistry(), wall: time.Now,
		keeper: newKeeper(cfg.DataDir), events: newEvents(cfg.Node), lookups: newLookups(cfg.Probing.Resolvers),
		upgrade: upgrade{after: time.Duration(cfg.Cluster.UpgradeAfter)},
	}
	n.vantage = &nodeVantage{state: n.State, id: n.id.get, removed: func() bool { return n.members.expelled() }, hearing: newHearing()}
	n.peers = &rpcClient{
		self: n.id.get, silence: n.vantage.hearing.silence,
		call: func(ctx context.Context, addr, name string, in, out any) error {
			return callJSON(ctx, n.port, addr, name, in, out)
		},
	}
	n.leaders = newLeaderTracker(leaderConfig{
		state: n.State, id: n.id.get, emit: n.events.tell,
		onElected: func(previous string, term uint64) { n.notifier.Leads(previous, term) },
		onChange:  func(hasLeader bool) { n.recorder.left.noteLeader(hasLeader) },
	})
	return n
}

// openRecorder creates the parts that track TTL windows, and loads the saved windows.
func (n *Node) openRecorder() {
	n.started = time.Now()
	tracker := newTracker(time.Now)
	n.recorder = &windowRecorder{
		left:       tracker,
		leftFile:   newWindowKeeper(tracker, n.cfg.DataDir, machineClock, n.log),
		watches:    newWindowWatches(n.Window, n.events.tell),
		onlooker:   newOnlooker(n.cfg.Node, n.State),
		journalled: n.journal.journalled,
		published: func(s *snapshot.Snapshot, at time.Time, failovers map[metrics.Failover]bool) {
			n.telemetry.metrics.Published(s, at, failovers)
		},
	}
}

// connectCluster creates the components that take part in Raft or propose changes.
func (n *Node) connectCluster() {
	n.members = newManager(managerConfig{
		cfg: n.cfg, token: n.opts.Token, notify: n.opts.Notify, terminal: n.opts.Terminal,
		id: &n.id, state: n.State, keeper: n.keeper, journal: n.journal, port: n.port, peers: n.peers,
		publisher: n.publisher, reports: n.vantage.hearing, leaders: n.leaders, log: n.log, registry: n.registry,
		onState: n.adopt, onCommit: func(s *policy.State) { n.outgoing.Saw(s) }, onRemoved: n.vantage.updateProbes, lead: n.lead,
	})
	n.confirmer = &confirmer{state: n.State, peers: n.peers, publisher: n.publisher, journal: n.journal, catchingUp: n.members.catchingUp}
	n.hostnames = &hostnameService{actor: n.actor(), state: n.State, peers: n.peers, lookups: n.lookups}
	n.beacons = &beacons{propose: n.Propose, state: n.State, actor: n.actor(), log: n.log}
	n.switcher = &switcher{checks: n.vantage.checks, prober: n.vantage.prober, callOnce: n.notifier.Once}
}

// connectReporting creates the components that answer operators' questions. It must follow connectCluster.
func (n *Node) connectReporting() {
	served := n.publisher.snapshot
	n.evidence = &evidenceService{
		node: n.cfg.Node, id: n.id.get, state: n.State, peers: n.peers, vantage: n.vantage,
		snapshot: served, local: n.publisher.localInputs, recentChanges: n.events.edgesOf,
	}
	n.windows = &windowService{
		state: n.State, peers: n.peers, recorder: n.recorder, dns: n.dns, publisher: n.publisher,
		settled: n.confirmer.settled, leaderless: n.leaders.leaderless, started: n.started,
	}
	n.residual = &residualService{state: n.State, peers: n.peers, snapshot: served}
	n.traffic = newTrafficService(trafficConfig{node: n.cfg.Node, id: n.id.get, state: n.State, peers: n.peers, dns: n.dns, snapshot: served, log: n.log}, n.started)
	n.drillEnv = &clusterEnv{
		drillWindows: n.windows, state: n.State, snapshot: served, status: n.Cluster, compile: n.Draft, settle: n.Settle,
		evidence: n.Evidence, findResidual: n.Residual, callWebhook: n.notifier.Call, patroniChecks: n.switcher.patroniChecks,
	}
	n.backups = &backups{
		cfg: n.cfg.Backup, node: n.cfg.Node, version: n.opts.Version, state: n.State, open: n.keeper.open, log: n.log,
		audit: func(a policy.Act) error { return n.glass.Note(a) },
	}
}

// connectZones creates the components that deal with other nameservers. It must follow connectCluster.
func (n *Node) connectZones() {
	guard := probes.Guard{Allow: n.cfg.Probing.Allow, Own: ownPorts(n.cfg)}
	wall := func() time.Time { return n.wall() }
	n.outgoing = newOutgoing(outgoingConfig{
		node: n.cfg.Node, state: n.State, changed: n.Changed, awaitPublished: n.publisher.wait, peers: n.peers,
		dns: n.dns, unseal: n.keeper.open, tsigKey: n.tsigKey, guard: guard, log: n.log,
	}, n.port, n.registry)
	n.fetching = &fetching{
		id: n.id.get, state: n.State, peers: n.peers, leaders: n.leaders, where: n.members.where, setLocal: n.publisher.change, wall: wall,
		tsigKey: n.tsigKey, secret: n.secret, guard: guard, crashes: n.crashes, memory: n.opts.Memory, log: n.log,
	}
	n.fetching.open(n.port, n.registry)
	n.signing = &signingService{
		cfg: n.cfg, state: n.State, peers: n.peers, others: n.members.others, keys: n.keeper, dns: n.dns, wall: wall,
		settle: n.Settle, secondariesBehind: n.outgoing.secondariesBehind, queryFailed: n.lookups.failures.Inc, log: n.log,
	}
	n.delegations = &delegationChecker{state: n.State, guard: guard, queryFailed: n.lookups.failures.Inc}
}

// actor returns the name under which this node's own changes appear in the audit log.
func (n *Node) actor() string { return "node/" + n.cfg.Node }

// openDNS opens the DNS sockets and the certificate for DNS over TLS, and creates the server.
func (n *Node) openDNS() error {
	cfg := n.cfg.DNS
	cfg.Signing.Unseal = n.keeper.open
	var err error
	if n.cfg.acmeDNS() {
		cfg.TLS.Certificate = n.dnsCert.current
	} else if t := cfg.TLS; len(t.Listen) > 0 {
		var w *watched
		if n.dnsCert, w, err = openCertificate("dns.tls", "dns", t.Cert, t.Key, n.log, n.registry); err != nil {
			return err
		}
		n.watched = append(n.watched, w)
		cfg.TLS.Certificate = n.dnsCert.current
	}
	if n.sockets, err = dnsserver.Listen(cfg, n.opts.Sockets...); err != nil {
		return fmt.Errorf("DNS: %w", err)
	}
	n.dns, err = dnsserver.New(cfg, n.sockets, n.log, n.registry)
	return err
}

// openVantage creates the prober and the reference-target checker of a node or agent. standbys and onSample may be nil.
func openVantage(cfg Config, crashes *crashloop.Guard, secret func(name string) (string, error), steered func() *policy.SteeredNames, standbys func() []policy.Check, told func(check string, s policy.Sample, before, after policy.Opinion), log *slog.Logger, registry *prometheus.Registry) (prober *probes.Prober, references *probes.References, err error) {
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
		Vantage: cfg.Node, Guard: probes.Guard{Allow: cfg.Probing.Allow, Own: ownPorts(cfg)}, Exec: cfg.Probing.Exec, Secret: secret, Steered: steered, OnSample: told, Paused: crashes.Err,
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
	v, err := n.keeper.open(name, s.Sealed)
	return string(v), err
}

// isRemoved reports whether a member was removed, so that its connections are refused.
func isRemoved(s *policy.State, id string) bool { return s.Removed.Has(id) }

func (n *Node) closeListeners() {
	for _, l := range []net.Listener{n.api, n.socket, n.cluster} {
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
	lasting.Go(func() error { return n.recorder.leftFile.Run(lastingCtx) })
	lasting.Go(func() error { return n.traffic.rates.Run(lastingCtx) })
	lasting.Go(func() error { return n.traffic.tap.Run(lastingCtx) })
	lasting.Go(func() error { return n.telemetry.Run(lastingCtx) })
	if n.journal.journalled != nil {
		n.adopt(n.journal.journalled)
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
	work.Go(func() error { return n.keepCertificate(workCtx) })
	for _, w := range n.watched {
		work.Go(func() error { return w.Run(workCtx) })
	}
	work.Go(func() error { n.crashes.Run(workCtx); return nil })
	work.Go(func() error { return n.crashes.Do(workCtx, n.vantage.prober.Run) })
	work.Go(func() error { return n.vantage.references.Run(workCtx) })
	work.Go(func() error { return n.lookups.Run(workCtx) })
	work.Go(func() error { return n.fetching.relay(workCtx) })
	work.Go(func() error { return n.fetching.expire(workCtx) })
	work.Go(func() error { return n.pulse(workCtx) })
	work.Go(func() error { return n.report(workCtx) })
	work.Go(func() error { return n.members.keepUp(workCtx) })
	work.Go(func() error { return n.signing.keepSigningClock(workCtx) })
	work.Go(func() error { return n.members.look(workCtx) })
	work.Go(func() error { return n.beacons.Run(workCtx) })
	work.Go(func() error { return n.outgoing.Run(workCtx) })
	work.Go(func() error { return n.recorder.watches.Run(workCtx) })
	work.Go(func() error { return n.recorder.onlooker.Run(workCtx) })
	work.Go(func() error { return n.evidence.keepHistory(workCtx) })
	work.Go(func() error { return n.backups.Run(workCtx) })
	work.Go(func() error {
		defer close(parted)
		return n.members.takePart(workCtx)
	})
	work.Go(func() error { return n.members.arrive(workCtx) })
	work.Go(func() error { return n.members.agree(workCtx) })
	work.Go(func() error { return n.succeeded(workCtx) })
	work.Go(func() error { // the long-lived group ends early only on failure, which stops the node
		select {
		case <-lastingCtx.Done():
			return errors.New("the journal or the publisher has stopped")
		case <-workCtx.Done():
			return nil
		}
	})
	err := work.Wait()
	succeeded := errors.Is(err, errSucceeded)
	if ctx.Err() != nil || succeeded {
		err = nil
	}
	stopOuter()
	if e := lasting.Wait(); e != nil && err == nil && ctx.Err() == nil {
		err = e
	}
	if succeeded {
		return n.outlast(ctx, endAnswers)
	}
	return err
}

// adopt passes a new state to the components that depend on it.
func (n *Node) adopt(s *policy.State) {
	if s.Index == 0 {
		return // this node has no state yet
	}
	before := n.State()
	n.publisher.give(s)
	n.dns.SetHandOff(handsOff(n.State()))
	if s = n.State(); s != before {
		n.notifier.Saw(before, s)
	}
	n.cookies.take(s.Cluster.Cookies)
	n.vantage.updateProbes()
	var others []string
	for _, m := range nodesOf(s, n.id.get()) {
		others = append(others, m.Cluster)
	}
	n.vantage.references.SetTargets(others)
}

// others returns the other nodes, with the addresses at which they were last found.
func (n *manager) others() []policy.Member {
	list := nodesOf(n.state(), n.id.get())
	for i, m := range list {
		list[i].Cluster = n.where(m.ID, m.Cluster)
	}
	return list
}
