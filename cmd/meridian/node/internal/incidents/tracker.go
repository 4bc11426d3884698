package incidents

import (
	"cmp"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy/assess"
	"github.com/meridian-gtm/meridian/policy/wording"
)

const (
	// maxDetailed is how many kinds of move, and how many errors, one observation tells apart.
	maxDetailed = 100
	maxWatches  = 1000
	// lateAfter is how soon after a decision a node that is up to date has usually published it.
	lateAfter = 5 * second
)

// An entry is the period of one target, or of one service's effect.
type entry struct {
	facts
	target     string
	server     *wording.Server // of a failed endpoint or address, as it was then
	name       string          // see serverName
	services   [][]string      // shared with other entries
	lastAnswer int64
	change     revision
}

// A tracker turns successive observations into periods.
type tracker struct {
	watches   []watch // oldest first
	until     int64   // the last observation; 0 before the first of this run
	before    int64   // the one before it, or the same after a gap
	started   int64   // the first since the last gap
	suspended bool    // whether the process has been suspended since the last observation

	effects  map[string]*entry // by service
	failures map[string]*entry // by target
	served   map[servedKey]*entry
	cached   []*entry
	closed   []*entry // not yet in a segment

	booting     map[string]bool // the endpoints that have never been up or in the answers
	interrupted map[string]bool // the targets that had failed before a gap
}

// open returns the entries that last.
func (t *tracker) open() []*entry {
	list := slices.AppendSeq(slices.Clone(t.cached), maps.Values(t.effects))
	return slices.AppendSeq(slices.AppendSeq(list, maps.Values(t.failures)), maps.Values(t.served))
}

// end closes an entry.
func (t *tracker) end(e *entry, at int64) {
	e.To = max(at, e.From+1)
	t.closed = append(t.closed, e)
}

// isGap reports whether the node has not watched just before a time.
func (t *tracker) isGap(now int64) bool { return t.suspended || now < t.until || now-t.until > maxStep }

// advance extends the periods to the time of an observation. It cuts them, and reports that, after a gap and whenever
// the node falls behind or catches up.
func (t *tracker) advance(o *observation) (cut bool) {
	gap := t.isGap(o.now)
	last := len(t.watches) - 1

	t.before = t.until
	t.until = o.now
	t.suspended = false

	if !gap && t.watches[last].Behind == o.behind {
		t.watches[last].To = o.now
		return false
	}

	at := o.now // the time between the observations counts as behind
	if gap || o.behind {
		at = t.before
	}
	for _, e := range t.open() {
		part := *e
		part.Cut = true
		t.end(&part, at)
		e.Onset = e.Onset && part.length() <= skew // merge may drop so short a part
		e.From = at
		e.Behind = o.behind
	}

	if gap {
		for target := range t.failures {
			t.interrupted[target] = true
		}

		t.effects = nil
		t.failures = map[string]*entry{}
		t.served = nil
		t.cached = nil

		at = o.now
		t.before = o.now
		t.started = o.now
	} else {
		t.watches[last].To = at
	}

	t.watches = append(t.watches, watch{span{at, o.now}, o.behind})
	if len(t.watches) > maxWatches {
		t.watches = t.watches[1:]
	}
	return true
}

// finish closes the expired TTL windows, and drops the periods that ended in the observation that cut them.
func (t *tracker) finish(o *observation) {
	t.cached = slices.DeleteFunc(t.cached, func(e *entry) bool {
		if e.Closes <= o.now {
			t.end(e, e.Closes)
		}
		return e.To != forever
	})

	began := t.watches[len(t.watches)-1].From
	t.closed = slices.DeleteFunc(t.closed, func(e *entry) bool { return e.From == began && e.length() == 1 && !e.Cut })
}

// begin returns the facts of a period that has just been found. It begins at since, unless the node has seen otherwise
// for longer than delay.
func (t *tracker) begin(o *observation, k kind, since, delay int64) facts {
	f := facts{Kind: k, span: span{o.now, forever}, Behind: o.behind}
	if since >= max(t.before-delay, t.watches[len(t.watches)-1].From-skew) {
		f.From = min(since, o.now)
	}
	return f
}

// updateEffects opens and closes periods so that they match the impacts.
func (t *tracker) updateEffects(o *observation) {
	next := make(map[string]*entry, len(t.effects))
	detailed := map[moves]bool{}
	searches := 0
	for _, x := range o.impacts {
		if x.State == assess.StateUp {
			continue
		}

		f := t.begin(o, kindEffect, onsetOf(x), skew)
		f.effect = o.effectOf(x)
		if len(detailed) >= maxDetailed && !detailed[f.Moves] {
			f.Moves = ""
		}
		detailed[f.Moves] = true

		for i, service := range x.Services {
			e := t.effects[service]
			if e == nil || e.effect != f.effect {
				e = &entry{facts: f, services: [][]string{x.Services[i : i+1]}}
				if old := t.effects[service]; old != nil && old.From >= e.From { // the verdict explains the earlier effect
					e.From = o.now
				}
				searches++
				if searches <= maxNamed {
					e.change = o.changeBehind(x, e.From, e.services[0])
				}
			}
			next[service] = e
		}
	}

	for service, e := range t.effects {
		if successor := next[service]; successor == nil {
			t.end(e, o.now)
		} else if successor != e {
			t.end(e, successor.From)
		}
	}
	t.effects = next
}

// onsetOf returns when the last of an impact's causes began, or 0.
func onsetOf(x *assess.Impact) (last int64) {
	if x.Outage != nil {
		last = x.Outage.Since
	}
	for _, f := range x.Failures {
		if isCause(x, f) {
			last = max(last, f.Since)
		}
	}
	return last
}

// isCause reports whether a failure has a part in an impact. A dead spare matters only to clients that have run out of
// places.
func isCause(x *assess.Impact, f assess.Failure) bool {
	return f.Effect != assess.NoEffect || x.Outage != nil
}

// pack returns one period for all the entries that have the same facts.
func pack(entries []*entry) (list []*period) {
	alike := map[facts][]*entry{}
	for _, e := range entries {
		alike[e.facts] = append(alike[e.facts], e)
	}

	for f, group := range alike {
		p := &period{facts: f, Servers: map[string]string{}}
		var services [][]string
		for _, e := range group {
			services = append(services, e.services...)
			p.LastAnswer = max(p.LastAnswer, e.lastAnswer)
			if e.target != "" {
				p.Targets = append(p.Targets, e.target)
			}
			if e.name != "" {
				p.Servers[e.target] = e.name
			}
			if e.change.Text != "" {
				p.Changes = append(p.Changes, e.change)
			}
		}

		p.Services = union(services)
		p.Targets = sortedSet(p.Targets)
		p.Changes = sortedChanges(p.Changes)
		list = append(list, p)
	}

	slices.SortFunc(list, comparePeriods)
	return list
}

// sortedChanges is like sortedSet for revisions.
func sortedChanges(list []revision) []revision {
	slices.SortFunc(list, func(a, b revision) int {
		return cmp.Or(cmp.Compare(a.Number, b.Number), cmp.Compare(a.Text, b.Text))
	})
	return slices.CompactFunc(list, func(a, b revision) bool {
		return a == b || (a.Number != 0 && a.Number == b.Number)
	})
}
