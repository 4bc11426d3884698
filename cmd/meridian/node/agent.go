package node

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
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/probes"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

const (
	attendEvery      = time.Second      // between requests for the assignment, each to the next node
	assignmentWithin = 30 * time.Second // an assignment may be large, and the link slow
	lostAfter        = time.Minute
)

// agentOptions holds the settings of an agent that do not come from its configuration file.
type agentOptions struct {
	Token      string // proves the right to join
	Version    string // of the binary
	Log        *slog.Logger
	Before     io.ReadWriteCloser       // connection to the process that this one replaces, or nil
	Answers    func(sockets []*os.File) // called once, with nil, when this process has taken over; may be nil
	Succession Succession
}

// agentImpl is a cluster member that only probes. It runs the checks assigned to it and reports to every node. It holds
// neither the state nor the cluster key, and serves no DNS.
type agentImpl struct {
	cfg  Config
	opts agentOptions
	log  *slog.Logger

	registry   *prometheus.Registry
	keeper     *keeper
	port       *peer.Port
	cluster    net.Listener
	pages      net.Listener // serves /healthz, /readyz and /metrics; nil without api.listen
	prober     *probes.Prober
	references *probes.References
	lookups    *lookups
	crashes    *crashloop.Guard
	before     *predecessor
	successor  io.ReadWriteCloser // connection to the process that replaces this one

	id   atomic.Pointer[string]
	task atomic.Pointer[assignment] // nil until a node has sent one
	turn int                        // selects the node to ask next

	mu       sync.Mutex
	asked    map[string]bool // addresses with a request in flight
	attended time.Time       // when a node last answered, or the lack of answers was last logged
	removed  bool            // a node reported this agent's removal, which is permanent
	asking   sync.WaitGroup
}

// newAgent opens an agent's data directory and listeners. Nothing runs until Run, and an error leaves nothing open.
func newAgent(cfg Config, opts agentOptions) (_ *agentImpl, err error) {
	a := &agentImpl{cfg: cfg, opts: opts, log: opts.Log.With("agent", cfg.Node), registry: prometheus.NewRegistry(), keeper: newKeeper(cfg.DataDir), lookups: newLookups(cfg.Probing.Resolvers), attended: time.Now(), asked: map[string]bool{}}
	a.before = newPredecessor(opts.Before, func() {
		if opts.Answers != nil {
			opts.Answers(nil)
		}
	})
	if err := a.before.leaves(); err != nil {
		return nil, err
	}
	a.registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	if err := os.MkdirAll(cfg.DataDir, 0o700); err != nil {
		return nil, fmt.Errorf("the data directory: %w", err)
	}
	if b, err := a.keeper.read(sealFile); err != nil || b != nil {
		return nil, errors.Join(err, fmt.Errorf("%s is the data directory of a node; give the agent one of its own", cfg.DataDir))
	}
	defer func() {
		if err != nil {
			a.close()
		}
	}()
	if a.cluster, err = net.Listen("tcp", cfg.Cluster.Listen); err != nil {
		return nil, fmt.Errorf("the cluster port: %w; is another node running, or cluster.listen wrong?", err)
	}
	if cfg.API.Listen != "" {
		if a.pages, err = net.Listen("tcp", cfg.API.Listen); err != nil {
			return nil, fmt.Errorf("the status pages: %w; is another node running, or api.listen wrong?", err)
		}
	}
	if a.port, err = peer.New(peer.Config{Listener: a.cluster, Logger: a.log}); err != nil {
		return nil, err
	}
	a.crashes = crashloop.New(cfg.DataDir, a.log)
	if a.prober, a.references, err = openVantage(cfg, a.crashes, a.secret, a.steeredNames, nil, nil, a.log, a.registry); err != nil {
		return nil, err
	}
	a.port.Handle("evidence", func(_ context.Context, _ string, body []byte) ([]byte, error) { return askedEvidence(a.prober, body) })
	a.port.Handle("resolve", func(ctx context.Context, _ string, body []byte) ([]byte, error) { return a.lookups.asked(ctx, body) })
	a.port.Handle("probe", func(ctx context.Context, _ string, body []byte) ([]byte, error) {
		return askedProbe(ctx, a.prober, a.find, body)
	})
	a.port.Handle("status", func(context.Context, string, []byte) ([]byte, error) {
		now := time.Now()
		st := policy.MemberStatus{Member: a.self(), Reachable: true, Version: a.opts.Version, Certificate: certificateOf(a.port.Identity(), now)}
		crashAlarm(&st.Amiss, a.crashes)
		blindness(&st.Amiss, a.references.Abstaining(), false)
		return json.Marshal(toldStatus{MemberStatus: st, At: now, Able: policy.FeatureLevel})
	})
	return a, nil
}

