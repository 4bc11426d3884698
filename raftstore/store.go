package raftstore

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/meridian-gtm/meridian/policy"
)

// Store is one node's replica of the state, with its Raft server.
type Store struct {
	cfg     Config
	log     *slog.Logger
	raftLog *raftLog
	board   *board
	metrics *metrics

	unsaved atomic.Bool              // the last raft snapshot could not be written
	running atomic.Pointer[instance] // nil while Raft is not open
	reign   atomic.Pointer[reign]    // nil while this node is not the leader
	moved   signal                   // fires when running, leaderTerm or the known leader changes
	places  chan struct{}            // a semaphore that bounds proposals in flight

	mu      sync.Mutex
	problem string    // why Raft is not open
	heard   time.Time // with a leader, as of the last Raft instance
	ready   readiness
}

// maxInFlight limits the proposals on one node that wait for a commit.
const maxInFlight = 256

// Open validates cfg and returns a store. It does not access the disk until Run is called.
func Open(cfg Config) (*Store, error) {
	cfg = cfg.withDefaults()
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	s := &Store{
		cfg: cfg, log: cfg.Logger, raftLog: newRaftLog(cfg.Logger), board: newBoard(cfg),
		places: make(chan struct{}, maxInFlight), heard: time.Now(), problem: "Raft is starting",
	}
	s.ready.since = map[string]time.Time{}
	if err := s.register(cfg.Registry); err != nil {
		return nil, err
	}
	return s, nil
}

// Run keeps Raft running until ctx is done. Whenever the disk fails or hangs, it reopens Raft with a backoff of up to
// 10 s; Status reports the error meanwhile, and State stays available. Run fails only if another process has the
// directory open, or if a hanging disk keeps it from stopping within 5 s.
func (s *Store) Run(ctx context.Context) error {
	s.raftLog.stop.run.Store(&ctx)
	s.cfg.Calls.Handle(callPropose, s.answerPropose)
	s.cfg.Calls.Handle(callMember, s.answerMember)
	s.cfg.Calls.Handle(callStatus, s.answerStatus)
	defer func() {
		for _, name := range []string{callPropose, callMember, callStatus} {
			s.cfg.Calls.Handle(name, nil)
		}
	}()
	pause, mend := s.cfg.seams.backoff, false
	for {
		opened := time.Now()
		inst, err := s.open(ctx, mend)
		if err == nil {
			err = s.serve(ctx, inst)
		}
		if ctx.Err() != nil || errors.Is(err, errLocked) {
			s.down("this node is stopping")
			if ctx.Err() != nil && !errors.Is(err, errStuck) {
				return nil
			}
			return err
		}
		if mend && errors.Is(err, errLogLost) && s.cfg.OnLost != nil {
			s.cfg.OnLost(err)
		}
		mend = mendable(err)
		s.down(err.Error())
		s.metrics.reopens.Inc()
		if time.Since(opened) > time.Minute {
			pause = s.cfg.seams.backoff
		}
		s.log.Error("Raft is down; serving the current state while reopening it", "error", err, "in", pause)
		select {
		case <-ctx.Done():
		case <-time.After(pause/2 + rand.N(pause/2+1)):
		}
		pause = min(2*pause, 10*time.Second)
	}
}

// setProblem records why Raft is not open, for Status.
func (s *Store) down(why string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.problem = why
}

// instance is one run of Raft, from opening to shutdown.
type instance struct {
	raft     *raft.Raft
	fsm      *fsm
	guard    *guard
	last     uint64 // the log's last index when it was opened
	trans    raft.Transport
	ended    chan struct{} // closed when the instance stops, to release waiting calls
	nudge    chan struct{} // requests a barrier after commits
	inFlight atomic.Int64
	group    sync.WaitGroup // the goroutines started by runInstance and its tasks
}

// openInstance opens the disk and Raft, repairing the log first if repair is set. It does so in a separate goroutine,
// which may panic or be ended by the guard. If the disk hangs, that goroutine is abandoned stopTimeout after ctx is
// done, and later closes whatever it has opened.
func (s *Store) open(ctx context.Context, mend bool) (*instance, error) {
	type result struct {
		inst *instance
		err  error
	}
	opened, left := make(chan result), make(chan struct{})
	go func() {
		inst := &instance{ended: make(chan struct{}), nudge: make(chan struct{}, 1)}
		r := result{err: errors.New("opening Raft ended early")}
		defer func() { // runs on Goexit too
			if p := recover(); p != nil {
				r.err = fmt.Errorf("opening Raft: panic: %v", p)
				if err, ok := p.(error); ok {
					r.err = fmt.Errorf("opening Raft: %w", err)
				}
			}
			if r.err != nil {
				if inst.guard != nil && inst.guard.poisoned() != nil {
					r.err = inst.guard.poisoned()
				}
				s.cleanup(inst)
			}
			select {
			case opened <- r:
			case <-left:
				if r.err == nil {
					s.cleanup(inst)
				}
			}
		}()
		if err := s.build(inst, mend); err != nil {
			r.err = err
			return
		}
		r = result{inst: inst}
	}()
	select {
	case r := <-opened:
		return r.inst, r.err
	case <-ctx.Done():
	}
	late := time.NewTimer(stopWait)
	defer late.Stop()
	select {
	case r := <-opened:
		return r.inst, r.err
	case <-late.C:
		close(left)
		return nil, fmt.Errorf("%w: it was being opened", errStuck)
	}
}

