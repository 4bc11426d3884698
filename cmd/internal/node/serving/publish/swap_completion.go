package publish

import (
	"cmp"
	"context"
	"runtime"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/writes/safety"
)

// Swap describes the replacement of one snapshot by the next, once the old one is out of use.
type Swap struct {
	Old, Next   *snapshot.Snapshot // old is nil for the first snapshot
	Source      *policy.State      // the replicated state that Next was compiled from; nil for a fallback
	Applied     time.Time
	UnusedAt    time.Time                                                      // when old went out of use; zero means now
	LastAnswers func(service int32, yield func(endpoint string, at time.Time)) // yields when old last served each endpoint
}

// LastAnswer returns when the old snapshot last served an endpoint for a service, or the zero time.
func (sw *Swap) LastAnswer(service int32, endpoint string) (last time.Time) {
	sw.LastAnswers(service, func(given string, at time.Time) {
		if given == endpoint {
			last = timing.Later(last, at)
		}
	})
	return last
}

// timedPosition records when this node received or published a position.
type timedPosition struct {
	position policy.Position
	time     time.Time
}

// maxPublications is how many publication times a node remembers.
const maxPublications = 4096

// departureWait is how long a publication waits for its departures to be computed, so that callers who wait for it
// usually find those too. With very many services they come later.
const departureWait = 50 * time.Millisecond

// completeSwaps completes swaps in order, each once its previous view is out of use. None can complete before an
// earlier one, because each waits for all earlier views.
func (p *Publisher) completeSwaps(ctx context.Context) {
	for {
		p.mu.Lock()
		list := p.pending
		p.pending = nil
		p.mu.Unlock()

		for _, d := range list {
			if !p.awaitRetired(ctx, d) {
				return
			}
			p.completeSwap(ctx, d)
		}

		if len(list) > 0 {
			continue
		}

		select {
		case <-p.swapQueued:
		case <-ctx.Done():
			return
		}
	}
}

// awaitRetired waits until a swap's previous view is out of use. It returns false if ctx is done first.
func (p *Publisher) awaitRetired(ctx context.Context, d pendingSwap) bool {
	defer p.retiring.begin("waiting for the answers from before index %d to go out of use", d.at.Index)()

	for _, gone := range []<-chan struct{}{d.oldViewUnused, p.old.Done()} {
		select {
		case <-gone:
		case <-ctx.Done():
			return false
		}
	}
	return true
}

// completeSwap records a swap as published, now that no earlier view is in use, and starts computing its effects.
func (p *Publisher) completeSwap(ctx context.Context, d pendingSwap) {
	l := Swap{Next: d.next.Snapshot(), Source: d.source, Applied: p.AppliedAt(d.at.Index), UnusedAt: time.Now()}
	if d.old != nil {
		l.Old = d.old.Snapshot()
		l.LastAnswers = func(service int32, yield func(string, time.Time)) { p.server.LastServed(d.old, service, yield) }
	}

	found := make(chan struct{})
	settled := make(chan struct{})
	before := p.processed
	p.processed = settled
	p.processors.Go(func() {
		defer close(settled)
		<-before // keep swaps in order
		p.processSwap(ctx, l, found)
	})

	timeout := time.NewTimer(departureWait)
	defer timeout.Stop()

	select {
	case <-found:
	case <-timeout.C:
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	if !d.byOldProcess && l.Next != p.broken {
		p.published = appendBounded(p.published, timedPosition{d.at, l.UnusedAt})
		close(p.advanced)
		p.advanced = make(chan struct{})
	}
}

// processSwap finishes evaluating the new snapshot, passes the swap to the callback, closes found, and emits the swap's
// events.
func (p *Publisher) processSwap(ctx context.Context, l Swap, found chan<- struct{}) {
	defer p.evaluating.begin("evaluating the services for index %d", l.Next.State.Index)()

	if p.skipped != nil { // a broken snapshot cannot be compared with
		l.Old = p.skipped.Old
		l.LastAnswers = p.skipped.LastAnswers
		p.skipped = nil
	}

	err := evaluate(l.Next, func() bool { // so that queries need not evaluate services
		runtime.Gosched()
		return ctx.Err() == nil
	})

	if err != nil {
		p.log.Error("the services cannot be evaluated", "index", l.Next.State.Index, "error", err, "stack", stackOf(err))
		p.skipped = &l
		p.markBroken(l.Next)
		close(found)
		return
	}

	if ctx.Err() == nil && l.Source != nil {
		p.markEvaluated(l.Source)
	}
	if ctx.Err() == nil && p.swapCallback != nil {
		p.swapCallback(l)
	}

	close(found)
	before := policy.NewState()
	if l.Old != nil {
		before = l.Old.State
	}
	p.events.EmitChanges(before, l.Next.State)

	if l.Old != nil && p.inputChangedAfter(l.Old.Position) {
		p.events.NoteChange()
	}
}

// inputChangedAfter reports whether a local input, such as a local drain, has changed since a position.
func (p *Publisher) inputChangedAfter(at policy.Position) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.lastInput > at.Generation
}