func (a *agentImpl) close() {
	for _, l := range []net.Listener{a.cluster, a.pages} {
		if l != nil {
			l.Close()
		}
	}
}

// Run probes until ctx is done or a new process has replaced this one.
func (a *agentImpl) Run(outer context.Context) error {
	work, ctx := errgroup.WithContext(outer)
	a.before.relieve()
	work.Go(func() error {
		if a.successor = claimed(ctx, a.opts.Succession, a.before, func() ([]*os.File, error) { return nil, nil }, a.log); a.successor != nil {
			return errSucceeded
		}
		return nil
	})
	work.Go(func() error { return a.port.Run(ctx) })
	if a.pages != nil {
		work.Go(func() error { return servePages(ctx, a.pages, a.registry, func() bool { return a.task.Load() != nil }) })
	}
	work.Go(func() error {
		if err := a.enter(ctx); err != nil {
			if ctx.Err() != nil {
				return nil
			}
			return err
		}
		work.Go(func() error { a.crashes.Run(ctx); return nil })
		work.Go(func() error { return a.crashes.Do(ctx, a.prober.Run) })
		work.Go(func() error { return a.references.Run(ctx) })
		work.Go(func() error { return a.lookups.Run(ctx) })
		work.Go(func() error { return a.report(ctx) })
		work.Go(func() error { return every(ctx, upkeepEvery, func() { a.keepUp(ctx) }) })
		defer a.asking.Wait()
		return every(ctx, attendEvery, func() { a.attend(ctx) })
	})
	err := work.Wait()
	if errors.Is(err, errSucceeded) {
		if err = nil; !standIn(outer, a.successor, func() {}) && outer.Err() == nil {
			err = errors.New("the replacement process exited (see its log); restart the agent")
		}
	}
	return err
}

// Agent is a cluster member that only probes. It holds neither the state nor the cluster key, and serves no DNS.
type Agent struct{ impl *agentImpl }

// NewAgent opens an agent's data directory and listeners. Nothing runs until Run, and an error leaves nothing open.
func NewAgent(cfg Config, opts Options) (*Agent, error) {
	impl, err := newAgent(cfg, agentOptions{
		Token: opts.Token, Version: opts.Version, Log: opts.Log, Before: opts.Before, Answers: opts.Answers, Succession: opts.Succession,
	})
	if err != nil {
		return nil, err
	}
	return &Agent{impl}, nil
}

// Run probes until ctx is done or a new process has replaced this one.
func (a *Agent) Run(ctx context.Context) error { return a.impl.Run(ctx) }

// self returns the agent's member record, as its configuration describes it.
func (a *agentImpl) self() policy.Member {
	m := policy.Member{
		Node: a.cfg.Node, Region: a.cfg.Region, Cluster: a.cfg.Cluster.Advertise, Feature: policy.FeatureLevel, Agent: true, Budget: a.cfg.Probing.Budget,
	}
	if id := a.id.Load(); id != nil {
		m.ID = *id
	}
	return m
}

