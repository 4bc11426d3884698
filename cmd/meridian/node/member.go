package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/raftstore"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// authorityKey is the name under which the key of the cluster's certificate authority is sealed.
const authorityKey = "cluster-ca"

// ownID holds this node's member ID, which changes when it rejoins. The zero value is a node that has not joined.
type ownID struct{ p atomic.Pointer[string] }

// get returns the ID, or "" if there is none yet.
func (i *ownID) get() string {
	if p := i.p.Load(); p != nil {
		return *p
	}
	return ""
}

// set replaces the ID.
func (i *ownID) set(id string) { i.p.Store(&id) }

// servingGate controls whether the node serves its state.
type servingGate interface {
	release()
	stop()
	distrust()
	distrusts() bool
	wait(ctx context.Context, index uint64) (time.Time, error)
}

// liveness knows when each member last sent a report.
type liveness interface {
	ages() map[string]policy.Duration
	silence(id string) time.Duration
}

// managerConfig holds the dependencies of a [Manager].
type managerConfig struct {
	cfg      Config
	token    string            // the admin token at bootstrap, or the join token; may be empty
	notify   func(line string) // shows the operator a new admin token; may be nil
	terminal bool              // the token itself may be shown, not only its path

	id        *ownID // set by the Manager
	state     func() *policy.State
	keeper    *keeper
	journal   *nodeJournal
	port      *peer.Port
	peers     *rpcClient
	publisher servingGate
	reports   liveness
	leaders   *leaderTracker
	log       *slog.Logger
	registry  *prometheus.Registry

	onState   func(*policy.State)                     // receives the store's visible state whenever that may have changed
	onCommit  func(*policy.State)                     // receives the state after every commit
	onRemoved func()                                  // called once Raft has stopped after this node's removal
	lead      func(context.Context, *raftstore.Store) // runs the leader's duties until the term ends
}

// manager makes a node a member of its cluster and keeps it one. It owns the Raft store.
type manager struct {
	managerConfig

	store         atomic.Pointer[raftstore.Store] // nil while Raft is not running
	trouble       atomic.Pointer[string]          // why the node is not taking part, or how to repair it
	joining       atomic.Bool                     // the node is joining with its token
	leaving       chan string                     // carries the reason for a rejoin
	wrong         atomic.Bool                     // the state has diverged, so the rejoin must discard it
	recovered     atomic.Pointer[string]          // address of a node whose cluster was recovered without this one
	out           chan struct{}                   // closed when the node is removed from the cluster
	withdrawn     sync.Once
	turned        sync.Once
	met           whereabouts
	announcements seldom
}

// newManager returns a Manager. Nothing happens until its Run methods are called.
func newManager(cfg managerConfig) *manager {
	return &manager{managerConfig: cfg, leaving: make(chan string, 1), out: make(chan struct{})}
}

// raft returns the Raft store, or nil while Raft is not running.
func (n *manager) raft() *raftstore.Store { return n.store.Load() }

// remedy returns the recorded explanation of why the node is not taking part, if there is one.
func (n *manager) remedy() (text string, ok bool) {
	if p := n.trouble.Load(); p != nil {
		return *p, true
	}
	return "", false
}

// catchingUp reports whether the node is not following the log, because it is starting, behind or removed.
func (n *manager) catchingUp() bool {
	store := n.store.Load()
	return store == nil || store.Held() || n.expelled()
}

// splitAlarms raises an alarm for each node that belongs to a diverged copy of this cluster.
func (n *manager) splitAlarms(a *policy.Amiss) { n.met.amiss(a) }

// takePart makes this node a member of its cluster and runs Raft, rejoining when necessary, until ctx is done or the
// node is removed.
func (n *manager) takePart(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		select {
		case <-n.out:
			cancel()
		case <-ctx.Done():
		}
	}()
	err := errLeft
	for errors.Is(err, errLeft) && !n.expelled() {
		err = n.runStore(ctx)
	}
	if n.expelled() {
		n.onRemoved()
		return nil
	}
	return err
}

