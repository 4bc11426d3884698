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

// authorityKeyName is the name under which the key of the cluster's certificate authority is sealed.
const authorityKeyName = "cluster-ca"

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
	markCorrupt()
	isCorrupt() bool
	wait(ctx context.Context, index uint64) (time.Time, error)
}

// liveness knows when each member last sent a report.
type liveness interface {
	ages() map[string]policy.Duration
	silence(id string) time.Duration
}

// managerConfig holds the dependencies of a [Manager].
type managerConfig struct {
	config   Config
	token    string            // the admin token at bootstrap, or the join token; may be empty
	notify   func(line string) // shows the operator a new admin token; may be nil
	terminal bool              // the token itself may be shown, not only its path

	id        *ownID // set by the Manager
	state     func() *policy.State
	dir       *dataDir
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

	store             atomic.Pointer[raftstore.Store] // nil while Raft is not running
	problemText       atomic.Pointer[string]          // why the node is not taking part, or how to repair it
	joining           atomic.Bool                     // the node is joining with its token
	rejoinReason      chan string                     // carries the reason for a rejoin
	diverged          atomic.Bool                     // the state has diverged, so the rejoin must discard it
	recoveredPeer     atomic.Pointer[string]          // address of a node whose cluster was recovered without this one
	removed           chan struct{}                   // closed when the node is removed from the cluster
	withdrawOnce      sync.Once
	recordRemovalOnce sync.Once
	discovery         peerDiscovery
	announceThrottle  memberThrottle
}

// newManager returns a Manager. Nothing happens until its Run methods are called.
func newManager(cfg managerConfig) *manager {
	return &manager{managerConfig: cfg, rejoinReason: make(chan string, 1), removed: make(chan struct{})}
}

// raftStore returns the Raft store, or nil while Raft is not running.
func (member *manager) raftStore() *raftstore.Store { return member.store.Load() }

// remedy returns the recorded explanation of why the node is not taking part, if there is one.
func (member *manager) remedy() (text string, ok bool) {
	if p := member.problemText.Load(); p != nil {
		return *p, true
	}
	return "", false
}

// catchingUp reports whether the node is not following the log, because it is starting, behind or removed.
func (member *manager) catchingUp() bool {
	store := member.store.Load()
	return store == nil || store.Held() || member.isRemoved()
}

// addSplitAlarms raises an alarm for each node that belongs to a diverged copy of this cluster.
func (member *manager) addSplitAlarms(a *policy.Amiss) { member.discovery.addAlarms(a) }

// run makes this node a member of its cluster and runs Raft, rejoining when necessary, until ctx is done or the
// node is removed.
func (member *manager) run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		select {
		case <-member.removed:
			cancel()
		case <-ctx.Done():
		}
	}()
	err := errRejoin
	for errors.Is(err, errRejoin) && !member.isRemoved() {
		err = member.runStore(ctx)
	}
	if member.isRemoved() {
		member.onRemoved()
		return nil
	}
	return err
}

// runStore runs Raft under one member ID. It returns errRejoin if the node must rejoin under another.
func (member *manager) runStore(outer context.Context) error {
	ctx, cancel := context.WithCancel(outer)
	defer cancel()
	bootstrap, joined, err := member.obtainIdentity(ctx)
	if err != nil {
		if ctx.Err() != nil {
			return nil
		}
		return err
	}
	initial := member.state()
	if initial.Index == 0 || member.publisher.isCorrupt() {
		initial = nil
	}
	registry := prometheus.NewRegistry()
	store, err := raftstore.Open(raftstore.Config{
		Dir: member.dir.path(raftDir), ServerID: member.id.get(), LocalAddr: member.config.Cluster.Advertise,
		Streams: member.port.Streams(), Calls: member.port, Logger: member.log, Registry: registry,
		Bootstrap: bootstrap, Initial: initial, Joined: joined, Hold: bootstrap == nil, Multiplier: member.config.Cluster.RaftMultiplier,
		OnCommit: func(c raftstore.Commit) {
			member.journal.Append(c.Index, c.Data, c.State)
			member.onCommit(c.State)
		},
		OnRestore: member.journal.Replace,
		OnLost:    member.handleLostLog,
		Where:     member.addressOf,
	})
	if err != nil {
		return err
	}
	if err := member.registry.Register(registry); err != nil {
		return err
	}
	defer member.registry.Unregister(registry)
	select {
	case <-member.rejoinReason: // drop a request that concerned the previous ID
	default:
	}
	member.store.Store(store)
	done := make(chan error, 1)
	go func() { done <- store.Run(ctx) }()
	hasLeader := make(chan error, 1)
	go func() { hasLeader <- store.Lead(ctx, func(ctx context.Context, _ uint64) { member.lead(ctx, store) }) }()
	var background sync.WaitGroup
	defer background.Wait()
	defer cancel()
	background.Go(func() { member.recoverClusterKey(ctx) })
	changed := store.Watch(ctx)
	serving := false
	for {
		held := store.Held()
		member.onState(store.State())
		if !held {
			member.publisher.release()
		}
		if !serving && store.State().Cluster.ID != "" { // until then there is no cluster to join, and no token
			member.port.ServeJoin(member.handleJoin, member.joinKeys)
			member.port.ServeRejoin(member.handleRejoin)
			member.serveClusterKey()
			serving = true
		}
		select {
		case <-changed:
		case err := <-done:
			cancel()
			return errors.Join(err, <-hasLeader)
		case why := <-member.rejoinReason:
			cancel()
			if err := errors.Join(<-done, <-hasLeader); err != nil {
				member.log.Error("stopping Raft", "error", err)
			}
			return member.abandonID(outer, why)
		}
	}
}

