package paging

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/feature"
	"github.com/meridian-gtm/meridian/policy/notification"
)

// A record is how the next leader learns of a page that the receiver may have. Its lines are the page's key, its
// severity, the keys of its problems, and a receipt in JSON. Below feature.Receipts there is no receipt, and the severity
// is empty if the page must be sent again. Below feature.Pages, a record has only the key.

// A receipt says what a receiver has of a page.
type receipt struct {
	Accepted    Extent `json:"accepted"` // in a record, it has only its severity if the rest is too long
	Destination string `json:"destination,omitempty"`
}

// maxRecorded limits the problems in all records of a receiver. The next leader groups the others anew.
const maxRecorded = 1000

// New returns a Pager that continues the pages in some records.
func New(timing Timing, records []string) *Pager {
	p := &Pager{timing: timing, problems: map[string]*tracked{}, pages: map[string]*page{}}
	var bare []*page
	for _, record := range records {
		record, encoded, _ := strings.Cut(record, "\n{")
		key, rest, _ := strings.Cut(record, "\n")
		severity, problems, _ := strings.Cut(rest, "\n")

		pg := p.open(key, severity)
		if json.Unmarshal([]byte("{"+encoded), &pg.receipt) != nil {
			pg.Accepted.Severity = pg.severity
		}

		pg.mayHaveArrived = true
		pg.offered = pg.Accepted
		pg.subject, _, _ = strings.Cut(problems, "\n")

		for key := range strings.Lines(problems) {
			p.restore(pg, strings.TrimSuffix(key, "\n"))
		}
		if rest == "" {
			bare = append(bare, pg)
		}
	}

	for _, pg := range slices.Backward(bare) { // a problem belongs to the latest page with its key
		p.restore(pg, pg.topic())
	}
	return p
}

// restore adds a problem to a page. If it does not fire, it counts as gone from the first step.
func (p *Pager) restore(pg *page, key string) {
	if p.problems[key] == nil {
		p.problems[key] = &tracked{Problem: Problem{Notice: notification.Notice{Key: key}}, width: widthOf(key)}
		p.problems[key].moveTo(pg)
		p.problems[key].inherited = pg.isAccepted() && pg.Accepted.Parts == nil
	}
}

// inherit counts the inherited problems of a page as accepted, to the extent that they have when they first fire.
func (pg *page) inherit(all batch) {
	if b := all.filter(func(t *tracked) bool { return t.inherited && pg.isAccepted() }); len(b) > 0 {
		e := b.extent()
		pg.Accepted.Parts = Union(pg.Accepted.Parts, e.Parts)
		pg.Accepted.Services = Union(pg.Accepted.Services, e.Services)
		pg.offered = pg.Accepted

		for _, t := range b {
			t.inherited = !t.fires()
		}
	}
}

// ageOf returns how long a tracked problem counts as having lasted. Records have no times, so a recent problem on a page
// that an earlier leader sent may be a relapse. Such a problem is backdated. Otherwise it would seem to have begun
// together with any new failure, which would then only update the old page.
func (p *Pager) ageOf(v Problem) time.Duration {
	recent := 2 * p.timing.Together // doubled to allow for the election
	if t := p.problems[v.Key]; t.began.IsZero() && t.page != nil && t.page.isAccepted() && v.Age < recent {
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
		pg.severity = cmp.Or(pg.severity, notification.Critical)
	}
}

// Records returns the sorted records for a feature level: of the pages that the receiver may have, and of those that are
// about to be sent.
func (p *Pager) Records(sending []notification.Notice, level int) (records []string) {
	for key, pg := range p.pages {
		if pg.mayHaveArrived || slices.ContainsFunc(sending, func(v notification.Notice) bool { return v.Key == key }) {
			records = append(records, pg.record(level, maxRecorded/len(p.pages)))
		}
	}

	slices.Sort(records)
	return records
}

// record returns a page's record with its subject, and up to limit other problems.
func (pg *page) record(level, limit int) string {
	lines := []string{pg.key, pg.severity}
	if pg.problems[pg.subject] != nil {
		lines = append(lines, pg.subject)
	}

	others := pg.sorted().filter(func(t *tracked) bool { return t.Key != pg.subject })
	for _, t := range others[:min(len(others), limit)] {
		lines = append(lines, t.Key)
	}

	r := pg.receipt
	if level < feature.Receipts || len(r.Accepted.Parts)+len(r.Accepted.Services) > limit {
		r.Accepted = Extent{}
		if pg.staleSince.IsZero() {
			r.Accepted.Severity = pg.Accepted.Severity
		}
	}

	switch {
	case level < feature.Pages:
		return pg.key
	case level < feature.Receipts:
		lines[1] = r.Accepted.Severity
	default:
		encoded, _ := json.Marshal(r) // strings always encode
		lines = append(lines, string(encoded))
	}
	return strings.Join(lines, "\n")
}
