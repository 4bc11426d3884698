package node

import (
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/acme"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/crashloop"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/history"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/alerting"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/breakglass"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/datadir"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/delegation"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/dnsreach"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/dnssec"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/drills"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/events"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/find"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/freshness"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/hostnames"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/incidents"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/island"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/leader"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/membership"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/publish"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/reload"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/requests"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/restart"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/rpc"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/timing"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/traffic"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/transfers"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/vantage"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/window"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/notify"
	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/snapshot"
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

	Manual http.Handler // serves /docs on the API's port; may be nil

	Sockets    []*os.File               // DNS sockets that are already open
	Before     io.ReadWriteCloser       // connection to the process that this one replaces, or nil
	Answers    func(sockets []*os.File) // called once when this process serves DNS; may be nil
	Succession GracefulRestart          // graceful restarts are off if its Start is nil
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
	created  time.Time // before any file was read
	started  time.Time
	wall     func() time.Time // time.Now, except in tests
	clock    timing.ClusterClock

	// Files and listeners.
	dir             *datadir.Dir
	journal         *datadir.Journal
	sockets         *dnsserver.Sockets
	apiListener     net.Listener
	plainListener   net.Listener // nil without api.loopback
	localToken      string       // makes root an admin on the Unix socket
	unixListener    net.Listener // the API's Unix socket; nil if it could not be opened
	clusterListener net.Listener
	files           *reload.Files       // certificates and geographic data
	apiCert         *reload.Certificate // nil without TLS
	dnsCert         *reload.Certificate // nil without TLS
	acme            *acme.Manager
	oldProcess      *restart.OldProcess
	newProcess      io.ReadWriteCloser // connection to the process that replaces this one

	// The cluster.
	id           membership.ID
	port         *peer.Port
	peers        *rpc.Client
	members      *membership.Manager
	leaders      *membership.LeaderTracker
	freshness    *freshness.Tracker
	upgradeTimer leader.UpgradeTimer
	validated    change.ValidationCache // shared by the log, dry runs and canaries

	// Serving.
	dns        *dnsserver.Server
	publisher  *publish.Publisher
	gate       startGate
	confirmer  *publish.Confirmer
	cookieKeys leader.CookieLoader
	signing    *dnssec.Service
	outgoing   *transfers.Outgoing
	incoming   *transfers.Incoming
	breakGlass *breakglass.Controller

	// Health and measurements.
	vantage   *vantage.Vantage
	island    *island.Watcher
	crashes   *crashloop.Guard
	resolver  *hostnames.Resolver
	hostnames *hostnames.Service
	beacons   *traffic.BeaconAggregator
	switcher  *leader.Switcher
	drillEnv  *drills.ClusterEnv

	// Reporting to operators.
	events      *events.Log
	evidence    *vantage.Inspector
	incidents   *incidents.Recorder
	recorder    *window.Recorder
	windows     *window.Service
	residual    *window.Residual
	requests    *requests.Watcher
	traffic     *traffic.Queries
	dnsReach    *dnsreach.Checker
	delegations *delegation.Checker
	notifier    *notify.Notifier
	alerting    *alerting.Watcher
	backups     *datadir.BackupScheduler
	telemetry   telemetry
}

