package paging

import (
	"maps"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy/notification"
)

// A Pager keeps the pages of one receiver. It is not safe for concurrent use.
type Pager struct {
	timing   Timing
	problems map[string]*tracked // by key
	pages    map[string]*page    // by key
	started  bool                // Step has been called
}

// A page is what a person sees as one alert.
type page struct {
	key, severity string
	problems      map[string]*tracked // by key
	subject       *tracked            // the problem that its last notice was about; nil before the first
	services      []string            // the services in that notice
	unsent        bool                // that notice may not have arrived
	recovery      string              // the text with which that problem ended
}

// repeatMark separates a problem's key from the number of a further page about it.
const repeatMark = "#"

// Step returns the notices to send, given all problems that fire and that the receiver wants. Call it every second.
func (p *Pager) Step(firing []Problem, facts Facts, now time.Time) (list []notification.Notice) {
	if !p.started {
		p.started = true
		p.completeRecords(firing)
	}

	p.track(firing, now)
	list = p.assign(facts, now)
	for _, key := range slices.Sorted(maps.Keys(p.pages)) {
		if pg := p.pages[key]; p.hasNews(pg, now) {
			list = append(list, pg.announce(facts, now))
		}
	}

	for _, key := range slices.Sorted(maps.Keys(p.pages)) {
		if pg := p.pages[key]; len(pg.problems) == 0 && !p.isEscalating(pg) {
			delete(p.pages, key)
			list = append(list, pg.resolve(now))
		}
	}
	return list
}

// track notes which problems fire, and forgets those that have stayed away.
func (p *Pager) track(firing []Problem, now time.Time) {
	for _, t := range p.problems {
		if t.fires() {
			t.gone = now
		}
	}

	for _, v := range firing {
		if p.problems[v.Key] == nil {
			p.problems[v.Key] = &tracked{width: widthOf(v.Key), news: now}
		}

		v.Age = p.ageOf(v)
		p.problems[v.Key].update(v, now)
	}

	for key, t := range p.problems {
		if !t.fires() && now.Sub(t.gone) >= p.timing.Linger {
			t.moveTo(nil)
			delete(p.problems, key)
		}
	}

	for _, pg := range p.pages {
		pg.releaseRemains()
	}
}

// releaseRemains takes from the page of a pool or region the members and endpoints that have not come back with it.
func (pg *page) releaseRemains() {
	if w := widthOf(pg.key); w != pool && w != region {
		return
	}

	for _, t := range pg.problems {
		if t.width >= pool {
			return
		}
	}
	pg.sorted().filter((*tracked).isActive).moveTo(nil)
}

// hasNews reports whether the receiver must be sent a page, or an update of it.
func (p *Pager) hasNews(pg *page, now time.Time) bool {
	stale := pg.subject == nil || p.problems[pg.subject.Key] == nil
	for _, t := range pg.problems {
		due := !t.news.IsZero() && now.Sub(t.news) >= p.timing.Update
		if (t.isActive() && (stale || due)) || (due && t.width == service && !t.Quiet) { // an outage is news even if it is over
			return true
		}
	}
	return false
}

// isEscalating reports whether a page is empty only because its own problem has become graver. That problem then waits to
// be sent again, or is on a wider page.
func (p *Pager) isEscalating(pg *page) bool {
	t := p.problems[pg.key]
	return t != nil && gravity(t.Severity) > gravity(pg.severity)
}

// Sent records that the receiver has accepted the notices of a step.
func (p *Pager) Sent(list []notification.Notice) {
	for _, v := range list {
		if pg := p.pages[v.Key]; pg != nil {
			pg.unsent = false
		}
	}
}

// Recovered passes on the notice that ended a problem, for the text of its page's resolution.
func (p *Pager) Recovered(v notification.Notice) {
	if t := p.problems[v.Key]; t != nil && t.page != nil && t.page.subject == t {
		t.page.recovery = v.Text
	}
}

// Drop forgets a problem, and the page with its key, because the receiver has been told of their end in another way.
func (p *Pager) Drop(key string) {
	if t := p.problems[key]; t != nil {
		t.moveTo(nil)
		delete(p.problems, key)
	}

	if pg := p.pages[key]; pg != nil {
		pg.sorted().moveTo(nil)
		delete(p.pages, key)
	}
}
