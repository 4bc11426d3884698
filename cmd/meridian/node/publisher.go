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

// publisher turns states into views: it compiles the newest one and swaps it in
// at once; beside that it notes when the last worker had left the view before,
// which a client that reads slowly may put off. Whatever comes in while it compiles is coalesced. A state that cannot be compiled leaves the last good view in place (I-13).
type publisher struct {
	node   string       // label of this node, for the drafts that are in use here
	canary *time.Timer  // of the end of a canary; Run's own
	trial  change.Trial // of the draft in use here; Run's own
	drill  *time.Timer  // likewise, of a drill
	large  largeZones   // Run's own
	server *dnsserver.Server
	events *events
	log    *slog.Logger
	base   *policy.State   // the journal's, by which the process before answered; nil: none
	before *dnsserver.View // of base, until answers begin; Run's own, as are based and muted
	based  bool            // base was compiled, if it can be
	muted  bool            // what is in use is wrong, and nobody is answered by it
	other  *predecessor    // that answers until this process does
	saw    func(leaving)   // told of each swap when nobody uses the answers before it any more; nil: nobody

	mu        sync.Mutex
	gave      []publication // when each state was given, in order of positions
	state     *policy.State // newest given
	local     snapshot.Local
	changed   bool
	held      bool            // nothing is answered yet: this node may be behind the others
	stopped   bool            // nor ever again
	wrong     policy.Position // states up to here are not answered by; zero: none is wrong
	wake      chan struct{}
	current   *snapshot.Snapshot // swapped in last
	leaving   []departure        // swaps whose view before is still in use, in order of positions
	left      chan struct{}      // rings when leaving grows
	published []publication      // in order of positions, the last keepPublications
	advanced  chan struct{}      // closed when published grows
	err       error              // of the last compilation
	moved     chan struct{}      // closed when state becomes another; nil while nobody waits

	telling <-chan struct{} // closed when all that left so far has been told of; watchLeaving's own
	tellers sync.WaitGroup
}

// departure is a swap that is to be told of when the view before is out of use.
type departure struct {
	left      <-chan struct{}
	at        policy.Position
	old, next *dnsserver.View // old is nil for the first
	before    bool            // it was the process before that answered by next
}

func newPublisher(node string, server *dnsserver.Server, ev *events, log *slog.Logger) *publisher {
	return &publisher{
		node: node, server: server, events: ev, log: log, other: newPredecessor(nil, func() {}),
		wake: make(chan struct{}, 1), left: make(chan struct{}, 1), advanced: make(chan struct{}), telling: over,
	}
}

// give hands over a state. One that is not later than what is there is passed over (I-02).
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

// another is closed when the newest state is another than now.
func (p *publisher) another() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.moved == nil {
		p.moved = make(chan struct{})
	}
	return p.moved
}

// setGeo puts other geographic data in use.
func (p *publisher) setGeo(t *geo.Table) {
	p.change(func(l *snapshot.Local) { l.Geo = t })
}

// setNear tells how soon checks may change.
func (p *publisher) setNear(near map[string]policy.Duration) {
	p.change(func(l *snapshot.Local) { l.Near = near })
}

// setControls puts drains of this node alone in force, and waits until they are answered by.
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

func (p *publisher) change(set func(*snapshot.Local)) {
	p.mu.Lock()
	set(&p.local)
	p.local.Generation++
	p.changed = true
	p.mu.Unlock()
	p.poke()
}

func (p *publisher) poke() { ring(p.wake) }

func ring(bell chan struct{}) {
	select {
	case bell <- struct{}{}:
	default: // it rings already
	}
}

// newest is the latest state given, published or not yet.
func (p *publisher) newest() *policy.State {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.state == nil {
		return policy.NewState()
	}
	return p.state
}

// snapshot is what queries that come now are answered from, or nil.
func (p *publisher) snapshot() *snapshot.Snapshot {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.current
}

// release lets answers begin, by the newest state.
func (p *publisher) release() {
	p.mu.Lock()
	p.held = false
	p.mu.Unlock()
	p.poke()
}

// stop ends answers for good.
func (p *publisher) stop() {
	p.mu.Lock()
	p.stopped = true
	p.mu.Unlock()
	p.poke()
}

// holds says whether answers have yet to begin.
func (p *publisher) holds() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.held
}

// Run publishes until ctx ends.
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
		if p.base != nil && !p.based { // while answers are held back, if they are: the first time takes longest
			p.before, p.based = p.view(nil, p.base, local), true
		}
		if state != nil && changed && !held {
			p.publish(state, local)
		}
	}
}

// publish puts a state in use. What leaves with the first one is what the
// process before had handed out by the journal's state; it may still answer by that for a moment.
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
		view = p.view(nil, state, local) // nothing of the view before is right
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
		p.change(func(*snapshot.Local) {}) // which also says whether it is to be silent for a drill
	}
	p.mu.Lock()
	p.current, p.err = view.Snapshot(), nil
	p.leaving = append(append(p.leaving, leaving...), departure{left: left, at: view.Position(), old: old, next: view})
	p.mu.Unlock()
	ring(p.left)
}

// over is a wait for nobody.
var over = func() <-chan struct{} {
	ch := make(chan struct{})
	close(ch)
	return ch
}()

// view compiles a state; old is the view before, or nil. It gives nil when that cannot be done.
func (p *publisher) view(old *dnsserver.View, state *policy.State, local snapshot.Local) *dnsserver.View {
	now := time.Now()
	if p.canary != nil {
		p.canary.Stop()
	}
	if p.drill != nil {
		p.drill.Stop()
	}
	if ends := change.CanaryEnds(state, p.node); ends > now.UnixNano() { // whose end a node that is cut off does not hear of
		p.canary = time.AfterFunc(time.Duration(ends-now.UnixNano()), func() { p.change(func(*snapshot.Local) {}) })
	}
	if ends := change.DrillEnds(state, now.UnixNano()); ends != 0 { // likewise
		p.drill = time.AfterFunc(time.Duration(ends-now.UnixNano()), func() { p.change(func(*snapshot.Local) {}) })
	}
	state, err := p.trial.Canaried(state, p.node, now.UnixNano())
	if err != nil { // the leader ends the canary for it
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

// given is the newest state and local facts.
func (p *publisher) given() (*policy.State, snapshot.Local) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.state, p.local
}
