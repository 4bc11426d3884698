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

// sorted returns a page's problems, the most important first.
func (pg *page) sorted() batch { return slices.SortedFunc(maps.Values(pg.problems), byImportance) }

// header returns a notice with only a page's key and severity.
func (pg *page) header() *notification.Notice {
	return &notification.Notice{Key: pg.key, Severity: pg.severity}
}

// Notice returns the notice that opens, updates or resolves a page that is due. Pass it to [Pager.Sent] before the next step.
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
	case !pg.mayHaveArrived: // the receiver need not hear of what has ended or eased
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
	v.Text = active.describe(v.Services, facts)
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

// mention returns a notice about a failure that was too short for a page. It neither fires nor resolves.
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

// describe returns the text of the first problem, followed by what the others add to it. affected lists the services of
// the whole page, of which some may have recovered.
func (b batch) describe(affected []string, facts Facts) string {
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

	services := b.extent().Services
	if len(services) > 1 || (len(services) == 1 && first.width != service) {
		sentences = append(sentences, "This affects "+describeServices(services))
	}
	if recovered := Without(affected, services); len(recovered) > 0 {
		sentences = append(sentences, "Earlier, it also affected "+describeServices(recovered))
	}

	sentences = append(sentences, remarks...)
	if suspect := facts.Suspect(alike); suspect != "" {
		sentences = append(sentences, suspect)
	}
	return strings.Join(sentences, ". ")
}

// whoMoved names the clients that have left a batch's failed pools or regions. A failed server's other services may have
// stayed in their pools.
func (b batch) whoMoved() string {
	moved := b.filter(func(t *tracked) bool { return t.width != endpoint }).extent().Services
	if len(moved) == 0 || len(moved) == len(b.extent().Services) {
		return "Clients"
	}
	return "Clients of " + Abridge(moved, maxPlaceBytes)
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
	return fmt.Sprintf("%d services: %s", len(services), Abridge(services, maxServiceBytes))
}

// Abridge lists the first name and those that fit into some bytes, and counts the rest.
func Abridge(names []string, room int) string {
	text := names[0]
	for i := 1; i < len(names); i++ {
		if len(text)+len(names[i]) > room {
			return fmt.Sprintf("%s and %d more", text, len(names)-i)
		}
		text += ", " + names[i]
	}
	return text
}

// withID gives a notice an ID that only its retries share, because mail servers drop a second message with the same.
func withID(v notification.Notice, since time.Time, e Extent) notification.Notice {
	sum := sha256.Sum256(fmt.Appendln(nil, v.Key, v.What, since.UnixNano(), e))
	v.ID = hex.EncodeToString(sum[:12])
	return v
}
