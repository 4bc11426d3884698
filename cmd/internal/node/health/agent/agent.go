package agent

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/errgroup"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/crashloop"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/membership"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/trust"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/versions"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/hostnames"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/reload"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/restart"
	"github.com/meridian-gtm/meridian/cmd/internal/node/telemetry/alarms"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/probes"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

const (
	assignmentInterval    = time.Second      // between requests for the assignment, each to the next node
	assignmentTimeout     = 30 * time.Second // an assignment may be large, and the link slow
	warnNoAssignmentAfter = time.Minute
)

// Options holds the settings of an agent that do not come from its configuration file.
type Options struct {
	Token      string // proves the right to join
	Version    string // of the binary
	ConfigFile string // where the configuration came from; may be empty
	Log        *slog.Logger
	Before     io.ReadWriteCloser       // connection to the process that this one replaces, or nil
	Answers    func(sockets []*os.File) // called once, with nil, when this process has taken over; may be nil
	Succession restart.Config
	Collectors []prometheus.Collector // the metrics of the process
}

// Agent is a cluster member that only probes. It runs the checks assigned to it and reports to every node. It holds
// neither the state nor the cluster key, and serves no DNS.
type Agent struct {
	cfg  nodeconfig.Config
	opts Options
	log  *slog.Logger

	registry       *prometheus.Registry
	dir            *datadir.Dir
	port           *peer.Port
	trust          *trust.Keeper
	cluster        net.Listener
	statusListener net.Listener // serves /healthz, /readyz and /metrics; nil without api.listen
	prober         *probes.Prober
	references     *probes.References
	lookups        *hostnames.Resolver
	crashes        *crashloop.Guard
	configFile     *reload.ConfigFile
	oldProcess     *restart.OldProcess
	newProcess     io.ReadWriteCloser // connection to the process that replaces this one

	instance   string // tells this process from one that runs on a copy of its data
	id         atomic.Pointer[string]
	assignment atomic.Pointer[rpc.Assignment] // nil until a node has sent one
	turn       int                            // selects the node to ask next

	mu          sync.Mutex
	inFlight    map[string]bool // addresses with a request in flight
	lastContact time.Time       // when a node last answered, or the lack of answers was last logged
	removed     bool            // a node reported this agent's removal, which is permanent
	requests    sync.WaitGroup
}

// New opens an agent's data directory and listeners. Nothing runs until Run, and an error leaves nothing open.
func New(cfg nodeconfig.Config, opts Options) (_ *Agent, err error) {
	a := &Agent{cfg: cfg, opts: opts, log: opts.Log.With("agent", cfg.Node), registry: prometheus.NewRegistry(), dir: datadir.New(cfg.DataDir), lookups: hostnames.NewResolver(cfg.Probing.Resolvers), lastContact: time.Now(), inFlight: map[string]bool{}}
	a.instance = datadir.RandomID()
	a.configFile = reload.WatchConfig(opts.ConfigFile, cfg, a.log)
	a.oldProcess = restart.NewOldProcess(opts.Before, func() {
		if opts.Answers != nil {
			opts.Answers(nil)
		}
	})
	if err := a.oldProcess.AwaitRelease(); err != nil {
		return nil, err
	}

	a.registry.MustRegister(opts.Collectors...)
	if err := os.MkdirAll(cfg.DataDir, 0o700); err != nil {
		return nil, fmt.Errorf("cannot create the data directory: %w", err)
	}
	if b, err := a.dir.Read(datadir.ClusterKeyFile); err != nil || b != nil {
		return nil, errors.Join(err, fmt.Errorf("%s is the data directory of a node; give the agent one of its own", cfg.DataDir))
	}

	versions.RecordStart(a.dir, a.log)
	defer func() {
		if err != nil {
			a.close()
		}
	}()

	if a.cluster, err = net.Listen("tcp", cfg.Cluster.Listen); err != nil {
		return nil, fmt.Errorf("cannot listen on the cluster port: %w; is another node running, or is cluster.listen wrong?", err)
	}

	if cfg.API.Listen != "" {
		if a.statusListener, err = net.Listen("tcp", cfg.API.Listen); err != nil {
			return nil, fmt.Errorf("cannot listen for the status pages (/healthz, /readyz and /metrics): %w; is another node running, or is api.listen wrong?", err)
		}
	}

	a.trust = &trust.Keeper{Dir: a.dir, Log: a.log, Join: cfg.Cluster.Join, Known: a.assignedAddrs, Removed: a.isRemoved, Refused: a.logRefusal}
	if a.port, err = peer.New(peer.Config{Listener: a.cluster, Logger: a.log, Verify: a.trust.Verify}); err != nil {
		return nil, err
	}

	a.trust.Port = a.port
	a.trust.Load(nil)

	a.crashes = crashloop.New(cfg.DataDir, a.log)
	if a.prober, a.references, err = vantage.NewProber(cfg, a.crashes, a.secret, a.steeredNames, nil, nil, a.log, a.registry); err != nil {
		return nil, err
	}

	membership.ServeInstance(a.port, a.instance)
	vantage.ServeProber(a.port, a.prober, a.findCheck)
	peer.Handle(a.port, hostnames.CallResolve, a.lookups.HandleResolve)
	peer.Handle(a.port, rpc.CallStatus, a.handleStatus)
	return a, nil
}

