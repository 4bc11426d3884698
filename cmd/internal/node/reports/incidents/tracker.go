package incidents

import (
	"cmp"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

const (
	// maxDetailed limits how many different lists of moves, and how many different errors, one observation records.
	// Further ones are left blank, so that their entries can share a period.
	maxDetailed = 100
	// maxWatches limits the watches in a head. The oldest are dropped.
	maxWatches = 1000
	// lateAfter is the time within which a node that is up to date has usually published a decision.
	lateAfter = 5 * second
)

// An entry is the tracker's form of a period. It is about only one target, or about the effect on one service, so that
// it can begin and end by itself. pack combines entries into periods.
type entry struct {
	facts
	target     string          // "" for an effect
	server     *wording.Server // the server behind a failed endpoint or address, as it was when it failed
	ref        serverRef       // what is recorded of that server
	services   [][]string      // lists of the services concerned, which other entries share
	lastAnswer int64           // see period.LastAnswer
	change     revision        // the revision that may have caused the trouble
}

// A tracker turns successive observations into periods. It opens an entry when something begins, and closes the entry
// when that is over. It is not safe for concurrent use.
type tracker struct {
	watches   []watch // oldest first
	until     int64   // the time of the last observation; 0 before the first of this run
	before    int64   // the time of the observation before that; equal to until after a gap
	started   int64   // the time of the first observation since the last gap
	suspended bool    // whether the process has been suspended since the last observation

	// These are the open entries of each kind.
	effects  map[string]*entry // by service
	failures map[string]*entry // by target
	served   map[servedKey]*entry
	cached   []*entry
	// closed holds the entries that have ended, until Recorder.store puts them into a segment.
	closed []*entry

	// booting holds the endpoints that have never been up or in the answers. Their failures are no incidents.
	booting map[string]bool
	// interrupted holds the targets whose entries were ended by a gap, a restart or a change of the failure, and not by
	// a recovery. If they are still failed, they get new entries that do not count as new failures.
	interrupted map[string]bool
}

// open returns all open entries.
func (t *tracker) open() []*entry {
	list := slices.AppendSeq(slices.Clone(t.cached), maps.Values(t.effects))
	return slices.AppendSeq(slices.AppendSeq(list, maps.Values(t.failures)), maps.Values(t.served))
}

// end closes an entry at a time, which it delays if the entry would otherwise be empty. The caller must remove the
// entry from the open ones.
func (t *tracker) end(e *entry, at int64) {
	e.To = max(at, e.From+1)
	t.closed = append(t.closed, e)
}

// isGap reports whether the time between the last observation and now is unknown, because the process was suspended,
// the clock went back, or more than maxStep has passed.
func (t *tracker) isGap(now int64) bool { return t.suspended || now < t.until || now-t.until > maxStep }

// advance extends the current watch to the time of an observation. After a gap, and whenever the node falls behind or
// catches up, it starts a new watch instead, cuts all open entries, and returns true. After a gap the tracker starts
// afresh. Otherwise the entries continue, with the new value of Behind.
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

	// If the node was behind at either observation, the time between them counts as behind.
	at := o.now
	if gap || o.behind {
		at = t.before
	}
	for _, e := range t.open() {
		part := *e
		part.Cut = true
		t.end(&part, at)
		// merge may drop a part that is no longer than skew, so after such a part the rest keeps the Onset mark.
		e.Onset = e.Onset && part.length() <= skew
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

// finish ends an observation. It closes the entries whose TTL windows have expired. It also drops the empty entries
// that result if advance cuts an entry, and the same observation then ends the rest.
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

// begin returns the facts of an entry for trouble that this observation has found. The entry is backdated to since,
// when the trouble began. If since is more than delay before the previous observation, or before the current watch, the
// entry begins now instead: the node either saw no such trouble at that time, or was not watching.
func (t *tracker) begin(o *observation, k kind, since, delay int64) facts {
	f := facts{Kind: k, span: span{o.now, forever}, Behind: o.behind}
	if since >= max(t.before-delay, t.watches[len(t.watches)-1].From-skew) {
		f.From = min(since, o.now)
	}
	return f
}

// updateEffects opens and closes the entries of kindEffect, so that each service that is not up has one that matches
// its impact. It looks for a suspect revision only for the first maxNamed new entries.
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
				// The previous effect already dates from this verdict, so the new effect must have begun later.
				if old := t.effects[service]; old != nil && old.From >= e.From {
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

// isCause reports whether a failure has a part in an impact. A dead standby has none, unless the service has an outage
// and so would have needed the standby.
func isCause(x *assess.Impact, f assess.Failure) bool {
	return f.Effect != assess.NoEffect || x.Outage != nil
}

// pack returns sorted periods for some entries. Entries with the same facts share one period, so that the failure of a
// whole region takes little room.
func pack(entries []*entry) (list []*period) {
	alike := map[facts][]*entry{}
	for _, e := range entries {
		alike[e.facts] = append(alike[e.facts], e)
	}

	for f, group := range alike {
		p := &period{facts: f, Servers: map[string]string{}, Addresses: map[string]string{}}
		var services [][]string
		for _, e := range group {
			services = append(services, e.services...)
			p.LastAnswer = max(p.LastAnswer, e.lastAnswer)
			if e.target != "" {
				p.Targets = append(p.Targets, e.target)
			}
			if e.ref.name != "" {
				p.Servers[e.target] = e.ref.name
				p.Addresses[e.target] = e.ref.address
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

// sortedChanges is like sortedSet for revisions. It keeps one text for each revision number.
func sortedChanges(list []revision) []revision {
	slices.SortFunc(list, func(a, b revision) int {
		return cmp.Or(cmp.Compare(a.Number, b.Number), cmp.Compare(a.Text, b.Text))
	})
	return slices.CompactFunc(list, func(a, b revision) bool {
		return a == b || (a.Number != 0 && a.Number == b.Number)
	})
}