// runStore runs Raft under one member ID. It returns errLeft if the node must rejoin under another.
func (n *manager) runStore(outer context.Context) error {
	ctx, cancel := context.WithCancel(outer)
	defer cancel()
	bootstrap, joined, err := n.enter(ctx)
	if err != nil {
		if ctx.Err() != nil {
			return nil
		}
		return err
	}
	initial := n.state()
	if initial.Index == 0 || n.publisher.distrusts() {
		initial = nil
	}
	registry := prometheus.NewRegistry()
	store, err := raftstore.Open(raftstore.Config{
		Dir: n.keeper.path(raftDir), ServerID: n.id.get(), LocalAddr: n.cfg.Cluster.Advertise,
		Streams: n.port.Streams(), Calls: n.port, Logger: n.log, Registry: registry,
		Bootstrap: bootstrap, Initial: initial, Joined: joined, Hold: bootstrap == nil, Multiplier: n.cfg.Cluster.RaftMultiplier,
		OnCommit: func(c raftstore.Commit) {
			n.journal.Append(c.Index, c.Data, c.State)
			n.onCommit(c.State)
		},
		OnRestore: n.journal.Replace,
		OnLost:    n.lost,
		Where:     n.where,
	})
	if err != nil {
		return err
	}
	if err := n.registry.Register(registry); err != nil {
		return err
	}
	defer n.registry.Unregister(registry)
	select {
	case <-n.leaving: // drop a request that concerned the previous ID
	default:
	}
	n.store.Store(store)
	done := make(chan error, 1)
	go func() { done <- store.Run(ctx) }()
	led := make(chan error, 1)
	go func() { led <- store.Lead(ctx, func(ctx context.Context, _ uint64) { n.lead(ctx, store) }) }()
	var beside sync.WaitGroup
	defer beside.Wait()
	defer cancel()
	beside.Go(func() { n.regainKey(ctx) })
	changed := store.Watch(ctx)
	serving := false
	for {
		held := store.Held()
		n.onState(store.State())
		if !held {
			n.publisher.release()
		}
		if !serving && store.State().Cluster.ID != "" { // until then there is no cluster to join, and no token
			n.port.ServeJoin(n.join, n.joinKeys)
			n.port.ServeRejoin(n.takeBack)
			n.answerKey()
			serving = true
		}
		select {
		case <-changed:
		case err := <-done:
			cancel()
			return errors.Join(err, <-led)
		case why := <-n.leaving:
			cancel()
			if err := errors.Join(<-done, <-led); err != nil {
				n.log.Error("stopping Raft", "error", err)
			}
			return n.leave(outer, why)
		}
	}
}

// report sends this node's opinions to the other nodes until ctx is done.
func (n *Node) report(ctx context.Context) error {
	r := reporter{
		octets: reportOctets(n.registry), members: n.members.others, changed: n.vantage.prober.Changed(), take: n.vantage.takeReport,
		table: func() policy.Report {
			r := n.vantage.prober.Report()
			r.Vantage, r.Roles = n.id.get(), n.State().Feature >= policy.FeatureRoles
			return r
		},
		send: func(ctx context.Context, addr string, body []byte) error {
			_, err := n.port.Call(ctx, addr, "report", body)
			n.members.turnedAway(err, addr)
			return err
		},
	}
	return r.Run(ctx)
}

// lead runs all of the leader's duties until ctx is done.
func (n *Node) lead(ctx context.Context, store *raftstore.Store) {
	term := &leaderTerm{actor: n.actor(), state: store.State, clock: store.Clock, propose: store.Propose, log: n.log}
	roller := &cookieRoller{leaderTerm: term, seal: n.keeper.Seal}
	d := duties{leaderTerm: term, hearing: n.vantage.hearing, checks: n.vantage.checks, promote: n.members.promote, upgrade: &n.upgrade, rollCookies: roller.roll}
	var tasks sync.WaitGroup
	defer tasks.Wait()
	tasks.Go(func() { n.fetching.lead(ctx, term) })
	tasks.Go(func() { newDriller(term, n.drillEnv).run(ctx) })
	tasks.Go(func() { raiseSerials(ctx, term, n.dns.SigningTime) })
	tasks.Go(func() { n.signing.tendSignings(ctx, term) })
	tasks.Go(func() { _ = every(ctx, resolveEvery, func() { n.hostnames.resolve(ctx, term) }) })
	tasks.Go(func() { handovers(ctx, term, n.switcher.switchover) })
	tasks.Go(func() { n.notifier.Lead(ctx, n.Changed) })
	d.run(ctx)
}

