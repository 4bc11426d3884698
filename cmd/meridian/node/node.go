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
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"golang.org/x/sync/errgroup"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/acme"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/crashloop"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/history"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/journal"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/notify"
	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/dnsserver/xfrout"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/probes"
	"github.com/meridian-gtm/meridian/raftstore"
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

// Node is one running node.
type Node struct {
	cfg  Config
	opts Options
	log  *slog.Logger

	registry   *prometheus.Registry
	keeper     *keeper
	journal    *journal.Journal
	journalled *policy.State // what the journal held at the start, or nil
	kept       bool          // that is what this node answered by last, or nobody knows more
	sockets    *dnsserver.Sockets
	dns        *dnsserver.Server
	before     *predecessor
	successor  io.ReadWriteCloser // the line to the process that takes this one's place
	publisher  *publisher
	events     *events
	hearing    *hearing
	checks     checkCache
	steered    steeredCache
	upgrade    upgrade
	workload   workload
	probesMu   sync.Mutex
	suspicions suspicionRelay
	watched    []*watched   // files that are read again when they change
	apiCert    *certificate // nil without TLS
	dnsCert    *certificate // likewise
	cookies    cookieJar
	acme       *acme.Manager
	beacons    beacons
	left       *tracker
	leftFile   *windowKeeper
	watches    *windowWatches
	onlooker   *onlooker
	fetching   fetching

	windowsKnown knownWindows
	observed     observations
	traffic      *traffic
	counted      counted
	past         *history.Store
	tap          *tap
	telemetry    telemetry
	delegations  atomic.Int32 // that are being looked at

	glass    *breakGlass
	notifier *notify.Notifier
	backups  *backups

	announcements seldom
	transfers     *xfrout.Server
	port          *peer.Port
	api           net.Listener
	socket        net.Listener // of the API too, for who is on this machine; nil when it cannot be
	cluster       net.Listener
	prober        *probes.Prober
	references    *probes.References
	lookups       *lookups
	crashes       *crashloop.Guard

	joining   atomic.Bool   // it asks to be taken in, for its token
	leaving   chan string   // why it is to have another id
	wrong     atomic.Bool   // and another state, too: nobody is to be answered by this one
	out       chan struct{} // closed when it was removed from the cluster
	withdrawn sync.Once
	turned    sync.Once              // away, by the others
	recovered atomic.Pointer[string] // the cluster port of a node of the cluster as it was recovered without this one

	met      whereabouts
	store    atomic.Pointer[raftstore.Store]
	serverID atomic.Pointer[string]
	trouble  atomic.Pointer[string]

	wall func() time.Time // time.Now, but for tests
	// simulated replaces calls to other members in a simulation, which has no Raft. It is nil in production.
	simulated func(ctx context.Context, addr, name string, in, out any) error

	leaderMu sync.Mutex
	leaderAt time.Time // when a leader was last known
	leader   string
	ledLast  string // the last leader that was known
}