// New opens a node's data directory, sockets and geographic data. Nothing runs until Run, and an error leaves nothing
// open. A broken certificate or geolocation file is an error only for a node without a state, and in a graceful restart.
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
	n.apiCert, n.dnsCert = n.files.API, n.files.DNS
	if err := n.files.Err(); err != nil && needFiles {
		return nil, err
	}

	n.oldProcess = restart.NewOldProcess(opts.Before, n.announceServing)
	if err := n.oldProcess.AwaitRelease(); err != nil {
		return nil, err
	}

	n.registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	if err := os.MkdirAll(cfg.DataDir, 0o700); err != nil {
		return nil, fmt.Errorf("cannot create the data directory: %w", err)
	}
	if err := n.dir.ApplyEnrollment(); err != nil {
		return nil, err
	}
	if err := n.dir.ApplyRecovery(); err != nil {
		return nil, err
	}
	if err := n.dir.LoadKey(); err != nil {
		n.log.Error("the cluster's key cannot be read; fetching it from another node", "error", err)
	}
	if identity, _ := n.dir.LoadIdentity(""); identity != nil && identity.Agent {
		return nil, fmt.Errorf("%s is the data directory of an agent; give the node one of its own", cfg.DataDir)
	}
	if n.journal, err = datadir.OpenJournal(n.dir, n.log); err != nil {
		return nil, err
	}
	if err := n.files.Err(); err != nil && n.journal.Initial == nil && !raftstore.HasRaftState(n.dir.Path(datadir.RaftDir)) {
		return nil, err
	}
	if err := n.openACME(); err != nil {
		return nil, err
	}
	if err := n.openDNS(); err != nil {
		return nil, err
	}

	n.cookieKeys = leader.CookieLoader{Unseal: n.dir.Unseal, SetKeys: n.dns.SetCookieKeys, Log: n.log}
	n.publisher = publish.New(cfg.Node, n.dns, n.events, n.log)
	n.publisher.UseValidationCache(&n.validated)
	n.publisher.UseHistory(n.journal)
	n.publisher.UseClock(n.clock)
	n.openRecorder()
	n.publisher.Resume(n.journal.Initial, n.oldProcess)
	n.publisher.OnSwap(n.recorder.RecordSwap)
	n.breakGlass = &breakglass.Controller{
		AuditLog: datadir.NewAuditLog(cfg.DataDir), Label: cfg.Node, Dir: n.dir, Log: n.log, Now: time.Now, State: n.publisher.ServedState,
		Leader: n.followedLeader, CaughtUp: func() bool { return n.freshness.Lag().For == 0 }, Publish: n.publishBreakGlass,
	}
	n.breakGlass.Load()
	n.publisher.UpdateLocal(func(l *snapshot.Local) { l.Controls, l.Suspended = n.breakGlass.Controls(), n.breakGlass.Suspended() })
	n.files.FollowGeo(n.publisher.SetGeo)

	if n.apiListener, err = net.Listen("tcp", cfg.API.Listen); err != nil {
		return nil, fmt.Errorf("cannot listen for the API: %w; is another node running, or is api.listen wrong?", err)
	}
	if cfg.API.Loopback != "" {
		if n.plainListener, err = net.Listen("tcp", cfg.API.Loopback); err != nil {
			return nil, fmt.Errorf("cannot listen for the API: %w; is another node running, or is api.loopback wrong?", err)
		}
	}
	if n.clusterListener, err = net.Listen("tcp", cfg.Cluster.Listen); err != nil {
		return nil, fmt.Errorf("cannot listen on the cluster port: %w; is another node running, or is cluster.listen wrong?", err)
	}

	n.unixListener = n.openSocket()
	if n.port, err = peer.New(peer.Config{
		Listener: n.clusterListener, Logger: n.log,
		Refuse: func(id string) bool { return find.IsRemoved(n.State(), id) },
		Behind: func(id string) bool { return find.IsLeftBehind(n.State(), id) },
		Agent:  func(addr string) bool { return find.IsAgentAddr(n.State(), addr) },
	}); err != nil {
		return nil, err
	}

	n.crashes = crashloop.New(cfg.DataDir, n.log)
	if n.crashes.Paused() {
		n.publisher.EvaluateEagerly()
	}

	v := n.vantage
	if v.Prober, v.References, err = vantage.NewProber(cfg, n.crashes, n.secret, v.SteeredNames, v.Standbys, n.recordSample, n.log, n.registry); err != nil {
		return nil, err
	}

	n.notifier = n.newNotifier()
	n.connectCluster()
	n.connectReporting()
	n.connectAlerting()
	n.connectZones()
	n.registerPeerHandlers()
	n.registerDNSHandlers()
	n.registerMetrics()
	n.evidence.Store = history.Open(n.dir.Path(datadir.HistoryDir), n.log)
	n.events.SaveVerdictChange = n.evidence.Store.AddVerdictChange

	if n.members.RemovalRecorded() {
		n.members.Withdraw()
	}
	return n, nil
}

// openDNS opens the DNS sockets and creates the server. Without a certificate, DNS over TLS fails every handshake.
func (n *Node) openDNS() error {
	cfg := n.cfg.DNS
	cfg.Signing.Unseal = n.dir.Unseal
	if n.dnsCert != nil {
		cfg.TLS.Certificate = n.dnsCert.Current
	}

	var err error
	if n.sockets, err = dnsserver.Listen(cfg, n.opts.Sockets...); err != nil {
		return fmt.Errorf("DNS: %w", err)
	}

	n.dns, err = dnsserver.New(cfg, n.sockets, n.log, n.registry)
	return err
}

func (n *Node) closeListeners() {
	for _, l := range []net.Listener{n.apiListener, n.plainListener, n.unixListener, n.clusterListener} {
		if l != nil {
			l.Close()
		}
	}
	if n.sockets != nil {
		n.sockets.Close()
	}
}
