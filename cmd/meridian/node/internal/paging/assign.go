package paging

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy/notification"
)

const (
	maxNewPages   = 20     // in one step
	reservedPages = 50     // of notification.MaxIncidents, for urgent problems
	overflowKey   = "many" // of the page that further causes share
)

// A batch holds the problems of one cause that have no page, the most important first.
type batch []*tracked

// assign gives a page to the problems that have waited long enough. It returns notices about the failovers that were
// over by then.
func (p *Pager) assign(facts Facts, now time.Time) (brief []notification.Notice) {
	waiting, paged := p.byCause()
	limit := min(len(p.pages)+maxNewPages, notification.MaxIncidents-2) // the shared page may need two keys
	for _, all := range waiting {
		all.filter(p.isExplained).moveTo(nil)
		active := all.filter(func(t *tracked) bool { return t.isActive() && !p.isExplained(t) })
		untold := all.filter(func(t *tracked) bool {
			return !t.fires() && !t.told && t.Severity == notification.Critical
		})

		switch {
		case len(active) > 0 && p.isDue(active, facts, now):
			began := active.began()
			if active[0].Severity == notification.Critical { // the page is about the whole cause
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

// byCause returns the batches, the most urgent first, and the pages that each group has.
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

// byUrgency orders batches so that the worst news is the last to overflow.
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

// isExplained reports whether a problem is a place whose services are all paged as down. Those pages say more, so it
// neither opens a page nor dates the other failures of its cause.
func (p *Pager) isExplained(t *tracked) bool {
	lacksPage := func(id string) bool {
		outage := p.problems["service/"+id]
		return outage == nil || outage.page == nil || outage.Severity != notification.Critical ||
			(!outage.fires() && t.began.After(outage.stoppedAt))
	}
	return t.width.isPlace() && len(t.Services) > 0 && !slices.ContainsFunc(t.Services, lacksPage)
}

// isDue reports whether a batch has waited long enough.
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

// pageFor returns one of its cause's pages that can take a batch, or else opens a page. began is when its news began, and
// limit is the number of open pages from which causes share one.
func (p *Pager) pageFor(b batch, began time.Time, candidates []*page, limit int) *page {
	slices.SortFunc(candidates, func(x, y *page) int { return Compare(x.header(), y.header()) })
	for _, pg := range candidates {
		if p.canJoin(pg, b, began) {
			pg.staleSince = cmp.Or(pg.staleSince, began) // it has waited for more already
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

// freeKey returns the key for a new page. A notice under a key that is open at the receiver would wake nobody.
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
		case topic == overflowKey, pg.isOver() && severity == pg.severity: // a resolution that is still due would now be false
			return key
		}
		key = fmt.Sprint(topic, repeatMark, n)
	}
}

// open returns the page with a key, which it creates or makes graver if necessary.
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

// canJoin reports whether a batch is more of what a page already says, and not worse news.
func (p *Pager) canJoin(pg *page, b batch, began time.Time) bool {
	known := pg.sorted()
	gap := began.Sub(slices.MaxFunc(known, byStart).began)

	addsServices := adds(b.extent().Services, known.extent().Services)
	addsFailures := slices.ContainsFunc(b, func(t *tracked) bool { return t.width == pool || t.width == member })

	switch {
	case gravity(b[0].Severity) > min(gravity(known[0].Severity), gravity(pg.severity)): // a warning cannot stand for an outage
		return false
	case !pg.suits(slices.Concat(b, known).filter((*tracked).isActive)):
		return false
	case widthOf(pg.key) == member: // nor a node for its region
		return false
	case gap <= p.timing.Together:
		return true
	case b[0].width.isUrgent():
		return false
	case !addsServices && !addsFailures: // as when an unreliable pool dies, and was all of its region
		return true
	}

	// Slower monitors find the same failure later.
	return b[0].width <= known[0].width && gap <= p.timing.Spread
}

func (b batch) filter(keep func(*tracked) bool) batch {
	return slices.DeleteFunc(slices.Clone(b), func(t *tracked) bool { return !keep(t) })
}

// began returns when the first problem began.
func (b batch) began() time.Time { return slices.MinFunc(b, byStart).began }

// isIdle reports whether a batch has only places without clients.
func (b batch) isIdle(facts Facts) bool {
	return !slices.ContainsFunc(b, func(t *tracked) bool { return !t.width.isPlace() || facts.HasClients(t.Notice) })
}

func (b batch) moveTo(pg *page) {
	for _, t := range b {
		t.moveTo(pg)
	}
}
