package incidents

import (
	"fmt"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy/assess"
)

const (
	// Failures are one incident if each follows the last within gatherGap, for up to gatherLimit.
	gatherGap   = 10 * time.Second
	gatherLimit = time.Minute
	// relapseWindow is how soon after a recovery new trouble continues the same incident.
	relapseWindow = time.Minute
)

// A tracker groups the impacts of successive assessments into incidents.
type tracker struct {
	until   time.Time // of the last observation; zero before the first of this run
	records []*record // oldest first
	open    []*record
	// members holds what is part of an incident, or just was: services, and the endpoints that have failed without
	// moving clients out of their pool. Such an endpoint can stay dead for weeks, and must not gather its services' later
	// incidents.
	members map[string]*member
}

// A member ties a service or endpoint to its incident.
type member struct {
	*record
	seen time.Time // the last update that found it
	left time.Time // zero while it is in trouble
}

// advance extends the open incidents to the time of an observation, or interrupts them if there was a gap.
func (t *tracker) advance(o *observation) {
	t.until = o.now
	for _, r := range t.open {
		if o.afterGap {
			t.interrupt(r)
		} else {
			r.extend(o.now)
			r.Partial, r.Alone = r.Partial || o.cutOff, r.Alone && o.cutOff
		}
	}

	if o.afterGap {
		t.open = nil
	}
}

// interrupt ends an incident where it was last seen. The next update continues it if its failures have lasted.
func (t *tracker) interrupt(r *record) {
	r.Open, r.Partial, r.changed = false, true, true
	add := func(names []string) {
		for _, name := range names {
			t.members[name] = &member{record: r, left: r.Until}
		}
	}

	for i := range r.Effects {
		e := &r.Effects[i]
		e.active = false
		if e.State != assess.StateUp && e.Until.Equal(r.Until) {
			add(e.Services)
		}
	}
	if r.state() == assess.StateUp {
		add(r.targets())
	}
}

// update opens, extends and ends incidents so that they match the impacts.
func (t *tracker) update(o *observation, impacts []*assess.Impact) {
	before := t.open
	t.open = nil
	for _, r := range before {
		r.Open = false
		for i := range r.Effects {
			r.Effects[i].active = false
		}
	}

	for _, x := range impacts {
		if x.State == assess.StateUp {
			t.addEndpoints(o, x)
		} else {
			t.addServices(o, x)
		}
	}

	for _, r := range before {
		r.changed = r.changed || !r.Open
	}
	for name, m := range t.members {
		switch {
		case m.seen.Equal(o.now):
		case m.left.IsZero():
			m.left = o.now
		case o.now.Sub(m.left) > relapseWindow:
			delete(t.members, name)
		}
	}
}

// addServices adds services whose clients have left their pool or get errors.
func (t *tracker) addServices(o *observation, x *assess.Impact) {
	// A dead spare matters only to clients that have run out of places.
	failures := slices.DeleteFunc(slices.Clone(x.Failures), func(f assess.Failure) bool {
		return f.Effect == assess.NoEffect && x.Outage == nil
	})

	began := o.onset(x.Outage, failures...)
	byRecord := map[*record][]string{}
	for _, service := range x.Services {
		r := t.join(o, service, began)
		t.keepOpen(o, r)
		byRecord[r] = append(byRecord[r], service)
	}

	for r, services := range byRecord {
		r.addEffect(o, o.effectOf(x), services)
		for _, f := range failures {
			r.addCause(o, f, services)
		}
	}
}

// addEndpoints adds the failed endpoints whose clients have stayed in their pool.
func (t *tracker) addEndpoints(o *observation, x *assess.Impact) {
	for _, f := range x.Failures {
		// An endpoint that failed long ago has no clients to lose when its pool comes into use.
		m := t.members[f.Target]
		continues := m != nil && m.state() == assess.StateUp && (m.left.IsZero() || o.afterGap)
		if !f.Absorbed || (!continues && !o.isRecent(clockTime(f.Since))) {
			continue
		}

		r := t.join(o, f.Target, o.onset(nil, f))
		if r.state() == assess.StateUp { // a graver incident ends when its clients are back
			t.keepOpen(o, r)
		}
		r.addEffect(o, effect{State: assess.StateUp}, x.Services)
		r.addCause(o, f, x.Services)
	}
}

// join returns the incident of a service or endpoint whose trouble began at the given time.
func (t *tracker) join(o *observation, name string, began time.Time) *record {
	m := t.members[name]
	if m == nil || m.dropped || (!m.left.IsZero() && began.Sub(m.left) > relapseWindow) {
		m = &member{record: t.gather(o, began)}
		t.members[name] = m
	}
	m.seen, m.left = o.now, time.Time{}
	return m.record
}

// keepOpen records that an incident goes on.
func (t *tracker) keepOpen(o *observation, r *record) {
	if !r.Open {
		r.changed = r.changed || !r.Until.Equal(o.now)
		r.Open, r.Until = true, o.now
		t.open = append(t.open, r)
	}
}

// gather returns the incident for new trouble: one that has just begun, or else a new one.
func (t *tracker) gather(o *observation, began time.Time) *record {
	if n := len(t.records); n > 0 {
		r := t.records[n-1]
		follows := began.Sub(r.joined).Abs() <= gatherGap && began.Sub(r.Began).Abs() <= gatherLimit
		if follows || r.created.Equal(o.now) {
			r.joined = began
			return r
		}
	}

	// The nodes date an incident by the same verdict, so they usually agree on its ID.
	base := began.Format("i20060102-150405")
	r := &record{ID: base, Began: began, Partial: o.cutOff || !o.isRecent(began), Alone: o.cutOff, created: o.now, joined: began}
	for n := 2; slices.ContainsFunc(t.records, func(other *record) bool { return other.ID == r.ID }); n++ {
		r.ID = fmt.Sprint(base, "-", n)
	}

	t.records = append(t.records, r)
	return r
}
