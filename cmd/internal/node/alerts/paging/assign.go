package paging

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/notification"
)

const (
	maxNewPages   = 20     // the most pages that one step opens for single causes
	reservedPages = 50     // how many of notification.MaxIncidents are kept for critical, urgent problems
	overflowKey   = "many" // the key of the page that all causes beyond those limits share
)

// A batch is a list of problems, the most important first. It holds either the problems of one cause that have no page,
// or the problems of one page.
type batch []*tracked

// assign puts the problems that have waited long enough on pages. It returns notices about the critical problems that
// were over before they got a page, except for places that had no clients.
func (p *Pager) assign(facts Facts, now time.Time) (brief []notification.Notice) {
	waiting, paged := p.byCause()
	// Two keys are left for the overflow page, which may be open as a warning and as a critical page.
	limit := min(len(p.pages)+maxNewPages, notification.MaxIncidents-2)
	for _, all := range waiting {
		all.filter(p.isExplained).moveTo(nil)
		active := all.filter(func(t *tracked) bool { return t.isActive() && !p.isExplained(t) })
		untold := all.filter(func(t *tracked) bool {
			return !t.fires() && !t.told && t.Severity == notification.Critical
		})

		switch {
		case len(active) > 0 && p.isDue(active, facts, now):
			began := active.began()
			// A critical page is about the whole cause, so it also takes the explained places.
			if active[0].Severity == notification.Critical {
				active = all.filter((*tracked).isActive)
			}
			active.moveTo(p.pageFor(active, began, paged[active[0].Group], limit))
		case len(active) == 0 && len(untold) > 0 && now.Sub(untold.began()) >= p.timing.Gather:
			untold.moveTo(nil)
			if !untold.isIdle(facts) {
				brief = append(brief, untold.mention(facts, now))
			}
		}
	}
	return brief
}

// byCause returns a batch for each cause that has problems without a page, the most urgent first. It also returns each
// cause's open pages, by Problem.Group and without the overflow page.
func (p *Pager) byCause() (waiting []batch, paged map[string][]*page) {
	groups := map[string]batch{}
	paged = map[string][]*page{}
	for _, t := range p.problems {
		if t.page == nil {
			groups[t.Group] = append(groups[t.Group], t)
		} else if t.page.topic() != overflowKey && !slices.Contains(paged[t.Group], t.page) {
			paged[t.Group] = append(paged[t.Group], t.page)
		}
	}

	for _, b := range groups {
		slices.SortFunc(b, byImportance)
	}
	return slices.SortedFunc(maps.Values(groups), byUrgency), paged
}

// byUrgency orders batches by severity, and then with urgent problems first. Pages are opened in this order, so the
// worst news is the last to land on the overflow page.
func byUrgency(a, b batch) int {
	x := a[0]
	y := b[0]

	switch {
	case x.Severity != y.Severity, x.width.isUrgent() == y.width.isUrgent():
		return byImportance(x, y)
	case x.width.isUrgent():
		return -1
	}
	return 1
}

// isExplained reports whether a problem is about a place whose services all have pages that say they are down. Those
// pages say more, so the place opens no page, and its start does not count towards the wait of other problems with its
// cause. An outage that ended before the place failed explains nothing.
func (p *Pager) isExplained(t *tracked) bool {
	lacksPage := func(id string) bool {
		outage := p.problems["service/"+id]
		return outage == nil || outage.page == nil || outage.Severity != notification.Critical ||
			(!outage.fires() && t.began.After(outage.stoppedAt))
	}
	return t.width.isPlace() && len(t.Services) > 0 && !slices.ContainsFunc(t.Services, lacksPage)
}

// isDue reports whether a batch has waited long enough for a page, counted from the start of its gravest problems. An
// urgent batch does not wait. Others wait for Timing.Gather, or for Timing.Standby if they are critical but concern
// only places without clients.
func (p *Pager) isDue(b batch, facts Facts, now time.Time) bool {
	gravest := b.filter(func(t *tracked) bool { return t.Severity == b[0].Severity })
	switch waited := now.Sub(gravest.began()); {
	case b[0].width.isUrgent(), waited >= p.timing.Standby:
		return true
	case waited < p.timing.Gather:
		return false
	}
	return b[0].Severity != notification.Critical || !gravest.isIdle(facts)
}

