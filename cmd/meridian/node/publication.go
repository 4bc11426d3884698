package node

import (
	"cmp"
	"context"
	"runtime"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/safety"
)

// publication records when this node received or published a position.
type publication struct {
	at policy.Position
	on time.Time
}

// keepPublications is how many publication times a node remembers.
const keepPublications = 4096

// tellSoon is how long a publication waits for its departures to be computed, so that callers who wait for it usually
// find those too. With very many services they come later.
const tellSoon = 50 * time.Millisecond

// watchLeaving completes swaps in order, each once its previous view is out of use. None can complete before an earlier
// one, because each waits for all earlier views.
func (p *publisher) watchLeaving(ctx context.Context) {
	for {
		p.mu.Lock()
		list := p.leaving
		p.leaving = nil
		p.mu.Unlock()
		for _, d := range list {
			for _, gone := range []<-chan struct{}{d.left, p.other.done()} {
				select {
				case <-gone:
				case <-ctx.Done():
					return
				}
			}
			p.settle(ctx, d)
		}
		if len(list) > 0 {
			continue
		}
		select {
		case <-p.left:
		case <-ctx.Done():
			return
		}
	}
}

// settle records a swap as published, now that no earlier view is in use, and starts computing its effects.
func (p *publisher) settle(ctx context.Context, d departure) {
	l := leaving{next: d.next.Snapshot(), applied: p.applied(d.at.Index), left: time.Now()}
	if d.old != nil {
		l.old = d.old.Snapshot()
		l.last = func(service int32, yield func(string, time.Time)) { p.server.LastGiven(d.old, service, yield) }
	}
	found, settled, before := make(chan struct{}), make(chan struct{}), p.telling
	p.telling = settled
	p.tellers.Go(func() {
		defer close(settled)
		<-before // keep swaps in order
		p.workOut(ctx, l, found)
	})
	soon := time.NewTimer(tellSoon)
	defer soon.Stop()
	select {
	case <-found:
	case <-soon.C:
	}
	if !d.before {
		p.mu.Lock()
		p.published = noted(p.published, publication{d.at, l.left})
		close(p.advanced)
		p.advanced = make(chan struct{})
		p.mu.Unlock()
	}
}

// workOut finishes evaluating the new snapshot, passes the swap to the callback, closes found, and emits the swap's
// events.
func (p *publisher) workOut(ctx context.Context, l leaving, found chan<- struct{}) {
	safety.Prepare(l.next.State)
	l.next.Finish(func() bool { // so that queries need not evaluate services
		runtime.Gosched()
		return ctx.Err() == nil
	})
	if ctx.Err() == nil && p.saw != nil {
		p.saw(l)
	}
	close(found)
	before := policy.NewState()
	if l.old != nil {
		before = l.old.State
	}
	p.events.tellChanges(before, l.next.State)
}

// noted appends p to a list of at most keepPublications entries, dropping the older half when it is full.
func noted(list []publication, p publication) []publication {
	if list = append(list, p); len(list) > keepPublications {
		list = append(list[:0:0], list[keepPublications/2:]...)
	}
	return list
}

// applied returns when this node received the change at index, or the zero time if that was before it started or too
// long ago.
func (p *publisher) applied(index uint64) time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.gave) == 0 || index <= p.gave[0].at.Index {
		return time.Time{}
	}
	i, _ := slices.BinarySearchFunc(p.gave, index, func(g publication, index uint64) int { return cmp.Compare(g.at.Index, index) })
	if i == len(p.gave) {
		return time.Time{}
	}
	return p.gave[i].on
}

// restarted reports whether the change at index was in the journal when this process started.
func (p *publisher) restarted(index uint64) bool { return p.base != nil && index <= p.base.Index }

// position returns the latest position that is fully published, with no answer from an earlier view still in flight,
// and when that happened. err is the error of the last compilation.
func (p *publisher) position() (at policy.Position, on time.Time, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if n := len(p.published); n > 0 {
		at, on = p.published[n-1].at, p.published[n-1].on
	}
	return at, on, p.err
}

// wait blocks until the change at index is published, and returns the time of publication.
func (p *publisher) wait(ctx context.Context, index uint64) (time.Time, error) {
	for {
		p.mu.Lock()
		for _, v := range p.published {
			if v.at.Index >= index {
				p.mu.Unlock()
				return v.on, nil
			}
		}
		advanced, err := p.advanced, p.err
		p.mu.Unlock()
		select {
		case <-ctx.Done():
			if err == nil {
				err = ctx.Err()
			}
			return time.Time{}, err
		case <-advanced:
		}
	}
}