// enter loads the agent's identity, or obtains one by joining the cluster.
func (a *agentImpl) enter(ctx context.Context) error {
	id, err := a.keeper.read(nodeIDFile)
	if err != nil {
		return err
	}
	if id != nil {
		return a.assume(string(id))
	}
	if a.opts.Token == "" {
		return policy.Errorf(policy.Invalid, "joining needs a cluster token in MERIDIAN_TOKEN; an admin can create one with meridian token create %s --role node", a.cfg.Node)
	}
	reserved, err := a.keeper.reserve()
	if err != nil {
		return err
	}
	began := time.Now()
	return joining(ctx, a.cfg.Cluster.Join, func(addr string) (final bool, err error) {
		if err = a.joinAt(ctx, addr, reserved); err == nil {
			return true, nil
		}
		err = fmt.Errorf("joining at %s: %w", addr, err)
		if hopeless(err, began) {
			return true, err
		}
		a.log.Warn("this agent has not joined yet; retrying", "error", err)
		return false, err
	})
}

// joinAt makes one attempt to join through the node at addr, and stores the certificate that it issues.
func (a *agentImpl) joinAt(ctx context.Context, addr, id string) error {
	key, csr, err := newRequest(id)
	if err != nil {
		return err
	}
	m := a.self()
	reply, err := peer.Join(ctx, addr, a.opts.Token, peer.JoinRequest{
		NodeID: id, NodeLabel: m.Node, Region: m.Region, ClusterAddr: m.Cluster, CSR: csr, Feature: m.Feature, Agent: true, Budget: m.Budget,
	})
	if err != nil {
		return err
	}
	if err := a.keeper.keep(id, reply.ClusterID, reply.CA, reply.Certificate, key, nil); err != nil {
		return err
	}
	if err := a.assume(id); err != nil {
		return err
	}
	a.log.Info("this agent has joined the cluster", "cluster", reply.ClusterID, "at", addr)
	return a.keeper.remove(nextIDFile)
}

// assume reads the certificate for id from the data directory and starts using it.
func (a *agentImpl) assume(id string) error {
	identity, err := a.keeper.identity(id)
	if err != nil {
		return err
	}
	if identity == nil || !identity.Agent {
		return policy.Errorf(policy.Conflict, "%s is not the data directory of an agent; give this one an empty directory, and MERIDIAN_TOKEN", a.cfg.DataDir)
	}
	a.id.Store(&id)
	a.port.SetIdentity(identity)
	return nil
}

// nodes returns the cluster addresses to contact: those in the last assignment, then those in cluster.join.
func (a *agentImpl) nodes() (addrs []string) {
	seen := map[string]bool{}
	add := func(addr string) {
		if !seen[addr] {
			seen[addr] = true
			addrs = append(addrs, addr)
		}
	}
	if t := a.task.Load(); t != nil {
		for _, m := range t.Nodes {
			add(m.Cluster)
		}
	}
	for _, addr := range a.cfg.Cluster.Join {
		add(addr)
	}
	return addrs
}

// attend asks the next node for the agent's assignment, in the background. It skips a node that has not answered the
// last request, so a hung node delays nothing.
func (a *agentImpl) attend(ctx context.Context) {
	addrs := a.nodes()
	a.turn++
	addr := addrs[a.turn%len(addrs)]
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.asked[addr] || a.removed {
		return
	}
	a.asked[addr] = true
	ask := assignmentRequest{}
	if t := a.task.Load(); t != nil {
		ask.Have = t.Digest
	}
	a.asking.Go(func() {
		limit, cancel := context.WithTimeout(ctx, assignmentWithin)
		defer cancel()
		var next assignment
		err := callJSON(limit, a.port, addr, "assignment", ask, &next)
		a.mu.Lock()
		defer a.mu.Unlock()
		delete(a.asked, addr)
		if ctx.Err() == nil {
			a.answered(addr, next, err)
		}
	})
}

