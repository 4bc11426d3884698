package raftstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// Store is one node's replica of the state, with its Raft server.
type Store struct {
	cfg        Config
	log        *slog.Logger
	raftLogger *raftLogger
	holder     *stateHolder
	metrics    *metrics

	unsaved       atomic.Bool                // the last raft snapshot could not be written
	diskFault     atomic.Pointer[diskFault]  // the latest, or nil
	running       atomic.Pointer[instance]   // nil while Raft is not open
	leaderTerm    atomic.Pointer[leaderTerm] // nil while this node is not the leader
	changed       signal                     // fires when running, leaderTerm or the known leader changes
	proposalSlots chan struct{}              // a semaphore that bounds proposals in flight

	mu          sync.Mutex
	problem     string    // why Raft is not open
	lastContact time.Time // with a leader, as of the last Raft instance
	promotions  promotionTracker

	links     linkTable
	writes    diskMeter
	bulkBytes atomic.Uint64 // received in large messages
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
		cfg: cfg, log: cfg.Logger, raftLogger: newRaftLogger(cfg.Logger), holder: newStateHolder(cfg),
		proposalSlots: make(chan struct{}, maxInFlight), lastContact: time.Now(), problem: "Raft is starting",
	}
	s.promotions.since = map[string]time.Time{}

	if err := s.registerMetrics(cfg.Registry); err != nil {
		return nil, err
	}
	return s, nil
}

// Run keeps Raft running until ctx is done. Whenever the disk fails or hangs, it reopens Raft with a backoff of up to
// 10 s; Status reports the error meanwhile, and State stays available. Run fails only if another process has the
// directory open, if a hanging disk keeps it from stopping within 5 s, or with [ErrDiverged].
func (s *Store) Run(ctx context.Context) error {
	s.raftLogger.stop.run.Store(&ctx)
	peer.Handle(s.cfg.Calls, callPropose, s.handlePropose)
	peer.Handle(s.cfg.Calls, callRelay, s.handleRelay)
	peer.Handle(s.cfg.Calls, callMember, s.handleMembership)
	peer.Handle(s.cfg.Calls, callStatus, s.handleStatus)
	peer.Handle(s.cfg.Calls, callLinks, s.handleLinks)
	peer.Handle(s.cfg.Calls, callStepDown, s.handleStepDown)
	peer.Handle(s.cfg.Calls, callLog, s.handleLog)
	defer func() {
		for _, spec := range []peer.Spec{callPropose.Spec, callRelay.Spec, callMember.Spec, callStatus.Spec, callLinks.Spec, callStepDown.Spec, callLog.Spec} {
			s.cfg.Calls.Register(spec, nil)
		}
	}()

	backoff, repair := s.cfg.hooks.backoff, false
	for {
		opened := time.Now()
		inst, err := s.openInstance(ctx, repair)
		if err == nil {
			err = s.runInstance(ctx, inst)
		} else {
			s.recordDiskFault(nil, err.Error())
		}

		if ctx.Err() != nil || errors.Is(err, errLocked) {
			s.setProblem("this node is stopping")
			if ctx.Err() != nil && !errors.Is(err, errDiskHung) {
				return nil
			}
			return err
		}

		if errors.Is(err, ErrDiverged) {
			return err
		}

		deleted := errors.Is(err, ErrDeleted)
		if (deleted || (repair && errors.Is(err, errLogLost))) && s.cfg.OnLost != nil {
			s.cfg.OnLost(err)
		}
		if deleted { // a new file would lack this node's votes
			s.setProblem(err.Error())
			<-ctx.Done()
			return nil
		}

		repair = isRepairable(err)
		s.setProblem(err.Error())
		s.metrics.reopens.Inc()
		if time.Since(opened) > time.Minute {
			backoff = s.cfg.hooks.backoff
		}

		s.log.Error("Raft is down; serving the current state while reopening it", "error", err, "in", backoff)
		select {
		case <-ctx.Done():
		case <-time.After(backoff/2 + rand.N(backoff/2+1)):
		}
		backoff = min(2*backoff, 10*time.Second)
	}
}

