package node

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/geo"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

// publisher compiles states into views and swaps them into the DNS server. States that arrive during a compilation are
// coalesced, and one that cannot be compiled leaves the last good view in place (I-13). It also tracks when the last
// worker has left the previous view, which a slow reader can delay.
type publisher struct {
	node   string       // this node's label, which selects its canaries
	canary *time.Timer  // fires when a canary ends; owned by Run
	trial  change.Trial // the compiled canary; owned by Run
	drill  *time.Timer  // fires when a drill ends; owned by Run
	large  largeZones   // owned by Run
	server *dnsserver.Server
	events *events
	log    *slog.Logger
	base   *policy.State   // the journal's state, which the previous process served; may be nil
	before *dnsserver.View // the view of base, until serving starts; owned by Run, like the next two
	based  bool            // compiling base has been attempted
	muted  bool            // the server is silent because its view is corrupt
	other  *predecessor    // serves DNS until this process does
	saw    func(leaving)   // called for each swap once the previous view is out of use; may be nil

	mu        sync.Mutex
	gave      []publication // when each state arrived, in order
	state     *policy.State // the newest state
	local     snapshot.Local
	changed   bool
	held      bool            // serving has not started, because this node may be behind
	stopped   bool            // serving has stopped permanently
	wrong     policy.Position // states up to here are corrupt; zero if none is
	wake      chan struct{}
	current   *snapshot.Snapshot // swapped in most recently
	leaving   []departure        // swaps whose previous view is still in use, in order
	left      chan struct{}      // signalled when a swap is queued
	published []publication      // the latest publications, in order
	advanced  chan struct{}      // closed when published grows
	err       error              // from the last compilation
	moved     chan struct{}      // closed when state changes; nil while there is no waiter

	telling <-chan struct{} // closed when all swaps so far are processed; owned by watchLeaving
	tellers sync.WaitGroup
}

// departure is a swap that is waiting for its previous view to go out of use.
type departure struct {
	left      <-chan struct{}
	at        policy.Position
	old, next *dnsserver.View // old is nil for the first view
	before    bool            // only the previous process served next
}

// newPublisher returns a publisher for the node with the given label, which serves states as soon as they arrive.
func newPublisher(node string, server *dnsserver.Server, ev *events, log *slog.Logger) *publisher {
	return &publisher{
		node: node, server: server, events: ev, log: log, other: newPredecessor(nil, func() {}),
		wake: make(chan struct{}, 1), left: make(chan struct{}, 1), advanced: make(chan struct{}), telling: over,
	}
}

// resume prepares the publisher to continue from an earlier process, and holds back serving until Release. base is
// the journal's state, or nil, and old serves DNS until this process does. It must be called before Run.
func (p *publisher) resume(base *policy.State, old *predecessor) {
	p.base, p.other, p.held = base, old, true
}

// onSwap has f called for each swap once the previous view is out of use. It must be called before Run.
func (p *publisher) onSwap(f func(leaving)) { p.saw = f }

// give hands the publisher a new state. It ignores one that is not later than the current one (I-02).
func (p *publisher) give(s *policy.State) {
	p.mu.Lock()
	later := p.state == nil || p.state.Position().Before(s.Position())
	if later {
		p.state, p.changed = s, true
		p.gave = noted(p.gave, publication{s.Position(), time.Now()})
		if p.moved != nil {
			close(p.moved)
			p.moved = nil
		}
	}
	p.mu.Unlock()
	if later {
		p.poke()
	}
}

// another returns a channel that is closed when a newer state arrives.
func (p *publisher) another() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.moved == nil {
		p.moved = make(chan struct{})
	}
	return p.moved
}

// setGeo replaces the geographic data.
func (p *publisher) setGeo(t *geo.Table) {
	p.change(func(l *snapshot.Local) { l.Geo = t })
}

// setNear replaces the estimates of how soon each check's verdict may change.
func (p *publisher) setNear(near map[string]policy.Duration) {
	p.change(func(l *snapshot.Local) { l.Near = near })
}

// setControls replaces the local drains, and waits until they are published.
func (p *publisher) setControls(ctx context.Context, list []policy.Control) error {
	p.change(func(l *snapshot.Local) { l.Controls = list })
	p.mu.Lock()
	generation := p.local.Generation
	p.mu.Unlock()
	for {
		p.mu.Lock()
		n, advanced := len(p.published), p.advanced
		done := n > 0 && p.published[n-1].at.Generation >= generation
		p.mu.Unlock()
		if done {
			return nil
		}
		select {
		case <-ctx.Done():
			return policy.Errorf(policy.Unavailable, "the change is committed, but this node has not confirmed that it serves it: %v", ctx.Err())
		case <-advanced:
		}
	}
}

// change lets set modify the local inputs, and schedules a compilation.
func (p *publisher) change(set func(*snapshot.Local)) {
	p.mu.Lock()
	set(&p.local)
	p.local.Generation++
	p.changed = true
	p.mu.Unlock()
	p.poke()
}

func (p *publisher) poke() { ring(p.wake) }

