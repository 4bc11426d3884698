package paging

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/notification"
)

// A Pager keeps the pages of one receiver. It is not safe for concurrent use.
type Pager struct {
	// Destination identifies where the pages go. Those that were accepted elsewhere are sent again.
	Destination string

	timing   Timing
	problems map[string]*tracked // by key
	pages    map[string]*page    // by key
	started  bool                // Step has been called
}

// A page is what a person sees as one alert.
type page struct {
	key, severity string
	problems      map[string]*tracked // by key

	receipt
	mayHaveArrived bool      // the receiver may have it
	staleSince     time.Time // since when the receiver lacks news of it; zero if it lacks none

	offered  Extent // in its last notice
	subject  string // the key of the problem that that notice was about
	recovery string // the text with which that problem ended
}

// topic returns a page's key without its number.
func (pg *page) topic() string {
	topic, _, _ := strings.Cut(pg.key, repeatMark)
	return topic
}

// isOver reports whether a page only waits for the receiver to accept its resolution.
func (pg *page) isOver() bool { return len(pg.problems) == 0 && !pg.staleSince.IsZero() }

// isAccepted reports whether the receiver has accepted a page.
func (pg *page) isAccepted() bool { return pg.Accepted.Severity != "" }

// repeatMark separates a problem's key from the number of a further page about it.
const repeatMark = "#"

// Step compares the pages with all problems that fire and that the receiver wants. It returns the keys of the pages that
// are due, sorted, and notices about failures that were too short for one. Call it every second.
func (p *Pager) Step(firing []Problem, facts Facts, now time.Time) (due []string, brief []notification.Notice) {
	if !p.started {
		p.completeRecords(firing)
	}

	p.track(firing, now)
	p.started = true
	brief = p.assign(facts, now)

	for key, pg := range p.pages {
		switch {
		case len(pg.problems) > 0:
			pg.compare(p.Destination, now)
		case !pg.mayHaveArrived:
			delete(p.pages, key)
			continue
		case p.hasEscalated(pg):
			pg.staleSince = time.Time{}
		default:
			pg.Accepted = Extent{}
			pg.staleSince = cmp.Or(pg.staleSince, now)
		}

		if !pg.staleSince.IsZero() && (!pg.isAccepted() || now.Sub(pg.staleSince) >= p.timing.Update) {
			due = append(due, key)
		}
	}

	slices.Sort(due)
	return due, brief
}

// track notes which problems fire, and forgets those that have stayed away.
func (p *Pager) track(firing []Problem, now time.Time) {
	for _, t := range p.problems {
		if t.fires() {
			t.stoppedAt = now
		}
	}

	for _, v := range firing {
		if p.problems[v.Key] == nil {
			p.problems[v.Key] = &tracked{width: widthOf(v.Key)}
		}

		v.Age = p.ageOf(v)
		p.problems[v.Key].update(v, now)
	}

	for key, t := range p.problems {
		if !t.fires() && now.Sub(t.stoppedAt) >= p.timing.Linger {
			t.moveTo(nil)
			delete(p.problems, key)
		}
	}

	for _, pg := range p.pages {
		pg.releaseLeftovers()
	}
}

// releaseLeftovers takes from the page of a pool or region the members and endpoints that have not come back with it.
func (pg *page) releaseLeftovers() {
	if w := widthOf(pg.key); w != pool && w != region {
		return
	}

	for _, t := range pg.problems {
		if t.width >= pool && (t.isActive() || pg.isAccepted()) {
			return
		}
	}
	pg.sorted().filter((*tracked).isActive).moveTo(nil)
}

// compare notes whether a page's problems exceed what the receiver has accepted. An outage of a service is news for an
// accepted page even if it is over, but the lost member of a region that has recovered is not.
func (pg *page) compare(destination string, now time.Time) {
	all := pg.sorted()
	pg.inherit(all)
	if pg.Destination != "" && pg.Destination != destination {
		pg.Accepted = Extent{}
	}
	pg.Destination = destination

	current := all.filter(func(t *tracked) bool {
		return t.isActive() || (pg.isAccepted() && t.width == service && !t.Quiet)
	})
	placesRecovered := widthOf(pg.key).isPlace() &&
		!slices.ContainsFunc(all, func(t *tracked) bool { return t.width.isPlace() && t.fires() })

	switch {
	case !current.extent().Exceeds(pg.Accepted), placesRecovered && pg.isAccepted():
		pg.staleSince = time.Time{}
	case !pg.suits(current):
		current.moveTo(nil)
		pg.staleSince = time.Time{}
	case pg.staleSince.IsZero():
		pg.staleSince = now
	}
}

// suits reports whether a page may be sent for some problems. Once its critical ones have ended, a warning would look
// critical on it, and needs its own. Its subject may have become a warning through a drain.
func (pg *page) suits(b batch) bool {
	fits := func(t *tracked) bool { return t.Severity == pg.severity || t.Key == pg.subject }
	return !pg.mayHaveArrived || pg.topic() == overflowKey || slices.ContainsFunc(b, fits)
}

// hasEscalated reports whether one of a page's former problems has become graver. The page then ends with that problem.
func (p *Pager) hasEscalated(pg *page) bool {
	isCritical := func(key string) bool {
		t := p.problems[key]
		return t != nil &&
			(t.Severity == notification.Critical || (t.page != nil && t.page.severity == notification.Critical))
	}
	return pg.severity != notification.Critical &&
		slices.ContainsFunc(append(pg.offered.Parts, pg.topic()), isCritical)
}

// Sent records that a notice may have reached the receiver, and whether that has accepted it. An event that resolves a
// page's key, such as the removal of a member, ends the page too.
func (p *Pager) Sent(v notification.Notice, accepted bool) {
	switch pg := p.pages[v.Key]; {
	case pg == nil:
	case v.Resolves && accepted:
		pg.sorted().moveTo(nil)
		delete(p.pages, v.Key)
	case v.Firing && accepted:
		pg.mayHaveArrived = true
		pg.Accepted = pg.offered
		pg.staleSince = time.Time{}
	case v.Firing:
		pg.mayHaveArrived = true
	}
}

// Recovered passes on the latest notices. One that ends a problem has the text for its page's resolution.
func (p *Pager) Recovered(list []notification.Notice) {
	for _, pg := range p.pages {
		for i := range list {
			if list[i].Resolves && list[i].Key == pg.subject {
				pg.recovery = list[i].Text
			}
		}
	}
}
