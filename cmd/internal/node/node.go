package node

import (
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts"
	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts/notify"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/crashloop"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/admission"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/edge"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/leader"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/losses"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/membership"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/pathmtu"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/rekey"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/split"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/stops"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/trust"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/versions"
	"github.com/meridian-gtm/meridian/cmd/internal/node/drains/drills"
	"github.com/meridian-gtm/meridian/cmd/internal/node/drains/requests"
	"github.com/meridian-gtm/meridian/cmd/internal/node/drains/traffic"
	"github.com/meridian-gtm/meridian/cmd/internal/node/drains/window"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/hostnames"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/apiserver"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/reload"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/restart"
	"github.com/meridian-gtm/meridian/cmd/internal/node/reports/activity"
	"github.com/meridian-gtm/meridian/cmd/internal/node/reports/incidents"
	"github.com/meridian-gtm/meridian/cmd/internal/node/reports/status"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/breakglass"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/freshness"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/island"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/publish"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/stranded"
	"github.com/meridian-gtm/meridian/cmd/internal/node/telemetry/dnstap"
	"github.com/meridian-gtm/meridian/cmd/internal/node/telemetry/events"
	"github.com/meridian-gtm/meridian/cmd/internal/node/telemetry/metrics"
	"github.com/meridian-gtm/meridian/cmd/internal/node/zones/delegation"
	"github.com/meridian-gtm/meridian/cmd/internal/node/zones/dnsreach"
	"github.com/meridian-gtm/meridian/cmd/internal/node/zones/dnssec"
	"github.com/meridian-gtm/meridian/cmd/internal/node/zones/transfers"
	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy/writes/change"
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

	DroppedLines func() uint64 // counts the lines that Log has lost; may be nil

	// Audit gets a line for each audit entry, whatever its level. It may block, and a line that fails is tried again.
	// If it is nil, the entries are left for a later process.
	Audit slog.Handler

	ConfigFile string // where the configuration came from, so that later mistakes in it are reported; may be empty

	Manual http.Handler // serves /docs on the API's port; may be nil

	Sockets    []*os.File               // DNS sockets that are already open
	Before     io.ReadWriteCloser       // connection to the process that this one replaces, or nil
	Answers    func(sockets []*os.File) // called once when this process serves DNS; may be nil
	Succession GracefulRestart          // graceful restarts are off if its Start is nil
}

// processCollectors returns the metrics of the process, which nodes and agents share.
func (o Options) processCollectors() []prometheus.Collector {
	list := []prometheus.Collector{collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{})}
	if o.DroppedLines == nil {
		return list
	}

	return append(list, prometheus.NewCounterFunc(prometheus.CounterOpts{
		Name: "meridian_node_log_dropped_lines_total",
		Help: "Lines that are missing from the log, because standard error was blocked or could not be written.",
	}, func() float64 { return float64(o.DroppedLines()) }))
}

// GracefulRestart tells a node when and how to start the process that replaces it.
type GracefulRestart = restart.Config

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
	apiListeners    apiserver.Listeners
	localToken      string // makes root an admin on the Unix socket
	clusterListener net.Listener
	files           *reload.Files // certificates and geographic data
	acme            *reload.ACME
	oldProcess      *restart.OldProcess
	newProcess      io.ReadWriteCloser // connection to the process that replaces this one

	// The cluster.
	id           membership.ID
	port         *peer.Port
	peers        *rpc.Client
	members      *membership.Manager
	trust        *trust.Keeper
	versions     *versions.Guard
	keyring      *rekey.Keyring
	leaders      *membership.LeaderTracker
	freshness    *freshness.Tracker
	stranded     *stranded.Guard
	paths        *pathmtu.Checker
	split        *split.Watcher
	losses       *losses.Watcher
	admission    *admission.Gate
	upgradeTimer leader.UpgradeTimer
	validated    change.ValidationCache // shared by the log, dry runs and canaries

	// Edges.
	edgeSetting bool       // as in node.yaml; cfg.Edge follows the member record
	link        *edge.Link // nil unless this node is an edge
	checkIns    *edge.Server
	votes       *vantage.VoteServer

	// Serving.
	dns        *dnsserver.Server
	publisher  *publish.Publisher
	gate       membership.StartGate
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
	status      *status.Service
	activity    *activity.Filter
	servers     *activity.Servers
	events      *events.Log
	evidence    *vantage.Inspector
	incidents   *incidents.Recorder
	recorder    *window.Recorder
	windows     *window.Service
	stops       *stops.Service
	residual    *window.Residual
	requests    *requests.Watcher
	traffic     *traffic.Queries
	dnsReach    *dnsreach.Checker
	delegations *delegation.Checker
	entryPoints *delegation.Watcher
	notifier    *notify.Notifier
	alerting    *alerts.Watcher
	backups     *datadir.BackupScheduler
	demand      *traffic.Demand
	metrics     *metrics.Collector
	dnstap      *dnstap.Sender // nil without a collector
}