// ring signals a channel with a buffer of one, without blocking.
func ring(bell chan struct{}) {
	select {
	case bell <- struct{}{}:
	default: // already signalled
	}
}

// newest returns the newest state, whether or not it is published. It returns an empty state before the first.
func (p *publisher) newest() *policy.State {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.state == nil {
		return policy.NewState()
	}
	return p.state
}

// snapshot returns the snapshot from which queries are being answered, or nil.
func (p *publisher) snapshot() *snapshot.Snapshot {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.current
}

// release lets serving start, from the newest state.
func (p *publisher) release() {
	p.mu.Lock()
	p.held = false
	p.mu.Unlock()
	p.poke()
}

// stop stops serving permanently.
func (p *publisher) stop() {
	p.mu.Lock()
	p.stopped = true
	p.mu.Unlock()
	p.poke()
}

// holds reports whether serving has yet to start.
func (p *publisher) holds() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.held
}

// Run publishes states until ctx is done.
func (p *publisher) Run(ctx context.Context) error {
	var wg sync.WaitGroup
	defer p.tellers.Wait()
	defer p.large.running.Wait()
	defer wg.Wait()
	wg.Go(func() { p.watchLeaving(ctx) })
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-p.wake:
		}
		p.mu.Lock()
		state, local, changed, held, stopped := p.state, p.local, p.changed, p.held, p.stopped
		p.changed = changed && held
		wrong := p.isWrong()
		p.mu.Unlock()
		if stopped {
			p.server.SetSilent(true)
			p.other.relieve()
			continue
		}
		if wrong {
			p.muted = true
			p.server.SetSilent(true)
			p.other.relieve()
			continue
		}
		if p.base != nil && !p.based { // compile it even while held, as the first compilation is the slowest
			p.before, p.based = p.view(nil, p.base, local), true
		}
		if state != nil && changed && !held {
			p.publish(state, local)
		}
	}
}

// publish compiles a state and swaps it in. The first swap counts as replacing the journal's state, which the previous
// process served and may still be serving.
func (p *publisher) publish(state *policy.State, local snapshot.Local) {
	old, view := p.server.View(), (*dnsserver.View)(nil)
	var leaving []departure
	if old == nil && p.before != nil {
		at := policy.Position{Epoch: state.Epoch, Index: state.Index, Generation: local.Generation}
		if p.before.Position() == at {
			view = p.before
		} else {
			old = p.before
			leaving = append(leaving, departure{left: over, at: old.Position(), next: old, before: true})
		}
	}
	if p.muted {
		view = p.view(nil, state, local) // reuse nothing from the corrupt view
	} else if view == nil {
		view = p.view(old, state, local)
	}
	if view == nil {
		return
	}
	left, ok := p.server.Publish(view)
	if !ok {
		return
	}
	p.other.relieve()
	p.before = nil
	if p.muted {
		p.muted = false
		p.change(func(*snapshot.Local) {}) // recompile, which ends the silence unless a drill requires it
	}
	p.mu.Lock()
	p.current, p.err = view.Snapshot(), nil
	p.leaving = append(append(p.leaving, leaving...), departure{left: left, at: view.Position(), old: old, next: view})
	p.mu.Unlock()
	ring(p.left)
}

// over is a channel that is always closed.
var over = func() <-chan struct{} {
	ch := make(chan struct{})
	close(ch)
	return ch
}()

// view compiles a state with this node's canaries and drills applied. old is the previous view, or nil. It returns nil
// if compilation fails.
func (p *publisher) view(old *dnsserver.View, state *policy.State, local snapshot.Local) *dnsserver.View {
	now := time.Now()
	if p.canary != nil {
		p.canary.Stop()
	}
	if p.drill != nil {
		p.drill.Stop()
	}
	if ends := change.CanaryEnds(state, p.node); ends > now.UnixNano() { // a node that is cut off must end it by itself
		p.canary = time.AfterFunc(time.Duration(ends-now.UnixNano()), func() { p.change(func(*snapshot.Local) {}) })
	}
	if ends := change.DrillEnds(state, now.UnixNano()); ends != 0 { // likewise
		p.drill = time.AfterFunc(time.Duration(ends-now.UnixNano()), func() { p.change(func(*snapshot.Local) {}) })
	}
	state, err := p.trial.Canaried(state, p.node, now.UnixNano())
	if err != nil { // the leader will end the canary
		p.log.Warn("the canary draft on this node no longer applies; publishing the state without it", "index", state.Index, "error", err)
	}
	if !p.muted {
		p.server.SetSilent(state.Silenced(p.node, now.UnixNano()))
	}
	state = change.Undrilled(state, now.UnixNano())
	next, err := p.large.compile(old, state, local, func() { p.change(func(*snapshot.Local) {}) })
	if err != nil {
		p.log.Error("the state cannot be compiled; serving the last good view", "index", state.Index, "error", err)
		p.mu.Lock()
		p.err = err
		p.mu.Unlock()
		return nil
	}
	return next
}

// localInputs returns the current local inputs.
func (p *publisher) localInputs() snapshot.Local {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.local
}