// pageFor returns the page for a batch whose problems began at began. That is one of candidates, the open pages of the
// batch's cause, if the batch can join it. Otherwise it is a new page, or the overflow page if limit pages are already
// open.
func (p *Pager) pageFor(b batch, began time.Time, candidates []*page, limit int) *page {
	slices.SortFunc(candidates, func(x, y *page) int { return Compare(x.header(), y.header()) })
	for _, pg := range candidates {
		if p.canJoin(pg, b, began) {
			// The batch has already waited for more problems, so that time counts towards Timing.Update.
			pg.staleSince = cmp.Or(pg.staleSince, began)
			return pg
		}
	}

	severity := b[0].Severity
	key := p.freeKey(b[0].Key, severity)
	if severity != notification.Critical || !b[0].width.isUrgent() {
		limit = min(limit, notification.MaxIncidents-reservedPages)
	}
	if p.pages[key] == nil && len(p.pages) >= limit {
		key = p.freeKey(overflowKey, severity)
	}

	pg := p.open(key, severity)
	pg.Accepted = Extent{}
	return pg
}

// freeKey returns the key for a new page about a topic. If the receiver may have an open page with that key, it adds a
// number, because a notice under an open key would wake nobody. It reuses the key of a milder page that cannot have
// arrived, and of an overflow page that is grave enough.
func (p *Pager) freeKey(topic, severity string) string {
	key := topic
	for n := 2; ; n++ {
		switch pg := p.pages[key]; {
		case pg == nil:
			return key
		case gravity(severity) > gravity(pg.severity):
			if !pg.mayHaveArrived {
				return key
			}
		// A page that only awaits its resolution is reopened, because that resolution would now be false.
		case topic == overflowKey, pg.isOver() && severity == pg.severity:
			return key
		}
		key = fmt.Sprint(topic, repeatMark, n)
	}
}

// open returns the page with a key. It creates the page if there is none, and raises its severity to the given one.
func (p *Pager) open(key, severity string) *page {
	if p.pages[key] == nil {
		p.pages[key] = &page{key: key, problems: map[string]*tracked{}}
	}

	pg := p.pages[key]
	if gravity(severity) > gravity(pg.severity) {
		pg.severity = severity
	}
	return pg
}

// canJoin reports whether a batch, which began at began, may be added to an open page of its cause. It may if it is
// more of what the page already says. Worse news needs a new page, so that it wakes somebody.
func (p *Pager) canJoin(pg *page, b batch, began time.Time) bool {
	known := pg.sorted()
	gap := began.Sub(slices.MaxFunc(known, byStart).began)

	addsServices := adds(b.extent().Services, known.extent().Services)
	addsFailures := slices.ContainsFunc(b, func(t *tracked) bool { return t.width == pool || t.width == member })

	switch {
	// A warning cannot stand for an outage.
	case gravity(b[0].Severity) > min(gravity(known[0].Severity), gravity(pg.severity)):
		return false
	case !pg.suits(slices.Concat(b, known).filter((*tracked).isActive)):
		return false
	case widthOf(pg.key) == member: // a page about a lost node cannot stand for the failure of its region
		return false
	case gap <= p.timing.Together:
		return true
	case b[0].width.isUrgent():
		return false
	// The batch restates known trouble, as when an unreliable pool dies and was all of its region.
	case !addsServices && !addsFailures:
		return true
	}

	// Slower monitors find the same failure later, so places that are no wider may still join for a while.
	return b[0].width <= known[0].width && gap <= p.timing.Spread
}

// filter returns a new batch with the problems for which keep is true.
func (b batch) filter(keep func(*tracked) bool) batch {
	return slices.DeleteFunc(slices.Clone(b), func(t *tracked) bool { return !keep(t) })
}

// began returns when the earliest of the problems began. The batch must not be empty.
func (b batch) began() time.Time { return slices.MinFunc(b, byStart).began }

// isIdle reports whether all problems of a batch are about places without clients, such as standbys.
func (b batch) isIdle(facts Facts) bool {
	return !slices.ContainsFunc(b, func(t *tracked) bool { return !t.width.isPlace() || facts.HasClients(t.Notice) })
}

// moveTo calls tracked.moveTo for each problem.
func (b batch) moveTo(pg *page) {
	for _, t := range b {
		t.moveTo(pg)
	}
}
