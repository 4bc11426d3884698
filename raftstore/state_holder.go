package raftstore

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// stateHolder holds this node's newest state, from the journal or from Raft, and notifies watchers when it changes. It
// never goes back to an older state (I-02): while a reopened Raft replays entries that it already has, nothing is
// published.
type stateHolder struct {
	log        *slog.Logger
	onCommit   func(Commit)
	onRestore  func(*policy.State)
	usable     func(current, next *policy.State) bool
	state      atomic.Pointer[policy.State]
	clocks     func() ClockReading
	timekeeper *Timekeeper
	hashes     hashHistory

	publishMu sync.Mutex    // serializes changes to the published state
	held      bool          // states from Raft are not being published
	pending   *policy.State // the newest state that arrived during the hold, or nil

	mu       sync.Mutex
	watchers map[chan struct{}]struct{}
}

func newStateHolder(cfg Config) *stateHolder {
	h := &stateHolder{
		log: cfg.Logger, onCommit: cfg.OnCommit, onRestore: cfg.OnRestore, watchers: map[chan struct{}]struct{}{}, clocks: cfg.Clocks, held: cfg.Hold,
		usable: cfg.Usable,
	}
	if h.usable == nil {
		h.usable = func(_, _ *policy.State) bool { return true }
	}
	if h.clocks == nil {
		h.clocks = newClockReader()
	}

	h.timekeeper = NewTimekeeper(h.clocks())
	s := cfg.Initial
	if s == nil {
		s = policy.NewState()
	}

	h.publish(s)
	return h
}

// publish makes s the current state. It records the hash and clock first, so that whoever sees s also finds those.
func (h *stateHolder) publish(s *policy.State) {
	h.hashes.add(s)
	h.timekeeper.Observe(s.Clock, h.clocks())
	h.state.Store(s)
}

// advance publishes the state after one entry and calls OnCommit. If prev, the state before the entry, is not the
// published one, or during a hold, it acts like restore.
func (h *stateHolder) advance(prev *policy.State, c Commit) {
	h.publishMu.Lock()
	defer h.publishMu.Unlock()

	if h.held || h.state.Load() != prev || !h.usable(prev, c.State) {
		h.restoreLocked(c.State)
		return
	}

	h.publish(c.State)
	if h.onCommit != nil {
		h.callHook("OnCommit", func() { h.onCommit(c) })
	}
	h.notifyWatchers()
}

// restore publishes a state that does not directly follow the published one, if it is newer, and calls OnRestore.
func (h *stateHolder) restore(s *policy.State) {
	h.publishMu.Lock()
	defer h.publishMu.Unlock()
	h.restoreLocked(s)
}

// hold stops publishing new states until release is called.
func (h *stateHolder) hold() {
	h.publishMu.Lock()
	defer h.publishMu.Unlock()
	h.held = true
}

// release ends a hold, and publishes the newest state that arrived during it. The hold goes on if that state is not
// usable yet.
func (h *stateHolder) release() (ended bool) {
	h.publishMu.Lock()
	defer h.publishMu.Unlock()
	s := h.pending
	h.held, h.pending = false, nil
	if s != nil {
		h.restoreLocked(s)
	}
	h.notifyWatchers()
	return !h.held
}

// isHeld reports whether a call to hold is in effect.
func (h *stateHolder) isHeld() bool {
	h.publishMu.Lock()
	defer h.publishMu.Unlock()
	return h.held
}

// newest returns the newest state received, even if a hold keeps it unpublished.
func (h *stateHolder) newest() *policy.State {
	h.publishMu.Lock()
	defer h.publishMu.Unlock()
	if h.pending != nil {
		return h.pending
	}
	return h.state.Load()
}

// restoreLocked implements restore. The caller must hold publishMu.
func (h *stateHolder) restoreLocked(s *policy.State) {
	published := h.state.Load()
	at, next := published.Position(), s.Position()
	if at == next {
		if published.Hash() == s.Hash() {
			h.publish(s) // replay has caught up, so the next entry follows this state
		} else {
			h.log.Error("this node's journal disagrees with the cluster's log; following the log from its next entry", "index", s.Index)
		}
	}

	if !at.Before(next) {
		return // a replay of entries that are already published
	}

	h.held = h.held || !h.usable(published, s)
	if h.held {
		if h.pending == nil || h.pending.Position().Before(next) { // a reopened Raft may replay older states
			h.pending = s
		}
		return
	}

	h.publish(s)
	if h.onRestore != nil {
		h.callHook("OnRestore", func() { h.onRestore(s) })
	}
	h.notifyWatchers()
}

// callHook calls one of the node's hooks and logs any panic, which on Raft's goroutine would end the process.
func (h *stateHolder) callHook(name string, fn func()) {
	defer func() {
		if r := recover(); r != nil {
			h.log.Error("a hook of the replicated store panicked; this is a bug", "hook", name, "panic", r)
		}
	}()
	fn()
}

// notifyWatchers signals all watchers without blocking.
func (h *stateHolder) notifyWatchers() {
	h.mu.Lock()
	defer h.mu.Unlock()
	for ch := range h.watchers {
		select {
		case ch <- struct{}{}:
		default: // a signal is already pending
		}
	}
}

// watch registers a channel that is signaled after each publication, until stop is called.
func (h *stateHolder) watch() (ch chan struct{}, stop func()) {
	ch = make(chan struct{}, 1)
	h.mu.Lock()
	h.watchers[ch] = struct{}{}
	h.mu.Unlock()
	return ch, func() {
		h.mu.Lock()
		delete(h.watchers, ch)
		h.mu.Unlock()
	}
}

// State returns this node's newest published state. It is never nil.
func (s *Store) State() *policy.State { return s.holder.state.Load() }

// Watch returns a channel that is signaled after State changes, until ctx is done. Several changes in a row may give
// one signal.
func (s *Store) Watch(ctx context.Context) <-chan struct{} {
	ch, stop := s.holder.watch()
	context.AfterFunc(ctx, stop)
	return ch
}

// Wait blocks until State has reached an index. It fails with apierr.Unavailable if ctx is done first.
func (s *Store) Wait(ctx context.Context, index uint64) error {
	if s.State().Index >= index {
		return nil
	}

	ch, stop := s.holder.watch()
	defer stop()

	for s.State().Index < index {
		select {
		case <-ch:
		case <-ctx.Done():
			return apierr.Errorf(apierr.Unavailable, "this node is still catching up with the cluster's changes: it is at index %d of the Raft log, and the request needs index %d: %v", s.State().Index, index, context.Cause(ctx))
		}
	}
	return nil
}

// Hold freezes State, whatever Raft applies, until Release is called or this node becomes the leader.
func (s *Store) Hold() { s.holder.hold() }

// Release ends a hold: State becomes the newest state that Raft has applied, and watchers are signaled.
func (s *Store) Release() { s.holder.release() }

// Held reports whether State is frozen by a hold.
func (s *Store) Held() bool { return s.holder.isHeld() }

// ReplicatedPosition returns the position that Raft has brought this node to, even if State is held. It returns the zero Position
// until the node is a member in its own state, because the cluster was further ahead when it admitted the node. For a
// node opened without a state, it also does so until the node has reapplied its whole log.
func (s *Store) ReplicatedPosition() policy.Position {
	inst, newest := s.running.Load(), s.holder.newest()
	if !newest.Members.Has(s.cfg.ServerID) || (s.cfg.Initial == nil && (inst == nil || inst.raft.AppliedIndex() < inst.lastIndexAtOpen)) {
		return policy.Position{}
	}
	return newest.Position()
}
