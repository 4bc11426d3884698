package node

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/raftstore"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// authorityKey is the name under which the cluster authority's key is sealed.
const authorityKey = "cluster-ca"

// takePart makes this node part of its cluster and keeps it there until ctx ends, or until it is removed.
func (n *Node) takePart(ctx context.Context) error {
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
		n.updateProbes()
		return nil
	}
	return err
}

// runStore runs Raft under one id. It ends with errLeft when the node is to have another.
func (n *Node) runStore(outer context.Context) error {
	ctx, cancel := context.WithCancel(outer)
	defer cancel()
	bootstrap, joined, err := n.enter(ctx)
	if err != nil {
		if ctx.Err() != nil {
			return nil
		}
		return err
	}
	initial := n.State()
	if initial.Index == 0 || n.publisher.distrusts() {
		initial = nil
	}
	registry := prometheus.NewRegistry()
	store, err := raftstore.Open(raftstore.Config{
		Dir: n.keeper.path(raftDir), ServerID: n.id(), LocalAddr: n.cfg.Cluster.Advertise,
		Streams: n.port.Streams(), Calls: n.port, Logger: n.log, Registry: registry,
		Bootstrap: bootstrap, Initial: initial, Joined: joined, Hold: bootstrap == nil, Multiplier: n.cfg.Cluster.RaftMultiplier,
		OnCommit: func(c raftstore.Commit) {
			n.journal.Append(c.Index, c.Data, c.State)
			n.transfers.Saw(c.State)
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
	case <-n.leaving: // that was the id before
	default:
	}
	n.store.Store(store)
	done := make(chan error, 1)
	go func() { done <- store.Run(ctx) }()
	led := make(chan error, 1)
	go func() { led <- store.Lead(ctx, n.lead) }()
	var beside sync.WaitGroup
	defer beside.Wait()
	defer cancel()
	beside.Go(func() { n.regainKey(ctx) })
	changed := store.Watch(ctx)
	serving := false
	for {
		held := store.Held()
		n.adopt(store.State())
		if !held {
			n.publisher.release()
		}
		if !serving && store.State().Cluster.ID != "" { // before that there is nothing to join, and no token to know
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

// report sends this node's opinions to the others, from when it has an identity.
func (n *Node) report(ctx context.Context) error {
	r := reporter{
		octets: reportOctets(n.registry), members: n.others, changed: n.prober.Changed(), take: n.takeReport,
		table: func() policy.Report {
			r := n.prober.Report()
			r.Vantage, r.Roles = n.id(), n.State().Feature >= policy.FeatureRoles
			return r
		},
		send: func(ctx context.Context, addr string, body []byte) error {
			_, err := n.port.Call(ctx, addr, "report", body)
			n.turnedAway(err, addr)
			return err
		},
	}
	return r.Run(ctx)
}

// lead is the leader's duties.
func (n *Node) lead(ctx context.Context, _ uint64) {
	store := n.store.Load()
	d := duties{
		actor: "node/" + n.cfg.Node, state: store.State, clock: store.Clock, propose: store.Propose, hearing: n.hearing,
		checks: &n.checks, promote: n.promote, upgrade: &n.upgrade, seal: n.keeper.Seal, log: n.log,
	}
	var told sync.WaitGroup
	defer told.Wait()
	told.Go(func() { n.fetching.lead(ctx, &d) })
	told.Go(func() { d.drills(ctx, n) })
	told.Go(func() { d.raiseSerials(ctx, n.dns.SigningTime) })
	told.Go(func() { n.tendSignings(ctx, &d) })
	told.Go(func() { _ = every(ctx, resolveEvery, func() { n.resolve(ctx, &d) }) })
	told.Go(func() { d.handovers(ctx, n.switchover) })
	told.Go(func() { n.notifier.Lead(ctx, n.Changed) })
	d.run(ctx)
}

// promote gives a vote to nodes that have caught up, and follows those that have moved.
func (n *Node) promote(ctx context.Context) error {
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

// enter gives the node its identity: the one it has, a new cluster's, or one
// from the nodes it joins. It does not return before it has one.
func (n *Node) enter(ctx context.Context) (bootstrap *change.Change, joined bool, err error) {
	id, votes := n.keeper.memberID(idFile), raftstore.Remembers(n.keeper.path(raftDir))
	identity, damage := n.identify(id)
	if identity != nil && votes {
		n.assume(identity)
		n.restoreID(identity.NodeID)
		return nil, false, nil
	}
	fresh := !votes && identity == nil && damage == nil && n.State().Index == 0 && n.keeper.key() == nil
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
	if votes { // under its own id, for which it needs a certificate
		return nil, false, n.seek(ctx, id)
	}
	return nil, true, n.seek(ctx, "")
}

// assume makes an identity this node's own.
func (n *Node) assume(id *peer.Identity) {
	n.serverID.Store(&id.NodeID)
	n.port.SetIdentity(id)
}

// bereft says what this node lacks to be a member as before. It answers by what it has.
func (n *Node) bereft(identity *peer.Identity, votes bool, damage error) {
	text := fmt.Sprintf("the Raft log (%s) and this node's voting record are gone, so its id cannot be reused", n.keeper.path(raftDir))
	if votes {
		text = fmt.Sprintf("the key or certificate of the cluster port (%s) cannot be used", n.keeper.path(tlsDir))
		if damage != nil {
			text += fmt.Sprintf(" (%v)", damage)
		}
	}
	if identity != nil {
		n.assume(identity) // until it has another it is who it was, and its reports count
	}
	switch {
	case len(n.others())+len(n.cfg.Cluster.Join) == 0:
		text += "; it knows no other node of its cluster; " + forlorn
	case identity != nil:
		text += "; it will use its certificate to rejoin with a new id once it reaches another node"
	case n.opts.Token == "":
		text += "; " + n.replacement()
	}
	n.trouble.Store(&text)
	n.log.Error(text)
}

// lost has this node join again when its id is of no use any more.
func (n *Node) lost(why error) {
	if len(n.others())+len(n.cfg.Cluster.Join) > 0 { // what it knew of the others may be lost as well
		n.rejoin(why.Error())
		return
	}
	text := forlorn
	n.trouble.Store(&text)
}

// forlorn is what helps a node that is of no use to its cluster, and has no other to turn to.
const forlorn = "to rebuild a cluster from its data, stop it, run meridian recover --config node.yaml, and start it again"

// replacement says how to replace this node by itself.
func (n *Node) replacement() string {
	return fmt.Sprintf("to replace this node, stop it, move %s away, and start it with cluster.join and a token in MERIDIAN_TOKEN (meridian token create %s --role node)", n.cfg.DataDir, n.cfg.Node)
}

// self is what this node says of itself to the cluster.
func (n *Node) self() policy.Member { return asMember(n.cfg, n.id()) }

// asMember is a node as the cluster records it.
func asMember(c Config, id string) policy.Member {
	return policy.Member{
		ID: id, Node: c.Node, Region: c.Region, Cluster: c.Cluster.Advertise, API: c.API.Listen,
		DNS: c.DNS.Listen, Feature: policy.FeatureLevel, Budget: c.Probing.Budget,
	}
}
