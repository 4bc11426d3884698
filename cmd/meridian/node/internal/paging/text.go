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

	"github.com/meridian-gtm/meridian/policy/notification"
)

// Limits on the text of a page.
const (
	maxServiceBytes = 400 // of the list of services
	maxPlaceBytes   = 120 // of the list of further places
	maxRemarks      = 2   // further problems that are quoted
)

// whatResolved is the kind of notice that closes a page.
const whatResolved = "up"

// sorted returns a page's problems, the most important first.
func (pg *page) sorted() batch { return slices.SortedFunc(maps.Values(pg.problems), byImportance) }

// header returns a notice with only a page's key and severity.
func (pg *page) header() *notification.Notice {
	return &notification.Notice{Key: pg.key, Severity: pg.severity}
}

// announce returns the notice that opens or updates a page. It must have a problem.
func (pg *page) announce(facts Facts, now time.Time) notification.Notice {
	all := pg.sorted()
	all.markTold()

	active := all.filter((*tracked).isActive)
	if len(active) == 0 {
		active = all
	}
	pg.subject, pg.services, pg.recovery, pg.unsent = active[0], all.services(), "", true

	v := pg.subject.Notice
	v.Key, v.Severity, v.Services = pg.key, pg.severity, pg.services
	v.Text = active.describe(v.Services, facts)
	return withID(v, now)
}

// resolve returns the notice that closes a page.
func (pg *page) resolve(now time.Time) notification.Notice {
	v := *pg.header()
	v.Event, _, _ = strings.Cut(pg.key, "/")
	v.What, v.Resolves, v.At = whatResolved, true, now.UTC()
	v.Text = cmp.Or(pg.recovery, "the trouble with "+strings.Replace(pg.key, "/", " ", 1)+" is over")

	if pg.key == overflowKey {
		v.Text = "the problems that shared one page are over"
	}
	if len(pg.services) > 1 {
		v.Text += ". This ends the page for " + describeServices(pg.services)
	}
	return withID(v, now)
}

// mention returns a notice about a failure that was too short for a page. It neither fires nor resolves.
func (b batch) mention(now time.Time) notification.Notice {
	v := b[0].Notice
	v.What, v.Firing, v.Severity, v.Services = "was-down", false, notification.Warning, b.services()
	v.Text = strings.Replace(v.Key, "/", " ", 1) + " had a short failure, which is over"

	if len(v.Services) > 0 {
		v.Text += ". That affected " + describeServices(v.Services)
	}
	return withID(v, now)
}

// describe returns the text of the first problem, followed by what the others add to it.
func (b batch) describe(services []string, facts Facts) string {
	first := b[0]
	sentences := []string{strings.TrimSuffix(first.Text, ".")}

	var alike []notification.Notice
	var names, remarks []string
	for _, t := range b {
		switch {
		case t.width == first.width:
			alike = append(alike, t.Notice)
			names = append(names, t.Key)
		case !t.width.isPlace() && len(remarks) < maxRemarks:
			remarks = append(remarks, remark(t.Text, first.Text))
		}
	}

	if len(names) > 1 && first.width != service {
		sentences = append(sentences, "Also failing: "+abridge(names[1:], maxPlaceBytes))
	}
	if first.width.isPlace() {
		if to := facts.Destinations(alike); to != "" {
			sentences = append(sentences, "Clients went to "+to)
		} else if len(alike) == 1 && first.Severity == notification.Critical && !facts.HasClients(first.Notice) {
			sentences = append(sentences, "It is a standby, so no clients moved")
		}
	}
	if len(services) > 1 || (len(services) == 1 && first.width != service) {
		sentences = append(sentences, "This affects "+describeServices(services))
	}

	sentences = append(sentences, remarks...)
	if suspect := facts.Suspect(alike); suspect != "" {
		sentences = append(sentences, suspect)
	}
	return strings.Join(sentences, ". ")
}

// remark returns a sentence about a further problem, without its first clause if that has been said.
func remark(text, said string) string {
	if clause, rest, ok := strings.Cut(text, "; "); ok && strings.HasPrefix(said, clause) {
		text = rest
	}
	return "Also, " + strings.TrimSuffix(text, ".")
}

func describeServices(services []string) string {
	if len(services) == 1 {
		return services[0]
	}
	return fmt.Sprintf("%d services: %s", len(services), abridge(services, maxServiceBytes))
}

// abridge lists the first name and those that fit into some bytes, and counts the rest.
func abridge(names []string, room int) string {
	text := names[0]
	for i := 1; i < len(names); i++ {
		if len(text)+len(names[i]) > room {
			return fmt.Sprintf("%s and %d more", text, len(names)-i)
		}
		text += ", " + names[i]
	}
	return text
}

// withID gives a notice an ID of its own, because mail servers drop a second message with the same.
func withID(v notification.Notice, now time.Time) notification.Notice {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %s %d", v.Key, v.What, now.UnixNano()))
	v.ID = hex.EncodeToString(sum[:12])
	return v
}