// initInstance opens the parts of an instance one by one, so that closeInstance can close a partial one.
func (s *Store) build(inst *instance, mend bool) error {
	if err := os.MkdirAll(s.cfg.Dir, 0o700); err != nil {
		return fmt.Errorf("making Raft's directory: %w", err)
	}
	d, err := openDisk(s.cfg.Dir)
	if err != nil {
		return fmt.Errorf("opening Raft's log in %s: %w", s.cfg.Dir, err)
	}
	if s.cfg.seams.disk != nil {
		d = s.cfg.seams.disk(d)
	}
	inst.guard = newGuard(d)
	files, err := openSnapshots(s.cfg.Dir, s.raftLog)
	if err != nil {
		return fmt.Errorf("opening the raft snapshots in %s: %w", s.cfg.Dir, err)
	}
	snaps := snapshots{files, inst.guard, &s.unsaved}
	inst.trans = s.transport(inst)
	if mend {
		if err := survive(func() error { return s.mend(d, files, inst.trans) }); err != nil {
			return err
		}
	}
	existing, err := raft.HasExistingState(inst.guard, inst.guard, snaps)
	if err != nil {
		return err
	}
	if !existing && s.State().Index > 0 && !s.cfg.Joined {
		return errLogLost
	}
	if existing && !s.cfg.Joined {
		if err := s.checkEnd(inst.guard, snaps); err != nil {
			return err
		}
	}
	if inst.last, err = inst.guard.LastIndex(); err != nil {
		return err
	}
	conf := s.cfg.raftConfig(s.raftLog)
	if !existing && s.cfg.Bootstrap != nil {
		self := raft.Server{Suffrage: raft.Voter, ID: conf.LocalID, Address: raft.ServerAddress(s.cfg.LocalAddr)}
		if err := raft.BootstrapCluster(conf, inst.guard, inst.guard, snaps, inst.trans, raft.Configuration{Servers: []raft.Server{self}}); err != nil {
			return fmt.Errorf("bootstrapping the cluster: %w", err)
		}
	}
	inst.fsm = newFSM(s.board)
	if existing && !s.cfg.Joined { // State came from this log, so any difference is damage to the log
		inst.fsm.state = s.State()
	}
	if s.cfg.Streams != nil {
		s.cfg.Streams.Mend()
	}
	inst.raft, err = raft.NewRaft(conf, inst.fsm, inst.guard, inst.guard, snaps, inst.trans)
	if err != nil {
		return fmt.Errorf("starting Raft in %s: %w", s.cfg.Dir, err)
	}
	return nil
}

// validateLogEnd returns an error if the log ends before the last entry that this node has applied.
func (s *Store) checkEnd(log raft.LogStore, snaps raft.SnapshotStore) error {
	last, err := log.LastIndex()
	if err != nil {
		return err
	}
	list, err := snaps.List()
	if err != nil {
		return err
	}
	if len(list) > 0 {
		last = max(last, list[0].Index)
	}
	if applied := s.State().Index; last < applied {
		return &damaged{last + 1, fmt.Errorf("the log ends before it, and the journal is at %d", applied)}
	}
	return nil
}

// ioTimeout is Raft's I/O deadline. It must cover a full AppendEntries over a slow link.
const ioTimeout = 10 * time.Second

func (s *Store) transport(inst *instance) raft.Transport {
	if s.cfg.seams.transport != nil {
		return s.cfg.seams.transport()
	}
	return &transport{
		NetworkTransport: raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
			Stream:  newLayer(s.cfg.Streams, s.cfg.LocalAddr),
			MaxPool: poolSize,
			Timeout: ioTimeout,
			Logger:  s.raftLog,
		}),
		where: s.cfg.Where, ended: inst.ended, follows: func(id raft.ServerID) bool { return s.running.Load() == inst && inst.replicatesTo(id) },
		answered: map[raft.ServerID]*signal{},
	}
}

// replicatesTo reports whether this node is the leader and id is in its configuration.
func (i *instance) replicatesTo(id raft.ServerID) bool {
	return i.raft.State() == raft.Leader &&
		slices.ContainsFunc(i.raft.GetConfiguration().Configuration().Servers, func(s raft.Server) bool { return s.ID == id })
}

// closeInstance closes the parts of an instance, in an order that lets each one end. It waits for Raft, and so blocks
// for as long as the disk hangs.
func (s *Store) cleanup(inst *instance) {
	if s.cfg.Streams != nil {
		s.cfg.Streams.Cut()
	}
	if c, ok := inst.trans.(raft.WithClose); ok {
		_ = c.Close()
	}
	if inst.raft != nil {
		_ = inst.raft.Shutdown().Error()
	}
	if inst.guard != nil {
		inst.guard.poison(errors.New("the Raft store is closed"))
		if err := survive(inst.guard.disk.Close); err != nil {
			s.log.Error("closing Raft's log", "error", err)
		}
	}
}

// noLeaderError returns an error that explains why no change can be proposed now.
func (s *Store) unavailable() error {
	st := s.Status()
	if st.Problem != "" {
		return policy.Errorf(policy.Unavailable, "no leader: %s", st.Problem)
	}
	return policy.Errorf(policy.Unavailable, "no leader: this node has had none for %v; a majority of the voters must be up and reach each other", st.LastContact.Round(100*time.Millisecond))
}
