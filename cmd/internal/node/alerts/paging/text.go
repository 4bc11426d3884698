package paging

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

// Limits on the text of a page.
const (
	maxServiceBytes = 400 // the most bytes in the list of services
	maxPlaceBytes   = 120 // the most bytes in a shorter list, such as that of further places
	maxRemarks      = 2   // the most further problems that are quoted
)

// sorted returns a page's problems, the most important first.
func (pg *page) sorted() batch { return slices.SortedFunc(maps.Values(pg.problems), byImportance) }

// header returns a notice with only a page's key and severity.
func (pg *page) header() *notification.Notice {
	return &notification.Notice{Key: pg.key, Severity: pg.severity}
}

// Notice returns the notice that opens, updates or resolves a page that is due. The caller must report the attempt to
// [Pager.Sent] before the next step, unless the notice cannot have arrived.
func (p *Pager) Notice(key string, facts Facts, now time.Time) notification.Notice {
	pg := p.pages[key]
	if pg.isOver() {
		return pg.resolve(facts, now)
	}

	all := pg.sorted()
	active := all.filter((*tracked).isActive)
	switch {
	case len(active) == 0:
		active = all
	// A first notice leaves out the problems that have ended, and has the severity of those that are left.
	case !pg.mayHaveArrived:
		all = active
		pg.severity = active[0].Severity
	}

	pg.offered = all.extent()
	pg.offered.Severity = pg.severity
	pg.subject = active[0].Key
	pg.recovery = ""

	v := active[0].Notice
	v.Key = pg.key
	v.Severity = pg.severity
	v.Services = pg.offered.Services

	text, suspect := active.describe(v.Services, facts)
	v.Text = text
	v.Suspect = cmp.Or(v.Suspect, suspect)
	return withID(v, pg.staleSince, pg.offered)
}

// resolve returns the notice that closes a page.
func (pg *page) resolve(facts Facts, now time.Time) notification.Notice {
	v := *pg.header()
	v.Event, _, _ = strings.Cut(pg.key, "/")
	v.What = "up"
	v.Resolves = true
	v.At = now.UTC()
	v.Text = cmp.Or(pg.recovery, "the trouble with "+facts.Name(pg.topic())+" is over")

	if pg.topic() == overflowKey {
		v.Text = "the problems that shared one page are over"
	}
	if len(pg.offered.Services) > 1 {
		v.Text += ". That affected " + describeServices(pg.offered.Services)
	}
	return withID(v, pg.staleSince, Extent{})
}

// mention returns a notice about a failure that ended too soon for a page. The notice neither fires nor resolves, so it
// opens nothing at the receiver.
func (b batch) mention(facts Facts, now time.Time) notification.Notice {
	v := b[0].Notice
	v.What = "was-down"
	v.Firing = false
	v.Severity = notification.Warning
	v.Services = b.extent().Services
	v.Text = facts.Name(v.Key) + " had a short failure, which is over"

	if len(v.Services) > 0 {
		v.Text += ". That affected " + describeServices(v.Services)
	}
	return withID(v, now, Extent{})
}

// describe returns the text of a page. It begins with the text of the first problem, and adds what else is failing,
// where the clients went, whose clients are harmed, which services are affected, and any suspect revision. affected
// lists the services of the whole page, of which some may have recovered. suspect is the sentence that names the
// revision.
func (b batch) describe(affected []string, facts Facts) (text, suspect string) {
	first := b[0]
	sentences := []string{strings.TrimSuffix(first.Text, ".")}

	var alike []notification.Notice
	var names, remarks []string
	named := map[string]bool{}
	for _, t := range b {
		switch {
		case t.width == first.width:
			alike = append(alike, t.Notice)
			if name := facts.Name(t.Key); !named[name] {
				named[name] = true
				names = append(names, name)
			}
		case !t.width.isPlace() && len(remarks) < maxRemarks:
			remarks = append(remarks, remark(t.Text, first.Text))
		}
	}

	if len(names) > 1 && first.width != service {
		sentences = append(sentences, "Also failing: "+Abridge(names[1:], maxPlaceBytes))
	}
	if first.width.isPlace() {
		if to := facts.Destinations(alike); to != "" {
			sentences = append(sentences, b.whoMoved()+" went to "+to)
		} else if len(alike) == 1 && first.Severity == notification.Critical && !facts.HasClients(first.Notice) {
			sentences = append(sentences, "It is a standby, so no clients moved")
		}
	}

	if harmed := b.harmed(); len(harmed) > 0 {
		sentences = append(sentences, "Some clients of "+Abridge(harmed, maxPlaceBytes)+" get failing servers or the last resort")
	}

	services := b.extent().Services
	if len(services) > 1 || (len(services) == 1 && first.width != service) {
		sentences = append(sentences, "This affects "+describeServices(services))
	}
	if recovered := Without(affected, services); len(recovered) > 0 {
		sentences = append(sentences, "Earlier, it also affected "+describeServices(recovered))
	}

	sentences = append(sentences, remarks...)
	if plan := facts.Plan(alike); plan != "" {
		sentences = append(sentences, plan)
	}
	advice, suspect := facts.Suspect(alike)
	if advice != "" {
		sentences = append(sentences, advice)
	}
	return strings.Join(sentences, ". "), suspect
}

// whoMoved returns the subject of the sentence that says where clients went. That is "Clients", or "Clients of" and
// some services if only those lost a whole pool or region. The other services lost single servers, so their clients may
// have stayed in their pools.
func (b batch) whoMoved() string {
	moved := b.filter(func(t *tracked) bool { return t.width != endpoint }).extent().Services
	if len(moved) == 0 || len(moved) == len(b.extent().Services) {
		return "Clients"
	}
	return "Clients of " + Abridge(moved, maxPlaceBytes)
}

// remark returns the text of a further problem as a sentence that begins with "Also". It drops the text's first clause
// if said, the text of the page's first problem, begins with the same clause.
func remark(text, said string) string {
	if clause, rest, ok := strings.Cut(text, "; "); ok && strings.HasPrefix(said, clause) {
		text = rest
	}
	return "Also, " + strings.TrimSuffix(text, ".")
}

// describeServices returns the name of a single service, or else a count and as many names as fit.
func describeServices(services []string) string {
	if len(services) == 1 {
		return services[0]
	}
	return fmt.Sprintf("%d services: %s", len(services), Abridge(services, maxServiceBytes))
}

// Abridge lists as many names as fit into about room bytes, and counts the rest, as in "a, b and 3 more". It always
// lists the first name, so names must not be empty.
func Abridge(names []string, room int) string {
	fit, size := 1, len(names[0])
	for fit < len(names) && size+len(names[fit]) <= room {
		size += len(", ") + len(names[fit])
		fit++
	}
	return message.List(names, fit)
}

// withID gives a notice an ID that its retries share, but that a notice with other news does not. Mail servers drop a
// second message with the same ID.
func withID(v notification.Notice, since time.Time, e Extent) notification.Notice {
	sum := sha256.Sum256(fmt.Appendln(nil, v.Key, v.What, since.UnixNano(), e))
	v.ID = hex.EncodeToString(sum[:12])
	return v
}
