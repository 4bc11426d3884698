package publish

import (
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/cowtree"
)

// LargeZone is the number of records from which indexing a zone would noticeably delay a verdict.
const LargeZone = 50_000

// zoneIndexer indexes large transferred zones in the background. Until that is done, the publisher goes on with their
// previous versions, so verdicts and writes do not wait. Only the publisher's goroutine uses it.
type zoneIndexer struct {
	prepared chan *answer.PreparedView // nil unless something is being indexed
	running  sync.WaitGroup
}

// compile builds the view that follows old, which may be nil. If it leaves a large transfer out, it calls again once
// that is indexed.
func (ix *zoneIndexer) compile(old *answer.View, state *policy.State, local snapshot.Local, again func()) (*answer.View, error) {
	var prev *snapshot.Snapshot
	var large []string
	if old != nil {
		prev = old.Snapshot()
		large = largeTransfers(prev.State, state)
	}

	view := answer.NewView
	switch {
	case len(large) == 0:
		ix.prepared = nil
	case len(ix.prepared) > 0:
		if p := <-ix.prepared; p != nil {
			prev, view = p.Snapshot, p.View
		}
		ix.prepared = nil
	default:
		if ix.prepared == nil {
			ix.prepare(old, state, local, again)
		}
		state = withZonesOf(state, prev.State, large)
	}

	next, err := compileSnapshot(prev, state, local, false)
	if err != nil {
		return nil, err
	}
	return view(old, next), nil
}

// prepare compiles and indexes state in the background, then calls done.
func (ix *zoneIndexer) prepare(old *answer.View, state *policy.State, local snapshot.Local, done func()) {
	result := make(chan *answer.PreparedView, 1)
	ix.prepared = result
	ix.running.Go(func() {
		p, _ := prepareView(old, state, local) // the publisher reports an error itself
		result <- p
		done()
	})
}

// prepareView compiles and indexes the state that follows old.
func prepareView(old *answer.View, state *policy.State, local snapshot.Local) (_ *answer.PreparedView, err error) {
	defer recoverAs(&err)

	s, err := compileSnapshot(old.Snapshot(), state, local, false)
	if err != nil {
		return nil, err
	}
	return answer.Prepare(old, s), nil
}

// largeTransfers lists the fetched zones, by key, that must be indexed from scratch and can wait for it.
// A zone that Meridian has just stopped signing cannot: its primary's signature does not cover the old serial.
func largeTransfers(was, is *policy.State) []string {
	if is.Fetched.Len() == 0 {
		return nil
	}

	return slices.DeleteFunc(is.Zones.Touched(was.Zones), func(key string) (atOnce bool) {
		z, ok := is.Zones.Get(key)
		if !ok || z.Records < LargeZone || !is.Fetched.Has(key) || (was.Signings.Has(key) && !is.Signings.Has(key)) {
			return true
		}
		if old, ok := was.Zones.Get(key); ok {
			_, atOnce = z.Owners.Since(old.Owners)
		}
		return atOnce
	})
}

// withZonesOf returns a state with the records and serials of some zones as they are in another.
// Keys stay current: they sign any version, and rollovers count on their publication.
func withZonesOf(s, other *policy.State, keys []string) *policy.State {
	mixed := *s
	mixed.Zones = withEntriesOf(s.Zones, other.Zones, keys)
	mixed.Editions = withEntriesOf(s.Editions, other.Editions, keys)
	return &mixed
}

// withEntriesOf returns a copy of t in which the given keys are as in other.
func withEntriesOf[T cowtree.Table[T, V], V any](t, other T, keys []string) T {
	t = t.Copy()
	for _, key := range keys {
		if v, ok := other.Get(key); ok {
			t.Set(key, v)
		} else {
			t.Delete(key)
		}
	}
	return t
}
