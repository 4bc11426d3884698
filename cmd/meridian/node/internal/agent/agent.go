package agent

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"golang.org/x/sync/errgroup"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/crashloop"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/alarms"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/datadir"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/hostnames"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/membership"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/nodeconfig"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/restart"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/rpc"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/timing"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/vantage"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/feature"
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
	Log        *slog.Logger
	Before     io.ReadWriteCloser       // connection to the process that this one replaces, or nil
	Answers    func(sockets []*os.File) // called once, with nil, when this process has taken over; may be nil
	Succession restart.Config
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
	cluster        net.Listener
	statusListener net.Listener // serves /healthz, /readyz and /metrics; nil without api.listen
	prober         *probes.Prober
	references     *probes.References
	lookups        *hostnames.Resolver
	crashes        *crashloop.Guard
	oldProcess     *restart.OldProcess
	newProcess     io.ReadWriteCloser // connection to the process that replaces this one

	id         atomic.Pointer[string]
	assignment atomic.Pointer[assignment] // nil until a node has sent one
	turn       int                        // selects the node to ask next

	mu          sync.Mutex
	inFlight    map[string]bool // addresses with a request in flight
	lastContact time.Time       // when a node last answered, or the lack of answers was last logged
	removed     bool            // a node reported this agent's removal, which is permanent
	requests    sync.WaitGroup
}

// New opens an agent's data directory and listeners. Nothing runs until Run, and an error leaves nothing open.
func New(cfg nodeconfig.Config, opts Options) (_ *Agent, err error) {
	a := &Agent{cfg: cfg, opts: opts, log: opts.Log.With("agent", cfg.Node), registry: prometheus.NewRegistry(), dir: datadir.New(cfg.DataDir), lookups: hostnames.NewResolver(cfg.Probing.Resolvers), lastContact: time.Now(), inFlight: map[string]bool{}}
	a.oldProcess = restart.NewOldProcess(opts.Before, func() {
		if opts.Answers != nil {
			opts.Answers(nil)
		}
	})
	if err := a.oldProcess.AwaitRelease(); err != nil {
		return nil, err
	}
	a.registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	if err := os.MkdirAll(cfg.DataDir, 0o700); err != nil {
		return nil, fmt.Errorf("cannot create the data directory: %w", err)
	}
	if b, err := a.dir.Read(datadir.ClusterKeyFile); err != nil || b != nil {
		return nil, errors.Join(err, fmt.Errorf("%s is the data directory of a node; give the agent one of its own", cfg.DataDir))
	}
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
	if a.port, err = peer.New(peer.Config{Listener: a.cluster, Logger: a.log}); err != nil {
		return nil, err
	}
	a.crashes = crashloop.New(cfg.DataDir, a.log)
	if a.prober, a.references, err = vantage.NewProber(cfg, a.crashes, a.secret, a.steeredNames, nil, nil, a.log, a.registry); err != nil {
		return nil, err
	}
	a.port.Handle("evidence", func(_ context.Context, _ string, body []byte) ([]byte, error) {
		return vantage.HandleEvidence(a.prober, body)
	})
	a.port.Handle("resolve", func(ctx context.Context, _ string, body []byte) ([]byte, error) {
		return a.lookups.HandleResolve(ctx, body)
	})
	a.port.Handle("probe", func(ctx context.Context, _ string, body []byte) ([]byte, error) {
		return vantage.HandleProbe(ctx, a.prober, a.findCheck, body)
	})
	a.port.Handle("status", func(context.Context, string, []byte) ([]byte, error) {
		now := time.Now()
		st := policy.MemberStatus{Member: a.ownRecord(), Reachable: true, Version: a.opts.Version, Certificate: alarms.CertificateStatus(a.port.Identity(), now)}
		alarms.AddCrashLoop(&st.Amiss, a.crashes)
		alarms.AddAbstention(&st.Amiss, a.references.Abstaining(), false)
		return json.Marshal(rpc.StatusReply{MemberStatus: st, At: now, Able: feature.Latest})
	})
	return a, nil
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
		if a.newProcess = restart.AwaitNewProcess(ctx, a.opts.Succession, a.oldProcess, func() ([]*os.File, error) { return nil, nil }, a.log); a.newProcess != nil {
			return restart.ErrReplaced
		}
		return nil
	})
	work.Go(func() error { return a.port.Run(ctx) })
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
		work.Go(func() error { a.crashes.Run(ctx, cleanStop); return nil })
		work.Go(func() error { return a.crashes.Do(ctx, a.prober.Run) })
		work.Go(func() error { return a.references.Run(ctx) })
		work.Go(func() error { return a.lookups.Run(ctx) })
		work.Go(func() error { return a.runReporter(ctx) })
		work.Go(func() error {
			return timing.Every(ctx, membership.MaintenanceInterval, func() { a.maintainMembership(ctx) })
		})
		defer a.requests.Wait()
		return timing.Every(ctx, assignmentInterval, func() { a.pollAssignment(ctx) })
	})
	err := work.Wait()
	if errors.Is(err, restart.ErrReplaced) {
		if err = nil; !restart.HandOver(outer, a.newProcess, func() {}) && outer.Err() == nil {
			err = errors.New("the replacement process exited while it was taking over from this one (see its log); restart the agent")
		}
	}
	return err
}

