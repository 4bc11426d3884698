package publish

import (
	"context"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// History holds a node's earlier states. The journal implements it.
type History interface {
	Wait(ctx context.Context, index uint64) (time.Time, error)
	Search(good, bad *policy.State, usable func(*policy.State) bool) (lastGood, firstBad *policy.State)
	KeepFallback(*policy.State)
	Fallback() *policy.State
}

// historyWait is how long a search waits for the newest changes to reach the disk.
const historyWait = 5 * time.Second

// UseHistory tells the publisher where to look for a state that compiles. It must be called before Run.
func (p *Publisher) UseHistory(h History) {
	p.history = h
	p.older.Store(h.Fallback())
}

// EvaluateEagerly makes the publisher evaluate all services before it serves a state. That is slower, but no other reader
// of the snapshot can then be the first to meet a panic. It must be called before Run.
func (p *Publisher) EvaluateEagerly() { p.alwaysEager = true }

// ServesFallback reports whether an older state is served because the newest cannot be compiled. Before the first
// compilation, it reports that of the previous process.
func (p *Publisher) ServesFallback() bool { return p.older.Load() != nil }

// ServedState returns the state whose endpoints the node must probe and judge. That is the newest one, or the fallback
// with the newest one's members.
func (p *Publisher) ServedState() *policy.State {
	newest := p.LatestState()
	older := p.older.Load()
	if older == nil || newest.Index == 0 {
		return newest
	}

	s := *older
	s.Members = newest.Members
	return &s
}

// A fallback is served while the newest state cannot be compiled.
type fallback struct {
	good   *policy.State     // the newest state that compiles
	checks map[string]uint64 // the revisions of its checks, by ID
	state  *policy.State     // good, with later health and controls
}

func newFallback(good *policy.State) *fallback {
	f := &fallback{good: good, state: good, checks: map[string]uint64{}}
	for _, c := range good.Checks() {
		f.checks[c.ID] = c.Revision
	}
	return f
}

// withHealthOf returns f.state with the verdicts and primaries of a later state, except for checks and pools that have
// been edited since, which island mode judges.
func (f *fallback) withHealthOf(newest *policy.State) *policy.State {
	s := f.state.Clone()
	for _, id := range newest.Verdicts.Touched(f.state.Verdicts) {
		check, _ := policy.SplitCheckID(id) // the check of an address is edited with that of its endpoint
		revision, known := f.checks[check]
		judged, _ := newest.Verdicts.Get(check)
		if v, ok := newest.Verdicts.Get(id); ok && known && judged.Revision == revision && v.Status != policy.Unknown {
			s.Verdicts.Set(id, v)
		}
	}

	for pool, primary := range newest.Primaries.All {
		if was, is := s.Pools.Ref(pool), newest.Pools.Ref(pool); was != nil && is != nil && was.Rev == is.Rev {
			s.Primaries.Set(pool, primary)
		}
	}
	return s
}

// withControlsOf returns s with the resolved hostnames and the controls of a later state. It keeps its own controls if
// any of its pools has been edited since, because a drain may have been lifted only for a new address.
func withControlsOf(s, newest *policy.State) *policy.State {
	s = s.Clone()
	for name, r := range newest.Resolutions.All {
		s.Resolutions.Set(name, r)
	}

	for name, was := range s.Pools.Refs {
		if is := newest.Pools.Ref(name); is == nil || is.Rev != was.Rev {
			return s
		}
	}

	s.Controls = newest.Controls
	return s
}

// nextView returns the view that follows old, which may be nil. That is the view of state if it compiles, and otherwise
// of the fallback, or nil if there is none. current reports the former.
func (p *Publisher) nextView(ctx context.Context, old *answer.View, state *policy.State, local snapshot.Local) (_ *answer.View, current bool) {
	p.mu.Lock()
	f := p.fault
	broken := old != nil && old.Snapshot() == p.broken
	if broken && p.compiled != p.evaluated { // the served state only seemed to compile
		p.compiled = p.evaluated
		f = nil
	}
	p.mu.Unlock()

	if p.muted || broken {
		old = nil // reuse nothing from it
	}

	view, err := p.compileView(old, state, local, f != nil || broken)
	if err != nil && f == nil {
		p.log.Error("the state cannot be compiled", "index", state.Index, "error", err, "stack", stackOf(err))
		if old != nil { // the bug may be in the reuse of the previous view
			view, err = p.compileView(nil, state, local, true)
		}
	}
	if err == nil {
		p.fallback = nil
		return view, true
	}

	if f == nil {
		f = &fault{cause: err, good: p.compiled, bad: state}
		p.beginFault(ctx, f, local)
	}
	if f.good != nil {
		if view = p.fallbackView(old, f.good, state, local); view != nil {
			return view, false
		}
	}
	return p.viewWithoutLocal(old, state, local), false
}

// viewWithoutLocal compiles a state with the built-in geolocation data, in case this node's own inputs are at fault. If
// the alternative is not to answer at all, it also leaves out the others. It returns nil after an error.
func (p *Publisher) viewWithoutLocal(old *answer.View, state *policy.State, local snapshot.Local) *answer.View {
	var candidates []snapshot.Local
	if builtIn, err := geo.Embedded(); err == nil && local.Geo != nil && local.Geo != builtIn {
		local.Geo = builtIn
		candidates = append(candidates, local)
	}
	if p.Snapshot() == nil {
		candidates = append(candidates, snapshot.Local{Geo: local.Geo, Generation: local.Generation})
	}

	for _, local := range candidates {
		if view, err := p.compileView(old, state, local, true); err == nil {
			p.older.Store(nil)
			return view
		}
	}
	return nil
}

// fallbackView compiles good with as much of the health and controls of newest as it can. It returns nil after an error.
func (p *Publisher) fallbackView(old *answer.View, good, newest *policy.State, local snapshot.Local) *answer.View {
	if p.fallback == nil || p.fallback.good != good {
		p.fallback = newFallback(good)
	}

	judged := p.fallback.withHealthOf(newest)
	candidates := []*policy.State{withControlsOf(judged, newest), judged, p.fallback.state}
	same := func(a, b *policy.State) bool { return a.Hash() == b.Hash() }

	for _, s := range slices.CompactFunc(candidates, same) {
		if !same(s, p.fallback.state) { // its index is the same, but the server needs a later position
			p.mu.Lock()
			p.local.Generation++
			local = p.local
			p.mu.Unlock()
		}

		placed := *s
		if served := p.Snapshot(); served != nil && s.Position().Before(served.State.Position()) { // that one is broken
			placed.Epoch = served.State.Epoch
			placed.Index = served.State.Index
		}

		if view, err := p.compileView(old, &placed, local, true); err == nil {
			p.fallback.state = s
			p.older.Store(s)
			return view
		}
	}
	return nil
}

// beginFault records a new fault. It narrows it down in the background, so that failovers wait neither for the disk nor
// for the search.
func (p *Publisher) beginFault(ctx context.Context, f *fault, local snapshot.Local) {
	p.mu.Lock()
	p.setFaultLocked(f)
	p.mu.Unlock()

	if p.history != nil {
		p.searches.Go(func() { p.narrowFault(ctx, f, local) })
	}
}

// setFaultLocked records a fault, and keeps its good state for a restart. The caller must hold p.mu.
func (p *Publisher) setFaultLocked(f *fault) {
	p.fault = f
	if p.history != nil && f.good != nil {
		p.history.KeepFallback(f.good)
	}
}

// currentFault returns why the newest state is not served, or nil.
func (p *Publisher) currentFault() *fault {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.fault
}

// narrowFault looks in the history for the change at fault, and has the state before it served. The publisher has not
// seen that state if it coalesced changes, or if the node has restarted.
func (p *Publisher) narrowFault(ctx context.Context, f *fault, local snapshot.Local) {
	limited, cancel := context.WithTimeout(ctx, historyWait)
	defer cancel()
	_, _ = p.history.Wait(limited, f.bad.Index) // otherwise search what is there

	narrowed := &fault{cause: f.cause}
	narrowed.good, narrowed.bad = p.history.Search(f.good, f.bad, func(s *policy.State) bool {
		return ctx.Err() == nil && p.currentFault() == f && p.tryCompile(s, local) == nil
	})

	p.mu.Lock()
	valid := ctx.Err() == nil && p.fault == f
	if valid {
		p.setFaultLocked(narrowed)
	}
	p.mu.Unlock()

	if valid {
		p.log.Error("the newest changes are not served", "error", narrowed.Error())
		p.recompile()
	}
}

// tryCompile compiles a state from scratch, with this node's canary, and discards the result.
func (p *Publisher) tryCompile(s *policy.State, local snapshot.Local) (err error) {
	defer recoverAs(&err)

	s, _ = new(change.CanaryCache).ServedState(s, p.node, p.clock.Now(s)) // s itself after an error
	_, err = compileEagerly(nil, s, local)
	return err
}

// compileEagerly builds the view that follows old, which may be nil, and leaves no service to be evaluated later.
func compileEagerly(old *answer.View, s *policy.State, local snapshot.Local) (*answer.View, error) {
	var prev *snapshot.Snapshot
	if old != nil {
		prev = old.Snapshot()
	}

	next, err := compileSnapshot(prev, s, local, true)
	if err != nil {
		return nil, err
	}
	return answer.NewView(old, next), nil
}

// compile is snapshot.Compile, except in tests.
var compile = snapshot.Compile

// compileSnapshot is like snapshot.Compile, but returns a panic as an error. If eager is set, it evaluates all services.
func compileSnapshot(prev *snapshot.Snapshot, s *policy.State, local snapshot.Local, eager bool) (_ *snapshot.Snapshot, err error) {
	defer recoverAs(&err)

	next, err := compile(prev, s, local)
	if err == nil && eager {
		err = evaluate(next, func() bool { return true })
	}
	return next, err
}

// Draft compiles a state without publishing it. For a committed state that cannot be compiled, it returns what is served
// instead, so that the change which takes the fault back can be previewed.
func (p *Publisher) Draft(s *policy.State) (*snapshot.Snapshot, error) {
	local := p.LocalInputs()
	served := p.Snapshot()
	f := p.currentFault()

	next, err := compileSnapshot(served, s, local, f != nil)
	if f == nil && stackOf(err) != "" {
		p.log.Error("a preview cannot be compiled", "error", err, "stack", stackOf(err))
	}
	if err == nil || f == nil {
		return next, err
	}

	if newest := p.LatestState(); s.Index > newest.Index || s.Revision > newest.Revision {
		return nil, apierr.Errorf(apierr.Conflict, "the cluster's data cannot be compiled into DNS answers, also with this change: %v", f)
	}
	if served == nil {
		return compileSnapshot(nil, policy.NewState(), local, false)
	}
	return compileSnapshot(served, served.State, local, false)
}