func (a *Agent) handleStatus(context.Context, string, rpc.StatusRequest) (rpc.StatusReply, error) {
	now := time.Now()
	st := policy.MemberStatus{Member: a.ownRecord(), Reachable: true, Version: a.opts.Version, Certificate: alarms.CertificateStatus(a.port.Identity(), now)}
	alarms.AddCrashLoop(&st.Alarms, a.crashes)
	a.configFile.AddAlarms(&st.Alarms)
	stalls := a.stalls()
	stalls.Add(&st.Alarms)

	var expiring []policy.SeenCertificate
	if stalls.Prober == nil { // it asks the prober
		expiring = alarms.ExpiringForPeers(a.prober.Certificates(), now)
		alarms.AddAbstention(&st.Alarms, a.references.Abstaining(), false)
		vantage.AddOwnAlarms(&st.Alarms, a.prober, a.references)
	}
	return rpc.StatusReply{MemberStatus: st, At: now, Able: feature.Latest, Expiring: expiring}, nil
}

// stalls returns what holds up the prober. It never blocks.
func (a *Agent) stalls() alarms.Stalls {
	return alarms.Stalls{Prober: a.prober.Stalled(alarms.StallLimit)}
}

func (a *Agent) close() {
	for _, l := range []net.Listener{a.cluster, a.statusListener} {
		if l != nil {
			l.Close()
		}
	}
}

// Run probes until ctx is done or a new process has replaced this one.
func (a *Agent) Run(outer context.Context) error {
	work, ctx := errgroup.WithContext(outer)
	a.oldProcess.Dismiss()
	work.Go(func() error {
		noSockets := func() ([]*os.File, error) { return nil, nil }
		a.newProcess = restart.AwaitNewProcess(ctx, a.opts.Succession, a.oldProcess, noSockets, a.log)
		if a.newProcess != nil {
			return restart.ErrReplaced
		}
		return nil
	})

	work.Go(func() error { return a.port.Run(ctx) })
	work.Go(func() error { return a.configFile.Run(ctx) })
	if a.statusListener != nil {
		work.Go(func() error {
			return serveStatusPages(ctx, a.statusListener, a.registry, func() bool { return a.assignment.Load() != nil })
		})
	}

	work.Go(func() error {
		if err := a.obtainIdentity(ctx); err != nil {
			if ctx.Err() != nil {
				return nil
			}
			return err
		}

		cleanStop := func() bool { return outer.Err() != nil || errors.Is(context.Cause(ctx), restart.ErrReplaced) }
		work.Go(func() error {
			a.crashes.Run(ctx, cleanStop)
			return nil
		})
		work.Go(func() error { return a.crashes.Do(ctx, a.prober.Run) })
		work.Go(func() error { return a.references.Run(ctx) })
		work.Go(func() error { return a.lookups.Run(ctx) })
		work.Go(func() error { return a.runReporter(ctx) })
		work.Go(func() error { return alarms.LogStalls(ctx, a.log, a.stalls) })
		work.Go(func() error { return a.runMaintenance(ctx) })
		work.Go(func() error { return a.trust.Run(ctx) })
		defer a.requests.Wait()
		return timing.Every(ctx, assignmentInterval, func() { a.pollAssignment(ctx) })
	})

	err := work.Wait()
	if errors.Is(err, restart.ErrReplaced) {
		err = nil
		if !restart.HandOver(outer, a.newProcess, func() {}) && outer.Err() == nil {
			err = errors.New("the replacement process exited while it was taking over from this one (see its log); restart the agent")
		}
	}
	return err
}

// runReporter sends the agent's opinions to every node until ctx is done.
func (a *Agent) runReporter(ctx context.Context) error {
	r := vantage.Reporter{
		BytesSent: vantage.NewBytesCounter(a.registry),
		Recipients: func() []policy.Member {
			if t := a.assignment.Load(); t != nil {
				return t.Nodes
			}
			return nil
		},
		Changed: a.prober.Changed(), DeliverLocal: func(policy.Report) {},
		Blocked: func() bool { return a.prober.Blocked(alarms.StallLimit) },
		Current: func() policy.Report {
			r := a.prober.Report()
			r.Vantage = *a.id.Load()
			if t := a.assignment.Load(); t != nil {
				r.Roles, r.Failures, r.Lookups = t.Roles, t.Failures, t.Lookups
			}
			return r
		},
		Send: func(ctx context.Context, addr string, call vantage.ReportCall, body []byte) error {
			reply, err := peer.Ask(ctx, a.port, addr, call, body)
			vantage.FollowReply(a.prober, reply)
			return err
		},
	}
	return r.Run(ctx)
}
