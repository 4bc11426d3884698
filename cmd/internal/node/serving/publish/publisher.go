package publish

import (
	"context"
	"log/slog"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/restart"
	"github.com/meridian-gtm/meridian/cmd/internal/node/telemetry/events"
	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// Publisher compiles states into views and swaps them into the DNS server. States that arrive during a compilation are
// coalesced. While the newest cannot be compiled, it serves a fallback (I-13). It also tracks when the last worker has
// left the previous view, which a slow reader can delay.
type Publisher struct {
	node         string             // this node's label, which selects its canaries
	canaryTimer  *time.Timer        // fires when a canary ends; owned by Run
	trial        change.CanaryCache // the compiled canary; owned by Run
	drillTimer   *time.Timer        // fires when a drill ends; owned by Run
	large        zoneIndexer        // owned by Run
	server       *dnsserver.Server
	events       *events.Log
	log          *slog.Logger
	clock        timing.ClusterClock
	base         *policy.State       // the journal's state, which the previous process served; may be nil
	baseView     *answer.View        // the view of base, until serving starts; owned by Run, like the next two
	baseCompiled bool                // compiling base has been attempted
	muted        bool                // the server is silent because its view is corrupt
	old          *restart.OldProcess // serves DNS until this process does
	swapCallback func(Swap)          // called for each swap once the previous view is out of use; may be nil

	history     History                      // may be nil
	compiled    *policy.State                // the newest state that has compiled; owned by Run
	fallback    *fallback                    // nil while the newest state compiles; owned by Run
	older       atomic.Pointer[policy.State] // its state, for other goroutines
	alwaysEager bool
	searches    sync.WaitGroup

	mu          sync.Mutex
	received    []timedPosition // when each state arrived, in order
	state       *policy.State   // the newest state
	local       snapshot.Local
	lastInput   uint64 // the generation of local at its last change other than of countdowns
	dirty       bool
	held        bool            // serving has not started, because this node may be behind
	stopped     bool            // serving has stopped permanently
	corruptUpTo policy.Position // states up to here are corrupt; zero if none is
	wake        chan struct{}
	current     *snapshot.Snapshot // swapped in most recently
	pending     []pendingSwap      // swaps whose previous view is still in use, in order
	swapQueued  chan struct{}      // signalled when a swap is queued
	published   []timedPosition    // the latest publications, in order
	advanced    chan struct{}      // closed when published grows
	fault       *fault             // why the newest state is not served, or nil
	evaluated   *policy.State      // the newest state whose services have all been evaluated
	broken      *snapshot.Snapshot // the last snapshot whose evaluation failed after it was swapped in
	burstEnds   time.Time          // see Yield
	newState    chan struct{}      // closed when state changes; nil while there is no waiter

	processed  <-chan struct{} // closed when all swaps so far are processed; owned by completeSwaps
	processors sync.WaitGroup
	skipped    *Swap // the first of the latest swaps to broken snapshots, or nil; owned by processSwap

	compiling, retiring, evaluating stage
}

// pendingSwap is a swap that is waiting for its previous view to go out of use.
type pendingSwap struct {
	oldViewUnused <-chan struct{}
	at            policy.Position
	old, next     *answer.View  // old is nil for the first view
	source        *policy.State // what next was compiled from; nil for a fallback
	byOldProcess  bool          // only the previous process served next
}

// New returns a publisher for the node with the given label, which serves states as soon as they arrive.
func New(node string, server *dnsserver.Server, ev *events.Log, log *slog.Logger) *Publisher {
	return &Publisher{
		node: node, server: server, events: ev, log: log, old: restart.NewOldProcess(nil, func() {}),
		wake: make(chan struct{}, 1), swapQueued: make(chan struct{}, 1), advanced: make(chan struct{}), processed: closedChan,
	}
}

// UseValidationCache speeds up the compilation of canaries. It must be called before Run.
func (p *Publisher) UseValidationCache(c *change.ValidationCache) { p.trial.Validated = c }

// UseClock sets the clock by which canaries and drills end. It must be called before Run.
func (p *Publisher) UseClock(c timing.ClusterClock) { p.clock = c }

// Resume prepares the publisher to continue from an earlier process, and holds back serving until Release. base is
// the journal's state, or nil, and old serves DNS until this process does. It must be called before Run.
func (p *Publisher) Resume(base *policy.State, old *restart.OldProcess) {
	p.base = base
	p.old = old
	p.held = true
}

// OnSwap has f called for each swap once the previous view is out of use. It must be called before Run.
func (p *Publisher) OnSwap(f func(Swap)) { p.swapCallback = f }

// SetState hands the publisher a new state. It ignores one that is not later than the current one (I-02).
func (p *Publisher) SetState(s *policy.State) {
	p.mu.Lock()
	later := p.state == nil || p.state.Position().Before(s.Position())
	if later {
		p.noteBurstLocked(s)
		p.state, p.dirty = s, true
		p.received = appendBounded(p.received, timedPosition{s.Position(), time.Now()})
		if p.newState != nil {
			close(p.newState)
			p.newState = nil
		}
	}
	p.mu.Unlock()

	if later {
		p.schedule()
	}
}

// StateChanged returns a channel that is closed when a newer state arrives.
func (p *Publisher) StateChanged() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.newState == nil {
		p.newState = make(chan struct{})
	}
	return p.newState
}

