package paging

import (
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/notification"
)

// A record is how the next leader learns of an open page. Its lines are the page's key, its severity, and the keys of
// its problems. A record with only a key says that the page may be open, so the next leader sends it again. Releases up
// to 0.5.0 wrote only those.

// maxRecorded limits the problems in all records of a receiver. The next leader groups the others anew.
const maxRecorded = 1000

// New returns a Pager that continues the pages in some records.
func New(timing Timing, records []string) *Pager {
	p := &Pager{timing: timing, problems: map[string]*tracked{}, pages: map[string]*page{}}
	for _, record := range records {
		lines := strings.Split(record, "\n")
		if len(lines) < 3 {
			p.restore(p.open(lines[0], ""), lines[0])
			continue
		}

		pg := p.open(lines[0], lines[1])
		for _, key := range lines[2:] {
			p.restore(pg, key)
		}
		pg.subject = p.problems[lines[2]]
	}
	return p
}

// restore adds a problem to a page. If it does not fire, it counts as gone from the first step.
func (p *Pager) restore(pg *page, key string) {
	if p.problems[key] == nil {
		p.problems[key] = &tracked{Problem: Problem{Notice: notification.Notice{Key: key}}, width: widthOf(key)}
		p.problems[key].moveTo(pg)
	}
}

// completeRecords adds what the records left open, from the problems of the first step: the severity of a page, and the
// problems that share the overflow page.
func (p *Pager) completeRecords(firing []Problem) {
	for _, v := range firing {
		if pg := p.pages[v.Key]; pg != nil && pg.severity == "" && !v.Quiet {
			pg.severity = v.Severity
		}
		if pg := p.pages[overflowKey]; pg != nil && pg.subject == nil && !v.Quiet {
			p.restore(pg, v.Key)
		}
	}

	for _, pg := range p.pages {
		if pg.severity == "" {
			pg.severity = notification.Critical
		}
	}
}

// Keys returns the keys of the open pages, sorted.
func (p *Pager) Keys() []string { return slices.Sorted(maps.Keys(p.pages)) }

// Records returns the records of the open pages, sorted. The receiver must have been sent all notices.
func (p *Pager) Records() (records []string) {
	for _, pg := range p.pages {
		keys := slices.Sorted(maps.Keys(pg.problems))
		keys = keys[:min(len(keys), maxRecorded/len(p.pages))]

		lines := []string{pg.key}
		if pg.subject != nil && len(keys) > 0 {
			lines = append(lines, pg.severity)
			if pg.subject.page == pg {
				lines = append(lines, pg.subject.Key)
			}
			lines = append(lines, slices.DeleteFunc(keys, func(key string) bool { return key == pg.subject.Key })...)
		}
		records = append(records, strings.Join(lines, "\n"))
	}

	slices.Sort(records)
	return records
}

// WithKeys returns records with one more for each of some keys that they lack, sorted.
func WithKeys(records, keys []string) []string {
	all := slices.Clone(records)
	for _, key := range keys {
		if !slices.ContainsFunc(records, func(record string) bool { return record == key || strings.HasPrefix(record, key+"\n") }) {
			all = append(all, key)
		}
	}

	slices.Sort(all)
	return all
}