// answered applies a node's response to an assignment request. It ignores assignments older than the current one,
// because nodes may lag.
func (a *agentImpl) answered(addr string, next assignment, err error) {
	old := a.task.Load()
	switch {
	case a.removed: // a lagging node must not revive the agent
		return
	case policy.KindOf(err) == policy.Conflict: // the agent is no longer a member
		a.removed = true
		a.log.Error("this agent was removed from the cluster and has stopped probing. To add it back, start it with an empty data directory and MERIDIAN_TOKEN", "said by", addr)
		a.task.Store(nil)
		a.prober.SetChecks(nil)
		return
	case err != nil:
		if time.Since(a.attended) > lostAfter {
			a.attended = time.Now()
			a.log.Warn("no probe assignment received recently; check whether this agent was removed (meridian cluster status)", "last asked", addr, "error", err)
		}
		return
	}
	a.attended = time.Now()
	if next.Same || old != nil && next.At.Before(old.At) {
		return
	}
	if old == nil || old.Digest != next.Digest {
		a.log.Info("probe assignment", "checks", len(next.Checks), "nodes", len(next.Nodes), "index", next.At.Index)
	}
	a.task.Store(&next)
	a.prober.SetChecks(next.Checks)
	targets := make([]string, len(next.Nodes))
	for i, m := range next.Nodes {
		targets[i] = m.Cluster
	}
	a.references.SetTargets(targets)
}

// report sends the agent's opinions to every node until ctx is done.
func (a *agentImpl) report(ctx context.Context) error {
	r := reporter{
		octets: reportOctets(a.registry),
		members: func() []policy.Member {
			if t := a.task.Load(); t != nil {
				return t.Nodes
			}
			return nil
		},
		changed: a.prober.Changed(), take: func(policy.Report) {},
		table: func() policy.Report {
			r := a.prober.Report()
			r.Vantage = *a.id.Load()
			if t := a.task.Load(); t != nil {
				r.Roles = t.Roles
			}
			return r
		},
		send: func(ctx context.Context, addr string, body []byte) error {
			reply, err := a.port.Call(ctx, addr, "report", body)
			a.prober.Suspect(relayedKeys(reply))
			return err
		},
	}
	return r.Run(ctx)
}

// keepUp announces changes in the agent's member record, and renews its certificate when that is due.
func (a *agentImpl) keepUp(ctx context.Context) {
	t := a.task.Load()
	if t == nil {
		return
	}
	m := a.self()
	if m.Absent = t.Self.Absent; !reflect.DeepEqual(m, t.Self) { // only the leader decides absence
		a.anywhere(ctx, "sending this agent's details to the cluster", func(ctx context.Context, addr string) error {
			return callJSON(ctx, a.port, addr, "announce", m, nil)
		})
	}
	if time.Until(a.port.Identity().Expires()) <= renewAt {
		a.anywhere(ctx, "renewing this agent's certificate", a.renew)
	}
}

// anywhere calls do for one node after another until it succeeds. what describes the action in the log.
func (a *agentImpl) anywhere(ctx context.Context, what string, do func(ctx context.Context, addr string) error) {
	var err error
	for _, addr := range a.nodes() {
		limit, cancel := context.WithTimeout(ctx, 5*time.Second)
		err = do(limit, addr)
		cancel()
		if err == nil || ctx.Err() != nil {
			return
		}
	}
	a.log.Warn(what+"; retrying", "error", err)
}

// renew has the node at addr issue a new certificate, and starts using it.
func (a *agentImpl) renew(ctx context.Context, addr string) error {
	next, err := a.keeper.renew(*a.id.Load(), func(csr []byte) ([]byte, error) { return a.port.Call(ctx, addr, "renew", csr) })
	if err == nil {
		a.port.SetIdentity(next)
	}
	return err
}

// secret returns the value of a secret in the current assignment.
func (a *agentImpl) secret(name string) (string, error) {
	if t := a.task.Load(); t != nil {
		if v, ok := t.Secrets[name]; ok {
			return v, nil
		}
	}
	return "", fmt.Errorf("there is no secret %q", name)
}

// find returns the assigned check with the given ID, or nil.
func (a *agentImpl) find(id string) *policy.Check {
	if t := a.task.Load(); t != nil {
		for i := range t.Checks {
			if t.Checks[i].ID == id {
				return &t.Checks[i]
			}
		}
	}
	return nil
}
