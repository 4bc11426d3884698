package membership

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/trust"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/raftstore"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// enrollTimeout is how long an enrolling node tries to be admitted, and then waits to be called. It outlasts an
// election, and the silence after which a dead node's name is free.
const enrollTimeout = 15 * time.Second

// ErrNotCalled means that a node was admitted, but that the cluster could not connect to it.
var ErrNotCalled = errors.New("the other nodes cannot connect to this one")

// Enrollment prepares the data of a new node before its first start, which then needs neither bootstrap nor a token.
// The data takes effect with Commit, as a whole or not at all.
type Enrollment struct {
	Config  nodeconfig.Config // the node's, but with the directory in which the data is prepared
	Members []policy.Member   // of the cluster, including this node; set by Join

	// Memory is the number of bytes that the node may use, or 0. If that would leave the configuration little or no room,
	// Join first calls TooSmall with the figures, and goes on only if that returns nil.
	Memory   int64
	TooSmall func(figures string) error

	dir  *datadir.Dir
	lock *os.File
}

// ClusterID returns the ID of the cluster to which a data directory belongs, or "" if there is none.
func ClusterID(dataDir string) (string, error) {
	dir := datadir.New(dataDir)
	if dir.ReadID(datadir.RemovedFile) != "" {
		return "", fmt.Errorf("this node was removed from its cluster; stop it, move the content of %s away, and run meridian join", dataDir)
	}

	id, err := dir.Read(datadir.ClusterIDFile)
	if id == nil && err == nil {
		id, err = dir.Read(filepath.Join(datadir.EnrolledDir, datadir.ClusterIDFile))
	}
	return string(id), err
}

// NewEnrollment locks a data directory, which must hold no cluster's data, and discards any unfinished enrollment.
func NewEnrollment(cfg nodeconfig.Config) (*Enrollment, error) {
	if err := os.MkdirAll(cfg.DataDir, 0o700); err != nil {
		return nil, err
	}

	lock, err := os.Open(cfg.DataDir)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		lock.Close()
		return nil, fmt.Errorf("cannot lock %s: %w; is another meridian init or join running?", cfg.DataDir, err)
	}

	e := &Enrollment{Config: cfg, dir: datadir.New(cfg.DataDir), lock: lock}
	e.Config.DataDir = e.dir.Path(datadir.EnrollingDir)
	if err := e.begin(); err != nil {
		e.Close()
		return nil, err
	}
	return e, nil
}

// begin checks that the data directory is unused, and creates an empty directory in it.
func (e *Enrollment) begin() error {
	names, err := e.lock.Readdirnames(0)
	if err != nil {
		return err
	}

	journal, _ := os.ReadDir(e.dir.Path(datadir.JournalDir)) // it need not exist
	for _, name := range names {
		harmless := slices.Contains(startupFiles, name) || name == datadir.NextIDFile
		if !harmless || (name == datadir.JournalDir && len(journal) > 0) {
			return fmt.Errorf("a new node needs an empty data directory, but %s contains %s; "+
				"move its content away, or choose another with --data-dir", e.dir.Root(), name)
		}
	}

	if err := os.RemoveAll(e.Config.DataDir); err != nil {
		return err
	}
	return os.Mkdir(e.Config.DataDir, 0o700)
}

// Join has the node at addr admit this one, and checks that the cluster can connect to it. It returns the number of
// nodes, including this one. Raft does not run, so the node becomes a voter only after its first start. If the first
// attempt fails and Join keeps trying, it calls retrying with the reason.
func (e *Enrollment) Join(ctx context.Context, addr, token string, retrying func(error)) (nodes int, err error) {
	listener, err := net.Listen("tcp", e.Config.Cluster.Listen)
	if err != nil {
		return 0, err
	}

	port, stop, err := StartPort(peer.Config{Listener: listener, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return 0, err
	}
	defer stop()

	id := datadir.RandomID()
	key, csr, err := datadir.NewKeyAndRequest(id)
	if err != nil {
		return 0, err
	}

	reply, err := e.request(ctx, addr, token, joinRequest(e.Config, id, csr), retrying)
	if err != nil {
		return 0, err
	}

	e.Members = reply.Members
	if err := checkVoters(ctx, addr, e.Config.Node, key, reply); err != nil {
		return 0, err
	}

	limit, cancel := context.WithTimeout(ctx, enrollTimeout)
	defer cancel()
	if _, ok := port.AwaitCluster(limit); !ok {
		return 0, cancelJoin(ctx, addr, e.Config.Node, key, reply, ErrNotCalled)
	}

	nodes = 1
	for _, m := range reply.Members {
		if !m.Agent && m.Node != e.Config.Node {
			nodes++
		}
	}

	dir := datadir.New(e.Config.DataDir)
	return nodes, errors.Join(
		trust.SaveJoin(dir, id, key, reply),
		raftstore.CreateLog(dir.Path(datadir.RaftDir)), // or the node would think that it has lost its votes
		dir.Write(datadir.ServerIDFile, []byte(id)),
	)
}

// request asks for admission until it is granted or finally refused, or for enrollTimeout.
func (e *Enrollment) request(ctx context.Context, addr, token string, r peer.JoinRequest, retrying func(error)) (reply peer.JoinReply, err error) {
	var first sync.Once
	try := func() error {
		began := time.Now()
		return RetryJoin(ctx, func() []string { return []string{addr} }, func(addr string) (final bool, err error) {
			reply, err = peer.Join(ctx, addr, token, r)
			final = err == nil || lacksMemory(err) || apierr.KindOf(err) == apierr.Invalid || time.Since(began) > enrollTimeout
			if !final {
				first.Do(func() { retrying(err) })
			}
			return final, err
		})
	}

	if e.TooSmall != nil {
		r.CheckMemory = e.Memory
	}
	if err = try(); r.CheckMemory == 0 || !lacksMemory(err) {
		return reply, err
	}
	if err := e.TooSmall(err.Error()); err != nil {
		return reply, err
	}

	r.CheckMemory = 0
	err = try()
	return reply, err
}

// lacksMemory reports whether a join was refused because of peer.JoinRequest.CheckMemory.
func lacksMemory(err error) bool {
	refusal, ok := errors.AsType[*apierr.Error](err)
	return ok && refusal.GetCode() == message.NoMemory
}

// Commit gives the prepared data to the owner of the data directory, and moves it into place. It generates the
// backups' passphrase if the configuration names [datadir.PassphraseFile].
func (e *Enrollment) Commit() error {
	if e.Config.Backup.PassphraseFile == e.dir.Path(datadir.PassphraseFile) {
		if err := datadir.New(e.Config.DataDir).WritePassphrase(); err != nil {
			return err
		}
	}

	if err := chownLike(e.Config.DataDir, e.dir.Root()); err != nil {
		return err
	}
	if err := os.Rename(e.Config.DataDir, e.dir.Path(datadir.EnrolledDir)); err != nil {
		return err
	}
	return e.dir.ApplyEnrollment()
}

// Close discards any data that was not committed, and unlocks the data directory.
func (e *Enrollment) Close() {
	_ = os.RemoveAll(e.Config.DataDir) // the next enrollment tries again
	e.lock.Close()
}

// StartPort runs a cluster port outside a node, until stop is called.
func StartPort(cfg peer.Config) (port *peer.Port, stop func(), err error) {
	if port, err = peer.New(cfg); err != nil {
		return nil, nil, err
	}

	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = port.Run(ctx) // its calls report their own errors
	}()

	return port, func() {
		cancel()
		<-ended
	}, nil
}
