// Package paging decides what a person is told, and when. It turns the problems that fire into one page for each cause,
// and keeps that page open until they have all stayed away.
//
// It reads no clock and sends nothing. Start reading at [Pager.Step].
package paging

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/notification"
)

// Timing holds the delays of a Pager.
type Timing struct {
	Gather   time.Duration // how long a failure waits for others with the same cause
	Update   time.Duration // how long news about an open page waits for more
	Standby  time.Duration // how long a place without clients must be in trouble
	Together time.Duration // problems that begin at most this far apart fail together
	Spread   time.Duration // for how long after its latest problem a page takes further places with the same cause
	Linger   time.Duration // how long a problem must stay away to be over
}

// DefaultTiming holds the delays that the manual states.
var DefaultTiming = Timing{
	Gather: 8 * time.Second, Update: 8 * time.Second, Standby: time.Minute,
	Together: 10 * time.Second, Spread: time.Minute, Linger: time.Minute,
}

// A Problem is a firing notice, with what it takes to group it.
type Problem struct {
	notification.Notice
	Group string        // the same for problems with one cause
	Age   time.Duration // how long it has lasted, if the Pager could not see it begin
	Quiet bool          // it keeps its page open, but opens none
	Parts []string      // as in Extent
}

// Facts answers the questions that cost too much to ask about every problem.
type Facts interface {
	// Name returns what people call the object with a key. The endpoints of a server that fail together have one name.
	Name(key string) string
	// HasClients reports whether a place has clients, or would have some if it worked.
	HasClients(place notification.Notice) bool
	// Destinations lists where the clients of some places went, or returns "".
	Destinations(places []notification.Notice) string
	// Suspect returns the sentences about a revision that may have caused one of some problems, or "".
	Suspect(problems []notification.Notice) string
}

// A width is the kind of object that a problem is about. A greater one stands for the lesser ones that fail with it.
type width int

const (
	other width = iota // an overload, a missing primary, an alarm and so on
	member
	endpoint
	pool
	region
	service
)

var widths = map[string]width{
	"member": member, "endpoint": endpoint, "pool": pool, "region": region, "service": service,
}

func widthOf(key string) width {
	kind, _, _ := strings.Cut(key, "/")
	return widths[kind]
}

// isPlace reports whether clients can move away from an object.
func (w width) isPlace() bool { return w >= endpoint && w <= region }

// isUrgent reports whether a problem leaves clients with nowhere to go, or has had to last before it fired.
func (w width) isUrgent() bool { return w == service || w == other }

// gravity returns a number that grows with a severity.
func gravity(severity string) int { return slices.Index(notification.Severities, severity) }

// Compare orders the notices of one cause so that the first stands for them all: the gravest, and of those the widest.
func Compare(a, b *notification.Notice) int { return compare(a, b, widthOf(a.Key), widthOf(b.Key)) }

func compare(a, b *notification.Notice, widthA, widthB width) int {
	if a.Severity != b.Severity {
		return gravity(b.Severity) - gravity(a.Severity)
	}
	return cmp.Or(int(widthB-widthA), strings.Compare(a.Key, b.Key))
}

// A tracked is a problem that fires, or did so within Timing.Linger.
type tracked struct {
	Problem
	width     width
	began     time.Time // relapses keep it
	stoppedAt time.Time // zero while it fires
	page      *page     // nil until it has one
	told      bool      // it has had a page or a mention
	inherited bool      // an earlier leader sent it, and did not record to what extent
}

func (t *tracked) fires() bool { return t.stoppedAt.IsZero() }

// isActive reports whether a problem may open a page now.
func (t *tracked) isActive() bool { return t.fires() && !t.Quiet }

// update records that the problem fires. If it has become graver than its page, it waits for another.
func (t *tracked) update(v Problem, now time.Time) {
	switch {
	case t.page != nil && gravity(v.Severity) > gravity(t.page.severity):
		t.began = now
		t.moveTo(nil)
	case t.began.IsZero():
		t.began = now.Add(-v.Age)
	case t.page == nil && gravity(v.Severity) > gravity(t.Severity):
		t.began = now
	}

	t.Problem = v
	t.stoppedAt = time.Time{}
}

// moveTo takes a problem from its page, and adds it to another unless that is nil. Either way, it needs no mention.
func (t *tracked) moveTo(to *page) {
	if t.page != nil {
		delete(t.page.problems, t.Key)
	}

	t.page = to
	t.told = true
	t.inherited = false
	if to != nil {
		to.problems[t.Key] = t
	}
}

func byImportance(a, b *tracked) int { return compare(&a.Notice, &b.Notice, a.width, b.width) }

func byStart(a, b *tracked) int { return a.began.Compare(b.began) }