// New opens a node's data directory, sockets and geographic data. Nothing runs until Run, and an error leaves nothing
// open.
func New(cfg Config, opts Options) (_ *Node, err error) {
	n := &Node{ // not the result, which an error makes nil before the listeners are closed
		cfg: cfg, opts: opts, log: opts.Log.With("node", cfg.Node), registry: prometheus.NewRegistry(),
		keeper: &keeper{dir: cfg.DataDir}, events: newEvents(cfg.Node), hearing: newHearing(), lookups: newLookups(cfg.Probing.Resolvers), leaderAt: time.Now(), wall: time.Now,
		leaving: make(chan string, 1), out: make(chan struct{}), upgrade: upgrade{after: time.Duration(cfg.Cluster.UpgradeAfter)},
	}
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
	if err := n.openJournal(); err != nil {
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
	n.traffic = newTraffic(n.dns.Totals, time.Now())
	n.tap = &tap{set: n.dns.SetSampling, samples: n.dns.Samples, country: n.countryOf, node: cfg.Node}
	n.left = newTracker(time.Now)
	n.leftFile = newWindowKeeper(n.left, cfg.DataDir, machineClock, n.log)
	n.watches = newWindowWatches(n.Window, n.events.tell)
	n.onlooker = newOnlooker(n.cfg.Node, n.State)
	n.publisher.base, n.publisher.saw, n.publisher.held = n.journalled, n.sawLeave, true
	n.publisher.other = n.before
	n.glass = &breakGlass{
		acts: acts{dir: cfg.DataDir}, label: cfg.Node, keeper: n.keeper, log: n.log, now: time.Now, state: n.State, leader: n.leaderLabel, publish: n.publisher.setControls,
	}
	n.glass.load()
	n.publisher.change(func(l *snapshot.Local) { l.Controls = n.glass.Controls() })
	n.beacons = beacons{propose: n.Propose, state: n.State, actor: "node/" + cfg.Node, log: n.log}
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
	if n.port, err = peer.New(peer.Config{Listener: n.cluster, Logger: n.log, Refuse: n.removed, Behind: n.behind, Agent: n.agentAt}); err != nil {
		return nil, err
	}
	n.answerPeers()
	n.openTransfers()
	n.answerWindows()
	n.answerHistory()
	n.fetching.open(n)
	n.answerQueries()
	n.crashes = crashloop.New(cfg.DataDir, n.log)
	if n.prober, n.references, err = openVantage(cfg, n.crashes, n.secret, n.steeredNames, n.standbys, n.probed, n.log, n.registry); err != nil {
		return nil, err
	}
	n.notifier = n.newNotifier()
	n.backups = &backups{cfg: cfg.Backup, node: cfg.Node, version: opts.Version, state: n.State, open: n.keeper.open, log: n.log, audit: func(a policy.Act) error { return n.glass.Note(a) }}
	n.handleDNS()
	n.registerMetrics()
	n.past = history.Open(n.keeper.path(historyDir), n.log)
	n.events.keep = n.past.Edge
	if n.wasExpelled() {
		n.withdraw()
	}
	return n, nil
}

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

// removed reports whether a member was removed, so that its connections are refused.
func (n *Node) removed(id string) bool { return n.State().Removed.Has(id) }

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

func (n *Node) id() string {
	if p := n.serverID.Load(); p != nil {
		return *p
	}
	return ""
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
	lasting.Go(func() error { return n.leftFile.Run(lastingCtx) })
	lasting.Go(func() error { return n.traffic.Run(lastingCtx) })
	lasting.Go(func() error { return n.tap.Run(lastingCtx) })
	lasting.Go(func() error { return n.telemetry.Run(lastingCtx) })
	if n.journalled != nil {
		n.adopt(n.journalled)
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
	work.Go(func() error { return n.crashes.Do(workCtx, n.prober.Run) })
	work.Go(func() error { return n.references.Run(workCtx) })
	work.Go(func() error { return n.lookups.Run(workCtx) })
	work.Go(func() error { return n.fetching.relay(workCtx) })
	work.Go(func() error { return n.fetching.expire(workCtx) })
	work.Go(func() error { return n.pulse(workCtx) })
	work.Go(func() error { return n.report(workCtx) })
	work.Go(func() error { return n.keepUp(workCtx) })
	work.Go(func() error { return n.keepSigningClock(workCtx) })
	work.Go(func() error { return n.look(workCtx) })
	work.Go(func() error { return n.beacons.Run(workCtx) })
	work.Go(func() error { return n.transfers.Run(workCtx) })
	work.Go(func() error { return n.watches.Run(workCtx) })
	work.Go(func() error { return n.onlooker.Run(workCtx) })
	work.Go(func() error { return n.keepHistory(workCtx) })
	work.Go(func() error { return n.backups.Run(workCtx) })
	work.Go(func() error {
		defer close(parted)
		return n.takePart(workCtx)
	})
	work.Go(func() error { return n.arrive(workCtx) })
	work.Go(func() error { return n.agree(workCtx) })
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
	n.updateProbes()
	var others []string
	for _, m := range nodesOf(s, n.id()) {
		others = append(others, m.Cluster)
	}
	n.references.SetTargets(others)
}

// others returns the other nodes, with the addresses at which they were last found.
func (n *Node) others() []policy.Member {
	list := nodesOf(n.State(), n.id())
	for i, m := range list {
		list[i].Cluster = n.where(m.ID, m.Cluster)
	}
	return list
}