// SetGeo replaces the geographic data.
func (p *Publisher) SetGeo(t *geo.Table) {
	p.UpdateLocal(func(l *snapshot.Local) { l.Geo = t })
}

// SetCountdowns replaces the estimates of how soon each check's verdict may change. They only shorten TTLs, and in a
// large cluster some are always running, so they do not count for [events.Log.LastChange].
func (p *Publisher) SetCountdowns(countdowns map[string]units.Duration) {
	p.mu.Lock()
	p.local.Near = countdowns
	p.local.Generation++
	p.dirty = true
	p.mu.Unlock()
	p.schedule()
}

// SetControls replaces the local drains, and waits until they are published.
func (p *Publisher) SetControls(ctx context.Context, list []policy.Control) error {
	p.UpdateLocal(func(l *snapshot.Local) { l.Controls = list })

	p.mu.Lock()
	generation := p.local.Generation
	p.mu.Unlock()

	for {
		p.mu.Lock()
		n, advanced := len(p.published), p.advanced
		done := n > 0 && p.published[n-1].position.Generation >= generation
		p.mu.Unlock()
		if done {
			return nil
		}

		select {
		case <-ctx.Done():
			return apierr.Errorf(apierr.Unavailable, "the change is committed, but this node has not confirmed that its DNS answers reflect the change yet: %v", ctx.Err())
		case <-advanced:
		}
	}
}

// UpdateLocal lets set modify the local inputs, and schedules a compilation.
func (p *Publisher) UpdateLocal(set func(*snapshot.Local)) {
	p.mu.Lock()
	set(&p.local)
	p.local.Generation++
	p.lastInput = p.local.Generation
	p.dirty = true
	p.mu.Unlock()
	p.schedule()
}

// SetFrozen puts the endpoints whose verdicts cannot be renewed into the snapshot, where every view finds them. It
// compiles nothing if they are unchanged.
func (p *Publisher) SetFrozen(frozen map[string]bool) {
	if !maps.Equal(frozen, p.LocalInputs().Frozen) {
		p.UpdateLocal(func(l *snapshot.Local) { l.Frozen = frozen })
	}
}

// recompile schedules a compilation although no input has changed.
func (p *Publisher) recompile() { p.UpdateLocal(func(*snapshot.Local) {}) }

// schedule wakes the publisher's loop without blocking.
func (p *Publisher) schedule() { timing.Wake(p.wake) }

// LatestState returns the newest state, whether or not it is published. It returns an empty state before the first.
func (p *Publisher) LatestState() *policy.State {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.state == nil {
		return policy.NewState()
	}
	return p.state
}

// Snapshot returns the snapshot from which queries are being answered, or nil.
func (p *Publisher) Snapshot() *snapshot.Snapshot {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.current
}

// Release lets serving start, from the newest state.
func (p *Publisher) Release() {
	p.mu.Lock()
	p.held = false
	p.mu.Unlock()
	p.schedule()
}

// Stop stops serving permanently.
func (p *Publisher) Stop() {
	p.mu.Lock()
	p.stopped = true
	p.mu.Unlock()
	p.schedule()
}

// IsHeld reports whether serving has yet to start.
func (p *Publisher) IsHeld() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.held
}

// Run publishes states until ctx is done.
func (p *Publisher) Run(ctx context.Context) error {
	var wg sync.WaitGroup
	defer p.processors.Wait()
	defer p.large.running.Wait()
	defer p.searches.Wait()
	defer wg.Wait()

	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // or the waits above would hide a panic forever

	wg.Go(func() { p.completeSwaps(ctx) })
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-p.wake:
		}

		p.mu.Lock()
		state := p.state
		local := p.local
		changed := p.dirty
		held := p.held
		stopped := p.stopped
		p.dirty = changed && held
		corrupt := p.isCorruptLocked()
		if corrupt { // no earlier state may serve as a fallback
			p.compiled = nil
			p.evaluated = nil
			p.older.Store(nil)
			p.fault = nil
		}
		p.mu.Unlock()

		if stopped {
			p.server.SetSilent(true)
			p.old.Dismiss()
			continue
		}

		if corrupt {
			p.muted = true
			p.server.SetSilent(true)
			p.old.Dismiss()
			continue
		}

		if p.base != nil && !p.baseCompiled { // compile it even while held, as the first compilation is the slowest
			p.baseCompiled = true
			if view, err := p.compileView(nil, p.base, local, p.ServesFallback()); err == nil { // publish reports a lasting error
				p.baseView = view
				p.compiled = p.base
			}
		}
		if state != nil && changed && !held {
			p.publish(ctx, state, local)
		}
	}
}