// setProblem records why Raft is not open, for Status.
func (s *Store) setProblem(why string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.problem = why
}

// instance is one run of Raft, from opening to shutdown.
type instance struct {
	raft            *raft.Raft
	fsm             *fsm
	guard           *diskGuard
	lastIndexAtOpen uint64 // the log's last index when it was opened
	trans           raft.Transport
	campaign        campaign
	screen          screen
	ended           chan struct{} // closed when the instance stops, to release waiting calls
	barrierWanted   chan struct{} // requests a barrier after commits
	inFlight        atomic.Int64
	streams         atomic.Uint64  // how many other nodes have opened
	termRefused     atomic.Bool    // the first barrier of this term is refused because of a handover
	reloading       sync.Mutex     // held from reading Raft's reloadable configuration to writing it
	group           sync.WaitGroup // the goroutines started by runInstance and its tasks
}

// openInstance opens the disk and Raft, repairing the log first if repair is set. It does so in a separate goroutine,
// which may panic or be ended by the guard. If the disk hangs, that goroutine is abandoned stopTimeout after ctx is
// done, and later closes whatever it has opened.
func (s *Store) openInstance(ctx context.Context, repair bool) (*instance, error) {
	type result struct {
		inst *instance
		err  error
	}
	opened, abandoned := make(chan result), make(chan struct{})
	go func() {
		inst := &instance{ended: make(chan struct{}), barrierWanted: make(chan struct{}, 1)}
		inst.screen.waiting = make(chan leadership, 1)
		r := result{err: errors.New("starting Raft was aborted before it returned a result or an error")}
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
				s.closeInstance(inst)
			}

			select {
			case opened <- r:
			case <-abandoned:
				if r.err == nil {
					s.closeInstance(inst)
				}
			}
		}()

		if err := s.initInstance(inst, repair); err != nil {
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

	late := time.NewTimer(stopTimeout)
	defer late.Stop()

	select {
	case r := <-opened:
		return r.inst, r.err
	case <-late.C:
		close(abandoned)
		return nil, fmt.Errorf("%w: Raft was still opening its files when the node was told to stop", errDiskHung)
	}
}