// ownRecord returns the agent's member record, as its configuration describes it.
func (a *Agent) ownRecord() policy.Member {
	m := policy.Member{
		Node: a.cfg.Node, Region: a.cfg.Region, Cluster: a.cfg.Cluster.Advertise, Feature: feature.Latest, Agent: true, Budget: a.cfg.Probing.Budget,
	}
	if id := a.id.Load(); id != nil {
		m.ID = *id
	}
	return m
}

// obtainIdentity loads the agent's identity, or obtains one by joining the cluster.
func (a *Agent) obtainIdentity(ctx context.Context) error {
	id, err := a.dir.Read(datadir.NodeIDFile)
	if err != nil {
		return err
	}
	if id != nil {
		return a.loadIdentity(string(id))
	}
	if a.opts.Token == "" {
		return apierr.Errorf(apierr.Invalid, "joining needs a cluster token in MERIDIAN_TOKEN; an admin can create one with meridian token create %s --role node", a.cfg.Node)
	}
	reserved, err := a.dir.ReserveID()
	if err != nil {
		return err
	}
	began := time.Now()
	return membership.RetryJoin(ctx, a.cfg.Cluster.Join, func(addr string) (final bool, err error) {
		if err = a.joinAt(ctx, addr, reserved); err == nil {
			return true, nil
		}
		err = fmt.Errorf("joining at %s: %w", addr, err)
		if membership.JoinFailedPermanently(err, began) {
			return true, err
		}
		a.log.Warn("this agent has not joined yet; retrying", "error", err)
		return false, err
	})
}

// joinAt makes one attempt to join through the node at addr, and stores the certificate that it issues.
func (a *Agent) joinAt(ctx context.Context, addr, id string) error {
	key, csr, err := datadir.NewKeyAndRequest(id)
	if err != nil {
		return err
	}
	m := a.ownRecord()
	reply, err := peer.Join(ctx, addr, a.opts.Token, peer.JoinRequest{
		NodeID: id, NodeLabel: m.Node, Region: m.Region, ClusterAddr: m.Cluster, CSR: csr, Feature: m.Feature, Agent: true, Budget: m.Budget,
	})
	if err != nil {
		return err
	}
	if err := a.dir.SaveIdentity(id, reply.ClusterID, reply.CA, reply.Certificate, key, nil); err != nil {
		return err
	}
	if err := a.loadIdentity(id); err != nil {
		return err
	}
	a.log.Info("this agent has joined the cluster", "cluster", reply.ClusterID, "at", addr)
	return a.dir.Remove(datadir.NextIDFile)
}

// loadIdentity reads the certificate for id from the data directory and starts using it.
func (a *Agent) loadIdentity(id string) error {
	identity, err := a.dir.LoadIdentity(id)
	if err != nil {
		return err
	}
	if identity == nil || !identity.Agent {
		return apierr.Errorf(apierr.Conflict, "%s is not the data directory of an agent; give this one an empty directory, and set MERIDIAN_TOKEN so that it can join", a.cfg.DataDir)
	}
	a.id.Store(&id)
	a.port.SetIdentity(identity)
	return nil
}

// nodeAddrs returns the cluster addresses to contact: those in the last assignment, then those in cluster.join.
func (a *Agent) nodeAddrs() (addrs []string) {
	seen := map[string]bool{}
	add := func(addr string) {
		if !seen[addr] {
			seen[addr] = true
			addrs = append(addrs, addr)
		}
	}
	if t := a.assignment.Load(); t != nil {
		for _, m := range t.Nodes {
			add(m.Cluster)
		}
	}
	for _, addr := range a.cfg.Cluster.Join {
		add(addr)
	}
	return addrs
}

// pollAssignment asks the next node for the agent's assignment, in the background. It skips a node that has not
// answered the last request, so a hung node delays nothing.
func (a *Agent) pollAssignment(ctx context.Context) {
	addrs := a.nodeAddrs()
	a.turn++
	addr := addrs[a.turn%len(addrs)]
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.inFlight[addr] || a.removed {
		return
	}
	a.inFlight[addr] = true
	req := assignmentRequest{}
	if t := a.assignment.Load(); t != nil {
		req.Have = t.Digest
	}
	a.requests.Go(func() {
		limit, cancel := context.WithTimeout(ctx, assignmentTimeout)
		defer cancel()
		var next assignment
		err := rpc.CallJSON(limit, a.port, addr, "assignment", req, &next)
		a.mu.Lock()
		defer a.mu.Unlock()
		delete(a.inFlight, addr)
		if ctx.Err() == nil {
			a.applyAssignment(addr, next, err)
		}
	})
}

