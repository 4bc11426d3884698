package paging

import (
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/notification"
)

// A record is how the next leader learns of an open page. Its lines are the page's key, its severity, and the keys of
// its problems. Without a severity, the receiver may not have the page, so the next leader sends it again. Below feature
// level 15, a record has only the key.

// maxRecorded limits the problems in all records of a receiver. The next leader groups the others anew.
const maxRecorded = 1000

// New returns a Pager that continues the pages in some records.
func New(timing Timing, records []string) *Pager {
	p := &Pager{timing: timing, problems: map[string]*tracked{}, pages: map[string]*page{}}
	for _, record := range records {
		if lines := strings.Split(record, "\n"); len(lines) > 2 {
			pg := p.open(lines[0], lines[1])
			for _, key := range lines[2:] {
				p.restore(pg, key)
			}
			if pg.severity != "" {
				pg.subject = p.problems[lines[2]]
			}
		}
	}

	for _, record := range slices.Backward(records) { // a problem belongs to the latest page with its key
		if key := keyOf(record); p.pages[key] == nil {
			problem, _, _ := strings.Cut(key, repeatMark)
			p.restore(p.open(key, ""), problem)
		}
	}
	return p
}

func keyOf(record string) string {
	key, _, _ := strings.Cut(record, "\n")
	return key
}

// restore adds a problem to a page. If it does not fire, it counts as gone from the first step.
func (p *Pager) restore(pg *page, key string) {
	if p.problems[key] == nil {
		p.problems[key] = &tracked{Problem: Problem{Notice: notification.Notice{Key: key}}, width: widthOf(key)}
		p.problems[key].moveTo(pg)
	}
}

// ageOf returns how long a tracked problem counts as having lasted. Records have no times, so a recent problem on a page
// that an earlier leader sent may be a relapse. Such a problem is backdated. Otherwise it would seem to have begun
// together with any new failure, which would then only update the old page.
func (p *Pager) ageOf(v Problem) time.Duration {
	t := p.problems[v.Key]
	inherited := t.began.IsZero() && t.page != nil && t.page.subject != nil
	recent := 2 * p.timing.Together // doubled to allow for the election

	if inherited && v.Age < recent {
		return v.Age + recent
	}
	return v.Age
}

// completeRecords adds what the records left open, from the problems of the first step: the severity of a page, and the
// problems that share the overflow page.
func (p *Pager) completeRecords(firing []Problem) {
	incomplete := map[*page]bool{}
	for _, pg := range p.pages {
		incomplete[pg] = pg.severity == ""
	}

	for _, v := range firing {
		recent := widthOf(v.Key).isUrgent() && v.Age < p.timing.Spread // it may have begun with the last leader's end
		if pg := p.pages[overflowKey]; incomplete[pg] && !v.Quiet && !recent {
			p.restore(pg, v.Key)
		}
		if t := p.problems[v.Key]; t != nil && incomplete[t.page] && !v.Quiet {
			p.open(t.page.key, v.Severity)
		}
	}

	for _, pg := range p.pages {
		if pg.severity == "" {
			pg.severity = notification.Critical
		}
	}
}

// Records returns the records of the open pages, and of those that some unsent notices resolve, sorted. If full is false,
// they have only keys.
func (p *Pager) Records(unsent []notification.Notice, full bool) (records []string) {
	for key, pg := range p.pages {
		if full {
			key = pg.record(maxRecorded / len(p.pages))
		}
		records = append(records, key)
	}

	for _, v := range unsent {
		if v.What == whatResolved && len(records) < notification.MaxIncidents {
			records = append(records, v.Key)
		}
	}

	slices.Sort(records)
	return records
}

// record returns a page's record with its subject, and up to limit other problems.
func (pg *page) record(limit int) string {
	lines := []string{pg.key, pg.severity}
	if pg.subject == nil || pg.unsent {
		lines[1] = ""
	}
	if pg.subject != nil && pg.subject.page == pg {
		lines = append(lines, pg.subject.Key)
	}

	others := pg.sorted().filter(func(t *tracked) bool { return t != pg.subject })
	for _, t := range others[:min(len(others), limit)] {
		lines = append(lines, t.Key)
	}
	return strings.Join(lines, "\n")
}
