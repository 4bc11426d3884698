package node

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

	"github.com/meridian-gtm/meridian/cmd/meridian/node/journal"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/raftstore"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// Recovery rebuilds a one-node cluster from a node's data directory, after the majority has been lost permanently. The
// node must be stopped, and cannot start until the Recovery is closed.
type Recovery struct {
	cfg     Config
	log     *slog.Logger
	dir     *dataDir
	remains *raftstore.Remains

	id        string // the node's new ID
	cert, key []byte
	port      *peer.Port
	others    []Relative
	stop      func()
}

// Relative is another node of the cluster that is being recovered.
type Relative struct {
	policy.Member
	Answers bool // it responded, and the other fields come from it
	epoch   uint64
	raftstore.Standing
}

// NewRecovery reads a node's data and contacts the other nodes. It returns an error if recovery is unnecessary or would
// lose data, and changes nothing.
func NewRecovery(ctx context.Context, cfg Config, log *slog.Logger) (_ *Recovery, err error) {
	r := &Recovery{cfg: cfg, log: log, dir: newDataDir(cfg.DataDir), id: randomID(), stop: func() {}}
	defer func() {
		if err != nil {
			r.Close()
		}
	}()
	if cfg.Role == RoleAgent {
		return nil, policy.Errorf(policy.Invalid, "%s is an agent and has no state to recover a cluster from", cfg.Node)
	}
	if _, err := os.Stat(r.dir.path(recoveredDir)); err == nil {
		return nil, policy.Errorf(policy.Conflict, "%s is already recovered; start the node (meridian serve)", cfg.DataDir)
	}
	listener, err := net.Listen("tcp", cfg.Cluster.Listen) // fails if the node runs, and keeps it from starting
	if err != nil {
		return nil, fmt.Errorf("the cluster port: %w; stop the node first, or check cluster.listen", err)
	}
	r.stop = func() { _ = listener.Close() }
	if err := r.readState(); err != nil {
		return nil, err
	}
	if err := r.openPort(listener); err != nil {
		return nil, err
	}
	r.queryPeers(ctx)
	if slices.ContainsFunc(r.others, func(m Relative) bool { return m.Led }) { // its leader may have died a moment ago
		select {
		case <-time.After(raftstore.LedFor):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		r.queryPeers(ctx)
	}
	return r, r.checkNeeded()
}

// readState finds the newest state in the journal and Raft's files.
func (r *Recovery) readState() error {
	if err := r.dir.loadKey(); err != nil {
		return err
	}
	if _, err := os.Stat(r.dir.path(journalDir)); err != nil {
		return fmt.Errorf("there is no node data in %s: %w", r.cfg.DataDir, err)
	}
	_, journalled, err := journal.Open(r.dir.path(journalDir), r.log)
	if err != nil {
		return err
	}
	if r.remains, err = raftstore.Salvage(r.dir.path(raftDir), journalled, r.log); err != nil {
		return err
	}
	if r.remains.State.Cluster.ID == "" {
		return policy.Errorf(policy.NotFound, "%s contains no cluster state", r.cfg.DataDir)
	}
	return nil
}

// openPort issues the node's new identity, and starts a cluster port with it for calling the others.
func (r *Recovery) openPort(listener net.Listener) error {
	cluster := r.remains.State.Cluster
	authority := peer.Authority{ClusterID: cluster.ID, Certificate: cluster.CA}
	var err error
	if authority.Key, err = r.dir.unseal(authorityKeyName, cluster.CAKey); err != nil {
		return fmt.Errorf("%w; copy %s from any other node of the cluster", err, clusterKeyFile)
	}
	var csr []byte
	if r.key, csr, err = newKeyAndRequest(r.id); err != nil {
		return err
	}
	if r.cert, err = authority.Issue(csr, r.id); err != nil {
		return err
	}
	identity, err := peer.NewIdentity(r.id, cluster.ID, cluster.CA, r.cert, r.key)
	if err != nil {
		return err
	}
	if r.port, err = peer.New(peer.Config{Listener: listener, Identity: identity, Logger: r.log}); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = r.port.Run(ctx)
	}()
	r.stop = func() { cancel(); <-ended }
	return nil
}

// queryPeers asks for the status of the nodes listed in the state and in cluster.join.
func (r *Recovery) queryPeers(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	s := r.remains.State
	old, _ := r.dir.read(nodeIDFile)
	r.others = nil
	addrs := slices.Clone(r.cfg.Cluster.Join)
	for _, m := range nodeMembers(s, string(old)) {
		if m.Node != r.cfg.Node {
			r.others = append(r.others, Relative{Member: m})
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
			var reply statusReply
			if callJSON(ctx, r.port, addr, "status", struct{}{}, &reply) != nil {
				return
			}
			at := Relative{Member: reply.Member, Answers: true, epoch: reply.Published.Epoch}
			at.Standing, _ = raftstore.Ask(ctx, r.port, addr)
			at.Cluster = addr
			mu.Lock()
			defer mu.Unlock()
			r.others = append(slices.DeleteFunc(r.others, func(m Relative) bool { return m.ID == at.ID }), at)
		})
	}
	all.Wait()
	slices.SortFunc(r.others, func(a, b Relative) int { return strings.Compare(a.Node, b.Node) })
}

