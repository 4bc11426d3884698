package raftstore

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/policy"
)

// stateHolder holds this node's newest state, from the journal or from Raft, and notifies watchers when it changes. It
// never goes back to an older state (I-02): while a reopened Raft replays entries that it already has, nothing is
// published.
type board struct {
	log       *slog.Logger
	onCommit  func(Commit)
	onRestore func(*policy.State)
	state     atomic.Pointer[policy.State]
	clocks    func() Reading
	keeper    *Timekeeper
	sums      sums

	turn sync.Mutex    // serializes changes to the published state
	held bool          // states from Raft are not being published
	late *policy.State // the newest state that arrived during the hold, or nil

	mu       sync.Mutex
	watchers map[chan struct{}]struct{}
}

func newBoard(cfg Config) *board {
	b := &board{
		log: cfg.Logger, onCommit: cfg.OnCommit, onRestore: cfg.OnRestore, watchers: map[chan struct{}]struct{}{}, clocks: cfg.Clocks, held: cfg.Hold,
	}
	if b.clocks == nil {
		b.clocks = reader()
	}
	b.keeper = NewTimekeeper(b.clocks())
	s := cfg.Initial
	if s == nil {
		s = policy.NewState()
	}
	b.show(s)
	return b
}

// publish makes s the current state, and records its hash and clock.
func (b *board) show(s *policy.State) {
	b.state.Store(s)
	b.sums.add(s)
	b.keeper.Saw(s.Clock, b.clocks())
}

// advance publishes the state after one entry and calls OnCommit. If prev, the state before the entry, is not the
// published one, or during a hold, it acts like restore.
func (b *board) advance(prev *policy.State, c Commit) {
	b.turn.Lock()
	defer b.turn.Unlock()
	if b.held || b.state.Load() != prev {
		b.take(c.State)
		return
	}
	b.show(c.State)
	if b.onCommit != nil {
		b.hook("OnCommit", func() { b.onCommit(c) })
	}
	b.wake()
}

// restore publishes a state that does not directly follow the published one, if it is newer, and calls OnRestore.
func (b *board) restored(s *policy.State) {
	b.turn.Lock()
	defer b.turn.Unlock()
	b.take(s)
}

// hold stops publishing new states until release is called.
func (b *board) hold() {
	b.turn.Lock()
	defer b.turn.Unlock()
	b.held = true
}

// release ends a hold, and publishes the newest state that arrived during it.
func (b *board) release() {
	b.turn.Lock()
	defer b.turn.Unlock()
	s := b.late
	b.held, b.late = false, nil
	if s != nil {
		b.take(s)
	}
	b.wake()
}

func (b *board) holds() bool {
	b.turn.Lock()
	defer b.turn.Unlock()
	return b.held
}

// newest returns the newest state received, even if a hold keeps it unpublished.
func (b *board) reached() *policy.State {
	b.turn.Lock()
	defer b.turn.Unlock()
	if b.late != nil {
		return b.late
	}
	return b.state.Load()
}

// restoreLocked implements restore. The caller must hold publishMu.
func (b *board) take(s *policy.State) {
	shown := b.state.Load()
	at, next := shown.Position(), s.Position()
	if at == next {
		if shown.Hash() == s.Hash() {
			b.show(s) // replay has caught up, so the next entry follows this state
		} else {
			b.log.Error("this node's journal disagrees with the cluster's log; following the log from its next entry", "index", s.Index)
		}
	}
	if !at.Before(next) {
		return // a replay of entries that are already published
	}
	if b.held {
		if b.late == nil || b.late.Position().Before(next) { // a reopened Raft may replay older states
			b.late = s
		}
		return
	}
	b.show(s)
	if b.onRestore != nil {
		b.hook("OnRestore", func() { b.onRestore(s) })
	}
	b.wake()
}

// callHook calls one of the node's hooks and logs any panic, which on Raft's goroutine would end the process.
func (b *board) hook(name string, fn func()) {
	defer func() {
		if r := recover(); r != nil {
			b.log.Error("a hook of the replicated store panicked; this is a bug", "hook", name, "panic", r)
		}
	}()
	fn()
}

// notifyWatchers signals all watchers without blocking.
func (b *board) wake() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for ch := range b.watchers {
		select {
		case ch <- struct{}{}:
		default: // a signal is already pending
		}
	}
}

// watch registers a channel that is signaled after each publication, until stop is called.
func (b *board) watch() (ch chan struct{}, stop func()) {
	ch = make(chan struct{}, 1)
	b.mu.Lock()
	b.watchers[ch] = struct{}{}
	b.mu.Unlock()
	return ch, func() {
		b.mu.Lock()
		delete(b.watchers, ch)
		b.mu.Unlock()
	}
}

// State returns this node's newest published state. It is never nil.
func (s *Store) State() *policy.State { return s.board.state.Load() }

// Watch returns a channel that is signaled after State changes, until ctx is done. Several changes in a row may give
// one signal.
func (s *Store) Watch(ctx context.Context) <-chan struct{} {
	ch, stop := s.board.watch()
	context.AfterFunc(ctx, stop)
	return ch
}

// Wait blocks until State has reached an index. It fails with policy.Unavailable if ctx is done first.
func (s *Store) Wait(ctx context.Context, index uint64) error {
	if s.State().Index >= index {
		return nil
	}
	ch, stop := s.board.watch()
	defer stop()
	for s.State().Index < index {
		select {
		case <-ch:
		case <-ctx.Done():
			return policy.Errorf(policy.Unavailable, "this node is at index %d and has not reached %d: %v", s.State().Index, index, context.Cause(ctx))
		}
	}
	return nil
}

// Hold freezes State, whatever Raft applies, until Release is called or this node becomes the leader.
func (s *Store) Hold() { s.board.hold() }

// Release ends a hold: State becomes the newest state that Raft has applied, and watchers are signaled.
func (s *Store) Release() { s.board.release() }

// Held reports whether State is frozen by a hold.
func (s *Store) Held() bool { return s.board.holds() }

// Reached returns the position that Raft has brought this node to, even if State is held. It returns the zero Position
// until the node is a member in its own state, because the cluster was further ahead when it admitted the node. For a
// node opened without a state, it also does so until the node has reapplied its whole log.
func (s *Store) Reached() policy.Position {
	inst, newest := s.running.Load(), s.board.reached()
	if !newest.Members.Has(s.cfg.ServerID) || s.cfg.Initial == nil && (inst == nil || inst.raft.AppliedIndex() < inst.last) {
		return policy.Position{}
	}
	return newest.Position()
}
