package paging

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// A record is a string in the replicated state, from which the next leader learns of a page that the receiver may have.
// Its lines are the page's key, the page's severity, the keys of its problems with the subject first, and a receipt in
// JSON.
//
// Earlier releases stored shorter records. Below feature.Receipts they have no receipt, and the severity is empty if the
// page must be sent again. Below feature.Pages, they have only the key.
//
// A restore into a new cluster writes records too, in change's inheritPages. Those of the pages that it only presumes
// list no problems.

// A receipt says what a receiver has accepted of a page, and at which destination. In a record, Accepted has at most
// its severity if the lists are too long.
type receipt struct {
	Accepted    Extent `json:"accepted"`
	Destination string `json:"destination,omitempty"`
	change.PageOrigin
}

// maxRecorded limits the problems in all records of one receiver, which bounds their size in the state. The next leader
// groups the unrecorded problems anew.
const maxRecorded = 1000

// New returns a Pager that continues the pages in an earlier leader's records, so that it neither repeats those pages
// nor forgets to resolve them.
func New(timing Timing, records []string) *Pager {
	p := &Pager{timing: timing, problems: map[string]*tracked{}, pages: map[string]*page{}}
	// bare holds the pages whose records have only a key. Each is taken to be about the problem with that key.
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

	// If several pages have the same topic, the problem belongs to the latest.
	for _, pg := range slices.Backward(bare) {
		p.restore(pg, pg.topic())
	}
	return p
}

// restore puts the problem with a key on a recorded page, unless the problem is already tracked. If the problem does
// not fire in the first step, it counts as having stopped then.
func (p *Pager) restore(pg *page, key string) {
	if p.problems[key] == nil {
		p.problems[key] = &tracked{Key: key, width: widthOf(key)}
		p.problems[key].moveTo(pg)
		p.problems[key].inherited = pg.isAccepted() && pg.Accepted.Parts == nil
	}
}

// inherit adds the extent of a page's inherited problems to what the receiver has accepted. Their records had no
// extent, so the receiver is assumed to know them as they are when they first fire under this leader. Otherwise every
// new leader would send the page again.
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

// ageOf returns how long a tracked problem counts as having lasted. That is normally v.Age.
//
// Records have no times, so a recent problem on a page that an earlier leader sent may be the relapse of an old one.
// ageOf backdates such a problem. Otherwise it would seem to have begun together with any new failure, and that failure
// would only update the old page instead of opening a new one.
func (p *Pager) ageOf(v Problem) time.Duration {
	recent := 2 * p.timing.Together // doubled to allow for the election
	if t := p.problems[v.Key]; t.began.IsZero() && t.page != nil && t.page.isAccepted() && v.Age < recent {
		return v.Age + recent
	}
	return v.Age
}

// completeRecords fills in what records without a severity leave out, from the problems that fire in the first step.
// Such a page gets the severity of its gravest problem, or critical if none fires. Such an overflow page also gets the
// firing problems that are on no other page.
func (p *Pager) completeRecords(firing []Problem) {
	incomplete := map[*page]bool{}
	for _, pg := range p.pages {
		incomplete[pg] = pg.severity == ""
	}

	for _, v := range firing {
		// A recent urgent problem may have begun as the last leader stopped, and so may never have been sent.
		recent := widthOf(v.Key).isUrgent() && v.Age < p.timing.Spread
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

// Records returns the sorted records to replicate. There is one for each page that the receiver may have, and for each
// page in sending. A page is recorded before it is sent, so that the next leader can resolve it if this one stops in
// between.
func (p *Pager) Records(sending []notification.Notice) (records []string) {
	for key, pg := range p.pages {
		if pg.mayHaveArrived || slices.ContainsFunc(sending, func(v notification.Notice) bool { return v.Key == key }) {
			records = append(records, pg.record(maxRecorded/len(p.pages)))
		}
	}

	slices.Sort(records)
	return records
}

// record returns a page's record. It lists the page's subject, and up to limit other problems.
func (pg *page) record(limit int) string {
	lines := []string{pg.key, pg.severity}
	if pg.problems[pg.subject] != nil {
		lines = append(lines, pg.subject)
	}

	others := pg.sorted().filter(func(t *tracked) bool { return t.Key != pg.subject })
	for _, t := range others[:min(len(others), limit)] {
		lines = append(lines, t.Key)
	}

	// Without its lists, a receipt can only say that the receiver knows everything, by having a severity, or that the
	// page must be sent again, by having none.
	r := pg.receipt
	if len(r.Accepted.Parts)+len(r.Accepted.Services) > limit {
		r.Accepted = Extent{}
		if pg.staleSince.IsZero() {
			r.Accepted.Severity = pg.Accepted.Severity
		}
	}

	encoded, _ := json.Marshal(r) // strings always encode
	return strings.Join(append(lines, string(encoded)), "\n")
}