// evaluate does the work that compiling s has left for later, until more returns false. It returns a panic as an error.
func evaluate(s *snapshot.Snapshot, more func() bool) (err error) {
	defer recoverAs(&err)

	safety.Prepare(s.State)
	s.Finish(more)
	return nil
}

// markBroken has a snapshot replaced, if it is still served.
func (p *Publisher) markBroken(s *snapshot.Snapshot) {
	p.mu.Lock()
	p.broken = s
	p.mu.Unlock()
	p.recompile()
}

// markEvaluated records that a state has proved good, so that no older one is needed as a fallback.
func (p *Publisher) markEvaluated(s *policy.State) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.evaluated = s
	if p.history != nil && p.fault == nil {
		p.history.KeepFallback(nil)
	}
}

// appendBounded appends p to a list of at most maxPublications entries, dropping the older half when it is full.
func appendBounded(list []timedPosition, p timedPosition) []timedPosition {
	list = append(list, p)
	if len(list) > maxPublications {
		list = append(list[:0:0], list[maxPublications/2:]...)
	}
	return list
}

// AppliedAt returns when this node received the change at index, or the zero time if that was before it started or too
// long ago.
func (p *Publisher) AppliedAt(index uint64) time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()

	if len(p.received) == 0 || index <= p.received[0].position.Index {
		return time.Time{}
	}

	i, _ := slices.BinarySearchFunc(p.received, index, func(g timedPosition, index uint64) int { return cmp.Compare(g.position.Index, index) })
	if i == len(p.received) {
		return time.Time{}
	}
	return p.received[i].time
}

// PredatesProcess reports whether the change at index was in the journal when this process started.
func (p *Publisher) PredatesProcess(index uint64) bool { return p.base != nil && index <= p.base.Index }

// Position returns the latest position that is fully published, with no answer from an earlier view still in flight,
// and when that happened. err is why the newest state cannot be compiled, with the change at fault.
func (p *Publisher) Position() (at policy.Position, on time.Time, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if n := len(p.published); n > 0 {
		at, on = p.published[n-1].position, p.published[n-1].time
	}
	if p.fault != nil {
		err = p.fault
	}
	return at, on, err
}

// ServedIndex returns the index of the state that queries are answered from, or 0.
func (p *Publisher) ServedIndex() uint64 {
	if s := p.Snapshot(); s != nil {
		return s.Position.Index
	}
	return 0
}

// ServedPosition returns the position that queries are answered from. It is zero if there is none, and while the newest
// state cannot be compiled.
func (p *Publisher) ServedPosition() policy.Position {
	s := p.Snapshot()
	if _, _, err := p.Position(); err != nil || s == nil {
		return policy.Position{}
	}
	return s.Position
}

// Wait blocks until the change at index is published, and returns the time of publication.
func (p *Publisher) Wait(ctx context.Context, index uint64) (time.Time, error) {
	for {
		p.mu.Lock()
		for _, v := range p.published {
			if v.position.Index >= index && !p.fault.excludes(index) {
				p.mu.Unlock()
				return v.time, nil
			}
		}

		advanced := p.advanced
		p.mu.Unlock()

		select {
		case <-ctx.Done():
			if f := p.currentFault(); f != nil {
				return time.Time{}, f
			}
			return time.Time{}, ctx.Err()
		case <-advanced:
		}
	}
}
