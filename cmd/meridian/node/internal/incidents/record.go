package incidents

import (
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy/assess"
	"github.com/meridian-gtm/meridian/web/api"
)

// maxDetailed is how many causes, and how many effects, an incident tells apart. Further ones lose their details.
const maxDetailed = 20

// severity lists the states of an incident, mildest first.
var severity = []assess.State{assess.StateUp, assess.StateFallback, assess.StateDegraded, assess.StateDown}

// A record is an incident as one node saw it. It is stored as JSON.
type record struct {
	ID      string    `json:"id"`
	Began   time.Time `json:"began"`
	Until   time.Time `json:"until"` // its end, or when it was last seen
	Open    bool      `json:"open,omitempty"`
	Partial bool      `json:"partial,omitempty"` // the node was stopped or cut off for some of the time
	Alone   bool      `json:"alone,omitempty"`   // it was cut off for all of the time
	Causes  []cause   `json:"causes"`
	Effects []effect  `json:"effects"`
	Changes []string  `json:"changes,omitempty"` // sentences about the revisions that came just before

	created time.Time
	joined  time.Time // when its newest member's trouble began
	changed bool      // since it was saved, other than in its times
	saved   time.Time // Until, as it was saved
	size    int       // of its file
	dropped bool      // to stay within the limits

	reported time.Time // the end of the last outage that is known to have a report; guarded by Recorder.mu
}

// A cause gathers the targets in one region that failed in the same way at about the same time.
type cause struct {
	Code     assess.Code `json:"code"`
	Why      string      `json:"why,omitempty"`
	Region   string      `json:"region,omitempty"`
	Regional bool        `json:"regional,omitempty"`
	Targets  []string    `json:"targets"` // sorted
	Began    time.Time   `json:"began"`   // when the first of them failed
	Last     time.Time   `json:"last"`
}

// An effect gathers the services whose clients fared alike.
type effect struct {
	State   assess.State       `json:"state"`
	Outage  assess.Code        `json:"outage,omitempty"`
	Clients string             `json:"clients,omitempty"` // who had the outage, if not everybody
	Held    string             `json:"held,omitempty"`    // a target that worked, but that a control kept out
	Moves   []api.IncidentMove `json:"moves,omitempty"`

	Services []string      `json:"services"` // sorted
	Began    time.Time     `json:"began"`
	Until    time.Time     `json:"until"`
	Lasted   time.Duration `json:"lasted"` // the observed time in which any of the services had it

	active   bool
	narrowed bool // a query has left out some of its services
}

// extend records that nothing has changed until now.
func (r *record) extend(now time.Time) {
	for i := range r.Effects {
		if e := &r.Effects[i]; e.active {
			e.Lasted += now.Sub(e.Until)
			e.Until = now
		}
	}
	r.Until = now
}

// addEffect records that services have an effect now.
func (r *record) addEffect(o *observation, e effect, services []string) {
	same := func(other effect) bool {
		return other.State == e.State && other.Outage == e.Outage && other.Clients == e.Clients && other.Held == e.Held &&
			slices.CompareFunc(other.Moves, e.Moves, compareMoves) == 0
	}

	at := slices.IndexFunc(r.Effects, same)
	if at < 0 && len(r.Effects) >= maxDetailed {
		e.Moves, e.Held = nil, ""
		at = slices.IndexFunc(r.Effects, same)
	}

	if at < 0 {
		e.Began = o.now
		if r.created.Equal(o.now) && o.isRecent(r.Began) {
			e.Began, e.Lasted = r.Began, o.now.Sub(r.Began)
		}
		if e.State != assess.StateUp {
			r.addChange(o.changeBefore(e.Began, "", services))
		}
		at = len(r.Effects)
		r.Effects = append(r.Effects, e)
	}

	known := &r.Effects[at]
	known.active, known.Until = r.Open, o.now
	for _, service := range services {
		r.insert(&known.Services, service)
	}
}

// addCause records a failure that affects the services, unless it is known.
func (r *record) addCause(o *observation, f assess.Failure, services []string) {
	for i := range r.Causes {
		// The endpoints of a pool recover one by one.
		if c := &r.Causes[i]; c.Code == f.Code && (has(c.Targets, f.Target) || has(c.Targets, poolOf(f.Target))) {
			c.Regional = c.Regional || (f.Regional && c.Region != "")
			return
		}
	}

	c := cause{Code: f.Code, Why: f.Why, Region: f.Site.Region, Began: o.now}
	if f.Since != 0 {
		c.Began = clockTime(f.Since)
	}

	alike := func(other cause) bool { return other.Code == c.Code && other.Why == c.Why && other.Region == c.Region }
	at := slices.IndexFunc(r.Causes, func(other cause) bool {
		return alike(other) && c.Began.Sub(other.Began).Abs() <= gatherGap
	})
	if at < 0 && len(r.Causes) >= maxDetailed {
		c.Why, c.Region = "", ""
		at = slices.IndexFunc(r.Causes, alike)
	}
	if at < 0 {
		at = len(r.Causes)
		r.Causes = append(r.Causes, c)
	}

	known := &r.Causes[at]
	known.Regional = known.Regional || (f.Regional && c.Region != "")
	if c.Began.Before(known.Began) {
		known.Began = c.Began
	}
	if c.Began.After(known.Last) {
		known.Last = c.Began
	}

	r.insert(&known.Targets, f.Target)
	if len(known.Targets) <= maxNamed && r.Began.Sub(c.Began) <= gatherLimit {
		r.addChange(o.changeBefore(c.Began, f.Target, services))
	}
}

// addChange adds a sentence about a revision, unless it is empty or there are enough.
func (r *record) addChange(text string) {
	if text != "" && len(r.Changes) < maxNamed {
		r.insert(&r.Changes, text)
	}
}

// insert adds a name to one of the record's sorted lists.
func (r *record) insert(list *[]string, name string) {
	if at, found := slices.BinarySearch(*list, name); !found {
		*list = slices.Insert(*list, at, name)
		r.changed = true
	}
}

// has reports whether a sorted list contains a name.
func has(sorted []string, name string) bool {
	_, found := slices.BinarySearch(sorted, name)
	return found
}

// state returns the worst state of any service in the incident.
func (r *record) state() assess.State {
	worst := 0
	for i := range r.Effects {
		worst = max(worst, slices.Index(severity, r.Effects[i].State))
	}
	return severity[worst]
}

// services returns the services that were in one of the states, sorted.
func (r *record) services(states ...assess.State) []string {
	list := []string{}
	for _, e := range r.Effects {
		if slices.Contains(states, e.State) {
			list = append(list, e.Services...)
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// targets returns what has failed, sorted.
func (r *record) targets() []string {
	list := []string{}
	for _, c := range r.Causes {
		list = append(list, c.Targets...)
	}
	slices.Sort(list)
	return slices.Compact(list)
}