// publish compiles a state and swaps it in. The first swap counts as replacing the journal's state, which the previous
// process served and may still be serving.
func (p *Publisher) publish(ctx context.Context, state *policy.State, local snapshot.Local) {
	old, view := p.server.View(), (*answer.View)(nil)
	var inheritedSwaps []pendingSwap
	if old == nil && p.baseView != nil {
		at := policy.Position{Epoch: state.Epoch, Index: state.Index, Generation: local.Generation}
		if p.baseView.Position() == at {
			view = p.baseView
		} else {
			old = p.baseView
			inheritedSwaps = append(inheritedSwaps, pendingSwap{oldViewUnused: closedChan, at: old.Position(), next: old, source: p.base, byOldProcess: true})
		}
	}

	current := true
	if view == nil {
		view, current = p.nextView(ctx, old, state, local)
	}
	if view == nil || !current { // no swap will announce this state
		p.events.NoteChange()
	}
	if view == nil {
		return
	}

	oldViewUnused, ok := p.server.Publish(view)
	if !ok {
		return
	}

	p.old.Dismiss()
	p.baseView = nil
	if p.muted {
		p.muted = false
		p.recompile() // which ends the silence unless a drill requires it
	}

	swap := pendingSwap{oldViewUnused: oldViewUnused, at: view.Position(), old: old, next: view}

	p.mu.Lock()
	if current {
		swap.source = state
		p.compiled = state
		p.older.Store(nil)
		p.fault = nil
	}
	p.current = view.Snapshot()
	p.pending = append(append(p.pending, inheritedSwaps...), swap)
	p.mu.Unlock()
	timing.Wake(p.swapQueued)
}

// closedChan is a channel that is always closed.
var closedChan = func() <-chan struct{} {
	ch := make(chan struct{})
	close(ch)
	return ch
}()

// compileView compiles a state with this node's canaries and drills applied. old is the previous view, or nil. If
// eager is set, it leaves no work for later, where a failure would affect queries.
func (p *Publisher) compileView(old *answer.View, state *policy.State, local snapshot.Local, eager bool) (next *answer.View, err error) {
	defer p.compiling.begin("compiling the change at index %d", state.Index)()
	defer recoverAs(&err)

	now := p.clock.Now(state)
	if p.canaryTimer != nil {
		p.canaryTimer.Stop()
	}
	if p.drillTimer != nil {
		p.drillTimer.Stop()
	}
	if ends := change.CanaryDeadline(state, p.node); ends > now { // a node that is cut off must end it by itself
		p.canaryTimer = time.AfterFunc(time.Duration(ends-now), p.recompile)
	}
	if ends := change.NextDrillDeadline(state, now); ends != 0 { // likewise
		p.drillTimer = time.AfterFunc(time.Duration(ends-now), p.recompile)
	}

	state, err = p.trial.ServedState(state, p.node, now)
	if err != nil { // the leader will end the canary
		p.log.Warn("the canary draft on this node no longer applies; publishing the state without it", "index", state.Index, "error", err)
	}

	silent := state.Silenced(p.node, now) && !local.Unsilenced // it may be the last nameserver
	state = change.WithoutExpiredDrills(state, now)
	if eager || p.alwaysEager {
		p.large.prepared = nil
		next, err = compileEagerly(old, state, local)
	} else {
		next, err = p.large.compile(old, state, local, p.recompile)
	}

	if err == nil && !p.muted {
		p.server.SetSilent(silent)
	}
	return next, err
}

// LocalInputs returns the current local inputs.
func (p *Publisher) LocalInputs() snapshot.Local {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.local
}

// MarkCorrupt marks the current state as corrupt. The server stops answering until a later state arrives.
func (p *Publisher) MarkCorrupt() {
	p.mu.Lock()
	if p.state != nil {
		p.corruptUpTo = p.state.Position()
	}
	p.mu.Unlock()
	p.schedule()
}

// IsCorrupt reports whether the newest state is known to be corrupt.
func (p *Publisher) IsCorrupt() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.isCorruptLocked()
}

// isCorruptLocked reports whether the newest state is known to be corrupt. The caller must hold p.mu.
func (p *Publisher) isCorruptLocked() bool {
	return p.corruptUpTo.Index > 0 && !p.corruptUpTo.Before(p.state.Position())
}
