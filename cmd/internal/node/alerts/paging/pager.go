package paging

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// A Pager keeps the pages of one receiver. It is not safe for concurrent use.
type Pager struct {
	// Destination identifies where the receiver's pages go. When it changes, the open pages are sent again, because the
	// new destination does not have them.
	Destination string
	// Blind is set while failures of servers would go unnoticed.
	Blind bool
	// OriginAnswers is set while a cluster whose pages were inherited is known to run.
	OriginAnswers bool

	timing   Timing
	problems map[string]*tracked // by key
	pages    map[string]*page    // by key
	started  bool                // whether Step has been called

	originAt time.Time // of the first step, or the last one with OriginAnswers
	blindAt  time.Time // of the first step, or the last one that was Blind
}

// A page is what a person sees as one alert. Its key is that of the problem that opened it, with a number if that key
// was taken.
type page struct {
	key, severity string
	problems      map[string]*tracked // by key

	receipt                  // what the receiver has accepted
	mayHaveArrived bool      // an attempt may have reached the receiver, so the page must be resolved
	staleSince     time.Time // since when the receiver has lacked news of the page; zero if it lacks none

	offered  Extent // the extent in the page's last notice, whether or not that was accepted
	subject  string // the key of the problem that the last notice was about
	recovery string // the text of the notice that ended that problem, if there was one
}

// topic returns a page's key without the number that freeKey may have added.
func (pg *page) topic() string {
	topic, _, _ := strings.Cut(pg.key, repeatMark)
	return topic
}

// isOver reports whether a page has no problems left, and only waits for the receiver to accept its resolution.
func (pg *page) isOver() bool { return len(pg.problems) == 0 && !pg.staleSince.IsZero() }

// isAccepted reports whether the receiver has accepted a notice about the page. It is false again once the page must be
// resolved or sent anew, so that such a notice is due at once.
func (pg *page) isAccepted() bool { return pg.Accepted.Severity != "" }

// repeatMark separates a problem's key from the number of a further page about it, as in "pool/a#2".
const repeatMark = "#"

// Step updates the pages, given all problems that fire and that the receiver wants. Call it every second.
//
// It returns the sorted keys of the pages that are due to be opened, updated or resolved. Get their notices from
// [Pager.Notice]. It also returns notices about failures that ended too soon for a page.
func (p *Pager) Step(firing []Problem, facts Facts, now time.Time) (due []string, brief []notification.Notice) {
	if !p.started {
		p.completeRecords(firing)
	}
	if !p.started || p.OriginAnswers {
		p.originAt = now
	}
	if !p.started || p.Blind {
		p.blindAt = now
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
		case p.hasEscalated(pg), p.awaitsEvidence(pg, now):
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

// track updates the tracked problems from those that fire. It forgets a problem, and takes it off its page, once it has
// not fired for Timing.Linger.
func (p *Pager) track(firing []Problem, now time.Time) {
	// Mark every problem as stopped. The next loop clears the mark of those that still fire.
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

// releaseLeftovers handles the page of a pool or region that has recovered while some of its endpoints or members have
// not. It takes those off the page, so that the page can be resolved and they can get their own. If the receiver has
// accepted the page, that waits until the wider problems have been forgotten.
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

// compare sets staleSince according to whether the page's problems exceed what the receiver has accepted.
//
// Only active problems count, except that on an accepted page, the outage of a service is news even if it is already
// over. Once all places on an accepted page about a place have recovered, nothing on it is news, such as a member that
// is still lost. News that does not suit the page's severity is taken off the page, to get another.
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

// suits reports whether some problems may be sent under a page's severity, which is fixed once the page may have
// arrived. After a page's critical problems have ended, a new warning would look critical on it, and so needs its own
// page. The page's subject always suits it, because a drain may have turned that problem into a warning. The overflow
// page suits everything.
func (pg *page) suits(b batch) bool {
	fits := func(t *tracked) bool { return t.Severity == pg.severity || t.Key == pg.subject }
	return !pg.mayHaveArrived || pg.topic() == overflowKey || slices.ContainsFunc(b, fits)
}

// hasEscalated reports whether a problem that was on a milder page has become critical, or has moved to a critical
// page. The milder page is then not resolved until that is over, because its resolution would read as a recovery.
func (p *Pager) hasEscalated(pg *page) bool {
	isCritical := func(key string) bool {
		t := p.problems[key]
		return t != nil &&
			(t.Severity == notification.Critical || (t.page != nil && t.page.severity == notification.Critical))
	}
	return pg.severity != notification.Critical &&
		slices.ContainsFunc(append(pg.offered.Parts, pg.topic()), isCritical)
}

// awaitsEvidence reports whether a page without problems is another cluster's, and this one cannot tell yet that the other is
// lost, and that the topic is over. The verdicts in a backup are old, so the probes must have had the time to find a failure.
func (p *Pager) awaitsEvidence(pg *page, now time.Time) bool {
	switch w := widthOf(pg.key); {
	case !strings.Contains(pg.key, change.InheritedMark):
		return false
	case p.problems[pg.topic()] != nil, now.Sub(p.originAt) < p.timing.Linger:
		return true
	case w.isPlace(), w == service:
		return now.Sub(p.blindAt) < p.timing.Detect+p.timing.Linger
	}
	return false
}

// Sent records that a notice may have reached the receiver, and whether the receiver accepted it. Any accepted notice
// that resolves a page's key ends that page, even an event such as the removal of a member.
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

// Recovered gives the Pager the notices since the last step. If one of them resolves the subject of a page, its text is
// kept for the page's resolution.
func (p *Pager) Recovered(list []notification.Notice) {
	for _, pg := range p.pages {
		for i := range list {
			if list[i].Resolves && list[i].Key == pg.subject {
				pg.recovery = list[i].Text
			}
		}
	}
}