// checkNeeded returns an error if the cluster is still alive or already recovered, or if another node has newer data.
func (r *Recovery) checkNeeded() error {
	s, voters, living := r.remains.State, 0, 0
	if r.remains.Short == nil { // a node with incomplete data cannot vote
		living++
	}
	for _, m := range nodeMembers(s, "") {
		if m.Voter {
			voters++
		}
	}
	for _, m := range r.others {
		if was, _ := s.Members.Get(m.ID); m.Answers && was.Voter {
			living++
		}
		if m.epoch > s.Epoch {
			return policy.Errorf(policy.Conflict, "%s at %s reports that the cluster is already recovered: start this node to join it", m.Node, m.Cluster)
		}
	}
	if living > voters/2 && len(r.others) > 0 {
		return policy.Errorf(policy.Conflict, "recovery is not needed: %d of %d nodes are available, which is a majority. Start this node, or replace it if its data is damaged", living, voters)
	}
	for _, m := range r.others {
		if m.Led { // its majority may consist of nodes unknown here
			return policy.Errorf(policy.Conflict, "the cluster is still running: %s at %s has a leader. Start this node, or replace it", m.Node, m.Cluster)
		}
		if m.Last > r.remains.Last {
			return policy.Errorf(policy.Conflict, "%s at %s has newer changes than this node: recover the cluster there, then start this node to join it", m.Node, m.Cluster)
		}
	}
	return nil
}

// State returns the newest state that the node has.
func (r *Recovery) State() *policy.State { return r.remains.State }

// Short returns the reason that State may be older than what the node once had, or nil.
func (r *Recovery) Short() error { return r.remains.Short }

// Others returns the other nodes, sorted by label.
func (r *Recovery) Others() []Relative { return r.others }

// Close releases the data directory and cluster port, so that the node can start.
func (r *Recovery) Close() {
	r.stop()
	if r.remains != nil {
		r.remains.Close()
	}
}

// A recovery writes to recoveringDir, and renames it to recoveredDir when it is complete.
const (
	recoveredDir  = "recovered"
	recoveringDir = "recovered.new"
)

// Run writes the data of the new cluster beside the node's existing data, which it leaves untouched. The node's next
// start swaps them.
func (r *Recovery) Run() (err error) {
	s := r.remains.State
	member := memberRecord(r.cfg, r.id)
	member.Voter = true
	next, out, err := change.Apply(s, change.RecoveredIndex(s, time.Now().UnixNano()), change.Change{
		Actor: "node/" + r.cfg.Node, Reason: "the majority was lost", Body: change.RecoverCluster{Member: member},
	})
	if err == nil && out.Refused != nil {
		err = out.Refused
	}
	if err != nil {
		return err
	}
	made := newDataDir(r.dir.path(recoveringDir))
	if err := os.RemoveAll(made.root()); err != nil { // left by an interrupted run
		return err
	}
	defer func() {
		if err != nil {
			err = errors.Join(fmt.Errorf("nothing has been changed: %w", err), os.RemoveAll(made.root()))
		}
	}()
	if err := made.saveIdentity(r.id, s.Cluster.ID, s.Cluster.CA, r.cert, r.key, nil); err != nil {
		return err
	}
	if err := made.write(serverIDFile, []byte(r.id)); err != nil {
		return err
	}
	if err := raftstore.Found(made.path(raftDir), r.id, member.Cluster, next, r.log); err != nil {
		return err
	}
	if err := journal.Write(made.path(journalDir), next, r.log); err != nil {
		return err
	}
	if err := chownLike(made.root(), r.cfg.DataDir); err != nil {
		return err
	}
	if err := syncDir(made.root()); err != nil {
		return err
	}
	if err := os.Rename(made.root(), r.dir.path(recoveredDir)); err != nil {
		return err
	}
	return syncDir(r.cfg.DataDir)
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

// isLeftBehind reports whether the cluster was recovered without a member. Unlike a removed member, it may rejoin.
func isLeftBehind(s *policy.State, id string) bool {
	at, ok := s.Removed.Get(id)
	return ok && at == policy.LeftBehind
}

// applyRecovery swaps in the data that a recovery has written, if any, and keeps the old data aside. If it is interrupted,
// the next call continues.
func (d *dataDir) applyRecovery() error {
	made := newDataDir(d.path(recoveredDir))
	if _, err := os.Stat(made.rootPath); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	for _, part := range []string{raftDir, tlsDir, journalDir} {
		if _, err := os.Stat(made.path(part)); errors.Is(err, os.ErrNotExist) {
			continue // already moved
		}
		if err := os.Rename(d.path(part), made.path(part+".before")); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
		if err := os.Rename(made.path(part), d.path(part)); err != nil {
			return err
		}
	}
	if err := errors.Join(syncDir(made.rootPath), syncDir(d.rootPath)); err != nil {
		return err
	}
	return os.Rename(made.rootPath, d.path("before-recovery-"+time.Now().UTC().Format("20060102T150405.000")))
}