// initInstance opens the parts of an instance one by one, so that closeInstance can close a partial one.
func (s *Store) initInstance(inst *instance, repair bool) error {
	if err := os.MkdirAll(s.cfg.Dir, 0o700); err != nil {
		return fmt.Errorf("making Raft's directory: %w", err)
	}

	d, err := openDisk(s.cfg.Dir)
	if err != nil {
		return fmt.Errorf("opening Raft's log in %s: %w", s.cfg.Dir, err)
	}
	if s.cfg.hooks.disk != nil {
		d = s.cfg.hooks.disk(d)
	}

	inst.guard = newDiskGuard(meteredDisk{d, &s.writes})
	if inst.guard.present, err = newPresenceCheck(filepath.Join(s.cfg.Dir, logFileName)); err != nil {
		return err
	}

	files, err := openSnapshots(s.cfg.Dir, s.raftLogger)
	if err != nil {
		return fmt.Errorf("opening the raft snapshots in %s: %w", s.cfg.Dir, err)
	}

	snaps := guardedSnapshots{files, inst.guard, s.recordUnsaved}
	inst.campaign.timeout = s.cfg.ElectionTimeout
	inst.campaign.candidate = func() bool { return s.running.Load() == inst && inst.raft.State() == raft.Candidate }
	inst.trans = s.newTransport(inst)
	if repair {
		if err := catchPanic(func() error { return s.repairLog(d, files, inst.trans) }); err != nil {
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
		if err := s.validateLogEnd(inst.guard, snaps); err != nil {
			return err
		}
	}

	if inst.lastIndexAtOpen, err = inst.guard.LastIndex(); err != nil {
		return err
	}

	conf := s.cfg.raftConfig(s.raftLogger)
	if !existing && s.cfg.Bootstrap != nil {
		self := raft.Server{Suffrage: raft.Voter, ID: conf.LocalID, Address: raft.ServerAddress(s.cfg.LocalAddr)}
		if err := raft.BootstrapCluster(conf, inst.guard, inst.guard, snaps, inst.trans, raft.Configuration{Servers: []raft.Server{self}}); err != nil {
			return fmt.Errorf("bootstrapping the cluster: %w", err)
		}
	}

	inst.fsm = newFSM(s.holder)
	inst.fsm.validated = cmp.Or(s.cfg.Validated, new(change.ValidationCache))
	if existing && !s.cfg.Joined { // State came from this log, so any difference is damage to the log
		inst.fsm.state = s.State()
		inst.fsm.last.Store(findApplied(d, files, inst.fsm.state))
	}

	inst.guard.checkCut = func(from uint64) error { return s.checkCut(inst, from) }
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
func (s *Store) validateLogEnd(log raft.LogStore, snaps raft.SnapshotStore) error {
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
		return &corruptEntryError{last + 1, fmt.Errorf("the Raft log is missing its newest entries: it ends before entry %d, which this node has already applied", applied)}
	}

	return nil
}

// ioTimeout is Raft's I/O deadline. A [pacedConn] extends it for large messages.
const ioTimeout = 10 * time.Second

// maxAppendsInFlight is how many AppendEntries a follower may have yet to answer. An idle leader sends one about every
// 75 ms, so with the library's default of two, a new entry would queue behind those on a long link.
const maxAppendsInFlight = 6

func (s *Store) newTransport(inst *instance) raft.Transport {
	if s.cfg.hooks.transport != nil {
		return s.cfg.hooks.transport()
	}

	t := &transport{
		NetworkTransport: raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
			Stream:  countingLayer{newStreamLayer(s.cfg.Streams, s.cfg.LocalAddr), &inst.streams, &s.bulkBytes},
			MaxPool: poolSize,
			Timeout: ioTimeout,
			Logger:  s.raftLogger,

			MaxRPCsInFlight: maxAppendsInFlight,
		}),
		resolve: s.cfg.Where, ended: inst.ended, replicatesTo: func(id raft.ServerID) bool { return s.running.Load() == inst && inst.replicatesTo(id) },
		heartbeats: map[raft.ServerID]*signal{}, campaign: &inst.campaign, idlePause: s.idlePause,
	}
	return &screenedTransport{t, func(rpc raft.RPC) bool { return s.admits(inst, rpc) }, make(chan raft.RPC)}
}

// replicatesTo reports whether this node is the leader and id is in its configuration.
func (i *instance) replicatesTo(id raft.ServerID) bool {
	return i.raft.State() == raft.Leader &&
		slices.ContainsFunc(i.raft.GetConfiguration().Configuration().Servers, func(s raft.Server) bool { return s.ID == id })
}

// closeInstance closes the parts of an instance, in an order that lets each one end. It waits for Raft, and so blocks
// for as long as the disk hangs.
func (s *Store) closeInstance(inst *instance) {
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
		if err := catchPanic(inst.guard.disk.Close); err != nil {
			s.log.Error("closing Raft's log", "error", err)
		}
	}
}

// noLeaderError returns an error that explains why no change can be proposed now.
func (s *Store) noLeaderError() error {
	st := s.Status()
	if st.Problem != "" {
		return apierr.Errorf(apierr.Unavailable, "no leader: %s", st.Problem)
	}

	for _, r := range s.links.reports(freshReport) {
		if r.Leader != "" && r.Leader != s.cfg.ServerID && r.Contact < LeaderContactTimeout && st.LastContact > 2*LeaderContactTimeout {
			return apierr.Errorf(apierr.Unavailable, "no leader: other nodes follow %s, which has not reached this one for %v; use another node, and check that this node's cluster port accepts connections", s.label(r.Leader), st.LastContact.Round(time.Second))
		}
	}
	return apierr.Errorf(apierr.Unavailable, "no leader: this node has had none for %v; a majority of the voters (Raft's voting nodes) must be up and reach each other", st.LastContact.Round(100*time.Millisecond))
}