// runReporter sends this node's opinions to the other nodes until ctx is done.
func (n *Node) runReporter(ctx context.Context) error {
	r := reporter{
		bytesSent: newBytesCounter(n.registry), recipients: n.members.otherNodes, changed: n.vantage.prober.Changed(), deliverLocal: n.vantage.addReport,
		current: func() policy.Report {
			r := n.vantage.prober.Report()
			r.Vantage, r.Roles = n.id.get(), n.State().Feature >= policy.FeatureRoles
			return r
		},
		send: func(ctx context.Context, addr string, body []byte) error {
			_, err := n.port.Call(ctx, addr, "report", body)
			n.members.checkRemoved(err, addr)
			return err
		},
	}
	return r.Run(ctx)
}

// lead runs all of the leader's duties until ctx is done.
func (n *Node) lead(ctx context.Context, store *raftstore.Store) {
	term := &leaderTerm{actor: n.actor(), state: store.State, clock: store.Clock, propose: store.Propose, log: n.log}
	roller := &cookieRoller{leaderTerm: term, seal: n.dir.Seal}
	d := duties{leaderTerm: term, reports: n.vantage.reports, checks: n.vantage.checks, promote: n.members.reconcileVoters, upgrade: &n.upgradeTimer, rollCookies: roller.roll}
	var tasks sync.WaitGroup
	defer tasks.Wait()
	tasks.Go(func() { n.incoming.runRefresh(ctx, term) })
	tasks.Go(func() { newDrillRunner(term, n.drillEnv).run(ctx) })
	tasks.Go(func() { raiseSerials(ctx, term, n.dns.SigningTime) })
	tasks.Go(func() { n.signing.runRollovers(ctx, term) })
	tasks.Go(func() { _ = every(ctx, resolveInterval, func() { n.hostnames.commitResolutions(ctx, term) }) })
	tasks.Go(func() { runHandovers(ctx, term, n.switcher.switchover) })
	tasks.Go(func() { n.notifier.Lead(ctx, n.Changed) })
	d.run(ctx)
}

// reconcileVoters is the leader's duty to maintain Raft's configuration. It updates moved addresses, removes replaced members,
// and promotes nodes that have caught up.
func (m *manager) reconcileVoters(ctx context.Context) error {
	if err := errors.Join(m.updateRaftAddresses(ctx), m.removeReplacedMembers(ctx)); err != nil {
		return err
	}
	store := m.store.Load()
	s := store.State()
	for _, server := range store.PromoteReady(ctx) {
		member, ok := s.Members.Get(server.ID)
		if !ok {
			continue
		}
		if err := store.AddVoter(ctx, member.ID, member.Cluster); err != nil {
			return err
		}
		m.log.Info("a node has caught up and is now a voter", "member", member.Node)
	}
	voters := map[string]bool{}
	for _, server := range store.Status().Servers {
		voters[server.ID] = server.Voter
	}
	for id, member := range s.Members.All {
		if member.Voter || !voters[id] {
			continue
		}
		member.Voter = true
		if _, err := store.Propose(ctx, change.Change{Actor: "node/" + m.config.Node, Body: change.PutMember{Member: member}}); err != nil {
			return err
		}
	}
	return nil
}