// applyAssignment applies a node's response to an assignment request. It ignores assignments older than the current
// one, because nodes may lag.
func (a *Agent) applyAssignment(addr string, next assignment, err error) {
	old := a.assignment.Load()
	switch {
	case a.removed: // a lagging node must not revive the agent
		return
	case apierr.KindOf(err) == apierr.Conflict: // the agent is no longer a member
		a.removed = true
		a.log.Error("this agent was removed from the cluster and has stopped probing. To add it back, start it with an empty data directory and MERIDIAN_TOKEN", "said by", addr)
		a.assignment.Store(nil)
		a.prober.SetChecks(nil)
		return
	case err != nil:
		if time.Since(a.lastContact) > warnNoAssignmentAfter {
			a.lastContact = time.Now()
			a.log.Warn("no probe assignment received recently; check whether this agent was removed (meridian cluster status)", "last asked", addr, "error", err)
		}
		return
	}
	a.lastContact = time.Now()
	if next.Same || old != nil && next.At.Before(old.At) {
		return
	}
	if old == nil || old.Digest != next.Digest {
		a.log.Info("probe assignment", "checks", len(next.Checks), "nodes", len(next.Nodes), "index", next.At.Index)
	}
	a.assignment.Store(&next)
	a.prober.SetChecks(next.Checks)
	targets := make([]string, len(next.Nodes))
	for i, m := range next.Nodes {
		targets[i] = m.Cluster
	}
	a.references.SetTargets(targets)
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
		Current: func() policy.Report {
			r := a.prober.Report()
			r.Vantage = *a.id.Load()
			if t := a.assignment.Load(); t != nil {
				r.Roles = t.Roles
			}
			return r
		},
		Send: func(ctx context.Context, addr string, body []byte) error {
			reply, err := a.port.Call(ctx, addr, "report", body)
			a.prober.Suspect(vantage.DecodeSuspicions(reply))
			return err
		},
	}
	return r.Run(ctx)
}

// maintainMembership announces changes in the agent's member record, and renews its certificate when that is due.
func (a *Agent) maintainMembership(ctx context.Context) {
	t := a.assignment.Load()
	if t == nil {
		return
	}
	m := a.ownRecord()
	if m.Absent = t.Self.Absent; !reflect.DeepEqual(m, t.Self) { // only the leader decides absence
		a.tryEachNode(ctx, "sending this agent's details to the cluster", func(ctx context.Context, addr string) error {
			return rpc.CallJSON(ctx, a.port, addr, "announce", m, nil)
		})
	}
	if time.Until(a.port.Identity().Expires()) <= membership.RenewWhenLeft {
		a.tryEachNode(ctx, "renewing this agent's certificate", a.renewCertificate)
	}
}

// tryEachNode calls do for one node after another until it succeeds. what describes the action in the log.
func (a *Agent) tryEachNode(ctx context.Context, operation string, do func(ctx context.Context, addr string) error) {
	var err error
	for _, addr := range a.nodeAddrs() {
		limit, cancel := context.WithTimeout(ctx, 5*time.Second)
		err = do(limit, addr)
		cancel()
		if err == nil || ctx.Err() != nil {
			return
		}
	}
	a.log.Warn(operation+"; retrying", "error", err)
}

// renewCertificate has the node at addr issue a new certificate, and starts using it.
func (a *Agent) renewCertificate(ctx context.Context, addr string) error {
	next, err := a.dir.RenewCertificate(*a.id.Load(), func(csr []byte) ([]byte, error) { return a.port.Call(ctx, addr, "renew", csr) })
	if err == nil {
		a.port.SetIdentity(next)
	}
	return err
}

// secret returns the value of a secret in the current assignment.
func (a *Agent) secret(name string) (string, error) {
	if t := a.assignment.Load(); t != nil {
		if v, ok := t.Secrets[name]; ok {
			return v, nil
		}
	}
	return "", fmt.Errorf("there is no secret %q", name)
}

// findCheck returns the assigned check with the given ID, or nil.
func (a *Agent) findCheck(id string) *policy.Check {
	if t := a.assignment.Load(); t != nil {
		for i := range t.Checks {
			if t.Checks[i].ID == id {
				return &t.Checks[i]
			}
		}
	}
	return nil
}

// steeredNames returns the steered names in the current assignment, or nil.
func (a *Agent) steeredNames() *policy.SteeredNames {
	if task := a.assignment.Load(); task != nil {
		return task.Steered
	}
	return nil
}
