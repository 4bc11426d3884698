package membership

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/host/atomicfile"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/trust"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/journal"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// Recovery rebuilds a one-node cluster from a node's data directory, after the majority has been lost permanently. The
// node must be stopped, and cannot start until the Recovery is closed.
type Recovery struct {
	cfg     nodeconfig.Config
	log     *slog.Logger
	dir     *datadir.Dir
	remains *raftstore.SalvagedLog

	id       string // the node's new ID
	former   string // the ID that it had, if its key is intact
	identity *peer.Identity
	port     *peer.Port
	others   []RecoveryPeer
	refusing string // the address of a running node with which it cannot authenticate, or ""
	stop     func()
}

// RecoveryPeer is another node of the cluster that is being recovered.
type RecoveryPeer struct {
	policy.Member
	Answers bool // it responded, and the other fields come from it
	epoch   uint64
	stuck   bool // like this node, it cannot apply the log, so its vote, its leader and its later entries are of no use
	raftstore.Standing
}

// NewRecovery reads a node's data and contacts the other nodes. It returns an error if recovery is unnecessary or would
// lose data, and changes nothing.
func NewRecovery(ctx context.Context, cfg nodeconfig.Config, log *slog.Logger) (_ *Recovery, err error) {
	r := &Recovery{cfg: cfg, log: log, dir: datadir.New(cfg.DataDir), id: datadir.RandomID(), stop: func() {}}
	defer func() {
		if err != nil {
			r.Close()
		}
	}()

	if cfg.Role == nodeconfig.RoleAgent {
		return nil, apierr.Errorf(apierr.Invalid, "%s is an agent and has no state to recover a cluster from", cfg.Node)
	}
	if cfg.Edge {
		return nil, apierr.Errorf(apierr.Invalid, `%s is an edge, and recovery would make it the only voter. Recover on a voter, unless none is left or this edge has newer changes. In that case, remove "edge: true" from node.yaml, and try again`, cfg.Node)
	}
	if _, err := os.Stat(r.dir.Path(datadir.RecoveredDir)); err == nil {
		return nil, apierr.Errorf(apierr.Conflict, "the cluster in the data directory %s is already recovered; start the node (meridian serve)", cfg.DataDir)
	}

	listener, err := net.Listen("tcp", cfg.Cluster.Listen) // fails if the node runs, and keeps it from starting
	if err != nil {
		return nil, fmt.Errorf("cannot listen on the cluster port: %w; stop the node first, or check cluster.listen", err)
	}

	r.stop = func() { _ = listener.Close() }
	if err := r.readState(); err != nil {
		return nil, err
	}
	if err := r.openPort(listener); err != nil {
		return nil, err
	}

	r.queryPeers(ctx)
	if slices.ContainsFunc(r.others, func(m RecoveryPeer) bool { return m.Led && !m.stuck }) { // its leader may have died a moment ago
		select {
		case <-time.After(raftstore.LeaderContactTimeout):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		r.queryPeers(ctx)
	}
	return r, r.checkNeeded()
}

// readState finds the newest state in the journal and Raft's files.
func (r *Recovery) readState() error {
	if err := r.dir.LoadKey(); err != nil {
		return err
	}
	if _, err := os.Stat(r.dir.Path(datadir.JournalDir)); err != nil {
		return fmt.Errorf("there is no node data in %s: %w", r.cfg.DataDir, err)
	}

	_, journalled, err := journal.Open(r.dir.Path(datadir.JournalDir), r.log)
	if err != nil {
		return err
	}
	if r.remains, err = raftstore.Salvage(r.dir.Path(datadir.RaftDir), journalled, r.log); err != nil {
		return err
	}
	if r.remains.State.Cluster.ID == "" {
		return apierr.Errorf(apierr.NotFound, "%s contains no cluster state", r.cfg.DataDir)
	}

	return nil
}

// queryPeers asks for the status of the nodes listed in the state, the saved roster and cluster.join.
func (r *Recovery) queryPeers(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()

	s := r.remains.State
	old, _ := r.dir.Read(datadir.NodeIDFile)
	r.others = nil
	addrs := slices.Concat(r.cfg.Cluster.Join, trust.SavedAddrs(r.dir))
	for _, m := range find.Nodes(s, string(old)) {
		if m.Node != r.cfg.Node {
			r.others = append(r.others, RecoveryPeer{Member: m})
			addrs = append(addrs, m.Cluster)
		}
	}
	slices.Sort(addrs)

	var mu sync.Mutex
	var all sync.WaitGroup
	for _, addr := range slices.Compact(addrs) {
		if addr == r.cfg.Cluster.Advertise {
			continue
		}

		all.Go(func() {
			reply, err := peer.Ask(ctx, r.port, addr, rpc.CallStatus, rpc.StatusRequest{})
			if err != nil {
				if refusesKey(ctx, addr, err) {
					mu.Lock()
					defer mu.Unlock()
					r.refusing = addr
				}
				return
			}

			at := RecoveryPeer{Member: reply.Member, Answers: true, epoch: reply.Published.Epoch}
			at.Standing, _ = raftstore.QueryStatus(ctx, r.port, addr)
			at.Cluster = addr
			at.stuck = at.Stopped && r.remains.Stopped() && reply.Applied <= s.Index

			mu.Lock()
			defer mu.Unlock()
			r.others = append(slices.DeleteFunc(r.others, func(m RecoveryPeer) bool { return m.ID == at.ID }), at)
		})
	}

	all.Wait()
	slices.SortFunc(r.others, func(a, b RecoveryPeer) int { return strings.Compare(a.Node, b.Node) })
}

// checkNeeded returns an error if the cluster is still alive or already recovered, or if another node has newer data.
func (r *Recovery) checkNeeded() error {
	if r.refusing != "" {
		return apierr.Errorf(apierr.Conflict, "a node of this cluster runs at %s, but does not accept this node's key, so the cluster may still be alive. "+
			"If it is, replace this node. Otherwise stop or block the other one, and try again", r.refusing)
	}

	s := r.remains.State
	voters := 0
	liveVoters := 0

	if r.remains.Short == nil && !IsEdge(r.dir, s, false) { // a node with incomplete data cannot vote
		liveVoters++
	}

	for _, m := range find.Nodes(s, "") {
		if m.Voter {
			voters++
		}
	}

	for _, m := range r.others {
		if was, _ := s.Members.Get(m.ID); m.Answers && was.Voter && !m.stuck {
			liveVoters++
		}
		if m.epoch > s.Epoch {
			return apierr.Errorf(apierr.Conflict, "%s at %s reports that the cluster is already recovered: start this node to join it", m.Node, m.Cluster)
		}
	}

	if liveVoters > voters/2 && slices.ContainsFunc(r.others, func(m RecoveryPeer) bool { return !m.Edge }) {
		return apierr.Errorf(apierr.Conflict, "recovery is not needed: %d of %d nodes are available, which is a majority. Start this node, or replace it if its data is damaged", liveVoters, voters)
	}

	for _, m := range r.others {
		if m.stuck {
			continue
		}
		if m.Led { // its majority may consist of nodes unknown here
			return apierr.Errorf(apierr.Conflict, "the cluster is still running: %s at %s has a leader. Start this node, or replace it", m.Node, m.Cluster)
		}
		if m.Last > r.remains.Last && m.Edge {
			return apierr.Errorf(apierr.Conflict, `edge %s at %s has newer changes than this node, so recovering here would lose them: `+
				`remove "edge: true" from its node.yaml and recover the cluster there, then start this node to join it. `+
				`To give those changes up, stop that edge and try again`, m.Node, m.Cluster)
		}
		if m.Last > r.remains.Last {
			return apierr.Errorf(apierr.Conflict, "node %s at %s has newer changes than this node, so recovering here would lose them: recover the cluster there, then start this node to join it", m.Node, m.Cluster)
		}
	}
	return nil
}

// State returns the newest state that the node has.
func (r *Recovery) State() *policy.State { return r.remains.State }

// Short returns the reason that State may be older than what the node once had, or nil.
func (r *Recovery) Short() error { return r.remains.Short }

// Others returns the other nodes, sorted by label.
func (r *Recovery) Others() []RecoveryPeer { return r.others }

// NeedsToken reports whether the recovered cluster would refuse the key of the node with an ID, because it missed a rekey.
func (r *Recovery) NeedsToken(id string) bool {
	c := r.remains.State.Cluster
	key, recorded := c.MemberKeys[id]
	return recorded && key.Generation < c.Generation()
}

// Close releases the data directory and cluster port, so that the node can start.
func (r *Recovery) Close() {
	r.stop()
	if r.remains != nil {
		r.remains.Close()
	}
}

// Run writes the data of the new cluster beside the node's existing data, which it leaves untouched. The node's next
// start swaps them.
func (r *Recovery) Run() error {
	s := r.remains.State
	member := MemberRecord(r.cfg, r.id)
	member.Voter = true

	reason := "the majority was lost"
	if r.remains.Stopped() {
		reason = "a change could not be applied"
	}

	next, out, err := change.Apply(s, change.RecoveredIndex(s, time.Now().UnixNano()), change.Change{
		Actor: "node/" + r.cfg.Node, Reason: reason,
		Clock: raftstore.ClockNow(r.dir.Path(datadir.RaftDir), s.Clock, r.log),
		Body:  change.RecoverCluster{Member: member, Public: r.identity.PublicKey(), Former: r.former},
	})
	if err == nil && out.Refused != nil {
		err = out.Refused
	}
	if err != nil {
		return err
	}

	return stageRecovery(r.dir, r.id, func(staging *datadir.Dir) error {
		if err := staging.StoreIdentity(r.identity); err != nil {
			return err
		}
		if err := raftstore.BootstrapFromState(staging.Path(datadir.RaftDir), r.id, member.Cluster, next, r.log); err != nil {
			return err
		}
		if err := raftstore.CopyClock(r.dir.Path(datadir.RaftDir), staging.Path(datadir.RaftDir)); err != nil {
			return err
		}
		if err := journal.Write(staging.Path(datadir.JournalDir), next, r.log); err != nil {
			return err
		}
		return journal.CopyFallback(r.dir.Path(datadir.JournalDir), staging.Path(datadir.JournalDir))
	})
}

// stageRecovery prepares the data that the next start swaps in, for a node that will then have the given ID. fill
// writes the journal and Raft's log. An error leaves nothing behind.
func stageRecovery(dir *datadir.Dir, id string, fill func(staging *datadir.Dir) error) (err error) {
	staging := datadir.New(dir.Path(datadir.RecoveringDir))
	if err := os.RemoveAll(staging.Root()); err != nil { // left by an interrupted run
		return err
	}
	defer func() {
		if err != nil {
			err = errors.Join(fmt.Errorf("nothing has been changed: %w", err), os.RemoveAll(staging.Root()))
		}
	}()

	if err := fill(staging); err != nil {
		return err
	}
	if err := staging.Write(datadir.ServerIDFile, []byte(id)); err != nil {
		return err
	}
	if err := raftstore.CopyClockOffset(dir.Path(datadir.RaftDir), staging.Path(datadir.RaftDir)); err != nil {
		return err
	}
	if err := chownLike(staging.Root(), dir.Root()); err != nil {
		return err
	}
	if err := atomicfile.SyncDir(staging.Root()); err != nil {
		return err
	}
	if err := os.Rename(staging.Root(), dir.Path(datadir.RecoveredDir)); err != nil {
		return err
	}

	return atomicfile.SyncDir(dir.Root())
}

// chownLike gives everything in dir the owner of from. Recovery may run as root, while the node runs as its own user.
func chownLike(dir, from string) error {
	info, err := os.Stat(from)
	if err != nil {
		return err
	}

	owner, ok := info.Sys().(*syscall.Stat_t)
	if !ok || os.Getuid() != 0 {
		return nil
	}

	return filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return os.Lchown(path, int(owner.Uid), int(owner.Gid))
	})
}