// obtainIdentity blocks until the node has an identity: its stored one, that of a new cluster, or one obtained by joining.
// bootstrap is the first change of a new cluster, and joined reports that the ID is new to an existing one.
func (member *manager) obtainIdentity(ctx context.Context) (bootstrap *change.Change, joined bool, err error) {
	id, votes := member.dir.readID(serverIDFile), raftstore.Remembers(member.dir.path(raftDir))
	identity, damage := member.loadIdentity(id)
	if identity != nil && votes {
		member.useIdentity(identity)
		member.repairIDFiles(identity.NodeID)
		return nil, false, nil
	}
	fresh := !votes && identity == nil && damage == nil && member.state().Index == 0 && member.dir.key() == nil
	if fresh {
		if err := member.port.DeclareVacant(); err != nil {
			return nil, false, err
		}
	}
	if member.config.Cluster.Bootstrap && fresh {
		if wanted, err := member.shouldJoinExisting(ctx); err != nil {
			return nil, false, err
		} else if !wanted {
			bootstrap, err = member.bootstrapCluster()
			return bootstrap, false, err
		}
	}
	if !fresh {
		member.reportLostIdentity(identity, votes, damage)
	}
	if votes { // keep the ID, and get only a new certificate
		return nil, false, member.joinCluster(ctx, id)
	}
	return nil, true, member.joinCluster(ctx, "")
}

// useIdentity starts using an identity.
func (member *manager) useIdentity(id *peer.Identity) {
	member.id.set(id.NodeID)
	member.port.SetIdentity(id)
}

// reportLostIdentity logs that the Raft log or the cluster certificate is unusable, and how to recover. The node keeps serving its
// last state.
func (member *manager) reportLostIdentity(identity *peer.Identity, votes bool, damage error) {
	text := fmt.Sprintf("the Raft log (%s) and this node's voting record are gone, so its id cannot be reused", member.dir.path(raftDir))
	if votes {
		text = fmt.Sprintf("the key or certificate of the cluster port (%s) cannot be used", member.dir.path(tlsDir))
		if damage != nil {
			text += fmt.Sprintf(" (%v)", damage)
		}
	}
	if identity != nil {
		member.useIdentity(identity) // keep the old identity until there is a new one, so that its reports count
	}
	switch {
	case len(member.otherNodes())+len(member.config.Cluster.Join) == 0:
		text += "; it knows no other node of its cluster; " + recoverAdvice
	case identity != nil:
		text += "; it will use its certificate to rejoin with a new id once it reaches another node"
	case member.token == "":
		text += "; " + member.replacementAdvice()
	}
	member.problemText.Store(&text)
	member.log.Error(text)
}

// handleLostLog handles the loss of Raft's data: the node rejoins under a new ID if it knows any other node.
func (member *manager) handleLostLog(why error) {
	if len(member.otherNodes())+len(member.config.Cluster.Join) > 0 { // its list of members may be lost too
		member.rejoin(why.Error())
		return
	}
	text := recoverAdvice
	member.problemText.Store(&text)
}

// recoverAdvice is the remedy for a node that cannot run Raft and knows no other node.
const recoverAdvice = "to rebuild a cluster from its data, stop it, run meridian recover --config node.yaml, and start it again"

// replacementAdvice returns instructions for replacing this node with an empty one on the same machine.
func (member *manager) replacementAdvice() string {
	return fmt.Sprintf("to replace this node, stop it, move %s away, and start it with cluster.join and a token in MERIDIAN_TOKEN (meridian token create %s --role node)", member.config.DataDir, member.config.Node)
}

// ownRecord returns this node's member record, as its configuration describes it.
func (member *manager) ownRecord() policy.Member { return memberRecord(member.config, member.id.get()) }

// memberRecord returns the member record of a node with the given configuration and ID.
func memberRecord(c Config, id string) policy.Member {
	return policy.Member{
		ID: id, Node: c.Node, Region: c.Region, Cluster: c.Cluster.Advertise, API: c.API.Listen,
		DNS: c.DNS.Listen, Feature: policy.FeatureLevel, Budget: c.Probing.Budget,
	}
}