// promote is the leader's duty to maintain Raft's configuration. It updates moved addresses, removes replaced members,
// and promotes nodes that have caught up.
func (n *manager) promote(ctx context.Context) error {
	if err := errors.Join(n.relocate(ctx), n.dismiss(ctx)); err != nil {
		return err
	}
	store := n.store.Load()
	s := store.State()
	for _, server := range store.PromoteReady(ctx) {
		m, ok := s.Members.Get(server.ID)
		if !ok {
			continue
		}
		if err := store.AddVoter(ctx, m.ID, m.Cluster); err != nil {
			return err
		}
		n.log.Info("a node has caught up and is now a voter", "member", m.Node)
	}
	voters := map[string]bool{}
	for _, server := range store.Status().Servers {
		voters[server.ID] = server.Voter
	}
	for id, m := range s.Members.All {
		if m.Voter || !voters[id] {
			continue
		}
		m.Voter = true
		if _, err := store.Propose(ctx, change.Change{Actor: "node/" + n.cfg.Node, Body: change.PutMember{Member: m}}); err != nil {
			return err
		}
	}
	return nil
}

// enter blocks until the node has an identity: its stored one, that of a new cluster, or one obtained by joining.
// bootstrap is the first change of a new cluster, and joined reports that the ID is new to an existing one.
func (n *manager) enter(ctx context.Context) (bootstrap *change.Change, joined bool, err error) {
	id, votes := n.keeper.memberID(idFile), raftstore.Remembers(n.keeper.path(raftDir))
	identity, damage := n.identify(id)
	if identity != nil && votes {
		n.assume(identity)
		n.restoreID(identity.NodeID)
		return nil, false, nil
	}
	fresh := !votes && identity == nil && damage == nil && n.state().Index == 0 && n.keeper.key() == nil
	if fresh {
		if err := n.port.DeclareVacant(); err != nil {
			return nil, false, err
		}
	}
	if n.cfg.Cluster.Bootstrap && fresh {
		if wanted, err := n.wanted(ctx); err != nil {
			return nil, false, err
		} else if !wanted {
			bootstrap, err = n.found()
			return bootstrap, false, err
		}
	}
	if !fresh {
		n.bereft(identity, votes, damage)
	}
	if votes { // keep the ID, and get only a new certificate
		return nil, false, n.seek(ctx, id)
	}
	return nil, true, n.seek(ctx, "")
}

// assume starts using an identity.
func (n *manager) assume(id *peer.Identity) {
	n.id.set(id.NodeID)
	n.port.SetIdentity(id)
}

// bereft logs that the Raft log or the cluster certificate is unusable, and how to recover. The node keeps serving its
// last state.
func (n *manager) bereft(identity *peer.Identity, votes bool, damage error) {
	text := fmt.Sprintf("the Raft log (%s) and this node's voting record are gone, so its id cannot be reused", n.keeper.path(raftDir))
	if votes {
		text = fmt.Sprintf("the key or certificate of the cluster port (%s) cannot be used", n.keeper.path(tlsDir))
		if damage != nil {
			text += fmt.Sprintf(" (%v)", damage)
		}
	}
	if identity != nil {
		n.assume(identity) // keep the old identity until there is a new one, so that its reports count
	}
	switch {
	case len(n.others())+len(n.cfg.Cluster.Join) == 0:
		text += "; it knows no other node of its cluster; " + forlorn
	case identity != nil:
		text += "; it will use its certificate to rejoin with a new id once it reaches another node"
	case n.token == "":
		text += "; " + n.replacement()
	}
	n.trouble.Store(&text)
	n.log.Error(text)
}

// lost handles the loss of Raft's data: the node rejoins under a new ID if it knows any other node.
func (n *manager) lost(why error) {
	if len(n.others())+len(n.cfg.Cluster.Join) > 0 { // its list of members may be lost too
		n.rejoin(why.Error())
		return
	}
	text := forlorn
	n.trouble.Store(&text)
}

// forlorn is the remedy for a node that cannot run Raft and knows no other node.
const forlorn = "to rebuild a cluster from its data, stop it, run meridian recover --config node.yaml, and start it again"

// replacement returns instructions for replacing this node with an empty one on the same machine.
func (n *manager) replacement() string {
	return fmt.Sprintf("to replace this node, stop it, move %s away, and start it with cluster.join and a token in MERIDIAN_TOKEN (meridian token create %s --role node)", n.cfg.DataDir, n.cfg.Node)
}

// self returns this node's member record, as its configuration describes it.
func (n *manager) self() policy.Member { return asMember(n.cfg, n.id.get()) }

// asMember returns the member record of a node with the given configuration and ID.
func asMember(c Config, id string) policy.Member {
	return policy.Member{
		ID: id, Node: c.Node, Region: c.Region, Cluster: c.Cluster.Advertise, API: c.API.Listen,
		DNS: c.DNS.Listen, Feature: policy.FeatureLevel, Budget: c.Probing.Budget,
	}
}
